namespace Veche.Server;

/// <summary>
/// The gRPC proxy passes one client's events on to others, of whom the member knows nothing. So it marks its watch streams, the member ends those after
/// any change of users or roles, and the proxy asks again for each client with that client's token.
/// </summary>
internal static class SharedWatches
{
    public const string Header = "x-veche-shared-watch";
}

using System.Net.Sockets;

namespace Veche.Conformance;

/// <summary>Asks a member that may still be starting for its health.</summary>
internal static class Health
{
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(5);

    /// <summary>False also when it does not answer.</summary>
    public static async Task<bool> IsGoodAsync(string clientUrl)
    {
        using var http = new HttpClient { Timeout = AnswerLimit };
        try
        {
            return (await http.GetStringAsync(clientUrl + "/health")).Contains("\"true\"", StringComparison.Ordinal);
        }
        catch (Exception exception) when (exception is HttpRequestException or SocketException or TaskCanceledException)
        {
            // .NET does not wrap the SocketException of a connection that is reset the moment it is made.
            return false;
        }
    }
}

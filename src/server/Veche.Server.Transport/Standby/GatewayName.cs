namespace Veche.Server.Standby;

/// <summary>The name under which a gateway registers at a standby.</summary>
internal static class GatewayName
{
    public const int MaxLength = 256;

    public static bool IsValid(string name) => name.Length is > 0 and <= MaxLength && !name.Any(char.IsControl);
}

using System.Globalization;
using System.Net;
using System.Text;
using Veche.Raft;

namespace Veche.Hosting.Peers;

/// <summary>A member's address as text.</summary>
internal static class PeerAddresses
{
    private const string SocketFilePrefix = "unix://";

    /// <summary>Null when it is too long to be stored or sent.</summary>
    public static string? Format(DnsEndPoint address) =>
        SocketFileEndPoint.NameOf(address) is var text && Encoding.UTF8.GetByteCount(text) <= Configuration.MaxAddressBytes ? text : null;

    /// <summary>Null when it is no address.</summary>
    public static DnsEndPoint? Parse(string text)
    {
        if (text.StartsWith(SocketFilePrefix, StringComparison.Ordinal))
        {
            return text.Length > SocketFilePrefix.Length ? new SocketFileEndPoint(text[SocketFilePrefix.Length..]) : null;
        }

        int colon = text.LastIndexOf(':');
        return colon > 0 && ushort.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out ushort port) && port > 0
            ? new DnsEndPoint(text[..colon], port)
            : null;
    }
}

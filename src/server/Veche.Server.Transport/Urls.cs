using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Sockets;
using Veche.Hosting;
using Veche.Server.Options;

namespace Veche.Server;

/// <summary>URLs as addresses.</summary>
internal static class Urls
{
    /// <summary>
    /// A URL from text. In those of socket files a file's path follows the slashes, colons and all (<c>unix://localhost:m10</c>), where <see cref="Uri"/>
    /// wants a host and the number of a port: so they are kept without the slashes, and <see cref="Plain"/> puts these back.
    /// </summary>
    public static bool TryParse(string text, [NotNullWhen(true)] out Uri? url)
    {
        int slashes = text.IndexOf("://", StringComparison.Ordinal);
        bool isFile = slashes > 0 && text[..slashes] is "unix" or "unixs";
        return Uri.TryCreate(isFile ? text.Remove(slashes + 1, 2) : text, UriKind.Absolute, out url) && (!isFile || FileOf(url).Length > 0);
    }

    /// <summary>The same for text that was one before.</summary>
    /// <exception cref="UriFormatException">It is none.</exception>
    public static Uri Parse(string text) => TryParse(text, out Uri? url) ? url : throw new UriFormatException($"'{text}' is not a URL");

    /// <summary>
    /// Scheme, host and port: without the slash that <see cref="Uri"/> adds, and with the port that it leaves out when it is the scheme's usual one. Of
    /// a socket file, what was given.
    /// </summary>
    public static string Plain(Uri url) => IsSocketFile(url) ? $"{url.Scheme}://{RawFileOf(url)}" : $"{url.Scheme}://{url.Host}:{url.Port}";

    /// <summary>A socket in the file system (<c>unix://</c>, <c>unixs://</c> with TLS), not an address of a network.</summary>
    public static bool IsSocketFile(Uri url) => url.Scheme is "unix" or "unixs";

    /// <summary>With TLS.</summary>
    public static bool IsSecured(Uri url) => url.Scheme is "https" or "unixs";

    /// <summary>The file of such a socket. As in etcd, <c>unix://localhost:1</c> is the file <c>localhost:1</c> in the working directory.</summary>
    public static string FileOf(Uri url) => Uri.UnescapeDataString(RawFileOf(url));

    /// <summary>For whom the certificate of whoever listens there is made.</summary>
    public static string HostOf(Uri url) => IsSocketFile(url) ? "localhost" : url.IdnHost.Trim('[', ']');

    /// <summary>Where another member is reached.</summary>
    public static DnsEndPoint ToPeer(Uri url) => IsSocketFile(url) ? new SocketFileEndPoint(FileOf(url)) : new DnsEndPoint(HostOf(url), url.Port);

    /// <summary>Where a listen URL binds; a name is looked up.</summary>
    /// <exception cref="OptionException">The name is unknown, or the path of a file too long.</exception>
    public static IReadOnlyList<EndPoint> ToEndpoints(Uri url)
    {
        if (IsSocketFile(url))
        {
            try
            {
                return [new UnixDomainSocketEndPoint(FileOf(url))];
            }
            catch (ArgumentException exception)
            {
                throw new OptionException($"{Plain(url)} cannot be a socket: {exception.Message}");
            }
        }

        string host = url.IdnHost.Trim('[', ']');
        if (IPAddress.TryParse(host, out IPAddress? address))
        {
            // So that 0.0.0.0 and [::] together are one socket.
            return [new IPEndPoint(address.Equals(IPAddress.Any) && Socket.OSSupportsIPv6 ? IPAddress.IPv6Any : address, url.Port)];
        }

        if (host == "localhost")
        {
            return [new IPEndPoint(IPAddress.Loopback, url.Port)];
        }

        try
        {
            return [.. Dns.GetHostAddresses(host).Select(found => new IPEndPoint(found, url.Port))];
        }
        catch (SocketException exception)
        {
            throw new OptionException($"the host of {url} cannot be resolved: {exception.Message}");
        }
    }

    private static string RawFileOf(Uri url)
    {
        string path = url.OriginalString[(url.Scheme.Length + 1)..];
        return path.StartsWith("//", StringComparison.Ordinal) ? path[2..] : path;
    }
}

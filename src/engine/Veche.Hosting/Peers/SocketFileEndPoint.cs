using System.Net;
using System.Net.Sockets;

namespace Veche.Hosting;

/// <summary>A Unix domain socket as a member's address, in place of a host and port.</summary>
/// <param name="path">The socket file. A relative path starts at the working directory.</param>
internal sealed class SocketFileEndPoint(string path) : DnsEndPoint(path, 0)
{
    /// <summary>
    /// What the certificate of a member must be for that is reached here: what stands before the first colon or slash, as in etcd's
    /// <c>unixs://localhost:1</c>; otherwise <c>localhost</c>.
    /// </summary>
    internal string CertificateHost => Host.AsSpan().IndexOfAny(':', '/') is > 0 and int end ? Host[..end] : "localhost";

    /// <summary>Converts it to an endpoint that a socket accepts.</summary>
    public UnixDomainSocketEndPoint ToSocket() => new(Host);

    /// <inheritdoc/>
    public override string ToString() => "unix://" + Host;

    /// <summary>An address in a message.</summary>
    internal static string NameOf(DnsEndPoint address) => address is SocketFileEndPoint file ? file.ToString() : $"{address.Host}:{address.Port}";
}

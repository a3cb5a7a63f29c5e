using System.Net;
using System.Net.Sockets;
using Veche.Hosting.Network;
using Veche.Server.Options;

namespace Veche.Proxy.Members;

/// <summary>Where a member listens for clients.</summary>
/// <param name="Text">As it was named.</param>
/// <param name="Url">For requests.</param>
/// <param name="SocketPath">The file of its socket, for <c>unix://</c> and <c>unixs://</c>.</param>
internal sealed record MemberAddress(string Text, Uri Url, string? SocketPath)
{
    /// <summary>The same for the same place, however it was written.</summary>
    public string Place => SocketPath ?? Url.AbsoluteUri;

    /// <param name="text">A URL, or <c>host:port</c>.</param>
    /// <param name="usesTls">Whether one without a scheme is spoken to with TLS.</param>
    /// <exception cref="OptionException">It is neither.</exception>
    public static MemberAddress Parse(string text, bool usesTls)
    {
        if (text.StartsWith("unix://", StringComparison.Ordinal) || text.StartsWith("unixs://", StringComparison.Ordinal))
        {
            return new MemberAddress(
                text, new Uri(text.StartsWith("unixs", StringComparison.Ordinal) ? "https://localhost" : "http://localhost"),
                text[(text.IndexOf("://", StringComparison.Ordinal) + 3)..]);
        }

        string full = text.Contains("://", StringComparison.Ordinal) ? text : (usesTls ? "https://" : "http://") + text;
        return Uri.TryCreate(full, UriKind.Absolute, out Uri? url) && url.Scheme is "http" or "https" && url.Host.Length > 0
            ? new MemberAddress(text, new Uri(url.GetLeftPart(UriPartial.Authority)), null)
            : throw new OptionException($"'{text}' is not an endpoint such as http://127.0.0.1:2379");
    }

    /// <summary>Connects, and has the operating system notice when the other machine is gone.</summary>
    public async ValueTask<Stream> ConnectAsync(DnsEndPoint endPoint, CancellationToken cancellationToken)
    {
        EndPoint target = SocketPath is null ? endPoint : new UnixDomainSocketEndPoint(SocketPath);
        Socket socket = await TcpDialer.ConnectAsync(target, cancellationToken).ConfigureAwait(false);
        try
        {
            if (SocketPath is null)
            {
                Gateway.Relay.Prepare(socket);
            }

            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}

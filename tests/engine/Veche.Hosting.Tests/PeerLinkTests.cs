using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Veche.Hosting.Peers;
using Veche.Raft;
using Veche.Replica.Peers;

namespace Veche.Hosting.Tests;

/// <summary>The way to another member is tried again, whatever went wrong.</summary>
public sealed class PeerLinkTests : IPeerLog
{
    private readonly TaskCompletionSource _triedAgain = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _tried;

    [Fact]
    public async Task A_certificate_that_cannot_be_read_once_does_not_cut_a_member_off()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var tls = new PeerTls(static () => throw new InvalidOperationException("Nobody connects to it."), _ => ReadCertificate());
        var dialer = new PeerDialer(new MemberId(1), 42, static () => 1, tls, 2000, HostCluster.StillClock, this, static _ => { });
        var address = new DnsEndPoint("127.0.0.1", ((IPEndPoint)listener.LocalEndpoint).Port);
        var link = new PeerLink(new MemberId(2), dialer, new AddressBook<DnsEndPoint>(_ => [address]), new PeerMetrics(new MemberId(2)), static _ => { });
        await _triedAgain.Task;

        // As when a member is disconnected while the host stops.
        await Task.WhenAll(link.DisposeAsync().AsTask(), link.DisposeAsync().AsTask());
        await link.DisposeAsync();
        Assert.False(link.IsConnected);
    }

    void IPeerLog.PeerConnected(MemberId peer) => Assert.Fail("There is nobody.");

    void IPeerLog.PeerUnreachable(LogLevel level, MemberId peer, string reason) => Assert.Contains("half written", reason, StringComparison.Ordinal);

    void IPeerLog.PeerRefused(string remote, string reason) => Assert.Fail(reason);

    private SslClientAuthenticationOptions ReadCertificate()
    {
        if (Interlocked.Increment(ref _tried) > 1)
        {
            _triedAgain.TrySetResult();
        }

        throw new System.Security.Cryptography.CryptographicException("the file is half written");
    }
}

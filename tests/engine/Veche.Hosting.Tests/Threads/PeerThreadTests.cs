using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using Veche.Hosting.Peers;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Forks;
using Veche.Replica.Peers;

namespace Veche.Hosting.Tests.Threads;

/// <summary>What another member sends is taken by the thread that waits for it.</summary>
public sealed class PeerThreadTests : IPeerLog, IPeerReceiver
{
    private readonly TaskCompletionSource<string?> _taken = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<string> _refusal = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_message_is_taken_by_its_connections_own_thread(bool isSecured)
    {
        using X509Certificate2 certificate = Certificate();
        PeerTls? tls = !isSecured ? null : new PeerTls(
            () => new SslServerAuthenticationOptions { ServerCertificate = certificate },
            _ => new SslClientAuthenticationOptions { TargetHost = "veche.test", RemoteCertificateValidationCallback = static (_, _, _, _) => true })
        {
            AllowsMembersWithoutCertificate = true,
        };
        var options = new ReplicaHostOptions
        {
            Id = new MemberId(1),
            ClusterId = 42,
            InitialMembers = new Dictionary<MemberId, DnsEndPoint>(),
            Listen = [new IPEndPoint(IPAddress.Loopback, 0)],
            Tls = tls
        };
        await using var listener = new PeerListener(options, this, this);
        IPEndPoint bound = listener.Bind()[0];
        listener.Start();
        var dialer = new PeerDialer(new MemberId(2), 42, static () => 1, tls, 2000, HostCluster.StillClock, this, static _ => { });
        using PeerConnection connection = await dialer.DialAsync(
            new MemberId(1), new DnsEndPoint("127.0.0.1", bound.Port), ConnectionPurpose.Messages, TestContext.Current.CancellationToken);
        await connection.Stream.WriteAsync(new byte[] { 0, 0, 0, 0, (byte)FrameKind.Message }, TestContext.Current.CancellationToken);
        Assert.Equal("veche-peer", await _taken.Task);

        // This receiver has made no greeting of it.
        Assert.Contains("too old", await _refusal.Task, StringComparison.Ordinal);
    }

    void IPeerReceiver.ReceiveFrame(MemberId from, FrameKind kind, ReadOnlySpan<byte> body, List<ReplicaInput> batch, ref Lineage? lineage)
    {
        _taken.TrySetResult(Thread.CurrentThread.Name);
        batch.Add(new ReplicaInput.Suspend(false));
    }

    void IPeerReceiver.Deliver(List<ReplicaInput> batch) => _refusal.TrySetResult("it was delivered");

    void IPeerReceiver.ReceivedBytes(MemberId from, int count)
    {
        // Not counted.
    }

    Task IPeerReceiver.ReceiveSnapshotAsync(MemberId from, bool forWitness, Stream stream, CancellationToken cancellationToken) => Task.CompletedTask;

    void IPeerLog.PeerConnected(MemberId peer)
    {
        // Nor told.
    }

    void IPeerLog.PeerUnreachable(LogLevel level, MemberId peer, string reason) => _taken.TrySetException(new IOException(reason));

    void IPeerLog.PeerRefused(string remote, string reason) => _refusal.TrySetResult(reason);

    private static X509Certificate2 Certificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=veche.test", key, HashAlgorithmName.SHA256);
        return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1)).ForTls();
    }
}

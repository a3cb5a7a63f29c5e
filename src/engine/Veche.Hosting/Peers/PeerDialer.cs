using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Veche.Hosting.Network;
using Veche.Hosting.Threads;
using Veche.Raft;
using Veche.Replica.Peers;

namespace Veche.Hosting.Peers;

/// <summary>Opens connections to other members and greets them.</summary>
internal sealed class PeerDialer(
    MemberId self, ulong clusterId, Func<ulong> incarnation, PeerTls? tls, int stuckAfterMs, MemberClock clock, IPeerLog log, Action<PeerRefusal> expelled)
{
    private const int SnapshotStuckAfterMs = 30_000;

    private static readonly TimeSpan DialTimeout = TimeSpan.FromSeconds(5);

    /// <summary>A socket's error captures a stack trace, and a process's first one takes up to 0.1 s. Without this, that would be when the leader dies.</summary>
    private static readonly Lazy<Task> StackTraceWarmUp = new(static () => LongWork.RunAsync(static () => _ = Environment.StackTrace));

    private readonly PeerOutages _outages = new();

    /// <summary>This member, for a peer that refuses it.</summary>
    public Func<Replica.Autopilot.MemberView>? View { get; init; }

    public MemberId Self => self;

    public MemberClock Clock => clock;

    /// <summary>This member's, for its greetings.</summary>
    public int ElectionTimeoutMs { get; init; }

    /// <summary>What this member knows of its peers, and tells each that it connects to.</summary>
    public Func<IReadOnlyList<PeerIdentity>> Identities { get; init; } = static () => [];

    /// <exception cref="IOException">Not reachable, or it answered that it is not who we look for.</exception>
    public async Task<PeerConnection> DialAsync(MemberId peer, DnsEndPoint address, ConnectionPurpose purpose, CancellationToken cancellationToken)
    {
        using Deadline timeout = clock.Limit(DialTimeout, cancellationToken);
        var file = address as SocketFileEndPoint;
        Socket? socket = null;
        PeerConnection? connection = null;
        try
        {
            EndPoint target = address switch { SocketFileEndPoint path => path.ToSocket(), ResolvedEndPoint one => one.Target, _ => address };
            socket = await TcpDialer.ConnectAsync(target, timeout.Token).ConfigureAwait(false);
            PeerSockets.DetectStuckPeers(socket, stuckAfterMs);
            Stream stream = new NetworkStream(socket, ownsSocket: false);
            if (tls is not null)
            {
                var secured = new PeerTlsStream(stream, socket);
                SslClientAuthenticationOptions settings = OfflineTls.From(tls.Client(file?.CertificateHost ?? address.Host));
                await secured.AuthenticateAsClientAsync(settings, timeout.Token).ConfigureAwait(false);
                stream = secured;
            }

            connection = new PeerConnection(socket, stream, plain: tls is null);
            var hello = new Handshake(Handshake.CurrentVersion, purpose, clusterId, self, peer, incarnation());
            HandshakeStatus answer = await GreetAsync(stream, hello, address, timeout.Token).ConfigureAwait(false);
            if (answer != HandshakeStatus.Welcome)
            {
                if (answer is HandshakeStatus.Removed or HandshakeStatus.LostItsDisk)
                {
                    var refusal = new PeerRefusal(
                        answer == HandshakeStatus.Removed ? PeerVerdict.Removed : PeerVerdict.LostItsDisk, peer, SocketFileEndPoint.NameOf(address));
                    expelled(await refusal.ExchangeHistoriesAsync(stream, address, View?.Invoke(), timeout.Token).ConfigureAwait(false));
                }

                throw new PeerRefusedException(answer, $"{SocketFileEndPoint.NameOf(address)} refused the connection: {Handshake.Explain(answer)}");
            }

            if (hello.IsForSnapshot)
            {
                // Its receiver takes nothing while its disk is busy with what has come, and says nothing until all of it is durable.
                PeerSockets.DetectGonePeers(socket, Math.Max(stuckAfterMs, SnapshotStuckAfterMs));
            }

            if (tls is null && purpose == ConnectionPurpose.Messages)
            {
                // So that a message can be tried on the loop's own thread without ever holding it up.
                socket.Blocking = false;
            }

            return connection;
        }
        catch (Exception exception)
        {
            connection?.Dispose();
            socket?.Dispose();
            if (exception is OperationCanceledException && !cancellationToken.IsCancellationRequested)
            {
                throw new IOException($"{SocketFileEndPoint.NameOf(address)} did not answer within {DialTimeout.TotalSeconds} s", exception);
            }

            throw;
        }
    }

    private async Task<HandshakeStatus> GreetAsync(Stream stream, Handshake handshake, DnsEndPoint address, CancellationToken cancellationToken)
    {
        byte[] hello = new byte[Handshake.Length];
        byte[] answer = new byte[1];
        handshake.Write(hello);
        try
        {
            await stream.WriteAsync(hello, cancellationToken).ConfigureAwait(false);
            await stream.FlushAsync(cancellationToken).ConfigureAwait(false);
            await stream.ReadExactlyAsync(answer, cancellationToken).ConfigureAwait(false);
        }
        catch (IOException exception) when (tls is not null)
        {
            // With TLS 1.3 the side that called has long gone on when the other one looks at its certificate.
            throw new IOException($"{SocketFileEndPoint.NameOf(address)} closed the connection instead of an answer. "
                + "It is not a member yet, or it refuses the certificate of this one (remote error: tls: bad certificate); its log says why", exception);
        }

        return (HandshakeStatus)answer[0];
    }

    public void Note(MemberId peer, Exception exception)
    {
        if (exception is OperationCanceledException)
        {
            return;
        }

        if (_outages.LevelOf(peer, exception, clock.NowNs) is { } level)
        {
            log.PeerUnreachable(level, peer, exception.Message);
        }
    }

    public void Connected(MemberId peer)
    {
        _outages.End(peer);
        log.PeerConnected(peer);
        _ = StackTraceWarmUp.Value;
    }
}

/// <summary>One of the addresses of a name. The peer's certificate must be for the name.</summary>
internal sealed class ResolvedEndPoint(DnsEndPoint name, IPAddress address) : DnsEndPoint(name.Host, name.Port)
{
    public IPEndPoint Target => new(address, Port);
}

/// <summary>A member answered, and does not want to speak.</summary>
internal sealed class PeerRefusedException(HandshakeStatus status, string message) : IOException(message)
{
    public HandshakeStatus Status => status;
}

/// <summary>Told about connections between members.</summary>
internal interface IPeerLog
{
    void PeerConnected(MemberId peer);

    void PeerUnreachable(LogLevel level, MemberId peer, string reason);

    void PeerRefused(string remote, string reason);
}

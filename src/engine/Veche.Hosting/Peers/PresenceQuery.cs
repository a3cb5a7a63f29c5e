using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Veche.Hosting.Peers;
using Veche.Raft;
using Veche.Replica.Peers;

namespace Veche.Hosting;

/// <summary>
/// Finds out, before a member starts, whether another process runs as that member already: on a copy of its data directory, or where the member was
/// before it was moved. Two processes that vote under one id can elect two leaders.
/// </summary>
internal static class PresenceQuery
{
    /// <summary>A machine that answers does so in a fraction of this; one that does not must not hold up the start.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    /// <summary>Longer than members take to notice that a machine is gone which could not say so.</summary>
    private static readonly TimeSpan GoneAfter = TimeSpan.FromSeconds(8);

    /// <summary>
    /// Probes the member's own address, and asks the other members whether they are connected to a process with its id. If they are, waits up to 8 seconds for
    /// that connection to close.
    /// </summary>
    /// <param name="self">The member that is about to start. It must not listen yet.</param>
    /// <param name="clusterId">Its cluster.</param>
    /// <param name="own">Where the others reach it.</param>
    /// <param name="others">The other members.</param>
    /// <param name="tls">As in <see cref="ReplicaHostOptions.Tls"/>.</param>
    /// <param name="cancellationToken">Cancels the query.</param>
    /// <returns>Where the other process was found; null when none was.</returns>
    public static Task<string?> FindAsync(
        MemberId self,
        ulong clusterId,
        IReadOnlyList<DnsEndPoint> own,
        IReadOnlyDictionary<MemberId, DnsEndPoint> others,
        PeerTls? tls,
        CancellationToken cancellationToken = default) => FindAsync(self, clusterId, own, others, tls, MemberClock.System, cancellationToken);

    internal static async Task<string?> FindAsync(
        MemberId self, ulong clusterId, IReadOnlyList<DnsEndPoint> own, IReadOnlyDictionary<MemberId, DnsEndPoint> others, PeerTls? tls, MemberClock clock,
        CancellationToken cancellationToken)
    {
        var dialer = new PeerDialer(self, clusterId, static () => 0, tls, stuckAfterMs: 5000, clock, new HostLog(null, self), static _ => { });
        using var found = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        List<Task<string?>> asking =
        [
            .. own.Select(address => IsAtAsync(dialer, self, address, found.Token)),
            .. others.Select(other => IsConnectedWithAsync(dialer, other.Key, other.Value, found.Token))
        ];

        // In this order, since its own address is the best evidence. A connection from it proves something only after seconds.
        foreach (Task<string?> answer in asking)
        {
            if (await answer.ConfigureAwait(false) is { } evidence)
            {
                await found.CancelAsync().ConfigureAwait(false);
                return evidence;
            }
        }

        return null;
    }

    private static async Task<string?> IsAtAsync(PeerDialer dialer, MemberId self, DnsEndPoint address, CancellationToken cancellationToken) =>
        await AskAsync(dialer, self, address, cancellationToken).ConfigureAwait(false) is { IsSelf: true }
            ? $"it answers at {SocketFileEndPoint.NameOf(address)}"
            : null;

    private static async Task<string?> IsConnectedWithAsync(PeerDialer dialer, MemberId other, DnsEndPoint address, CancellationToken cancellationToken)
    {
        long startedNs = dialer.Clock.NowNs;
        string evidence = $"it is connected with member {other} at {SocketFileEndPoint.NameOf(address)}";
        long before = long.MaxValue;
        bool hasSent = false;
        while (await AskAsync(dialer, other, address, cancellationToken).ConfigureAwait(false) is { Received: long received })
        {
            if (received < 0)
            {
                return null;
            }

            // Traffic is no proof: the kernel delivers what a killed process had queued, and only then closes its connection.
            if (dialer.Clock.NowNs - startedNs > GoneAfter.TotalNanoseconds)
            {
                return evidence;
            }

            hasSent |= received > before;
            before = received;
            await Pause.ForAsync(Interval, cancellationToken).ConfigureAwait(false);
        }

        // The other member no longer answers, so a connection that was in use may still be.
        return hasSent ? evidence : null;
    }

    /// <summary>Null when nobody answers there, or somebody who does not know the question.</summary>
    private static async Task<Presence?> AskAsync(PeerDialer dialer, MemberId asked, DnsEndPoint address, CancellationToken cancellationToken)
    {
        using Deadline timeout = dialer.Clock.Limit(Patience, cancellationToken);
        try
        {
            using PeerConnection connection = await dialer.DialAsync(asked, address, ConnectionPurpose.Presence, timeout.Token).ConfigureAwait(false);
            byte[] answer = new byte[sizeof(long)];
            await connection.Stream.ReadExactlyAsync(answer, timeout.Token).ConfigureAwait(false);
            return new Presence(BinaryPrimitives.ReadInt64LittleEndian(answer), IsSelf: false);
        }
        catch (PeerRefusedException exception)
        {
            // A member finds nothing but this wrong with a greeting from its own id.
            return new Presence(-1, exception.Status == HandshakeStatus.Malformed);
        }
        catch (Exception exception) when (exception is IOException or SocketException or AuthenticationException
            || (exception is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            return null;
        }
    }

    private readonly record struct Presence(long Received, bool IsSelf);
}

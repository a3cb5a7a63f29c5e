using System.Buffers.Binary;
using System.Net;
using Veche.Hosting.Peers;
using Veche.Raft;
using Veche.Replica.Peers;

namespace Veche.Hosting;

/// <summary>Queries a running member about its cluster, for a joining member that does not know its own id yet.</summary>
internal static class ClusterQuery
{
    private const int MaxDescriptionBytes = 4 << 20;

    /// <summary>Returns the result of <see cref="ReplicaHostOptions.Describe"/> at the member with this peer address.</summary>
    /// <exception cref="IOException">The address is unreachable, or is not that of a Veche member.</exception>
    public static Task<ReadOnlyMemory<byte>> DescribeAsync(DnsEndPoint address, PeerTls? tls, CancellationToken cancellationToken = default) =>
        DescribeAsync(address, tls, MemberClock.System, cancellationToken);

    internal static Task<ReadOnlyMemory<byte>> DescribeAsync(DnsEndPoint address, PeerTls? tls, MemberClock clock, CancellationToken cancellationToken) =>
        AskAsync(address, ConnectionPurpose.Membership, tls, clock, cancellationToken);

    internal static async Task<ReadOnlyMemory<byte>> AskAsync(
        DnsEndPoint address, ConnectionPurpose purpose, PeerTls? tls, MemberClock clock, CancellationToken cancellationToken)
    {
        var dialer = new PeerDialer(MemberId.None, 0, static () => 0, tls, stuckAfterMs: 5000, clock, new HostLog(null, MemberId.None), static _ => { });
        try
        {
            using PeerConnection connection = await dialer.DialAsync(MemberId.None, address, purpose, cancellationToken).ConfigureAwait(false);
            return await ReadAsync(connection.Stream, address, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is System.Net.Sockets.SocketException or System.Security.Authentication.AuthenticationException)
        {
            throw new IOException($"{SocketFileEndPoint.NameOf(address)} is not reachable: {exception.Message}", exception);
        }
    }

    /// <summary>Reads an answer that begins with its length.</summary>
    internal static async Task<ReadOnlyMemory<byte>> ReadAsync(Stream stream, DnsEndPoint address, CancellationToken cancellationToken)
    {
        byte[] length = new byte[4];
        await stream.ReadExactlyAsync(length, cancellationToken).ConfigureAwait(false);
        int count = BinaryPrimitives.ReadInt32LittleEndian(length);
        if (count is <= 0 or > MaxDescriptionBytes)
        {
            throw new SilentPeerException($"{SocketFileEndPoint.NameOf(address)} says nothing about its cluster");
        }

        byte[] description = new byte[count];
        await stream.ReadExactlyAsync(description, cancellationToken).ConfigureAwait(false);
        return description;
    }
}

/// <summary>A member has accepted a question, and has no answer to it.</summary>
internal sealed class SilentPeerException(string message) : IOException(message);

using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Time.Testing;
using Veche.Raft;
using Veche.Replica.Peers;

namespace Veche.Hosting.Tests;

/// <summary>A peer says how many bytes it has received on the connections from a member that is about to start.</summary>
public sealed class PresenceQueryTests
{
    private const long Closed = -1;

    [Theory]
    [InlineData(100, 900)]
    [InlineData(900, 100)]
    public async Task The_last_bytes_of_a_killed_process_or_the_end_of_one_of_its_connections_are_no_twin(long first, long second) =>
        Assert.Null(await FindAsync([first, second, Closed]));

    [Fact]
    public async Task A_connection_that_stays_is_a_twin() => Assert.NotNull(await FindAsync([.. Enumerable.Repeat(100L, 10), Closed]));

    [Fact]
    public async Task A_connection_in_use_is_a_twin_when_its_end_cannot_be_seen() => Assert.NotNull(await FindAsync([100, 900]));

    /// <summary>Each answer takes 900 ms. After the last, the peer closes connections without one.</summary>
    private static async Task<string?> FindAsync(long[] answers)
    {
        var time = new FakeTimeProvider();
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var peers = new Dictionary<MemberId, DnsEndPoint> { [new MemberId(2)] = new("127.0.0.1", ((IPEndPoint)listener.LocalEndpoint).Port) };
        Task<string?> finding = PresenceQuery.FindAsync(new MemberId(1), 7, [], peers, null, new MemberClock(time), CancellationToken.None);
        for (int turn = 0; ; turn++)
        {
            await UntilAsync(() => finding.IsCompleted || listener.Pending());
            if (finding.IsCompleted)
            {
                return await finding;
            }

            using TcpClient caller = await listener.AcceptTcpClientAsync();
            await caller.GetStream().ReadExactlyAsync(new byte[Handshake.Length]);
            if (turn < answers.Length)
            {
                time.Advance(TimeSpan.FromMilliseconds(900));
                byte[] answer = new byte[1 + sizeof(long)];
                answer[0] = (byte)HandshakeStatus.Welcome;
                BinaryPrimitives.WriteInt64LittleEndian(answer.AsSpan(1), answers[turn]);
                await caller.GetStream().WriteAsync(answer);
            }
        }
    }
}

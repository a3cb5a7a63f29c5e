using Veche.Hosting.Peers;
using Veche.Log;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Images;

namespace Veche.Hosting.Tests;

/// <summary>A snapshot counts as received only when it is intact and durable, and as delivered only when the receiver has said so.</summary>
public sealed class SnapshotTransferTests
{
    private const int BlockOnWire = 8 + (256 << 10);

    private static readonly LogIdentity Receiver = new(42, new MemberId(2));
    private static readonly SnapshotPoint Point = new(new LogPosition(9, 3), Configuration.Of([new MemberId(1), new MemberId(2)]));

    [Theory]
    [InlineData(0)]
    [InlineData(256 << 10)]
    [InlineData(600_000)]
    public async Task A_received_snapshot_is_what_was_sent_and_survives_a_power_loss(int length)
    {
        var disk = new MemoryDisk(canCrash: true);
        (long term, SnapshotPoint point) = await ReceiveAsync(await SendAsync(length), disk);
        Assert.Equal((4, Point.Position), (term, point.Position));
        Assert.Equal(Point.Configuration.Voters, point.Configuration.Voters);
        using Stream kept = SnapshotStore.Open(disk.Crash(static () => false), Receiver).OpenRead(Point.Position);
        using var content = new MemoryStream();
        await kept.CopyToAsync(content);
        Assert.True(content.ToArray().AsSpan().SequenceEqual(new Image(length).Bytes));
    }

    [Fact]
    public async Task A_snapshot_that_is_damaged_or_cut_short_at_any_byte_is_not_kept()
    {
        byte[] sent = await SendAsync(20);
        for (int i = 0; i < sent.Length; i++)
        {
            await AssertRefusedAsync(sent[..i]);

            // The empty block at the end has no checksum.
            if (sent.Length - i is <= 8 or > 12)
            {
                byte[] damaged = [.. sent];
                damaged[i] ^= 1;
                await AssertRefusedAsync(damaged);
            }
        }
    }

    [Fact]
    public async Task A_snapshot_that_lacks_a_block_is_not_kept()
    {
        byte[] sent = await SendAsync(2 * (256 << 10));
        await AssertRefusedAsync([.. sent[..^(16 + BlockOnWire)], .. sent[^16..]]);
    }

    [Fact]
    public async Task A_state_that_cannot_be_read_to_its_end_is_not_kept()
    {
        using var connection = new Connection([1]);
        await Assert.ThrowsAsync<StateDamagedException>(
            () => SnapshotTransfer.SendAsync(connection, 4, Point, new Image(300_000, fails: true).WriteTo, default));
        await AssertRefusedAsync(connection.ToArray());
    }

    [Fact]
    public async Task A_snapshot_whose_sync_fails_is_not_received() =>
        await AssertRefusedAsync(await SendAsync(20), new MemoryDisk { SyncFailure = "Input/output error" });

    [Theory]
    [InlineData(new byte[0])]
    [InlineData(new byte[] { 0 })]
    public async Task A_snapshot_is_not_delivered_without_the_receivers_confirmation(byte[] answer)
    {
        using var connection = new Connection(answer);
        await Assert.ThrowsAnyAsync<IOException>(() => SnapshotTransfer.SendAsync(connection, 4, Point, new Image(20).WriteTo, default));
    }

    private static async Task AssertRefusedAsync(byte[] sent, MemoryDisk? disk = null)
    {
        disk ??= new MemoryDisk();
        Exception? refusal = await Record.ExceptionAsync(() => ReceiveAsync(sent, disk));
        Assert.True(refusal is IOException or InvalidDataException, refusal?.ToString() ?? "it was received");
        Assert.Empty(disk.List());
    }

    private static async Task<byte[]> SendAsync(int length)
    {
        using var connection = new Connection([1]);
        await SnapshotTransfer.SendAsync(connection, 4, Point, new Image(length).WriteTo, default);
        return connection.ToArray();
    }

    private static Task<(long Term, SnapshotPoint Point)> ReceiveAsync(byte[] sent, MemoryDisk disk) =>
        SnapshotTransfer.ReceiveAsync(
            new MemoryStream(sent), (point, image) => ReceivedSnapshots.Keep(new Adder(), SnapshotStore.Open(disk, Receiver), point, image), default);

    /// <summary>Keeps what is written to it, and answers once.</summary>
    private sealed class Connection(byte[] answer) : MemoryStream
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            answer.CopyTo(buffer);
            return new(answer.Length);
        }
    }

    private sealed class Image(int length, bool fails = false) : IStateImage
    {
        public byte[] Bytes { get; } = [.. Enumerable.Range(0, length).Select(static i => (byte)(i % 251))];

        public LogPosition Applied => Point.Position;

        public void WriteTo(Stream destination)
        {
            destination.Write(Bytes);
            if (fails)
            {
                throw new StateDamagedException("a file cannot be read");
            }
        }

        public void Dispose() => Array.Clear(Bytes);
    }
}

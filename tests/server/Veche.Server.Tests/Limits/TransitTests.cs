using Grpc.Core;
using Veche.Server.Limits;
using Veche.Server.Options;

namespace Veche.Server.Tests.Limits;

/// <summary>The limits on requests and responses of a member with 256 MiB: 12 MiB of each at work, 24 MiB buffered, and 6 MiB for a connection.</summary>
public sealed class TransitTests
{
    private const int KiB = 1 << 10, MiB = 1 << 20;

    private static readonly ServerOptions Options = QuickServer.Options with { HeapBytes = 192 * MiB };

    private long _stateBytes;
    private long _freeBytes = 1L << 40;
    private ClientMemory _member;

    public TransitTests() => _member = Create(Options);

    [Theory]
    [InlineData(96, "24 0 12 16 4 12 2 8 4 46; 23 7 1536")]
    [InlineData(192, "24 32 16 16 8 12 4 16 8 120; 48 16 1536")]
    [InlineData(256, "24 45 26 40 10 16 5 21 10 140; 64 21 1536")]
    [InlineData(3072, "24 744 496 584 28 24 164 256 128 1648; 768 256 1536")]
    public void The_shares_follow_the_table_of_the_manual(int heapMiB, string expected)
    {
        var budget = new MemoryBudget(new ServerOptions { HeapBytes = (long)heapMiB * MiB });
        string shares = string.Join(' ', Enum.GetValues<Share>().Select(share => budget[share] / MiB));
        Assert.Equal(expected, $"{shares}; {budget.TransitBytes / MiB} {budget.Store.MaxAnswerBytes / MiB} {budget.MaxRequestBytes / KiB}");
        Assert.Equal((2048 * KiB, 3584 * KiB), (budget.MaxMessageBytes, budget.MaxJsonBytes));
        Assert.Empty(budget.Lowered);
    }

    [Theory]
    [InlineData("/etcdserverpb.KV/Txn", "Brief")]
    [InlineData("/v3/kv/deleterange", "Urgent")]
    [InlineData("/livez/ping", "Urgent")]
    [InlineData("/readyz", "Urgent")]
    [InlineData("/v3/watch", "Lasting")]
    public void A_path_has_its_precedence(string path, string expected) => Assert.Equal(expected, $"{CallMemory.PrecedenceOf(path)}");

    [Fact]
    public void What_a_connection_may_buffer_shrinks_with_its_own_bytes_and_those_of_the_others()
    {
        var random = new Random(1);
        for (int round = 0; round < 2000; round++)
        {
            _member = Create(Options with { MaxScratchBytes = 0 });
            (ConnectionMemory own, ConnectionMemory other, ConnectionMemory evicted) = (Open(), Open(), Open());
            long Draw() => (random.Next(5) * 3 * MiB) + (random.Next(3) == 0 ? random.Next(2) : 0);
            (long mine, long theirs, long gone, int bytes, bool isBlocked) = (Draw(), Draw(), Draw(), random.Next(3) * 3 * MiB, random.Next(2) == 0);
            own.Add(0, mine);
            other.Add(0, theirs);
            evicted.Add(0, gone);
            evicted.Evict();
            own.SetBlocked(isBlocked);
            Assert.True(other.Responses.TryTake(MiB, out _));

            long occupied = mine + theirs + gone;
            Assert.Equal(
                (occupied + mine < 24 * MiB, mine + theirs + bytes <= 24 * MiB, occupied + mine + bytes <= 12 * MiB, isBlocked && mine >= 3 * MiB),
                (own.HasSpoolRoom, own.MayBuffer(bytes, isSmall: true), own.MayBuffer(bytes, isSmall: false), own.IsFull));
            Assert.Equal(Math.Min((3 * MiB) - mine, (11 * MiB) - occupied), own.SpareBytes);
            Assert.Equal((occupied < 12 * MiB ? 112 : occupied < 18 * MiB ? 48 : 8) * KiB, _member.SendBytes);
        }
    }

    [Fact]
    public void A_connection_has_its_share_at_work_and_one_more_of_a_size_that_it_lacks()
    {
        ConnectionMemory connection = Open();
        foreach (MemoryQueue queue in new[] { connection.Requests, connection.Responses })
        {
            Assert.Equal([true, true, false, true, false], new[] { 3 * MiB, 3 * MiB, 3 * MiB, MiB, MiB }.Select(bytes => queue.TryTake(bytes, out _)));
        }

        connection.SetBlocked(true);
        Assert.True(connection.Responses.TryTake(KiB, out _));
        connection.Add(0, scratchBytes: 1);
        Assert.False(connection.Responses.TryTake(8 * KiB, out _));
    }

    [Fact]
    public async Task Lasting_demands_leave_room_for_the_messages_that_are_in_transit_now()
    {
        long step = _member.MaxHeldBytes / 64;
        _stateBytes = 60 * MiB;
        Open().Add(0, 20 * MiB);
        (CallMemory large, CallMemory part) = (Open().TryBeginCall(0)!, Open().TryBeginCall(0)!);
        Assert.Equal(16 * MiB, await large.MakeAsync(bytes: null, () => _member.LargeResponses.Bytes, default));
        Assert.Equal(MiB, await part.MakeAsync(MiB, () => _member.Responses.Bytes, default));
        foreach ((Precedence precedence, long room) in new[] { (Precedence.Brief, (48 * MiB) - step), (Precedence.Lasting, 23 * MiB) })
        {
            Assert.Equal((true, false), (_member.HasRoom(room, precedence), _member.HasRoom(room + 1, precedence)));
        }
    }

    [Fact]
    public async Task Buffers_beyond_all_limits_close_the_largest_connection()
    {
        var aborted = new TaskCompletionSource();
        (ConnectionMemory largest, ConnectionMemory other) = (_member.Open(client: null, aborted.SetResult), Open());
        largest.Add(0, 50 * MiB);
        other.Add(0, 30 * MiB);
        Assert.False(largest.IsClosed);
        other.Add(0, 1);
        Assert.Equal((true, false), (largest.IsClosed, other.IsClosed));
        await aborted.Task;
        other.Dispose();
        Assert.Equal(50 * MiB, _member.OccupiedBytes);
    }

    [Fact]
    public void The_buffers_of_TLS_grow_for_writes_only_on_an_idle_member_and_for_reads_only_with_room()
    {
        (ConnectionMemory early, ConnectionMemory late) = (Open(MemoryCosts.Tls), Open(MemoryCosts.Tls));
        Open().Add((_member.MaxHeldBytes / 8) - 1);
        Assert.Equal((true, false, true, true), (early.TakesLargeWrites(), late.TakesLargeWrites(), early.TakesLargeWrites(), Open().TakesLargeWrites()));
        while (Open().TryHold(200 * KiB, Precedence.Lasting) || Open().TryHold(KiB, Precedence.Lasting))
        {
            Assert.False(late.IsClosed);
        }

        late.HoldLargeReads();
        Assert.True(late.IsClosed);
    }

    [Fact]
    public async Task A_spool_is_sent_in_charged_pieces_and_only_the_last_says_so()
    {
        ConnectionMemory connection = Open();
        using var spool = new Spool(connection);
        byte[] bytes = new byte[(2 * 112 * KiB) + (8 * KiB)];
        new Random(1).NextBytes(bytes);
        bytes.CopyTo(spool.GetSpan(bytes.Length));
        spool.Advance(bytes.Length);
        (List<byte> sent, List<(int, bool)> pieces, List<long> charged) = ([], [], []);
        await spool.DrainAsync((piece, isLast) =>
        {
            sent.AddRange(piece.Span);
            pieces.Add((piece.Length, isLast));
            charged.Add(connection.BufferedBytes);
            return ValueTask.CompletedTask;
        });
        Assert.Equal([(112 * KiB, false), (112 * KiB, false), (8 * KiB, true)], pieces);
        Assert.True(sent.SequenceEqual(bytes));
        Assert.InRange(charged[1], (2 * 112 * KiB) + (8 * KiB), (2 * 112 * KiB) + bytes.Length);
        Assert.Equal((0, 0), (charged[2], connection.BufferedBytes));
    }

    [Fact]
    public async Task Scratch_blocks_are_used_again_and_an_empty_file_is_closed()
    {
        _freeBytes = Options.ScratchReserveBytes + (16 * MiB);
        ScratchSpace scratch = _member.Scratch;
        List<ScratchSpace.Block> blocks = [scratch.TryTake()!.Value];
        _freeBytes -= 16 * MiB;
        while (scratch.HasRoom)
        {
            blocks.Add(scratch.TryTake()!.Value);
        }

        Assert.Equal((960, 16 * MiB), (blocks.Count, scratch.FileBytes));
        scratch.Return(blocks[7]);
        Assert.Equal(blocks[7], scratch.TryTake());
        blocks.ForEach(scratch.Return);
        await UntilAsync(() => scratch.FileBytes == 0);
        Assert.True(blocks[0].File.Handle.IsClosed);
        Assert.Null(scratch.TryTake());
    }

    [Fact]
    public void After_a_failure_of_the_volume_large_responses_are_refused_until_a_write_succeeds()
    {
        ConnectionMemory connection = Open();
        connection.Add(0, 12 * MiB);
        ScratchSpace.Block block = _member.Scratch.TryTake()!.Value;
        connection.RequireSpoolRoom();
        _freeBytes = -1;
        Assert.Equal(14 * MiB, _member.Scratch.MaxBytes);
        _freeBytes = 1L << 40;
        Assert.Equal(StatusCode.ResourceExhausted, Assert.Throws<RpcException>(connection.RequireSpoolRoom).StatusCode);
        Assert.Equal(1, _member.Report.Count(Limit.Scratch));
        Assert.True(_member.Scratch.TryWrite(block, 0, [1]));
        connection.RequireSpoolRoom();
        _member.Scratch.Return(block);
    }

    [Fact]
    public async Task The_metrics_show_each_use_with_its_limit()
    {
        await using VecheServer server = await QuickServer.StartAsync(Options);
        (string Use, int MiB)[] limits =
            [("connections", 108), ("backups", 30), ("tls", 32), ("requests", 12), ("responses", 28), ("buffers", 24), ("writes", 6), ("events", 8), ("leases", 90)];
        foreach ((string use, int mebibytes) in limits)
        {
            Assert.Equal((use, mebibytes * MiB), (use, await MemberMetrics.SumAsync(server, "veche_memory_limit_bytes", $"\"{use}\"")));
        }

        Assert.Equal(
            (0, 0, 120 * MiB),
            (await MemberMetrics.SumAsync(server, "veche_memory_bytes", "\"tls\""), await MemberMetrics.SumAsync(server, "veche_scratch_bytes"),
                await MemberMetrics.SumAsync(server, "veche_client_memory_limit_bytes")));
    }

    private ClientMemory Create(ServerOptions options) =>
        ClientMemoryTests.Create(options, () => _stateBytes, () => _freeBytes < 0 ? throw new IOException("the volume is gone") : _freeBytes);

    private ConnectionMemory Open(int tlsBytes = 0) => _member.Open(client: null, static () => { }, tlsBytes);
}

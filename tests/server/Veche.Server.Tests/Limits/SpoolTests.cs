using Veche.Server.Limits;
using Veche.Server.Options;

namespace Veche.Server.Tests.Limits;

public sealed class SpoolTests
{
    private const int MiB = 1 << 20;

    private static readonly ServerOptions Smallest = QuickServer.Options with { ClientMemoryBytes = MemoryBudget.MinTransitBytes };

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 0)]
    [InlineData(3, long.MaxValue)]
    public void Spools_that_share_memory_and_files_return_their_own_bytes_in_order(int seed, long reserveBytes)
    {
        var random = new Random(seed);
        ClientMemory member = ClientMemoryTests.Create(Smallest with { ScratchReserveBytes = reserveBytes });
        (Spool Spool, MemoryStream Model)[] spools = [.. Enumerable.Range(0, 8).Select(_ => (new Spool(Open(member)), new MemoryStream()))];
        long maxScratchBytes = 0;
        for (int step = 0; step < 3000; step++)
        {
            (Spool spool, MemoryStream model) = spools[random.Next(spools.Length)];
            byte[] bytes = new byte[random.Next(1 << random.Next(19))];
            if (random.Next(3000) > step)
            {
                random.NextBytes(bytes);
                spool.Append(bytes);
                long position = model.Position;
                model.Seek(0, SeekOrigin.End);
                model.Write(bytes);
                model.Position = position;
            }
            else
            {
                byte[] read = new byte[model.Read(bytes)];
                spool.Read(read);
                Assert.True(read.AsSpan().SequenceEqual(bytes.AsSpan(0, read.Length)), $"step {step}");
            }

            Assert.Equal(model.Length - model.Position, spool.Length);
            maxScratchBytes = Math.Max(maxScratchBytes, member.ScratchBytes);
        }

        Assert.Equal(reserveBytes == 0, maxScratchBytes > 5 * MiB);
        Array.ForEach(spools, static one => one.Spool.Dispose());
        Assert.Equal((0, 0), (member.BufferedBytes, member.ScratchBytes));
    }

    [Fact]
    public void A_request_that_finds_no_scratch_file_is_refused_and_a_response_stays_in_memory()
    {
        ClientMemory member = ClientMemoryTests.Create(Smallest with { Memory = false, DataDirectory = "/no/such/directory", ScratchReserveBytes = -1 });
        using var request = new Spool(Open(member));
        using var response = new Spool(Open(member));
        Assert.False(request.TryAppend(new byte[8 * MiB]));
        response.Append(new byte[8 * MiB]);
        Assert.Equal((8 * MiB, 0, false), (response.Length, member.ScratchBytes, member.Scratch.HasRoom));
    }

    [Fact]
    public void Bytes_that_the_disk_has_changed_are_never_returned()
    {
        ClientMemory member = ClientMemoryTests.Create(Smallest);
        ScratchSpace.Block first = Assert.NotNull(member.Scratch.TryTake());
        using var spool = new Spool(Open(member));
        spool.Append(new byte[8 * MiB]);
        Assert.True(member.Scratch.TryWrite(first with { Number = first.Number + 1 }, offset: 100, [1]));
        Assert.Throws<IOException>(() => spool.Read(new byte[8 * MiB]));
        member.Scratch.Return(first);
    }

    [Fact]
    public void At_the_limit_of_the_files_a_modest_client_displaces_a_greedy_one_and_not_the_reverse()
    {
        ClientMemory member = ClientMemoryTests.Create(Smallest with { MaxScratchBytes = 32 * MiB });
        ConnectionMemory greedy = Open(member);
        using var large = new Spool(greedy);
        using var modest = new Spool(Open(member));
        Assert.False(large.TryAppend(new byte[64 * MiB]));
        Assert.Equal((32 * MiB, 0), (greedy.ScratchBytes, member.Report.Count(Limit.Eviction)));
        Assert.True(modest.TryAppend(new byte[6 * MiB]));
        Assert.Equal((0, 1), (greedy.ScratchBytes, member.Report.Count(Limit.Eviction)));
    }

    [Fact]
    public void On_a_small_volume_a_modest_client_displaces_a_greedy_one_and_the_reserve_stays_free()
    {
        ClientMemory member = null!;
        member = ClientMemoryTests.Create(Smallest, freeBytes: () => Smallest.ScratchReserveBytes + (70 * MiB) - member.Scratch.FileBytes);
        ConnectionMemory greedy = Open(member);
        using var large = new Spool(greedy);
        using var modest = new Spool(Open(member));
        Assert.False(large.TryAppend(new byte[100 * MiB]));
        Assert.Equal((56 * MiB, 0), (greedy.ScratchBytes, member.Report.Count(Limit.Eviction)));
        Assert.True(modest.TryAppend(new byte[6 * MiB]));
        Assert.Equal((0, 1), (greedy.ScratchBytes, member.Report.Count(Limit.Eviction)));

        // The closed connection has not returned its blocks yet.
        Assert.False(modest.TryAppend(new byte[40 * MiB]));
        Assert.Equal((64 * MiB, false), (member.Scratch.FileBytes, member.Scratch.HasRoom));
        modest.Skip(MiB);
        Assert.False(member.Scratch.HasRoom);
        large.Dispose();
        Assert.True(member.Scratch.HasRoom);
    }

    [Fact]
    public void A_closed_connection_begins_no_large_response()
    {
        ConnectionMemory connection = Open(ClientMemoryTests.Create(Smallest));
        Assert.True(connection.HasSpoolRoom);
        connection.Evict();
        Assert.False(connection.HasSpoolRoom);
    }

    [Fact]
    public void The_memory_of_an_evicted_connection_is_used_again_only_when_it_has_ended()
    {
        ClientMemory member = ClientMemoryTests.Create(Smallest);
        ConnectionMemory evicted = Open(member);
        ConnectionMemory other = Open(member);
        evicted.Add(0, member.MaxBufferedBytes);
        evicted.Evict();
        evicted.Evict();
        Assert.Equal((ClientMemory.MinSendBytes, false), (member.SendBytes, other.MayBuffer(MiB, isSmall: false)));
        Assert.Equal((false, false), (other.HasBufferRoom, other.SpareBytes > 0));

        evicted.Dispose();
        Assert.Equal((0, true), (member.OccupiedBytes, other.MayBuffer(MiB, isSmall: false)));
    }

    [Theory]
    [InlineData(3, false)]
    [InlineData(5, true)]
    public void Many_connections_that_fill_the_files_are_displaced_unless_each_holds_little(int mibEach, bool isDisplaced)
    {
        ClientMemory member = ClientMemoryTests.Create(QuickServer.Options with { HeapBytes = 1L << 34, MaxScratchBytes = 60 * MiB });
        for (int i = 0; i < 60 / mibEach; i++)
        {
            Open(member).Add(0, scratchBytes: mibEach * MiB);
        }

        Assert.Equal(isDisplaced, member.TryMakeScratchRoom(Open(member)));
        Assert.Equal(isDisplaced ? 1 : 0, member.Report.Count(Limit.Eviction));
    }

    [Fact]
    public async Task An_evicted_connection_sends_only_pieces_that_need_no_charge()
    {
        ConnectionMemory connection = Open(ClientMemoryTests.Create(Smallest));
        using var spool = new Spool(connection);
        spool.Append(new byte[2 * ClientMemory.MinSendBytes]);
        connection.Evict();
        List<int> pieces = [];
        await spool.DrainAsync((piece, _) =>
        {
            pieces.Add(piece.Length);
            return ValueTask.CompletedTask;
        });
        Assert.Equal([ClientMemory.MinSendBytes, ClientMemory.MinSendBytes], pieces);
    }

    private static ConnectionMemory Open(ClientMemory member) => member.Open(client: null, static () => { });
}

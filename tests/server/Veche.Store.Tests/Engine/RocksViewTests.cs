using Veche.Replica;
using Veche.Store.Engine;
using Veche.Store.Engine.Rocks;
using static Veche.Store.Tests.Engine.ScratchDatabase;

namespace Veche.Store.Tests.Engine;

public sealed class RocksViewTests : IDisposable
{
    private readonly ScratchDatabase _scratch = new();

    public void Dispose() => _scratch.Dispose();

    [Fact]
    public void A_batch_keeps_no_more_than_its_share_in_memory()
    {
        using var engine = new RocksEngine(Directory.CreateDirectory(Path.Combine(_scratch.Location, "engine")).FullName);
        engine.Batch.SpillLimits = new SpillLimits(MaxMemoryBytes: 24 << 20, static _ => { }) { BatchBytes = 8 << 20 };
        for (byte key = 0; key < 140; key++)
        {
            engine.Batch.Put([1, key], StoreFiles.Noise(key, 100_000));
        }

        engine.Commit();
        Assert.InRange(engine.WriteMemoryBytes, 1, 8 << 20);
    }

    [Fact]
    public void Views_of_many_flushes_keep_their_states_in_bounded_memory()
    {
        var limits = new SpillLimits(MaxMemoryBytes: 4 << 20, static _ => { });
        using var engine = new RocksEngine(Directory.CreateDirectory(Path.Combine(_scratch.Location, "engine")).FullName);
        engine.Batch.SpillLimits = limits;
        List<(IEngineView View, IEngineIterator Walk, byte[] Value)> readers = [];
        for (int round = 0; round < 8; round++)
        {
            byte[] value = StoreFiles.Noise(round, 600_000);
            engine.Batch.Put([1, (byte)(round + 1)], []);
            engine.Batch.Delete([1, (byte)round]);
            engine.Batch.Put("k"u8, value);
            engine.Commit();
            IEngineView view = engine.OpenView();
            readers.Add((view, view.OpenIterator(), value));
            readers[^1].Walk.Seek([]);
            engine.Flush();
            Assert.InRange(engine.WriteMemoryBytes, value.Length, limits.FlushedBytes);
        }

        foreach ((IEngineView view, IEngineIterator walk, byte[] value) in readers)
        {
            walk.Next();
            Assert.True(walk.Value.SequenceEqual(value) && view.Get("k"u8).AsSpan().SequenceEqual(value));
            walk.Dispose();
            view.Dispose();
        }

        Assert.Equal(0, engine.WriteMemoryBytes);
    }

    [Fact]
    public void Every_read_shows_recent_writes_over_the_files_of_its_moment_within_any_bounds()
    {
        _scratch.Flush("a b d e g h j", valueBytes: 1);
        _scratch.Read(
            view =>
            {
                _scratch.Flush("-d k", valueBytes: 9);
                AssertReads(view);
                AssertReads(view.ForLongWalk());
            },
            Run("b c f -g", new byte[2]),
            Run("-a c -e -f i -l", new byte[3]));
    }

    [Fact]
    public void A_walk_counts_the_deleted_keys_that_it_steps_over_and_only_those_within_its_bounds()
    {
        _scratch.Flush("a b c d e f g");
        _scratch.Flush("-b -g");
        _scratch.Read(
            view =>
            {
                using IEngineIterator iterator = view.OpenIterator("a"u8, "f"u8);
                long before = iterator.SkippedDeletions;
                iterator.Seek("a"u8);
                Assert.Equal("a0 e0", Rest(iterator));
                Assert.Equal(3, iterator.SkippedDeletions - before);
            },
            Run("-c -d -f"));
    }

    [Fact]
    public void A_view_holds_its_snapshot_and_its_runs_until_it_is_disposed()
    {
        var rooms = new SpareRooms();
        byte[] room = new byte[SpareRooms.RoomBytes];
        (long, int) Held() => (_scratch.Database.Property("rocksdb.num-snapshots"), _scratch.OpenViews.Value);
        _scratch.Read(_ => Assert.Equal((1L, 1), Held()), Run("a"), new SortedWrites(room, [], 0, 0, rooms));
        Assert.Equal((0L, 0), Held());
        Assert.Same(room, rooms.Take(0).Bytes);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_long_walk_reads_ahead_and_leaves_nothing_in_the_cache(bool hasBounds)
    {
        const int Blocks = 40;
        _scratch.Flush(string.Join(' ', Enumerable.Range(0, Blocks).Select(static i => $"c{i}")), (int)RocksSizes.BlockBytes);
        long Reads(IEngineView view) => ThreadCosts.Reads(() =>
        {
            using IEngineIterator iterator = hasBounds ? view.OpenIterator("a"u8, "z"u8) : view.OpenIterator();
            iterator.Seek("a"u8);
            Rest(iterator);
        }).Calls;
        long CachedBlocks() => _scratch.Database.Property("rocksdb.block-cache-usage") / RocksSizes.BlockBytes;

        _scratch.Read(view =>
        {
            long cached = CachedBlocks();
            Assert.InRange(Math.Min(Reads(view.ForLongWalk()), Reads(view.ForLongWalk())), 1, Blocks / 2);
            Assert.Equal(cached, CachedBlocks());
            Reads(view);
            Assert.InRange(CachedBlocks(), Blocks, 2 * Blocks);
        });
    }

    [Fact]
    public void The_next_walk_takes_the_iterator_of_the_last_unless_that_has_failed()
    {
        _scratch.Flush("a b c", (int)RocksSizes.BlockBytes);
        _scratch.Damage();
        _scratch.Read(view =>
        {
            view.OpenIterator("b"u8, "z"u8).Dispose();
            (nint handle, IteratorBounds bounds) = view.Spare.Take()!.Value;
            Assert.True(view.Spare.TryKeep(handle, bounds));
            using (IEngineIterator iterator = view.OpenIterator("a"u8, "z"u8))
            {
                Assert.Null(view.Spare.Take());
                iterator.Seek("a"u8);
                Assert.Throws<StateDamagedException>(() => iterator.IsValid);
            }

            Assert.Null(view.Spare.Take());
            Assert.Throws<StateDamagedException>(() => view.Get("a"u8));
            Assert.Throws<StateDamagedException>(() => view.GetMany("ab"u8, 1, static (_, _) => { }));
        });
    }

    [Fact]
    public void No_disposed_iterator_keeps_merged_files_once_the_spare_is_closed()
    {
        _scratch.Flush("c1 c2");
        _scratch.Flush("c1 c2");
        _scratch.Read(view =>
        {
            IEngineIterator[] iterators = [view.OpenIterator(), .. Enumerable.Range(0, 3).Select(_ => view.OpenIterator("a"u8, "z"u8))];
            Array.ForEach(iterators[..3], static iterator => iterator.Dispose());
            view.Spare.Close();
            Array.ForEach(iterators, static iterator => iterator.Dispose());
            _scratch.Database.Compact(range: null, _scratch.Health);
            _scratch.Database.WaitForCompactions(timeoutMicroseconds: 0, out _);
            Assert.Single(_scratch.Tables());
        });
    }

    [Theory]
    [InlineData("h", true)]
    [InlineData("c", false)]
    public void Each_look_up_in_the_history_is_noted_for_the_next_flush(string key, bool isNoted) => _scratch.Read(view =>
    {
        byte[] buffer = [];
        Action[] lookUps = [() => view.Get(B(key).Span), () => view.Get(B(key).Span, ref buffer), () => view.GetMany(B(key).Span, 1, static (_, _) => { })];
        foreach (Action lookUp in lookUps)
        {
            lookUp();
            Assert.Equal(isNoted, _scratch.Database.Warmer.TakeIsHistoryRead());
            Assert.False(_scratch.Database.Warmer.TakeIsHistoryRead());
        }
    });

    private static void AssertReads(IEngineView view)
    {
        // Each key with the length of its value.
        string[] all = ["b2", "c3", "d1", "h1", "i3", "j1"];
        byte[] keys = "abcdefghijklm"u8.ToArray();
        int[] lengths = [.. keys.Select(key => all.SingleOrDefault(one => one[0] == key)?[1] - '0' ?? 0)];
        byte[] fitting = new byte[1], buffer = fitting;
        int[] many = [.. keys.Select(static _ => -1)];
        view.GetMany(keys, 1, (number, value) => many[number] = value.Length);
        Assert.Equal(lengths, many);
        Assert.Equal(lengths, keys.Select(key => view.Get([key])?.Length ?? 0));
        Assert.Equal(lengths, keys.Select(key => view.Get([key], ref buffer).Length));
        Assert.Same(fitting, buffer);

        foreach ((byte start, byte end) in keys.SelectMany(first => keys.Where(key => key > first).Select(key => (first, key))))
        {
            string From(int key) => string.Join(' ', all.Where(one => one[0] >= key && one[0] < end));
            using IEngineIterator iterator = view.OpenIterator([start], [end]);
            for (byte key = start; key < end; key++)
            {
                iterator.SeekForPrevious([key]);
                Assert.Equal(From(all.LastOrDefault(one => one[0] >= start && one[0] <= key)?[0] ?? (int)end), Rest(iterator));
                iterator.Seek([key]);
                Assert.Equal(From(key), Rest(iterator));
            }
        }
    }

    private static string Rest(IEngineIterator iterator)
    {
        List<string> found = [];
        for (; iterator.IsValid; iterator.Next())
        {
            found.Add($"{(char)iterator.Key[0]}{iterator.Value.Length}");
        }

        return string.Join(' ', found);
    }
}

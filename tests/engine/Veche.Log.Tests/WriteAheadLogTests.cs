using CsCheck;
using Veche.Raft;
using static Veche.Log.Tests.LogHarness;

namespace Veche.Log.Tests;

public sealed class WriteAheadLogTests
{
    [Fact]
    public void What_was_synced_is_there_after_a_crash()
    {
        var disk = new MemoryDisk(canCrash: true);
        using (WriteAheadLog log = Open(disk).Log)
        {
            log.Write(new LogWrite { WriteId = 1, HardState = new HardState(3, new MemberId(2)) });
            log.Write(Entries(2, 1, 3, 10, 0, 300));
            log.Sync();
            log.Write(Entries(3, 4, 3, 10));
        }

        LogRecovery recovered = Open(disk.Crash(static () => false));
        Assert.Equal(new HardState(3, new MemberId(2)), recovered.Start.HardState);
        Assert.Equal(new LogPosition(3, 3), recovered.Log.Last);
        Assert.Equal([10, 0, 300], ReadAll(recovered.Log).Select(static entry => entry.Data.Length));
        Assert.Equal(Payload(3, 3, 300), ReadAll(recovered.Log)[2].Data.ToArray());
        Assert.Equal([1L, 2, 3], recovered.Start.Entries.Select(static entry => entry.Index));
    }

    [Fact]
    public void Many_writes_cost_one_sync()
    {
        var disk = new MemoryDisk();
        using WriteAheadLog log = Open(disk).Log;
        long before = disk.SyncCount;
        for (int i = 1; i <= 50; i++)
        {
            log.Write(Entries(i, i, 1, 100));
        }

        log.Sync();
        Assert.Equal(before + 1, disk.SyncCount);
    }

    [Fact]
    public void Damage_of_an_entry_that_is_read_back_is_found()
    {
        var disk = new MemoryDisk();
        using WriteAheadLog log = Open(disk).Log;
        log.Write(Entries(1, 1, 1, 200));
        log.Sync();
        string name = NewestSegment(disk);
        using IDiskFile file = disk.Open(name);
        file.Write(Used(disk) - 20, [0xFF]);
        Assert.Throws<LogDamagedException>(() => ReadAll(log));
    }

    [Fact]
    public void Entries_are_verified_in_pieces_and_damage_in_any_of_them_is_found()
    {
        var disk = new MemoryDisk();
        using WriteAheadLog log = Open(disk).Log;
        log.Write(Entries(1, 1, 1, [.. Enumerable.Repeat(4000, 60)]));
        log.Sync();
        Assert.Equal(60, log.Verify(1, long.MaxValue, out long bytes));
        Assert.Equal(60 * Record.SizeOf(4000), bytes);
        Assert.Equal(1, log.Verify(3, 1, out _));
        Assert.Equal(0, log.Verify(61, long.MaxValue, out bytes));
        Assert.Equal(0, bytes);
        foreach (string name in disk.List().Where(static name => name.EndsWith(".log", StringComparison.Ordinal)))
        {
            using IDiskFile file = disk.Open(name);
            int used = disk.ReadAll(name).AsSpan().TrimEnd((byte)0).Length;
            for (int at = 2000; at < used; at += 3000)
            {
                byte[] was = new byte[1];
                file.Read(at, was);
                file.Write(at, [(byte)~was[0]]);
                Assert.Throws<LogDamagedException>(() => log.Verify(1, long.MaxValue, out _));
                file.Write(at, was);
            }
        }

        Assert.Equal(60, log.Verify(1, long.MaxValue, out _));
    }

    [Fact]
    public void Segments_follow_each_other_and_go_when_compacted()
    {
        var disk = new MemoryDisk(canCrash: true);
        using WriteAheadLog log = Open(disk).Log;
        log.Write(new LogWrite { WriteId = 1, HardState = new HardState(5, new MemberId(2)) });
        for (int i = 1; i <= 100; i++)
        {
            log.PrepareNextSegment();
            log.Write(Entries(i + 1, i, 5, 4000));
            log.Sync();
        }

        int before = disk.List().Count;
        Assert.True(before > 5, $"{before} files");
        log.Compact(new LogPosition(90, 5), Members);
        Assert.True(disk.List().Count < before - 3);
        List<Entry> none = [];
        Assert.Equal(0, log.Read(90, 100, long.MaxValue, none));
        LogRecovery recovered = Open(disk.Crash(static () => false));
        Assert.Equal(new LogPosition(90, 5), recovered.Log.Base);
        Assert.Equal(new LogPosition(100, 5), recovered.Log.Last);
        Assert.Equal(new HardState(5, new MemberId(2)), recovered.Start.HardState);
        Assert.Equal(Members, recovered.Start.Base.Configuration);
        Assert.Equal(10, ReadAll(recovered.Log).Count);
    }

    /// <summary>Each seed appends, cuts, forgets and ends segments in its own order.</summary>
    [Fact]
    public void A_log_whose_segments_are_ended_early_opens_after_every_step()
    {
        for (int seed = 0; seed < 200; seed++)
        {
            var random = new Random(seed);
            var disk = new MemoryDisk(canCrash: true);
            using WriteAheadLog log = Open(disk).Log;
            for (int step = 1; step <= 12; step++)
            {
                LogPosition any = log.PositionAt(random.NextInt64(log.Base.Index, log.Last.Index + 1))!.Value;
                switch (random.Next(3))
                {
                    case 0:
                        log.Write(new LogWrite { WriteId = step, KeepThrough = any.Index, Entries = Entries(step, any.Index + 1, step, 10, 10).Entries });
                        log.Sync();
                        break;
                    case 1:
                        log.Compact(any, Members);
                        break;
                    default:
                        log.EndSegment();
                        log.DeleteUnusedSegments();
                        Assert.True(log.Last != log.Base || disk.List().Count(static name => Segment.TryParse(name, out _)) == 1, $"seed {seed}");
                        break;
                }

                using WriteAheadLog opened = Open(disk.Crash(static () => true)).Log;
                Assert.Equal((seed, log.Base, log.Last), (seed, opened.Base, opened.Last));
            }
        }
    }

    /// <summary>What the file before it says of term, vote and beginning is nowhere else until its head is durable.</summary>
    [Fact]
    public void A_file_in_which_nothing_is_left_stays_until_the_next_one_is_durable()
    {
        var disk = new MemoryDisk(canCrash: true);
        WriteAheadLog log = Open(disk).Log;
        log.Write(new LogWrite { WriteId = 1, HardState = new HardState(5, new MemberId(2)) });
        log.Write(Entries(2, 1, 5, [.. Enumerable.Repeat(4000, 14)]));
        log.Sync();
        log.Compact(new LogPosition(14, 5), Members);
        int before = disk.List().Count;
        log.Write(Entries(3, 15, 5, 9000));
        Assert.True(disk.List().Count > before, "the write was to begin a file");

        LogRecovery recovered = Open(disk.Crash(static () => false));
        Assert.Equal(new HardState(5, new MemberId(2)), recovered.Start.HardState);
        Assert.Equal(new LogPosition(14, 5), recovered.Log.Base);
        Assert.Equal(new LogPosition(14, 5), recovered.Log.Last);
    }

    [Fact]
    public void A_reset_starts_the_log_over_after_a_snapshot()
    {
        var disk = new MemoryDisk(canCrash: true);
        using (WriteAheadLog log = Open(disk).Log)
        {
            log.Write(Entries(1, 1, 1, 10, 10, 10));
            log.Sync();
            Configuration other = Configuration.Of([new MemberId(1), new MemberId(9)]);
            log.Write(new LogWrite
            {
                WriteId = 2,
                Reset = new SnapshotPoint(new LogPosition(50, 4), other),
                HardState = new HardState(4, default),
                Entries = Entries(2, 51, 4, 5).Entries
            });
            log.Sync();
        }

        LogRecovery recovered = Open(disk.Crash(static () => false));
        Assert.Equal(new LogPosition(50, 4), recovered.Start.Base.Position);
        Assert.Equal(2, recovered.Start.Base.Configuration.Voters.Count);
        Assert.Equal(new LogPosition(51, 4), recovered.Log.Last);
    }

    [Fact]
    public void A_compaction_that_a_reset_has_overtaken_does_nothing()
    {
        var disk = new MemoryDisk(canCrash: true);
        WriteAheadLog log = Open(disk).Log;
        log.Write(Entries(1, 1, 1, 10, 10, 10));
        log.Write(new LogWrite { WriteId = 2, Reset = new SnapshotPoint(new LogPosition(20, 2), Members) });
        log.Sync();
        log.Compact(new LogPosition(2, 1), Members);
        Assert.Equal(new LogPosition(20, 2), log.Base);
        Assert.Equal(new LogPosition(20, 2), Open(disk).Log.Base);
    }

    [Fact]
    public void After_a_failed_sync_nothing_is_written_any_more()
    {
        var disk = new MemoryDisk();
        using WriteAheadLog log = Open(disk).Log;
        log.Write(Entries(1, 1, 1, 10));
        disk.SyncFailure = "I/O error";
        Assert.Throws<LogFailedException>(log.Sync);
        disk.SyncFailure = null;
        Assert.Throws<LogFailedException>(() => log.Write(Entries(2, 2, 1, 10)));
        Assert.Throws<LogFailedException>(log.Sync);
    }

    [Fact]
    public void A_full_disk_refuses_entries_and_still_takes_term_and_vote()
    {
        var disk = new MemoryDisk();
        using WriteAheadLog log = Open(disk).Log;
        disk.FreeBytes = 1 << 20;
        long last = 0;
        LogFullException full = Assert.Throws<LogFullException>(() =>
        {
            for (int i = 1; i <= 100; i++)
            {
                log.Write(Entries(i, i, 1, 4000));
                log.Sync();
                last = i;
            }
        });
        Assert.Contains("free some space", full.Message, StringComparison.Ordinal);
        Assert.Equal(last, log.Last.Index);
        Assert.False(log.HasRoom);
        log.Write(new LogWrite { WriteId = 200, HardState = new HardState(9, new MemberId(1)) });
        log.Sync();
        log.Dispose();
        LogRecovery recovered = Open(disk);
        Assert.Equal(9, recovered.Start.HardState.Term);
        Assert.Equal(last, recovered.Log.Last.Index);
    }

    [Fact]
    public void Entries_that_do_not_follow_are_refused()
    {
        using WriteAheadLog log = Open(new MemoryDisk()).Log;
        Assert.Throws<ArgumentException>(() => log.Write(Entries(1, 2, 1, 10)));
        log.Write(Entries(1, 1, 3, 10));
        Assert.Throws<ArgumentException>(() => log.Write(Entries(2, 2, 2, 10)));
        Assert.Equal(new LogPosition(1, 3), log.Last);
    }

    /// <summary>
    /// Random writes, syncs, compactions and crashes against a plain list: after a crash there is everything that was synced and a prefix, by
    /// whole writes, of what was not.
    /// </summary>
    [Fact]
    [Trait("Category", "Property")]
    public void Behaves_like_a_list_that_forgets_what_was_not_synced()
    {
        Gen.Select(Gen.Int[0, 9], Gen.Int[1, 3000], Gen.Int[0, 1_000_000]).Array[1, 60].ForAll(operations =>
        {
            var disk = new MemoryDisk(canCrash: true);
            WriteAheadLog log = Open(disk).Log;
            var model = new LogModel();
            long writeId = 0;
            foreach ((int operation, int size, int random) in operations)
            {
                switch (operation)
                {
                    case < 5:
                        LogWrite write = model.MakeWrite(++writeId, size, random);
                        log.Write(write);
                        model.Write(write);
                        break;
                    case < 7:
                        log.Sync();
                        model.Sync();
                        break;
                    case 7:
                        log.Sync();
                        model.Sync();
                        if (model.Last > model.Base.Index)
                        {
                            LogPosition through = model.PositionAt(model.Base.Index + 1 + (random % (model.Last - model.Base.Index)));
                            log.Compact(through, Members);
                            model.Compact(through);
                        }

                        break;
                    default:
                        log.Dispose();
                        int bits = random;
                        disk = disk.Crash(() => ((bits = (bits * 1103515245) + 12345) >> 16) % 2 != 0);
                        LogRecovery recovered = Open(disk);
                        log = recovered.Log;
                        model.Recover(recovered, ReadAll(log));
                        writeId = 0;
                        break;
                }
            }

            log.Sync();
            model.Sync();
            log.Dispose();
            LogRecovery end = Open(disk.Crash(static () => false));
            model.Recover(end, ReadAll(end.Log));
        }, iterations: 300);
    }
}

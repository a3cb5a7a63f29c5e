using Veche.Raft;

namespace Veche.Log.Tests;

/// <summary>A log is copied while it runs, and again when it has stopped. The second pass deletes nothing.</summary>
public sealed class CopiedLogTests
{
    private static readonly Configuration Voters = Configuration.Of([new MemberId(1)]);

    [Fact]
    public void Files_that_the_member_has_deleted_in_between_are_ignored_until_the_next_compaction()
    {
        var random = new Random(1);
        for (int round = 0; round < 50; round++)
        {
            (MemoryDisk disk, MemoryDisk copy) = (new(), new());
            using WriteAheadLog log = Open(disk);
            Grow(log, random.Next(1, 30));
            Copy(disk, copy);
            Grow(log, random.Next(1, 40));
            log.Compact(new LogPosition(random.NextInt64(1, log.Last.Index), 1), Voters);
            Copy(disk, copy);

            using WriteAheadLog opened = Open(copy);
            Assert.Equal((log.Base, log.Last), (opened.Base, opened.Last));
            Assert.Equal(log.Last.Index - log.Base.Index, opened.Read(log.Base.Index + 1, log.Last.Index, long.MaxValue, []));
            opened.Compact(opened.Last, Voters);
            Assert.Single(copy.List(), static name => name.StartsWith("wal-0", StringComparison.Ordinal));
        }
    }

    [Fact]
    public void Files_of_another_log_are_not_taken_for_obsolete()
    {
        (MemoryDisk disk, MemoryDisk copy) = (new(), new());
        Open(copy, salt: 2).Dispose();
        using WriteAheadLog log = Open(disk);
        Grow(log, 30);
        log.Compact(log.Last, Voters);
        Copy(disk, copy);
        Assert.Throws<LogDamagedException>(() => Open(copy));
    }

    private static WriteAheadLog Open(IDisk disk, uint salt = 1) => WriteAheadLog.Open(disk, new LogOptions
    {
        Identity = new LogIdentity(1, new MemberId(1)),
        InitialBase = new SnapshotPoint(LogPosition.Zero, Voters),
        SegmentBytes = LogOptions.MinSegmentBytes,
        Salt = salt,
    }).Log;

    private static void Grow(WriteAheadLog log, int entries)
    {
        for (int i = 0; i < entries; i++)
        {
            long index = log.Last.Index + 1;
            log.Write(new LogWrite { WriteId = index, HardState = new HardState(1, default), Entries = [new Entry(index, 1, EntryKind.Command, new byte[700])] });
            log.Sync();
        }
    }

    private static void Copy(MemoryDisk from, MemoryDisk to)
    {
        foreach (string name in from.List())
        {
            using IDiskFile file = from.Open(name);
            byte[] bytes = new byte[file.Length];
            file.Read(0, bytes);
            to.Replace(name, bytes);
        }
    }
}

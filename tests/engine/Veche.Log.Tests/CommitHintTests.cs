using Veche.Raft;

namespace Veche.Log.Tests;

/// <summary>A hint counts only for the very entry that it names: anything else might apply what was never committed.</summary>
public sealed class CommitHintTests
{
    [Theory]
    [InlineData(7ul, 2, 3, false, 2)]
    [InlineData(8ul, 2, 3, false, 0)]
    [InlineData(7ul, 2, 4, false, 0)]
    [InlineData(7ul, 3, 3, false, 0)]
    [InlineData(7ul, 1, 3, true, 0)]
    public void It_is_checked_against_the_log(ulong incarnation, long index, long term, bool isTorn, long expected)
    {
        var disk = new MemoryDisk();
        var self = new MemberId(1);
        var options = new LogOptions
        {
            Identity = new LogIdentity(42, self),
            SegmentBytes = 64 << 10,
            InitialBase = new SnapshotPoint(LogPosition.Zero, Configuration.Of([self])),
        };
        using WriteAheadLog log = WriteAheadLog.Open(disk, options).Log;
        log.Write(new LogWrite
        {
            WriteId = 1,
            HardState = new HardState(3, self),
            Entries = [new Entry(1, 3, EntryKind.NoOp, default), new Entry(2, 3, EntryKind.NoOp, default)],
        });
        Assert.Equal(0, CommitHint.Read(disk, 7, log));

        CommitHint.Write(disk, incarnation, new LogPosition(index, term));
        if (isTorn)
        {
            using IDiskFile file = disk.Open("commit-hint");
            file.Write(8, [2]);
        }

        Assert.Equal(expected, CommitHint.Read(disk, 7, log));
    }
}

using Veche.Log;
using Veche.Raft;
using Veche.Replica.Forks;

namespace Veche.Replica.Tests.Forks;

/// <summary>Logs in the notation of <see cref="ForkTests"/>, with terms of one digit, and logs on a disk.</summary>
internal static class WrittenLogs
{
    public static readonly LogOptions Options = new()
    {
        Identity = new LogIdentity(7, new MemberId(1)),
        InitialBase = new SnapshotPoint(LogPosition.Zero, Configuration.Of([new MemberId(1)])),
        SegmentBytes = LogOptions.MinSegmentBytes,
    };

    public static Entry[] EntriesOf(string log) =>
        [.. log.Split(' ').Select(static (word, i) => new Entry(i + 1, word == "-" ? 0 : word[0] - '0', EntryKind.NoOp, default))];

    public static Lineage LineageOf(string log) => EntriesOf(log).Zip(log.Split(' '))
        .Aggregate(Lineage.Empty, static (lineage, entry) => lineage.Append(entry.First.Position, entry.Second[^1] == '?' ? 0ul : entry.Second[^1]));

    public static History HistoryOf(string log) => new(LineageOf(log), EntriesOf(log).Length);

    public static void AssertLineage(string log, Lineage? actual) => Assert.Equal(LineageOf(log).Write(), actual?.Write());

    public static WriteAheadLog Open(MemoryDisk disk, IReadOnlyList<Entry> entries)
    {
        WriteAheadLog log = WriteAheadLog.Open(disk, Options).Log;
        log.Write(new LogWrite { WriteId = 1, HardState = new HardState(9, MemberId.None), Entries = entries });
        log.Sync();
        return log;
    }
}

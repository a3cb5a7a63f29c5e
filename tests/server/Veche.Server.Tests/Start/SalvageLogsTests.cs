using Veche.Log;
using Veche.Raft;
using Veche.Store;
using Veche.Store.Backups;

namespace Veche.Server.Tests.Start;

/// <summary>Logs of three voters, as the terms of their entries. A "w" marks a witness, and an "r" a log under repair.</summary>
public sealed class SalvageLogsTests
{
    [Theory]
    [InlineData("11 111 1", 3, 1, "^$")]
    [InlineData("1111 12", 2, 2, "^$")]
    [InlineData("111", 3, 1, "not those of a quorum")]
    [InlineData("111 1r", 3, 1, "not those of a quorum")]
    [InlineData("11 1111w", 2, 1, "^2 later log entries are left out")]
    [InlineData("1111 122w", 1, 1, "^2 later log entries are left out")]
    public void The_log_that_would_win_an_election_decides(string members, long index, long term, string problems)
    {
        var voters = Configuration.Of([new MemberId(1), new MemberId(2), new MemberId(3)]);
        var logs = new SalvageLogs();
        foreach ((MemberId id, string terms) in voters.Voters.Zip(members.Split(' ')))
        {
            var options = new LogOptions
            {
                Identity = new LogIdentity(1, id), InitialBase = new SnapshotPoint(LogPosition.Zero, voters), SegmentBytes = LogOptions.MinSegmentBytes,
            };
            WriteAheadLog log = WriteAheadLog.Open(new MemoryDisk(), options).Log;
            Entry[] entries = [.. terms.Where(char.IsDigit).Select(static (digit, i) => new Entry(i + 1, digit - '0', EntryKind.NoOp, default))];
            log.Write(new LogWrite { WriteId = 1, HardState = new HardState(2, id), Entries = entries });
            log.Sync();
            logs.Intact.Add(new MemberLog(id, log, voters, terms.EndsWith('w'), terms.EndsWith('r')));
        }

        using var store = KeyValueStore.Open(new StoreOptions());
        logs.Replay(store);
        Assert.Equal(new LogPosition(index, term), store.Applied);
        Assert.Matches(problems, string.Concat(logs.ProblemsAfter(index)));
        logs.Intact.ForEach(static one => one.Log.Dispose());
    }
}

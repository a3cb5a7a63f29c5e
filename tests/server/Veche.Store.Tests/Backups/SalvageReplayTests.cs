using Google.Protobuf;
using Veche.Api;
using Veche.Api.Replication;
using Veche.Log;
using Veche.Raft;
using Veche.Replica;
using Veche.Store.Backups;
using Veche.Store.Mvcc;
using Veche.Store.Tests.Engine;
using Veche.Store.Tests.Formats;
using static Veche.Store.Tests.Backups.BackupHarness;

namespace Veche.Store.Tests.Backups;

/// <summary>Salvaged keys become a working store, and the members' logs are applied to it.</summary>
public sealed class SalvageReplayTests
{
    /// <summary>Logs of three voters, as the terms of their entries. Those before a bar are compacted; "w" is a witness and "r" under repair.</summary>
    [Theory]
    [InlineData("11 11|11", 4, "^$")]
    [InlineData("11 111|1", 2, "^2 later")]
    [InlineData("1111 122w", 1, "^2 later")]
    [InlineData("1111 12r", 2, "not those of a quorum; unreadable$")]
    public void Each_entry_is_applied_once_from_any_log_that_continues_the_state(string members, long applied, string problems)
    {
        var voters = Configuration.Of([new MemberId(1), new MemberId(2), new MemberId(3)]);
        ReadOnlyMemory<byte> put = CommandHeader.Wrap(new MemberId(1), 1, StoreHarness.PutOf("a", "1").ToByteArray());
        var logs = new SalvageLogs { Unreadable = { "unreadable", "unreadable" } };
        foreach ((MemberId id, string terms) in voters.Voters.Zip(members.Split(' ')))
        {
            Entry[] entries = [.. terms.Where(char.IsDigit).Select((digit, i) => new Entry(i + 1, digit - '0', EntryKind.Command, put))];
            MemberLog log = LogOf(id, voters, entries, Math.Max(0, terms.IndexOf('|', StringComparison.Ordinal)));
            logs.Intact.Add(log with { IsWitness = terms.EndsWith('w'), HasLostEntries = terms.EndsWith('r') });
        }

        using StoreHarness store = StoreHarness.InMemory();
        logs.Replay(store.Store);
        Assert.Equal((applied, applied), (store.Store.Applied.Index, store.Range("a").Kvs[0].Version));
        Assert.Matches(problems, string.Join("; ", logs.ProblemsAfter(applied)));
    }

    [Fact]
    public void The_history_gives_the_records_that_the_store_had_and_they_are_flushed()
    {
        using StoreHarness source = new ObservedHome().Open();
        source.Do(new() { LeaseGrant = new LeaseGrantRequest { ID = 7, TTL = 60 } });
        source.Put("a", "1", lease: 7);
        source.Put("b", new string('x', 2000));
        List<(byte[] Key, byte[] Value)> pairs = PairsOf(source.Store.Engine);

        using var engine = new FailingEngine();
        string[] flushed = [];
        engine.Flushing = () => flushed = Hex(PairsOf(engine));
        Fill(engine, pairs.Where(static pair => pair.Key[0] == KeyLayout.History));
        SalvageReplay.Complete(engine, pairs.FindAll(static pair => pair.Key[0] is KeyLayout.Lease or KeyLayout.Meta));
        Assert.Equal(Hex(pairs), flushed);
    }

    [Fact]
    public void Alarms_are_left_out_and_an_unfinished_copy_is_reported()
    {
        using var home = new ObservedHome();
        Fill(home, [
            ([KeyLayout.Meta], new StoreMeta(new LogPosition(3, 1), 1, 0, 0, 0, 0, 0, 0).ToArray()),
            (KeyValueStore.AlarmKey(AlarmType.Corrupt, 1), []),
            (KeyValueStore.AlarmKey(AlarmType.Nospace, 2), []),
            ([KeyLayout.Standby], new StandbyState { Role = ClusterRole.Copying }.ToByteArray())]);
        var report = new SalvageReport();
        byte[] file = [];
        Assert.Equal(3, SalvageReplay.Run(home, new SalvageLogs(), report, backup => file = Written(backup.WriteTo)));
        Assert.Empty(OpenFile(file).ReadAlarms());
        Assert.Contains("still copying", Assert.Single(report.Problems), StringComparison.Ordinal);
    }

    /// <summary>A log in memory, without so many of the first entries.</summary>
    internal static MemberLog LogOf(MemberId member, Configuration voters, Entry[] entries, int compacted)
    {
        var start = new SnapshotPoint(compacted == 0 ? LogPosition.Zero : entries[compacted - 1].Position, voters);
        var options = new LogOptions { Identity = new LogIdentity(1, member), InitialBase = start, SegmentBytes = LogOptions.MinSegmentBytes };
        WriteAheadLog log = WriteAheadLog.Open(new MemoryDisk(), options).Log;
        log.Write(new LogWrite { WriteId = 1, Entries = entries[compacted..] });
        log.Sync();
        return new MemberLog(member, log, voters, IsWitness: false, HasLostEntries: false);
    }
}

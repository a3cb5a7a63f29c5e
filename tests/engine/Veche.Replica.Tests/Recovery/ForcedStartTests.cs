using Veche.Log;
using Veche.Raft;
using Veche.Replica.Recovery;
using static Veche.Replica.Tests.ScriptedReplica;

namespace Veche.Replica.Tests.Recovery;

/// <summary>Which directories may be forced into a new cluster, and the record that this leaves.</summary>
public sealed class ForcedStartTests
{
    private static readonly LogOptions Options = new() { Identity = new LogIdentity(2, Self), InitialBase = Point(5), SegmentBytes = 16 << 10 };

    private readonly MemoryDisk _disk = new(canCrash: true);

    public ForcedStartTests() => RestoredLog.Begin(_disk, Options, term: 7);

    [Fact]
    public void Only_a_member_with_data_a_whole_log_and_an_agreeing_state_may_be_forced()
    {
        Assert.Null(Check());
        Assert.Equal(StartRefusal.ForcedWitness, Check(isWitness: true));
        LogRepair.Begin(_disk, Options);
        LogRepair.StateIsEmpty(_disk);
        Assert.Equal(StartRefusal.ForcedWithDamagedLog, Check());
        _disk.Replace(StartCheck.StateDiffersFile, []);
        Assert.Equal(StartRefusal.ForcedWithDifferingState, Check());
        Assert.Null(StartCheck.Of(_disk, Self, asksToForce: false, isWitness: true));
    }

    [Fact]
    public void A_request_that_is_used_up_refuses_no_start()
    {
        Start(isAsked: true);
        _disk.Replace(StartCheck.StateDiffersFile, []);
        Assert.Null(Check());
    }

    [Fact]
    public void The_record_names_a_new_term_and_replaces_older_ones()
    {
        Array.ForEach(["forced-1", "forced-2", "force-cleared-2", "forced-notes"], name => _disk.Replace(name, []));
        Start(isAsked: true);
        Start(isAsked: false);
        Assert.Equal(["force-cleared-8", "forced-8", "forced-notes"], _disk.List().Where(static name => name.StartsWith("force", StringComparison.Ordinal)));
        Assert.False(ForcedCluster.IsUsedUp(_disk.Crash(static () => false), null, Self));
    }

    [Fact]
    public void A_record_that_cannot_be_synced_stops_the_start()
    {
        Start(isAsked: true);
        LogRecovery recovery = WriteAheadLog.Open(_disk, Options);
        using WriteAheadLog log = recovery.Log;
        _disk.SyncFailure = "Input/output error";
        Assert.Throws<IOException>(() => ForcedCluster.Apply(_disk, Options, ref recovery, isAsked: false, default));
    }

    [Fact]
    public void A_forced_entry_uses_up_only_the_request_of_the_member_that_it_names()
    {
        RaftStart start = LogOf(0) with { Entries = [new EntrySummary(1, 1, 100), new EntrySummary(2, 2, 100, Configuration.Of([Self]))] };
        Assert.Equal((true, false), (ForcedCluster.IsUsedUp(_disk, start, Self), ForcedCluster.IsUsedUp(_disk, start, Second)));
    }

    private StartRefusal? Check(bool isWitness = false) => StartCheck.Of(_disk, Self, asksToForce: true, isWitness);

    private void Start(bool isAsked)
    {
        LogRecovery recovery = WriteAheadLog.Open(_disk, Options);
        ForcedCluster.Apply(_disk, Options, ref recovery, isAsked, default);
        recovery.Log.Dispose();
    }
}

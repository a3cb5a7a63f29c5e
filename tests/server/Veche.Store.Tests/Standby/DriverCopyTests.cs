using Veche.Api.Replication;
using Veche.Store.Backups;
using Veche.Store.Standby;
using static Veche.Store.Tests.Standby.StandbyStates;

namespace Veche.Store.Tests.Standby;

/// <summary>The steps of a copy, and what ends it early.</summary>
public sealed class DriverCopyTests
{
    [Fact]
    public void A_copy_shows_its_progress_and_is_compared_afterwards()
    {
        using var site = new ScriptedStandby();
        site.Round();
        site.Do(new() { Follow = new() { Source = new(Remote(1)) { MayReplace = true }, NeedsCopy = true } });
        site.Round();
        Assert.Empty(site.Driver.Upstream);
        Assert.Equal("Fetch Download", site.Round());
        site.Before["EndCopy"] = () => Assert.True(site.Driver.LoadedBytes > 0);
        Assert.Equal("Fetch BeginCopy Load EndCopy", site.Round());
        Assert.Null(site.Driver.LoadedBytes);
        Assert.Equal("Fetch Hash", site.Round());
    }

    [Theory]
    [InlineData(0, "Fetch", "Fetch")]
    [InlineData(0, "Download", "Fetch Download")]
    [InlineData(1, "Fetch", "Fetch")]
    [InlineData(1, "BeginCopy", "Fetch BeginCopy")]
    [InlineData(1, "SetStandby", "Fetch BeginCopy SetStandby")]
    [InlineData(1, "Load", "Fetch BeginCopy SetStandby Load Load Load Load Load")]
    public void A_step_that_fails_ends_the_copy_with_a_long_pause(int round, string lost, string steps)
    {
        using ScriptedStandby site = AboutToCopy(StandbyOf(1).Knowing(Remote(3)));
        if (round == 1)
        {
            site.Round();
        }

        Assert.Equal($"{steps} Wait(2000)", site.Round(loses: lost));
        Assert.Equal(("lost", false), site.Health);
        site.NowMs += StandbyDriver.MaxSilenceMs + 1;
        site.Round(loses: "Fetch");
        Assert.True(site.Driver.IsBroken);
    }

    [Theory]
    [InlineData("SetStandby", "Fetch BeginCopy SetStandby")]
    [InlineData("Load", "Fetch BeginCopy SetStandby Load")]
    public void A_copy_reads_no_further_once_the_operator_names_the_source_again(string during, string steps)
    {
        using ScriptedStandby site = AboutToCopy(StandbyOf(1).Knowing(Remote(3)));
        site.Snapshot = WithDamagedUser();
        site.Before[during] = () => site.Do(new() { Follow = new() { Source = Remote(1) } });
        site.Round();
        Assert.Equal(steps, site.Round());
    }

    [Fact]
    public void A_damaged_snapshot_is_reported()
    {
        using ScriptedStandby site = AboutToCopy(StandbyOf(1));
        site.Snapshot = WithDamagedUser();
        site.Round();
        Assert.Equal("Fetch BeginCopy Load Wait(2000)", site.Round());
        AssertSays("cannot read the source's snapshot: the snapshot is damaged", site.Driver.Problem);
    }

    [Theory]
    [InlineData(false, RelatedClusters.NotCompared)]
    [InlineData(true, "")]
    public void A_copy_within_an_epoch_voids_the_comparisons_with_all_other_clusters(bool hasNewerEpoch, string mark)
    {
        using ScriptedStandby site = AboutToCopy(StandbyOf(1).Knowing(Remote(3, "differs"), Remote(4), Remote(5)));
        site.SourceState = hasNewerEpoch ? Primary(Planned(9, 3)) : Primary();
        site.Round();
        site.Round();
        Assert.Equal([Remote(3, "differs"), Remote(4, mark), Remote(5, mark)], site.State.Standbys);
        Assert.Equal(ClusterRole.Standby, site.State.Role);
    }

    [Theory]
    [InlineData(0, 2, true)]
    [InlineData(2, 1, true)]
    [InlineData(2, 2, false)]
    [InlineData(0, 3, false)]
    public void Nothing_is_downloaded_until_all_revisions_after_the_fork_are_marked_for_rollback(long marked, long fork, bool marks)
    {
        using var site = new ScriptedStandby(new(StandbyOf(1)) { NeedsCopy = true, RollbackAfter = marked });
        site.SourceState = Primary(Forced(9, fork));
        Assert.Equal(marks ? "Fetch Follow Wait(2000)" : "Fetch Download", site.Round(loses: "Follow"));
    }

    [Theory]
    [InlineData("older", ClusterRole.Standby, true)]
    [InlineData("older", ClusterRole.Fenced, true)]
    [InlineData("same", ClusterRole.Fenced, true)]
    [InlineData("unrelated", ClusterRole.Fenced, true)]
    [InlineData("split", ClusterRole.Fenced, true)]
    [InlineData("newer", ClusterRole.Standby, true)]
    [InlineData("newer", ClusterRole.Standby, false)]
    [InlineData("newer", ClusterRole.Fenced, false)]
    [InlineData("forced", ClusterRole.Standby, true)]
    internal void All_revisions_are_saved_unless_a_forced_promotion_tells_which_are_shared(string source, ClusterRole role, bool mayReplace)
    {
        using var site = new ScriptedStandby(new(StandbyOf(1, Planned(8, 2)))
        {
            Role = role, NeedsCopy = true, RollbackAfter = role == ClusterRole.Fenced ? 2 : 0, Source = { MayReplace = mayReplace },
        });
        site.SourceState = source switch
        {
            "older" => Primary(),
            "same" => Primary(Planned(8, 2)),
            "unrelated" => Stranger(),
            "split" => Primary(Planned(9, 2)),
            "newer" => Primary(Planned(8, 2), Planned(9, 2)),
            _ => Primary(Planned(8, 2), Forced(9, 2)).Knowing(Remote(OwnId)),
        };
        List<long> savedAfter = [];
        site.Own.Store.RollingBack = savedAfter.Add;
        Assert.Contains(Enumerable.Range(0, 3), _ => site.Round().EndsWith("EndCopy", StringComparison.Ordinal));
        Assert.Equal([KeyValueStore.FirstRevision], savedAfter);
    }

    [Theory]
    [InlineData(ClusterRole.Fenced, true, OwnId, "both clusters were told")]
    [InlineData(ClusterRole.Fenced, true, 3UL, "has been replaced")]
    [InlineData(ClusterRole.Fenced, false, OwnId, "has been replaced")]
    [InlineData(ClusterRole.Standby, true, OwnId, "has been replaced")]
    internal void Two_branches_that_wait_for_each_other_are_told_from_a_source_that_is_merely_fenced(ClusterRole role, bool isSplit, ulong next, string problem)
    {
        using ScriptedStandby site = AboutToCopy(StandbyOf(1, Forced(8, 3)).InRole(role));
        site.SourceState = StandbyOf(next, Forced(isSplit ? 9UL : 8, 3)).InRole(ClusterRole.Fenced);
        site.Round();
        AssertSays(problem, site.Driver.Problem);
    }

    [Theory]
    [InlineData(ClusterRole.Fenced, true, false, true)]
    [InlineData(ClusterRole.Fenced, false, false, false)]
    [InlineData(ClusterRole.Standby, true, false, false)]
    [InlineData(ClusterRole.Standby, false, true, true)]
    internal void Another_history_replaces_only_data_that_was_given_up(ClusterRole role, bool isSplit, bool mayReplace, bool copies)
    {
        using var site = new ScriptedStandby(new(StandbyOf(1, Forced(8, 3)))
        {
            Role = role,
            NeedsCopy = true,
            RollbackAfter = role == ClusterRole.Fenced ? 1 : 0,
            Source = { MayReplace = mayReplace },
        });
        site.SourceState = isSplit ? Primary(Forced(9, 3)) : Stranger();
        Assert.Equal(copies ? "Fetch Download" : "Fetch Wait(2000)", site.Round());
    }

    private static ScriptedStandby AboutToCopy(StandbyState state) => new(new StandbyState(state) { NeedsCopy = true, Source = new(state.Source) { MayReplace = true } });

    private static BackupFile WithDamagedUser() => StandbySnapshots.Of((EtcdBuckets.AuthUsers, "alice", [0xFF]), (EtcdBuckets.Leases, "1", [8, 1, 16, 10]));
}

using Veche.Api.Commands;
using Veche.Api.Replication;
using Veche.Store.Standby;
using static Veche.Store.Tests.StoreHarness;

namespace Veche.Store.Tests.Standby;

/// <summary>Something happens between two steps of the driver: at the source, in its own cluster, or to an answer.</summary>
public sealed class DriverRaceTests : IDisposable
{
    private readonly List<Site> _sites = [];
    private readonly Site _a;
    private readonly Site _b;

    public DriverRaceTests()
    {
        (_a, _b) = (new Site(_sites), new Site(_sites));
        _a.Harness.Do(new Command { LeaseGrant = new() { ID = 1, TTL = 10 } });
        _a.Harness.Put("a", "1");
        Assert.Null(_b.Follow(_a));
        _b.Run();
        _b.Elect();
    }

    public void Dispose() => _sites.ForEach(static site => site.Dispose());

    [Fact]
    public void A_demoted_primary_does_not_resume_on_a_report_from_before_the_attempt()
    {
        StandbyState before = _b.State;
        Assert.Null(_b.BeginTakeover());
        StepTo<StandbyStep.Fence>(_b);
        StepTo<StandbyStep.Fetch>(_a).Report!.State = before;
        Assert.IsType<StandbyStep.Wait>(_a.Step());
        Assert.Equal(ClusterRole.Standby, _a.State.Role);
    }

    [Fact]
    public void What_a_leader_fetched_is_not_applied_in_the_next_term_or_generation()
    {
        _a.Harness.Put("b", "1");
        StepTo<StandbyStep.Fetch>(_b);
        Assert.Null(_b.Follow(_a));
        Assert.Equal(StandbyErrors.Outdated.Message, StepTo<StandbyStep.Propose>(_b).Error);

        StepTo<StandbyStep.Fetch>(_b);
        _b.Harness.Term++;
        Assert.Equal(StoreErrors.DecidedInAnotherTerm.Message, StepTo<StandbyStep.Propose>(_b).Error);
    }

    [Fact]
    public void A_forced_promotion_during_the_last_fetch_ends_the_attempt()
    {
        _b.Run();
        Assert.Null(_b.BeginTakeover());
        StepTo<StandbyStep.Fence>(_b);
        StepTo<StandbyStep.Fetch>(_b);
        Assert.Null(_b.Force());
        Assert.IsType<StandbyStep.Wait>(_b.Step());
    }

    [Fact]
    public void The_age_of_a_report_counts_from_the_request()
    {
        long nowMs = 1000;
        List<SourceContact> contacts = [];
        var options = new StandbyDriverOptions { Term = 1, Self = () => _b.Remote, NowMs = () => nowMs, NewEpochId = () => 9, Contacted = contacts.Add };
        using IEnumerator<StandbyStep> steps = new StandbyDriver(_b.Store, options).Run().GetEnumerator();
        steps.MoveNext();
        Assert.IsType<StandbyStep.Fetch>(steps.Current).Report = new() { ClusterId = _a.Remote.ClusterId, State = _a.State, Revision = 2, AgeMs = 30 };
        nowMs = 5000;
        steps.MoveNext();
        Assert.IsType<StandbyStep.Hash>(steps.Current).Result = (_a.Store.HashHistory(2, out _, out _), 0);
        steps.MoveNext();
        Assert.Equal([new SourceContact(Revision: 2, AtMs: 1000, AsOfMs: 970)], contacts);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_snapshot_is_not_loaded_when_its_source_changes_epoch_or_is_fenced_during_the_download(bool isPromoted)
    {
        var c = new Site(_sites);
        Assert.Null(c.Follow(_b));
        StepTo<StandbyStep.Download>(c);
        Assert.Null(isPromoted ? _b.Force() : _b.Do(new() { Follow = new() { Source = _a.Remote, IsSuperseded = true, RollbackAfter = 1 } }));
        Assert.IsType<StandbyStep.Fetch>(c.Step());
        Assert.IsNotType<StandbyStep.Propose>(c.Step());
    }

    [Fact]
    public void A_snapshot_is_not_loaded_into_a_copy_that_began_later()
    {
        Assert.Null(_b.Follow(_a, copiesAgain: true));
        Assert.NotNull(StepTo<StandbyStep.Propose>(_b).Command.BeginCopy);
        Assert.Null(_b.Do(new() { BeginCopy = new() }));
        Assert.IsType<StandbyStep.Fetch>(_b.Step());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_load_whose_outcome_is_unknown_costs_no_second_download(bool wasApplied)
    {
        Assert.Null(_b.Follow(_a, copiesAgain: true));
        StepTo<StandbyStep.Propose>(_b);
        _b.Loses = _ => !wasApplied;
        StandbyStep.Propose load = StepTo<StandbyStep.Propose>(_b);
        Assert.NotNull(load.Command.Load);
        (load.Error, _b.Loses) = ("no answer in time", null);
        _b.Run();
        Assert.Equal((2, _a.Describe()), (_b.Downloads, _b.Describe()));
    }

    [Fact]
    public void A_standby_that_is_about_to_copy_saves_everything_although_a_failover_comes_first()
    {
        Site c = StandbyAheadOfB();
        Assert.Null(c.Follow(_a, copiesAgain: true));
        Assert.Null(_b.Force());
        _a.Run();
        AssertSavesEverything(c);
    }

    [Fact]
    public void A_standby_that_is_ahead_of_a_planned_promotion_saves_everything()
    {
        Assert.Null(_b.BeginTakeover());
        Site c = StandbyAheadOfB();
        Assert.Null(c.Do(new() { Follow = new() { Source = _b.Remote } }));
        Assert.Null(_b.Do(new() { Promote = new() { EpochId = 9, Revision = 2 } }));
        AssertSavesEverything(c);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void No_promotion_follows_a_report_from_before_the_fence_or_without_all_leases(bool isOld)
    {
        _a.Harness.Put("b", "1");
        BeginWithoutHashes();
        StandbyStep.Fetch fetch = StepTo<StandbyStep.Fetch>(_b);
        fetch.Report!.HasInventory = isOld;
        if (isOld)
        {
            fetch.Report.Revisions.Clear();
            (fetch.Report.Revision, fetch.Report.Keys) = (2, 1);
        }

        StepTo<StandbyStep.Fetch>(_b);
        Assert.Equal(ClusterRole.Standby, _b.State.Role);
    }

    [Fact]
    public void No_promotion_follows_last_changes_that_were_lost()
    {
        _a.Harness.Do(new Command { LeaseRevoke = new() { ID = 1 } });
        BeginWithoutHashes();
        _b.Loses = static step => step is StandbyStep.Propose { Command.Changes: not null };
        StepTo<StandbyStep.Propose>(_b);
        _b.Loses = null;
        _b.Until(() => _b.State.Role == ClusterRole.Primary);
        Assert.Empty(_b.Store.Leases());
    }

    [Fact]
    public void A_compaction_during_the_comparison_does_not_abort_the_takeover()
    {
        _a.Harness.Put("a", "2");
        _a.Harness.Put("a", "3");
        FollowAsEtcd();
        Assert.Null(_b.BeginTakeover());
        StepTo<StandbyStep.Fetch>(_b);
        _a.Harness.Compact(3);
        _b.Until(() => _b.State.Takeover is null);
        Assert.Equal((ClusterRole.Primary, 3), (_b.State.Role, _b.Store.CompactRevision));
    }

    [Fact]
    public void Etcd_is_fenced_only_after_every_gateway_holds_for_this_attempt()
    {
        FollowAsEtcd();
        Assert.Null(_b.BeginTakeover());
        Hold(_b.State.Takeover.Attempt - 1);
        Assert.IsType<StandbyStep.Wait>(_b.Step());
        Hold(_b.State.Takeover.Attempt);
        Assert.IsType<StandbyStep.Fence>(_b.Step());

        void Hold(ulong attempt) => Assert.Null(_b.Do(new() { SetGateway = new() { Gateway = new() { Name = "g", HeldAttempt = attempt } } }));
    }

    [Fact]
    public void The_fence_is_lifted_after_the_abort_is_applied_and_before_the_attempt_ends()
    {
        FollowAsEtcd();
        Assert.Null(_b.BeginTakeover());
        _b.Loses = static step => step is StandbyStep.Propose;
        for (int i = 0; i < 200; i++)
        {
            Assert.IsNotType<StandbyStep.Unfence>(_b.Step());
        }

        _b.Loses = static step => step is StandbyStep.Unfence;
        _b.Run();
        Assert.True(_b.State.Takeover?.IsAborting);
        _b.Loses = null;
        _b.Until(() => _b.State.Takeover is null);
    }

    /// <summary>Carries out steps through the next one of a kind. The driver has not seen its result yet.</summary>
    private static T StepTo<T>(Site site)
        where T : StandbyStep => Enumerable.Range(0, 100).Select(_ => site.Step()).OfType<T>().First();

    private void BeginWithoutHashes() => Assert.Null(_b.Do(new() { BeginTakeover = new() { TimeoutMs = 1000 } }));

    private void FollowAsEtcd()
    {
        _a.Remote.Kind = RemoteCluster.Types.Kind.Etcd;
        Assert.Null(_b.Follow(_a));
        _b.Run();
        _b.Elect();
    }

    private Site StandbyAheadOfB()
    {
        var c = new Site(_sites);
        _a.Harness.Do(PutOf("lost", "1"));
        Assert.Null(c.Follow(_a));
        c.Run();
        return c;
    }

    private void AssertSavesEverything(Site c)
    {
        List<long> forks = [];
        c.Store.RollingBack = forks.Add;
        c.Run();
        Assert.Equal([KeyValueStore.FirstRevision], forks);
        Assert.Equal(_b.Describe(), c.Describe());
    }
}

using Veche.Api;
using Veche.Api.Commands;
using Veche.Api.Replication;
using Veche.Store.Leases;
using Veche.Store.Standby;
using static Veche.Store.Tests.StoreHarness;

namespace Veche.Store.Tests.Standby;

/// <summary>A planned promotion loses nothing and never leaves two primaries. A forced one keeps what the old primary alone had.</summary>
public sealed class PromotionTests : IDisposable
{
    private const long Second = 1_000_000_000;

    private readonly List<Site> _sites = [];
    private readonly Site _a;
    private readonly Site _b;

    public PromotionTests()
    {
        (_a, _b) = (new Site(_sites), new Site(_sites));
        _a.Harness.Do(new Command { LeaseGrant = new() { ID = 1, TTL = 10 } });
        _a.Harness.Put("a", "1", lease: 1);
        Assert.Null(_b.Follow(_a));
        _b.Run();
    }

    public void Dispose() => _sites.ForEach(static site => site.Dispose());

    [Fact]
    public void A_switchover_and_back_lose_nothing_and_need_no_copy()
    {
        foreach ((Site from, Site to) in (ValueTuple<Site, Site>[])[(_a, _b), (_b, _a), (_a, _b)])
        {
            from.Harness.DoAll([.. Enumerable.Range(0, 30).Select(static i => PutOf($"k{i}", "not yet at the standby"))]);
            string before = from.Describe();
            Assert.Null(to.BeginTakeover());
            to.Until(() => to.State.Role == ClusterRole.Primary);
            Assert.Equal(before, to.Describe());
            Assert.Same(StandbyErrors.NotPrimary, from.Harness.Do(PutOf("late", "1")));

            to.Harness.Put("next", "1");
            from.Run();
            Assert.Equal(from == _a ? 0 : 1, from.Downloads);
            Assert.Equal(to.Describe(), from.Describe());
            Assert.Equal(to.State.History, from.State.History);
            Assert.Equal((ClusterRole.Standby, 0UL), (from.State.Role, from.State.YieldedToAttempt));
        }
    }

    [Fact]
    public void A_demoted_primary_resumes_only_after_the_attempt_is_aborted()
    {
        Assert.Null(_b.BeginTakeover());
        _b.Until(() => _a.State.Role == ClusterRole.Standby);
        _a.Run();
        Assert.Equal(ClusterRole.Standby, _a.State.Role);

        _a.IsDown = true;
        _b.Until(() => _b.State.Takeover is null);
        Assert.Equal((ClusterRole.Standby, "not done within 1000 ms: unreachable"), (_b.State.Role, _b.State.AbortReason));
        _a.IsDown = false;
        _a.Run();
        Assert.IsType<PutResponse>(_a.Harness.Do(PutOf("b", "1")));

        Assert.Null(_b.BeginTakeover());
        _b.Until(() => _b.State.Role == ClusterRole.Primary);
        Assert.Equal("a=1 b=1", _b.Harness.Keys("a", "z"));
    }

    [Fact]
    public void A_demoted_primary_cannot_be_told_to_copy_again_and_so_resumes_after_an_abort()
    {
        Assert.Null(_b.BeginTakeover());
        _b.Until(() => _a.State.Role == ClusterRole.Standby);
        Assert.Contains("has yielded to its standby", _a.Follow(_b, copiesAgain: true), StringComparison.Ordinal);
        Assert.Null(_b.Do(new StandbyCommand { AbortTakeover = new() }));
        _a.Run();
        Assert.Equal(ClusterRole.Primary, _a.State.Role);
    }

    [Fact]
    public void A_registration_that_arrives_during_a_takeover_does_not_list_the_standby_twice()
    {
        Assert.Null(_b.BeginTakeover());
        _b.Until(() => _a.State.Role == ClusterRole.Standby);
        Assert.Null(_a.Do(new StandbyCommand { SetStandby = new() { Standby = _b.Remote } }));
        Assert.Null(_b.Do(new StandbyCommand { AbortTakeover = new() }));
        _a.Run();
        Assert.Equal([_b.Remote], _a.State.Standbys);
    }

    [Fact]
    public void A_promotion_that_arrives_after_the_abort_does_nothing()
    {
        Assert.Null(_b.BeginTakeover());
        var promote = new StandbyCommand { Generation = _b.State.Generation, Promote = new() { EpochId = 9, Revision = _b.Store.CurrentRevision } };
        Assert.Null(_b.Do(new StandbyCommand { AbortTakeover = new() }));
        Assert.Same(StandbyErrors.Outdated, _b.Apply(promote));
        Assert.Same(StandbyErrors.Outdated, _b.Do(promote));
    }

    [Fact]
    public void A_late_demotion_neither_replaces_a_later_one_nor_stops_a_later_epoch()
    {
        StandbyCommand Demote(ulong attempt) => new() { Demote = new() { Successor = _b.Remote, Attempt = attempt, EpochId = _a.Remote.ClusterId } };
        Assert.Null(_b.BeginTakeover());
        ulong attempt = _b.State.Takeover.Attempt;
        Assert.Null(_a.Do(Demote(attempt)));
        Assert.Null(_a.Do(Demote(attempt - 1)));
        _a.Run();
        Assert.Equal((ClusterRole.Standby, attempt), (_a.State.Role, _a.State.YieldedToAttempt));

        _b.Until(() => _b.State.Role == ClusterRole.Primary);
        _a.Run();
        Assert.Null(_a.BeginTakeover());
        _a.Until(() => _a.State.Role == ClusterRole.Primary);
        Assert.Same(StandbyErrors.CannotDemote, _a.Do(Demote(attempt)));
    }

    [Fact]
    public void Of_two_standbys_one_takes_over_and_the_other_follows_on()
    {
        var c = new Site(_sites);
        Assert.Null(c.Follow(_a));
        c.Run();
        Assert.Null(_b.BeginTakeover());
        Assert.Null(c.BeginTakeover());
        _b.Until(() => _a.State.Role == ClusterRole.Standby);
        c.Run();
        Assert.Contains("yielding to another standby", c.State.AbortReason);

        _b.Run();
        _b.Harness.Put("b", "1");
        _a.Run();
        c.Run();
        Assert.Equal([ClusterRole.Standby, ClusterRole.Primary, ClusterRole.Standby], _sites.Select(static site => site.State.Role));
        Assert.Equal(_b.Describe(), c.Describe());
    }

    [Fact]
    public void Leases_do_not_expire_on_a_standby_and_get_their_whole_time_at_promotion()
    {
        var lessor = new Lessor();
        _b.Store.LeaseObserver = lessor;
        lessor.Promote(0, 0, _b.Harness.Term);
        List<long> expired = [];
        lessor.TakeExpired(100 * Second, 10, expired);
        Assert.Empty(expired);

        Assert.Null(_b.Force());
        lessor.TakeExpired(200 * Second, 10, expired);
        lessor.TakeExpired(209 * Second, 10, expired);
        Assert.Empty(expired);
        lessor.TakeExpired(210 * Second, 10, expired);
        Assert.Equal([1], expired);
    }

    [Fact]
    public void A_primary_that_resumes_gives_leases_their_whole_time()
    {
        var item = new Api.Commands.LeaseCheckpoint.Types.Item { Id = 1, RemainingSeconds = 1 };
        _a.Harness.Do(new Command { LeaseCheckpoint = new() { Term = (ulong)_a.Harness.Term, Leases = { item } } });
        Assert.Null(_a.Do(new StandbyCommand { Fence = new() }));
        Assert.Null(_a.Do(new StandbyCommand { Resume = new() }));
        Assert.Equal(10, _a.Store.FindLease(1)!.Value.RemainingSeconds);
        Assert.Same(StandbyErrors.Outdated, _b.Do(new StandbyCommand { Resume = new() }));
    }

    [Fact]
    public void An_old_primary_is_fenced_hands_out_what_only_it_had_and_becomes_the_standby()
    {
        _a.Harness.Put("lost", "1");
        Assert.Null(_b.Force());
        Assert.Equal((1002, 1002), (_b.Store.CurrentRevision, _b.Store.CompactRevision));
        _b.Harness.Put("b", "1");
        _a.Harness.Put("lost", "2");

        _a.Until(() => _a.State.Role == ClusterRole.Fenced);
        Assert.Same(StandbyErrors.Fenced, _a.Harness.Refused(static range => range.Key = B("lost")));
        Assert.Same(StandbyErrors.NotPrimary, _a.Harness.Do(PutOf("lost", "3")));
        List<Event> saved = [];
        _a.Store.RollingBack = after => _a.Store.ReadEvents(B("\0"), B("\0"), after + 1, long.MaxValue, 100, 1000, saved);
        _a.Run();
        Assert.Equal(["1", "2"], saved.Select(static told => told.Kv.Value.ToStringUtf8()));
        Assert.Equal(_b.Describe(), _a.Describe());

        Assert.Null(_a.BeginTakeover());
        _a.Until(() => _a.State.Role == ClusterRole.Primary);
    }

    [Fact]
    public void A_new_primary_says_so_while_the_old_one_still_accepts_writes()
    {
        Assert.Null(_b.Force());
        _b.Run();
        Assert.Contains("still accepts writes", _b.Driver.Problem);
        _a.Run();
        _b.Run();
        Assert.Null(_b.Driver.Problem);
    }

    [Fact]
    public void Nothing_is_dropped_when_the_rollback_cannot_be_saved()
    {
        _a.Harness.Put("lost", "1");
        Assert.Null(_b.Force());
        _a.Store.RollingBack = static _ => throw new IOException("disk full");
        Assert.Throws<IOException>(_a.Run);
        Assert.Equal((ClusterRole.Fenced, 3), (_a.State.Role, _a.Store.CurrentRevision));
    }

    [Fact]
    public void Two_forced_promotions_are_reported_and_the_operator_chooses()
    {
        Assert.Null(_b.BeginTakeover());
        _b.Until(() => _a.State.Role == ClusterRole.Standby);
        Assert.Null(_a.Force());
        Assert.Null(_b.Force());
        _a.Run();
        Assert.Contains("descend from different promotions", _a.Driver.Problem);
        Assert.Contains("descend from different promotions", _a.Follow(_b));

        Assert.Null(_a.Follow(_b, copiesAgain: true));
        Assert.Equal(2, _a.State.RollbackAfter);
        _a.Run();
        Assert.Equal(_b.Describe(), _a.Describe());
    }

    [Fact]
    public void Of_two_standbys_that_were_both_promoted_the_one_given_up_saves_only_its_own_writes()
    {
        var c = new Site(_sites);
        Assert.Null(c.Follow(_a));
        c.Run();
        _b.Run();
        Assert.Null(_b.Force());
        Assert.Null(c.Force());
        c.Run();
        _b.Run();

        Assert.Null(c.Follow(_b, copiesAgain: true));
        List<long> forks = [];
        c.Store.RollingBack = forks.Add;
        c.Run();
        Assert.Equal([2], forks);
        Assert.Equal(_b.Describe(), c.Describe());
    }

    [Fact]
    public void Two_clusters_that_both_gave_up_say_how_to_keep_one()
    {
        _a.Harness.Put("only-a", "1");
        Assert.Null(_b.Force());
        _a.Until(() => _a.State.Role == ClusterRole.Fenced);
        Assert.Null(_a.Force());
        foreach ((Site site, Site other) in (ValueTuple<Site, Site>[])[(_a, _b), (_b, _a)])
        {
            // Both commands were checked before either was applied.
            Assert.Null(site.Do(new StandbyCommand { Follow = new() { Source = other.Remote, IsSuperseded = true, NeedsCopy = true, RollbackAfter = 2 } }));
        }

        _a.Run();
        Assert.Contains("run 'veche standby promote --force' at the one to keep", _a.Driver.Problem, StringComparison.Ordinal);
        Assert.Null(_a.Force());
        _b.Run();
        Assert.Equal(_a.Describe(), _b.Describe());
    }

    [Fact]
    public void A_deposed_leader_whose_revision_was_compacted_during_the_comparison_gives_up()
    {
        Assert.Null(_b.BeginTakeover());
        while (_b.Step() is not StandbyStep.Hash)
        {
            Assert.Equal(ClusterRole.Standby, _b.State.Role);
        }

        Assert.Null(_b.Force());
        Assert.IsType<StandbyStep.Wait>(_b.Step());
    }

    [Fact]
    public void Etcd_is_not_left_while_a_gateway_has_not_held_its_clients()
    {
        FollowAsEtcd();
        Assert.Null(_b.Do(new StandbyCommand { SetGateway = new() { Gateway = new Gateway { Name = "g1" } } }));
        Assert.Null(_b.BeginTakeover());
        Assert.Same(StandbyErrors.GatewayNotHeld, _b.Do(new StandbyCommand { Promote = new() { Revision = _b.Store.CurrentRevision } }));
        _b.Run();
        Assert.Contains("have not held their clients: g1", _b.State.AbortReason);

        Assert.Null(_b.BeginTakeover());
        Assert.Null(_b.Do(new StandbyCommand { SetGateway = new() { Gateway = new Gateway { Name = "g1", HeldAttempt = _b.State.Takeover.Attempt } } }));
        _b.Run();
        Assert.Equal(ClusterRole.Primary, _b.State.Role);
    }

    [Theory]
    [InlineData("put", ClusterRole.Standby)]
    [InlineData("delete", ClusterRole.Standby)]
    [InlineData("expiry", ClusterRole.Primary)]
    internal void A_write_past_the_fence_of_etcd_aborts_the_cutover_but_an_expiry_does_not(string change, ClusterRole outcome)
    {
        _a.Harness.Put("plain", "1");
        FollowAsEtcd();
        Assert.Null(_b.BeginTakeover());
        _b.Until(() => _b.Step() is StandbyStep.Fence);
        _a.Harness.Do(change switch
        {
            "put" => PutOf("b", "1"),
            "delete" => new Command { DeleteRange = new() { Key = B("plain") } },
            _ => new Command { LeaseRevoke = new() { ID = 1 } },
        });
        _b.Run();
        Assert.Equal(outcome, _b.State.Role);
        Assert.Equal(outcome == ClusterRole.Standby, _b.State.AbortReason.Contains("past the fence", StringComparison.Ordinal));
    }

    [Fact]
    public void A_standby_whose_older_history_differs_is_not_promoted()
    {
        var wrong = new Event { Kv = new KeyValue { Key = B("b"), Value = B("wrong"), Version = 1, CreateRevision = 3, ModRevision = 3 } };
        var right = new Event { Kv = new KeyValue { Key = B("c"), Value = B("1"), Version = 1, CreateRevision = 4, ModRevision = 4 } };
        RevisionChange[] revisions = [new() { Events = { wrong } }, new() { Events = { right } }];
        Assert.Null(_b.Do(new StandbyCommand { Changes = new() { After = 2, Revisions = { revisions } } }));
        _a.Harness.DoAll([PutOf("b", "1"), PutOf("c", "1")]);
        Assert.Null(_b.BeginTakeover());
        _b.Run();
        Assert.Equal(ClusterRole.Standby, _b.State.Role);
        Assert.StartsWith("HashKV at revision 4", _b.State.AbortReason);
    }

    private void FollowAsEtcd()
    {
        _a.Remote.Kind = RemoteCluster.Types.Kind.Etcd;
        Assert.Null(_b.Follow(_a));
        _b.Run();
    }
}

using Veche.Api.Replication;
using Veche.Store.Standby;

namespace Veche.Store.Tests.Standby;

/// <summary>Three clusters, of which at most one may stay writable.</summary>
public sealed class RelatedClustersTests : IDisposable
{
    private readonly List<Site> _sites = [];
    private readonly Site _a;
    private readonly Site _b;
    private readonly Site _c;

    public RelatedClustersTests() => (_a, _b, _c) = (new Site(_sites), new Site(_sites), new Site(_sites));

    private IEnumerable<Site> Primaries => _sites.Where(static site => !site.IsDown && site.State.Role == ClusterRole.Primary);

    public void Dispose() => _sites.ForEach(static site => site.Dispose());

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_primary_gives_way_to_a_cluster_that_followed_its_predecessor(bool isPredecessorLost)
    {
        Join(_a);
        Assert.Null(_b.BeginTakeover());
        Settle();
        _b.Harness.Put("only at b", "1");
        _a.IsDown = isPredecessorLost;
        Assert.Null(_c.Force());
        _b.Until(() => _b.State.Role != ClusterRole.Primary);
        Assert.Equal((ClusterRole.Fenced, 2), (_b.State.Role, _b.State.RollbackAfter));

        _a.IsDown = false;
        Settle();
        Assert.Equal([_c], Primaries);
        Assert.All(_sites, site => Assert.Equal(_c.Describe(), site.Describe()));
    }

    [Fact]
    public void The_head_of_a_chain_gives_way_to_its_end_without_the_middle()
    {
        Join(_b);
        _b.IsDown = true;
        Assert.Null(_c.Force());
        _a.Run();
        Assert.Equal([_c], Primaries);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Of_two_forced_promotions_one_is_fenced_and_the_operator_can_keep_either(bool keepsFenced)
    {
        Join(_a);
        _a.Harness.Put("only at b", "1");
        _b.Run();
        _a.IsDown = true;
        Assert.Null(_b.Force() ?? _c.Force());
        _c.Harness.Put("only at c", "1");
        Settle();
        Assert.Equal([_b], Primaries);
        Assert.All([_b, _c], static site => Assert.True(site.Driver.IsBroken && site.Driver.Problem!.Contains("--copy-again", StringComparison.Ordinal)));

        (Site kept, Site givenUp) = keepsFenced ? (_c, _b) : (_b, _c);
        string data = kept.Describe();
        Assert.Null(givenUp.Follow(kept, copiesAgain: true));
        Assert.Null(keepsFenced ? kept.Do(new() { Resume = new() }) : null);
        Settle();
        Assert.Equal([kept], Primaries);
        Assert.Equal(data, givenUp.Describe());
        Assert.False(kept.Driver.IsBroken);
    }

    [Fact]
    public void An_old_primary_that_does_not_know_its_successor_is_told_and_saves_all_its_writes()
    {
        Join(_a);
        _a.Wipe();
        _a.Harness.Put("after the loss", "1");
        Assert.Null(_b.Force());
        _b.Run();
        _a.Until(() => _a.State.Role != ClusterRole.Primary);
        Assert.Equal((ClusterRole.Fenced, 1), (_a.State.Role, _a.State.RollbackAfter));

        // Also when the operator first keeps it, and then gives it up.
        Assert.Null(_a.Force());
        Assert.Null(_a.Follow(_b, copiesAgain: true));
        Assert.Equal(1, _a.State.RollbackAfter);
    }

    [Fact]
    public void A_restored_primary_saves_all_its_writes_although_its_successor_has_switched_over()
    {
        Join(_b);
        _a.Wipe();
        _a.Harness.Put("after the loss", "1");
        Assert.Null(_b.Force());
        _b.Run();
        _c.Run();
        Assert.Null(_c.BeginTakeover());
        _c.Until(() => _c.State.Role == ClusterRole.Primary);
        _a.Until(() => _a.State.Role != ClusterRole.Primary);
        Assert.Equal(1, _a.State.RollbackAfter);
    }

    [Fact]
    public void A_restored_primary_saves_all_its_writes_when_the_end_of_its_chain_kept_the_old_data()
    {
        Join(_b);
        _a.Wipe();
        _a.Harness.Put("after the loss", "1");
        Assert.Null(_b.Follow(_a, copiesAgain: true));
        _b.Run();
        Assert.Null(_c.Force());
        _a.Until(() => _a.State.Role != ClusterRole.Primary);
        Assert.Equal(1, _a.State.RollbackAfter);
    }

    [Fact]
    public void Clusters_that_copied_a_restore_save_all_their_writes_when_the_end_of_their_chain_kept_the_old_data()
    {
        Join(_b);
        _a.Wipe();
        _a.Harness.Put("after the loss", "1");
        Assert.Null(_b.Follow(_a, copiesAgain: true));
        _b.Run();
        Assert.Null(_c.Force());
        Assert.Null(_b.Follow(_c));
        Assert.Equal(1, _b.State.RollbackAfter);
    }

    [Fact]
    public void A_restored_primary_saves_all_its_writes_when_it_follows_its_successors_standby()
    {
        Join(_a);
        _a.Wipe();
        _a.Harness.Put("after the loss", "1");
        Assert.Null(_b.Force());
        _b.Run();
        Assert.Null(_c.Follow(_b));
        _c.Until(() => _c.State.History.Count == 2);
        Assert.Null(_a.Follow(_c));
        Assert.Equal(1, _a.State.RollbackAfter);
    }

    [Fact]
    public void A_forgotten_cluster_does_not_come_back_from_its_siblings_list()
    {
        Join(_a);
        _c.IsDown = true;
        Assert.Null(_a.Do(new() { SetStandby = new() { Standby = _c.Remote, Remove = true } }));
        Settle();
        Assert.Equal([_b.Remote], _a.State.Standbys);
    }

    [Fact]
    public void The_end_of_a_chain_can_take_over_after_the_advised_command()
    {
        Join(_b);
        Assert.Contains("follow --source site1", PromotionChecks.OfSource(_b.State), StringComparison.Ordinal);
        Assert.Null(_c.Follow(_a));
        Settle();
        Assert.Null(_c.BeginTakeover());
        Settle();
        Assert.Equal([_c], Primaries);
    }

    [Fact]
    public void A_standby_that_has_stopped_shows_above_and_below_it()
    {
        Join(_b);
        _a.Harness.Put("a", "2");
        _a.Harness.Compact(_a.Harness.Put("a", "3").Header.Revision);
        _a.Store.ReclaimSlice(1000);
        Settle();
        Assert.All(_sites, static site => Assert.True(site.Driver.IsBroken));
    }

    [Fact]
    public void A_restored_primary_does_not_follow_the_end_of_its_own_chain()
    {
        Join(_b);
        foreach (Site site in (Site[])[_b, _a])
        {
            Assert.Null(site.BeginTakeover());
            Settle();
        }

        _a.Wipe();
        Settle();
        Assert.Equal([_a], Primaries);
    }

    [Fact]
    public void A_branch_without_a_write_of_its_own_can_be_given_up()
    {
        Join(_a);
        Assert.Null(_b.BeginTakeover());
        _b.Run();
        Assert.Null(_c.Force());
        Assert.Null(_b.Follow(_c, copiesAgain: true));
        _b.Run();
        Assert.Equal(_c.Describe(), _b.Describe());
    }

    [Fact]
    public void A_ring_of_standbys_is_refused_and_reported_if_a_race_makes_one()
    {
        Join(_b);
        var d = new Site(_sites);
        Assert.Null(d.Follow(_c));
        Settle();
        Assert.Contains("follows this cluster", _b.Follow(d), StringComparison.Ordinal);

        Assert.Null(_b.Do(new() { Follow = new() { Source = d.Remote } }));
        Settle();
        Assert.Contains("in a ring", _b.Driver.Problem, StringComparison.Ordinal);
        Assert.Null(_b.Follow(_a));
        Settle();
        Assert.All(_sites, static site => Assert.Null(site.Driver.Problem));
    }

    /// <summary>B follows A, and C one of them.</summary>
    private void Join(Site sourceOfC)
    {
        _a.Harness.Put("a", "1");
        Assert.Null(_b.Follow(_a));
        _b.Run();
        Assert.Null(_c.Follow(sourceOfC));
        Settle();
    }

    private void Settle()
    {
        for (int round = 0; round < 3; round++)
        {
            _sites.FindAll(static site => !site.IsDown).ForEach(static site => site.Run());
        }
    }
}

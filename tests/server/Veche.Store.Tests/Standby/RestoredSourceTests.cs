using Veche.Api.Commands;
using Veche.Api.Replication;

namespace Veche.Store.Tests.Standby;

/// <summary>The source goes back, and uses the standby's revisions for other writes.</summary>
public sealed class RestoredSourceTests : IDisposable
{
    private readonly List<Site> _sites = [];
    private readonly Site _source;
    private readonly Site _standby;

    public RestoredSourceTests()
    {
        (_source, _standby) = (new Site(_sites), new Site(_sites));
        Put("a b last");
        Assert.Null(_standby.Follow(_source));
        _standby.Run();
    }

    public void Dispose() => _sites.ForEach(static site => site.Dispose());

    [Fact]
    public void A_source_that_was_seen_behind_is_remembered_by_the_next_leader()
    {
        Restore("a");
        _standby.Run();
        Put("b last next");
        _standby.Elect();
        AssertStoppedUntilCopied("behind this cluster's 4");
    }

    [Fact]
    public void A_source_whose_compact_revision_fell_went_back()
    {
        _source.Harness.Compact(4);
        _standby.Run();
        Restore("a other last next");
        AssertStoppedUntilCopied("compacted through revision 0");
    }

    [Theory]
    [InlineData(0, "HashKV at revision 4")]
    [InlineData(4, "history differs")]
    public void A_source_that_passed_the_standby_unseen_is_found_by_its_hash(long compacted, string problem)
    {
        Restore("a other last next");
        _source.Harness.Compact(compacted);
        _source.Store.ReclaimSlice(1000);
        AssertStoppedUntilCopied(problem);
    }

    [Fact]
    public void A_source_that_lost_its_epochs_does_not_follow_its_own_standby()
    {
        foreach ((Site from, Site to) in (ValueTuple<Site, Site>[])[(_source, _standby), (_standby, _source)])
        {
            Assert.Null(to.BeginTakeover());
            to.Run();
            from.Run();
        }

        Restore("a");
        AssertStoppedUntilCopied("If it is the restored source");
    }

    [Fact]
    public void A_source_with_a_new_cluster_id_is_copied_on_request()
    {
        Restore("a other");
        _source.Remote.ClusterId = 99;
        _standby.Run();
        Assert.True(_standby.Driver.IsBroken);
        AssertCopiesOnlyOnRequest();
    }

    [Fact]
    public void Other_users_under_the_same_revision_arrive()
    {
        _source.Harness.Do(new Command { Auth = new() { RoleAdd = new() { Name = "before" } } });
        _standby.Run();
        Restore("a b last");
        _source.Harness.Do(new Command { Auth = new() { RoleAdd = new() { Name = "after" } } });
        _standby.Run();
        Assert.Equal(_source.Describe(), _standby.Describe());
    }

    [Fact]
    public void A_registration_that_the_operators_command_cancels_is_no_problem_and_is_repeated_at_once()
    {
        Restore("a");
        _standby.Until(() => _standby.State.Source.Divergence.Length > 0);
        _standby.Loses = step => step is Veche.Store.Standby.StandbyStep.Attach && _standby.Follow(_source, copiesAgain: true) is null;
        _standby.Until(() => _standby.State.NeedsCopy);
        _standby.Loses = null;
        _standby.Until(() =>
        {
            Assert.DoesNotContain("cannot register", _standby.Driver.Problem ?? "", StringComparison.Ordinal);
            return _source.State.Standbys.Count > 0;
        });
    }

    [Fact]
    public void A_source_that_is_superseded_before_the_comparison_saves_all_its_writes()
    {
        Restore("a other last");
        _standby.Loses = static step => step is Veche.Store.Standby.StandbyStep.Hash;
        _standby.Run();
        Assert.Null(_standby.Force());
        _source.Until(() => _source.State.Role != ClusterRole.Primary);
        Assert.Equal(1, _source.State.RollbackAfter);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_source_whose_restore_no_cluster_has_seen_saves_all_its_writes(bool isChained)
    {
        Site promoted = _standby;
        if (isChained)
        {
            promoted = new Site(_sites);
            Assert.Null(promoted.Follow(_standby));
            promoted.Run();
        }

        Restore("a other last next");
        Assert.Null(promoted.Force());
        Assert.Null(_source.Follow(promoted));
        Assert.Equal(1, _source.State.RollbackAfter);
    }

    public static MatrixTheoryData<string, bool, int> Switchovers => new(["a other", "a other last", "a other last next"], [false, true], [1, 2, 3, 5, 8]);

    /// <summary>A source that yields drops its note that the standby was not compared, and lists it without one when it resumes.</summary>
    [Theory]
    [MemberData(nameof(Switchovers))]
    public void A_restored_source_saves_all_its_writes_when_a_switchover_ends_in_a_failover(string keys, bool sourceRuns, int steps)
    {
        Restore(keys);
        var uncompared = new RemoteCluster(_standby.Remote) { Divergence = Veche.Store.Standby.RelatedClusters.NotCompared };
        Assert.Null(_source.Do(new() { SetStandby = new() { Standby = uncompared, OwnClusterId = _source.Remote.ClusterId } }));
        Assert.Null(_standby.BeginTakeover());
        _standby.Elect();
        _standby.Until(() => steps-- == 0);
        if (sourceRuns)
        {
            _source.Run();
        }

        Assert.Null(_standby.Force());
        _source.Until(() => _source.State.NeedsCopy);
        Assert.Equal(1, _source.State.RollbackAfter);
    }

    private void Put(string keys) => Array.ForEach(keys.Split(' '), key => _source.Harness.Put(key, "1"));

    private void Restore(string keys)
    {
        _source.IsDown = true;
        _standby.Run();
        _source.Wipe();
        Put(keys);
        _source.IsDown = false;
    }

    private void AssertStoppedUntilCopied(string why)
    {
        _standby.Run();
        _source.Run();
        Assert.Equal((4, ClusterRole.Primary), (_standby.Store.CurrentRevision, _source.State.Role));
        Assert.All(_sites, site => Assert.True(site.Driver.IsBroken && site.Driver.Problem!.Contains(why, StringComparison.Ordinal), site.Driver.Problem));
        AssertCopiesOnlyOnRequest();
    }

    private void AssertCopiesOnlyOnRequest()
    {
        Assert.Contains("--copy-again", _standby.Follow(_source), StringComparison.Ordinal);
        Assert.Null(_standby.Follow(_source, copiesAgain: true));
        _standby.Run();
        _source.Run();
        Assert.Equal(_source.Describe(), _standby.Describe());
        Assert.All(_sites, static site => Assert.Null(site.Driver.Problem));
    }
}

using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Api.Replication;
using Veche.Store.Standby;
using static Veche.Api.Replication.StandbyCommand.Types;
using static Veche.Store.Tests.StoreHarness;

namespace Veche.Store.Tests.Standby;

/// <summary>A command is decided by one state and applied to a later one. The store checks again what may have changed in between.</summary>
public sealed class LateCommandTests : IDisposable
{
    private readonly List<Site> _sites = [];
    private readonly Site _a;
    private readonly Site _b;

    public LateCommandTests()
    {
        (_a, _b) = (new Site(_sites), new Site(_sites));
        _a.Harness.Put("a", "1");
        Assert.Null(_b.Follow(_a));
        _b.Run();
    }

    private static SourceLease Lease => new() { Id = 7, TtlSeconds = 5 };

    public void Dispose() => _sites.ForEach(static site => site.Dispose());

    [Fact]
    public void Changes_of_an_earlier_generation_or_revision_do_nothing()
    {
        ulong earlier = _b.State.Generation;
        Assert.Null(_b.Follow(_a));
        Assert.Same(StandbyErrors.Outdated, _b.Apply(new() { Generation = earlier, Changes = new() { After = 2, Granted = { Lease } } }));
        Assert.Same(StandbyErrors.Outdated, _b.Apply(new() { Generation = earlier, Fragment = new() { Data = B("part") } }));
        Assert.Same(StandbyErrors.Outdated, _b.Do(new() { Changes = new() { After = 1, Granted = { Lease } } }));
        Assert.Empty(_b.Store.Leases());
    }

    [Fact]
    public void Commands_of_an_earlier_copy_do_nothing_to_the_next()
    {
        BeginCopy();
        ulong earlier = _b.State.Generation;
        Assert.Null(_b.Do(new() { BeginCopy = new() }));
        Assert.Same(StandbyErrors.Outdated, _b.Apply(new() { Generation = earlier, Load = new() { Leases = { Lease } } }));
        Assert.Same(StandbyErrors.Outdated, _b.Apply(new() { Generation = earlier, EndCopy = new() { Revision = 1 } }));
        Assert.Same(StandbyErrors.Outdated, _b.Apply(new() { Generation = earlier, BeginCopy = new() }));

        // The operator names the source again, so the copy must begin anew.
        Assert.Null(_b.Follow(_a));
        Assert.Same(StandbyErrors.Outdated, _b.Do(new() { Load = new() { Leases = { Lease } } }));
        Assert.Same(StandbyErrors.Outdated, _b.Do(new() { EndCopy = new() { Revision = 1 } }));
    }

    [Fact]
    public void A_copy_takes_no_load_twice_and_does_not_end_before_the_last()
    {
        BeginCopy();
        Assert.Null(_b.Do(new() { Load = new() { Leases = { Lease } } }));
        Assert.Same(StandbyErrors.Outdated, _b.Do(new() { Load = new() { Leases = { Lease } } }));
        Assert.Same(StandbyErrors.Outdated, _b.Do(new() { Load = new() { Offset = 2, Leases = { Lease } } }));
        Assert.Same(StandbyErrors.Outdated, _b.Do(new() { EndCopy = new() { Records = 2, Revision = 1 } }));
        Assert.Null(_b.Do(new() { EndCopy = new() { Records = 1, Revision = 1 } }));
        Assert.Same(StandbyErrors.Outdated, _b.Do(new() { BeginCopy = new() }));
    }

    [Fact]
    public void Fragments_count_only_in_order_and_a_first_one_starts_over()
    {
        StandbyCommand[] parts = Fragments();
        Assert.Null(_b.Apply(parts[0]));
        Assert.Same(StandbyErrors.Outdated, _b.Apply(parts[2]));
        Assert.Equal(1, _b.State.Fragments);
        Assert.Null(_b.Apply(parts[1]));
        Assert.Same(StandbyErrors.Outdated, _b.Apply(parts[1]));
        Assert.All(parts, part => Assert.Null(_b.Apply(part)));
        Assert.Single(_b.Store.Leases());
    }

    [Fact]
    public void Fragments_in_one_batch_make_their_command()
    {
        Assert.All(_b.Harness.DoAll([.. Fragments().Select(Entry)]), static answer => Assert.IsType<StandbyState>(answer));
        Assert.Single(_b.Store.Leases());
    }

    [Fact]
    public void What_precedes_a_new_copy_in_its_batch_is_kept()
    {
        Assert.Null(_b.Follow(_a, copiesAgain: true));
        _b.Harness.DoAll(
            [Entry(new() { SetGateway = new() { Gateway = new() { Name = "g" } } }), Entry(new() { Generation = _b.State.Generation, BeginCopy = new() })]);
        Assert.Equal((ClusterRole.Copying, 1), (_b.State.Role, _b.State.Gateways.Count));
    }

    [Fact]
    public void Writes_in_the_batch_of_a_demotion_or_promotion_are_judged_by_their_place()
    {
        List<object> demoted = _a.Harness.DoAll([PutOf("b", "1"), Entry(Demotion(1)), PutOf("c", "1")]);
        Assert.IsType<PutResponse>(demoted[0]);
        Assert.Same(StandbyErrors.NotPrimary, demoted[2]);

        var force = new StandbyCommand { Generation = _b.State.Generation, Promote = new() { EpochId = 9, Bump = 1000 } };
        List<object> promoted = _b.Harness.DoAll([PutOf("b", "1"), Entry(force), PutOf("c", "1")]);
        Assert.Same(StandbyErrors.NotPrimary, promoted[0]);
        Assert.Equal(1003, Assert.IsType<PutResponse>(promoted[2]).Header.Revision);
    }

    [Fact]
    public void A_lease_that_the_source_has_revoked_stays_until_its_keys_are_deleted()
    {
        _a.Harness.Do(new Command { LeaseGrant = new() { ID = 7, TTL = 5 } });
        _a.Harness.Put("b", "1", lease: 7);
        _b.Run();
        Assert.Null(_b.Do(new() { Changes = new() { After = 3, Revoked = { 7 } } }));
        Assert.Equal((3, 1), (_b.Store.CurrentRevision, _b.Store.LeaseCount));
    }

    [Fact]
    public void A_standby_adopts_an_epoch_only_at_the_revision_where_it_began()
    {
        Epoch[] history = [_b.State.History[0], new() { Id = 9, ForkRevision = 3 }];
        Assert.Null(_b.Do(new() { Changes = new() { After = 2, History = { history } } }));
        Assert.Single(_b.State.History);
    }

    [Fact]
    public void A_cluster_does_not_follow_once_a_takeover_has_begun_or_a_standby_has_registered()
    {
        Assert.Null(_b.BeginTakeover());
        Assert.Same(StandbyErrors.Outdated, _b.Do(new() { Follow = new() { Source = _a.Remote } }));

        var empty = new Site(_sites);
        Assert.Null(empty.Do(new() { SetStandby = new() { Standby = _b.Remote, OwnClusterId = empty.Remote.ClusterId } }));
        Assert.Same(StandbyErrors.Outdated, empty.Do(new() { Follow = new() { Source = _a.Remote, CheckedRevision = 1 } }));
    }

    [Fact]
    public void No_takeover_begins_during_another_one_a_demotion_or_a_copy()
    {
        Assert.Null(_b.BeginTakeover());
        Assert.Same(StandbyErrors.Outdated, _b.BeginTakeover());
        Assert.Same(StandbyErrors.Outdated, _b.Do(new() { EndTakeover = new() }));
        Assert.Null(_a.Do(Demotion(_b.State.Takeover.Attempt)));
        Assert.Same(StandbyErrors.Outdated, _a.BeginTakeover());

        Abort();
        Assert.Null(_b.Follow(_a, copiesAgain: true));
        Assert.Same(StandbyErrors.Outdated, _b.BeginTakeover());
    }

    [Fact]
    public void A_promotion_does_nothing_after_changes_that_were_not_compared()
    {
        Assert.Null(_b.BeginTakeover());
        Assert.Same(StandbyErrors.Outdated, _b.Do(new() { Promote = new() { EpochId = 9, Revision = _b.Store.CurrentRevision - 1 } }));
    }

    [Fact]
    public void A_gateway_that_held_for_an_earlier_attempt_stops_the_promotion()
    {
        _a.Remote.Kind = RemoteCluster.Types.Kind.Etcd;
        Assert.Null(_b.Follow(_a));
        Assert.Null(_b.BeginTakeover());
        Assert.Null(_b.Do(new() { SetGateway = new() { Gateway = new() { Name = "g", HeldAttempt = _b.State.Takeover.Attempt } } }));
        Abort();
        Assert.Null(_b.BeginTakeover());
        Assert.Same(StandbyErrors.GatewayNotHeld, _b.Do(new() { Promote = new() { EpochId = 9, Revision = 2 } }));
    }

    [Fact]
    public void A_resumption_does_nothing_after_the_demotion_of_the_next_attempt()
    {
        Assert.Null(_a.Do(Demotion(5)));
        var resume = new StandbyCommand { Generation = _a.State.Generation, Resume = new() };
        Assert.Null(_a.Do(Demotion(8)));
        Assert.Same(StandbyErrors.Outdated, _a.Apply(resume));
    }

    [Fact]
    public void A_demoted_primary_that_is_told_its_successors_address_remembers_the_attempt()
    {
        Assert.Null(_a.Do(Demotion(5)));
        Assert.Null(_a.Follow(_b));
        Assert.Equal(5UL, _a.State.YieldedToAttempt);
    }

    [Fact]
    public void A_write_just_before_a_superseded_primary_follows_is_rolled_back()
    {
        var follow = new Follow { Source = _b.Remote, IsSuperseded = true, RollbackAfter = 2, CheckedRevision = 2 };
        _a.Harness.Put("lost", "1");
        Assert.Null(_a.Do(new() { Follow = follow }));
        Assert.Equal((ClusterRole.Fenced, 2, true), (_a.State.Role, _a.State.RollbackAfter, _a.State.NeedsCopy));
    }

    private static Command Entry(StandbyCommand command) => new() { Standby = command };

    private StandbyCommand Demotion(ulong attempt) => new() { Demote = new() { Successor = _b.Remote, Attempt = attempt, EpochId = _a.Remote.ClusterId } };

    private void Abort()
    {
        Assert.Null(_b.Do(new() { AbortTakeover = new() }));
        Assert.Null(_b.Do(new() { EndTakeover = new() }));
    }

    private void BeginCopy()
    {
        Assert.Null(_b.Follow(_a, copiesAgain: true));
        Assert.Null(_b.Do(new() { BeginCopy = new() }));
    }

    /// <summary>The grant of a lease, in three parts.</summary>
    private StandbyCommand[] Fragments()
    {
        byte[] whole = new StandbyCommand { Generation = _b.State.Generation, Changes = new() { After = 2, Granted = { Lease } } }.ToByteArray();
        byte[][] parts = [whole[..2], whole[2..4], whole[4..]];
        return [.. parts.Select((part, i) => new StandbyCommand
        {
            Generation = _b.State.Generation, Fragment = new() { Index = i, IsLast = i == 2, Data = ByteString.CopyFrom(part) },
        })];
    }
}

using Google.Protobuf;
using Veche.Api.Commands;
using Veche.Api.Replication;
using Veche.Store.Leases;
using Veche.Store.Mvcc;
using Veche.Store.Standby;
using Veche.Store.Tests.Auth;
using static Veche.Store.Tests.Standby.StandbyStates;

namespace Veche.Store.Tests.Standby;

/// <summary>What the commands of a standby leave in the store.</summary>
public sealed class StandbyWriterTests
{
    private readonly StandbyHome _home = new();

    [Fact]
    public void A_copy_keeps_the_members_and_keeps_the_users_until_its_end()
    {
        using StoreHarness store = _home.Open(new(StandbyOf(1)) { NeedsCopy = true }, primary =>
        {
            primary.DoAll([new() { Member = new() { Id = 1 } }, new() { Member = new() { Id = 2 } }, new() { Auth = AuthCommands.AddUser("old") }]);
            ScriptedStandby.GrantLeases(primary, 9);
            ScriptedStandby.PutTwoKeys(primary);
        });
        Assert.Null(Do(store, new() { BeginCopy = new() }));
        Assert.Equal((2, 1, 0), (store.Store.Members.Count, store.Store.Auth.Users.Count, store.Store.LeaseCount));
        Assert.Null(Do(store, new() { Load = new() { Leases = { new SourceLease { Id = 1, TtlSeconds = 5 }, new SourceLease { Id = 2, TtlSeconds = 6 } } } }));
        Assert.Null(Do(store, new() { EndCopy = new() { Records = 2, Revision = 8, CompactRevision = 8, History = { Primary().History } } }));

        Assert.Equal([new LeaseRecord(1, 5, 5), new LeaseRecord(2, 6, 6)], store.Store.Leases());
        Assert.Empty(store.Store.Auth.Users);
        Assert.Equal(new StandbyState(StandbyOf(1)) { Generation = 7 }, StandbyWriter.Read(_home.Engine));
        Assert.True(store.Store.Report(new() { After = 7 }).IsCompacted);
    }

    [Fact]
    public void No_standby_can_follow_across_the_revisions_that_a_forced_promotion_skips()
    {
        using StoreHarness store = _home.Open(StandbyOf(1));
        Assert.Null(Do(store, new() { Promote = new() { EpochId = 9, Bump = 100 } }));
        Assert.True(store.Store.Report(new() { After = 1 }).IsCompacted);
    }

    [Fact]
    public void Only_a_standby_with_a_source_takes_changes() => Assert.All(
        [Primary().InRole(ClusterRole.Standby), StandbyOf(1).InRole(ClusterRole.Fenced), StandbyOf(1).InRole(ClusterRole.Copying)],
        state =>
        {
            using StoreHarness store = new StandbyHome().Open(state);
            Assert.Same(StandbyErrors.Outdated, Do(store, new() { Changes = new() { After = 1 } }));
        });

    [Fact]
    public void Leases_get_their_whole_time_back_only_when_the_cluster_becomes_a_primary()
    {
        using StoreHarness store = _home.Open(Primary(), primary => ScriptedStandby.GrantLeases(primary, 1));
        store.Do(new() { LeaseCheckpoint = new() { Term = 1, Leases = { new LeaseCheckpoint.Types.Item { Id = 1, RemainingSeconds = 4 } } } });
        StandbyCommand register = new() { SetStandby = new() { Standby = Remote(3) } };
        foreach (StandbyCommand command in (StandbyCommand[])[register, new() { Fence = new() }, register, new() { Resume = new() }])
        {
            Assert.Equal(4, store.Store.Leases()[0].RemainingSeconds);
            Assert.Null(Do(store, command));
        }

        Assert.Equal(10, store.Store.Leases()[0].RemainingSeconds);
    }

    [Fact]
    public void Each_role_within_a_batch_is_published()
    {
        using StoreHarness store = _home.Open(Primary());
        List<ClusterRole> roles = [];
        store.Store.StandbyChanged += () => roles.Add(store.Store.Standby.Role);
        store.DoAll([new() { Standby = new() { Generation = 5, Fence = new() } }, new() { Standby = new() { Generation = 6, Resume = new() } }]);
        Assert.Equal([ClusterRole.Standby, ClusterRole.Primary], roles);
    }

    [Fact]
    public void A_replay_stops_within_a_command_at_the_wanted_revision()
    {
        using var site = new ScriptedStandby();
        ScriptedStandby.PutTwoKeys(site.Source);
        site.Own.Store.StopsAtRevision = 4;
        site.Round();
        Assert.Equal(4, site.Own.Store.CurrentRevision);
    }

    [Fact]
    public void Abandoned_fragments_are_deleted_and_are_no_part_of_the_next_command()
    {
        using StoreHarness store = _home.Open(StandbyOf(1));
        Assert.All([0, 1, 2], index => Assert.Null(Do(store, new() { Fragment = new() { Index = index, Data = B("old") } })));
        ByteString whole = new StandbyCommand { SetStandby = new() { Standby = Remote(3) } }.ToByteString();
        Assert.Null(Do(store, new() { Fragment = new() { IsLast = true, Data = whole } }));
        Assert.Equal(StandbyOf(1).Knowing(Remote(3)), store.Store.Standby);
        Assert.All([0, 1, 2], index => Assert.Null(_home.Engine.Get(KeyLayout.FragmentKey(index))));
    }

    [Fact]
    public void Only_refusals_by_the_role_send_a_client_to_the_primary()
    {
        StoreError[] errors = [StandbyErrors.NotPrimary, StandbyErrors.Copying, StandbyErrors.Fenced, StandbyErrors.Outdated];
        Assert.Equal([true, true, true, false], errors.Select(StandbyErrors.IsWrongCluster));
    }

    private static StoreError? Do(StoreHarness store, StandbyCommand command) =>
        store.Do(new() { Standby = new(command) { Generation = store.Store.Standby.Generation } }) as StoreError;
}

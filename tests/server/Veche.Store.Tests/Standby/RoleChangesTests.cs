using Veche.Api.Replication;
using Veche.Store.Standby;
using static Veche.Store.Tests.Standby.StandbyStates;

namespace Veche.Store.Tests.Standby;

/// <summary>The whole state after each change of the role, in a store at revision 3.</summary>
public sealed class RoleChangesTests
{
    private static StandbyState Yielded => new(StandbyOf(1)) { YieldedToAttempt = 7 };

    [Fact]
    public void A_new_standby_drops_its_epochs_and_a_superseded_primary_keeps_them()
    {
        AssertNext(
            new() { Role = ClusterRole.Copying, Source = Remote(1), NeedsCopy = true },
            Primary(),
            new() { Follow = new() { Source = Remote(1), CheckedRevision = 3 } });
        var supersede = new StandbyCommand { Follow = new() { Source = Remote(1), IsSuperseded = true, History = { Primary().History } } };
        AssertNext(StandbyOf(1), new(), supersede);
        AssertNext(StandbyOf(1).Knowing(Remote(3)), Primary().Knowing(Remote(1), Remote(3)), supersede);
        Assert.Same(StandbyErrors.Outdated, Refusal(StandbyOf(1), new() { Follow = new() }));
    }

    [Theory]
    [InlineData(ClusterRole.Standby, 0, 2, ClusterRole.Fenced, 2)]
    [InlineData(ClusterRole.Standby, 0, 3, ClusterRole.Standby, 0)]
    [InlineData(ClusterRole.Fenced, 2, 0, ClusterRole.Fenced, 2)]
    [InlineData(ClusterRole.Copying, 0, 2, ClusterRole.Copying, 0)]
    internal void A_cluster_is_fenced_while_it_has_revisions_to_roll_back(ClusterRole role, long marked, long fork, ClusterRole next, long nextMarked) =>
        AssertNext(
            new(StandbyOf(1)) { Role = next, RollbackAfter = nextMarked, NeedsCopy = next != ClusterRole.Standby },
            new(StandbyOf(1)) { Role = role, RollbackAfter = marked },
            new() { Follow = new() { Source = Remote(1), RollbackAfter = fork } });

    [Theory]
    [InlineData(1UL, false, 7UL)]
    [InlineData(1UL, true, 0UL)]
    [InlineData(3UL, false, 0UL)]
    public void Another_source_or_a_copy_ends_a_demotion(ulong source, bool needsCopy, ulong attempt) => AssertNext(
        new(StandbyOf(source)) { NeedsCopy = needsCopy, YieldedToAttempt = attempt },
        Yielded,
        new() { Follow = new() { Source = Remote(source), NeedsCopy = needsCopy } });

    [Fact]
    public void An_attempt_is_aborted_once_and_its_reason_stays_until_the_next()
    {
        StandbyState begun = new(StandbyOf(1)) { Takeover = new() { Attempt = 6, TimeoutMs = 9, ComparesHashes = true } };
        StandbyState aborting = new(begun) { Takeover = { IsAborting = true }, AbortReason = "late" };
        StandbyState ended = new(aborting) { Takeover = null };
        var abort = new StandbyCommand { AbortTakeover = new() { Reason = "late" } };
        AssertNext(aborting, begun, abort);
        AssertNext(ended, aborting, new() { EndTakeover = new() });
        AssertNext(begun, ended, new() { BeginTakeover = new() { TimeoutMs = 9, ComparesHashes = true } });
        Assert.All([aborting, ended], state => Assert.Same(StandbyErrors.Outdated, Refusal(state, abort)));
    }

    [Fact]
    public void A_forced_promotion_waits_for_no_gateway_and_clears_what_was_pending()
    {
        var gateway = new Gateway { Name = "idle" };
        StandbyState pending = new(StandbyOfKind(RemoteCluster.Types.Kind.Etcd))
        {
            Role = ClusterRole.Fenced, AbortReason = "late", YieldedToAttempt = 7, NeedsCopy = true, RollbackAfter = 2, Gateways = { gateway },
        };
        AssertNext(new(Primary(Forced(9, 3))) { Gateways = { gateway } }, pending, Force(1));
    }

    [Fact]
    public void A_bump_leaves_half_of_all_revisions_unused()
    {
        Assert.Null(Refusal(StandbyOf(1), Force((long.MaxValue / 2) - 3)));
        Assert.Same(StandbyErrors.Outdated, Refusal(StandbyOf(1), Force((long.MaxValue / 2) - 2)));
    }

    [Theory]
    [InlineData(RoleChanges.MaxStandbys - 1)]
    [InlineData(RoleChanges.MaxStandbys)]
    public void A_new_primary_lists_its_source_within_the_limit(int known) => AssertNext(
        Primary(Forced(9, 3)).Knowing(Remotes(known).Append(Remote(1)).Take(RoleChanges.MaxStandbys)), StandbyOf(1).Knowing(Remotes(known)), Force(1));

    [Fact]
    public void A_demotion_names_a_successor_an_attempt_and_the_present_epoch_and_may_be_retried()
    {
        var demote = new StandbyCommand.Types.Demote { Successor = Remote(1), Attempt = 7, EpochId = 1 };
        AssertNext(Yielded, Primary(), new() { Demote = demote });
        Assert.Equal(Yielded, After(Yielded, new() { Demote = demote }));
        Assert.Same(StandbyErrors.CannotDemote, Refusal(new(), new() { Demote = demote }));
        Assert.Same(StandbyErrors.CannotDemote, Refusal(Primary(Planned(9, 2)), new() { Demote = demote }));
        Assert.Same(StandbyErrors.CannotDemote, Refusal(Primary(), new() { Demote = new(demote) { Attempt = 0 } }));
        Assert.Same(StandbyErrors.CannotDemote, Refusal(Primary(), new() { Demote = new(demote) { Successor = null } }));
    }

    [Fact]
    public void A_primary_that_resumes_lists_its_successor_again()
    {
        AssertNext(Primary().Knowing(Remote(1)), Yielded, new() { Resume = new() });
        Assert.All([Primary(), StandbyOf(1)], state => Assert.Same(StandbyErrors.Outdated, Refusal(state, new() { Resume = new() })));
    }

    [Fact]
    public void A_registration_replaces_the_earlier_one_and_starts_the_first_epoch_except_during_a_copy()
    {
        var register = new StandbyCommand { SetStandby = new() { Standby = Remote(3), OwnClusterId = OwnId } };
        Assert.Equal(Primary().Knowing(Remote(3)), After(Primary().Knowing(Remote(3, "differs")), register));
        Assert.Equal([new Epoch { Id = OwnId }], After(new(), register).History);
        Assert.Empty(After(new() { Role = ClusterRole.Copying }, register).History);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Standbys_and_gateways_are_limited(int free)
    {
        StandbyState state = Primary().Knowing(Remotes(RoleChanges.MaxStandbys - free));
        state.Gateways.Add(Enumerable.Range(0, RoleChanges.MaxGateways - free).Select(static i => new Gateway { Name = $"g{i}" }));
        StoreError? expected = free == 0 ? StandbyErrors.TooMany : null;
        Assert.Equal(expected, Refusal(state, new() { SetStandby = new() { Standby = Remote(3) } }));
        Assert.Equal(expected, Refusal(state, new() { SetGateway = new() { Gateway = new() { Name = "new" } } }));
    }

    private static StandbyCommand Force(long bump) => new() { Promote = new() { EpochId = 9, Bump = bump } };

    private static StoreError? Refusal(StandbyState state, StandbyCommand command) =>
        RoleChanges.Apply(state.Clone(), new(command) { Generation = state.Generation }, 3);

    private static StandbyState After(StandbyState state, StandbyCommand command)
    {
        StandbyState next = state.Clone();
        Assert.Null(RoleChanges.Apply(next, new(command) { Generation = state.Generation }, 3));
        return next;
    }

    /// <summary>The command leads to the expected state, in the next generation.</summary>
    private static void AssertNext(StandbyState expected, StandbyState state, StandbyCommand command) =>
        Assert.Equal(new StandbyState(expected) { Generation = state.Generation + 1 }, After(state, command));
}

using Veche.Api;
using Veche.Api.Replication;
using Veche.Store.Standby;
using static Veche.Store.Tests.Standby.StandbyStates;

namespace Veche.Store.Tests.Standby;

/// <summary>When an operator may make a cluster follow a source, or take over from it.</summary>
public sealed class SourceChecksTests
{
    [Fact]
    public void A_source_at_its_limit_admits_only_a_standby_that_it_knows()
    {
        StandbyState source = Primary().Knowing(Remotes(RoleChanges.MaxStandbys - 1));
        Assert.Null(Admit(StandbyOf(1), source.Knowing(Remote(OwnId))).Problem);
        AssertSays("knows 8 other clusters", Admit(StandbyOf(1), source.Knowing(Remote(3))).Problem);
    }

    [Fact]
    public void A_first_copy_may_turn_to_any_source() => Assert.Null(Admit(new() { Role = ClusterRole.Copying, Source = Remote(3) }, Stranger()).Problem);

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void A_planned_promotion_costs_a_copy_only_if_one_is_wanted_or_pending(bool copiesAgain, bool isPending) => Assert.Equal(
        copiesAgain || isPending, Admit(new(StandbyOf(3)) { NeedsCopy = isPending }, Primary(Planned(9, 3)), copiesAgain).Command?.NeedsCopy);

    [Theory]
    [InlineData(false, "", 3)]
    [InlineData(true, "", 1)]
    [InlineData(false, "the source was restored", 1)]
    public void A_standby_that_may_have_diverged_before_a_promotion_saves_all_its_revisions(bool copiesAgain, string divergence, long savedAfter) =>
        Assert.Equal(
            savedAfter, Admit(new(StandbyOf(1)) { Source = { Divergence = divergence } }, Primary(Planned(9, 3)), copiesAgain).Command?.RollbackAfter);

    [Theory]
    [InlineData(false, 3)]
    [InlineData(true, 1)]
    public void A_primary_whose_archive_was_followed_saves_all_its_revisions_on_request(bool copiesAgain, long savedAfter) =>
        Assert.Equal(savedAfter, Admit(Primary(), Primary(Forced(9, 3)), copiesAgain).Command?.RollbackAfter);

    [Theory]
    [InlineData(1, 1)]
    [InlineData(4, 3)]
    public void A_second_command_never_saves_less_than_the_first(long pending, long savedAfter) => Assert.Equal(
        savedAfter,
        Admit(new(StandbyOf(1)) { Role = ClusterRole.Fenced, NeedsCopy = true, RollbackAfter = pending }, Primary(Planned(9, 3))).Command?.RollbackAfter);

    [Fact]
    public void A_branch_that_is_given_up_is_always_copied_again() =>
        Assert.True(SourceChecks.Supersede(Primary(), OwnId, Remote(1), new Lineage(Relation.Split, 3, IsForced: false)).NeedsCopy);

    [Fact]
    public void A_demoted_primary_follows_no_other_cluster_until_it_knows_the_outcome() =>
        AssertSays("has yielded", Admit(new(StandbyOf(3)) { YieldedToAttempt = 7 }, Primary()).Problem);

    [Theory]
    [InlineData(1UL, "http://old", false, true)]
    [InlineData(3UL, "http://site1", false, true)]
    [InlineData(3UL, "http://old", true, true)]
    [InlineData(3UL, "http://old", false, false)]
    public void A_stranger_replaces_the_data_only_with_the_sources_id_or_address_or_when_named(ulong id, string address, bool isNamed, bool isAdmitted)
    {
        StandbyState own = new(StandbyOf(id)) { Source = new() { ClusterId = id, Endpoints = { address } } };
        Assert.Equal(isAdmitted, Admit(own, Stranger(), copiesAgain: true, isNamed).Problem is null);
    }

    [Theory]
    [InlineData(ClusterRole.Primary)]
    [InlineData(ClusterRole.Standby)]
    internal void A_cluster_without_a_source_follows_only_a_promoted_one(ClusterRole role) =>
        AssertSays("has not been promoted", Admit(Primary().InRole(role), Primary()).Problem);

    [Theory]
    [InlineData(ClusterRole.Standby, 3, true)]
    [InlineData(ClusterRole.Standby, 4, false)]
    [InlineData(ClusterRole.Fenced, 4, true)]
    internal void A_source_must_have_the_requested_revision_unless_a_copy_follows(ClusterRole role, long after, bool isAdmitted)
    {
        var own = new SourceReport { ClusterId = OwnId, State = StandbyOf(1).InRole(role), Revision = 9 };
        Assert.Equal(isAdmitted, SourceChecks.Admit(own, new() { After = after }, Remote(1), ReportOf(Primary()), copiesAgain: false).Problem is null);
    }

    [Fact]
    public void A_standby_takes_over_only_without_a_pending_change_a_divergence_or_an_alarm()
    {
        Assert.Null(PromotionChecks.OfStandby(StandbyOf(1), []));
        AssertSays("has yielded", PromotionChecks.OfStandby(new(StandbyOf(1)) { YieldedToAttempt = 7 }, []));
        AssertSays("about to copy", PromotionChecks.OfStandby(new(StandbyOf(1)) { NeedsCopy = true }, []));
        AssertSays("differs", PromotionChecks.OfStandby(new(StandbyOf(1)) { Source = Remote(1, "differs") }, []));
        AssertSays("has an alarm", PromotionChecks.OfStandby(StandbyOf(1), [new AlarmMember()]));
    }

    [Fact]
    public void Endpoints_keep_their_order_while_the_source_has_no_new_member()
    {
        var source = new RemoteCluster { Endpoints = { "http://proxy", "http://a" } };
        Assert.Equal(source, SourceMembers.Learn(source, ["http://a"]));
    }

    private static (StandbyCommand.Types.Follow? Command, string? Problem) Admit(
        StandbyState own, StandbyState source, bool copiesAgain = false, bool isNamed = false) => SourceChecks.Admit(
        new(ReportOf(own)) { ClusterId = OwnId }, new() { After = 3 }, new(Remote(1)) { MayReplace = isNamed }, ReportOf(source), copiesAgain);
}

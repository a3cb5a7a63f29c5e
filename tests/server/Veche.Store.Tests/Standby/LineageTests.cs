using Veche.Api.Replication;
using Veche.Store.Standby;
using static Veche.Store.Tests.Standby.StandbyStates;

namespace Veche.Store.Tests.Standby;

/// <summary>Where two histories fork, which cluster gives way, and what each learns from the other's report.</summary>
public sealed class LineageTests
{
    private static StandbyState Promoted => Primary(Forced(9, 20));

    [Fact]
    public void Histories_fork_at_the_earliest_epoch_that_one_of_them_lacks()
    {
        Assert.Equal(new Lineage(Relation.Unrelated, 0, false), Of(Stranger(), Promoted));
        Assert.Equal(new Lineage(Relation.Same, 0, false), Of(Promoted, Promoted));
        Assert.Equal(new Lineage(Relation.OtherIsNewer, 20, true), Of(Primary(), Promoted));
        Assert.Equal(new Lineage(Relation.OtherIsOlder, 20, false), Of(Promoted, Primary()));
        Assert.Equal(new Lineage(Relation.Split, 10, true), Branches([Planned(8, 10)], [Forced(9, 20)]));
        Assert.Equal(new Lineage(Relation.Split, 10, false), Of(Promoted, Primary(Planned(8, 10))));
    }

    [Fact]
    public void A_primary_shares_revisions_with_a_forced_one_only_if_they_list_each_other_alike()
    {
        Assert.Equal(1, Of(Primary().Knowing(Remote(4)), Promoted.Knowing(Remote(3))).ForkRevision);
        Assert.Equal(1, Of(Primary().Knowing(Remote(3)), Promoted.Knowing(Remote(3))).ForkRevision);
        Assert.Equal(1, Of(Primary().Knowing(Indirect(1)), Promoted.Knowing(Remote(3))).ForkRevision);
        Assert.Equal(1, Of(Primary().Knowing(Remote(1)), Promoted.Knowing(Remote(3), Indirect(OwnId))).ForkRevision);
        Assert.Equal(20, Of(Primary().Knowing(Indirect(1)), Promoted.Knowing(Remote(3), Indirect(OwnId))).ForkRevision);
        Assert.Equal(20, Of(Primary(), Primary(Planned(9, 20)).Knowing(Remote(3))).ForkRevision);
    }

    [Fact]
    public void Two_branches_share_revisions_only_if_each_was_a_standby_of_the_same_source_and_was_promoted_once()
    {
        Assert.Equal(10, Branches([Forced(8, 10)], [Forced(9, 20)]).ForkRevision);
        Assert.Equal(1, Branches([Forced(8, 10), Forced(7, 30)], [Forced(9, 20)]).ForkRevision);
        Assert.Equal(1, Branches([Forced(8, 10)], [Forced(9, 20), Forced(7, 30)]).ForkRevision);
        Assert.Equal(1, Of(Primary(Forced(8, 10)).Knowing(Remote(1)), Promoted.Knowing(Indirect(OwnId))).ForkRevision);
        Assert.Equal(1, Of(Primary(Forced(8, 10)).Knowing(Indirect(1)), Promoted.Knowing(Remote(OwnId))).ForkRevision);
        Assert.Equal(1, Of(Primary(Forced(8, 10)), Promoted).ForkRevision);
    }

    [Fact]
    public void Only_the_promoted_cluster_itself_vouches_for_its_fork_and_only_if_neither_has_noted_a_difference()
    {
        StandbyState own = Primary().Knowing(Remote(1), Remote(3, "differs"));
        Assert.Equal(1, Of(Primary().Knowing(Remote(1, "differs")), Promoted).ForkRevision);
        Assert.Equal(20, Of(own, Promoted).ForkRevision);
        Assert.Equal(1, Of(own, Primary(Forced(9, 20), Planned(10, 30))).ForkRevision);
        Assert.Equal(1, Of(own, StandbyOf(3, Forced(9, 20))).ForkRevision);
        Assert.Equal(20, Of(own, StandbyOf(3, Planned(9, 20))).ForkRevision);
        Assert.Equal(1, Of(own, Promoted.Knowing(Remote(OwnId, "differs"))).ForkRevision);
        Assert.Equal(20, Of(own, Promoted.Knowing(Remote(OwnId), Remote(4, "differs"))).ForkRevision);
    }

    [Fact]
    public void A_standby_shares_revisions_only_with_a_promoted_cluster_that_had_the_same_source()
    {
        StandbyState own = StandbyOf(3).Knowing(Indirect(1));
        Assert.Equal(20, Of(own, Promoted.Knowing(Remote(3), Indirect(OwnId))).ForkRevision);
        Assert.Equal(1, Of(StandbyOf(3), Promoted.Knowing(Remote(3), Indirect(OwnId))).ForkRevision);
        Assert.Equal(1, Of(own, Promoted.Knowing(Remote(3))).ForkRevision);
        Assert.Equal(1, Of(own, Promoted.Knowing(Remote(3, "differs"), Indirect(OwnId))).ForkRevision);
        Assert.Equal(1, Of(own, StandbyOf(3, Forced(9, 20)).Knowing(Remote(OwnId))).ForkRevision);
    }

    [Theory]
    [InlineData(1UL, 20)]
    [InlineData(3UL, 1)]
    public void A_standby_that_waits_for_a_copy_needs_new_evidence_only_from_another_cluster_than_its_source(ulong source, long fork) =>
        Assert.Equal(fork, Of(new(StandbyOf(source)) { NeedsCopy = true }, Promoted).ForkRevision);

    [Fact]
    public void A_cluster_follows_a_longer_history_only_of_the_expected_cluster_and_not_of_a_standby()
    {
        Assert.Equal(Remote(1), GiveWay(Primary(), Promoted, Remote(1, "differs", isIndirect: true))?.Follow.Source);
        Assert.Null(GiveWay(Primary(), Promoted, Remote(3)));
        Assert.Null(GiveWay(Primary(), StandbyOf(3, Forced(9, 20)), Remote(1)));
    }

    [Fact]
    public void Of_two_branches_the_one_with_fewer_failovers_or_revisions_is_fenced_while_the_other_accepts_writes()
    {
        StandbyState[] ranked = [Primary(Planned(10, 40)), Primary(Planned(11, 30)), Promoted, Primary(Forced(8, 21)), Primary(Forced(6, 2), Forced(7, 3))];
        Assert.All(ranked.Zip(ranked.Skip(1)), pair =>
        {
            Assert.NotNull(GiveWay(pair.First, pair.Second, Remote(1))?.Fence);
            Assert.Null(GiveWay(pair.Second, pair.First, Remote(1)));
            Assert.Null(GiveWay(pair.First, pair.Second.InRole(ClusterRole.Standby), Remote(1)));
        });
    }

    [Fact]
    public void A_restored_cluster_is_fenced_only_by_a_promoted_standby_that_noticed()
    {
        Assert.NotNull(GiveWay(Stranger(), Promoted, Remote(1, "differs"))?.Fence);
        Assert.Null(GiveWay(Stranger(), Promoted, Remote(1)));
        Assert.Null(GiveWay(Stranger(), Primary(), Remote(1, "differs")));
        Assert.Null(GiveWay(Stranger(Forced(8, 2)), Promoted, Remote(1, "differs")));
    }

    [Fact]
    public void A_cluster_has_given_way_when_a_later_generation_has_another_role_or_history()
    {
        Assert.False(RelatedClusters.HasGivenWay(StandbyOf(1), StandbyOf(1)));
        Assert.False(RelatedClusters.HasGivenWay(Primary(), new(Primary()) { Generation = 6 }));
        Assert.True(RelatedClusters.HasGivenWay(Primary(), new(StandbyOf(1)) { Generation = 6 }));
        Assert.True(RelatedClusters.HasGivenWay(Primary(), new(Promoted) { Generation = 6 }));
    }

    [Fact]
    public void A_standby_learns_the_whole_list_and_a_primary_only_direct_links()
    {
        SourceReport report = ReportOf(StandbyOf(3).Knowing(Remote(1), Remote(OwnId), Remote(4, "differs"), Indirect(5)));
        Assert.Equal([Indirect(3), Indirect(4, "differs"), Indirect(5)], Learned(StandbyOf(1), report));
        Assert.Equal([Indirect(3, RelatedClusters.NotCompared), Indirect(4, RelatedClusters.NotCompared)], Learned(Primary(), report));
    }

    [Fact]
    public void Only_a_standby_corrects_entries_and_only_indirect_ones()
    {
        SourceReport report = ReportOf(Primary().Knowing(Remote(3, "differs"), Remote(4, "differs"), Remote(5)));
        RemoteCluster[] known = [Remote(3), Indirect(4), Indirect(5)];
        Assert.Equal([Indirect(4, "differs")], Learned(StandbyOf(1).Knowing(known), report));
        Assert.Empty(Learned(Primary().Knowing(known), report));
    }

    [Fact]
    public void A_standby_keeps_a_place_in_its_list_for_its_source()
    {
        SourceReport report = ReportOf(Primary().Knowing(Remotes(20)));
        Assert.Equal(RoleChanges.MaxStandbys - 1, Learned(Primary().Knowing(Remote(1)), report).Count);
        Assert.Equal(RoleChanges.MaxStandbys - 2, Learned(StandbyOf(1).Knowing(Remote(3)), report).Count);
    }

    [Fact]
    public void The_end_of_a_chain_counts_as_compared_once_each_link_up_to_the_primary_follows()
    {
        StandbyState head = Primary().Knowing(Remote(3));
        SourceReport end = new(ReportOf(StandbyOf(3))) { Upstream = { 3, OwnId }, Endpoints = { "http://site1" } };
        Assert.Equal([Indirect(1)], Learned(head, end));
        Assert.Empty(Learned(head.Knowing(Indirect(1)), end));
        Assert.Empty(Learned(StandbyOf(4).Knowing(Remote(3)), end));
        Assert.Empty(Learned(Promoted.Knowing(Remote(3)), end));
        Assert.Empty(Learned(head, new(ReportOf(end.State)) { Upstream = { end.Upstream } }));
        Assert.Empty(Learned(head, new(ReportOf(end.State)) { Endpoints = { end.Endpoints } }));
    }

    private static Lineage Of(StandbyState own, StandbyState other) => Lineage.Of(own, OwnId, ReportOf(other));

    /// <summary>Two primaries that were standbys of one source.</summary>
    private static Lineage Branches(Epoch[] ours, Epoch[] theirs) => Of(Primary(ours).Knowing(Indirect(1)), Primary(theirs).Knowing(Indirect(OwnId)));

    private static RemoteCluster Indirect(ulong id, string divergence = "") => Remote(id, divergence, isIndirect: true);

    private static StandbyCommand? GiveWay(StandbyState own, StandbyState other, RemoteCluster known) =>
        RelatedClusters.GiveWay(own, OwnId, known, ReportOf(other));

    private static List<RemoteCluster> Learned(StandbyState own, SourceReport report) => [.. RelatedClusters.LearnedFrom(own, OwnId, report)];
}

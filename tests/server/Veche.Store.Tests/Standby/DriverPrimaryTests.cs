using Veche.Api.Replication;
using static Veche.Store.Tests.Standby.StandbyStates;

namespace Veche.Store.Tests.Standby;

/// <summary>What a cluster without a source makes of the answers of those that it knows.</summary>
public sealed class DriverPrimaryTests
{
    [Fact]
    public void A_primary_without_standbys_does_not_poll()
    {
        using var site = new ScriptedStandby(Primary());
        Assert.Equal($"Wait({long.MaxValue})", site.Round());
    }

    [Fact]
    public void The_first_direct_standby_that_is_silent_is_named()
    {
        using var site = new ScriptedStandby(Primary().Knowing(Remote(1, isIndirect: true), Remote(3), Remote(4)));
        Assert.Equal(["Fetch", "Fetch", "Fetch Wait(1000)"], Enumerable.Range(0, 3).Select(_ => site.Round(loses: "Fetch")).ToList());
        Assert.Equal(("cannot ask standby 3 whether it was promoted: lost", false), site.Health);
    }

    [Fact]
    public void Another_cluster_at_the_address_of_a_standby_is_named()
    {
        using var site = new ScriptedStandby(Primary().Knowing(Remote(1)));
        site.Round(report => report.ClusterId = 9);
        AssertSays("cluster 9 answers there; run 'veche standby forget --standby 1'", site.Driver.Problem);
    }

    [Fact]
    public void A_fenced_cluster_still_follows_a_later_promotion()
    {
        using var site = new ScriptedStandby(Primary().InRole(ClusterRole.Standby).Knowing(Remote(1))) { SourceState = Primary(Forced(9, 3)) };
        Assert.Equal("Fetch Follow Wait(1000)", site.Round());
    }

    [Fact]
    public void A_primary_learns_all_standbys_of_its_standby_in_one_round()
    {
        using var site = new ScriptedStandby(Primary().Knowing(Remote(1))) { SourceState = StandbyOf(OwnId).Knowing(Remotes(2)) };
        Assert.Equal("Fetch SetStandby SetStandby Wait(1000)", site.Round());
        Assert.Equal((null, false), site.Health);
    }

    [Fact]
    public void Each_fault_of_another_cluster_is_named_and_nothing_is_learned_from_a_stranger()
    {
        (StandbyState Other, string Problem)[] faults =
        [
            (Stranger().Knowing(Remote(3)), "has lost its copy"),
            (Stranger(Forced(9, 2)), "was promoted, and this one restored"),
            (Primary().Knowing(Remote(OwnId)), "still accepts writes"),
            (Primary(Planned(9, 2)).Knowing(Remote(OwnId)), "descend from different promotions"),
            (StandbyOf(OwnId, Forced(8, 2), Planned(9, 3)), "has seen a later promotion"),
        ];
        Assert.All(faults, fault =>
        {
            using var site = new ScriptedStandby(Primary(Forced(8, 2)).Knowing(Remote(1))) { SourceState = fault.Other };
            Assert.Equal(("Fetch Wait(1000)", true), (site.Round(), site.Driver.IsBroken));
            AssertSays(fault.Problem, site.Driver.Problem);
        });
    }
}

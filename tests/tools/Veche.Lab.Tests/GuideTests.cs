using Veche.Lab.Comparing;
using Veche.Lab.Systems;

namespace Veche.Lab.Tests;

/// <summary>Concerns, read modes, arbiters, priorities and data centres, where no lesson shows them.</summary>
public sealed class GuideTests
{
    [Theory]
    [InlineData("veche", "veche-write-concern=leader", 0.0, 0)]
    [InlineData("veche", "veche-write-concern=leader+fsync", 0.0, 1)]
    [InlineData("veche", "veche-write-concern=majority-memory", 1.0, 0)]
    [InlineData("veche", "veche-write-concern=all", 1.0, 3)]
    [InlineData("veche", "veche-write-concern=1", 0.0, 1)]
    [InlineData("veche", "veche-write-concern=2", 1.0, 2)]
    [InlineData("veche", "veche-write-concern=3", 1.0, 3)]
    [InlineData("mongodb", "w=1 j=true", 0.0, 1)]
    public void A_write_concern_waits_for_what_it_says(string system, string settings, double roundTrips, int disks)
    {
        Cost cost = CostMeter.Measure(Catalogue.Find(system), Scripted.Settings(system, settings));
        Assert.Equal((roundTrips, disks), (cost.RoundTrips, cost.DisksAwaited));
    }

    [Theory]
    [InlineData("veche", "veche-write-concern=all", "kill follower / then write x 1", "unknown")]
    [InlineData("veche", "veche-write-concern=leader", "change x from nothing to 1", "refused")]
    [InlineData("veche", "veche-write-concern=4", "write x 1", "refused")]
    [InlineData("veche", "veche-write-concern=zones:2", "write x 1", "refused")]
    [InlineData("veche", "veche-read-concern=lease", "write x 1 / after 1s cut leader from others / then read x / after 5s read x through it", "done, 1, refused")]
    [InlineData("veche", "veche-read-concern=stale", "cut follower from others / then write x 1 / after 1s read x through it", "done, not there")]
    [InlineData("consul", "consistency=stale", "cut follower from others / then write x 1 / after 1s read x through it", "done, not there")]
    [InlineData("mongodb", "arbiters=1 w=implicit", "kill 2 / then write x 1 / after 1s read x through 3 with readPreference=nearest", "done, refused")]
    [InlineData("mongodb", "members[1].priority=0 members[2].priority=0", "kill 1 / after 40s write x 1 through 2 / then write x 1 through 3", "refused, refused")]
    [InlineData("mongodb", "members[2].priority=2", "kill 3 / after 20s write x 1 / then start 3 / after 30s write y 1 through 3", "done, done")]
    [InlineData("redis-cluster", "", "power-off 1 / after 20s write x 1", "done")]
    [InlineData("riak", "", "write x 1 / after 1s write x 2 through 2 / after 1s read x through 3", "done, done, 2")]
    public void A_setting_has_its_documented_effect(string system, string settings, string steps, string told) =>
        Assert.Equal(told, Scripted.Run(system, settings, $"clients none / at 20s {steps}").Told());

    [Fact]
    public void A_Veche_session_reads_its_own_writes_at_any_member()
    {
        const string Script = "at 5s slow-link follower leader by 300ms / after 2s heal";
        Assert.NotEmpty(Scripted.Run("veche", "veche-read-concern=stale", Script).Findings.Forgotten);
        Assert.Empty(Scripted.Run("veche", "veche-read-concern=session", Script).Findings.Forgotten);
    }

    [Theory]
    [InlineData("cassandra", "write.consistency=LOCAL_QUORUM", 0, 5)]
    [InlineData("cassandra", "write.consistency=EACH_QUORUM", 80, 85)]
    [InlineData("raft", "", 80, 85)]
    public void A_write_waits_for_another_data_centre_only_if_its_quorum_needs_one(string system, string settings, int minMs, int maxMs)
    {
        var row = new ComparedSystem(Catalogue.Find(system), Variation.Of("mine"), Scripted.Settings(system, settings)) { Topology = new Topology(6, 3, 80) };
        Assert.InRange(CostMeter.LatencyMs(row), minMs, maxMs);
    }

    [Theory]
    [InlineData(3, true)]
    [InlineData(2, false)]
    public void Raft_survives_the_loss_of_a_data_centre_only_if_a_majority_is_elsewhere(int dataCentres, bool answers)
    {
        Experiment experiment = Scripted.Experiment("raft", "", "clients every 1s / at 10s lose-disk dc1 / after 5s heal", 5);
        Assert.Equal(answers, (experiment with { DataCentres = dataCentres }).Run().IsAnswered);
    }
}

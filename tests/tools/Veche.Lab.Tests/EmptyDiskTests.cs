using Veche.Lab.Scripts;
using Veche.Lab.Systems;

namespace Veche.Lab.Tests;

/// <summary>What each system does when a machine returns with an empty disk.</summary>
public sealed class EmptyDiskTests
{
    public static TheoryData<string> Systems => [.. Catalogue.All.Select(static system => system.Name)];

    [Theory]
    [MemberData(nameof(Systems))]
    public void A_leader_with_an_empty_disk_recovers_or_stays_out_with_a_warning(string system)
    {
        ExperimentResult run = Scripted.Run(system, "", "clients none / at 15s write x 1 / after 2s lose-disk leader / after 10ms start it");
        Assert.Equal(("done", true), (run.Told(), run.IsAnswered));

        // A Redis master that is back before the failover empties its replicas.
        Assert.Equal(system == "redis", run.Findings.Lost.Count > 0);
        Assert.Equal(
            system is not ("vr" or "zookeeper" or "kafka" or "mongodb" or "postgresql" or "redis" or "ping"),
            run.Warnings.Any(static warning => warning.Reason.Contains("stays out", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("vr", "", "after 10s kill 2 / after 10s read x", "1")]
    [InlineData("vr", "disk=true", "after 10ms kill 1 / start 1 / cut 2 from others / after 10s read x through 3", "refused")]
    [InlineData("vr", "disk=true", "after 10s power-off all / start 1,2 / after 10s read x", "1")]
    [InlineData("kafka", "", "after 15s read x", "1")]
    [InlineData("mongodb", "readPreference=nearest", "read x through 1 / after 30s read x through 1", "refused, 1")]
    [InlineData("postgresql", "target_session_attrs=any", "read x through 1 / after 15s read x through 1", "refused, 1")]
    [InlineData("zookeeper", "db.autocreate=false", "after 30s kill 2 / after 30s read x through 1", "1")]
    public void A_server_takes_part_again_once_it_has_the_data(string system, string settings, string steps, string told) => Assert.Equal(
        $"done, {told}", Scripted.Run(system, settings, $"clients none / at 5s write x 1 / after 1s lose-disk 1 / start 1 / {steps}").Told());

    [Theory]
    [InlineData("zookeeper", "", 3, true)]
    [InlineData("zookeeper", "db.autocreate=false", 3, false)]
    [InlineData("mongodb", "", 5, true)]
    [InlineData("vr", "disk=true", 5, false)]
    public void The_vote_of_an_empty_server_loses_committed_writes(string system, string settings, int servers, bool loses)
    {
        Script script = DrawnFaults.Draw("empty-disk", 1, servers) with { PaceNs = 200_000_000 };
        Assert.Equal(loses, (Scripted.Experiment(system, settings, "heal", servers) with { Script = script }).Run().Findings.Lost.Count > 0);
    }

    [Fact]
    public void Repeated_votes_do_not_keep_a_ZooKeeper_election_open()
    {
        Experiment calm = Scripted.Experiment("zookeeper", "db.autocreate=false", "heal", 5);
        Assert.True((calm with { Script = DrawnFaults.Draw("empty-disk", 1, 5), Work = Clients.ClientWork.Registers }).Run().IsAnswered);
    }
}

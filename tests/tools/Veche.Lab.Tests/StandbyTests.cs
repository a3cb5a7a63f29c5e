namespace Veche.Lab.Tests;

/// <summary>PostgreSQL with several synchronous standbys, and with some that must not be.</summary>
public sealed class StandbyTests
{
    [Theory]
    [InlineData("synchronous_standby_names=ANY-1", true)]
    [InlineData("synchronous_standby_names=ANY-2", false)]
    [InlineData("synchronous_standby_names=*-2", false)]
    [InlineData("synchronous_mode=on", true)]
    [InlineData("synchronous_mode=on synchronous_node_count=2", false)]
    [InlineData("synchronous_mode=quorum synchronous_node_count=2", false)]
    public void Two_standbys_keep_writes_when_two_servers_are_lost(string settings, bool loses)
    {
        ExperimentResult run = Scripted.Run(
            "postgresql",
            settings,
            "clients every 1s / at 15s cut leader,follower from others / after 3s lose-disk leader,follower / after 60s heal",
            servers: 5);
        Assert.Equal(loses, run.Findings.Lost.Count > 0);
        Assert.True(loses || (run.IsAnswered && run.Acknowledged > 0));
    }

    [Theory]
    [InlineData("synchronous_node_count=2", "power-off follower2 / write x 1 / after 30s write y 1", "unknown, done")]
    [InlineData("nosync=false", "power-off follower / after 30s pause follower2 / write x 1", "unknown")]
    [InlineData("nosync=true", "power-off follower / after 30s pause 3 / write x 1", "done")]
    [InlineData("nosync=true synchronous_mode_strict=on", "power-off follower / after 30s write x 1 / after 1s pause 3 / write y 1", "done, unknown")]
    [InlineData("nosync=true", "power-off 1,2 / after 60s write x 1 through 3", "refused")]
    public void Patroni_chooses_among_the_standbys_that_are_up_and_untagged(string settings, string steps, string told)
    {
        ExperimentResult run = Scripted.Run("postgresql", $"synchronous_mode=on {settings}", $"clients none / at 15s {steps}");

        // A commit that waited for a standby may end just before its client gives up.
        Assert.Equal(
            told, string.Join(", ", run.Answers.Select(static answer => answer.AnsweredNs - answer.AskedNs > 1e9 ? "unknown" : answer.Text.Split(" (")[0])));
    }
}

using Veche.Lab.Scripts;

namespace Veche.Lab.Tests;

/// <summary>One judge for background clients and scripted requests, and what a run says about its own script.</summary>
public sealed class JudgeTests
{
    private const string CutOffWrite = "clients none / at 10s cut leader from others / then write x 1 with acks=1";

    [Theory]
    [InlineData("kafka", "", CutOffWrite + " / after 30s heal", "x", "", "")]
    [InlineData("kafka", "", "clients none / at 5s write x 0 / at 10s cut 1 from others / then write x 1 with acks=1 / after 30s heal", "x", "", "")]
    [InlineData("kafka", "", CutOffWrite + " / after 30s heal / after 5s write x 2", "", "", "")]
    [InlineData("mongodb", "", "clients none / at 10s cut 1 from others / then write x 1 / after 1s read x / after 30s heal", "", "x", "")]
    [InlineData("mongodb", "w=1", "clients none / at 9s write x 0 / at 10s cut 1 from others / then change x from 0 to 1 / after 30s heal", "x", "", "")]
    [InlineData("raft", "consistency=s", "clients none / at 5s write x 1 / after 1s cut follower from others / then write x 2 / after 1s read x through follower", "", "", "x")]
    [InlineData("raft", "", "clients none / at 5s write x 1 / then write x 2 / after 1s write x 1 / after 1s read x", "", "", "")]
    public void Scripted_requests_count_as_lost_dirty_or_stale(string system, string settings, string script, string lost, string dirty, string stale)
    {
        ExperimentResult run = Scripted.Run(system, settings, script);
        Assert.Equal((lost, dirty, stale), (string.Concat(run.Findings.Lost), string.Concat(run.Findings.Undone), string.Concat(run.Findings.Stale)));
        Assert.Equal(run.Answers.Count(static answer => answer.Text == "done"), run.Acknowledged);
    }

    [Fact]
    public void A_script_that_misses_its_own_write_breaks_a_session_guarantee() => Assert.Equal(
        ["x"],
        Scripted.Run("redis", "", "clients none / at 5s write x 1 / after 1s kill 1 / then start 1 / after 1s read x through 1").Findings.Forgotten);

    [Fact]
    public void A_script_may_read_a_key_of_the_background_clients()
    {
        ExperimentResult run = Scripted.Run("raft", "", "clients every 1s / at 9s read c1-5");
        Assert.Equal("c1-5", run.Told());
        Assert.Empty(run.Findings.Disordered);
    }

    [Theory]
    [InlineData("kafka", "min.insync.replicas=2", "at 20s lose-disk 1,2 / after 30s heal", true)]
    [InlineData("raft", "", "clients every 1s / at 10s lose-disk followers / after 1s heal", false)]
    public void A_write_that_a_server_still_holds_is_unreadable_and_not_lost(string system, string settings, string script, bool isAnswered)
    {
        ExperimentResult run = Scripted.Run(system, settings, script);
        Assert.Equal(isAnswered, run.IsAnswered);
        Assert.Empty(run.Findings.Lost);
        Assert.NotEmpty(run.Findings.Unreadable);
    }

    [Theory]
    [InlineData("mongodb", "clients none / at 20s power-off followers / after 1s write q 1 with w=3", "starts member 2, member 3")]
    [InlineData("raft", "clients none / at 20s cut leader from others / then write q 1", "heals network and disks")]
    public void The_final_repair_waits_for_open_requests_and_says_what_it_does(string system, string script, string repair)
    {
        ExperimentResult run = Scripted.Run(system, "", script);
        Assert.Equal("unknown", run.Told());
        Assert.Equal(new FinalRepair(run.Answers[0].AnsweredNs, 1, repair), run.Repair);
    }

    [Theory]
    [InlineData("when new leader power-off all / then heal", 3, true, "did not happen within 600 s")]
    [InlineData("when acknowledged kill it", 3, true, "did not happen within 600 s")]
    [InlineData("when 5 writes kill 1", 3, true, "did not happen within 600 s")]
    [InlineData("at 10s power-off it", 3, true, "'it' names no process")]
    [InlineData("at 10s write x 1 through it", 3, true, "'it' names no process")]
    [InlineData("at 10s kill follower", 1, true, "'follower' names no process")]
    [InlineData("at 10s cut all,controller from others", 3, true, "'others' names no process")]
    [InlineData("at 10s cut 1 from leader", 3, true, "both ends are on the same machine")]
    [InlineData("at 10s kill dc2", 3, true, "'dc2' names no process")]
    [InlineData("at 10s resume 2", 3, true, "broker 2: not paused")]
    [InlineData("at 10s read x through controller", 3, true, "no database server")]
    [InlineData("at 10s kill 2", 3, false, "the final repair follows it at once")]
    [InlineData("at 10s heal / at 5s heal", 3, false, "ran late, at 10s")]
    [InlineData("at 0s kill leader / after 1s heal", 3, false, "no leader yet")]
    [InlineData("at 10s write x 1 with min.insync.replicas=3", 3, false, "is a setting of the servers")]
    public void A_step_that_does_not_run_as_written_is_named(string script, int servers, bool isSkipped, string reason)
    {
        StepWarning warning = Assert.Single(Scripted.Run("kafka", "", $"clients none / {script}", servers).Warnings);
        Assert.Equal(isSkipped, warning.IsSkipped);
        Assert.Contains(warning.Step, script, StringComparison.Ordinal);
        Assert.Contains(reason, warning.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Failover_does_not_count_writes_that_are_lost()
    {
        ExperimentResult run = Scripted.Run("redis", "", "clients every 1s / at 10s cut leader from others / after 50s heal");
        Assert.NotEmpty(run.Findings.Lost);
        Assert.InRange(run.Service.FailoverMs!.Value, 30_000, 40_000);
    }

    [Fact]
    public void The_history_of_a_lost_write_goes_on_until_it_is_gone()
    {
        ExperimentResult run = Scripted.Run(
            "redis",
            "WAIT=1 appendonly=yes appendfsync=always",
            "clients every 1s / at 10s cut 3 from others / after 2s power-off 1 / then heal / then kill 2 / after 60s start all");
        ExperimentResult told = StoryTeller.Shortest([run])!;
        string[] lines = [.. StoryTeller.Lines(told).Select(static line => line.Text)];
        Assert.Contains(lines, static line => line.StartsWith("server 3 leads", StringComparison.Ordinal));
        Assert.EndsWith("copies: none", lines[^2], StringComparison.Ordinal);
        Assert.Equal($"the final read of {told.Experiment.Followed} at server 3: not there", lines[^1]);
    }
}

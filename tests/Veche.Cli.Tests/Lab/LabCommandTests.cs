using Veche.Cli.Tests.Client;

namespace Veche.Cli.Tests.Lab;

/// <summary>What the laboratory's commands print, and their exit status.</summary>
public sealed class LabCommandTests
{
    [Theory]
    [InlineData("clients none\nat 10s cut leader from others\nthen write x 1 with acks=1\nafter 30s heal", 1, "acknowledged writes lost: in 1 of 1 run")]
    [InlineData("clients none\nat 10s power-off it", 3, "INCOMPLETE: line 2, 'at 10s power-off it' did not run in 1 of 1 run")]
    [InlineData("clients none\nat 10s pause followers\nthen write x 1", 0, "final repair, after waiting for open requests (1): resumes broker 2, broker 3")]
    [InlineData("at 10s write x 1 with ack=all", 2, "line 1: there is no setting 'ack'")]
    public async Task A_script_ends_with_the_status_of_its_verdict(string script, int code, string text)
    {
        string file = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(file, script);
            Ended ended = await Run.CommandAsync("lab", "run", "kafka", "--script", file, "--seeds", "1", "--fail-on", "lost,undone,stale");
            Assert.Equal(code, ended.Code);
            Assert.Contains(text, ended.Output + ended.Error, StringComparison.Ordinal);
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Theory]
    [InlineData("consul", "clients every 1s / at 15s slow-disk leader by 30s / after 25s heal", 1, "longest pause in writes: 25.0 s")]
    [InlineData("veche", "clients every 200ms / at 5s slow-disk leader by 30s / after 10s heal", 0, "changes of leader: 1 in the median run")]
    [InlineData("etcd --max-outage-ms 500", "clients every 200ms / at 5s kill leader / after 5s heal", 1, "outage: no write is acknowledged for")]
    [InlineData("etcd --set pre-vote=false", "clients every 200ms / at 5s cut follower from others / after 10s heal", 0, "outages: in 1 of 1 run")]
    [InlineData("etcd", "clients every 200ms / at 5s cut follower from others / after 10s heal", 0, "outages: none")]
    [InlineData("etcd", "clients every 20s / at 70s heal", 0, "outages: none")]
    [InlineData("etcd", "clients none / at 5s kill followers / write x 1", 1, "5.0 s or more")]
    [InlineData("kafka --set replication.factor=2", "clients none / at 5s write x 1", 0, "2 servers")]
    public async Task A_run_shows_outages_and_changes_of_leader(string system, string script, int code, string text)
    {
        IEnumerable<string> steps = script.Split(" / ").SelectMany(static line => (string[])["--step", line]);
        Ended ended = await Run.CommandAsync(["lab", "run", .. system.Split(' '), .. steps, "--seeds", "1", "--fail-on", "unavailable"]);
        Assert.Contains(text, ended.Output, StringComparison.Ordinal);
        Assert.Equal(code, ended.Code);
    }

    [Theory]
    [InlineData("run raft --step heal --script x", "not both")]
    [InlineData("run raft --max-outage-ms 0", "at least 500")]
    [InlineData("run raft --fault nope", "there is no fault 'nope'")]
    [InlineData("run raft --fault site", "needs --data-centres")]
    [InlineData("run raft --fault clickhouse-without-keeper", "'keeper' names no server")]
    [InlineData("run raft --set election-timeout=100", "at least five times")]
    [InlineData("run raft --seeds 0..18446744073709551615", "at most 100000 seeds")]
    [InlineData("run raft --data-centres 4", "--data-centres is 1 to 3")]
    [InlineData("run raft --script .", ". is a directory")]
    [InlineData("run raft --seeds 1..100000 --report .", ". is a directory")]
    [InlineData("run raft --seeds 1..100000 --report missing/run.html", "there is no directory")]
    [InlineData("choose --depth 0", "--depth is 1 to 4")]
    [InlineData("choose --servers 2", "--servers is 3 to 7")]
    public async Task Bad_input_exits_with_status_2(string line, string message)
    {
        Ended ended = await Run.CommandAsync(["lab", .. line.Split(' ')]);
        Assert.Equal(2, ended.Code);
        Assert.Contains(message, ended.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--only redis --seeds 1", "a dirty read shows a value")]
    [InlineData("choose --only ping --seeds 1", "not broken in")]
    [InlineData("choose", "--step")]
    [InlineData("systems", "also named")]
    [InlineData("lesson", "redis-wait")]
    [InlineData("lesson vr-forgotten-view", "It happens")]
    [InlineData("lesson riak-siblings", "Not linearizable, which this setting does not cure")]
    [InlineData("run mongodb --set arbiters=1 --fault dies --seeds 1", "note: the final read has readConcern=linearizable")]
    [InlineData("run postgresql --set synchronous_mode=true --fault kafka-shrunk-isr --seeds 1", "server 2: the machine is lost with its disk")]
    [InlineData("run mongodb --set w=1 --set causalConsistency=true --set readPreference=secondaryPreferred --seeds 1", "note: a causal session")]
    [Trait("Category", "Slow")]
    public async Task Output_fits_100_columns(string line, string text)
    {
        Ended ended = await Run.CommandAsync(["lab", .. line.Split(' ')]);
        Assert.Equal(0, ended.Code);
        Assert.Contains(text, ended.Output, StringComparison.Ordinal);
        Assert.DoesNotContain(ended.Output.Split('\n'), static printed => printed.Length > 100);
    }
}

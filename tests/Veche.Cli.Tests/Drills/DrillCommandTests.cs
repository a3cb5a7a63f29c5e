using Veche.Api;
using Veche.Cli.Tests.Client;
using Veche.Drills;
using Veche.Remote;

namespace Veche.Cli.Tests.Drills;

/// <summary>Real faults, etcd and signals are in eng/check-drill.</summary>
public sealed class DrillCommandTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-drill-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("failover --kill x", "needs the commands --kill and --start")]
    [InlineData("--kill x --start y", "move-leader does not use --kill")]
    [InlineData("--zone a", "only the plan zone-loss")]
    [InlineData("--rate 0", "--rate must be from")]
    [InlineData("--duration 2h", "at most 1h")]
    [InlineData("--read-concern fresh", "--read-concern")]
    [InlineData("--write-concern majorty", "--write-concern")]
    [InlineData("--timeout soon", "--timeout")]
    [InlineData("failvoer", "failover")]
    public async Task A_wrong_command_line_is_no_verdict(string words, string message)
    {
        Ended ended = await Run.CommandAsync(["drill", .. words.Split(' ')]);
        Assert.Equal(3, ended.Code);
        Assert.Contains(message, ended.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("etcd-0.a_b", "etcd-0.a_b")]
    [InlineData("a; reboot", "ab")]
    [InlineData("$(reboot)", "ab")]
    [InlineData("--all", "ab")]
    [InlineData("..", "ab")]
    [InlineData("a\n", "ab")]
    [InlineData("*", "ab")]
    public void Only_a_plain_name_reaches_a_command(string name, string passed)
    {
        var member = new EndpointStatus("-", null, new Member { ID = 0xab, Name = name, PeerURLs = { "https://[::1]:2380" } }, null, TimeSpan.Zero);
        Assert.Equal($"MEMBER_NAME={passed} MEMBER_ID=ab MEMBER_HOST=::1 MEMBER_PEER_PORT=2380", FaultCommand.Show(FaultCommand.VariablesOf(member)));
    }

    [Fact]
    public async Task A_fault_that_the_cluster_cannot_spare_needs_permission()
    {
        await using TestCluster cluster = await Clusters.StartAsync(3);
        TestMember leader = await cluster.LeaderAsync();
        Task<Ended> DryRunAsync(params string[] words) => DrillAsync(leader, [.. words, "--kill=x", "--start=y", "--dry-run"]);
        Assert.Contains($"failover: kill {leader.Name} for 10 s\n", (await DryRunAsync("failover")).Output, StringComparison.Ordinal);
        Assert.Equal(3, (await DryRunAsync("full-outage")).Code);

        await cluster.StopAsync(cluster.Members.First(member => member != leader));
        Assert.Contains("it would leave 1 of the 2", (await DryRunAsync("failover")).Error, StringComparison.Ordinal);
        Assert.Contains("writes will stop", (await DryRunAsync("failover", "--allow-outage")).Output, StringComparison.Ordinal);
        Assert.Equal(2, (await cluster.Client.PutAsync("first", "write")).Info.Revision);
    }

    [Theory]
    [InlineData("split", null, "cut off m3, m1", "10.0.0.2,10.0.0.4,10.0.0.5")]
    [InlineData("partition", null, "cut off m3", "10.0.0.1,10.0.0.2,10.0.0.4,10.0.0.5")]
    [InlineData("zone-loss", null, "kill m2, m3", null)]
    [InlineData("zone-loss", "z2", "kill m4, m5", null)]
    [InlineData("zone-loss", "m5,m1", "kill m5, m1", null)]
    public void A_plan_may_hit_several_members(string name, string? zone, string action, string? otherHosts)
    {
        EndpointStatus[] members = [.. Enumerable.Range(1, 5).Select(static id => new EndpointStatus(
            "-",
            new StatusResponse { Header = new ResponseHeader { MemberId = (ulong)id }, Leader = 3 },
            new Member { ID = (ulong)id, Name = $"m{id}", PeerURLs = { $"http://10.0.0.{id}:2380" } },
            null,
            TimeSpan.Zero)
        {
            More = new() { Self = (ulong)id, Members = { new Api.Members.MemberView { Id = (ulong)id, Priority = 1, Zone = $"z{id / 2}" } } },
        })];
        DrillPlan plan = DrillPlan.All.Single(plan => plan.Name == name);
        EndpointStatus[] victims = Assert.Single(plan.Steps(members, zone));
        Assert.Equal((action, otherHosts), (plan.Describe(victims), plan.VariablesOf(victims[0], victims, members).GetValueOrDefault("OTHER_HOSTS")));
        Assert.True(plan.RequireSpare(victims, members, allowsOutage: false));
    }

    [Theory]
    [InlineData(1, 10, 10)]
    [InlineData(12, 120, 48)]
    public void The_times_follow_the_election_timeout(int timeout, int maxPause, int failover)
    {
        var settings = new DrillSettings { Plans = [], Prefix = "/d/run/", ElectionTimeout = TimeSpan.FromSeconds(timeout) };
        Assert.Equal((maxPause, failover), (settings.MaxPause.TotalSeconds, settings.DurationOf(DrillPlan.All[1]).TotalSeconds));
    }

    [Theory]
    [InlineData(50, false, false)]
    [InlineData(80, true, false)]
    [InlineData(91, true, true)]
    public void A_drill_keeps_below_the_quota(int percent, bool isRefused, bool stops)
    {
        var member = new Target(0, "m1", "-", TargetKind.Voter);
        var status = new StatusResponse { DbSizeInUse = percent * 20_000 };
        var guard =
            new SpaceGuard(new DrillSettings { Plans = [], Prefix = "/d/run/" }, new Dictionary<int, Quota> { [0] = new(2_000_000, CountsFile: false) });
        guard.Note(member, status);
        Assert.Equal((isRefused, stops), (guard.Refusal(member, status, seconds: 60) is not null, guard.Shortage is not null));
        Assert.Equal(!isRefused, guard.HasSpaceFor(Survey.SpaceBytes));
    }

    [Fact]
    public async Task A_drill_is_refused_while_another_runs_and_names_what_a_killed_one_left()
    {
        await using TestCluster cluster = await Clusters.StartAsync();
        TestMember member = cluster.Members[0];
        using var connection = new Connection(new ConnectionSettings { Endpoints = [member.Endpoint], Timeout = TimeSpan.FromHours(1) });
        Target[] targets = [new(0, member.Name, member.Endpoint, TargetKind.Voter)];
        DrillLock LockOf(string prefix)
        {
            var settings = new DrillSettings { Plans = [], Prefix = prefix, RequestTimeout = TimeSpan.FromHours(1) };
            return new DrillLock(() => new RecordingClient("lock", targets, connection, settings, new Recording(targets)), settings, user: null);
        }

        DrillLock killed = LockOf("/one/first/");
        await killed.AcquireAsync();
        Assert.Null(await killed.NoteAsync("kill m7"));
        await Assert.ThrowsAsync<CommandFailedException>(LockOf("/other/second/").AcquireAsync);
        Ended refused = await DrillAsync(member, "record");
        Assert.Equal(3, refused.Code);
        Assert.Contains("another drill is running: first", refused.Error, StringComparison.Ordinal);

        // Only its lease ends.
        await killed.ReleaseAsync(keepsNote: true);
        Assert.Equal("the drill has lost its lock", await killed.NoteAsync(fault: null));
        Ended next = await DrillAsync(member, "record", "--dry-run");
        Assert.Equal(0, next.Code);
        Assert.Contains("may be in place: kill m7. Remove its keys with `veche del --prefix /one/first/`", next.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_command_can_write_although_its_log_cannot_be_kept()
    {
        Platform.NeedsUnix("/bin/sh");
        Dictionary<string, string> variables = new() { ["MEMBER_NAME"] = "m1" };
        File.CreateSymbolicLink(Path.Combine(_directory, "commands-m1.log"), _directory);
        var command = new FaultCommand(_directory, static _ => { });
        Assert.Equal("exited with status 7", await command.RunAsync("set -e; seq 100000; exit 7", variables, TimeSpan.FromHours(1), outlivesSignal: false));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_default_drill_passes_and_leaves_the_cluster_as_it_was()
    {
        await using TestCluster cluster = await Clusters.StartAsync(3);
        TestMember leader = await cluster.LeaderAsync();
        Ended ended = await DrillAsync(leader, "--duration=1s");
        Assert.True(ended.Code == 0, ended.ToString());
        Assert.Same(leader, cluster.Leader);
        Assert.Empty((await Run.CommandAsync("get", "--prefix", "/", "--endpoints", leader.Endpoint)).Output);
        Assert.Equal(0, (await Run.CommandAsync("check", Path.Combine(_directory, "history.jsonl"), "--model", "cas-register")).Code);
        Assert.Equal(0, (await Run.CommandAsync("check", Path.Combine(_directory, "locks.jsonl"), "--model", "mutex")).Code);
        Assert.Contains("is not empty", (await DrillAsync(leader)).Error, StringComparison.Ordinal);
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("exit 0", "the fault was not observed")]
    [InlineData("exit 7", "exited with status 7")]
    public async Task A_fault_that_did_not_happen_is_undone_and_unknown(string kill, string cause)
    {
        await using TestCluster cluster = await Clusters.StartAsync(3);
        string undone = Path.Combine(_directory, "undone");
        Ended ended = await DrillAsync(cluster.Members[0], "rolling-restart", "--duration=1ms", "--kill", kill, "--start", $"echo x >> \"{undone}\"");
        Assert.Equal(2, ended.Code);
        Assert.Contains(cause, ended.Output, StringComparison.Ordinal);
        Assert.Single(File.ReadLines(undone));
    }

    private Task<Ended> DrillAsync(TestMember member, params string[] words) =>
        Run.CommandAsync(["drill", .. words, "--out", _directory, "--request-timeout=1h", "--max-pause=1h", "--endpoints", member.Endpoint]);
}

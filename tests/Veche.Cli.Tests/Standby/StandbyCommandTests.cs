using System.Text.Json;
using Veche.Cli.Tests.Client;
using static Veche.Cli.Tests.Standby.Sites;

namespace Veche.Cli.Tests.Standby;

public sealed class StandbyCommandTests
{
    [Theory]
    [InlineData("follow", "--source URLS or --archive")]
    [InlineData("follow --source a:1 --archive /b", "not both")]
    [InlineData("follow --source ,", "--source is empty")]
    [InlineData("follow --source ftp://a", "is not an endpoint")]
    [InlineData("follow --archive backups", "relative path")]
    [InlineData("follow --source a:1 --source-cluster-id xyz", "not a cluster id")]
    [InlineData("status --verify --watch", "leave out --watch")]
    [InlineData("promote --bump-revision 5", "needs --force")]
    [InlineData("promote --force --timeout 1s", "planned promotion")]
    [InlineData("promote --timeout soon", "not a positive duration")]
    [InlineData("forget", "--standby CLUSTER_ID or --gateway NAME")]
    public async Task A_wrong_command_line_is_refused_before_any_call(string command, string advice)
    {
        Ended ended = await RunAsync($"127.0.0.1:{TestPorts.Free()}", $"standby {command}");
        Assert.Equal(2, ended.Code);
        Assert.Contains(advice, ended.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Follow_returns_when_the_copy_can_be_read_and_status_proves_it_equal()
    {
        await using Sites sites = await StartAsync();
        await ExpectAsync(sites.B, $"standby follow --source {sites.A.Endpoints[0]} --dry-run", 0, "nothing was changed");
        await ExpectAsync(sites.B, "standby status", 0, "role:       primary");
        await ExpectAsync(sites.B, "standby follow --copy-again", 1, "no source to copy again");
        await sites.FollowAsync();
        Assert.Equal("k\nv\n", await MustAsync(sites.B, "get k --serializable"));

        JsonElement status = JsonDocument.Parse(await MustAsync(sites.B, "standby status --verify -w json")).RootElement;
        Assert.Equal(("standby", true), (status.GetProperty("role").GetString(), status.GetProperty("following").GetBoolean()));
        Assert.Equal(0, status.GetProperty("lag").GetProperty("revisions").GetInt64());
        Assert.True(status.GetProperty("comparison").GetProperty("equal").GetBoolean());
        await ExpectAsync(sites.B, "standby follow --copy-again", 0, "role:       standby");
        await ExpectAsync(sites.A, "standby status --verify", 1, "not verified");
    }

    [Fact]
    public async Task Watch_prints_lines_until_it_is_interrupted()
    {
        await using Sites sites = await FollowingAsync();
        using var stop = new CancellationTokenSource();
        await using var lines = new Lines();
        Task<Ended> watch = Run.InvokeAsync(lines, stop.Token, "standby", "status", "--watch", "--endpoints", sites.B.Endpoints[0]);
        await UntilAsync(() => lines.All.Count(static line => line.StartsWith("standby at revision 2, 0 revisions", StringComparison.Ordinal)) >= 2);
        await stop.CancelAsync();
        Assert.Equal(0, (await watch).Code);
    }

    [Fact]
    public async Task Promote_switches_over_and_back_and_can_be_run_again()
    {
        await using Sites sites = await FollowingAsync();
        await ExpectAsync(sites.B, "standby promote --dry-run", 0, "equal at revision 2", "The source is writable", "nothing was changed");
        await ExpectAsync(sites.B, "standby promote", 0, "is the primary", "Nothing was lost");
        await ExpectAsync(sites.B, "standby promote -w json", 0, "\"outcome\":\"was-primary\",\"writable\":\"this\"");
        await MustAsync(sites.B, "put k at-b");
        await UntilAsync(async () => (await RunAsync(sites.A, "get k --serializable")).Output == "k\nat-b\n");
        await ExpectAsync(sites.A, "standby promote", 0, "is the primary");
        Assert.Equal("k\nat-b\n", await MustAsync(sites.A, "get k"));
    }

    [Fact]
    public async Task A_forced_promotion_says_what_may_be_lost_and_needs_a_confirmation()
    {
        await using Sites sites = await FollowingAsync();
        await ExpectAsync(sites.B, "standby promote --force", 1, "WARNING: the source still answers", "--yes");
        await sites.LoseAAsync();
        await ExpectAsync(sites.B, "standby promote", 1, "This cluster is not writable", "The source is not known to be writable", "run again");
        await ExpectAsync(sites.B, "standby promote --force", 1, "through revision 2", "At the last contact", "nothing was changed");
        await ExpectAsync(sites.B, "standby status", 1, "role:       standby");
        await ExpectAsync(sites.B, "standby promote --force --yes --bump-revision 1000", 0, "1,000 revisions are skipped", "writable at revision 1002");
    }

    [Fact]
    public async Task A_bounded_read_that_a_standby_refuses_says_why()
    {
        await using var sites = await FollowingAsync();
        await sites.LoseAAsync();
        Task read = ExpectAsync(sites.B, "get k --consistency bounded:revisions=0", 4, "veche: this standby is not within", "raise the bound");
        await sites.B.Members[0].AdvanceUntilAsync(() => read.IsCompleted);
        await read;
    }

    [Fact]
    public async Task Endpoints_of_both_sites_change_no_role()
    {
        await using Sites sites = await FollowingAsync();
        Ended ended = await RunAsync($"{sites.A.Endpoints[0]},{sites.B.Endpoints[0]}", "standby fence");
        Assert.Equal(2, ended.Code);
        Assert.Contains("different clusters", ended.Error, StringComparison.Ordinal);
        await MustAsync(sites.A, "put k still-writable");
    }

    [Fact]
    public async Task A_fence_stops_writes_until_it_is_lifted()
    {
        await using Sites sites = await StartAsync();
        await ExpectAsync(sites.B, "standby promote", 1, "has never followed a source");
        await ExpectAsync(sites.A, "standby fence", 0, "is fenced at revision 2");
        await ExpectAsync(sites.A, "put k refused", 1, "fenced");
        await ExpectAsync(sites.A, "status", 1, "fence --lift");
        await ExpectAsync(sites.A, "standby fence --lift", 0, "accepts writes");
        await MustAsync(sites.A, "put k accepted");
    }

    [Fact]
    public async Task A_standby_that_is_gone_can_be_forgotten()
    {
        await using Sites sites = await FollowingAsync();
        string id = JsonDocument.Parse(await MustAsync(sites.B, "standby status -w json")).RootElement.GetProperty("clusterId").GetString()!;
        await sites.B.Members[0].KillAsync();
        await ExpectAsync(sites.A, "standby forget --gateway g1", 1, $"no gateway g1; it has standby {id}");
        await ExpectAsync(sites.A, $"standby forget --standby {id} -w json", 0, "\"standbys\":[]");
    }
}

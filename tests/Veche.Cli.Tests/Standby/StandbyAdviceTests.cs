using System.Text.RegularExpressions;
using Grpc.Core;
using Veche.Api;
using Veche.Cli.Tests.Client;
using static Veche.Cli.Tests.Standby.Sites;

namespace Veche.Cli.Tests.Standby;

/// <summary>What each site says off the usual path, and that the command which it advises works.</summary>
[Trait("Category", "Slow")]
public sealed class StandbyAdviceTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_restored_source_stops_its_standby_until_it_is_copied_again(bool hasNewToken)
    {
        var onDisk = new TestClusterOptions { OnDisk = true };
        await using var sites = new Sites(await Clusters.StartAsync(onDisk), await Clusters.StartAsync(onDisk));
        await MustAsync(sites.A, "put k v");
        await sites.FollowAsync();
        var watches = new Watch.WatchClient(sites.B.Members[0].Connect());
        using AsyncDuplexStreamingCall<WatchRequest, WatchResponse> watch = watches.Watch();
        await watch.RequestStream.WriteAsync(new WatchRequest { CreateRequest = new() { Key = Google.Protobuf.ByteString.CopyFromUtf8("k") } });
        Assert.True(await watch.ResponseStream.MoveNext());

        await sites.A.Members[0].KillAsync();
        await sites.A.Members[0].StartAsync(options => options with
        {
            DataDirectory = Path.Combine(sites.A.Directory, "restored"),
            InitialClusterToken = hasNewToken ? "restored" : options.InitialClusterToken,
        });
        await MustAsync(sites.A, "put k restored");
        using AsyncDuplexStreamingCall<WatchRequest, WatchResponse> late = watches.Watch();
        Assert.Equal(StatusCode.Unavailable, (await Assert.ThrowsAsync<RpcException>(() => watch.ResponseStream.MoveNext())).StatusCode);
        Assert.Equal(StatusCode.Unavailable, (await Assert.ThrowsAsync<RpcException>(() => late.ResponseStream.MoveNext())).StatusCode);
        foreach (TestCluster site in hasNewToken ? [sites.B] : (TestCluster[])[sites.A, sites.B])
        {
            await UntilAsync(async () => (await GetAsync(site, "/health")).Body.Contains("--copy-again", StringComparison.Ordinal));
            await ExpectAsync(site, "status", 1, "members work", "does not follow");
            await ExpectAsync(site, "doctor -o plain", 1, "wrong: standby: ");
        }

        Assert.Equal(200, (await GetAsync(sites.A, "/health?exclude=STANDBY")).Status);
        Assert.Contains($"\nveche_cluster_standby_broken {(hasNewToken ? 0 : 1)}", (await GetAsync(sites.A, "/metrics")).Body, StringComparison.Ordinal);
        await MustAsync(sites.B, await AdviceOfAsync(sites.B, "standby status", "standby follow --copy-again"));
        await ExpectAsync(sites.B, "get k --serializable", 0, "restored");
        string saved = Assert.Single(Directory.GetFiles(sites.B.Directory, "*-superseded-*", SearchOption.AllDirectories));
        Assert.Equal([("k", "v")], Server.Semantics.RollbackRecord.ReadFile(saved).Select(static record => (record.Key, record.Value)));
        await UntilAsync(async () => (await RunAsync(sites.A, "status")).Code == 0);
    }

    [Fact]
    public async Task A_standby_saves_all_its_keys_when_its_source_was_restored_to_before_their_switchovers()
    {
        var onDisk = new TestClusterOptions { OnDisk = true };
        await using var sites = new Sites(await Clusters.StartAsync(onDisk), await Clusters.StartAsync(onDisk));
        await MustAsync(sites.A, "put before 1");
        await sites.FollowAsync();
        await MustAsync(sites.B, "standby promote");
        await MustAsync(sites.B, "put between 1");
        await UntilAsync(async () => (await RunAsync(sites.A, "standby promote")).Code == 0);
        await UntilAsync(() => sites.B.Members[0].Server.Member.Store.Standby.History.Count == 3);

        await sites.A.Members[0].KillAsync();
        await sites.A.Members[0].StartAsync(options => options with { DataDirectory = Path.Combine(sites.A.Directory, "restored") });
        await MustAsync(sites.A, "put k restored");
        await UntilAsync(async () => (await GetAsync(sites.B, "/health")).Body.Contains("--copy-again", StringComparison.Ordinal));
        await MustAsync(sites.B, "standby follow --copy-again");
        string saved = Assert.Single(Directory.GetFiles(sites.B.Directory, "*-superseded-*", SearchOption.AllDirectories));
        Assert.Equal(["before", "between"], Server.Semantics.RollbackRecord.ReadFile(saved).Select(static record => record.Key));
    }

    [Fact]
    public async Task The_end_of_a_chain_is_told_of_the_primary()
    {
        await using Sites sites = await FollowingAsync();
        await using TestCluster c = await Clusters.StartAsync();
        await MustAsync(c, $"standby follow --source {sites.B.Endpoints[0]}");
        await UntilAsync(async () => (await RunAsync(c, "standby status")).Output.Contains("related:", StringComparison.Ordinal));
        await ExpectAsync(c, "standby promote --force --dry-run", 0, "WARNING: the primary still answers", sites.A.Endpoints[0]);

        await MustAsync(c, await AdviceOfAsync(c, "standby promote", "standby follow"));
        await UntilAsync(() => sites.A.Members[0].Server.Member.Store.Standby.Standbys.Count == 2);
        await ExpectAsync(c, "standby promote", 0, "Nothing was lost");
    }

    [Fact]
    public async Task A_primary_whose_standby_is_lost_during_the_pause_can_be_made_writable()
    {
        await using Sites sites = await FollowingAsync();
        await sites.B.Members[0].KillAsync();
        Api.Replication.StandbyState state = sites.A.Members[0].Server.Member.Store.Standby;
        await new Api.Replication.Standby.StandbyClient(sites.A.Members[0].Connect())
            .DemoteAsync(new() { Successor = state.Standbys[0], Attempt = 9, EpochId = state.History[0].Id });
        await MustAsync(sites.A, await AdviceOfAsync(sites.A, "standby fence --lift", "standby promote") + " --yes");
        await MustAsync(sites.A, "put k again");
    }

    [Fact]
    public async Task A_cluster_with_an_alarm_is_neither_promoted_nor_called_writable()
    {
        await using Sites sites = await FollowingAsync();
        var alarm = new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = AlarmType.Nospace, MemberID = 1 };
        await new Maintenance.MaintenanceClient(sites.A.Members[0].Connect()).AlarmAsync(alarm);
        await new Maintenance.MaintenanceClient(sites.B.Members[0].Connect()).AlarmAsync(alarm);
        await ExpectAsync(sites.A, "standby status -o json", 1, "\"writable\":false");
        await MustAsync(sites.B, await AdviceOfAsync(sites.B, "standby promote --dry-run", "alarm disarm"));
        await ExpectAsync(sites.B, "standby promote --dry-run", 0, "not known to be writable", "database space exceeded");
    }

    [Fact]
    public async Task A_dry_run_asks_every_member()
    {
        await using TestCluster primary = await Clusters.StartAsync(), standby = await Clusters.StartAsync(2);
        await MustAsync(primary, "put k v");
        await standby.Members[1].StopAsync();
        await standby.Members[1].StartAsync(static options => options with { Source = new() { User = "root", PasswordFile = "/nonexistent" } });
        await MustAsync(standby, $"standby follow --source {primary.Endpoints[0]}");
        await UntilAsync(() => primary.Members[0].Server.Member.Store.Standby.Standbys.Count == 1);
        await ExpectAsync(standby, "standby promote --dry-run", 1, $"member {standby.Members[1].Name} cannot call the source", "password file");
    }

    [Fact]
    public async Task The_alarm_of_a_cutover_is_not_taken_for_a_full_quota()
    {
        await using TestCluster fenced = await Clusters.StartAsync();
        await new Maintenance.MaintenanceClient(fenced.Members[0].Connect())
            .AlarmAsync(new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = AlarmType.Nospace, MemberID = 7777_00000001_000001 });
        foreach (string command in (string[])["alarm disarm", "status", "doctor -o plain"])
        {
            await ExpectAsync(fenced, command, 1, "a cutover to Veche has fenced this etcd");
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_watch_of_one_key_moves_between_a_primary_and_its_standby(bool beginsAtStandby)
    {
        await using Sites sites = await FollowingAsync();
        (TestCluster first, TestCluster second) = beginsAtStandby ? (sites.B, sites.A) : (sites.A, sites.B);
        await using var client = new Veche.Client.VecheClient(Clusters.ClientOptions([first.Endpoints[0], second.Endpoints[0]]));
        List<string> served = [];
        var options = new Veche.Client.WatchOptions { FromRevision = 2, StreamChanged = (at, _, failure) => served.AddRange(failure is null ? [at] : []) };
        await using var watch = client.WatchAsync("k", options).GetAsyncEnumerator();
        Assert.True(await watch.MoveNextAsync());

        await MustAsync(second, beginsAtStandby ? "standby status" : "standby promote");
        await first.Members[0].KillAsync();
        await MustAsync(second, "put k next");
        Assert.True(await watch.MoveNextAsync());
        Assert.Equal(3, watch.Current.Revision);
        Assert.Equal([first.Endpoints[0], second.Endpoints[0]], served);
    }

    /// <summary>Runs a command that fails, and returns the advised one that begins with some words.</summary>
    private static async Task<string> AdviceOfAsync(TestCluster site, string command, string begins)
    {
        Ended ended = await RunAsync(site, command);
        Match advice = Regex.Match(ended.Output + ended.Error, $"'veche ({begins}[^']*)'");
        Assert.True(ended.Code == 1 && advice.Success, ended.ToString());
        return advice.Groups[1].Value;
    }
}

using System.Globalization;
using System.Net.Sockets;
using Grpc.Core;
using Grpc.Net.Client;
using Veche.Api;
using Veche.Api.Replication;
using Veche.Server.Options;
using static Veche.Server.Tests.Standby.Site;
using Outcome = Veche.Api.Replication.PromoteReply.Types.Outcome;

namespace Veche.Server.Tests.Standby;

/// <summary>Two clusters on real sockets: what clients and operators get from each.</summary>
public sealed class StandbyServiceTests
{
    [Fact]
    public async Task A_standby_serves_stale_and_bounded_reads_and_refuses_the_rest()
    {
        await using Site primary = await StartAsync(), standby = await StartAsync();
        long lease = (await new Lease.LeaseClient(primary.Calls).LeaseGrantAsync(new LeaseGrantRequest { TTL = 600 })).ID;
        await primary.PutAsync("a", "1", lease);
        await standby.FollowAsync(primary);
        long revision = await primary.PutAsync("b", "2");

        // No revision behind the primary as of the request: as good as a linearizable read there.
        using AsyncUnaryCall<RangeResponse> bounded = standby.Keys.RangeAsync(new RangeRequest { Key = B("b") }, [new("veche-read-concern", "bounded:revisions=0")]);
        Assert.Equal(revision, Assert.Single((await bounded).Kvs).ModRevision);
        Assert.True(long.Parse(bounded.GetTrailers().GetValue("veche-age-ms")!, CultureInfo.InvariantCulture) >= 0);
        Assert.Equal("a=1 b=2", await standby.ListAsync());

        var leases = new Lease.LeaseClient(standby.Calls);
        using AsyncDuplexStreamingCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> keepAlive = leases.LeaseKeepAlive();
        await keepAlive.RequestStream.WriteAsync(new LeaseKeepAliveRequest { ID = lease });
        Func<Task>[] refused =
        [
            () => standby.PutAsync("c", "3"),
            () => standby.Keys.RangeAsync(new RangeRequest { Key = B("a") }).ResponseAsync,
            () => standby.Keys.TxnAsync(new TxnRequest { Success = { new RequestOp { RequestRange = new RangeRequest { Key = B("a") } } } }).ResponseAsync,
            () => leases.LeaseTimeToLiveAsync(new LeaseTimeToLiveRequest { ID = lease }).ResponseAsync,
            () => keepAlive.ResponseStream.MoveNext(),
            () => new Api.Auth.AuthClient(standby.Calls).RoleAddAsync(new AuthRoleAddRequest { Name = "r" }).ResponseAsync,
        ];
        foreach (Func<Task> call in refused)
        {
            (StatusCode code, string text) = await RefusedAsync(call);
            Assert.Equal(StatusCode.Unavailable, code);
            Assert.Contains("this cluster is a standby", text);
        }

        Comparison comparison = await standby.Standby.VerifyAsync(new VerifyRequest());
        Assert.Equal((revision, comparison.SourceHash), (comparison.Revision, comparison.OwnHash));
    }

    [Fact]
    public async Task A_source_hashes_its_keys_at_a_compacted_revision_and_the_standby_goes_on()
    {
        await using Site primary = await StartAsync(), standby = await StartAsync();
        long lease = (await new Lease.LeaseClient(primary.Calls).LeaseGrantAsync(new LeaseGrantRequest { TTL = 600 })).ID;
        await primary.PutAsync("a", "1", lease);
        var request = new FetchRequest { After = await primary.PutAsync("b", new string('x', 100_000)), WantsKeysHash = true };
        await standby.FollowAsync(primary);
        ulong own = (await standby.Standby.FetchAsync(request)).KeysHash;
        await standby.KillAsync();

        // A fetch makes the source keep the history after its revision.
        await primary.Standby.FetchAsync(request);
        await primary.Keys.DeleteRangeAsync(new DeleteRangeRequest { Key = B("b") });
        long revision = await primary.PutAsync("a", "2");
        await primary.Keys.CompactAsync(new CompactionRequest { Revision = revision });
        Assert.Equal(own, (await primary.Standby.FetchAsync(request)).KeysHash);
        Assert.NotEqual(own, (await primary.Standby.FetchAsync(new FetchRequest(request) { After = revision })).KeysHash);

        await standby.RestartAsync();
        await standby.CatchUpAsync(primary);
        Assert.Equal("a=2", await standby.ListAsync());
    }

    [Fact]
    public async Task Without_its_source_a_standby_says_so_and_a_bounded_read_degrades_or_fails()
    {
        await using Site primary = await StartAsync(), standby = await StartAsync();
        await standby.FollowAsync(primary);
        await primary.KillAsync();
        await UntilAsync(() => standby.Status.Problem.Contains(primary.Endpoint, StringComparison.Ordinal));

        var read = new RangeRequest { Key = B("a") };
        TestMember member = standby.Cluster.Members[0];
        await member.AdvanceAsync(TimeSpan.FromSeconds(1));
        Task bounded = member.TimeOutAsync(standby.Keys.RangeAsync(read, [new("veche-read-concern", "bounded:revisions=5")]).ResponseAsync);
        Assert.Contains("not within", (await RefusedAsync(() => bounded)).Text);
        using AsyncUnaryCall<RangeResponse> degraded = standby.Keys.RangeAsync(read, [new("veche-read-concern", "bounded:revisions=5,degrade")]);
        await member.TimeOutAsync(degraded.ResponseAsync);
        Assert.Contains("not within", degraded.GetTrailers().GetValue("veche-warning"));
        Assert.Contains("nothing was changed", (await RefusedAsync(() => member.TimeOutAsync(standby.PromoteAsync()))).Text);
        Assert.Null(standby.Status.State.Takeover);
    }

    [Fact]
    public async Task A_switchover_and_back_keep_keys_leases_and_watches()
    {
        await using Site a = await StartAsync(), b = await StartAsync();
        long lease = (await new Lease.LeaseClient(a.Calls).LeaseGrantAsync(new LeaseGrantRequest { TTL = 600 })).ID;
        long first = await a.PutAsync("a", "1", lease);
        await b.FollowAsync(a);
        using AsyncDuplexStreamingCall<WatchRequest, WatchResponse> watch = await WatchAsync(a, first + 1);

        Assert.Equal(Outcome.DryRun, (await b.Standby.PromoteAsync(new PromoteRequest { DryRun = true })).Outcome);
        await a.PutAsync("a", "2", lease);
        Assert.Equal(Outcome.Promoted, (await b.PromoteAsync()).Outcome);
        Assert.Equal(StatusCode.Unavailable, (await RefusedAsync(() => a.PutAsync("a", "refused"))).Code);
        Assert.Equal(first + 2, await b.PutAsync("a", "3", lease));
        Assert.InRange((await new Lease.LeaseClient(b.Calls).LeaseTimeToLiveAsync(new LeaseTimeToLiveRequest { ID = lease })).TTL, 400, 600);
        Assert.Equal(Outcome.WasPrimary, (await b.PromoteAsync()).Outcome);

        await a.CatchUpAsync(b);
        Assert.Equal(Outcome.Promoted, (await a.PromoteAsync()).Outcome);
        await a.PutAsync("a", "4");
        List<string> seen = [];
        while (seen.Count < 3 && await watch.ResponseStream.MoveNext())
        {
            seen.AddRange(watch.ResponseStream.Current.Events.Select(static told => told.Kv.Value.ToStringUtf8()));
        }

        Assert.Equal(["2", "3", "4"], seen);
    }

    [Fact]
    public async Task After_a_failover_watchers_notice_and_the_old_primary_never_accepts_a_write()
    {
        await using Site a = await StartAsync(), b = await StartAsync();
        long shared = await a.PutAsync("a", "1");
        await b.FollowAsync(a);
        await b.KillAsync();
        await a.PutAsync("lost", "1");
        await a.KillAsync();
        await b.RestartAsync();
        using AsyncDuplexStreamingCall<WatchRequest, WatchResponse> watch = await WatchAsync(b, shared + 1);

        PromoteReply reply = await b.Standby.PromoteAsync(new PromoteRequest { Force = true, Bump = 1000 });
        Assert.Equal((Outcome.Promoted, false, shared + 1000), (reply.Outcome, reply.IsSourceWritable, reply.Status.Revision));
        Assert.True(await watch.ResponseStream.MoveNext());
        Assert.Equal(shared + 1000, watch.ResponseStream.Current.CompactRevision);
        await b.PutAsync("b", "2");

        await a.RestartAsync();
        await UntilAsync(() => !a.Member.Standby.IsPrimary);
        Assert.Equal(StatusCode.Unavailable, (await RefusedAsync(() => a.PutAsync("c", "3"))).Code);
        await a.CatchUpAsync(b);
        Assert.Equal("a=1 b=2", await a.ListAsync());
    }

    [Fact]
    public async Task A_primary_that_starts_asks_its_standby_before_it_accepts_a_client()
    {
        await using Site standby = await StartAsync();
        using GrpcChannel channel = GrpcChannel.ForAddress(standby.Endpoint);
        Action? asking = null;
        await using Site primary = await StartAsync(options => options with { Source = new SourceOptions { Connect = Connect } });
        await standby.FollowAsync(primary);
        await primary.KillAsync();
        var port = new Uri(primary.Endpoint);
        var tried = new TaskCompletionSource<Exception?>();
        asking = () => tried.TrySetResult(Record.Exception(() => new TcpClient(port.Host, port.Port).Dispose()));
        await primary.RestartAsync();
        Assert.IsType<SocketException>(await tried.Task, exactMatch: false);

        CallInvoker Connect(string endpoint)
        {
            asking?.Invoke();
            return channel.CreateCallInvoker();
        }
    }

    [Fact]
    public async Task A_compaction_at_the_current_revision_does_not_stop_the_standby()
    {
        await using Site primary = await StartAsync(), standby = await StartAsync();
        await standby.FollowAsync(primary);
        for (int i = 0; i < 10; i++)
        {
            await primary.PutAsync("a", "overwritten");
            await primary.Keys.CompactAsync(new CompactionRequest { Revision = await primary.PutAsync("a", $"{i}"), Physical = true });
        }

        await standby.CatchUpAsync(primary);
        Assert.Equal("a=9", await standby.ListAsync());
    }

    [Fact]
    public async Task A_source_with_users_needs_a_login_and_its_users_arrive()
    {
        string password = Path.GetTempFileName();
        await File.WriteAllTextAsync(password, "secret\r\n");
        await using Site primary = await StartAsync(), anonymous = await StartAsync();
        await using Site standby = await StartAsync(options => options with { Source = new SourceOptions { User = "root", PasswordFile = password } });
        var auth = new Api.Auth.AuthClient(primary.Calls);
        await auth.UserAddAsync(new AuthUserAddRequest { Name = "root", Password = "secret" });
        await auth.UserGrantRoleAsync(new AuthUserGrantRoleRequest { User = "root", Role = "root" });
        await auth.AuthEnableAsync(new AuthEnableRequest());

        Assert.Contains("--veche-source-user", (await RefusedAsync(() => anonymous.FollowAsync(primary))).Text);
        Assert.Equal(new StandbyState(), anonymous.Status.State);

        await standby.FollowAsync(primary);
        Assert.Contains("user name is empty", (await RefusedAsync(standby.PromoteAsync)).Text);

        // The primary has no login for the standby, so it could never learn the outcome of a switchover.
        var login = new AuthenticateRequest { Name = "root", Password = "secret" };
        Metadata root = [new("token", (await new Api.Auth.AuthClient(standby.Calls).AuthenticateAsync(login)).Token)];
        Assert.Contains("the source cannot call the standby", (await RefusedAsync(() => standby.Standby.PromoteAsync(new PromoteRequest(), root).ResponseAsync)).Text);
        Assert.Equal(ClusterRole.Primary, primary.Status.State.Role);
        File.Delete(password);
    }

    [Theory]
    [InlineData("", "name 1 to 32 client URLs")]
    [InlineData("http://root:secret@127.0.0.1:1", "without a user, a password or a path")]
    [InlineData("ftp://127.0.0.1:1", "must look like https://host:2379")]
    [InlineData("self", "this cluster's own id")]
    [InlineData("other id", "not 2a")]
    [InlineData("own data", "has data or standbys of its own")]
    public async Task Bad_input_gets_a_clear_error_and_changes_nothing(string input, string error)
    {
        await using Site primary = await StartAsync(), standby = await StartAsync();
        var request = new FollowRequest { ClusterId = input == "other id" ? 42UL : 0 };
        request.Endpoints.AddRange(input switch { "" => [], "self" => [standby.Endpoint], "other id" or "own data" => [primary.Endpoint], _ => [input] });
        if (input == "own data")
        {
            await standby.PutAsync("a", "1");
        }

        (StatusCode code, string text) = await RefusedAsync(() => standby.Standby.FollowAsync(request).ResponseAsync);
        Assert.Equal(StatusCode.FailedPrecondition, code);
        Assert.Contains(error, text);
        Assert.DoesNotContain("secret", text);
        Assert.Equal(new StandbyState(), standby.Status.State);
    }

    [Fact]
    public async Task An_operator_fences_a_primary_and_lifts_the_fence()
    {
        await using Site site = await StartAsync();
        await site.Standby.FenceAsync(new FenceRequest());
        Assert.Equal(StatusCode.Unavailable, (await RefusedAsync(() => site.PutAsync("a", "1"))).Code);
        await site.Standby.FenceAsync(new FenceRequest { Lift = true });
        Assert.Equal(2, await site.PutAsync("a", "1"));
    }

    [Fact]
    public async Task Every_member_of_a_standby_knows_the_lag_and_a_new_leader_goes_on()
    {
        await using Site primary = await StartAsync();
        await using TestCluster standby = await Clusters.StartAsync(3);
        await primary.PutAsync("a", "1");
        await new Api.Replication.Standby.StandbyClient(standby.Members[0].Connect()).FollowAsync(new FollowRequest { Endpoints = { primary.Endpoint } });
        await standby.KillLeaderAsync();
        long revision = await primary.PutAsync("a", "2");
        await UntilAsync(() => standby.Members.Where(static member => member.IsRunning).All(member =>
            member.Server.Member.Standby.Status() is { Lag: { HasAgeMs: true, Revisions: 0 } lag } && lag.SourceRevision == revision));
        Assert.All(standby.Members.Where(static member => member.IsRunning), member => Assert.Equal(revision, member.Server.Member.Store.CurrentRevision));
    }

    private static async Task<AsyncDuplexStreamingCall<WatchRequest, WatchResponse>> WatchAsync(Site site, long from)
    {
        AsyncDuplexStreamingCall<WatchRequest, WatchResponse> watch = new Watch.WatchClient(site.Calls).Watch();
        await watch.RequestStream.WriteAsync(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = B("a"), StartRevision = from } });
        Assert.True(await watch.ResponseStream.MoveNext() && watch.ResponseStream.Current.Created);
        return watch;
    }
}

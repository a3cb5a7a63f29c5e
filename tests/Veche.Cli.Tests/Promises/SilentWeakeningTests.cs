using Grpc.Core;
using Veche.Api;
using Veche.Cli.Tests.Client;
using Veche.Client;
using Veche.Remote;
using Veche.Server.Semantics;

namespace Veche.Cli.Tests.Promises;

/// <summary>A guarantee is kept, or the caller or the operator is told.</summary>
public sealed class SilentWeakeningTests
{
    [Fact]
    public async Task A_mistyped_header_is_refused_and_another_unknown_one_gets_a_warning()
    {
        await using TestCluster cluster = await Clusters.StartAsync();
        await using Ways ways = await Ways.OpenAsync(cluster.Members[0]);
        (string Name, string Meant)[] typos =
        [
            ("veche-write-concerns", "write-concern"), ("veche_write_concern", "write-concern"), ("x-veche-write-concern", "write-concern"),
            ("vehce-read-concern", "read-concern"), ("veche-readconcern", "read-concern"), ("veche-consistency", "read-concern"),
            ("veche-write-timeout", "write-timeout-ms"), ("veche-atfer", "after"), ("veche-sesion", "session"), ("veche-token", "after"),
        ];
        foreach (Way way in new[] { Way.Grpc, Way.Json, Way.Proxy })
        {
            foreach (Call call in new[] { Kind.Put, Kind.Get, Kind.Grant }.Select(kind => new Call(kind, way)))
            {
                foreach ((string name, string meant) in typos)
                {
                    var refusal = new Answer(Outcome.NothingChanged, Text: $"veche: unknown header {name}; did you mean veche-{meant}?");
                    Assert.Equal(refusal, await ways.SendAsync(call, [new(name, "all")]));
                }

                Assert.Null(await cluster.Client.GetAsync(call.Key));
                Assert.Equal(
                    new Answer(Outcome.Done, Text: "unknown header veche-colour is ignored; unknown header veche-version is ignored"),
                    await ways.SendAsync(call, [new("veche-colour", "red"), new("veche-version", "1"), new("x-team-concern", "none")]));
            }

            using AsyncDuplexStreamingCall<WatchRequest, WatchResponse> watch = new Watch.WatchClient(ways.ChannelOf(way)).Watch([new("veche-afer", "1")]);
            Assert.Equal(StatusCode.InvalidArgument, (await Assert.ThrowsAsync<RpcException>(() => watch.ResponseStream.MoveNext())).StatusCode);
        }
    }

    [Fact]
    public async Task A_revocation_waits_only_for_the_concerns_of_its_own_keys()
    {
        await using TestCluster cluster = await ConcernCluster.StartAsync("--veche-prefix-profile=p/=all");
        VecheClient client = cluster.Client;
        (VecheLease empty, VecheLease other) = (await client.GrantLeaseAsync(Never, keepAlive: false), await client.GrantLeaseAsync(Never, keepAlive: false));
        await client.PutAsync("q", "v", other);
        await client.PutAsync("p/k", "v");
        await client.DeleteAsync("p/k");

        cluster.Members[2].CutOff();
        Assert.True(await client.Leases.RevokeAsync(empty.Id));
        Assert.True(await client.Leases.RevokeAsync(other.Id));
    }

    [Fact]
    public async Task A_revocation_whose_retry_finds_no_lease_does_not_hide_a_missed_concern()
    {
        await using TestCluster cluster = await ConcernCluster.StartAsync("--veche-prefix-profile=p/=all");
        VecheLease lease = await cluster.Client.GrantLeaseAsync(Never, keepAlive: false);
        await cluster.Client.PutAsync("p/k", "v", lease);
        using var client = new VecheClient(Clusters.ClientOptions(cluster.Endpoints[1], cluster.Endpoints[0]) with { PreferLeader = false });
        cluster.Members[2].CutOff();
        Task<bool> revocation = client.Leases.RevokeAsync(lease.Id);
        await UntilAsync(async () => await client.GetAsync("p/k") is null);

        await cluster.Members[1].KillAsync();
        cluster.Heal();
        await Assert.ThrowsAsync<VecheOutcomeUnknownException>(() => revocation);
    }

    [Theory]
    [InlineData("majority")]
    [InlineData("majority+applied")]
    [InlineData("majority-memory")]
    public async Task A_commit_quorum_of_two_among_five_is_no_majority(string concern)
    {
        await using TestCluster cluster = await Clusters.StartAsync(
            new TestClusterOptions { Members = 5, Configure = static options => options with { InitialQuorums = new Raft.QuorumSizes(4, 2) } });
        TestMember leader = await cluster.LeaderAsync();
        TestMember[] away = [.. cluster.Members.Where(member => member != leader).Take(3)];
        using var obstacle = new Obstacle(away, stopsApplying: false);
        using var client = new VecheClient(Clusters.ClientOptions(leader.Endpoint));
        Assert.Equal("2", (await client.PutAsync("plain", "v", settings: new CallSettings { WriteTimeout = TimeSpan.FromSeconds(1) })).Info.Reached);

        var settings = new CallSettings { WriteConcern = ConcernCluster.WriteConcernOf(concern) };
        Task<PutResult> write = client.PutAsync("k", "v", settings: settings);
        await UntilAsync(async () => await client.GetAsync("k") is not null);
        VecheException missed = await Assert.ThrowsAsync<VecheOutcomeUnknownException>(() => leader.TimeOutAsync(write));
        Assert.Equal("2", ((RpcException)missed.InnerException!).Trailers.GetValue(MetadataNames.Reached));

        away[0].Heal();
        Assert.Equal(concern, (await client.PutAsync("k", "v", settings: settings)).Info.Reached);
    }

    [Fact]
    public async Task A_range_over_session_and_bounded_prefixes_keeps_both()
    {
        await using TestCluster cluster = await ConcernCluster.StartAsync("--veche-read-rules=p/=session;p/b/=bounded:ms=200");
        TestMember member = cluster.Members[2];
        var keys = new KV.KVClient(member.Connect());
        var range = new RangeRequest { Key = B("p/"), RangeEnd = B("p0") };
        using AsyncUnaryCall<RangeResponse> fresh = keys.RangeAsync(range);
        await fresh;
        Assert.NotNull(fresh.GetTrailers().Get(MetadataNames.NeedsToken));

        member.CutOff();
        await member.AdvanceAsync(TimeSpan.FromMilliseconds(201));
        RpcException refusal = await Assert.ThrowsAsync<RpcException>(() => member.TimeOutAsync(keys.RangeAsync(range).ResponseAsync));
        Assert.Contains("bounded:ms=200", refusal.Status.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_waiter_for_a_lock_outlasts_a_cut_and_is_not_decided_by_a_stale_default()
    {
        await using TestCluster cluster = await ConcernCluster.StartAsync("--veche-read-concern=stale");
        TestMember member = cluster.Members[2];
        Server.MemberContext context = member.Server.Member;
        await cluster.Client.Leases.TryGrantAsync(1, Never);
        await cluster.SettleAsync();
        context.Store.EntryApplied = (_, _, _) => member.CutOff();
        Task<LockResponse> waiting = new Api.Lock.LockClient(member.Connect()).LockAsync(new LockRequest { Name = B("l"), Lease = 1 }).ResponseAsync;
        await UntilAsync(() => context.Store.Keys == 1 && member.Status!.AppliedIndex == context.Store.AppliedIndex);
        context.Store.EntryApplied = null;

        await member.AdvanceUntilAsync(() => waiting.IsCompleted || context.Meters.ReadIndexesFailed.Value >= 2);
        Assert.False(waiting.IsCompleted);
        member.Heal();
        Assert.Equal(B("l/1"), (await waiting).Key);
    }

    [Fact]
    public async Task A_waiter_that_is_refused_leaves_no_key()
    {
        await using TestCluster cluster = await Clusters.StartAsync();
        await cluster.Client.PutAsync("l/holder", "v");
        Task<LockResponse> waiting = new Api.Lock.LockClient(cluster.Members[0].Connect()).LockAsync(new LockRequest { Name = B("l") }).ResponseAsync;
        await UntilAsync(async () => (await cluster.Client.RangeAsync(KeyRange.All)).Count == 2);
        await cluster.Client.Auth.AddUserAsync("root", "secret");
        await cluster.Client.Auth.GrantRoleAsync("root", "root");
        await cluster.Client.Auth.EnableAsync();
        using var root = new VecheClient(cluster.Client.Options with { User = "root", Password = "secret" });

        await root.DeleteAsync("l/holder");
        Assert.Equal("etcdserver: user name is empty", (await Assert.ThrowsAsync<RpcException>(() => waiting)).Status.Detail);
        Assert.Empty((await root.RangeAsync(KeyRange.All)).Items);
    }

    [Fact]
    public async Task A_command_in_a_session_whose_member_dies_has_an_unknown_outcome()
    {
        await using TestCluster cluster = await ConcernCluster.StartAsync();
        ClientSession session = await cluster.Client.OpenSessionAsync();
        cluster.Members[2].CutOff();
        Task<Ended> put = Run.CommandAsync("put", "k", "v", "--write-concern=all", $"--session={session.Id}", "--sequence=1", "--endpoints", cluster.Endpoints[1]);
        await UntilAsync(async () => await cluster.Client.GetAsync("k") is not null);

        await cluster.Members[1].KillAsync();
        Assert.Equal(ExitCode.OutcomeUnknown, (await put).Code);
    }

    [Fact]
    public async Task The_doctor_names_different_settings_and_weak_read_defaults_also_of_a_member_that_is_down()
    {
        await using TestCluster cluster = await Clusters.StartAsync(new TestClusterOptions
        {
            Members = 3,
            Configure = static options => options.Name == "m3"
                ? options with { HeartbeatIntervalMs = 40, PrefixProfiles = "b=all;a=majority+applied", ReadRules = ReadRules.Parse("c/=bounded:ms=5", "") }
                : options with { PrefixProfiles = "a=critical;b=all" },
        });
        await cluster.ElectAsync(cluster.Members[0]);
        var members = new Api.Members.Members.MembersClient(cluster.Members[0].Connect());
        await cluster.Members[0].AdvanceUntilAsync(async () => (await members.DescribeAsync(new())).Members.All(static view => view.Settings.Length > 0));
        await cluster.StopAsync(cluster.Members[2]);

        string report = (await Run.CommandAsync("doctor", "-o", "json", "--endpoints", cluster.Endpoints[0])).Output;
        Assert.Contains(
            "\"--heartbeat-interval is 50 at m1 and m2, 40 at m3; --veche-read-rules is not set at m1 and m2, c/=bounded:ms=5 at m3\"", report, StringComparison.Ordinal);
        Assert.Contains("\"--veche-read-rules c/=bounded:ms=5 at m3: the locks", report, StringComparison.Ordinal);
    }
}

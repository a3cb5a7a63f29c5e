using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Veche.Api;
using Veche.Server.Limits;
using Veche.Server.Options;
using Veche.Server.Tests.Auth;
using Veche.Server.Tests.Http2;

namespace Veche.Server.Tests.Limits;

/// <summary>Ordinary clients that together ask for several times the memory of a member with the smallest budget.</summary>
public sealed class CrowdTests
{
    private static readonly ServerOptions Smallest = QuickServer.Options with { ClientMemoryBytes = MemoryBudget.MinTransitBytes };
    private static readonly PutRequest LargePut = new() { Key = B("k"), Value = ByteString.CopyFrom(new byte[500_000]) };

    [Theory]
    [InlineData("get")]
    [InlineData("list")]
    [InlineData("create or get")]
    [InlineData("swap")]
    [InlineData("resume")]
    public async Task Clients_that_do_not_read_hold_up_no_other_and_all_are_served(string call)
    {
        const int Clients = 40;
        await using VecheServer server = await QuickServer.StartAsync(Smallest);
        using var channel = GrpcChannel.ForAddress(server.ClientAddresses[0]);
        var keys = new KV.KVClient(channel);
        await keys.PutAsync(LargePut);
        var get = new RangeRequest { Key = B("k") };
        (string method, IMessage request) = call switch
        {
            "get" => ("KV/Range", get),
            "list" => ("KV/Range", new RangeRequest(get) { RangeEnd = B("l") }),
            "swap" => ("KV/Put", new PutRequest { Key = B("k"), IgnoreValue = true, PrevKv = true }),
            "resume" => ("Watch/Watch", new WatchRequest { CreateRequest = new() { Key = B("k"), StartRevision = 1 } }),
            _ => ("KV/Txn", (IMessage)new TxnRequest
            {
                Compare = { new Compare { Key = B("k"), Target = Compare.Types.CompareTarget.Create, CreateRevision = 0 } },
                Success = { new RequestOp { RequestPut = new() { Key = B("k") } } },
                Failure = { new RequestOp { RequestRange = get } },
            }),
        };
        FramedClient[] clients = [.. Enumerable.Range(0, Clients).Select(_ => new FramedClient(server.ClientAddresses[0]))];
        Array.ForEach(clients, static client => client.SetInitialWindow(1000));
        FramedClient.Answer[] answers = [.. clients.Select(client => client.Call(1, $"/etcdserverpb.{method}", request, isLast: call != "resume"))];

        // No client has opened its window yet.
        await UntilAsync(async () => await MemberMetrics.SumAsync(server, "veche_scratch_bytes") > Clients / 2 * LargePut.Value.Length);
        Assert.Equal(LargePut.Value, (await keys.PutAsync(new PutRequest(LargePut) { PrevKv = true })).PrevKv.Value);
        Assert.Single((await keys.RangeAsync(get)).Kvs);

        await Task.WhenAll(clients.Zip(answers, static (client, answer) => Task.Factory.StartNew(
            () =>
            {
                using (client)
                {
                    client.AddWindow(0, 1 << 20);
                    client.SetInitialWindow(1 << 20);
                    client.ReadUntil(() => answer.HasEnded || answer.Body.Count > LargePut.Value.Length);
                }
            },
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default)));
        Assert.Equal(Clients, answers.Count(static answer => answer.Body.Count > LargePut.Value.Length));
        Assert.Equal(0, await MemberMetrics.ReachedAsync(server, "eviction"));
        await UntilAsync(async () => await MemberMetrics.SumAsync(server, "veche_memory_bytes", "responses") == 0);
    }

    [Fact]
    public async Task Users_roles_and_permissions_are_refused_at_their_limit_until_some_are_deleted()
    {
        await using VecheServer server = await QuickServer.StartAsync(Smallest with { HeapBytes = 700_000 });
        using var channel = GrpcChannel.ForAddress(server.ClientAddresses[0]);
        var auth = new Api.Auth.AuthClient(channel);
        string large = new('n', 40_000);
        await auth.RoleAddAsync(new() { Name = "small" });
        await auth.UserAddAsync(new() { Name = "small", Options = new() { NoPassword = true } });
        await auth.RoleAddAsync(new() { Name = large });
        Func<Task>[] changes =
        [
            () => auth.RoleAddAsync(new() { Name = large + "2" }).ResponseAsync,
            () => auth.UserAddAsync(new() { Name = large, Options = new() { NoPassword = true } }).ResponseAsync,
            () => auth.UserGrantRoleAsync(new() { User = "small", Role = large }).ResponseAsync,
            () => auth.RoleGrantPermissionAsync(new() { Name = "small", Perm = new() { Key = B(large) } }).ResponseAsync,
        ];
        foreach (Func<Task> change in changes)
        {
            Assert.StartsWith("veche: too many users", (await Assert.ThrowsAsync<RpcException>(change)).Status.Detail, StringComparison.Ordinal);
        }

        await auth.RoleDeleteAsync(new() { Role = large });
        await changes[^1]();
        Assert.InRange(await MemberMetrics.SumAsync(server, "veche_memory_bytes", "users"), 80_000, 90_000);
    }

    [Fact]
    public async Task Large_writes_wait_before_they_are_proposed_and_a_small_one_does_not()
    {
        var held = new TaskCompletionSource();
        using var member = new LaggingMember(static options => options with { ClientMemoryBytes = MemoryBudget.MinTransitBytes }) { Held = held };
        Task<PutResponse> PutAsync(PutRequest put) => member.CallAsync("/etcdserverpb.KV/Put", put, member.Keys.Put);
        var large = new PutRequest { Key = B("k"), Value = ByteString.CopyFrom(new byte[1_000_000]) };
        Task<PutResponse>[] puts = [.. Enumerable.Range(0, 4).Select(_ => PutAsync(large))];
        Assert.Equal(3, member.Context.WriteMemory.Waiters);

        member.Held = null;
        Assert.Equal(2, (await PutAsync(new PutRequest { Key = B("small") })).Header.Revision);
        held.SetResult();
        Assert.Equal([3, 4, 5, 6], (await Task.WhenAll(puts)).Select(static put => put.Header.Revision));
        Assert.Equal(0, member.Context.WriteMemory.Bytes);
    }

    [Fact]
    public async Task A_write_that_finds_no_memory_in_time_is_refused_and_has_no_effect()
    {
        await using VecheServer server = await QuickServer.StartAsync(Smallest);
        using var channel = GrpcChannel.ForAddress(server.ClientAddresses[0]);
        await server.Member.WriteMemory.TakeAsync(server.Member.Budget.WriteBytes, CancellationToken.None);
        Task put = new KV.KVClient(channel).PutAsync(LargePut).ResponseAsync;
        await UntilAsync(() => put.IsCompleted || server.Member.WriteMemory.Waiters == 1);
        server.Member.Options.Advance(TimeSpan.FromMilliseconds(Smallest.RequestTimeoutMs));
        Assert.Equal(Errors.TooManyRequestsText, (await Assert.ThrowsAsync<RpcException>(() => put)).Status.Detail);
        Assert.Equal(1, server.Member.Store.CurrentRevision);
    }

    [Fact]
    public async Task Writes_that_wait_for_all_members_take_no_memory_from_the_others()
    {
        await using VecheServer server = await QuickServer.StartAsync(Smallest);
        using var channel = GrpcChannel.ForAddress(server.ClientAddresses[0]);
        Reservation taken = await server.Member.WideWriteMemory.TakeAsync(server.Member.Budget.WriteBytes, CancellationToken.None);
        Task<PutResponse> wide = new KV.KVClient(channel).PutAsync(LargePut, [new(MetadataNames.WriteConcern, "all")]).ResponseAsync;
        await UntilAsync(() => wide.IsCompleted || server.Member.WideWriteMemory.Waiters == 1);
        Assert.Equal(2, (await new KV.KVClient(channel).PutAsync(LargePut)).Header.Revision);
        taken.Dispose();
        Assert.Equal(3, (await wide).Header.Revision);
    }

    [Fact]
    public async Task One_watch_too_many_is_refused_and_the_stream_goes_on()
    {
        await using VecheServer server = await QuickServer.StartAsync(Smallest);
        using var channel = GrpcChannel.ForAddress(server.ClientAddresses[0]);
        using (var call = new Watch.WatchClient(channel).Watch())
        {
            async Task<WatchResponse> AskAsync(WatchRequest request)
            {
                await call.RequestStream.WriteAsync(request);
                Assert.True(await call.ResponseStream.MoveNext());
                return call.ResponseStream.Current;
            }

            await AskAsync(new WatchRequest { CreateRequest = new() { Key = B("k") } });
            var large = new WatchRequest { CreateRequest = new() { Key = LargePut.Value } };
            for (int watches = 0; watches < 93; watches++)
            {
                Assert.False((await AskAsync(large)).Canceled);
            }

            Assert.EndsWith(Errors.TooManyRequestsText, (await AskAsync(large)).CancelReason, StringComparison.Ordinal);
            await AskAsync(new WatchRequest { CancelRequest = new() { WatchId = 1 } });
            Assert.False((await AskAsync(large)).Canceled);
            await new KV.KVClient(channel).PutAsync(new PutRequest { Key = B("k") });
            Assert.True(await call.ResponseStream.MoveNext());
            Assert.Single(call.ResponseStream.Current.Events);
        }

        await UntilAsync(() => server.Member.StateMemory.WatchBytes == 0);
    }

    [Fact]
    public async Task All_members_refuse_the_lease_that_the_smallest_has_no_memory_for()
    {
        await using TestCluster cluster = await Clusters.StartAsync(new TestClusterOptions
        {
            Members = 3,
            Configure = static member => member with { HeapBytes = member.Name == "m2" ? 4 * MemoryCosts.Lease : null },
        });
        using var http = new HttpClient { Timeout = Timeout.InfiniteTimeSpan };
        foreach (TestMember member in cluster.Members)
        {
            // This has the member ask the others, as it does by itself every few seconds.
            await UntilAsync(() => cluster.Members.All(other => other == member || (member.IsConnected(other) && other.IsConnected(member))));
            await http.GetStringAsync(new Uri($"{member.Endpoint}/version"));
            using var channel = GrpcChannel.ForAddress(member.Endpoint);
            var leases = new Lease.LeaseClient(channel);
            Task GrantAsync(long id) => leases.LeaseGrantAsync(new LeaseGrantRequest { ID = id, TTL = 1000 }).ResponseAsync;
            Assert.Empty((await leases.LeaseLeasesAsync(new LeaseLeasesRequest())).Leases);
            await GrantAsync(1);
            await GrantAsync(2);
            Assert.Contains("memory for 2;", (await Assert.ThrowsAsync<RpcException>(() => GrantAsync(3))).Status.Detail, StringComparison.Ordinal);
            await leases.LeaseRevokeAsync(new LeaseRevokeRequest { ID = 1 });
            await leases.LeaseRevokeAsync(new LeaseRevokeRequest { ID = 2 });
        }
    }
}

using Grpc.Core;
using Grpc.Net.Client;
using Veche.Api;
using Veche.Api.Replication;
using Veche.Server.Options;
using StandbyClient = Veche.Api.Replication.Standby.StandbyClient;

namespace Veche.Server.Tests.Standby;

/// <summary>A cluster of one member.</summary>
internal sealed class Site : IAsyncDisposable
{
    private GrpcChannel _channel;

    private Site(TestCluster cluster)
    {
        Cluster = cluster;
        _channel = GrpcChannel.ForAddress(Endpoint);
    }

    public TestCluster Cluster { get; }

    public string Endpoint => Cluster.Endpoints[0];

    public MemberContext Member => Cluster.Members[0].Server.Member;

    public StandbyStatus Status => Member.Standby.Status();

    public CallInvoker Calls => _channel.CreateCallInvoker();

    public StandbyClient Standby => new(_channel);

    public KV.KVClient Keys => new(_channel);

    public static async Task<Site> StartAsync(Func<ServerOptions, ServerOptions>? configure = null) =>
        new(await Clusters.StartAsync(new TestClusterOptions { Configure = configure ?? (static options => options) }));

    public static async Task<(StatusCode Code, string Text)> RefusedAsync(Func<Task> call)
    {
        RpcException refusal = await Assert.ThrowsAsync<RpcException>(call);
        return (refusal.StatusCode, string.Join(' ', refusal.Trailers.Select(static trailer => trailer.Value).Prepend(refusal.Status.Detail)));
    }

    public async Task<long> PutAsync(string key, string value, long lease = 0, Metadata? headers = null) =>
        (await Keys.PutAsync(new PutRequest { Key = B(key), Value = B(value), Lease = lease }, headers)).Header.Revision;

    public async Task<string> ListAsync() => string.Join(
        ' ',
        (await Keys.RangeAsync(new RangeRequest { Key = B("a"), RangeEnd = B("z"), Serializable = true })).Kvs
            .Select(static kv => $"{kv.Key.ToStringUtf8()}={kv.Value.ToStringUtf8()}"));

    /// <summary>Returns when this site has caught up, and the source knows of it.</summary>
    public async Task FollowAsync(Site source)
    {
        await Standby.FollowAsync(new FollowRequest { Endpoints = { source.Endpoint } });
        await CatchUpAsync(source);
    }

    public Task CatchUpAsync(Site source) => UntilAsync(() =>
        Status is { State: { Role: ClusterRole.Standby, YieldedToAttempt: 0 }, Lag.HasAgeMs: true } status
        && status.Revision == source.Status.Revision
        && source.Status.State.Standbys.Any(standby => standby.ClusterId == status.ClusterId));

    public async Task<PromoteReply> PromoteAsync() => await Standby.PromoteAsync(new PromoteRequest());

    public Task KillAsync() => Cluster.Members[0].KillAsync();

    public async Task RestartAsync()
    {
        await Cluster.Members[0].StartAsync();
        _channel.Dispose();
        _channel = GrpcChannel.ForAddress(Endpoint);
    }

    public async ValueTask DisposeAsync()
    {
        _channel.Dispose();
        await Cluster.DisposeAsync();
    }
}

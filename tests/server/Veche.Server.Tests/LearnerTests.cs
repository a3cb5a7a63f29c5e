using Grpc.Core;
using Veche.Api;

namespace Veche.Server.Tests;

/// <summary>What a member answers that listens and does not vote.</summary>
public sealed class LearnerTests : SocketClusterTests
{
    /// <summary>etcd's client goes to the next member only when it hears that this one is not available.</summary>
    [Fact]
    public async Task What_a_learner_does_not_serve_is_asked_of_another_member()
    {
        (string Name, Uri Url)[] cluster = Places(2);
        await StartAsync("m0", [cluster[0]], static options => options with { StrictReconfigCheck = false });
        KV.KVClient voter = new(ChannelTo("m0"));
        await voter.PutAsync(new PutRequest { Key = B("a") });
        await new Cluster.ClusterClient(ChannelTo("m0")).MemberAddAsync(new MemberAddRequest { PeerURLs = { Urls.Plain(cluster[1].Url) }, IsLearner = true });
        await StartAsync("m1", cluster, static options => options with { JoinExisting = true });
        await Servers["m1"].Published;
        KV.KVClient learner = new(ChannelTo("m1"));
        Assert.Equal(1, (await learner.RangeAsync(new RangeRequest { Key = B("a"), Serializable = true })).Count);
        await RefusedAsync(learner.RangeAsync(new RangeRequest { Key = B("a") }).ResponseAsync);
        await RefusedAsync(learner.PutAsync(new PutRequest { Key = B("a") }).ResponseAsync);
        await RefusedAsync(new Cluster.ClusterClient(ChannelTo("m1")).MemberListAsync(new MemberListRequest()).ResponseAsync);
        using AsyncDuplexStreamingCall<WatchRequest, WatchResponse> watch = new Watch.WatchClient(ChannelTo("m1")).Watch();
        await RefusedAsync(watch.ResponseStream.MoveNext(default));
        foreach ((string version, bool isNewer) in new[] { ("3.4", false), ("3.5", false), ("3.6", true), ("3.10", true), ("unknown", false) })
        {
            Assert.Equal(
                (isNewer ? StatusCode.FailedPrecondition : StatusCode.Unavailable, "etcdserver: rpc not supported for learner"),
                await Auth.AuthServer.RefusedAsync(learner.PutAsync(new PutRequest { Key = B("a") }, new Metadata { { "client-api-version", version } })));
        }

        Metadata oldGoClient = [new("client-api-version", "3.4"), new("user-agent", "grpc-go/1.33.3")];
        Assert.Equal(
            (StatusCode.Unavailable, "there is no connection available"),
            await Auth.AuthServer.RefusedAsync(learner.PutAsync(new PutRequest { Key = B("a") }, oldGoClient)));
        await RefusedAsync(learner.RangeAsync(new RangeRequest { Key = B("a") }, oldGoClient).ResponseAsync);
        Assert.Equal(3, (await voter.PutAsync(new PutRequest { Key = B("a") }, oldGoClient)).Header.Revision);
        using AsyncDuplexStreamingCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> renewal =
            new Lease.LeaseClient(ChannelTo("m1")).LeaseKeepAlive(oldGoClient);
        await renewal.RequestStream.WriteAsync(new LeaseKeepAliveRequest { ID = 1 });
        Assert.Equal(Services.GoClient.TryElsewhere, (await Assert.ThrowsAsync<RpcException>(() => renewal.ResponseStream.MoveNext(default))).Status);
    }

    private static async Task RefusedAsync(Task call)
    {
        RpcException refused = await Assert.ThrowsAsync<RpcException>(() => call);
        Assert.Equal((StatusCode.Unavailable, "etcdserver: rpc not supported for learner"), (refused.StatusCode, refused.Status.Detail));
    }
}

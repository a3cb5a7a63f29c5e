using Grpc.Core;
using Veche.Api;
using Veche.Server.Options;

namespace Veche.Proxy.Tests;

public sealed class LeaseAndMemberTests
{
    [Fact]
    public async Task Keep_alives_of_many_clients_are_one_stream_and_each_is_answered()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        GrpcProxy proxy = await cluster.StartProxyAsync();
        long lease = (await new Lease.LeaseClient(cluster.Direct()).LeaseGrantAsync(new LeaseGrantRequest { TTL = 600 })).ID;
        AsyncDuplexStreamingCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse>[] clients =
            [.. Enumerable.Range(0, 20).Select(_ => new Lease.LeaseClient(cluster.Client(proxy.Addresses[0])).LeaseKeepAlive())];
        await Task.WhenAll(clients.Select(async client =>
        {
            foreach (long id in new[] { lease, 12345, lease })
            {
                await client.RequestStream.WriteAsync(new LeaseKeepAliveRequest { ID = id });
                Assert.True(await client.ResponseStream.MoveNext(CancellationToken.None));
                Assert.Equal((id, id == lease ? 600 : 0), (client.ResponseStream.Current.ID, client.ResponseStream.Current.TTL));
            }
        }));
        using var http = new HttpClient();
        string metrics = await http.GetStringAsync(cluster.Members[0].ClientAddresses[0] + "/metrics");
        Assert.Contains("""grpc_server_started_total{grpc_type="bidi_stream",grpc_service="etcdserverpb.Lease",grpc_method="LeaseKeepAlive"} 1""", metrics);
        foreach (AsyncDuplexStreamingCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> client in clients)
        {
            client.Dispose();
        }
    }

    [Fact]
    public async Task The_member_list_names_the_proxies()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        var alone = new Cluster.ClusterClient(await cluster.ProxyAsync(new GrpcProxyOptions { AdvertiseClientUrl = "proxy:1" }));
        Assert.Equal("proxy:1", Assert.Single((await alone.MemberListAsync(new MemberListRequest())).Members).ClientURLs[0]);
        var open = new Cluster.ClusterClient(await cluster.ProxyAsync(new GrpcProxyOptions { AdvertiseClientUrl = null }));
        Assert.Equal("m1", Assert.Single((await open.MemberListAsync(new MemberListRequest())).Members).Name);
        var registered = new GrpcProxyOptions { ResolverPrefix = "proxies", ResolverTtlSeconds = 60 };
        await cluster.ProxyAsync(registered with { AdvertiseClientUrl = "a:1" });
        var second = new Cluster.ClusterClient(await cluster.ProxyAsync(registered with { AdvertiseClientUrl = "b:1" }));
        MemberListResponse list = null!;
        await UntilAsync(async () => (list = await second.MemberListAsync(new MemberListRequest())).Members.Count >= 2);
        Assert.Equal(["a:1", "b:1"], list.Members.Select(static member => member.ClientURLs[0]));
        Assert.Equal(Environment.MachineName, list.Members[0].Name);
    }

    [Theory]
    [InlineData("--experimental-leasing-prefix x", "not supported")]
    [InlineData("--resolver-prefix x", "invalid resolver-ttl 0")]
    [InlineData("--tls-min-version TLS1.3 --tls-max-version TLS1.2", "min version (TLS1.3) is greater than max version (TLS1.2)")]
    [InlineData("--tls-min-version TLS1.0", "tls-min-version is invalid")]
    [InlineData(
        "--tls-min-version TLS1.3 --listen-cipher-suites TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
        "cipher suites cannot be configured when only TLS1.3 is enabled")]
    public void Settings_that_make_no_sense_are_refused_with_the_reason(string flags, string reason) =>
        Assert.Contains(reason, Assert.Throws<OptionException>(() => GrpcProxyOptions.Parse(["start", .. flags.Split(' ')])).Message);
}

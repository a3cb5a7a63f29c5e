using Veche.Api;
using Veche.Server.Options;

namespace Veche.Server.Tests.Discovery;

/// <summary>Members that find each other, over real sockets on this machine.</summary>
public sealed class DiscoveryTests : SocketClusterTests
{
    [Fact]
    public async Task Members_find_each_other_by_name_server()
    {
        (string Name, Uri Url)[] places = Places(3);
        await using var names = new NameServer(new()
        {
            ["_etcd-server-x._tcp.example.test"] = [.. places.Select(static place => ("localhost", place.Url.Port))]
        });
        ServerOptions Ask(ServerOptions options) => options with { DiscoverySrv = "example.test", DiscoverySrvName = "x", NameServer = names.Address };
        foreach ((string Name, Uri Url) place in places)
        {
            await StartAsync(place.Name, [place], Ask);
        }

        await ExpectOneClusterAsync(places);
    }

    [Fact]
    public async Task A_member_without_a_record_is_told_which_there_are()
    {
        (string Name, Uri Url)[] places = Places(2);
        await using var names = new NameServer(new() { ["_etcd-server._tcp.example.test"] = [("localhost", places[0].Url.Port)] });
        ServerStartException refused = await Assert.ThrowsAsync<ServerStartException>(
            () => StartAsync("m1", places[1..], options => options with { DiscoverySrv = "example.test", NameServer = names.Address }));
        Assert.StartsWith(
            $"--discovery-srv found http://localhost:{places[0].Url.Port}, and none of them is this member", refused.Message, StringComparison.Ordinal);
        refused = await Assert.ThrowsAsync<ServerStartException>(
            () => StartAsync("m1", places[1..], options => options with { DiscoverySrv = "elsewhere.test", NameServer = names.Address }));
        Assert.StartsWith("--discovery-srv found no members (_etcd-server-ssl._tcp.elsewhere.test: ", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Members_find_each_other_by_a_running_cluster()
    {
        (string Name, Uri Url)[] places = Places(5);
        VecheServer service = await StartAsync("m0", places[..1]);
        ServerOptions Ask(ServerOptions options) => options with { Discovery = new DiscoveryService([new Uri(service.ClientAddresses[0])], "token") };
        ServerStartException refused = await Assert.ThrowsAsync<ServerStartException>(() => StartAsync("m1", places[1..2], Ask));
        Assert.Contains("etcdctl put /_etcd/registry/token/_config/size 3", refused.Message, StringComparison.Ordinal);

        await new KV.KVClient(ChannelTo("m0")).PutAsync(new PutRequest { Key = B("/_etcd/registry/token/_config/size"), Value = B("3") });
        await Task.WhenAll(places[1..4].Select(place => StartAsync(place.Name, [place], Ask)));
        await ExpectOneClusterAsync(places[1..4]);

        refused = await Assert.ThrowsAsync<ServerStartException>(() => StartAsync("m4", places[4..], Ask));
        Assert.StartsWith("the new cluster already has its 3 members: ", refused.Message, StringComparison.Ordinal);
    }

    private async Task ExpectOneClusterAsync((string Name, Uri Url)[] places)
    {
        await Task.WhenAll(places.Select(place => Servers[place.Name].Published));
        MemberListResponse listed = await new Cluster.ClusterClient(ChannelTo(places[0].Name)).MemberListAsync(new MemberListRequest { Linearizable = true });
        Assert.Equal(places.Select(static place => place.Name), listed.Members.Select(static member => member.Name).Order(StringComparer.Ordinal));
    }
}

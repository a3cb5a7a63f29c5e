using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.Time.Testing;
using Veche.Api;
using Veche.Server.Auth;
using Veche.Store.Auth;
using static Veche.Server.Tests.Auth.AuthServer;

namespace Veche.Server.Tests.Auth;

/// <summary>A login without a quorum rests on a state that may be stale, so its token must be good for very little.</summary>
public sealed class LocalLoginTests
{
    private static readonly (StatusCode, string) Invalid = (StatusCode.Unauthenticated, "etcdserver: invalid auth token");

    [Fact]
    public async Task A_local_token_reads_what_its_user_may_and_changes_nothing()
    {
        await using AuthServer server = await StartEnabledAsync();
        Metadata alice = await LogInAsync(server.Channel, "alice", AlicePassword);
        await server.Keys.RangeAsync(new RangeRequest { Key = B("a") }, alice);
        Assert.Equal(StatusCode.PermissionDenied, (await RefusedAsync(server.Keys.RangeAsync(new RangeRequest { Key = B("z") }, alice))).Code);
        Assert.Equal(StatusCode.PermissionDenied, (await RefusedAsync(new Maintenance.MaintenanceClient(server.Channel).HashAsync(new(), alice))).Code);

        Metadata root = await LogInAsync(server.Channel, "root", RootPassword);
        Assert.Equal(Invalid, await RefusedAsync(server.Keys.PutAsync(new PutRequest { Key = B("a") }, root)));
        Assert.Equal(Invalid, await RefusedAsync(server.Auth.AuthDisableAsync(new AuthDisableRequest(), root)));
        Assert.Equal(Invalid, await RefusedAsync(new Cluster.ClusterClient(server.Channel).MemberRemoveAsync(new MemberRemoveRequest { ID = 1 }, root)));
    }

    [Fact]
    public async Task An_old_password_works_only_at_the_member_that_is_cut_off_and_only_until_it_has_caught_up()
    {
        await using BrokenCluster cluster = await BrokenCluster.StartAsync(tls: false, users: true);
        await cluster.BreakAsync(BrokenState.MemberCutOff);
        using GrpcChannel leader = cluster.Connect(0), cutOff = cluster.Connect(2);
        var change = new AuthUserChangePasswordRequest { Name = "root", Password = "new" };
        await new Api.Auth.AuthClient(leader).UserChangePasswordAsync(change, await cluster.LogInAsync(leader));
        var read = new RangeRequest { Key = B(BrokenCluster.Key), Serializable = true };

        Metadata old = await LogInAsync(cutOff, "root", BrokenCluster.RootPassword);
        Assert.Single((await new KV.KVClient(cutOff).RangeAsync(read, old)).Kvs);
        Assert.Equal(Invalid, await RefusedAsync(new KV.KVClient(leader).RangeAsync(read, old)));
        await Assert.ThrowsAsync<RpcException>(() => LogInAsync(leader, "root", BrokenCluster.RootPassword));

        await cluster.RepairAsync();
        Assert.Equal(Invalid, await RefusedAsync(new KV.KVClient(cutOff).RangeAsync(read, old)));
    }

    [Fact]
    public void A_local_token_expires_and_cannot_be_changed()
    {
        var time = new FakeTimeProvider();
        var tokens = new LocalTokens(time);
        using var member = new LaggingMember();
        AuthView auth = member.Store.Auth;
        string token = tokens.Issue("al:ice", auth.Revision);
        Assert.Equal("al:ice", tokens.Find(token, auth)!.User);
        string[] parts = token.Split(':');
        string[] changed = [$"local:cm9vdA:{parts[2]}:{parts[3]}", $"local:{parts[1]}:{parts[2]}1:{parts[3]}", token + "A", "local:", "local:?:1:", "local:::"];
        Assert.All(changed, one => Assert.Null(tokens.Find(one, auth)));
        Assert.Null(new LocalTokens(time).Find(token, auth));
        time.Advance(LocalTokens.TimeToLive);
        Assert.Null(tokens.Find(token, auth));
    }

    private static async Task<Metadata> LogInAsync(GrpcChannel channel, string user, string password) => With(
        (await new Api.Auth.AuthClient(channel).AuthenticateAsync(new AuthenticateRequest { Name = user, Password = password }, [new("veche-login", "local")]))
        .Token);
}

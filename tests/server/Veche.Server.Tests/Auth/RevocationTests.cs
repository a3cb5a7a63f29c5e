using System.Text;
using Grpc.Core;
using Veche.Api;
using Veche.Server.Auth;
using Veche.Server.Options;
using static Veche.Server.Tests.Auth.AuthServer;

namespace Veche.Server.Tests.Auth;

/// <summary>A credential that has ended, or that was read from a file, opens nothing.</summary>
public sealed class RevocationTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-revocation-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Roots_token_outlasts_other_changes_and_ends_with_its_password(bool isJwt)
    {
        await using AuthServer server = await StartEnabledAsync(OptionsOf(isJwt));
        Metadata root = await server.RootAsync();
        await server.Auth.UserChangePasswordAsync(new() { Name = "alice", Password = "other" }, root);
        await server.Auth.UserChangePasswordAsync(new() { Name = "root", Password = "other" }, root);

        Marshaller<byte[]> bytes = Marshallers.Create<byte[]>(static sent => sent, static received => received);
        string[] methods =
        [
            .. AccessRules.Named.Where(static name => AccessRules.Of(name) != Access.Open),
            "/etcdserverpb.Cluster/MemberAdd",
        ];
        foreach (string[] name in methods.Where(static name => name != "/etcdserverpb.Watch/Watch").Select(static name => name.Split('/')))
        {
            var method = new Method<byte[], byte[]>(MethodType.Unary, name[1], name[2], bytes, bytes);
            (_, string text) = await RefusedAsync(server.Channel.CreateCallInvoker().AsyncUnaryCall(method, null, new CallOptions(root), []));
            Assert.Equal((name[2], isJwt ? "etcdserver: revision of auth store is old" : "etcdserver: invalid auth token"), (name[2], text));
        }
    }

    [Theory]
    [InlineData("password", false)]
    [InlineData("password", true)]
    [InlineData("user", false)]
    [InlineData("role", true)]
    public async Task A_watch_outlasts_other_changes_and_gets_no_event_after_a_revocation(string revoked, bool isJwt)
    {
        await using AuthServer server = await StartEnabledAsync(OptionsOf(isJwt));
        Metadata root = await server.RootAsync();
        using AsyncDuplexStreamingCall<WatchRequest, WatchResponse> watch = await WatchAsync(new(server.Channel), await server.AliceAsync());
        await server.Auth.RoleAddAsync(new() { Name = "unrelated" }, root);
        await server.Keys.PutAsync(new() { Key = B("a") }, await server.RootAsync());
        await watch.ResponseStream.MoveNext();
        Assert.Single(watch.ResponseStream.Current.Events);

        Task change = revoked switch
        {
            "password" => server.Auth.UserChangePasswordAsync(new() { Name = "alice", Password = "other" }, root).ResponseAsync,
            "user" => server.Auth.UserDeleteAsync(new() { Name = "alice" }, root).ResponseAsync,
            _ => server.Auth.RoleDeleteAsync(new() { Role = "r" }, root).ResponseAsync,
        };
        await change;
        await ExpectEndAsync(server, watch);
    }

    [Fact]
    public async Task A_watch_without_a_user_ends_when_authentication_is_turned_on()
    {
        await using AuthServer server = await StartAsync();
        using AsyncDuplexStreamingCall<WatchRequest, WatchResponse> watch = await WatchAsync(new(server.Channel), []);
        await FillAsync(server.Auth);
        await ExpectEndAsync(server, watch);
    }

    [Fact]
    public async Task Without_users_a_watch_needs_no_leader()
    {
        await using TestCluster cluster = await Clusters.StartAsync(2);
        TestMember left = cluster.Members[0];
        await new KV.KVClient(left.Connect()).PutAsync(new() { Key = B("a") });
        await cluster.Members[1].KillAsync();
        using AsyncDuplexStreamingCall<WatchRequest, WatchResponse> early = await left.TimeOutAsync(WatchAsync(new(left.Connect()), []));
        await left.AdvanceUntilAsync(() => left.Server.Status.Leader.IsNone);
        using AsyncDuplexStreamingCall<WatchRequest, WatchResponse> watch = await WatchAsync(new(left.Connect()), []);
        await watch.ResponseStream.MoveNext();
        Assert.Single(watch.ResponseStream.Current.Events);
    }

    [Fact]
    public async Task Files_in_open_folders_are_private_and_hold_no_token()
    {
        string Folder(string name) => Directory.CreateDirectory(Path.Combine(_directory, "open", name)).FullName;
        await using AuthServer server = await StartEnabledAsync(QuickServer.Options with
        {
            Memory = false, DataDirectory = Path.Combine(_directory, "data"), WalDirectory = Folder("wal"), AuditDirectory = Folder("audit"),
        });
        string token = await server.TokenAsync("root", RootPassword);
        await server.Auth.UserListAsync(new(), With(token));

        using FileStream segment = File.Open(Directory.GetFiles(Folder("wal"), "wal-0*").Min()!, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        byte[] start = new byte[64 << 10];
        string log = Encoding.ASCII.GetString(start, 0, await segment.ReadAtLeastAsync(start, start.Length, throwOnEndOfStream: false));
        Assert.DoesNotContain(token.Split('.')[0], log, StringComparison.Ordinal);
        Assert.Contains("sha256.", log, StringComparison.Ordinal);
        string logged = log.Substring(log.IndexOf("sha256.", StringComparison.Ordinal), 7 + 64);
        Assert.Equal(StatusCode.Unauthenticated, (await RefusedAsync(server.Auth.UserListAsync(new(), With($"{logged}.{token.Split('.')[1]}")))).Code);

        await new Veche.Hosting.Archiving.DirectoryStorage(Folder("archive")).WriteAsync("object", start, CancellationToken.None);
        await File.WriteAllTextAsync(Path.Combine(Folder("earlier"), "file"), "of an earlier version");
        using var disk = new Veche.Log.RealDisk(Folder("earlier"));
        disk.Open("file").Dispose();
        Assert.All(
            new DirectoryInfo(Folder(".")).GetFiles("*", SearchOption.AllDirectories),
            static file => Assert.True(OperatingSystem.IsWindows() || file.UnixFileMode == (UnixFileMode.UserRead | UnixFileMode.UserWrite), file.FullName));
    }

    private static async Task<AsyncDuplexStreamingCall<WatchRequest, WatchResponse>> WatchAsync(Watch.WatchClient client, Metadata headers)
    {
        AsyncDuplexStreamingCall<WatchRequest, WatchResponse> watch = client.Watch(headers);
        await watch.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = B("a"), StartRevision = 1 } });
        await watch.ResponseStream.MoveNext();
        Assert.True(watch.ResponseStream.Current is { Created: true, Canceled: false });
        return watch;
    }

    private static async Task ExpectEndAsync(AuthServer server, AsyncDuplexStreamingCall<WatchRequest, WatchResponse> watch)
    {
        await server.Keys.PutAsync(new() { Key = B("a") }, await server.RootAsync());
        Assert.Equal(StatusCode.Unavailable, (await Assert.ThrowsAsync<RpcException>(() => watch.ResponseStream.MoveNext())).StatusCode);
    }

    private ServerOptions OptionsOf(bool isJwt)
    {
        string secret = Path.Combine(_directory, "secret");
        File.WriteAllText(secret, new string('s', 64));
        return QuickServer.Options with { AuthToken = isJwt ? $"jwt,sign-method=HS256,priv-key={secret}" : "simple" };
    }
}

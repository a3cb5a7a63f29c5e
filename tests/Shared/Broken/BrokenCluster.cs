using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Veche.Api;
using Veche.Server;
using Veche.Server.Options;

namespace Veche.Tests;

/// <summary>A cluster of three that is put into one <see cref="BrokenState"/> after another. A member that must know no leader is restarted.</summary>
internal sealed partial class BrokenCluster : IAsyncDisposable
{
    public const string RootPassword = "secret";

    /// <summary>Written before anything breaks, with the value <c>kept</c>.</summary>
    public const string Key = "key";

    private const int Learner = 3;

    private readonly string _directory = Directory.CreateTempSubdirectory("veche-broken-").FullName;
    private readonly TestCluster _cluster;
    private bool _hasUsers;

    private BrokenCluster(bool tls, ILoggerFactory loggers)
    {
        Certificates = tls ? new ClusterCertificates(_directory) : null;
        _cluster = Clusters.Create(new TestClusterOptions
        {
            Members = 3,
            Spares = 1,
            ElectionTimeout = TimeSpan.FromSeconds(1),
            Loggers = loggers,
            Tls = (Certificates?.Peer, Certificates?.Client),
            Configure = member => member with { StrictReconfigCheck = false, Archive = Archive, ArchiveInterval = TimeSpan.FromMilliseconds(200) },
        });
    }

    /// <summary>Null without TLS.</summary>
    public ClusterCertificates? Certificates { get; }

    public string? CaFile => Certificates?.CaFile;

    public string Archive => Path.Combine(_directory, "archive");

    /// <summary>The client URL of the first member that runs, or of m1 when none does.</summary>
    public string Endpoint => (Members.FirstOrDefault(static member => member.IsRunning) ?? Members[0]).Endpoint;

    /// <summary>A running member, counted from 0.</summary>
    public VecheServer this[int member] => Members[member].Server;

    public static async Task<BrokenCluster> StartAsync(bool tls, bool users, ILoggerFactory? loggers = null)
    {
        var cluster = new BrokenCluster(tls, loggers ?? NullLoggerFactory.Instance);
        await cluster.StartVotersAsync();
        await cluster.PutAsync();
        if (users)
        {
            using GrpcChannel channel = cluster.Connect(0);
            var auth = new Auth.AuthClient(channel);
            await auth.UserAddAsync(new AuthUserAddRequest { Name = "root", Password = RootPassword });
            await auth.UserGrantRoleAsync(new AuthUserGrantRoleRequest { User = "root", Role = "root" });
            await auth.AuthEnableAsync(new AuthEnableRequest());
            cluster._hasUsers = true;
        }

        await cluster.SettleAsync();
        return cluster;
    }

    public string EndpointOf(int member) => Members[member].Endpoint;

    public SocketsHttpHandler NewHandler() => Certificates?.NewHandler() ?? new SocketsHttpHandler();

    public GrpcChannel Connect(int member) =>
        GrpcChannel.ForAddress(EndpointOf(member), new GrpcChannelOptions { HttpHandler = NewHandler(), DisposeHttpClient = true });

    /// <summary>The headers of calls as root. Needs a majority.</summary>
    public async Task<Metadata> LogInAsync(GrpcChannel channel) => !_hasUsers
        ? []
        : [new("token", (await new Auth.AuthClient(channel).AuthenticateAsync(new AuthenticateRequest { Name = "root", Password = RootPassword })).Token)];

    /// <summary>Cuts m3 off. It believes in its leader until it is restarted.</summary>
    public void CutOffLastVoter() => Members[2].CutOff();

    /// <summary>Shuts a member down cleanly, if it runs.</summary>
    public Task StopAsync(int member) => Members[member].StopAsync();

    /// <summary>Stops a member if it runs, and starts it with what it has written.</summary>
    public async Task RestartAsync(int member, Func<ServerOptions, ServerOptions>? change = null)
    {
        await StopAsync(member);
        await Members[member].StartAsync(change ?? (static options => options));
    }

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        Certificates?.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    private IReadOnlyList<TestMember> Members => _cluster.Members;

    private IEnumerable<VecheServer> Running => Members.Where(static member => member.IsRunning).Select(static member => member.Server);

    private Task StopAllAsync() => Task.WhenAll(Members.Select(static member => member.KillAsync()));

    private async Task StartVotersAsync()
    {
        await Task.WhenAll(Members.Take(3).Where(static member => !member.IsRunning).Select(static member => member.StartAsync()));

        // A change of leader during an archive's first base begins a second timeline, which is the state ArchiveGap.
        await UntilAsync(() => Running.Any(static server => server.Archive!.Timeline is not null));
        await ElectFirstAsync();
    }

    /// <summary>Returns when every running member follows m1, serves, and is connected to the others.</summary>
    private async Task ElectFirstAsync()
    {
        await Task.WhenAll(Running.Select(static server => server.Published));
        await UntilAsync(() => Running.All(server => Running.All(other => other == server || server.Member.Host.IsConnected(other.MemberId))));
        await _cluster.ElectAsync(Members[0]);
    }

    /// <summary>Returns when every running member has applied what the leader has.</summary>
    private async Task SettleAsync()
    {
        long last = this[0].Status.LastIndex;
        await UntilAsync(() => Running.All(server => server.Status.AppliedIndex >= last));
    }

    private Task PutAsync() => CallAsync(static async (channel, root) =>
        await new KV.KVClient(channel).PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8(Key), Value = ByteString.CopyFromUtf8("kept") }, root));

    private async Task CallAsync(Func<GrpcChannel, Metadata, Task> call)
    {
        using GrpcChannel channel = Connect(0);
        await call(channel, await LogInAsync(channel));
    }
}

using Microsoft.Extensions.Time.Testing;
using Veche.Client;
using Veche.Server;
using Veche.Server.Options;
using Veche.Server.Snapshots;

namespace Veche.Extensions.Tests;

/// <summary>A member of Veche in the process of the tests. tests/server/Veche.Conformance runs the same suites against programs, etcd among them.</summary>
public sealed class InProcessServer : ServerUnderTest, IAsyncLifetime
{
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);
    private VecheServer? _server;

    private ServerOptions Options => new()
    {
        Name = "single",
        DataDirectory = DataDirectory,
        InitialClusterToken = ClusterToken,
        InitialCluster = [("single", new Uri(PeerUrl))],
        ListenClientUrls = [new Uri(Endpoint)],
        AdvertiseClientUrls = [new Uri(Endpoint)],
        ListenPeerUrls = [new Uri(PeerUrl)],
        AdvertisePeerUrls = [new Uri(PeerUrl)],
        ElectionTimeoutMs = 100,
        HeartbeatIntervalMs = 20,
        TimeProvider = _time,
        BcryptCost = 4,
        AuthTokenTtl = TimeSpan.FromSeconds(TokenSeconds),
    };

    public override TimeSpan AttemptTimeout => Never;

    public ValueTask InitializeAsync() => new(StartAsync());

    public override async Task StartAsync() => _server = await QuickServer.StartAsync(Options);

    public override VecheClientOptions Patient(VecheClientOptions options) => Clusters.WithoutDeadlines(base.Patient(options));

    public override void LetTimePass() => _time.Advance(TimeSpan.FromSeconds(1));

    protected override Task KillAsync() => Interlocked.Exchange(ref _server, null)?.StopAsync(new CancellationToken(canceled: true)) ?? Task.CompletedTask;

    protected override Task UnpackSnapshotAsync() => Task.FromResult(SnapshotRestore.Run(SnapshotFile, checkHash: true, Options));
}

[Trait("Category", "Slow")]
public sealed class SurvivalTests : SurvivalTable
{
    protected override ServerUnderTest NewServer() => new InProcessServer();
}

public sealed class ClientApiTests(InProcessServer server) : ClientApiSuite(server), IClassFixture<InProcessServer>;

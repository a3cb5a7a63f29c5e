using System.Diagnostics;
using Veche.Client;

namespace Veche.Conformance;

/// <summary>One process of Veche or of etcd, for the suites of Veche.Client.</summary>
public sealed class ServerProcess : ServerUnderTest, IAsyncLifetime
{
    private Process? _process;

    private string[] Identity =>
    [
        "--name", "single", "--data-dir", DataDirectory, "--initial-cluster", "single=" + PeerUrl,
        "--initial-advertise-peer-urls", PeerUrl, "--initial-cluster-token", ClusterToken,
    ];

    public ValueTask InitializeAsync() => new(StartAsync());

    public override async Task StartAsync()
    {
        string[] flags =
        [
            .. Identity, "--listen-client-urls", Endpoint, "--advertise-client-urls", Endpoint, "--listen-peer-urls", PeerUrl,
            "--bcrypt-cost=4", $"--auth-token-ttl={TokenSeconds}", "--experimental-watch-progress-notify-interval=1s",
        ];
        StringWriterPair output;
        _process = TestCluster.IsEtcd
            ? Processes.Start("etcd", flags, out output)
            : Processes.Start(Processes.Veche, ["serve", .. flags], out output);
        await UntilAsync(() =>
        {
            Assert.False(_process.HasExited, output.Errors);
            return Health.IsGoodAsync(Endpoint);
        });
    }

    protected override async Task KillAsync()
    {
        using Process? process = Interlocked.Exchange(ref _process, null);
        if (process is not null)
        {
            process.Kill();
            await process.WaitForExitAsync();
        }
    }

    protected override async Task UnpackSnapshotAsync()
    {
        string[] restore = ["snapshot", "restore", SnapshotFile, .. Identity];
        Output output = await (TestCluster.IsEtcd ? Processes.RunAsync("etcdctl", restore) : Processes.RunAsync(Processes.Veche, restore));
        Assert.True(output.ExitCode == 0, output.Errors);
    }
}

public sealed class VecheClientSurvivalTests : SurvivalTable
{
    protected override ServerUnderTest NewServer() => new ServerProcess();
}

public sealed class VecheClientApiTests(ServerProcess server) : ClientApiSuite(server), IClassFixture<ServerProcess>;

/// <summary>The client's locks and those of etcdctl exclude each other.</summary>
public sealed class VecheClientLockTests(ServerProcess server) : IClassFixture<ServerProcess>
{
    [Fact]
    public async Task A_lock_passes_from_a_reader_to_etcdctl_and_back()
    {
        using VecheClient client = server.ClientOf();
        await using VecheLease lease = await client.GrantLeaseAsync(TimeSpan.FromMinutes(10));
        VecheLock reader = await client.LockSharedAsync("job", lease);
        string[] command = [$"--endpoints={server.Endpoint}", .. Processes.PatientEtcdctl, "lock", "--ttl=600", "job"];
        using Process etcdctl = Processes.Start("etcdctl", command, out StringWriterPair output);
        try
        {
            await UntilAsync(async () => (await client.RangeAsync(KeyRange.Prefix("job/"))).Count == 2);
            Assert.Empty(output.Text);
            await reader.DisposeAsync();
            await output.WaitAsync(static text => text.StartsWith("job/", StringComparison.Ordinal), TimeSpan.FromMinutes(1));
            await Assert.ThrowsAsync<TimeoutException>(() => client.LockAsync("job", lease, TimeSpan.Zero));
            await Assert.ThrowsAsync<TimeoutException>(() => client.LockSharedAsync("job", lease, TimeSpan.Zero));
        }
        finally
        {
            etcdctl.Kill();
        }

        Assert.True(await client.Leases.RevokeAsync((await client.GetElectedAsync("job"))!.Lease));
        await using VecheLock held = await client.LockAsync("job", lease, TimeSpan.Zero);
    }
}

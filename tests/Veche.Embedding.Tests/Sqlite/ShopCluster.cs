using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Veche.Hosting;

namespace Veche.Embedding.Tests.Sqlite;

/// <summary>Three members whose clocks run, with a client and an operator who repeat a call after a timeout, as the manual says.</summary>
internal sealed class ShopCluster : IAsyncDisposable
{
    private int _lastId = 3;
    private int _requests;

    public ShopCluster()
    {
        Cluster.Services = (_, services) => services.AddSingleton(Release);
        Cluster.Options = static options => options with
        {
            TimeProvider = new RunningTime(),
            Started = null,
            ElectionTimeoutMs = 500,
            RequestTimeoutMs = 2000,
            StateCheckInterval = TimeSpan.FromMilliseconds(250),
            HoldsActivation = true,
        };
        TimeLimit.Report(() => string.Join('\n', Cluster.Applications.Logged.TakeLast(40).Select(static line => line.Split('\n')[0])));
    }

    public Cluster<Shop> Cluster { get; } = new(3, spares: 9);

    public List<int> Members { get; } = [1, 2, 3];

    /// <summary>Of the members that start from now on.</summary>
    public ShopRelease Release { get; set; } = new();

    public static Task UntilAnsweredAsync(Func<Task> call) => UntilAsync(async () =>
    {
        try
        {
            await call();
            return true;
        }
        catch (Exception exception) when (exception is RefusedException or OutcomeUnknownException)
        {
            return false;
        }
    });

    public async Task StartAsync()
    {
        await Cluster.StartAsync([.. Members]);
        await ActivateAsync();
        await ProposeAsync(Members[0], new Sql("INSERT INTO notes VALUES ('red apple')"));
    }

    public Task ActivateAsync() => UntilAnsweredAsync(() => Cluster[Members[0]].ActivateAsync());

    public async Task<string?> ProposeAsync(int member, Veche.Replica.ICommand<string?> command)
    {
        string key = $"{++_requests}";
        string? result = null;
        await UntilAnsweredAsync(async () => result = await Cluster[member].ProposeAsync(command, key));
        return result;
    }

    public Task OrderAsync(int member, string name) => ProposeAsync(member, new Sql("INSERT INTO orders (name) VALUES ($1)", name));

    public async Task RestartAsync(int member, Func<Task>? whileDown = null)
    {
        await UntilAnsweredAsync(() => Cluster[member].SnapshotAsync());
        await Cluster.CrashAsync(member);
        await (whileDown?.Invoke() ?? Task.CompletedTask);
        await Cluster.StartAsync(member);
    }

    public async Task DamageAsync(int member, Damage damage)
    {
        await RestartAsync(member, () => Task.Run(() => damage.Inflict(Path.Combine(Cluster.DirectoryOf(member), "state", "state.db"))));
        await UntilAsync(() => Host(member).Metrics.Peers.Any(static peer => peer.SnapshotsReceived.Succeeded > 0));
    }

    public async Task<int> ReplaceAsync(int old)
    {
        int next = ++_lastId;
        await Cluster.CrashAsync(old);
        Members.Remove(old);
        Cluster.Founders = null;
        await Cluster.StartAsync(next);
        await UntilAnsweredAsync(() => Cluster[Members[0]].ReplaceMemberAsync((ulong)old, (ulong)next, Cluster.AddressOf(next)));
        Members.Add(next);
        return next;
    }

    public async Task RestoreAsync(int source)
    {
        var backup = new MemoryStream();
        await UntilAnsweredAsync(() => Cluster[source].ExportAsync(backup = new MemoryStream()));
        await Cluster.CrashAsync([.. Members]);
        Members.ForEach(member => Directory.Delete(Cluster.DirectoryOf(member), recursive: true));
        Cluster.Founders = [.. Members];
        Cluster.ClusterId++;
        Cluster.BeforeStart = replica => replica.RestoreAsync(new MemoryStream(backup.ToArray()));
        await Cluster.StartAsync([.. Members]);
        Cluster.BeforeStart = static _ => Task.CompletedTask;
    }

    /// <summary>Health comes first, as with a readiness probe: a request may hide that a member would not get there by itself.</summary>
    public async Task AssertHealthyWithAsync(params IEnumerable<string> names)
    {
        foreach (int member in Members)
        {
            await UntilAsync(async () => Cluster[member].Failure is { } failure ? throw failure
                : Host(member).Status.Trust == Veche.Replica.StateTrust.Trusted && (await Cluster.HealthAsync(member)).Status == HealthStatus.Healthy);
            await UntilAnsweredAsync(async () => Assert.Equal(
                (member, string.Join(',', names), "ok"), await Cluster[member].ReadAsync(shop => (member, shop.Names(), shop.Ask("PRAGMA integrity_check")))));
        }
    }

    public ReplicaHost Host(int member) => (ReplicaHost)Cluster[member].Host;

    public ValueTask DisposeAsync() => Cluster.DisposeAsync();

    /// <summary>With any clock but the system's, a slow machine makes no member unhealthy and delays no comparison.</summary>
    private sealed class RunningTime : TimeProvider;
}

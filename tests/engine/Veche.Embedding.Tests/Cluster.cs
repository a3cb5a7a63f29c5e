using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Veche.Hosting;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Embedding.Tests;

/// <summary>Applications numbered from 1, each with a directory of its own. Those beyond the first members join, and know only their own address.</summary>
internal sealed class Cluster<TStateMachine>(int size, int spares = 3) : IAsyncDisposable
    where TStateMachine : class, IStateMachine
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-embedding-").FullName;
    private readonly int[] _ports = TestPorts.Free(size + spares);
    private readonly Dictionary<int, IHost> _hosts = [];

    public Applications Applications { get; } = new();

    public Func<ReplicaHostOptions, ReplicaHostOptions> Options { get; set; } = static options => options;

    public Action<int, IServiceCollection> Services { get; set; } = static (_, _) => { };

    /// <summary>When set, members that start from now on have these in their settings, and no Join.</summary>
    public int[]? Founders { get; set; }

    public ulong ClusterId { get; set; } = 42;

    /// <summary>Runs for each member that starts from now on, before its application does.</summary>
    public Func<IReplica<TStateMachine>, Task> BeforeStart { get; set; } = static _ => Task.CompletedTask;

    public IReplica<TStateMachine> this[int id] => _hosts[id].Services.GetRequiredService<IReplica<TStateMachine>>();

    public IServiceProvider ServicesOf(int id) => _hosts[id].Services;

    public string AddressOf(int id) => $"127.0.0.1:{_ports[id - 1]}";

    public string DirectoryOf(int id) => Path.Combine(_directory, $"{id}");

    /// <summary>Members that start without the others may found the cluster, as with autopilot.</summary>
    public async Task StartAsync(params int[] ids)
    {
        foreach (int id in ids)
        {
            Dictionary<string, string?> settings = (Founders ?? (id <= size ? Enumerable.Range(1, size) : [id]))
                .ToDictionary(static member => $"Replica:Members:{member}", member => (string?)AddressOf(member));
            bool joins = id > size && Founders is null;
            _hosts[id] = Applications.Build(settings, services =>
            {
                services.AddReplica<TStateMachine>(replica =>
                {
                    (replica.Id, replica.ClusterId, replica.Join, replica.DataDirectory) = ((ulong)id, ClusterId, joins, DirectoryOf(id));
                    replica.Change(options => Options(options with { LogSegmentBytes = 1 << 20, FoundingTimeouts = ids.Length < size ? 0 : null }));
                });
                services.AddHealthChecks().AddReplica();
                Services(id, services);
            });
            try
            {
                await BeforeStart(this[id]);
                await _hosts[id].StartAsync();
            }
            catch
            {
                await CrashAsync(id);
                throw;
            }
        }
    }

    /// <summary>Without a leadership transfer or any other last word.</summary>
    public async Task CrashAsync(params int[] ids)
    {
        foreach (int id in ids)
        {
            await ((IAsyncDisposable)_hosts[id]).DisposeAsync();
            _hosts.Remove(id);
        }
    }

    /// <summary>Crashes members and starts them again, one at a time, and returns when each has caught up.</summary>
    public async Task RestartAsync(params int[] ids)
    {
        foreach (int id in ids)
        {
            await CrashAsync(id);
            await StartAsync(id);
            await this[id].Host.ReadBarrierAsync();
            await ConnectedAsync();
        }
    }

    public Task ConnectedAsync() =>
        UntilAsync(() => _hosts.Keys.All(id => _hosts.Keys.All(other => other == id || this[id].Host.IsConnected(this[other].Host.Id))));

    /// <summary>Lets the leader's time pass, by less than an election timeout at once.</summary>
    public Task AdvanceUntilAsync(Func<bool> holds) => UntilAsync(async () =>
    {
        if (!holds() && _hosts.Keys.FirstOrDefault(id => this[id].IsLeader) is not 0 and int leader)
        {
            await ManualHosts.AdvanceAsync(this[leader].Host, TimeSpan.FromMilliseconds(20));
        }

        return holds();
    });

    public async Task<int> LeaderAsync()
    {
        int leader = 0;
        await UntilAsync(() => (leader = _hosts.Keys.FirstOrDefault(id => this[id].IsLeader)) != 0);
        return leader;
    }

    public async Task<HealthReportEntry> HealthAsync(int id) =>
        (await _hosts[id].Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries["replica"];

    public async Task<int[]> VotersAsync(int id)
    {
        await this[id].Host.ReadBarrierAsync();
        return [.. this[id].Host.Status.Configuration.Voters.Select(static (MemberId voter) => (int)voter.Value)];
    }

    public async ValueTask DisposeAsync()
    {
        await CrashAsync([.. _hosts.Keys]);
        await Applications.Hosts.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }
}

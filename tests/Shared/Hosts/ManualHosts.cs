using System.Collections.Concurrent;
using Microsoft.Extensions.Time.Testing;
using Veche.Hosting;

namespace Veche.Tests;

/// <summary>
/// What <see cref="Elections"/> and manual time are to a cluster of servers, for the hosts of one test: each has a clock that stands still, one is elected when
/// none leads, and their states are in the report of a hang.
/// </summary>
internal sealed class ManualHosts : IAsyncDisposable
{
    private readonly ConcurrentQueue<ReplicaHost> _hosts = [];
    private readonly Elections _elections;

    public ManualHosts() => _elections = new Elections(() => HoldsElections ? Majority() : []);

    /// <summary>When false, only the test has a member campaign.</summary>
    public bool HoldsElections { get; set; } = true;

    /// <summary>Moves one host's clock, and returns when the host has acted on that.</summary>
    public static async Task AdvanceAsync(IReplicaHost member, TimeSpan time)
    {
        var host = (ReplicaHost)member;
        ((FakeTimeProvider)host.Options.TimeProvider).Advance(time);

        // The first may be ended by a turn that had begun already.
        await TurnAsync(host);
        await TurnAsync(host);
    }

    /// <summary>Moves one host's clock a second at a time, for a deadline that may not have been set yet.</summary>
    public static Task AdvanceUntilAsync(IReplicaHost host, Func<bool> holds) => UntilAsync(async () =>
    {
        await AdvanceAsync(host, TimeSpan.FromSeconds(1));
        return holds();
    });

    /// <summary>The settings of a host that is one of these.</summary>
    public ReplicaHostOptions Include(ReplicaHostOptions options) =>
        options with { TimeProvider = new FakeTimeProvider(), HeartbeatIntervalMs = 50, LeaderStallMs = 0, StateCheckInterval = TimeSpan.Zero, Started = Add };

    /// <summary>Also stops the hosts that still run.</summary>
    public async ValueTask DisposeAsync()
    {
        await _elections.DisposeAsync();
        foreach (ReplicaHost host in _hosts)
        {
            await host.DisposeAsync();
        }
    }

    /// <summary>A host that stops itself takes no more turns.</summary>
    private static Task TurnAsync(ReplicaHost host)
    {
        Task turn = host.TakeTurnAsync();
        return UntilAsync(() => turn.IsCompleted || host.Failure is not null);
    }

    /// <summary>Those that run, without a smaller side of a partition.</summary>
    private IEnumerable<ReplicaHost> Majority()
    {
        ReplicaHost[] running = [.. _hosts.Where(static host => !host.IsStopped)];
        return running.Where(host => 2 * running.Count(other => other == host || host.Options.Hears?.Invoke(other.Id) != false) > running.Length);
    }

    private void Add(ReplicaHost host)
    {
        _hosts.Enqueue(host);
        TimeLimit.Report(() => $"member {host.Id}: {(host.IsStopped ? "stopped" : host.Failure?.Message ?? host.Status.ToString())}");
    }
}

using Microsoft.Extensions.Hosting;

namespace Veche.Embedding.Testing;

/// <summary>Options of a <see cref="ReplicaCluster{TStateMachine}"/>.</summary>
public sealed record ReplicaClusterOptions
{
    /// <summary>The initial number of members. Default 3; from 1 to 7.</summary>
    public int Members { get; init; } = 3;

    /// <summary>
    /// How long followers wait for a silent leader before they elect another; up to twice as long in all. Default 500 ms; from 100 ms to 10 s. On a busy
    /// machine, a short timeout causes elections that the test did not ask for.
    /// </summary>
    public TimeSpan ElectionTimeout { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// Entries between two snapshots. Default 20, at least 1: far fewer than in production, so that a member that restarts or falls behind loads a snapshot.
    /// </summary>
    public int SnapshotEntries { get; init; } = 20;

    /// <summary>
    /// Called for each start of a member, after <c>AddReplica</c>. Add the state machine's dependencies, leader jobs and logging here, or change
    /// <see cref="ReplicaSettings"/>. <c>Configuration["Replica:Id"]</c> is the member's id, and <c>Environment.ContentRootPath</c> is a temporary directory
    /// that survives its restarts. Default adds nothing.
    /// </summary>
    public Action<IHostApplicationBuilder> Configure { get; init; } = static _ => { };

    internal void Validate()
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(Members, 1, nameof(Members));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Members, 7, nameof(Members));
        ArgumentOutOfRangeException.ThrowIfLessThan(ElectionTimeout, TimeSpan.FromMilliseconds(100), nameof(ElectionTimeout));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(ElectionTimeout, TimeSpan.FromSeconds(10), nameof(ElectionTimeout));
        ArgumentOutOfRangeException.ThrowIfLessThan(SnapshotEntries, 1, nameof(SnapshotEntries));
        ArgumentNullException.ThrowIfNull(Configure, nameof(Configure));
    }
}

using Veche.Api.Replication;

namespace Veche.Store.Standby;

/// <summary>What a <see cref="StandbyDriver"/> gets from its host.</summary>
internal sealed record StandbyDriverOptions
{
    /// <summary>The term in which this member leads.</summary>
    public required long Term { get; init; }

    /// <summary>This cluster, with its members' client URLs as they are now.</summary>
    public required Func<RemoteCluster> Self { get; init; }

    /// <summary>A monotonic clock, in milliseconds.</summary>
    public required Func<long> NowMs { get; init; }

    /// <summary>Draws the id of a new epoch.</summary>
    public required Func<ulong> NewEpochId { get; init; }

    /// <summary>Told after each report from the source. Default: none.</summary>
    public Action<SourceContact>? Contacted { get; init; }

    /// <summary>A larger command is split into fragments. Default 1 MiB.</summary>
    public int MaxCommandBytes { get; init; } = 1 << 20;

    /// <summary>How many bytes of changes, or of a snapshot, go into one command. Default 768 KiB.</summary>
    public int BatchBytes { get; init; } = 768 << 10;

    /// <summary>How long the source waits for a change before it answers without one. Default 100 ms.</summary>
    public int FetchWaitMs { get; init; } = 100;

    /// <summary>How often all leases are compared, and how often a primary asks its standbys. Default 1,000 ms.</summary>
    public long PollIntervalMs { get; init; } = 1000;

    /// <summary>The pause after a failure. Default 250 ms.</summary>
    public long RetryMs { get; init; } = 250;
}

/// <summary>What a report says about the standby's lag.</summary>
/// <param name="Revision">The source's revision.</param>
/// <param name="AtMs">When the report was asked for, by <see cref="StandbyDriverOptions.NowMs"/>.</param>
/// <param name="AsOfMs">A state at that revision has everything that the primary had committed by then; null when that is not known.</param>
internal readonly record struct SourceContact(long Revision, long AtMs, long? AsOfMs);

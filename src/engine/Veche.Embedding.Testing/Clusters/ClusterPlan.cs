using Veche.Simulation;
using Veche.Simulation.Members;
using Veche.Simulation.Network;

namespace Veche.Embedding.Testing.Clusters;

/// <summary>What a seed decides before its cluster starts. Clusters differ widely, so that each kind of bug has some that suit it.</summary>
internal sealed class ClusterPlan(SimulationRandom random)
{
    public const int ElectionTimeoutMs = 100;

    public int Members { get; } = random.Pick([3, 3, 3, 5]);

    public int Clients { get; } = random.Between(2, 5);

    /// <summary>Mean pause between two commands of a client.</summary>
    public double ThinkMs { get; } = random.Pick([3, 20, 60]);

    /// <summary>Chance that a fault begins with a command.</summary>
    public double FaultChance { get; } = random.Pick([0.08, 0.15]);

    public NetworkPlan Network { get; } = new()
    {
        MinDelayUs = 500,
        MeanDelayUs = 750,
        Reorders = true,
        Loss = random.Pick([0, 0, 0.03]),
        Duplication = random.Pick([0, 0.05]),
    };

    /// <summary>Chance that a client does not get the result of a command that was applied.</summary>
    public double ReplyLoss { get; } = random.Pick([0.02, 0.1]);

    public MemberPlan Member { get; } = new()
    {
        ElectionTimeoutMs = ElectionTimeoutMs,
        HeartbeatIntervalMs = 20,
        RequestTimeoutMs = 400,
        SyncUs = 1000,
        SegmentBytes = 32 << 10,
        SnapshotEntries = random.Pick([4, 10, 25]),
        TrailingEntries = random.Pick([0, 0, 5]),
        MaxEntriesPerApply = random.Pick([1, 4, 1024]),
    };

    /// <summary>How much faster the clients' clocks run than the network's, so that timeouts of minutes and days expire in some clusters.</summary>
    public int ClockSpeed { get; } = random.Pick([1, 60, 3600, 500_000]);

    /// <summary>The resolution of the clients' clocks, in the network's time. A coarse one gives several commands the same time.</summary>
    public long ClockResolutionNs { get; } = random.Pick([1, 1, 1, 50_000_000]);

    /// <summary>The clients' clocks show their local time, as <see cref="DateTimeOffset.Now"/> does.</summary>
    public bool HasTimeZones { get; } = random.Pick([false, false, true]);
}

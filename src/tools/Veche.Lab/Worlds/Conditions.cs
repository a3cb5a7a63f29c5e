using Veche.Simulation.Network;

namespace Veche.Lab.Worlds;

/// <summary>How quick network and disks are while nothing is broken.</summary>
internal sealed record Conditions
{
    /// <summary>Machines of one data centre with good disks.</summary>
    public static readonly Conditions Ordinary = new();

    /// <summary>Delays of messages between machines.</summary>
    public NetworkPlan Network { get; init; } = new() { PathCapacity = int.MaxValue };

    /// <summary>Shortest sync of a disk, in microseconds.</summary>
    public long MinSyncUs { get; init; } = 500;

    /// <summary>Mean of what is added to it, exponentially distributed, in microseconds.</summary>
    public long MeanSyncUs { get; init; } = 500;

    /// <summary>What a message between two data centres takes in addition, one way, in nanoseconds.</summary>
    public long DistanceNs { get; init; }

    /// <summary>Every message and every sync takes the same time: for measuring what a write waits for.</summary>
    public static Conditions Fixed(long delayUs, long syncUs) =>
        new() { Network = new NetworkPlan { MinDelayUs = delayUs, MeanDelayUs = 0, PathCapacity = int.MaxValue }, MinSyncUs = syncUs, MeanSyncUs = 0 };
}

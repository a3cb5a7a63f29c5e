namespace Veche.Embedding.Testing.Clusters;

/// <summary>What a seed decides before its cluster starts. Clusters differ widely, so that each kind of bug has some that suit it.</summary>
internal sealed class ClusterPlan(Random random)
{
    public const int ElectionTimeoutMs = 100;
    public const int HeartbeatIntervalMs = 20;
    public const int RequestTimeoutMs = 400;

    public int Members { get; } = Pick(random, 3, 3, 3, 5);

    public int Clients { get; } = random.Next(2, 6);

    /// <summary>Mean pause between two commands of a client.</summary>
    public double ThinkMs { get; } = Pick(random, 3, 20, 60);

    /// <summary>Chance that a fault begins with a command.</summary>
    public double FaultChance { get; } = Pick(random, 0.08, 0.15);

    public double MessageLoss { get; } = Pick(random, 0, 0, 0.03);

    public double MessageDuplication { get; } = Pick(random, 0, 0.05);

    /// <summary>Chance that a client does not get the result of a command that was applied.</summary>
    public double ReplyLoss { get; } = Pick(random, 0.02, 0.1);

    public int SnapshotEntries { get; } = Pick(random, 4, 10, 25);

    public int TrailingEntries { get; } = Pick(random, 0, 0, 5);

    public int MaxEntriesPerApply { get; } = Pick(random, 1, 4, 1024);

    /// <summary>How much faster the clients' clocks run than the network's, so that timeouts of minutes and days expire in some clusters.</summary>
    public int ClockSpeed { get; } = Pick(random, 1, 60, 3600, 500_000);

    /// <summary>The resolution of the clients' clocks, in the network's time. A coarse one gives several commands the same time.</summary>
    public long ClockResolutionNs { get; } = Pick(random, 1, 1, 1, 50_000_000);

    /// <summary>The clients' clocks show their local time, as <see cref="DateTimeOffset.Now"/> does.</summary>
    public bool HasTimeZones { get; } = Pick(random, false, false, true);

    private static T Pick<T>(Random random, params T[] choices) => choices[random.Next(choices.Length)];
}

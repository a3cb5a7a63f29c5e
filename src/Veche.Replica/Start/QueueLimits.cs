namespace Veche.Replica.Start;

/// <summary>What commands may take on their way to the log and the peers, as shares of a member's heap.</summary>
/// <param name="HeapBytes">The memory that the heap may use: in a cgroup, three quarters of its limit.</param>
/// <param name="MaxCommandBytes">Each queue takes a few commands of this size.</param>
internal readonly record struct QueueLimits(long HeapBytes, int MaxCommandBytes)
{
    /// <summary>A command up to this size is bounded by count alone, so large ones cannot crowd it out.</summary>
    public const int SmallCommandBytes = 1 << 10;

    /// <summary>A longer queue only adds delay.</summary>
    private const long MaxQueueBytes = 64 << 20;

    public static QueueLimits Largest { get; } = new(long.MaxValue, 0);

    /// <summary>For the commands that were proposed at this member, until they are answered.</summary>
    public long ProposedBytes => Share(16);

    /// <summary>For the commands of all members that wait for the leader's log, and as much again for uncommitted entries.</summary>
    public long LeaderBytes => Math.Min(Share(6), MaxQueueBytes);

    /// <summary>For the entries that a follower has not acknowledged.</summary>
    public int InflightBytes => (int)Math.Clamp(HeapBytes / 64, 2 << 20, 8 << 20);

    /// <summary>A connection to a peer with more unsent bytes counts as stuck.</summary>
    public long UnsentBytes => Math.Min(2 * Share(12), MaxQueueBytes);

    private long Share(int parts) => Math.Max(HeapBytes / parts, 4L * MaxCommandBytes);
}

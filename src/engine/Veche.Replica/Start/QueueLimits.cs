namespace Veche.Replica.Start;

/// <summary>What commands may take on their way to the log and the peers, derived from a member's share for replication.</summary>
/// <param name="ShareBytes">That share.</param>
/// <param name="MaxCommandBytes">Each queue takes a few commands of this size.</param>
internal readonly record struct QueueLimits(long ShareBytes, int MaxCommandBytes)
{
    /// <summary>A command up to this size is bounded by count alone, so large ones cannot crowd it out.</summary>
    public const int SmallCommandBytes = 1 << 10;

    /// <summary>A longer queue only adds delay.</summary>
    private const long MaxQueueBytes = 64 << 20;

    public static QueueLimits Largest { get; } = new(ShareOf(long.MaxValue), 0);

    /// <summary>For the commands that were proposed at this member, until they are answered.</summary>
    public long ProposedBytes => AtLeastFourCommands(ShareBytes * 3 / 4);

    /// <summary>For the commands of all members that wait for the leader's log, and as much again for uncommitted entries.</summary>
    public long LeaderBytes => Math.Min(AtLeastFourCommands(2 * ShareBytes), MaxQueueBytes);

    /// <summary>For the entries that a follower has not acknowledged.</summary>
    public int InflightBytes => (int)Math.Clamp(ShareBytes / 16 * 3, 2 << 20, 8 << 20);

    /// <summary>A connection to a peer with more unsent bytes counts as stuck.</summary>
    public long UnsentBytes => Math.Min(2 * AtLeastFourCommands(ShareBytes), MaxQueueBytes);

    /// <summary>The usual share, of the memory that the heap may use.</summary>
    public static long ShareOf(long heapBytes) => heapBytes / 12;

    private long AtLeastFourCommands(long bytes) => Math.Max(bytes, 4L * MaxCommandBytes);
}

namespace Veche.Archive;

/// <summary>How long a member keeps entries that its archive lacks: until it would otherwise stop serving.</summary>
/// <param name="MinFreeBytes">What must stay free on the log's volume; null for a log in memory.</param>
/// <param name="HeapBytes">The most memory that the process may use.</param>
internal sealed record LogBacklog(long? MinFreeBytes, long HeapBytes)
{
    /// <summary>With less than so many times the room that a member needs to take writes, the log is not kept for the archive.</summary>
    public const int FreeFactor = 2;

    /// <summary>A log's index takes 16 bytes of memory for each entry, and a start 32 more. Both are in arrays that double as they grow.</summary>
    private const long HeapBytesPerEntry = 128;

    /// <summary>Those arrays cannot double beyond this.</summary>
    private const long MaxEntries = 1 << 29;

    /// <param name="entries">In the log.</param>
    /// <param name="logBytes">Their size.</param>
    /// <param name="freeBytes">On the log's volume; 0 before the member has looked.</param>
    public bool IsFull(long entries, long logBytes, long freeBytes) => entries > Math.Min(HeapBytes / HeapBytesPerEntry, MaxEntries)
        || (MinFreeBytes is null ? logBytes > HeapBytes / 4 : freeBytes > 0 && freeBytes < MinFreeBytes);
}

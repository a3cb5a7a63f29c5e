namespace Veche.Store.Engine;

/// <summary>Where a large batch keeps its writes when the volume is nearly full: in memory, then in the volume's reserve, and then it waits.</summary>
/// <param name="MaxMemoryBytes">So many bytes that should be in temporary files may stay in memory.</param>
/// <param name="Wait">Gets the number of attempts that have failed, and returns when the next is due. It throws to give up.</param>
internal sealed record SpillLimits(long MaxMemoryBytes, Action<int> Wait)
{
    /// <summary>Temporary files leave so much of the volume to the log, unless memory is used up.</summary>
    public const long AmpleFreeBytes = 192 << 20;

    /// <summary>They never leave less.</summary>
    public const long MinFreeBytes = 64 << 20;

    /// <summary>The memory for the batch that is being applied: three sevenths for its keys and events, and the rest for its writes.</summary>
    public long BatchBytes { get; init; } = 28 << 20;

    /// <summary>The memory for committed writes until they are flushed.</summary>
    public long UnflushedBytes { get; init; } = MaxMemoryBytes / 2;

    /// <summary>The memory for flushed writes that views still read.</summary>
    public long FlushedBytes { get; init; } = MaxMemoryBytes / 2;

    /// <summary>What the flush of a batch needs beside them.</summary>
    public static long FlushBytes(long batchBytes) => batchBytes / 4;

    /// <summary>A batch of so many bytes does not wait: memory and volume have room for it and for <see cref="FlushBytes"/>.</summary>
    public long MaxBatchBytes(long freeBytes) => Math.Max(MaxMemoryBytes, (MaxMemoryBytes + freeBytes - MinFreeBytes) / 5 * 4);
}

namespace Veche.Log;

/// <summary>What this process has written to the current segment. It decides whether later segments are filled with zeros first.</summary>
internal record struct SegmentTraffic(long Bytes, long Syncs)
{
    /// <summary>A sync into reserved blocks commits the file system's journal, which writes three blocks. For a larger sync the zeros cost more.</summary>
    private const long LargeSyncBytes = 12 << 10;

    public readonly bool IsOfLargeWrites => Bytes > Syncs * LargeSyncBytes;
}

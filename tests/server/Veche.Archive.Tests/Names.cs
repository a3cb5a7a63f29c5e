using Veche.Raft;

namespace Veche.Archive.Tests;

/// <summary>Names of objects, as writers give them.</summary>
internal static class Names
{
    public const string First = "00000000000a-0000000000000001";
    public const string Second = "0000000000ff-0000000000000002";

    /// <summary>Between the two.</summary>
    public const string OfClone = "000000000080_0000000000000003";

    public static ArchiveName Segment(long first, long last, long timeMs = 1000, string stretch = First, ulong writer = 1, long term = 1) =>
        new()
        {
            ClusterId = 7,
            Stretch = stretch,
            Kind = ArchiveKind.Segment,
            First = first,
            Last = new LogPosition(last, term),
            TimeMs = timeMs,
            Writer = writer
        };

    public static ArchiveName State(
        long index, long revision = 1, long timeMs = 1000, string stretch = First, int part = 0, bool isLast = true, ulong writer = 1) =>
        new()
        {
            ClusterId = 7,
            Stretch = stretch,
            Kind = isLast ? ArchiveKind.BaseEnd : ArchiveKind.BasePart,
            First = index,
            Last = new LogPosition(index, 1),
            Revision = revision,
            TimeMs = timeMs,
            Writer = writer,
            Part = part,
        };
}

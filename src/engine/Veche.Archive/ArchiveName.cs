using System.Globalization;
using Veche.Raft;

namespace Veche.Archive;

/// <summary>What an object of an archive holds.</summary>
internal enum ArchiveKind
{
    /// <summary>Entries of the log.</summary>
    Segment,

    /// <summary>A part of a whole state, with more to come.</summary>
    BasePart,

    /// <summary>The last part of a whole state. It is written last, so the state is whole when it is there.</summary>
    BaseEnd,
}

/// <summary>
/// The name of an object. It says what is needed to choose among objects without reading them, and who wrote it, so two writers never use the same name:
/// <c>CLUSTER/STRETCH/log-FIRST-LAST-TERM-TIME-WRITER</c> and <c>CLUSTER/STRETCH/base-INDEX-TERM-REVISION-TIME-WRITER-PART</c>, all numbers hexadecimal with
/// leading zeros; <c>STRETCH</c> is <c>TIME-WRITER</c> of its beginning, and the last part of a state has <c>e</c> behind its number, others <c>m</c>.
/// The stretch of an owner that may be a clone is <c>TIME_WRITER</c>.
/// </summary>
internal sealed record ArchiveName
{
    private const string SegmentPrefix = "log-";
    private const string BasePrefix = "base-";
    private const int LongDigits = 16;
    private const int TimeDigits = 12;
    private const int PartDigits = 6;

    /// <summary>Whose state and log it is.</summary>
    public required ulong ClusterId { get; init; }

    /// <summary>What was archived without a gap has the same stretch. Later ones are later in ordinal order.</summary>
    public required string Stretch { get; init; }

    /// <summary>What it is.</summary>
    public required ArchiveKind Kind { get; init; }

    /// <summary>Index of the first entry in it. Of a state: that of the last entry that made it.</summary>
    public required long First { get; init; }

    /// <summary>Position of the last entry in it.</summary>
    public required LogPosition Last { get; init; }

    /// <summary>Revision of a state; 0 for entries.</summary>
    public long Revision { get; init; }

    /// <summary>When the last entry was known to be applied, in milliseconds since 1970 by the clock of the writer.</summary>
    public required long TimeMs { get; init; }

    /// <summary>A number that the writer has drawn for its process.</summary>
    public required ulong Writer { get; init; }

    /// <summary>Number of a part of a state, from 0.</summary>
    public int Part { get; init; }

    /// <summary>A stretch that begins now.</summary>
    /// <param name="timeMs">Now.</param>
    /// <param name="writer">See <see cref="Writer"/>.</param>
    public static string NewStretch(long timeMs, ulong writer) => string.Create(CultureInfo.InvariantCulture, $"{timeMs:x12}-{writer:x16}");

    /// <summary>Marks a stretch as one of a possible clone. The mark is in every object's name, so no reader can miss it.</summary>
    internal static string Unconfirmed(string stretch) => stretch.Replace('-', '_');

    internal static bool IsUnconfirmed(string stretch) => stretch[TimeDigits] == '_';

    /// <summary>When a stretch began.</summary>
    internal static long BeganMs(string stretch) => long.Parse(stretch.AsSpan(0, TimeDigits), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);

    /// <summary>What the names of all objects of a cluster begin with.</summary>
    public static string ClusterPrefix(ulong clusterId) => string.Create(CultureInfo.InvariantCulture, $"{clusterId:x16}/");

    /// <summary>Sorts after a stretch's bases and its segments that begin before an index, and before its other segments.</summary>
    internal static string SegmentsFrom(ulong clusterId, string stretch, long index) =>
        string.Create(CultureInfo.InvariantCulture, $"{ClusterPrefix(clusterId)}{stretch}/{SegmentPrefix}{index:x16}");

    /// <inheritdoc/>
    public override string ToString()
    {
        string file = Kind == ArchiveKind.Segment
            ? string.Create(CultureInfo.InvariantCulture, $"{SegmentPrefix}{First:x16}-{Last.Index:x16}-{Last.Term:x16}-{TimeMs:x12}-{Writer:x16}")
            : string.Create(
                CultureInfo.InvariantCulture,
                $"{BasePrefix}{Last.Index:x16}-{Last.Term:x16}-{Revision:x16}-{TimeMs:x12}-{Writer:x16}-{Part:x6}{(Kind == ArchiveKind.BaseEnd ? 'e' : 'm')}");
        return ClusterPrefix(ClusterId) + Stretch + "/" + file;
    }

    /// <summary>Reads a name; null for that of something else, which an archive may lie beside.</summary>
    public static ArchiveName? Parse(string text)
    {
        string[] parts = text.Split('/');
        if (parts.Length != 3
            || !TryHex(parts[0], LongDigits, out long cluster)
            || parts[1].Length != TimeDigits + 1 + LongDigits
            || !TryHex(parts[1][..TimeDigits], TimeDigits, out _))
        {
            return null;
        }

        bool isSegment = parts[2].StartsWith(SegmentPrefix, StringComparison.Ordinal);
        if (!isSegment && !parts[2].StartsWith(BasePrefix, StringComparison.Ordinal))
        {
            return null;
        }

        string[] fields = parts[2].Split('-');
        bool isEnd = !isSegment && parts[2][^1] == 'e';
        long part = 0;
        if (fields.Length != (isSegment ? 6 : 7)
            || !TryHex(fields[1], LongDigits, out long one)
            || !TryHex(fields[2], LongDigits, out long two)
            || !TryHex(fields[3], LongDigits, out long three)
            || !TryHex(fields[4], TimeDigits, out long time)
            || !TryHex(fields[5], LongDigits, out long writer)
            || (!isSegment && (fields[6].Length != PartDigits + 1 || !(isEnd || fields[6][^1] == 'm') || !TryHex(fields[6][..^1], PartDigits, out part))))
        {
            return null;
        }

        var name = new ArchiveName
        {
            ClusterId = (ulong)cluster,
            Stretch = parts[1],
            Kind = isSegment ? ArchiveKind.Segment : isEnd ? ArchiveKind.BaseEnd : ArchiveKind.BasePart,
            First = one,
            Last = isSegment ? new LogPosition(two, three) : new LogPosition(one, two),
            Revision = isSegment ? 0 : three,
            TimeMs = time,
            Writer = (ulong)writer,
            Part = (int)part,
        };
        return name.First > 0 && name.Last.Index >= name.First && name.Last.Term >= 0 && name.Revision >= 0 ? name : null;
    }

    private static bool TryHex(string text, int digits, out long number)
    {
        number = 0;
        return text.Length == digits && long.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out number);
    }
}

using System.Runtime.InteropServices;
using Google.Protobuf;

namespace Veche.Store.Mvcc;

/// <summary>
/// How many keys the spans of the keyspace have. Readers divide and count the spans that they walk over, and the writer keeps the counts current. So a count
/// adds up spans, and a walk jumps over those whose keys are all deleted. Nothing is stored or read at a start. Safe to use from several threads.
/// </summary>
/// <remarks>
/// Invariant: no key of a span was created or deleted after its <c>ChangedAt</c>. The writer reports a change before readers can see it. So a count holds for
/// every revision from <c>ChangedAt</c> on, and only a reader of such a revision may set it.
/// </remarks>
/// <param name="firstRevision">The store's revision now.</param>
internal sealed class KeyCounts(long firstRevision)
{
    private const long Unknown = -1;
    private const int SpanOverheadBytes = 96;
    private const int MaxKeyBytes = 4 << 10;

    /// <summary>A walk looks so many spans ahead for an empty one.</summary>
    private const int MaxSpansAhead = 64;

    private readonly Lock _lock = new();

    /// <summary>In the order of keys. Each ends where the next starts.</summary>
    private readonly List<KeySpan> _spans = [new(ByteString.Empty, Unknown, firstRevision)];
    private long _bytes;

    /// <summary>A count ends a span after so many keys, deleted ones included. Default 512.</summary>
    public int KeysPerSpan { get; set; } = 512;

    /// <summary>So many deleted keys in a row get a span of their own. Default 64.</summary>
    public int MinDeletedKeys { get; set; } = 64;

    /// <summary>Beyond so much memory, neighbouring spans are joined. Default 4 MiB.</summary>
    public int MaxBytes { get; set; } = 4 << 20;

    /// <summary>A key is created (1) or deleted (-1) at a revision that no reader can see yet.</summary>
    public void Change(ReadOnlySpan<byte> key, int difference, long revision)
    {
        lock (_lock)
        {
            ref KeySpan span = ref CollectionsMarshal.AsSpan(_spans)[IndexOf(key)];
            span.ChangedAt = Math.Max(span.ChangedAt, revision);
            if (span.Count != Unknown)
            {
                span.Count += difference;
            }
        }
    }

    /// <summary>The first part of a range that may have keys at a revision; null when none has.</summary>
    public KeyRange? NextToWalk(KeyRange range, long revision)
    {
        lock (_lock)
        {
            Extent extent = ExtentOf(range);
            int first = extent.First;
            while (first <= extent.Last && _spans[first].CountAt(revision) == 0)
            {
                first++;
            }

            int last = first;
            while (last < Math.Min(extent.Last, first + MaxSpansAhead) && _spans[last + 1].CountAt(revision) != 0)
            {
                last++;
            }

            return first > extent.Last ? null : Part(range, extent, first, last);
        }
    }

    /// <summary>Adds up a range as far as its count is known, and returns the next part to count, which lies in one span. Null at the end.</summary>
    /// <param name="range">Not empty.</param>
    /// <param name="revision">The revision to count at.</param>
    /// <param name="count">Gets the known keys added.</param>
    /// <param name="isUnchanged">The part still has the keys that it had at the revision.</param>
    public KeyRange? NextToCount(KeyRange range, long revision, ref long count, out bool isUnchanged)
    {
        lock (_lock)
        {
            Extent extent = ExtentOf(range);
            for (int i = extent.First; i <= extent.Last; i++)
            {
                long known = _spans[i].CountAt(revision);
                if (known == Unknown || (known > 0 && !extent.Covers(i)))
                {
                    isUnchanged = _spans[i].ChangedAt <= revision;
                    return Part(range, extent, i, i);
                }

                count += known;
            }

            isUnchanged = false;
            return null;
        }
    }

    /// <summary>About how many keys a count of the past walks over: those of the spans within a range that have changed since a revision.</summary>
    public long KeysInChangedSpans(KeyRange range, long revision)
    {
        lock (_lock)
        {
            Extent extent = ExtentOf(range);
            long keys = 0;
            for (int i = extent.First; i <= extent.Last; i++)
            {
                keys += extent.Covers(i) && _spans[i].ChangedAt > revision ? KeysPerSpan : 0;
            }

            return keys;
        }
    }

    /// <summary>A part at the end of a range that has so many keys or more; all of it when none is known.</summary>
    public KeyRange Tail(KeyRange range, long revision, long keys)
    {
        lock (_lock)
        {
            Extent extent = ExtentOf(range);
            for (int i = extent.Last; i > extent.First; i--)
            {
                keys -= extent.Covers(i) ? Math.Max(0, _spans[i].CountAt(revision)) : 0;
                if (keys <= 0)
                {
                    return range.From(_spans[i].Start);
                }
            }

            return range;
        }
    }

    /// <summary>A reader has counted a range at a revision. Without <paramref name="maySplit"/>, only the spans that there are learn from it.</summary>
    public void Learn(KeyRange range, long revision, long count, bool maySplit)
    {
        if (range.IsEmpty)
        {
            return;
        }

        lock (_lock)
        {
            if (maySplit)
            {
                SplitAt(range.Key);
                SplitAt(range.End);
            }

            Extent extent = ExtentOf(range);
            for (int i = extent.First; i <= extent.Last; i++)
            {
                bool isItsCount = extent.Covers(i) && (count == 0 || extent.First == extent.Last);
                if (isItsCount && _spans[i].ChangedAt <= revision)
                {
                    _spans[i] = _spans[i] with { Count = count };
                }
            }

            if (_bytes > MaxBytes)
            {
                JoinPairs();
            }
        }
    }

    private void SplitAt(ByteString? key)
    {
        if (key is null || key.Length > MaxKeyBytes)
        {
            return;
        }

        int index = IndexOf(key.Span);
        KeySpan span = _spans[index];
        if (span.Start == key)
        {
            return;
        }

        span.Count = span.Count == 0 ? 0 : Unknown;
        _spans[index] = span;

        // A copy: the key may be a slice of a request.
        _spans.Insert(index + 1, span with { Start = ByteString.CopyFrom(key.Span) });
        _bytes += SpanOverheadBytes + key.Length;
    }

    private void JoinPairs()
    {
        int kept = 0;
        for (int i = 0; i < _spans.Count; i += 2)
        {
            KeySpan span = _spans[i];
            if (i + 1 < _spans.Count)
            {
                KeySpan next = _spans[i + 1];
                span.Count = span.Count == Unknown || next.Count == Unknown ? Unknown : span.Count + next.Count;
                span.ChangedAt = Math.Max(span.ChangedAt, next.ChangedAt);
                _bytes -= SpanOverheadBytes + next.Start.Length;
            }

            _spans[kept++] = span;
        }

        _spans.RemoveRange(kept, _spans.Count - kept);
    }

    private int IndexOf(ReadOnlySpan<byte> key)
    {
        int low = 0;
        for (int high = _spans.Count - 1; low < high;)
        {
            int middle = (low + high + 1) / 2;
            if (_spans[middle].Start.Span.SequenceCompareTo(key) <= 0)
            {
                low = middle;
            }
            else
            {
                high = middle - 1;
            }
        }

        return low;
    }

    private Extent ExtentOf(KeyRange range)
    {
        int first = IndexOf(range.Key.Span);
        bool coversFirst = _spans[first].Start == range.Key;
        if (range.End is not { } end)
        {
            return new Extent(first, _spans.Count - 1, coversFirst, ReachesEnd: true);
        }

        int last = IndexOf(end.Span);
        bool endsAtStart = _spans[last].Start == end;
        return new Extent(first, endsAtStart ? last - 1 : last, coversFirst, endsAtStart);
    }

    private KeyRange Part(KeyRange range, Extent extent, int first, int last) =>
        KeyRange.Between(first == extent.First ? range.Key : _spans[first].Start, last == extent.Last ? range.End : _spans[last + 1].Start);

    private record struct KeySpan(ByteString Start, long Count, long ChangedAt)
    {
        public readonly long CountAt(long revision) => ChangedAt <= revision ? Count : Unknown;
    }

    /// <summary>The spans that a range meets, and whether it reaches the start of the first and the end of the last.</summary>
    private readonly record struct Extent(int First, int Last, bool ReachesStart, bool ReachesEnd)
    {
        public bool Covers(int span) => (span > First || ReachesStart) && (span < Last || ReachesEnd);
    }
}

using Google.Protobuf;

namespace Veche.Store;

/// <summary>
/// A set of keys and ranges of keys, to find out whether two parts of a request have one in common. It is kept as sorted lists, of which no two are about as long as each other:
/// so a set that is put into a larger one, and that into a larger one again, is sorted out a few times only, however often that goes on.
/// </summary>
internal sealed class KeySpans
{
    private readonly List<List<Span>> _lists = [];

    private int Count => _lists.Sum(static list => list.Count);

    /// <summary>Adds spans, in any order. False when some of them had keys in common with each other; they are added all the same.</summary>
    public bool Add(List<Span> spans)
    {
        spans.Sort(static (left, right) => Compare(left.Start, right.Start));
        List<Span> apart = new(spans.Count);
        spans.ForEach(span => Append(apart, span));
        Insert(apart);
        return apart.Count == spans.Count;
    }

    public void UnionWith(KeySpans other) => other._lists.ForEach(Insert);

    public bool Overlaps(KeySpans other) =>
        Count > other.Count ? other.Overlaps(this) : _lists.Exists(list => list.Exists(span => other._lists.Exists(sorted => Overlaps(sorted, span))));

    private void Insert(List<Span> list)
    {
        while (list.Count > 0 && _lists.FindIndex(other => int.Log2(other.Count) == int.Log2(list.Count)) is >= 0 and int alike)
        {
            list = Merge(_lists[alike], list);
            _lists.RemoveAt(alike);
        }

        if (list.Count > 0)
        {
            _lists.Add(list);
        }
    }

    private static List<Span> Merge(List<Span> left, List<Span> right)
    {
        List<Span> merged = new(left.Count + right.Count);
        int i = 0;
        int j = 0;
        while (i < left.Count || j < right.Count)
        {
            bool isLeftNext = j == right.Count || (i < left.Count && Compare(left[i].Start, right[j].Start) <= 0);
            Append(merged, isLeftNext ? left[i++] : right[j++]);
        }

        return merged;
    }

    /// <summary>Adds a span that begins at or after the last one; as one with it when they have keys in common.</summary>
    private static void Append(List<Span> sorted, Span next)
    {
        if (sorted.Count > 0 && sorted[^1].EndsAfter(next.Start))
        {
            bool isLonger = sorted[^1].End is { } end && next.EndsAfter(end);
            sorted[^1] = isLonger ? sorted[^1] with { End = next.End } : sorted[^1];
        }
        else
        {
            sorted.Add(next);
        }
    }

    /// <summary>Looks at the first that does not end before the span begins: the others lie further behind.</summary>
    private static bool Overlaps(List<Span> sorted, Span span)
    {
        int low = 0;
        int high = sorted.Count;
        while (low < high)
        {
            int middle = (low + high) / 2;
            (low, high) = sorted[middle].EndsAfter(span.Start) ? (low, middle) : (middle + 1, high);
        }

        return low < sorted.Count && span.EndsAfter(sorted[low].Start);
    }

    private static int Compare(ByteString left, ByteString right) => left.Span.SequenceCompareTo(right.Span);

    /// <summary>Keys from one on.</summary>
    /// <param name="Start">The first.</param>
    /// <param name="End">The first that is not among them any more; null when all that follow are.</param>
    public readonly record struct Span(ByteString Start, ByteString? End)
    {
        /// <summary>One key: the next one that there can be has a zero byte more.</summary>
        public static Span Of(ByteString key)
        {
            byte[] next = new byte[key.Length + 1];
            key.Span.CopyTo(next);
            return new Span(key, UnsafeByteOperations.UnsafeWrap(next));
        }

        /// <summary>True when it has a key at or after this one.</summary>
        public bool EndsAfter(ByteString key) => End is null || Compare(End, key) > 0;
    }
}

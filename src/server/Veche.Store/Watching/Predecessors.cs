using Veche.Store.Engine;
using Veche.Store.Mvcc;

namespace Veche.Store.Watching;

/// <summary>The version that each of a run of changes has replaced. One forward pass over the index finds them all. Immutable.</summary>
internal sealed class Predecessors(Revision[] changes, IndexedVersion[] replaced)
{
    public const int MaxChanges = 8192;

    private const int MaxKeyBytes = 512 << 10;
    private const int MaxSteps = 64 << 10;
    private const int CachedSpeedup = 8;

    public int Count => changes.Length;

    /// <summary>For the changes of a range from one on, which is after the last compaction. It ends early where the range has few of the changes.</summary>
    public static Predecessors Find(IEngineView view, KeyRange range, Revision from, int maxChanges)
    {
        List<Change> found = ReadAhead(view, range, from, maxChanges);
        Revision[] changes = [.. found.Select(static change => change.At)];
        var replaced = new IndexedVersion[found.Count];
        found.Sort();
        using IEngineIterator index = IndexWalk.Open(view, range);
        var cursor = new IndexCursor(index);
        Change? last = null;

        // What the key was before the revision of the last change: the default for nothing, and null until that is needed.
        IndexedVersion? before = null;
        foreach (Change change in found)
        {
            if (last is null || !KeyLayout.IsSameUserKey(last.Bound, change.Bound))
            {
                before = null;
            }
            else if (last.At.Main < change.At.Main)
            {
                before = last.Length == 0 ? default : new IndexedVersion(last.At, last.Length);
            }

            if (change.CreateRevision != change.At.Main)
            {
                replaced[change.Number] = before ??= cursor.Before(change.Bound, change.CreateRevision, change.Version) ?? default;
            }

            last = change;
        }

        return new Predecessors(changes, replaced);
    }

    /// <summary>The default when the change has replaced nothing; null when it is not one of these.</summary>
    public IndexedVersion? Of(Revision change) => changes.AsSpan().BinarySearch(change) is >= 0 and int number ? replaced[number] : null;

    private static List<Change> ReadAhead(IEngineView view, KeyRange range, Revision from, int maxChanges)
    {
        List<Change> found = [];
        byte[] room = [];
        long keyBytes = 0, steps = 0, extraSteps = 0, passed = 0;
        MvccReader.ForEachChange(view, from, long.MaxValue, (at, isDeletion, keyValue) =>
        {
            var fields = new KeyValueFields(keyValue);
            if (range.Contains(fields.Key))
            {
                room = room.Length < KeyLayout.MaxIndexLength(fields.Key.Length) ? new byte[KeyLayout.MaxIndexLength(fields.Key.Length)] : room;
                byte[] bound = KeyLayout.WriteIndex(room, fields.Key, new Revision(at.Main - 1, long.MaxValue)).ToArray();
                found.Add(new Change(bound, found.Count, at, isDeletion ? 0 : keyValue.Length, fields.CreateRevision, fields.Version));
                (keyBytes, passed) = (keyBytes + bound.Length, 0);
            }

            // The watch reads its own changes anyway, and then finds them in the block cache.
            steps += MvccReader.StepsOf(keyValue);
            extraSteps += MvccReader.StepsOf(keyValue) / (passed == 0 ? CachedSpeedup : 1);

            // A long run of other keys suggests that the range has no more changes.
            bool hasEnded = ++passed > found.Count + (2 * IndexCursor.StepsPerSeek);
            return !hasEnded && found.Count < maxChanges && keyBytes < MaxKeyBytes
                && steps < MaxSteps && extraSteps < (found.Count + 2) * IndexCursor.StepsPerSeek;
        });
        return found;
    }

    /// <summary>In the order of the index. The bound is the Index key of the moment before its revision. A deletion has no length.</summary>
    private sealed record Change(byte[] Bound, int Number, Revision At, int Length, long CreateRevision, long Version) : IComparable<Change>
    {
        public int CompareTo(Change? other) => Bound.AsSpan().SequenceCompareTo(other!.Bound) is not 0 and int order ? order : Number - other.Number;
    }
}

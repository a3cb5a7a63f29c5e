using Google.Protobuf;
using Veche.Store.Engine;

namespace Veche.Store.Mvcc;

/// <summary>Which version of each key was the newest at a revision, from the index alone.</summary>
internal static class IndexWalk
{
    /// <summary>Neighbours of a key with many later versions mostly have many too. So many of them are jumped over without trying steps.</summary>
    private const int MaxJumpsAtOnce = 16;

    /// <summary>Gets a key, whose bytes are only valid during the call, its version, and whether that is its last. Answers whether it wants the next.</summary>
    public delegate bool Visitor(ReadOnlySpan<byte> key, IndexedVersion version, bool isCurrent);

    /// <summary>Calls for each key of a range that was there at a revision, in order of keys, with where in the history it is, until it answers false.</summary>
    /// <returns>False when the visitor has ended the walk.</returns>
    public static bool ForEachAt(IEngineView view, KeyRange range, long revision, Visitor visit) => ForEachAt(view, range, revision, visit, new WalkCost());

    /// <summary>The same, until the keys that have several versions have cost too much.</summary>
    public static bool ForEachAt(IEngineView view, KeyRange range, long revision, Visitor visit, WalkCost cost)
    {
        using IEngineIterator iterator = Open(view, range);
        byte[] group = new byte[KeyLayout.MaxIndexLength(range.Key.Length)];
        byte[] key = new byte[group.Length];
        int prefix = KeyLayout.WriteIndexPrefix(group, range.Key.Span);
        int jumpsAtOnce = 0;

        // Without the end mark, so that the first key at or after this one is found.
        iterator.Seek(group.AsSpan(0, prefix - 2));
        while (iterator.IsValid && iterator.Key[0] == KeyLayout.Index)
        {
            ReadOnlySpan<byte> first = iterator.Key;
            if (group.Length < first.Length)
            {
                group = new byte[2 * first.Length];
                key = new byte[group.Length];
            }

            first.CopyTo(group);
            ReadOnlySpan<byte> userKey = key.AsSpan(0, KeyLayout.ReadIndexUserKey(first, key));
            if (!range.IsBeforeEnd(userKey))
            {
                break;
            }

            if (cost.Steps > cost.MaxSteps)
            {
                cost.Rest = range.From(ByteString.CopyFrom(userKey));
                break;
            }

            IndexedVersion? found = NewestOfGroup(iterator, group.AsSpan(0, first.Length), revision, ref jumpsAtOnce, cost, out bool hasLater);
            if (found is { } newest && !visit(userKey, newest, isCurrent: !hasLater))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>An iterator for the versions of a range that is not empty.</summary>
    public static IEngineIterator Open(IEngineView view, KeyRange range) => view.OpenIterator(Bound(range.Key), Bound(range.End));

    /// <summary>What lies between the versions of all smaller keys and those of this one; for null, the end of the index.</summary>
    public static byte[] Bound(ByteString? key)
    {
        if (key is null)
        {
            return [KeyLayout.Index + 1];
        }

        byte[] prefix = new byte[KeyLayout.MaxIndexLength(key.Length)];
        return prefix[..(KeyLayout.WriteIndexPrefix(prefix, key.Span) - 2)];
    }

    /// <summary>What History takes for the version at which a walk over the index stands. Only in stores of the first days is History read for it.</summary>
    public static long HistoryBytesOf(IEngineIterator index, IEngineView view, Span<byte> room)
    {
        ReadOnlySpan<byte> key = KeyLayout.WriteHistory(room, KeyLayout.ReadIndexRevision(index.Key), tombstone: index.Value[0] != 0);
        return key.Length + (KeyLayout.ReadIndexedLength(index.Value) ?? view.Get(key)?.Length ?? 0);
    }

    /// <summary>The newest version of the key that the walk has reached, unless it is none or a tombstone. Leaves the walk at the next key.</summary>
    private static IndexedVersion? NewestOfGroup(
        IEngineIterator iterator, Span<byte> group, long revision, ref int jumpsAtOnce, WalkCost cost, out bool hasLater)
    {
        IndexedVersion? newest = null;
        hasLater = false;
        for (int steps = 0; IsIn(iterator, group); steps++)
        {
            if (steps == IndexCursor.StepsPerSeek)
            {
                cost.Steps += (hasLater ? 1 : 3) * IndexCursor.StepsPerSeek;
                if (!hasLater)
                {
                    iterator.SeekForPrevious(KeyLayout.WithRevision(group, new Revision(revision, long.MaxValue)));
                    newest = IndexedVersion.Of(iterator);
                    iterator.Seek(KeyLayout.WithRevision(group, new Revision(revision, long.MaxValue)));
                    hasLater = IsIn(iterator, group);
                }

                if (hasLater)
                {
                    jumpsAtOnce = MaxJumpsAtOnce;
                    iterator.Seek(KeyLayout.WithRevision(group, new Revision(-1, -1)));
                }

                break;
            }

            hasLater = KeyLayout.ReadIndexRevision(iterator.Key).Main > revision;
            if (!hasLater)
            {
                newest = IndexedVersion.Of(iterator);
            }
            else if (jumpsAtOnce > 0)
            {
                jumpsAtOnce--;
                cost.Steps += IndexCursor.StepsPerSeek;
                iterator.Seek(KeyLayout.WithRevision(group, new Revision(-1, -1)));
                break;
            }

            cost.Steps += Math.Sign(steps);
            iterator.Next();
        }

        return newest;
    }

    private static bool IsIn(IEngineIterator iterator, ReadOnlySpan<byte> group) => iterator.IsValid && KeyLayout.IsSameUserKey(iterator.Key, group);
}

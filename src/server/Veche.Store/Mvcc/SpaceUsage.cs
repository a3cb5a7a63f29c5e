using Google.Protobuf;
using Veche.Api.Members;
using Veche.Store.Engine;

namespace Veche.Store.Mvcc;

/// <summary>Sums the versions of each group of keys, from the index alone. Memory does not grow with the keys: those of a group are neighbours.</summary>
internal static class SpaceUsage
{
    private const int DefaultLimit = 20;
    private const int MaxLimit = 1000;

    public static UsageReply Measure(IEngineView view, UsageRequest request, CancellationToken cancellationToken)
    {
        int limit = request.Limit <= 0 ? DefaultLimit : Math.Min(request.Limit, MaxLimit);
        var largest = new PriorityQueue<PrefixUsage, long>();
        var total = new PrefixUsage { Prefix = request.Prefix };
        foreach (PrefixUsage group in Groups(view, request, cancellationToken))
        {
            Add(total, group.Keys, group.CurrentBytes, group.HistoryBytes);
            largest.Enqueue(group, SizeOf(group));
            if (largest.Count > limit)
            {
                largest.Dequeue();
            }
        }

        IEnumerable<PrefixUsage> listed = largest.UnorderedItems.Select(static item => item.Element);
        return new UsageReply { Total = total, Largest = { listed.OrderByDescending(SizeOf).ThenBy(static group => group.Prefix, KeyComparer.Instance) } };
    }

    private static IEnumerable<PrefixUsage> Groups(IEngineView view, UsageRequest request, CancellationToken cancellationToken)
    {
        byte[] start = new byte[KeyLayout.MaxIndexLength(request.Prefix.Length)];

        // Without the end mark, so that longer keys begin with it.
        start = start[..(KeyLayout.WriteIndexPrefix(start, request.Prefix.Span) - 2)];
        byte[] room = new byte[KeyLayout.MaxHistoryLength];
        PrefixUsage? group = null;
        using IEngineIterator iterator = view.OpenIterator();
        for (iterator.Seek(start); iterator.IsValid && iterator.Key.StartsWith(start);)
        {
            cancellationToken.ThrowIfCancellationRequested();
            byte[] first = iterator.Key.ToArray();
            (long all, long current) = (0, 0);
            for (; iterator.IsValid && KeyLayout.IsSameUserKey(first, iterator.Key); iterator.Next())
            {
                long bytes = IndexWalk.HistoryBytesOf(iterator, view, room);
                (all, current) = (all + bytes, iterator.Value[0] == 0 ? bytes : 0);
            }

            ByteString prefix = GroupOf(first, request);
            if (group is not null && group.Prefix != prefix)
            {
                yield return group;
                group = null;
            }

            // The empty key only marks skipped revisions.
            Add(group ??= new PrefixUsage { Prefix = prefix }, current > 0 && !prefix.IsEmpty ? 1 : 0, current, all - current);
        }

        if (group is not null)
        {
            yield return group;
        }
    }

    private static ByteString GroupOf(byte[] indexKey, UsageRequest request)
    {
        byte[] room = new byte[indexKey.Length];
        ReadOnlySpan<byte> key = room.AsSpan(0, KeyLayout.ReadIndexUserKey(indexKey, room));
        int end = Math.Min(key.Length, Math.Max(1, request.Prefix.Length));
        for (int level = 0; level < Math.Max(1, request.Depth) && end < key.Length; level++)
        {
            end = key[end..].IndexOf((byte)'/') is >= 0 and int slash ? end + slash + 1 : key.Length;
        }

        return ByteString.CopyFrom(key[..end]);
    }

    private static long SizeOf(PrefixUsage group) => group.CurrentBytes + group.HistoryBytes;

    private static void Add(PrefixUsage to, long keys, long current, long history) =>
        (to.Keys, to.CurrentBytes, to.HistoryBytes) = (to.Keys + keys, to.CurrentBytes + current, to.HistoryBytes + history);
}

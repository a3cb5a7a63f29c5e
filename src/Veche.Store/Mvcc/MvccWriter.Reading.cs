using Google.Protobuf;
using Veche.Api;
using Veche.Store.Engine;

namespace Veche.Store.Mvcc;

/// <summary>The state in the middle of a batch: what is committed, and over it what the batch has changed.</summary>
internal sealed partial class MvccWriter
{
    /// <summary>The committed key-value that this batch read last: a transaction compares a key, and then puts it.</summary>
    private (ByteString? Key, KeyValue? Found) _lastRead;

    private IEngineView View => _view ??= engine.OpenWriterView();

    public KeyValue? Current(ByteString key)
    {
        if (_changed.TryGetValue(key, out KeyValue? found))
        {
            return found;
        }

        if (ReferenceEquals(key, _lastRead.Key))
        {
            return _lastRead.Found;
        }

        if (!recent.TryGet(key.Span, out found) && engine.Get(KeyLayout.WriteCurrent(KeyRoom(KeyLayout.CurrentLength(key.Length)), key.Span)) is { } stored)
        {
            found = UsualMessages.ParseKeyValue(stored);
        }

        _lastRead = (key, found);
        return found;
    }

    public void ForEachCurrent(KeyRange range, Func<KeyValue, bool> visit)
    {
        if (range.IsSingle)
        {
            if (Current(range.Key) is { } single)
            {
                visit(single);
            }

            return;
        }

        if (_changed.Count > 0)
        {
            foreach (KeyValue kv in Merge(range))
            {
                if (!visit(kv))
                {
                    return;
                }
            }

            return;
        }

        using IEngineIterator iterator = View.OpenIterator();
        for (MvccReader.SeekCurrent(iterator, range); MvccReader.IsAtCurrent(iterator, range); iterator.Next())
        {
            if (Decode(iterator) is { } kv && !visit(kv))
            {
                return;
            }
        }
    }

    public long CountCurrent(KeyRange range)
    {
        if (_changed.Count == 0)
        {
            return MvccReader.CountCurrent(View, range);
        }

        return Merge(range).Count;
    }

    /// <summary>The past is all committed: a batch is cut before a transaction that asks for it.</summary>
    public void ForEachAt(KeyRange range, long revision, Func<KeyValue, bool> visit) =>
        new CommittedKeyValues(View, _mainRevision, CompactRevision).ForEachAt(range, revision, visit);

    public long CountAt(KeyRange range, long revision) =>
        new CommittedKeyValues(View, _mainRevision, CompactRevision).CountAt(range, revision);

    public bool HasLease(long id) => leases.Find(id) is not null;

    /// <summary>What the engine has, as it is now, and what the batch has added.</summary>
    private List<KeyValue> Merge(KeyRange range)
    {
        List<KeyValue> merged = [];
        using (IEngineIterator iterator = View.OpenIterator())
        {
            for (MvccReader.SeekCurrent(iterator, range); MvccReader.IsAtCurrent(iterator, range); iterator.Next())
            {
                if (Decode(iterator) is { } kv)
                {
                    merged.Add(kv);
                }
            }
        }

        foreach ((ByteString key, KeyValue? now) in _changed)
        {
            if (now is not null && range.Contains(key.Span))
            {
                merged.Add(now);
            }
        }

        merged.Sort(static (left, right) => left.Key.Span.SequenceCompareTo(right.Key.Span));

        // A key that the engine has and the batch has changed is there twice.
        int kept = 0;
        for (int i = 0; i < merged.Count; i++)
        {
            if (kept == 0 || !ReferenceEquals(merged[kept - 1], merged[i]))
            {
                merged[kept++] = merged[i];
            }
        }

        merged.RemoveRange(kept, merged.Count - kept);
        return merged;
    }

    /// <summary>The key-value that a walk has reached; null when the batch has deleted it.</summary>
    private KeyValue? Decode(IEngineIterator iterator) =>
        _changed.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(iterator.Key[1..], out KeyValue? found)
            ? found
            : KeyValue.Parser.ParseFrom(iterator.Value);
}

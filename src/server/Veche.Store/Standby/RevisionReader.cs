using Google.Protobuf;
using Veche.Api;
using Veche.Api.Replication;
using Veche.Store.Engine;
using Veche.Store.Mvcc;

namespace Veche.Store.Standby;

/// <summary>
/// Reads the revisions after one for a standby. The history has a record for each deleted key, and there may be millions. So in a large revision, deletions
/// that emptied a range or a lease are found by a walk over the revision before it, and become one <see cref="DeletedRange"/>.
/// </summary>
/// <param name="view">Has all of the history from <paramref name="after"/> on.</param>
/// <param name="after">The standby's revision.</param>
/// <param name="maxPlainEvents">After so many events of a revision, its deletions become ranges.</param>
internal sealed class RevisionReader(IEngineView view, long after, int maxPlainEvents) : IDisposable
{
    private readonly IEngineIterator _history = view.OpenIterator();
    private long _revision = after;
    private long _bytes;

    private bool IsInRevision => _history.IsValid && _history.Key[0] == KeyLayout.History && Revision.Read(_history.Key[1..], out _).Main == _revision;

    private bool IsAtDeletion => IsInRevision && _history.Key.Length == KeyLayout.MaxHistoryLength;

    /// <summary>Whole revisions, at least one, up to the first gap or until so many bytes of history are read. To be called once.</summary>
    /// <exception cref="StoreException">The first revision takes more memory than <paramref name="maxMemoryBytes"/>.</exception>
    public List<RevisionChange> Read(long last, long maxBytes, long maxMemoryBytes)
    {
        List<RevisionChange> revisions = [];
        var budget = new AnswerBudget(maxMemoryBytes);
        _history.Seek(KeyLayout.WriteHistory(stackalloc byte[KeyLayout.MaxHistoryLength], new Revision(++_revision, 0), tombstone: false));
        for (; _revision <= last && IsInRevision && (revisions.Count == 0 || _bytes < maxBytes); _revision++)
        {
            RevisionChange change = ReadRevision(budget);
            if (budget.IsExceeded)
            {
                return revisions.Count > 0 ? revisions : throw new StoreException(StandbyErrors.RevisionTooLarge(_revision, maxMemoryBytes));
            }

            revisions.Add(change);
        }

        return revisions;
    }

    public void Dispose() => _history.Dispose();

    private RevisionChange ReadRevision(AnswerBudget budget)
    {
        var change = new RevisionChange();
        HashSet<ByteString>? named = null;
        while (IsInRevision && budget.TryTake(_history.Value.Length))
        {
            KeyValue kv = KeyValue.Parser.ParseFrom(_history.Value);
            if (IsAtDeletion && change.Events.Count >= maxPlainEvents)
            {
                named ??= new HashSet<ByteString>(change.Events.Select(static told => told.Kv.Key), KeyComparer.Instance);
                if (!named.Contains(kv.Key) && MvccReader.RecordAt(view, kv.Key.Span, _revision - 1) is { } deleted)
                {
                    DeletedRange range = ReadLongestRange(kv.Key, new KeyValueFields(deleted).Lease, named);
                    range.Position = change.Events.Count;
                    change.DeletedRanges.Add(range);
                    continue;
                }
            }

            named?.Add(kv.Key);
            change.Events.Add(new Event { Type = IsAtDeletion ? Event.Types.EventType.Delete : Event.Types.EventType.Put, Kv = kv });
            Next();
        }

        return change;
    }

    /// <summary>The history does not say whether a range was deleted or a lease revoked, so both are tried.</summary>
    private DeletedRange ReadLongestRange(ByteString first, long lease, HashSet<ByteString> named)
    {
        byte[] start = _history.Key.ToArray();
        DeletedRange ofAll = ReadRange(first, lease: 0, named);
        if (lease == 0 || !IsAtDeletion)
        {
            return ofAll;
        }

        byte[] end = _history.Key.ToArray();
        _history.Seek(start);
        DeletedRange ofLease = ReadRange(first, lease, named);
        if (ofLease.RangeEnd.Span.SequenceCompareTo(ofAll.RangeEnd.Span) > 0)
        {
            return ofLease;
        }

        _history.Seek(end);
        return ofAll;
    }

    /// <summary>Takes deletions for as long as each is of the next key that there was, and no event has named that key.</summary>
    private DeletedRange ReadRange(ByteString first, long lease, HashSet<ByteString> named)
    {
        var range = new DeletedRange { Key = first, Lease = lease };
        bool Take(ReadOnlySpan<byte> key, bool belongs)
        {
            int order = key.SequenceCompareTo(new KeyValueFields(_history.Value).Key);
            if (!belongs)
            {
                return order < 0;
            }

            if (order != 0 || named.GetAlternateLookup<ReadOnlySpan<byte>>().Contains(key))
            {
                return false;
            }

            range.RangeEnd = KeyRange.After(key);
            range.Fingerprint = Fingerprint.AddDeletion(range.Fingerprint, key);
            Next();
            return IsAtDeletion;
        }

        KeyRange rest = KeyRange.All.From(first);
        if (lease == 0)
        {
            IndexWalk.ForEachAt(view, rest, _revision - 1, (key, _, _) => Take(key, belongs: true));
        }
        else
        {
            MvccReader.ForEachRecordAt(view, rest, _revision - 1, record =>
            {
                var fields = new KeyValueFields(record);
                return Take(fields.Key, fields.Lease == lease);
            });
        }

        return range;
    }

    private void Next()
    {
        _bytes += _history.Value.Length;
        _history.Next();
    }
}

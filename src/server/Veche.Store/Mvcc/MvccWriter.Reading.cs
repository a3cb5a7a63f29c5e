using Google.Protobuf;
using Veche.Api;
using Veche.Store.Engine;

namespace Veche.Store.Mvcc;

/// <summary>The state in the middle of a batch: what is committed, and over it what the batch has changed.</summary>
internal sealed partial class MvccWriter
{
    /// <summary>The committed key-value that this batch read last: a transaction compares a key, and then puts it.</summary>
    private (ByteString? Key, CurrentRecord Found) _lastRead;
    private CommittedKeyValues? _stored;

    private IEngineView View => _view ??= engine.OpenWriterView();

    private CommittedKeyValues Stored => _stored ??= new CommittedKeyValues(View, _committedRevision, CompactRevision, caches.Keys);

    public KeyValue? Current(ByteString key, bool withValue) => Read(Find(key), withValue);

    /// <remarks>The visitor may delete the key that it is given. The past is all committed: a batch is cut before a transaction that asks for it.</remarks>
    public void ForEach(KeyRange range, long revision, MvccReader.RecordVisitor visit)
    {
        if (revision != Revision)
        {
            Stored.ForEach(range, revision, visit);
            return;
        }

        Queue<ByteString> put = _changed.PutKeys(range);
        bool mayBeHidden = _changed.MayHide(range);
        bool wantsMore = true;
        void VisitPut() => wantsMore = visit(Find(put.Dequeue()).Kv!.ToByteArray());
        Stored.ForEach(range, _committedRevision, record =>
        {
            var fields = new KeyValueFields(record);
            while (wantsMore && put.TryPeek(out ByteString? key) && key.Span.SequenceCompareTo(fields.Key) <= 0)
            {
                VisitPut();
            }

            bool isOutdated = _changed.Has(fields.Key) || (mayBeHidden && _changed.Hides(fields.Key, fields.Lease));
            wantsMore = wantsMore && (isOutdated || visit(record));
            return wantsMore;
        });
        while (wantsMore && put.Count > 0)
        {
            VisitPut();
        }
    }

    public long Count(KeyRange range, long revision)
    {
        if (revision != Revision)
        {
            return Stored.Count(range, revision);
        }

        if (!_changed.MayHide(range))
        {
            return Stored.Count(range, _committedRevision) + _changed.AddedKeys(range);
        }

        long count = 0;
        ForEach(range, revision, _ =>
        {
            count++;
            return true;
        });
        return count;
    }

    /// <remarks>The counts have the batch's changes already.</remarks>
    public KeyRange Tail(KeyRange range, long revision, long keys) => caches.Keys.Tail(range, revision, keys);

    public ReadOnlySpan<byte> Resolve(ReadOnlySpan<byte> record) => Stored.Resolve(record);

    public bool HasLease(long id) => leases.Find(id) is not null;

    private KeyValue? Read(CurrentRecord found, bool withValue) => withValue && found.Reference is not null ? found.Resolve(engine) : found.Kv;

    private CurrentRecord Find(ByteString key)
    {
        if (!_changed.TryGet(key, out BatchChanges.Change change))
        {
            CurrentRecord committed = FindCommitted(key);
            return committed.Kv is { } kv && _changed.Hides(key.Span, kv.Lease) ? default : committed;
        }

        return new CurrentRecord(change.KeepsValue ? new KeyValue(change.Now) { Value = Read(FindCommitted(key), withValue: true)!.Value } : change.Now);
    }

    private CurrentRecord FindCommitted(ByteString key)
    {
        if (ReferenceEquals(key, _lastRead.Key))
        {
            return _lastRead.Found;
        }

        CurrentRecord found = !recent.TryGet(key.Span, out CurrentRecord known)
            && engine.Get(KeyLayout.WriteCurrent(KeyRoom(KeyLayout.CurrentLength(key.Length)), key.Span)) is { } stored
            ? CurrentRecord.Read(stored)
            : known;
        _lastRead = (key, found);
        return found;
    }
}

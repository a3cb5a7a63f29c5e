using Google.Protobuf;
using Veche.Api;
using Veche.Api.Replication;
using Veche.Store.Standby;

namespace Veche.Store.Mvcc;

/// <summary>Makes one revision of a standby's source again.</summary>
internal sealed partial class MvccWriter
{
    /// <summary>For a lease that had ended at the source when its key arrived. The key's deletion follows, or the lease expires after a promotion.</summary>
    private const long EndedLeaseTtlSeconds = 1;

    /// <summary>Makes the next revision. False, and nothing is changed, when its events would come out otherwise here.</summary>
    public bool TryReplay(RevisionChange change)
    {
        if (!Fits(change))
        {
            return false;
        }

        foreach (object step in StepsOf(change))
        {
            if (step is DeletedRange range)
            {
                Replay(range);
            }
            else
            {
                Replay((Event)step);
            }
        }

        EndTransaction();
        return true;
    }

    /// <summary>The events and the deleted ranges, in the order in which they happened.</summary>
    private static IEnumerable<object> StepsOf(RevisionChange change)
    {
        int ranges = 0;
        int events = 0;
        while (ranges < change.DeletedRanges.Count || events < change.Events.Count)
        {
            bool isRange = events == change.Events.Count || (ranges < change.DeletedRanges.Count && change.DeletedRanges[ranges].Position <= events);
            yield return isRange ? change.DeletedRanges[ranges++] : change.Events[events++];
        }
    }

    private void Replay(Event told)
    {
        if (told.Type == Event.Types.EventType.Delete)
        {
            Delete(Find(told.Kv.Key));
            return;
        }

        if (told.Kv.Lease != 0 && !HasLease(told.Kv.Lease))
        {
            SetLease(told.Kv.Lease, EndedLeaseTtlSeconds);
        }

        DoPut(new PutRequest { Key = told.Kv.Key, Value = told.Kv.Value, Lease = told.Kv.Lease });
    }

    private void Replay(DeletedRange range)
    {
        ForEachDeleted(range, record => Delete(record, isHidden: IsLarge));
        if (IsLarge)
        {
            _changed.Hide(new KeyRange(range.Key, range.RangeEnd), range.Lease);
        }
    }

    private void ForEachDeleted(DeletedRange range, Action<CurrentRecord> visit) => ForEach(new KeyRange(range.Key, range.RangeEnd), Revision, record =>
    {
        var fields = new KeyValueFields(record);
        if (fields.ModRevision <= _mainRevision && (range.Lease == 0 || range.Lease == fields.Lease))
        {
            visit(CurrentRecord.Read(record));
        }

        return true;
    });

    private bool Fits(RevisionChange change)
    {
        // What the steps so far would have done. Most revisions have one step.
        int steps = change.Events.Count + change.DeletedRanges.Count;
        BatchChanges? changed = steps > 1 ? new BatchChanges() : null;
        return steps > 0 && StepsOf(change).All(step => step is DeletedRange range ? Fits(range, changed) : Fits((Event)step, changed));
    }

    private bool Fits(DeletedRange range, BatchChanges? changed)
    {
        if (range.Key.IsEmpty)
        {
            return false;
        }

        ulong? fingerprint = null;
        ForEachDeleted(range, record =>
        {
            if (After(changed, record.Kv!.Key, record.Kv)?.ModRevision <= _mainRevision)
            {
                fingerprint = Fingerprint.AddDeletion(fingerprint ?? 0, record.Kv.Key.Span);
            }
        });
        changed?.Hide(new KeyRange(range.Key, range.RangeEnd), range.Lease);
        return fingerprint == range.Fingerprint;
    }

    private bool Fits(Event told, BatchChanges? changed)
    {
        if (told.Kv is not { } kv)
        {
            return false;
        }

        long revision = _mainRevision + 1;
        KeyValue? old = After(changed, kv.Key, Find(kv.Key).Kv);
        bool isDeletion = told.Type == Event.Types.EventType.Delete;
        changed?.Set(kv.Key, new BatchChanges.Change(isDeletion ? null : kv, Existed: old is not null));
        return isDeletion
            ? old is not null
            : kv.ModRevision == revision && kv.Version == (old?.Version ?? 0) + 1 && kv.CreateRevision == (old?.CreateRevision ?? revision);
    }

    /// <summary>What a key would be after some changes.</summary>
    private static KeyValue? After(BatchChanges? changed, ByteString key, KeyValue? before)
    {
        if (changed is not null && changed.TryGet(key, out BatchChanges.Change change))
        {
            return change.Now;
        }

        return before is not null && changed?.Hides(key.Span, before.Lease) == true ? null : before;
    }
}

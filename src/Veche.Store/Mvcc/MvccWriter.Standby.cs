using Google.Protobuf;
using Veche.Api;
using Veche.Api.Replication;
using Veche.Store.Leases;
using LoadedVersion = Veche.Api.Replication.StandbyCommand.Types.Load.Types.Version;

namespace Veche.Store.Mvcc;

/// <summary>Changes that come from a standby's source, at the source's revisions.</summary>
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

        foreach (Event told in change.Events)
        {
            if (told.Type == Event.Types.EventType.Delete)
            {
                Delete(Find(told.Kv.Key));
                continue;
            }

            if (told.Kv.Lease != 0 && !HasLease(told.Kv.Lease))
            {
                SetLease(told.Kv.Lease, EndedLeaseTtlSeconds);
            }

            DoPut(new PutRequest { Key = told.Kv.Key, Value = told.Kv.Value, Lease = told.Kv.Lease });
        }

        EndTransaction();
        return true;
    }

    /// <summary>Stores a version of a snapshot. They come in the order of their revisions, and no watcher is told.</summary>
    public void Load(LoadedVersion version)
    {
        KeyValue kv = version.Kv ?? new KeyValue();
        var revision = new Revision(version.Revision, version.SubRevision);
        if (version.IsDeletion)
        {
            Erase(kv.Key, Find(kv.Key), revision);
        }
        else
        {
            Write(kv, Find(kv.Key), revision);
        }
    }

    /// <summary>The snapshot's versions are all stored.</summary>
    public void EndLoad(long revision, long compactRevision) => (_mainRevision, CompactRevision) = (revision, compactRevision);

    /// <summary>Skips revisions and marks all as compacted, with a version of the empty key as a restore does.</summary>
    public void Bump(long revisions)
    {
        _mainRevision += revisions;
        Write(new KeyValue(), Find(ByteString.Empty), new Revision(_mainRevision, 0));
        CompactRevision = _mainRevision;
    }

    /// <summary>Adds a lease or corrects its TTL. It has all of that time left.</summary>
    public void SetLease(long id, long ttlSeconds)
    {
        long ttl = Math.Clamp(ttlSeconds, 1, RequestLimits.MaxLeaseTtlSeconds);
        var lease = new LeaseRecord(id, ttl, ttl);
        LeaseRecord? known = leases.Find(id);
        if (known != lease)
        {
            DataBytes += known is null ? KeyLayout.LeaseLength : 0;
            Keep(lease, LeaseChange.Granted, term: 0);
        }
    }

    /// <summary>Removes a lease without keys. One with keys stays: only the source's revisions delete keys.</summary>
    public void DropLease(long id)
    {
        if (HasLease(id) && !KeysOf(id, KeyRange.All).Any())
        {
            Revoke(new LeaseRevokeRequest { ID = id });
        }
    }

    /// <summary>Gives every lease its whole TTL.</summary>
    public void RefreshLeases() => leases.ToList().ForEach(lease => SetLease(lease.Id, lease.TtlSeconds));

    private bool Fits(RevisionChange change)
    {
        long revision = _mainRevision + 1;
        Dictionary<ByteString, KeyValue?>? changed = change.Events.Count > 1 ? new(KeyComparer.Instance) : null;
        foreach (Event told in change.Events)
        {
            if (told.Kv is not { } kv)
            {
                return false;
            }

            KeyValue? old = changed is not null && changed.TryGetValue(kv.Key, out KeyValue? earlier) ? earlier : Find(kv.Key).Kv;
            bool isDeletion = told.Type == Event.Types.EventType.Delete;
            bool fits = isDeletion
                ? old is not null
                : kv.ModRevision == revision && kv.Version == (old?.Version ?? 0) + 1 && kv.CreateRevision == (old?.CreateRevision ?? revision);
            if (!fits)
            {
                return false;
            }

            changed?[kv.Key] = isDeletion ? null : kv;
        }

        return change.Events.Count > 0;
    }
}

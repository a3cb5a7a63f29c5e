using Google.Protobuf;
using Veche.Api;
using Veche.Store.Leases;
using LoadedVersion = Veche.Api.Replication.StandbyCommand.Types.Load.Types.Version;

namespace Veche.Store.Mvcc;

/// <summary>Changes that come from a standby's source, at the source's revisions.</summary>
internal sealed partial class MvccWriter
{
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
}

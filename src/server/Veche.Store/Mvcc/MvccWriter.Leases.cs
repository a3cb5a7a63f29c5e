using System.Buffers.Binary;
using Google.Protobuf;
using Veche.Api;
using Veche.Store.Engine;
using Veche.Store.Leases;
using LeaseCheckpoint = Veche.Api.Commands.LeaseCheckpoint;

namespace Veche.Store.Mvcc;

/// <summary>Leases.</summary>
internal sealed partial class MvccWriter
{
    public object Grant(LeaseGrantRequest request)
    {
        if (request.ID == 0 || request.TTL is < 1 or > RequestLimits.MaxLeaseTtlSeconds)
        {
            return StoreErrors.LeaseTtlTooLarge;
        }

        if (leases.Find(request.ID) is not null)
        {
            return StoreErrors.LeaseExists;
        }

        DataBytes += KeyLayout.LeaseLength;
        Keep(new LeaseRecord(request.ID, request.TTL, request.TTL), LeaseChange.Granted, term: 0);
        return new LeaseGrantResponse { Header = Header(), ID = request.ID, TTL = request.TTL };
    }

    public object Revoke(LeaseRevokeRequest request)
    {
        if (leases.Find(request.ID) is not { } lease)
        {
            return StoreErrors.LeaseNotFound;
        }

        foreach (CurrentRecord attached in KeysOf(lease.Id, KeyRange.All).Select(Find).Where(found => found.Kv?.Lease == lease.Id))
        {
            Delete(attached, isHidden: IsLarge);
        }

        if (IsLarge && _subRevision > 0)
        {
            _changed.Hide(KeyRange.All, lease.Id);
        }

        engine.Batch.Delete(KeyLayout.WriteLease(KeyRoom(KeyLayout.LeaseLength), lease.Id));
        DataBytes -= KeyLayout.LeaseLength;
        leases.Remove(lease.Id);
        _leaseChanges.Add((lease, LeaseChange.Revoked, 0));
        EndTransaction();
        return new LeaseRevokeResponse { Header = Header() };
    }

    /// <summary>The keys of a range that are attached to a lease, in order, so that sub revisions, and with them the hash of the store, are the same everywhere.</summary>
    public IEnumerable<ByteString> KeysOf(long lease, KeyRange range)
    {
        // What the batch has attached is not in the view yet, and what it has detached still is.
        Queue<ByteString> put = _changed.PutKeys(range, lease);
        foreach (ByteString key in LeaseKeys.Read(View, lease, range))
        {
            while (put.TryPeek(out ByteString? earlier) && earlier.Span.SequenceCompareTo(key.Span) <= 0)
            {
                yield return put.Dequeue();
            }

            if (!_changed.Has(key.Span) && !_changed.Hides(key.Span, lease))
            {
                yield return key;
            }
        }

        while (put.Count > 0)
        {
            yield return put.Dequeue();
        }
    }

    /// <summary>
    /// A lease's time was up by the clock of the leader of a term. Passed on to a leader of another term, who counts anew, it would end the lease early.
    /// </summary>
    public object Expire(LeaseRevokeRequest request, long decidedInTerm, long term) =>
        decidedInTerm == term ? Revoke(request) : StoreErrors.DecidedInAnotherTerm;

    /// <summary>
    /// What was left of leases by the clock of the leader of a term. Passed on to a leader of another term, who may have promised more
    /// since, it would take that back.
    /// </summary>
    public object Checkpoint(LeaseCheckpoint request, long term)
    {
        if ((long)request.Term != term)
        {
            return StoreErrors.DecidedInAnotherTerm;
        }

        for (int i = 0; i < request.Leases.Count; i++)
        {
            LeaseCheckpoint.Types.Item item = request.Leases[i];
            if (leases.Find(item.Id) is { } lease)
            {
                Keep(lease with { RemainingSeconds = Math.Clamp(item.RemainingSeconds, 0, lease.TtlSeconds) }, LeaseChange.Checkpointed, term);
            }
        }

        return request;
    }

    public void TellLeases(ILeaseObserver? observer, long appliedTerm)
    {
        if (observer is null)
        {
            return;
        }

        foreach ((LeaseRecord lease, LeaseChange change, long term) in _leaseChanges)
        {
            switch (change)
            {
                case LeaseChange.Granted:
                    observer.Granted(lease);
                    break;
                case LeaseChange.Checkpointed:
                    observer.Checkpointed(lease, term);
                    break;
                default:
                    observer.Revoked(lease.Id);
                    break;
            }
        }

        observer.AppliedThrough(appliedTerm);
    }

    private void Keep(LeaseRecord lease, LeaseChange change, long term)
    {
        Span<byte> value = stackalloc byte[LeaseKeys.ValueLength];
        LeaseKeys.Encode(lease, value);
        engine.Batch.Put(KeyLayout.WriteLease(KeyRoom(KeyLayout.LeaseLength), lease.Id), value);
        leases.Set(lease);
        _leaseChanges.Add((lease, change, term));
    }
}

/// <summary>What happened to a lease.</summary>
internal enum LeaseChange : byte
{
    Granted,
    Checkpointed,
    Revoked,
}

/// <summary>Leases in the engine.</summary>
internal static class LeaseKeys
{
    /// <summary>Length of what is kept of a lease.</summary>
    public const int ValueLength = 16;

    /// <summary>The keys of a range that are attached to a lease, in order.</summary>
    public static IEnumerable<ByteString> Read(IEngineView view, long leaseId, KeyRange range)
    {
        byte[] prefix = KeyLayout.AttachmentPrefix(leaseId);
        byte[] start = [.. prefix, .. range.Key.Span];

        // Ids are ordered as unsigned numbers.
        byte[] nextLease = leaseId == -1 ? [KeyLayout.Attachment + 1] : KeyLayout.AttachmentPrefix(unchecked(leaseId + 1));
        byte[] end = range.End is { } last ? [.. prefix, .. last.Span] : nextLease;
        using IEngineIterator iterator = view.OpenIterator(start, end);
        for (iterator.Seek(start); iterator.IsValid && iterator.Key.SequenceCompareTo(end) < 0; iterator.Next())
        {
            yield return ByteString.CopyFrom(iterator.Key[prefix.Length..]);
        }
    }

    public static void Encode(LeaseRecord lease, Span<byte> destination)
    {
        BinaryPrimitives.WriteInt64LittleEndian(destination, lease.TtlSeconds);
        BinaryPrimitives.WriteInt64LittleEndian(destination[8..], lease.RemainingSeconds);
    }

    public static LeaseRecord Decode(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => new(
        BinaryPrimitives.ReadInt64BigEndian(key[1..]),
        BinaryPrimitives.ReadInt64LittleEndian(value),
        BinaryPrimitives.ReadInt64LittleEndian(value[8..]));
}

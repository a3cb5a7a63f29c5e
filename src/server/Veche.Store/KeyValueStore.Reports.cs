using System.IO.Hashing;
using Google.Protobuf;
using Veche.Api.Replication;
using Veche.Store.Auth;
using Veche.Store.Engine;
using Veche.Store.Leases;
using Veche.Store.Mvcc;
using Veche.Store.Standby;

namespace Veche.Store;

/// <summary>The store as the source of a standby.</summary>
internal sealed partial class KeyValueStore
{
    /// <summary>Every revision after this one is whole, compacted or not. Read and changed under the lock.</summary>
    private long _historyFloor;
    private long _keepsHistoryAfter = long.MaxValue;
    private volatile KnownFingerprint? _fingerprint;

    /// <summary>
    /// A standby still needs the revisions after this one, so their removal does not begin, although they are compacted. Local to this member, and set from any
    /// thread. Default: <see cref="long.MaxValue"/>, for none.
    /// </summary>
    public long KeepsHistoryAfter
    {
        get => Volatile.Read(ref _keepsHistoryAfter);
        set => Volatile.Write(ref _keepsHistoryAfter, value);
    }

    /// <summary>After so many events of a revision, a standby gets its deletions as ranges. Default 1,024.</summary>
    internal int MaxPlainEvents { get; set; } = 1024;

    /// <summary>Answers a standby from one state. The caller sets the cluster id and the age, and checks permissions.</summary>
    public SourceReport Report(FetchRequest request) => Report(request, long.MaxValue);

    /// <summary>The same for another cluster's request: the revisions may take three times <see cref="StoreOptions.MaxAnswerBytes"/>.</summary>
    /// <exception cref="StoreException">The next revision alone takes more.</exception>
    internal SourceReport ReportWithinLimit(FetchRequest request) => Report(request, long.CreateSaturating(3 * (Int128)_options.MaxAnswerBytes));

    private SourceReport Report(FetchRequest request, long maxMemoryBytes)
    {
        OpenState opened;
        SourceReport report;
        long floor;
        long keys;
        lock (_stateLock)
        {
            opened = OpenReading();
            report = new SourceReport { State = _standby, Revision = opened.Revision, CompactRevision = opened.CompactRevision };
            (floor, keys) = (_historyFloor, _state.Keys);
        }

        using OpenState state = opened;
        if (request.After <= 0 || request.After > state.Revision || StandbyErrors.OfReads(report.State.Role) is not null)
        {
            return report;
        }

        if (request.After < floor)
        {
            report.IsCompacted = true;
            return report;
        }

        if (request.WantsKeysHash)
        {
            report.KeysHash = HashKeys(state.View, request.After);
            return report;
        }

        if (request.After > floor)
        {
            report.Fingerprint = FingerprintOf(state.View, request.After, report.State.Generation);
        }

        using var reader = new RevisionReader(state.View, request.After, request.AcceptsDeletedRanges ? MaxPlainEvents : int.MaxValue);
        report.Revisions.AddRange(reader.Read(state.Revision, request.MaxBytes, maxMemoryBytes));
        bool isComplete = request.After + report.Revisions.Count == state.Revision;
        report.HasInventory = isComplete && request.WantsInventory;
        report.Leases.AddRange(report.HasInventory ? AllLeases(state.View) : LeasesOf(state.View, report.Revisions));
        if (report.HasInventory)
        {
            // The empty key only marks skipped revisions.
            report.Keys = keys - (MvccReader.Current(state.View, [], withValue: false) is null ? 0 : 1);
        }

        if (isComplete && (request.AuthRevision, request.IsAuthEnabled) != (state.Auth.Revision, state.Auth.IsEnabled))
        {
            report.Users = UsersOf(state.Auth);
        }

        return report;
    }

    /// <summary>An idle standby asks for the same one ten times a second, and a revision may have a million events.</summary>
    private ulong FingerprintOf(IEngineView view, long revision, ulong generation)
    {
        if (_fingerprint is not { } known || (known.Revision, known.Generation) != (revision, generation))
        {
            ulong value = 0;
            MvccReader.ForEachChange(view, revision, revision, (_, isDeletion, keyValue) =>
            {
                value = Fingerprint.Add(value, isDeletion, new KeyValueFields(keyValue));
                return true;
            });
            _fingerprint = known = new KnownFingerprint(revision, generation, value);
        }

        return known.Value;
    }

    private static ulong HashKeys(IEngineView view, long revision)
    {
        var hash = new XxHash3();
        MvccReader.ForEachAt(view, new KeyRange(ByteString.CopyFrom(0), ByteString.CopyFrom(0)), revision, withValues: true, kv =>
        {
            hash.Append(kv.ToByteArray());
            return true;
        });
        return hash.GetCurrentHashAsUInt64();
    }

    internal static SourceUsers UsersOf(AuthView auth) =>
        new() { IsEnabled = auth.IsEnabled, Revision = auth.Revision, Users = { auth.Users.Values }, Roles = { auth.Roles.Values } };

    private static IEnumerable<SourceLease> AllLeases(IEngineView view)
    {
        using IEngineIterator iterator = view.OpenIterator();
        for (iterator.Seek([KeyLayout.Lease]); iterator.IsValid && iterator.Key[0] == KeyLayout.Lease; iterator.Next())
        {
            yield return ToSourceLease(LeaseKeys.Decode(iterator.Key, iterator.Value));
        }
    }

    private static IEnumerable<SourceLease> LeasesOf(IEngineView view, IEnumerable<RevisionChange> revisions)
    {
        foreach (long id in revisions.SelectMany(static change => change.Events).Select(static told => told.Kv.Lease).Where(static id => id != 0).Distinct())
        {
            byte[] key = KeyLayout.WriteLease(new byte[KeyLayout.LeaseLength], id).ToArray();
            if (view.Get(key) is { } value)
            {
                yield return ToSourceLease(LeaseKeys.Decode(key, value));
            }
        }
    }

    private static SourceLease ToSourceLease(LeaseRecord lease) => new() { Id = lease.Id, TtlSeconds = lease.TtlSeconds };

    /// <summary>Called before anything at or below the revision is removed.</summary>
    private void RaiseHistoryFloor(long revision)
    {
        lock (_stateLock)
        {
            _historyFloor = Math.Max(_historyFloor, revision);
        }
    }

    /// <summary>A new copy has another generation, and may use the revision for another write.</summary>
    private sealed record KnownFingerprint(long Revision, ulong Generation, ulong Value);
}

using Grpc.Core;
using Veche.Api.Replication;

namespace Veche.Server.Standby.Etcd;

/// <summary>etcd has no call that returns one state with its changes, leases and users. The order of several calls makes up for that.</summary>
internal sealed partial class EtcdSource
{
    /// <summary>Outside a takeover. Each look costs etcd its page of metrics.</summary>
    private static readonly TimeSpan UsersInterval = TimeSpan.FromSeconds(5);

    private readonly EtcdLeases _leases = new();
    private EtcdWatch? _watch;
    private long? _usersWereEqualAt;
    private string _fencedByAnother = string.Empty;

    /// <summary>
    /// A response was too large to receive. Only then does the watch ask for fragments, until it has caught up: etcd measures a fragment again after each
    /// event that it adds, which takes minutes for a hundred thousand small ones.
    /// </summary>
    private bool _needsFragments;

    private EtcdUsers Users => field ??= new EtcdUsers(_members, standby.NewFile);

    public Task<SourceReport> FetchAsync(FetchRequest request, CancellationToken cancellationToken) =>
        OnAnyAsync(member => ReportAsync(member, request, cancellationToken), cancellationToken);

    private async Task<SourceReport> ReportAsync(EtcdMember member, FetchRequest request, CancellationToken cancellationToken)
    {
        if (_watch?.Revisions.TryAdvance(request.After) == false)
        {
            DropWatch();
        }

        if (_watch is { Revisions: { Bytes: 0, HasGap: false } })
        {
            await _watch.ReadAsync(TimeSpan.FromMilliseconds(request.WaitMs), cancellationToken).ConfigureAwait(false);
        }

        EtcdPosition position = await ReadPositionAsync(member, cancellationToken).ConfigureAwait(false);
        if (request.After <= 0 || request.After > position.Revision || (_watch is null && request.After < position.CompactRevision))
        {
            DropWatch();
            SourceReport bare = NewReport(position);
            bare.IsCompacted = request.After > 0 && request.After < position.CompactRevision;
            return bare;
        }

        _watch ??= await EtcdWatch.OpenAsync(member, request.After, _needsFragments, cancellationToken).ConfigureAwait(false);
        RevisionBuffer revisions = _watch.Revisions;
        await FillAsync(_watch, position, request.MaxBytes, cancellationToken).ConfigureAwait(false);
        long[]? listed = null;
        SourceUsers? users = null;
        if (request.WantsInventory && revisions.Last >= position.Revision)
        {
            // The list comes before the report's revision: a lease that it lacks has lost its keys by then, or is newer and is named by an event.
            users = await ChangedUsersAsync(member, request, cancellationToken).ConfigureAwait(false);
            await DisarmLeftOversAsync(member, cancellationToken).ConfigureAwait(false);
            listed = await _leases.ListAsync(member, cancellationToken).ConfigureAwait(false);
            position = await ReadPositionAsync(member, cancellationToken).ConfigureAwait(false);
            await FillAsync(_watch, position, request.MaxBytes, cancellationToken).ConfigureAwait(false);
        }

        SourceReport report = NewReport(position);
        report.Revisions.AddRange(revisions.Peek(request.MaxBytes));
        long last = request.After + report.Revisions.Count;
        report.Revision = Math.Max(position.Revision, last);
        report.IsCompacted = revisions.HasGap && report.Revisions.Count == 0;

        // Of the compacted revision etcd may have sent only a part.
        report.Fingerprint = request.After > position.CompactRevision ? revisions.FingerprintOfAfter : 0;
        IEnumerable<long> named = report.Revisions.SelectMany(static change => change.Events).Select(static told => told.Kv.Lease);
        bool isComplete = listed is not null && last == report.Revision;
        report.Leases.AddRange(await _leases.FindAsync(member, isComplete ? listed!.Concat(named) : named, cancellationToken).ConfigureAwait(false));
        report.HasInventory = isComplete && EtcdLeases.AreComplete(report.Leases, report.Revisions);
        report.Users = isComplete ? users : null;
        if (report.HasInventory && request.IsFinal)
        {
            report.Keys = (await member.CountAsync(allKeys: true, last, cancellationToken).ConfigureAwait(false)).Count;
            report.AcceptsAnyKeepAlive = EtcdVersions.AcceptsAnyKeepAlive((await member.StatusAsync(cancellationToken).ConfigureAwait(false)).Version);
        }

        report.Problem = _fencedByAnother;

        // The next watch begins with the last revision, which must not be the one that was too large.
        if (report.IsCompacted || (_needsFragments && last == report.Revision && revisions.Bytes > 0 && revisions.Bytes < request.MaxBytes))
        {
            _needsFragments = false;
            DropWatch();
        }

        return report;
    }

    private static SourceReport NewReport(EtcdPosition position) => new()
    {
        ClusterId = position.ClusterId,
        State = new StandbyState { History = { new Epoch { Id = position.ClusterId } } },
        Revision = position.Revision,
        CompactRevision = position.CompactRevision,
    };

    /// <summary>Reads until the watch has reached the position, or has enough. A new watch first sends the standby's own revision, if etcd has it.</summary>
    /// <exception cref="RpcException">The member has those revisions, and does not send them.</exception>
    private static async Task FillAsync(EtcdWatch watch, EtcdPosition position, int maxBytes, CancellationToken cancellationToken)
    {
        RevisionBuffer revisions = watch.Revisions;
        bool hasOwn = revisions.After > Math.Max(1, position.CompactRevision);
        while (!revisions.HasGap && revisions.Bytes < Math.Max(1, maxBytes)
            && (revisions.Last < position.Revision || (hasOwn && revisions is { FingerprintOfAfter: 0, Bytes: 0 })))
        {
            if (!await watch.ReadAsync(EtcdMember.ScanLimit, cancellationToken).ConfigureAwait(false))
            {
                throw new RpcException(new Status(StatusCode.DeadlineExceeded, "its watch sends nothing"));
            }
        }
    }

    private async Task<SourceUsers?> ChangedUsersAsync(EtcdMember member, FetchRequest request, CancellationToken cancellationToken)
    {
        if (!request.IsFinal && _usersWereEqualAt is { } then && standby.Time.GetElapsedTime(then) < UsersInterval)
        {
            return null;
        }

        SourceUsers? users = await Users.ChangedAsync(member, request.AuthRevision, request.IsAuthEnabled, cancellationToken).ConfigureAwait(false);
        _usersWereEqualAt = users is null ? standby.Time.GetTimestamp() : null;
        return users;
    }

    private void DropWatch()
    {
        _watch?.Dispose();
        _watch = null;
    }
}

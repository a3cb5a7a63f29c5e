using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Veche.Archive;
using Veche.Raft;
using Veche.Replica.Forks;

namespace Veche.Hosting.Archiving;

/// <summary>
/// Runs a member's rounds of archiving. The log keeps every entry until the archive has it, within a bound: when the storage is away for so long that
/// the log would fill the disk (<see cref="LogBacklog"/>), entries go, and the archive begins anew with a whole state when the storage is back.
/// </summary>
internal sealed class ArchiveWriter : IAsyncDisposable
{
    private static readonly TimeSpan BetweenMarks = TimeSpan.FromMilliseconds(100);

    /// <summary>What others have written and removed in a stretch is looked at again after this.</summary>
    private static readonly TimeSpan BetweenListings = TimeSpan.FromHours(1);

    /// <summary>A member that stops writes what is missing, if the storage is quick.</summary>
    private static readonly TimeSpan LastMoments = TimeSpan.FromSeconds(5);

    /// <summary>A round that takes longer no longer holds a full log back. A healthy storage has caught up by then, and loses nothing.</summary>
    private static readonly TimeSpan SlowRound = TimeSpan.FromSeconds(2);

    private readonly ArchiveSetup _setup;
    private readonly ArchiveLog _log;
    private readonly ArchiveSharing _sharing;
    private readonly ArchiveClaims _claims;
    private readonly ArchiveClock _clock = new(TimeProvider.System);
    private readonly BoundedStorage _storage;
    private readonly ArchiveKey? _key;
    private readonly ArchivePlan _plan;
    private readonly ArchiveListing _listing;
    private readonly ArchiveRemoval _removal;
    private readonly AppliedTimes _times = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly CancellationTokenSource _abandon = new();
    private IArchivedMember? _member;
    private ReplicaHost? _host;
    private ArchiveAdmission? _admission;
    private ArchiveUploads? _uploads;
    private long _provenMs;
    private bool _isRemovalDue;
    private Task _running = Task.CompletedTask;
    private Task _marking = Task.CompletedTask;
    private long _listedAt;
    private ArchiveName? _listedEnd;
    private long _roundStartedAt;
    private ArchiveStretch? _timeline;
    private bool _led;
    private string? _failing;
    private ArchiveName? _endAtFailure;
    private long _through;
    private long _listedThrough;
    private long _timeMs;
    private long _failures;
    private int _timelines;

    /// <summary>An applied entry that the archive is not known to have, and since when. Null when it has all.</summary>
    private volatile Tuple<long, long>? _awaited;

    /// <exception cref="IOException">The location or the key file cannot be used.</exception>
    /// <exception cref="InvalidDataException">The key file has no key.</exception>
    public ArchiveWriter(ArchiveSetup setup, ILogger logger)
    {
        _setup = setup;
        _log = new ArchiveLog(logger);
        _key = setup.KeyFile is { } file ? ArchiveLocation.ReadKey(file) : null;
        _storage = new BoundedStorage(setup.Open(setup.Location), setup.Timeout, setup.Clock.Time);
        _plan = new ArchivePlan(setup.Policy, BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))));
        _listing = new ArchiveListing(_storage, setup.ClusterId);
        _sharing = new ArchiveSharing(_storage, setup.Location, setup.Setting, setup.ClusterId, _log);
        _claims = new ArchiveClaims(_storage, setup.ClusterId);
        _removal = new ArchiveRemoval(setup, _storage, _sharing, _claims, _log);
    }

    /// <summary>The last index that is known to be in the archive.</summary>
    public long Through => Interlocked.Read(ref _through);

    /// <inheritdoc cref="ArchivePlan.ListedThrough"/>
    public long ListedThrough => Interlocked.Read(ref _listedThrough);

    /// <summary>When that was applied, in milliseconds since 1970; 0 for not known.</summary>
    public long TimeMs => Interlocked.Read(ref _timeMs);

    /// <summary>Why nothing could be written the last time; null when that is over.</summary>
    public string? Trouble => Volatile.Read(ref _failing);

    /// <inheritdoc cref="ArchiveUploads.Gaps"/>
    public long Gaps => _uploads?.Gaps ?? 0;

    /// <summary>Times that the storage could not be used.</summary>
    public long Failures => Interlocked.Read(ref _failures);

    /// <summary>The latest timeline that this member has seen in its storage; null for none.</summary>
    public (string Id, long BeganMs)? Timeline => Volatile.Read(ref _timeline) is { } timeline ? (timeline.Id, timeline.BeganMs) : null;

    /// <summary>Timelines that this member has seen in its storage, and that can be restored.</summary>
    public int Timelines => Volatile.Read(ref _timelines);

    /// <summary>Timelines that other members see and this member's storage lacks. Above 0, the members do not share one archive.</summary>
    public int MissingTimelines => _sharing.MissingTimelines;

    /// <inheritdoc cref="ArchiveAdmission.Rivals"/>
    public int Rivals => _admission?.Rivals ?? 0;

    /// <inheritdoc cref="ArchiveAdmission.IsUnconfirmed"/>
    public bool IsUnconfirmed => _admission?.IsUnconfirmed ?? false;

    public bool IsStopping => _stop.IsCancellationRequested;

    /// <summary>For at least so long, the archive has lacked an entry that this member has applied.</summary>
    public TimeSpan Lag => _awaited is var (index, sinceNs) && index > ListedThrough ? TimeSpan.FromTicks((_setup.Clock.NowNs - sinceNs) / 100) : TimeSpan.Zero;

    /// <summary>Begins to write.</summary>
    public void Start(IArchivedMember member)
    {
        (_member, _host) = (member, member.Host);
        _admission = new ArchiveAdmission(_setup, member, _claims, _plan.Writer, _log);
        _uploads = new ArchiveUploads(_setup, member, _plan, _admission, _storage, _key, _times, _clock, _log);
        _marking = Task.Run(MarkAsync);
        _running = Task.Run(RunAsync);
    }

    /// <summary>Writes what is missing, if that is quickly done. What is not written stays in the log.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _marking.ConfigureAwait(false);
        if (_host is not null)
        {
            // A write that is abandoned may run on, and collide with the last round's write of the same object. So the round in progress may finish.
            using Deadline last = _setup.Clock.Limit(LastMoments);
            using CancellationTokenRegistration abandon = last.Token.Register(_abandon.Cancel);
            await _running.ConfigureAwait(false);
            await WriteAsync(stops: true, last.Token).ConfigureAwait(false);
        }

        _storage.Dispose();
        _stop.Dispose();
        _abandon.Dispose();
    }

    private long WallMs => _clock.WallMs;

    private async Task MarkAsync()
    {
        using var timer = new PeriodicTimer(BetweenMarks, TimeProvider.System);
        do
        {
            if (_clock.TakeStep() is not 0 and long stepMs)
            {
                // Only an entry carries the new time into the archive.
                _log.ClockJumped(stepMs / 1000, _member!.Revision);
                _ = _admission!.CommitEmptyEntryAsync();
            }

            _admission!.NoteLeader();
            long applied = _host!.Status.AppliedIndex;
            _times.Note(applied, WallMs);
            _awaited = _awaited?.Item1 > ListedThrough ? _awaited : applied > ListedThrough ? Tuple.Create(applied, _setup.Clock.NowNs) : null;
            if (Interlocked.Read(ref _roundStartedAt) is > 0 and long startedAt && Stopwatch.GetElapsedTime(startedAt) > SlowRound)
            {
                LetGoWhenFull();
            }
        }
        while (await TicksAsync(timer).ConfigureAwait(false));
    }

    private async Task RunAsync()
    {
        using var timer = new PeriodicTimer(_setup.Interval, TimeProvider.System);
        do
        {
            await WriteAsync(stops: false, _abandon.Token).ConfigureAwait(false);
        }
        while (await TicksAsync(timer).ConfigureAwait(false));
    }

    private async Task<bool> TicksAsync(PeriodicTimer timer)
    {
        try
        {
            return await timer.WaitForNextTickAsync(_stop.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // The member stops.
            return false;
        }
    }

    [SuppressMessage("Design", "CA1031", Justification = "Any failure that ended the loop would let the log grow until the disk is full.")]
    private async Task WriteAsync(bool stops, CancellationToken cancellationToken)
    {
        Interlocked.Exchange(ref _roundStartedAt, Stopwatch.GetTimestamp());
        try
        {
            LogView log = Look(stops);
            await ListAsync(log, hasRemoved: false, cancellationToken).ConfigureAwait(false);
            bool isBehind = log.AppliedIndex > (_plan.Catalog.Latest?.End?.Last.Index ?? 0);
            for (bool hasMore = true; _admission!.Term > 0 && hasMore;)
            {
                if (_isRemovalDue && log.Leads)
                {
                    await RemoveAsync(log, cancellationToken).ConfigureAwait(false);
                    continue;
                }

                // A leader takes an archive that is longer than its log for another history's. So it must have led before the listing, and still lead.
                LogView now = Look(stops);
                now = now with { Leads = now.Leads && log.Leads };
                ArchiveStep step = _plan.Next(now);
                hasMore = await _uploads!.DoAsync(step, now, cancellationToken).ConfigureAwait(false);
                _isRemovalDue |= hasMore && step is ArchiveStep.AddBase or ArchiveStep.Begin;
                if (step is ArchiveStep.Append)
                {
                    Report();
                }
            }

            Report();
            if (_failing is not null && _admission.Term > 0 && _plan.Catalog.Latest?.End != _endAtFailure)
            {
                // Somebody has written something since. That there was nothing to do does not show that it is possible.
                Volatile.Write(ref _failing, null);
                _log.GoesOn();
            }

            if (!stops && (isBehind || MissingTimelines > 0))
            {
                await CheckSharingAsync(cancellationToken).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The member stops; what is missing stays in its log.
        }
        catch (Exception exception)
        {
            Interlocked.Increment(ref _failures);
            _endAtFailure = _plan.Catalog.Latest?.End;
            if (_failing != exception.Message)
            {
                // Once for each reason: it is tried again and again.
                Volatile.Write(ref _failing, exception.Message);
                _log.Waits(exception.Message);
            }
        }

        Interlocked.Exchange(ref _roundStartedAt, 0);
        LetGoWhenFull();
    }

    private async Task CheckSharingAsync(CancellationToken cancellationToken)
    {
        (MemberId, string?)[] others = await Task.WhenAll(_host!.Status.Configuration.AllMembers
            .Where(id => id != _host.Id && _host.IsConnected(id))
            .Select(async id => (id, await _member!.AskTimelineAsync(id, cancellationToken).ConfigureAwait(false)))).ConfigureAwait(false);
        long retentionMs = _setup.Policy.RetentionMs;
        await _sharing.CheckAsync(others, _plan.Catalog, retentionMs > 0 ? WallMs - retentionMs : 0, cancellationToken).ConfigureAwait(false);
    }

    private LogView Look(bool stops)
    {
        MemberStatus status = _host!.Status;
        List<Entry> last = [];
        bool leads = status.Role == Role.Leader && _host.ReadLog(status.AppliedIndex, 1, last) > 0 && last[0].Term == status.Term;
        return new LogView(leads, status.FirstIndex, status.AppliedIndex, status.LastIndex, _clock.MonotonicMs, WallMs, stops);
    }

    /// <summary>
    /// Learns what others have written. It looks for the end anew at first, when this member begins to lead, and now and then; else it lists from the end on.
    /// </summary>
    private async Task ListAsync(LogView log, bool hasRemoved, CancellationToken cancellationToken)
    {
        // What this member has written since proves nothing: the archive may have been deleted just before that write.
        ArchiveName? end = _listedEnd;
        bool all = end is null || hasRemoved || (log.Leads && !_led) || Stopwatch.GetElapsedTime(_listedAt) > BetweenListings;

        // A leader lists even when it has nothing to write, because it answers claims.
        if (!all && !log.Leads && end!.Last.Index >= log.AppliedIndex && _admission!.Term > 0)
        {
            return;
        }

        IReadOnlyList<string> names = all ? [] : await _listing.FromAsync(end!, cancellationToken).ConfigureAwait(false);
        if (!all && !names.Contains(end!.ToString()))
        {
            // Entries that continued a deleted archive would restore nothing.
            _log.EndIsGone(end.ToString());
            all = true;
        }

        if (all)
        {
            ArchiveCatalog catalog = await _listing.EndAsync(long.MaxValue, cancellationToken).ConfigureAwait(false);
            names = await _claims.ListAsync(cancellationToken).ConfigureAwait(false);
            _plan.Reload(catalog);
            _listedAt = Stopwatch.GetTimestamp();
            _led = log.Leads;
        }
        else
        {
            _plan.Add(ArchiveListing.Parse(names));
        }

        _listedEnd = _plan.Catalog.Latest?.End;
        _provenMs = _clock.ProvenMs(_plan.Catalog);
        _isRemovalDue |= all && !hasRemoved;
        await _admission!.CheckAsync(log, names, _listedEnd, cancellationToken).ConfigureAwait(false);
        _plan.IsUnconfirmed = _admission.IsUnconfirmed;
        if (_plan.Catalog.Latest?.End is { } last && ArchiveOwnership.EndsWithEarlierOwner(_claims.All, last.ToString()))
        {
            _plan.Compared(last, isSame: false);
        }
    }

    private async Task RemoveAsync(LogView log, CancellationToken cancellationToken)
    {
        _isRemovalDue = false;
        if (await _removal.RunAsync(_provenMs, cancellationToken).ConfigureAwait(false))
        {
            await ListAsync(log, hasRemoved: true, cancellationToken).ConfigureAwait(false);
        }
    }

    private void Report()
    {
        Volatile.Write(ref _timeline, _plan.Catalog.Latest);
        Volatile.Write(ref _timelines, _plan.Catalog.Stretches.Count(static timeline => timeline.First is not null));
        if (_admission!.Term > 0)
        {
            Interlocked.Exchange(ref _listedThrough, _plan.ListedThrough);
        }

        long through = _plan.ArchivedThrough;
        if (through > 0)
        {
            Interlocked.Exchange(ref _through, through);
            Interlocked.Exchange(ref _timeMs, _plan.Catalog.Latest!.EndTimeMs);
            _times.ForgetThrough(through);

            // The last one stays, to be compared with what is there when somebody else goes on.
            _member!.Taken(through - 1);
        }
    }

    private void LetGoWhenFull()
    {
        MemberStatus status = _host!.Status;
        if (status.AppliedIndex - 1 > Through && _setup.Backlog.IsFull(status.LastIndex - status.FirstIndex, _host.LogBytes, _host.Metrics.FreeDiskBytes))
        {
            _member!.Taken(status.AppliedIndex - 1);
        }
    }
}

using Google.Protobuf;
using Veche.Api.Replication;
using static Veche.Api.Replication.StandbyCommand.Types;

namespace Veche.Store.Standby;

/// <summary>
/// What a leader does for its cluster's role: copy the source, follow it, take over from it, or, as a primary, notice that a standby has been promoted.
/// It decides, and the host carries out each <see cref="StandbyStep"/>. All progress is in the store, so the next leader goes on from there.
/// </summary>
/// <param name="store">Has applied everything of earlier terms.</param>
/// <param name="options">The leader's term, and the host's clock.</param>
internal sealed partial class StandbyDriver(KeyValueStore store, StandbyDriverOptions options)
{
    /// <summary>A standby asks its source several times a second. After so long without progress it has stopped.</summary>
    public const long MaxSilenceMs = 15_000;

    private const long DemotedPollMs = 20;

    private RemoteCluster? _source;
    private long _fineAtMs;
    private bool _doubtsUsers;
    private long _inventoryDueMs = long.MinValue;

    /// <summary>Why the last proposal failed, or why its outcome is unknown.</summary>
    private string? _refusal;

    /// <summary>Why the cluster does not follow now, or cannot ask a standby; null when all is well. May be read from any thread.</summary>
    public string? Problem { get; private set; }

    /// <summary>
    /// The problem needs an operator, or has lasted for <see cref="MaxSilenceMs"/>. At a primary: a standby says so, or there is a second primary.
    /// </summary>
    public bool IsBroken { get; private set; }

    /// <summary>The ids of the source, of its source, and so on, as far as each follows the next. The host puts them into its reports.</summary>
    public IReadOnlyList<ulong> Upstream { get; private set; } = [];

    /// <summary>The steps, without end. The host stops enumerating when the member no longer leads in the term.</summary>
    public IEnumerable<StandbyStep> Run()
    {
        while (true)
        {
            StandbyState state = store.Standby;
            if (!Equals(state.Source, _source))
            {
                (_source, _divergence, _fineAtMs, Upstream) = (state.Source, null, options.NowMs(), []);
                Tell(state, problem: null, isBroken: false);
                Interrupted();
            }

            IEnumerable<StandbyStep> steps = state switch
            {
                { Source: null } => AskStandbys(state),
                { Takeover.IsAborting: true } => EndAbortedTakeover(state),
                { Takeover: not null } => TakeOver(state),
                { NeedsCopy: true } or { Role: ClusterRole.Copying } => Copy(state),
                _ => KeepUp(state),
            };
            foreach (StandbyStep step in steps)
            {
                yield return step;
            }
        }
    }

    /// <summary>The host cancels a call when the role changes, which is no problem.</summary>
    private void Tell(StandbyState state, string? problem, bool isBroken) =>
        (Problem, IsBroken) = store.Standby.Generation == state.Generation ? (problem, isBroken) : (null, false);

    private bool HasFailedForLong(string? problem)
    {
        _fineAtMs = problem is null ? options.NowMs() : _fineAtMs;
        return options.NowMs() - _fineAtMs > MaxSilenceMs;
    }

    private IEnumerable<StandbyStep> KeepUp(StandbyState state)
    {
        var round = new Round(options.NowMs() >= _inventoryDueMs, state.YieldedToAttempt == 0 ? options.FetchWaitMs : 0);
        foreach (StandbyStep step in FollowOnce(state, round))
        {
            yield return step;
        }

        if (_divergence is not null && state.Source.Divergence.Length == 0)
        {
            yield return Propose(state, new StandbyCommand { Follow = new() { Source = new RemoteCluster(state.Source) { Divergence = _divergence } } });
        }

        if (round.Heard is { } report && state.Source.Kind == RemoteCluster.Types.Kind.Veche)
        {
            // Also when it does not follow: a restored source has forgotten its standbys, and must show that this one has stopped.
            foreach (StandbyStep step in Register(state, report))
            {
                yield return step;
            }

            foreach (StandbyStep step in round.Report is null ? [] : Learn(state, report).Concat(LearnSourceMembers(state, report)))
            {
                yield return step;
            }
        }

        round.Problem = FindRing(state, _needs == Proof.None ? round.Report : null) ?? round.Problem;
        string? upstream = round.Report is not { Problem.Length: > 0 } stopped ? null
            : state.Source.Kind == RemoteCluster.Types.Kind.Etcd ? stopped.Problem
            : "the source is fenced, or is itself a standby that does not follow; 'veche standby status' there says why";
        Tell(state, round.Problem ?? upstream ?? _attachProblem, HasFailedForLong(round.Problem) || round.IsFinal || (_divergence ?? upstream) is not null);
        if (round.Problem is not null || state.YieldedToAttempt != 0)
        {
            yield return new StandbyStep.Wait(round.Problem is null ? DemotedPollMs : options.RetryMs, state);
        }
    }

    private IEnumerable<StandbyStep> LearnSourceMembers(StandbyState state, SourceReport report)
    {
        RemoteCluster learned = SourceMembers.Learn(state.Source, report.Endpoints);
        if (!learned.Equals(state.Source) && state.YieldedToAttempt == 0)
        {
            yield return Propose(state, new StandbyCommand { Follow = new() { Source = learned } });
        }
    }

    /// <summary>Standbys that follow each other all have their source's revision, and would look healthy. A switchover is such a ring for a moment.</summary>
    private string? FindRing(StandbyState state, SourceReport? report)
    {
        ulong clusterId = options.Self().ClusterId;
        ulong[] beyond = report?.State is { Source: not null, YieldedToAttempt: 0, Takeover: null } ? [.. report.Upstream] : [];
        Upstream = report is null ? [] : [state.Source.ClusterId, .. beyond.TakeWhile(id => id != clusterId).Take(RoleChanges.MaxStandbys)];
        return beyond.Contains(clusterId) && state.YieldedToAttempt == 0
            ? "the standbys follow each other in a ring; name the primary in 'veche standby follow --source URLS', "
                + "or run 'veche standby promote --force' if there is none"
            : null;
    }

    /// <summary>Fetches one report, and applies it.</summary>
    private IEnumerable<StandbyStep> FollowOnce(StandbyState state, Round round)
    {
        var request = new FetchRequest
        {
            After = store.CurrentRevision,
            MaxBytes = options.BatchBytes,
            WaitMs = round.WaitMs,
            WantsInventory = round.WantsInventory,
            AuthRevision = store.Auth.Revision,
            IsAuthEnabled = store.Auth.IsEnabled,
            IsFinal = state.Takeover is not null,
            AcceptsDeletedRanges = true,
        };
        SourceReport own = store.Report(new FetchRequest(request) { WantsInventory = false });
        own.Revision = request.After;

        // A restored source may have other users under the same revision. From etcd they would cost a snapshot.
        _doubtsUsers |= _needs != Proof.None;
        request.AuthRevision = _doubtsUsers && state.Source.Kind == RemoteCluster.Types.Kind.Veche ? PromotionChecks.NoAuthRevision : request.AuthRevision;
        string? divergence = state.Source.Divergence.Length > 0 ? state.Source.Divergence : _divergence;
        long askedMs = options.NowMs();
        var fetch = new StandbyStep.Fetch(state.Source, divergence is null ? request : new FetchRequest());
        yield return fetch;
        round.Problem = fetch.Error ?? SourceChecks.WrongCluster(state.Source, fetch.Report!);
        if (round.Problem is not null || divergence is not null || fetch.Report is not { } report)
        {
            round.Heard = round.Problem is null ? fetch.Report : null;
            (round.Problem, round.IsFinal) = (divergence ?? round.Problem, divergence is not null || fetch.Error is null);
            Interrupted();
            yield break;
        }

        Lineage lineage = Lineage.Of(state, options.Self().ClusterId, report);
        StandbyCommand? command;
        if (state.YieldedToAttempt != 0 && lineage.Relation == Relation.Same)
        {
            command = IsOver(state.YieldedToAttempt, report.State) ? new StandbyCommand { Resume = new Resume() } : null;
        }
        else if (lineage.Relation == Relation.OtherIsNewer && (lineage.IsForced || request.After > lineage.ForkRevision))
        {
            command = new StandbyCommand { Follow = SourceChecks.Supersede(state, options.Self().ClusterId, RelatedClusters.AddressOf(state.Source), lineage) };
        }
        else
        {
            string? unfit = SourceChecks.HasNoData(report) ?? SourceChecks.Unfit(lineage, report);
            (round.Heard, round.Problem, round.IsFinal) = (report, unfit, unfit is not null && report.State?.Source is null);
            _needs = unfit is null ? _needs : Proof.Hash;

            // A restored source has lost its epochs.
            _divergence = round.IsFinal && lineage.Relation != Relation.Split && state.Source.Kind == RemoteCluster.Types.Kind.Veche ? unfit : null;
            foreach (StandbyStep step in unfit is null ? CheckContinuity(state, own, report, round) : [])
            {
                yield return step;
            }

            if (unfit is null && (round.Problem is null || report.IsCompacted))
            {
                options.Contacted?.Invoke(new SourceContact(report.Revision, askedMs, report.AgeMs < 0 ? null : askedMs - report.AgeMs));
            }

            round.Report = round.Problem is null ? report : null;
            command = round.Problem is null ? ChangesOf(state, request.After, report) : null;
        }

        if (command is not null)
        {
            foreach (StandbyStep step in ProposeInFragments(state, command))
            {
                yield return step;
            }

            // A refusal after a change of the role is no problem: the next round starts from the new role.
            round.Problem = store.Standby.Generation == state.Generation ? _refusal : null;
            round.Report = _refusal is null ? round.Report : null;
            _divergence = _refusal == StandbyErrors.Diverged.Message ? SourceChecks.HistoryDiffers : null;
        }

        _doubtsUsers &= round.Report?.Users is null;
        if (round.Report is { HasInventory: true })
        {
            _inventoryDueMs = askedMs + options.PollIntervalMs;
        }
    }

    /// <summary>The successor has not been promoted, by its history. Its attempt is over when it is being aborted, or is no longer there.</summary>
    private static bool IsOver(ulong attempt, StandbyState successor) =>
        successor.Generation >= attempt && (successor.Takeover?.Attempt != attempt || successor.Takeover.IsAborting);

    /// <summary>What differs between a report and the store; null when nothing does.</summary>
    private StandbyCommand? ChangesOf(StandbyState state, long after, SourceReport report)
    {
        bool isComplete = after + report.Revisions.Count >= report.Revision;
        var changes = new Changes
        {
            After = after,
            Revisions = { report.Revisions },
            CompactRevision = Math.Min(report.CompactRevision, after + report.Revisions.Count),
            Granted = { report.Leases.Where(lease => store.FindLease(lease.Id)?.TtlSeconds != lease.TtlSeconds) },
            Users = isComplete && report.Users?.Equals(KeyValueStore.UsersOf(store.Auth)) == false ? report.Users : null,
        };
        if (report.HasInventory && isComplete)
        {
            HashSet<long> alive = [.. report.Leases.Select(static lease => lease.Id)];
            IEnumerable<long> named = report.Revisions.SelectMany(static change => change.Events).Select(static told => told.Kv.Lease);
            changes.Revoked.AddRange(store.Leases().Select(static lease => lease.Id).Union(named).Where(id => id != 0 && !alive.Contains(id)));
        }

        if (report.State?.History.Count > state.History.Count)
        {
            changes.History.AddRange(report.State.History);
        }

        bool isEmpty = changes is { Revisions.Count: 0, Granted.Count: 0, Revoked.Count: 0, History.Count: 0, Users: null };
        return isEmpty && changes.CompactRevision <= store.CompactRevision ? null : new StandbyCommand { Changes = changes };
    }

    private StandbyStep.Propose Propose(StandbyState state, StandbyCommand command)
    {
        (command.Generation, command.Term) = (state.Generation, options.Term);
        return new StandbyStep.Propose(command);
    }

    /// <summary>Proposes a command of any size, and sets <see cref="_refusal"/>.</summary>
    private IEnumerable<StandbyStep> ProposeInFragments(StandbyState state, StandbyCommand command)
    {
        StandbyStep.Propose whole = Propose(state, command);
        if (command.CalculateSize() <= options.MaxCommandBytes)
        {
            yield return whole;
            _refusal = whole.Error;
            yield break;
        }

        _refusal = null;
        byte[] bytes = command.ToByteArray();
        for (int start = 0, index = 0; start < bytes.Length && _refusal is null; start += options.MaxCommandBytes, index++)
        {
            int length = Math.Min(options.MaxCommandBytes, bytes.Length - start);
            var fragment = new Fragment { Index = index, IsLast = start + length == bytes.Length, Data = ByteString.CopyFrom(bytes, start, length) };
            StandbyStep.Propose part = Propose(state, new StandbyCommand { Fragment = fragment });
            yield return part;
            _refusal = part.Error;
        }
    }

    /// <summary>One fetch, and what came of it.</summary>
    private sealed record Round(bool WantsInventory, int WaitMs)
    {
        /// <summary>Set when the store has applied all of it.</summary>
        public SourceReport? Report { get; set; }

        /// <summary>Set when the source has answered, also if this cluster cannot follow it.</summary>
        public SourceReport? Heard { get; set; }

        public string? Problem { get; set; }

        /// <summary>The problem will not pass by itself.</summary>
        public bool IsFinal { get; set; }
    }
}

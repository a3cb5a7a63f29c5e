using Veche.Checking.Histories;
using Veche.Drills.Judging;
using Veche.Remote;

namespace Veche.Drills;

/// <summary>A change of leader, with the longest time around it in which no write was committed, or no put acknowledged.</summary>
internal sealed record Failover(double AtSeconds, string From, string To, long Term, double PauseSeconds);

internal sealed record FaultResult(string Plan, string Action, double AtSeconds, double Seconds, bool Observed, double PauseSeconds, bool LockHeld);

/// <summary>The first example of a broken guarantee.</summary>
internal sealed record Anomaly(string Kind, string Example, double AtSeconds);

/// <summary>The verdict and the counts of a recording, and their JSON. A count is null when it could not be checked.</summary>
internal sealed class DrillResult
{
    private readonly Recording _recording;
    private readonly Findings _findings;
    private readonly (long FromNs, long ToNs)[] _pauses;

    /// <summary>Not public, or the JSON generator would take in all that a recording holds.</summary>
    internal DrillResult(Recording recording, DrillSettings settings)
    {
        _recording = recording;
        var seen = new Evidence(recording, settings);
        _findings = Findings.Of(seen);
        Call[] writes = [.. seen.Calls.Where(static call => call.IsAcknowledgedWrite)];

        // With a weak concern puts are acknowledged while nothing commits, and with a strong one it is the other way round.
        _pauses = [.. Gaps(writes.Where(static call => call.Revision > 0)), .. Gaps(writes.Where(static call => call.Function == Function.Write))];
        (Prefix, ElectionTimeoutSeconds, MaxPauseSeconds) = (settings.Prefix, settings.ElectionTimeout?.TotalSeconds, settings.MaxPause.TotalSeconds);
        Members = [.. recording.Targets.Select(target => new MemberResult(seen, target))];
        Operations = Enum.GetValues<Outcome>()
            .ToDictionary(static outcome => outcome.ToString().ToLowerInvariant(), outcome => seen.Calls.Count(call => call.Outcome == outcome));
        CheckedWrites = writes.Count(call => seen.IsInLedger(call.Key));
        Reads = seen.Calls.Count(static call => call is { Function: Function.Read, IsAnswered: true });
        Answers = seen.Calls.Count(static call => call.IsAnswered);
        ExpiredLeases = LeaseCheck.Expiries(seen);
        LostWrites = seen.Copies.Length == 0 ? null : _findings.LostWrites.Length;
        MissedEvents = recording.LastRevision is null ? null : Members.Sum(static member => member.MissedEvents ?? 0);
        Faults = [.. recording.Steps.Select(step => new FaultResult(
            step.Plan.Name, step.Action, recording.Seconds(step.StartNs), Math.Round((step.EndNs - step.StartNs) / 1e9, 3), step.WasObserved,
            LongestPause(step.StartNs, step.EndNs), LeaseCheck.WasHeldThrough(seen, step)))];
        Anomalies = [.. FirstExamples()];
        Unknowns =
        [
            .. recording.Unknowns, .. Members.SelectMany(static member => member.Unknowns), .. StoreCheck.Unknowns(seen), .. WatchCheck.Unknowns(seen),
            .. Unchecked(seen),
        ];
        NotTested = [.. recording.NotTested.Distinct(), .. Untested(settings)];
    }

    public string Verdict => Anomalies.Count > 0 ? "failed" : Unknowns.Count > 0 ? "unknown" : "passed";

    public DateTime StartedAt => _recording.StartedAt;

    public double Seconds => _recording.Seconds(_recording.EndNs);

    /// <summary>Without the user and the operator's commands.</summary>
    public string? Command { get; init; }

    public string? DrillVersion { get; init; }

    /// <summary>Veche or etcd.</summary>
    public string? System { get; init; }

    public string ClusterId => Texts.Id(_recording.ClusterId);

    /// <summary>Those that the operator gave.</summary>
    public IReadOnlyList<string> Endpoints { get; init; } = [];

    public string Prefix { get; }

    public double? ElectionTimeoutSeconds { get; }

    public double MaxPauseSeconds { get; }

    public List<Anomaly> Anomalies { get; }

    public List<string> Unknowns { get; }

    /// <summary>What the verdict says nothing about.</summary>
    public IReadOnlyList<string> NotTested { get; }

    /// <summary>What earlier drills that did not finish have left in the cluster.</summary>
    public IReadOnlyList<string> Leftovers { get; init; } = [];

    public IReadOnlyList<MemberResult> Members { get; }

    public IReadOnlyList<FaultResult> Faults { get; }

    public IReadOnlyList<Failover> Failovers
    {
        get
        {
            // Members are polled, so an election was somewhat earlier than its first sample.
            const long PollLagNs = 500_000_000;
            Sample[] leaders = [.. _recording.Samples.Where(static sample => sample.State == MemberState.Leader)
                .DistinctBy(static sample => sample.Term).OrderBy(static sample => sample.Term)];
            return [.. leaders.Zip(leaders.Skip(1), (old, next) => new Failover(
                _recording.Seconds(next.TimeNs), _recording.Members[old.Member], _recording.Members[next.Member], next.Term,
                LongestPause(next.TimeNs - PollLagNs, next.TimeNs)))];
        }
    }

    public Dictionary<string, int> Operations { get; }

    public int CheckedWrites { get; }

    public int? LostWrites { get; }

    public int Reads { get; }

    public int StaleReads => _findings.StaleReads.Length;

    public int PhantomWrites => _findings.PhantomWrites.Length;

    /// <summary>In the drill's keys, and in the hash of all keys.</summary>
    public bool? MembersAgree => _findings.Differences.Length > 0 ? false : WereAllCompared ? true : null;

    public int Answers { get; }

    public int WrongAnswers => _findings.WrongAnswers.Length;

    public int Events => Members.Sum(static member => member.Events ?? 0);

    public int? MissedEvents { get; }

    public int Locks => _recording.Holds.Count;

    public int OverlappingLocks => _findings.Overlaps.Length;

    public int ExpiredLeases { get; }

    public bool? Linearizable => _findings.History?.Verdict switch { Checking.Verdict.Valid => true, Checking.Verdict.Invalid => false, _ => null };

    private bool WereAllCompared => Members.All(static member => member.Kind == "witness" || member is { Keys: not null, Hash: not null })
        && _recording.Hashes.DistinctBy(static hash => hash.CompactRevision).Count() == 1;

    private IEnumerable<string> Untested(DrillSettings settings)
    {
        string[] plans = [.. DrillPlan.All.Where(plan => plan.Fault != Fault.None && !_recording.Steps.Any(step => step.Plan == plan && step.WasObserved))
            .Select(static plan => plan.Name)];
        (bool Applies, string What)[] gaps =
        [
            (plans.Length > 0, $"the faults of {string.Join(", ", plans)}"),
            (settings.Plans.Any(static plan => plan.Fault == Fault.None), "errors, pauses and watch delays during record, which are shown and not judged"),
            (ExpiredLeases == 0, "the expiry of a lease, for which the drill was too short"),
            (true, "syncs to disk: a killed process loses nothing that the operating system has, so only a --kill that cuts the power tests them"),
            (true, $"values above {Survey.MaxValueBytes} bytes or not in UTF-8, ranges without an end, puts that keep a value or lease, "
                + "and watches that share a stream or ask for fragments or progress"),
            (true, "terms and status fields, the election service, users, membership changes, compaction and backups"),
        ];
        return gaps.Where(static gap => gap.Applies).Select(static gap => gap.What);
    }

    private IEnumerable<Anomaly> FirstExamples()
    {
        foreach (IGrouping<string, Violation> kind in _findings.Violations.GroupBy(static violation => violation.Kind))
        {
            Violation first = kind.MinBy(static violation => violation.TimeNs);
            yield return new Anomaly(first.Kind, SafeText.Escape(first.Example), _recording.Seconds(first.TimeNs));
        }

        if (_findings.History is { Verdict: Checking.Verdict.Invalid } history)
        {
            yield return new Anomaly("history", history.Summary, Seconds);
        }

        foreach (string outage in _recording.Outages)
        {
            yield return new Anomaly("outage", outage, Faults is [.., var last] ? last.AtSeconds : 0);
        }
    }

    private IEnumerable<string> Unchecked(Evidence seen)
    {
        if (_findings.History is { Verdict: Checking.Verdict.Unknown } history)
        {
            yield return $"linearizability was not decided: {history.Summary}";
        }

        (string What, int Count)[] kinds = [("write", CheckedWrites), ("read", Reads), ("watch", Events), ("lock", Locks)];
        foreach ((string what, _) in kinds.Where(static kind => kind.Count == 0))
        {
            yield return $"no {what} succeeded, so none was checked";
        }

        foreach (Step step in _recording.Steps.Where(step => step.Plan.OutlastsLease && !LeaseCheck.WasHeldThrough(seen, step)))
        {
            yield return $"{step.Plan.Name}: the lock was not held through the fault, since its lease could not be renewed in time";
        }
    }

    private IEnumerable<(long FromNs, long ToNs)> Gaps(IEnumerable<Call> calls)
    {
        long[] times = [_recording.StartNs, .. calls.Select(static call => call.EndNs).Append(_recording.EndNs).Order()];
        return times.Zip(times.Skip(1));
    }

    private double LongestPause(long fromNs, long toNs) =>
        Math.Round(_pauses.Max(gap => gap.ToNs >= fromNs && gap.FromNs <= toNs ? gap.ToNs - gap.FromNs : 0) / 1e9, 3);
}

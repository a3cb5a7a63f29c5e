using Veche.Checking;
using Veche.Checking.Histories;
using Veche.Checking.Models;
using Veche.Cli.Client;
using Veche.Cli.Drills.Judging;
using Violation = Veche.Cli.Drills.Judging.Violation;

namespace Veche.Cli.Drills;

/// <summary>A change of leader, with the longest time around it in which no write was committed, or no put acknowledged.</summary>
internal sealed record Failover(double AtSeconds, string From, string To, long Term, double PauseSeconds);

internal sealed record FaultResult(string Plan, string Action, double AtSeconds, double Seconds, bool Observed, double PauseSeconds, bool LockHeld);

/// <summary>The first example of a broken guarantee.</summary>
internal sealed record Anomaly(string Kind, string Example, double AtSeconds);

/// <summary>The judgement of a recording, and its JSON. A count is null when it could not be checked.</summary>
internal sealed class DrillResult
{
    private readonly Recording _recording;
    private readonly (long FromNs, long ToNs)[] _pauses;

    /// <summary>Not public, or the JSON generator would take in all that a recording holds.</summary>
    internal DrillResult(Recording recording, DrillSettings settings)
    {
        _recording = recording;
        var seen = new Evidence(recording, settings);
        Call[] writes = [.. seen.Calls.Where(static call => call.IsAcknowledgedWrite)];

        // With a weak concern puts are acknowledged while nothing commits, and with a strong one it is the other way round.
        _pauses = [.. Gaps(writes.Where(static call => call.Revision > 0)), .. Gaps(writes.Where(static call => call.Function == "write"))];
        (Prefix, ElectionTimeoutSeconds, MaxPauseSeconds) = (settings.Prefix, settings.ElectionTimeout?.TotalSeconds, settings.MaxPause.TotalSeconds);
        Members = [.. recording.Targets.Select(target => new MemberResult(seen, target))];
        Operations = Enum.GetValues<Outcome>()
            .ToDictionary(static outcome => outcome.ToString().ToLowerInvariant(), outcome => seen.Calls.Count(call => call.Outcome == outcome));
        CheckedWrites = writes.Count(call => seen.IsInLedger(call.Key));
        Reads = seen.Calls.Count(static call => call is { Function: "read", IsAnswered: true });
        Answers = seen.Calls.Count(static call => call.IsAnswered);
        ExpiredLeases = LeaseCheck.Expiries(seen);
        Unknowns = [.. recording.Unknowns, .. Members.SelectMany(static member => member.Unknowns), .. StoreCheck.Unknowns(seen), .. WatchCheck.Unknowns(seen)];

        (Call Write, int[] At)[] lost = [.. StoreCheck.LostWrites(seen)];
        int lostCount = Count(lost.Select(one => new Violation(
            "lost write",
            $"{seen.NameOf(one.Write.Member)} acknowledged {one.Write.Key}, and it is gone at {string.Join(", ", one.At.Select(seen.NameOf))}",
            one.Write.EndNs)));
        LostWrites = seen.Copies.Length == 0 ? null : lostCount;
        PhantomWrites = Count(StoreCheck.PhantomWrites(seen));
        MembersAgree = Count(StoreCheck.Differences(seen)) > 0 ? false
            : Members.All(static member => member.Kind == "witness" || member is { Keys: not null, Hash: not null })
                && recording.Hashes.DistinctBy(static hash => hash.CompactRevision).Count() == 1 ? true
            : null;
        StaleReads = Count(AnswerCheck.StaleReads(seen, lost.Select(static one => one.Write)));
        Count(WatchCheck.WrongEvents(seen));
        MissedEvents = recording.LastRevision is null ? null : Members.Sum(static member => member.MissedEvents ?? 0);
        WrongAnswers = Count(AnswerCheck.WrongAnswers(seen).Concat(AnswerCheck.WrongRevisions(seen)).Concat(LeaseCheck.Violations(seen)));
        OverlappingLocks = Count(LeaseCheck.Overlaps(seen));
        Linearizable = seen.ForeignDeletions.Length > 0 ? null : CheckHistory();

        Faults = [.. recording.Steps.Select(step => new FaultResult(
            step.Plan.Name, step.Action, recording.Seconds(step.StartNs), Math.Round((step.EndNs - step.StartNs) / 1e9, 3), step.WasObserved,
            LongestPause(step.StartNs, step.EndNs), LeaseCheck.WasHeldThrough(seen, step)))];
        Anomalies.AddRange(recording.Outages.Select(outage => new Anomaly("outage", outage, Faults is [.., var last] ? last.AtSeconds : 0)));
        (string What, int Count)[] checkedKinds = [("write", CheckedWrites), ("read", Reads), ("watch", Events), ("lock", Locks)];
        Unknowns.AddRange(checkedKinds.Where(static kind => kind.Count == 0).Select(static kind => $"no {kind.What} succeeded, so none was checked"));
        Unknowns.AddRange(recording.Steps.Where(step => step.Plan.OutlastsLease && !LeaseCheck.WasHeldThrough(seen, step))
            .Select(static step => $"{step.Plan.Name}: the lock was not held through the fault, since its lease could not be renewed in time"));
        NotTested = [.. recording.NotTested, .. Untested(settings)];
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

    public List<Anomaly> Anomalies { get; } = [];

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

    public int StaleReads { get; }

    public int PhantomWrites { get; }

    /// <summary>In the drill's keys, and in the hash of all keys.</summary>
    public bool? MembersAgree { get; }

    public int Answers { get; }

    public int WrongAnswers { get; }

    public int Events => Members.Sum(static member => member.Events ?? 0);

    public int? MissedEvents { get; }

    public int Locks => _recording.Holds.Count;

    public int OverlappingLocks { get; }

    public int ExpiredLeases { get; }

    public bool? Linearizable { get; }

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
            (true, "terms and status fields, the election service, users, membership changes, compaction and backups"),
        ];
        return gaps.Where(static gap => gap.Applies).Select(static gap => gap.What);
    }

    private bool? CheckHistory()
    {
        using var history = new MemoryStream();
        Recording.WriteHistory(history, _recording.History());
        history.Position = 0;
        HistoryVerdict verdict = HistoryChecker.Check(HistoryReader.Read(history), HistoryModel.CasRegister, CheckLimits.Default);
        if (verdict.Verdict == Checking.Verdict.Unknown)
        {
            Unknowns.Add($"linearizability was not decided: {verdict.Summary}");
            return null;
        }

        if (verdict.Verdict == Checking.Verdict.Invalid)
        {
            Anomalies.Add(new Anomaly("history", verdict.Summary, _recording.Seconds(_recording.EndNs)));
        }

        return verdict.Verdict == Checking.Verdict.Valid;
    }

    /// <summary>Keeps the first of each kind as its example.</summary>
    private int Count(IEnumerable<Violation> violations)
    {
        Violation[] all = [.. violations];
        Anomalies.AddRange(all.GroupBy(static violation => violation.Kind).Select(static kind => kind.MinBy(static violation => violation.TimeNs))
            .Select(first => new Anomaly(first.Kind, Veche.Server.SafeText.Escape(first.Example), _recording.Seconds(first.TimeNs))));
        return all.Length;
    }

    private IEnumerable<(long FromNs, long ToNs)> Gaps(IEnumerable<Call> calls)
    {
        long[] times = [_recording.StartNs, .. calls.Select(static call => call.EndNs).Append(_recording.EndNs).Order()];
        return times.Zip(times.Skip(1));
    }

    private double LongestPause(long fromNs, long toNs) =>
        Math.Round(_pauses.Max(gap => gap.ToNs >= fromNs && gap.FromNs <= toNs ? gap.ToNs - gap.FromNs : 0) / 1e9, 3);
}

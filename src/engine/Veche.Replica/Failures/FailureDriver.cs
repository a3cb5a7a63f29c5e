using Veche.Raft;

namespace Veche.Replica.Failures;

/// <summary>The entry at which a handler has thrown. No later entry is applied.</summary>
internal sealed class StuckCommand(Entry entry, StateMachineFailedException failure, long sinceNs)
{
    public Entry Entry => entry;

    public StateMachineFailedException Failure => failure;

    public long SinceNs => sinceNs;

    public bool IsLocal { get; } = LocalFailures.Include(failure.InnerException);

    public string Thrown => failure.InnerException!.GetType().FullName + (IsLocal ? " (local)" : string.Empty);

    /// <summary>The member that has proposed it, where its caller waits.</summary>
    public MemberId Origin => CommandHeader.TryRead(entry.Data, out MemberId origin, out _, out _) ? origin : MemberId.None;

    /// <summary>The origin is known to run this member's build, so its handler has thrown too, or will.</summary>
    public bool OriginHasThisBuild { get; set; }

    public bool IsSkipped { get; set; }

    /// <summary>Remembered, because that member may be silent at the next question.</summary>
    public MemberId AppliedAt { get; set; }
}

/// <summary>
/// Decides what becomes of a command whose handler throws. The member stays before it, and asks the others. When they have thrown too, the command's origin has
/// the leader append a skip (<see cref="SkipLog"/>). The origin could have given the caller a result, so the leader decides for a silent one only
/// if both run the same build. Not thread-safe.
/// </summary>
/// <param name="skips">Of the member's log.</param>
/// <param name="appliedIndex">Of the state as it was loaded.</param>
/// <param name="lastIndexAtStart">An earlier process may have applied the entries through here.</param>
/// <param name="isReplayVerified">The start has shown that none of those that it did apply throws now.</param>
internal sealed class FailureDriver(SkipLog skips, long appliedIndex, long lastIndexAtStart, bool isReplayVerified)
{
    /// <summary>How long a slow member is waited for. Below the default time after which a leader counts as stalled.</summary>
    public const long PatienceNs = 3_000_000_000;

    private readonly HashSet<long> _obeyed = [];

    /// <summary>Members that were waited for in vain. They count as down until they keep up again, or each failure would stop all commands anew.</summary>
    private readonly HashSet<MemberId> _silent = [];
    private long _takesStateFromNs = long.MinValue;
    private long _appliedIndex = appliedIndex;

    /// <summary>After this index, <see cref="_obeyed"/> has every command that the state lacks.</summary>
    private long _knownAfter = appliedIndex;

    public SkipLog Skips => skips;

    public StuckCommand? Stuck { get; private set; }

    /// <summary>The state has half of a command. It must not be read, saved or built on.</summary>
    public bool IsHalfChanged => Stuck is { Failure.IsRolledBack: false };

    /// <summary>Follows the log. Call it before the output is carried out.</summary>
    public void Stepped(ReplicaOutput output, RaftCore core)
    {
        foreach (LogWrite write in output.Writes)
        {
            skips.Write(write);
        }

        skips.Commit(Math.Min(core.CommitIndex, core.PersistedIndex));
        if (output.Compact?.Position.Index is { } compacted)
        {
            skips.Compact(compacted);
            _knownAfter = Math.Max(_knownAfter, compacted);
            _obeyed.RemoveWhere(index => index <= _knownAfter);
        }
    }

    /// <summary>A skip that is not committed yet may be, or may be cut off. Until then its command can be neither applied nor skipped.</summary>
    public bool MustWaitAt(long index) =>
        IsHalfChanged || index <= skips.UnknownThrough || ((Stuck?.Entry.Index == index || skips.Has(index)) && !skips.IsCommitted(index));

    /// <summary>Marks the commands that are skipped, and ends the batch before one that must wait. That may leave it empty.</summary>
    public void Prepare(ApplyBatch batch)
    {
        for (int i = 0; i < batch.Count; i++)
        {
            long index = batch.Entries[i].Position.Index;
            if (MustWaitAt(index))
            {
                batch.EndBefore(index);
            }
            else if (skips.Has(index))
            {
                StuckCommand? thrown = Stuck?.Entry.Index == index ? Stuck : null;
                thrown?.IsSkipped = true;
                batch.Skip(i, thrown?.Failure.InnerException);
                _obeyed.Add(index);
            }
        }
    }

    /// <summary>Ends the batch before the command that has thrown.</summary>
    public void Threw(List<Entry> entries, ApplyBatch batch, StateMachineFailedException failure, long nowNs)
    {
        Stuck = new StuckCommand(entries.Find(entry => entry.Index == failure.At.Index), failure, nowNs);
        batch.EndBefore(failure.At.Index);
    }

    /// <summary>The handler that is running at this entry will count as having thrown. Until it returns, the state has half of the command.</summary>
    public StuckCommand Abandoned(Entry entry, StateMachineFailedException failure, long nowNs) => Stuck = new StuckCommand(entry, failure, nowNs);

    /// <summary>Returns why the state is wrong, when one of these entries skips a command that it has applied; otherwise null.</summary>
    public string? Applied(List<Entry> entries)
    {
        _appliedIndex = entries[^1].Index;
        Stuck = Stuck?.Entry.Index > _appliedIndex ? Stuck : null;
        foreach (Entry entry in entries)
        {
            if (SkipLog.TargetOf(entry) is { } target && target > _knownAfter && !_obeyed.Contains(target))
            {
                return $"it has applied entry {target}, which the cluster has skipped";
            }
        }

        return null;
    }

    public void Installed(long index)
    {
        Stuck = null;
        _appliedIndex = index;
        _knownAfter = index;
        _obeyed.Clear();
    }

    public FailureReport Report(long index, long nowNs)
    {
        if (skips.Has(index))
        {
            return new(EntryFate.Skipping);
        }

        if (index <= _appliedIndex)
        {
            return new(EntryFate.Applied);
        }

        if (Stuck?.Entry.Index == index)
        {
            return new(EntryFate.Threw, Stuck.Thrown);
        }

        return new(nowNs - Stuck?.SinceNs >= PatienceNs ? EntryFate.Absent : EntryFate.Behind);
    }

    /// <summary>The members will not skip it themselves, or should have by now. An operator is to be told.</summary>
    public bool IsOverdue(StuckCommand stuck, long nowNs) =>
        stuck == Stuck && (stuck.IsLocal || IsHalfChanged || !stuck.AppliedAt.IsNone || nowNs - stuck.SinceNs > 2 * PatienceNs);

    /// <summary>False for a member whose answer is not worth waiting for, unless the entry cannot be decided without it.</summary>
    public bool Awaits(MemberId member, StuckCommand stuck, long nowNs) => !_silent.Contains(member) || nowNs - stuck.SinceNs >= PatienceNs;

    /// <summary>Call it for every answer, also for one that was not awaited.</summary>
    public void Heard(MemberId member, FailureReport report)
    {
        if (report.Fate is EntryFate.Threw or EntryFate.Applied)
        {
            _silent.Remove(member);
        }
    }

    /// <summary>
    /// True when this member is to take the state of one that has applied the entry, whose caller may have its result. A store that the machine has failed
    /// could not load it. The pause bounds what a member costs the others when it throws at every command.
    /// </summary>
    public bool TakesState(StuckCommand stuck, IEnumerable<FailureReport> reports, long nowNs)
    {
        bool takes = stuck == Stuck && !skips.Has(stuck.Entry.Index) && !(stuck.IsLocal && IsHalfChanged) && nowNs >= _takesStateFromNs
            && reports.Contains(new FailureReport(EntryFate.Applied));
        _takesStateFromNs = takes ? nowNs + PatienceNs : _takesStateFromNs;
        return takes;
    }

    /// <summary>Another member asks this one to append a skip.</summary>
    public bool MayAppend(long index, StepContext context) => context.Leads && Report(index, context.NowNs).Fate == EntryFate.Threw;

    /// <summary>Why the leader is not to be asked for a skip, and what to do; null when it is.</summary>
    /// <param name="stuck">What the others were asked about.</param>
    /// <param name="reports">Their answers.</param>
    /// <param name="context">After the answers.</param>
    /// <param name="isOrdered">By an operator.</param>
    public string? Obstacle(StuckCommand stuck, IReadOnlyDictionary<MemberId, FailureReport> reports, StepContext context, bool isOrdered)
    {
        FailureReport Of(MemberId member) => reports.GetValueOrDefault(member) is { Fate: not EntryFate.Behind } report
            ? report
            : new FailureReport(_silent.Contains(member) ? EntryFate.Absent : EntryFate.Behind);
        MemberId First(Func<FailureReport, bool> matches) => context.Others.FirstOrDefault(other => matches(Of(other)));

        if (skips.IsCommitted(stuck.Entry.Index) && !stuck.Failure.IsRolledBack)
        {
            return "It is skipped. Restart this member, whose state has half of it";
        }

        if (stuck != Stuck || skips.Has(stuck.Entry.Index))
        {
            return "A skip is being committed";
        }

        stuck.AppliedAt = stuck.AppliedAt.IsNone ? First(static report => report.Fate == EntryFate.Applied) : stuck.AppliedAt;
        if (!stuck.AppliedAt.IsNone)
        {
            return $"Member {stuck.AppliedAt.Value} has applied it, so the cause is at this member. If this lasts, fix its disk, memory or build, and restart it";
        }

        if (First(static report => report.Fate == EntryFate.DoesNotIsolate) is { IsNone: false } unaware)
        {
            return $"Member {unaware.Value} would ignore a skip. Start it with {nameof(TypedStateMachine.IsolatesFailures)}";
        }

        // A member with a skip that was never committed waits before the entry too.
        int stopped = context.Voters.Count(voter => voter == context.Self.Value || Of(new MemberId(voter)).Fate is EntryFate.Threw or EntryFate.Skipping);
        if (2 * stopped <= context.Voters.Length)
        {
            return "No majority of the voters has thrown at it yet. Start the members that are down";
        }

        bool isOriginSilent = Of(stuck.Origin).Fate is EntryFate.Behind or EntryFate.Absent;
        if (context.NowNs - stuck.SinceNs >= PatienceNs)
        {
            _silent.UnionWith([.. context.Others.Where(other => Of(other).Fate == EntryFate.Behind)]);
            _silent.UnionWith(isOriginSilent ? [stuck.Origin] : []);
        }

        bool standsIn = context.Leads && stuck.OriginHasThisBuild && isOriginSilent && _silent.Contains(stuck.Origin);
        return isOrdered ? null : ObstacleWithoutOperator(stuck, First, context, standsIn);
    }

    private string? ObstacleWithoutOperator(StuckCommand stuck, Func<Func<FailureReport, bool>, MemberId> first, StepContext context, bool standsIn)
    {
        if (stuck.IsLocal)
        {
            return "The machine may be the cause. Check its disk and memory and restart this member, or skip the entry";
        }

        if (!stuck.Failure.IsRolledBack)
        {
            return "The state cannot be rolled back. Skip the entry, then restart each member";
        }

        if (first(report => report.Fate == EntryFate.Threw && report.Thrown != stuck.Thrown) is { IsNone: false } other)
        {
            return $"Member {other.Value} has thrown another exception. Restart the member that is at fault, or skip the entry";
        }

        if (stuck.Origin != context.Self && !standsIn)
        {
            return $"Member {stuck.Origin.Value} has proposed it, and decides. If that member is down, start it or skip the entry";
        }

        bool isReplayed = stuck.Entry.Index <= lastIndexAtStart;
        if (isReplayed && !isReplayVerified)
        {
            return "It may have been applied before this start. Run the previous build, or skip the entry";
        }

        // Before its restart, this member may have heard that another has applied the entry.
        bool isPatient = isReplayed || context.NowNs - stuck.SinceNs < PatienceNs;
        return first(report => (report.Fate == EntryFate.Behind && isPatient) || (report.Fate == EntryFate.Absent && isReplayed)) is { IsNone: false } silent
            ? $"Member {silent.Value} has not told what it made of it. If that member is down, start it or skip the entry"
            : null;
    }
}

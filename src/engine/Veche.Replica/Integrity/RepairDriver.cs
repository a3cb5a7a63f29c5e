using Veche.Raft;

namespace Veche.Replica.Integrity;

/// <summary>
/// Decides when states are compared, and keeps one that is damaged or differs from being served until another member's has replaced it and a later check
/// agrees. Each method is a step that adds to <see cref="Effects"/>. An adapter hashes the state and carries the reports. Not thread-safe.
/// </summary>
/// <param name="self">The member.</param>
/// <param name="state">The number of its first state. It counts up, and must not repeat while an earlier report may still arrive.</param>
/// <param name="first">Where the first slice of a comparison begins.</param>
/// <param name="intervalNs">Between a leader's checks; null for never.</param>
internal sealed class RepairDriver<TCursor>(ulong self, ulong state, TCursor first, long? intervalNs)
    where TCursor : IEquatable<TCursor>
{
    public const long AskAgainNs = 2_000_000_000;
    public const long BackoffNs = 600_000_000_000;

    /// <summary>The second comes from another member than the first.</summary>
    public const int MaxReplacementsInARow = 2;

    /// <summary>Where the check began that found the difference.</summary>
    private Tuple<TCursor>? _doubtful;
    private long? _checkAtNs;

    /// <summary>When to ask for a check while verifying, or for a state while backing off.</summary>
    private long _askAtNs = long.MaxValue;
    private long _stoppedAtNs;
    private long _differedAt;
    private int _replacements;
    private bool _tellsUndecided;

    public ulong Self => self;

    public Queue<RepairEffect> Effects { get; } = new();

    public HashVote<TCursor> Vote { get; } = new(self, state, first);

    public CheckBudget Budget { get; } = new();

    /// <summary>Null where the log has no alarms.</summary>
    public QuarantineAlarm? Alarm { get; init; }

    public RepairStage Phase { get; private set; }

    /// <summary>Why nothing is to be served; null when everything is.</summary>
    public string? Reason { get; private set; }

    /// <summary>The index at which the new state stood when it came.</summary>
    public long ReplacedAt { get; private set; }

    /// <summary>When <see cref="Tick"/> has something to do, if nothing happens before.</summary>
    public long NextNs => _tellsUndecided || (_checkAtNs is null && intervalNs is not null)
        ? long.MinValue
        : Math.Min(Math.Min(_askAtNs, _checkAtNs ?? long.MaxValue), Alarm?.NextNs ?? long.MaxValue);

    public void Tick(long nowNs, bool leads)
    {
        if ((Phase == RepairStage.None) != (Reason is null) || (Phase is RepairStage.Verifying or RepairStage.BackingOff) != (_askAtNs != long.MaxValue))
        {
            throw new InvariantBrokenException($"A repair in phase {Phase} has the reason '{Reason}' and asks again at {_askAtNs}.");
        }

        if (Phase == RepairStage.BackingOff && nowNs >= _askAtNs)
        {
            Enter($"it still differed at index {_differedAt}", RepairCause.Found, nowNs);
        }

        Alarm?.Tick(nowNs, Effects);
        if (nowNs >= _askAtNs)
        {
            _askAtNs = nowNs + AskAgainNs;
            Effects.Enqueue(new RepairEffect.Check<TCursor>(_doubtful is null ? Vote.Next : _doubtful.Item1));
        }

        if (_tellsUndecided)
        {
            _tellsUndecided = false;
            Effects.Enqueue(new RepairEffect.Alarm(Member: 0, IsLifted: false, Alarm!.Episode));
        }

        _checkAtNs ??= nowNs + intervalNs;
        if (nowNs >= _checkAtNs)
        {
            _checkAtNs = nowNs + intervalNs;
            if (leads && Phase == RepairStage.None && Budget.AllowsPeriodic(nowNs))
            {
                Effects.Enqueue(new RepairEffect.Check<TCursor>(Vote.Next));
            }
        }
    }

    /// <summary>The state is not to be trusted. False when it is being replaced already.</summary>
    public bool Enter(string reason, RepairCause cause, long nowNs, Tuple<TCursor>? doubtful = null)
    {
        if (Phase == RepairStage.Replacing)
        {
            return false;
        }

        _stoppedAtNs = Phase == RepairStage.None ? nowNs : _stoppedAtNs;
        _doubtful = doubtful ?? _doubtful;
        _askAtNs = long.MaxValue;
        Reason = reason;
        Phase = RepairStage.Replacing;
        Renew();
        Alarm?.Raise(nowNs);
        Effects.Enqueue(new RepairEffect.StopServing(reason, cause));
        if (cause == RepairCause.Unverified)
        {
            Replaced(0, nowNs);
        }

        return true;
    }

    /// <summary>Hashing found the state of this number damaged. It may have been replaced since.</summary>
    public void Unreadable(ulong hashed, string reason, long nowNs)
    {
        if (hashed == Vote.State)
        {
            Enter(reason, RepairCause.Found, nowNs);
        }
    }

    /// <summary>Another state was installed, for whatever reason. Reports of the one before no longer count.</summary>
    public void Renew() => Vote.Renew(Vote.State + 1);

    /// <summary>Another member's state has replaced the distrusted one. Does nothing unless one was awaited.</summary>
    public void Replaced(long index, long nowNs)
    {
        if (Phase == RepairStage.Replacing)
        {
            Phase = RepairStage.Verifying;
            ReplacedAt = index;
            _askAtNs = nowNs;
        }
    }

    /// <summary>A check was applied.</summary>
    public void Opened(long index, TCursor from, bool leads) => Vote.Opened(index, from).ForEach(finding => Tell(finding, leads));

    /// <summary>Counts a report. A majority of <paramref name="voters"/> decides.</summary>
    public void Reported(HashReport<TCursor> report, IReadOnlyCollection<ulong> voters, bool leads, long nowNs)
    {
        if (Vote.Reported(report, voters) is not { } finding)
        {
            return;
        }

        Tell(finding, leads);
        if (finding.Verdict == HashVerdict.Agrees)
        {
            Agrees(finding, nowNs);
        }
        else if (finding.Verdict == HashVerdict.Differs)
        {
            Differs(finding, nowNs);
        }
    }

    /// <summary>The proposal of an effect has ended: it was applied here, or its outcome is unknown.</summary>
    public void Ended(RepairEffect proposal, bool isApplied, long nowNs)
    {
        if (proposal is RepairEffect.Alarm alarm && Alarm!.Ended(alarm, isApplied, nowNs) && Phase == RepairStage.Verified)
        {
            Serve(nowNs);
        }
    }

    private void Tell(HashFinding<TCursor> finding, bool leads)
    {
        _tellsUndecided |= leads && Alarm is not null && finding.Verdict == HashVerdict.Undecided;
        Effects.Enqueue(new RepairEffect.Verdict<TCursor>(finding));
    }

    private void Differs(HashFinding<TCursor> finding, long nowNs)
    {
        _differedAt = finding.Index;
        if (Phase == RepairStage.Verifying && _replacements >= MaxReplacementsInARow)
        {
            Phase = RepairStage.BackingOff;
            _askAtNs = nowNs + BackoffNs;
            Reason = $"{finding.Reason}. So it was after each of {_replacements} replacements: its code saves or applies differently, or its hardware is faulty. "
                + $"It asks for no other state until a check agrees, it is restarted, or {BackoffNs / 60_000_000_000} minutes have passed";
            Effects.Enqueue(new RepairEffect.BackOff(Reason));
        }
        else if (Phase != RepairStage.BackingOff && Enter(finding.Reason, RepairCause.Found, nowNs, Tuple.Create(finding.From)))
        {
            _replacements++;
        }
    }

    private void Agrees(HashFinding<TCursor> finding, long nowNs)
    {
        if (Phase == RepairStage.BackingOff && finding.Index > _differedAt)
        {
            // The cause may be gone. A check does not see everything, so a state that has differed is replaced in any case.
            _askAtNs = nowNs;
        }

        if (Phase != RepairStage.Verifying || finding.Index <= ReplacedAt || _doubtful?.Item1.Equals(finding.From) == false)
        {
            return;
        }

        Phase = RepairStage.Verified;
        _askAtNs = long.MaxValue;
        Alarm?.Lift(nowNs);
        if (Alarm is null)
        {
            Serve(nowNs);
        }
    }

    private void Serve(long nowNs)
    {
        Effects.Enqueue(new RepairEffect.Serve(Reason!, ReplacedAt, nowNs - _stoppedAtNs));
        Phase = RepairStage.None;
        Reason = null;
        _doubtful = null;
        _replacements = 0;
    }
}

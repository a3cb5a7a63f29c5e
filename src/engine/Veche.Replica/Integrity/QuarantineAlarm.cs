namespace Veche.Replica.Integrity;

/// <summary>A member's alarm in the log. Proposals are lost, late or applied twice, and still the last one must lift it.</summary>
internal sealed class QuarantineAlarm(ulong self)
{
    public const long RetryAfterNs = 500_000_000;

    private long _raiseAtNs = long.MaxValue;
    private long _liftAtNs = long.MaxValue;
    private bool _isWanted;
    private bool _isRaised;

    /// <summary>The log has lifted this episode's alarm, which <see cref="Ended"/> may hear only later. Also true before the first episode.</summary>
    private bool _isLifted = true;

    /// <summary>Counts quarantines. The outcome of a proposal of an earlier one means nothing.</summary>
    public long Episode { get; private set; }

    public long NextNs => _isRaised ? Math.Min(_raiseAtNs, _liftAtNs) : _raiseAtNs;

    public void Raise(long nowNs)
    {
        Episode++;
        _isWanted = true;
        _isRaised = _isLifted = false;
        _raiseAtNs = nowNs;
        _liftAtNs = long.MaxValue;
    }

    public void Lift(long nowNs)
    {
        _isWanted = false;
        _liftAtNs = nowNs;
    }

    /// <summary>The log has raised or lifted it.</summary>
    public void Applied(bool isLifted, long nowNs)
    {
        if (isLifted)
        {
            _isLifted = !_isWanted;
            return;
        }

        _isRaised = true;
        if (_isLifted)
        {
            // It was on its way for long, and came after the one that lifts it.
            _liftAtNs = nowNs;
        }
    }

    public void Tick(long nowNs, Queue<RepairEffect> effects)
    {
        if (_isRaised && !_isWanted)
        {
            // The retry of a raising whose outcome was unknown would come after the lifting.
            _raiseAtNs = long.MaxValue;
        }

        if (nowNs >= _raiseAtNs)
        {
            _raiseAtNs = long.MaxValue;
            effects.Enqueue(new RepairEffect.Alarm(self, IsLifted: false, Episode));
        }

        if (nowNs >= _liftAtNs && _isRaised)
        {
            _liftAtNs = long.MaxValue;
            effects.Enqueue(new RepairEffect.Alarm(self, IsLifted: true, Episode));
        }
    }

    /// <summary>A proposal has ended. True when it has lifted the alarm.</summary>
    public bool Ended(RepairEffect.Alarm proposal, bool isApplied, long nowNs)
    {
        if (proposal.Episode != Episode || proposal.Member != self)
        {
            return false;
        }

        if (!proposal.IsLifted)
        {
            _isRaised |= isApplied;
            _raiseAtNs = isApplied ? long.MaxValue : nowNs + RetryAfterNs;
            return false;
        }

        _isLifted |= isApplied;
        _liftAtNs = isApplied ? _liftAtNs : nowNs + RetryAfterNs;
        return isApplied;
    }
}

using Veche.Replica;

namespace Veche.Hosting;

/// <summary>
/// Linearizable reads: those that arrive while one confirmation is on its way share the next. Callers add themselves from any thread; the loop begins and
/// completes confirmations; the sweep ends what is too late. All fields are guarded by the lock.
/// </summary>
internal sealed class ReadRounds
{
    private readonly MemberClock _clock;
    private readonly Lock _lock = new();
    private readonly Dictionary<long, (ReadGroup Group, List<ReadWaiter> Waiters, long BeganNs)> _underWay = [];
    private readonly Stack<List<ReadWaiter>> _spare = [];
    private readonly ReadGroup _strict = new(allowLease: false);
    private readonly ReadGroup _lease = new(allowLease: true);
    private readonly ReadGroup _lagging = new(allowLease: false);

    /// <summary>Those that only ask who leads. In another group they would wait for the state machine.</summary>
    private readonly ReadGroup _leadership = new(allowLease: false);
    private readonly ReadGroup[] _groups;
    private long _lastRead;

    public ReadRounds(MemberClock clock)
    {
        _clock = clock;
        _groups = [_strict, _lease, _lagging, _leadership];
    }

    /// <summary>True while a read waits.</summary>
    public bool AnyWaiting
    {
        get
        {
            lock (_lock)
            {
                return _underWay.Count > 0 || _groups.Any(static group => group.Gathering.Count > 0);
            }
        }
    }

    /// <summary>Adds a read to the next confirmation.</summary>
    /// <returns>True when that can begin at once, or needs the alarm: the caller wakes the loop.</returns>
    public bool Add(ReadWaiter waiter, ReadBarrier barrier)
    {
        ReadGroup group = barrier switch
        {
            { AllowLease: true } => _lease,
            { MaxEntriesBehind: long.MaxValue } => _leadership,
            { MaxEntriesBehind: > 0 } => _lagging,
            _ => _strict,
        };
        lock (_lock)
        {
            group.Add(waiter, barrier.MaxEntriesBehind);
            return group.MayBegin(_clock) || (group.Gathering.Count == 1 && group.DueNs != long.MaxValue);
        }
    }

    /// <summary>Ends a read's wait when the token is cancelled.</summary>
    public CancellationTokenRegistration CancelWith(ReadWaiter waiter, CancellationToken cancellationToken) =>
        cancellationToken.UnsafeRegister((_, token) => Remove(waiter)?.Fail(new OperationCanceledException(token)), null);

    private ReadWaiter? Remove(ReadWaiter waiter)
    {
        lock (_lock)
        {
            return _groups.Any(group => group.Gathering.Remove(waiter)) || _underWay.Values.Any(round => round.Waiters.Remove(waiter)) ? waiter : null;
        }
    }

    /// <summary>Begins the confirmations that reads wait for. Called by the loop.</summary>
    public void Begin(Veche.Replica.Replica replica, ReplicaOutput output)
    {
        foreach (ReadGroup group in _groups)
        {
            Begin(group, replica, output);
        }

        // After the steps, each of which sets the deadline.
        lock (_lock)
        {
            foreach (ReadGroup group in _groups)
            {
                output.DeadlineNs = Math.Min(output.DeadlineNs, group.DueNs);
            }
        }
    }

    private void Begin(ReadGroup group, Veche.Replica.Replica replica, ReplicaOutput output)
    {
        long readId;
        long maxEntriesBehind;
        lock (_lock)
        {
            if (group.Gathering.Count == 0 || !group.MayBegin(_clock))
            {
                return;
            }

            readId = ++_lastRead;
            maxEntriesBehind = group.MaxEntriesBehind;
            long nowNs = _clock.NowNs;
            _underWay.Add(readId, (group, group.Take(_spare.TryPop(out List<ReadWaiter>? spare) ? spare : [], nowNs), nowNs));
        }

        // Some may have come after the turn had begun, and a lease must hold when a read is asked for, not only before.
        replica.Step(new ReplicaInput.Read(readId, group.AllowLease, maxEntriesBehind), _clock.NowNs, output);
    }

    /// <summary>Answers the reads of confirmations that are through. Called by the loop.</summary>
    /// <param name="ready">The confirmations.</param>
    /// <param name="appliedIndex">What the state machine has applied.</param>
    /// <returns>True when more reads wait, and the loop is to be woken for them.</returns>
    public bool Complete(List<long> ready, long appliedIndex)
    {
        bool more = false;
        foreach (long readId in ready)
        {
            List<ReadWaiter> waiters;
            lock (_lock)
            {
                if (!_underWay.Remove(readId, out (ReadGroup Group, List<ReadWaiter> Waiters, long BeganNs) round))
                {
                    continue;
                }

                round.Group.End(_clock.NowNs - round.BeganNs);
                more |= round.Group.Gathering.Count > 0;
                waiters = round.Waiters;
            }

            foreach (ReadWaiter waiter in waiters)
            {
                waiter.Complete(appliedIndex);
            }

            waiters.Clear();
            lock (_lock)
            {
                _spare.Push(waiters);
            }
        }

        return more;
    }

    /// <summary>Refuses the reads whose deadline has passed.</summary>
    public void Sweep(long nowNs, bool knowsLeader)
    {
        List<ReadWaiter> expired = [];
        lock (_lock)
        {
            foreach (ReadGroup group in _groups)
            {
                TakeExpired(group.Gathering, nowNs, expired);
            }

            foreach ((_, List<ReadWaiter> waiters, _) in _underWay.Values)
            {
                TakeExpired(waiters, nowNs, expired);
            }
        }

        if (expired.Count == 0)
        {
            return;
        }

        RefusedException reason = knowsLeader
            ? new RefusedException(RefusalReason.TimedOut, "the leader did not confirm the read before the deadline")
            : new RefusedException(RefusalReason.NoLeader, "no leader was found before the deadline");
        foreach (ReadWaiter waiter in expired)
        {
            waiter.Fail(reason);
        }
    }

    private static void TakeExpired(List<ReadWaiter> from, long nowNs, List<ReadWaiter> into)
    {
        for (int i = from.Count - 1; i >= 0; i--)
        {
            if (from[i].DeadlineNs <= nowNs)
            {
                into.Add(from[i]);
                from.RemoveAt(i);
            }
        }
    }

    /// <summary>Refuses every read that waits.</summary>
    public void FailAll(Exception exception)
    {
        List<ReadWaiter> all;
        lock (_lock)
        {
            all = [.. _groups.SelectMany(static group => group.Gathering), .. _underWay.Values.SelectMany(static round => round.Waiters)];
            foreach (ReadGroup group in _groups)
            {
                group.Gathering.Clear();
            }

            foreach ((_, List<ReadWaiter> waiters, _) in _underWay.Values)
            {
                waiters.Clear();
            }
        }

        foreach (ReadWaiter waiter in all)
        {
            waiter.Fail(exception is RefusedException ? exception : new RefusedException(RefusalReason.Stopping, exception.Message));
        }
    }
}

using Veche.Simulation.Tracing;

namespace Veche.Lab.Systems.Zab;

/// <summary>The leader's side of discovery, synchronisation and broadcast.</summary>
internal sealed partial class ZabNode
{
    /// <summary>Z4.</summary>
    private void OnFollowerInfo(int from, FollowerInfo info)
    {
        _learners[from] = new Learner { AcceptedEpoch = info.AcceptedEpoch, HeardNs = NowNs };
        if (_epoch == 0 && _learners.Count + 1 >= Quorum)
        {
            // Above everything that any of a quorum has agreed to.
            _epoch = Math.Max(_acceptedEpoch, _learners.Values.Max(static learner => learner.AcceptedEpoch)) + 1;
            _acceptedEpoch = _epoch;
            Remember(() => Send(_learners.Keys, new LeaderInfo(_epoch)));
        }
        else if (_epoch > 0)
        {
            Send(from, new LeaderInfo(_epoch));
        }
    }

    private void ReceiveAsLeader(int from, Learner learner, Message message)
    {
        switch (message)
        {
            case AckEpoch ack when (ack.CurrentEpoch, ack.LastEpoch, ack.End).CompareTo((_currentEpoch, LastEpoch, End)) > 0 && _phase == Phase.Discovering:
                Look("a follower has a more recent history");
                break;
            case AckEpoch ack: // Z6
                learner.History = ack;
                Synchronise();
                break;
            case AckNewLeader ack when ack.Epoch == _epoch: // Z8
                (learner.HasEpoch, learner.Acked) = (true, Math.Max(learner.Acked, ack.End));
                if (_phase == Phase.Broadcasting)
                {
                    Send(from, new UpToDate(_epoch, _committed));
                }
                else if (_learners.Values.Count(static other => other.HasEpoch) + 1 >= Quorum)
                {
                    Serve();
                }

                break;
            case Ack ack when ack.Epoch == _epoch: // Z11
                learner.Acked = Math.Max(learner.Acked, ack.End);
                CommitWhatIsAcked();
                break;
            case Forward forward when _phase == Phase.Broadcasting: // Z9
                Propose(forward.Record with { Epoch = _epoch }, from, forward.Request);
                break;
            case SyncRequest request: // Z12
                Send(from, new SyncAnswer(request.Request, _committed));
                break;
        }
    }

    /// <summary>Z6. A follower that took over this history earlier would outvote servers on which the old leader can still commit.</summary>
    private void Synchronise()
    {
        if (_phase != Phase.Broadcasting && _learners.Values.Count(static learner => learner.History is not null || learner.IsSynchronising) + 1 < Quorum)
        {
            return;
        }

        foreach ((int follower, Learner learner) in _learners)
        {
            if (learner.History is { } history)
            {
                bool isPrefix = history.End <= End && EpochBefore(history.End) == history.LastEpoch;
                int since = isPrefix ? history.End : 0;
                (learner.History, learner.IsSynchronising) = (null, true);
                Send(follower, new NewLeader(_epoch, since, [.. Log.Skip(since)], IsWhole: !isPrefix));
            }
        }
    }

    /// <summary>Z8. A quorum has the leader's history: it is committed, and the epoch begins.</summary>
    private void Serve()
    {
        _phase = Phase.Broadcasting;
        _currentEpoch = _epoch;
        _committed = End;
        _halfTicks = 0;
        SetTimer(Tick, HalfTickMs);
        ApplyThrough(_committed);
        Show(TraceRole.Leader, _epoch, Self, End, _committed);
        Remember(() => Send(_learners.Where(static learner => learner.Value.HasEpoch).Select(static learner => learner.Key), new UpToDate(_epoch, _committed)));
    }

    /// <summary>Z9.</summary>
    private void Propose(LogRecord record, int origin, long request)
    {
        Append(record);
        int end = End;
        _origins[end] = (origin, request);

        // Also to those that are still being brought up to date: what they were sent ends before it.
        Send(
            _learners.Where(static learner => learner.Value.IsSynchronising).Select(static learner => learner.Key),
            new Proposal(_epoch, end - 1, record, origin, request));
        Durably(() =>
        {
            _ownAcked = Math.Max(_ownAcked, end);
            CommitWhatIsAcked();
        });
    }

    /// <summary>Z11.</summary>
    private void CommitWhatIsAcked()
    {
        if (!Leads || _phase != Phase.Broadcasting)
        {
            return;
        }

        int acked = _learners.Values.Select(static learner => learner.Acked).Append(_ownAcked).OrderDescending().ElementAtOrDefault(Quorum - 1);
        if (acked > _committed)
        {
            Send(_learners.Where(static learner => learner.Value.HasEpoch).Select(static learner => learner.Key), new Committed(_epoch, acked));
            CommitThrough(acked);
        }
    }

    /// <summary>What a leader knows of one that follows.</summary>
    private sealed class Learner
    {
        public long AcceptedEpoch { get; init; }

        public long HeardNs { get; set; }

        /// <summary>Its ACKEPOCH, until that is answered.</summary>
        public AckEpoch? History { get; set; }

        /// <summary>It was sent the history, and gets what is proposed from then on.</summary>
        public bool IsSynchronising { get; set; }

        /// <summary>It has answered NEWLEADER.</summary>
        public bool HasEpoch { get; set; }

        public int Acked { get; set; }
    }
}

namespace Veche.Raft;

/// <summary>Linearizable reads without the log: ReadIndex (thesis §6.4) and the leader's lease (thesis §6.4.1).</summary>
internal sealed partial class RaftCore
{
    private void OnReadIndex(long readId, bool allowLease)
    {
        switch (_state)
        {
            case LeaderState leader when allowLease && HasLease(leader, _own.NowNs):
                _out.Reads.Add(new ReadOutcome(readId, CommitIndex, Refusal.None));
                break;
            case LeaderState leader:
                leader.Reads.Fresh.Add((MemberId.None, readId));
                break;
            case FollowerState { Leader.IsNone: false } follower:
                follower.ReadsAtLeader.Add(readId);
                Send(new ReadIndexRequest(Id, follower.Leader, Term, readId, allowLease));
                break;
            default:
                _out.Reads.Add(new ReadOutcome(readId, 0, Refusal.NotLeader));
                break;
        }
    }

    private void OnReadIndexRequest(ReadIndexRequest request)
    {
        if (_state is LeaderState holder && request.AllowLease && HasLease(holder, _own.NowNs))
        {
            GrantRead(request.From, request.ReadId, CommitIndex);
        }
        else if (_state is LeaderState leader && leader.Reads.Count < ReadQueue.MaxWaiting)
        {
            leader.Reads.Fresh.Add((request.From, request.ReadId));
        }
        else
        {
            RefuseRead(request.From, request.ReadId, Refusal.NotLeader);
        }
    }

    private void OnReadIndexReply(ReadIndexReply reply)
    {
        if (_state is FollowerState follower && follower.ReadsAtLeader.Remove(reply.ReadId))
        {
            _out.Reads.Add(reply.Refused
                ? new ReadOutcome(reply.ReadId, 0, Refusal.LeaderChanged)
                : new ReadOutcome(reply.ReadId, reply.Index, Refusal.None));
        }
    }

    /// <summary>
    /// Starts one round for all reads of this step. Before the empty entry of the term has committed, the commit index may be behind what a
    /// predecessor acknowledged, so they wait.
    /// </summary>
    private void ConfirmFreshReads()
    {
        if (_state is not LeaderState leader || leader.Reads.Fresh.Count == 0 || CommitIndex < leader.TermStartIndex)
        {
            return;
        }

        leader.Reads.Fresh.RemoveAll(GrantWithoutRound);
        if (leader.Reads.Fresh.Count > 0)
        {
            BeginRound(leader);
            leader.Reads.JoinRound(ReadIndexOf(leader));
        }
    }

    /// <summary>A request of this term shows what a heartbeat's reply would: its sender had voted for no later leader when the read began.</summary>
    private bool GrantWithoutRound((MemberId From, long ReadId) read)
    {
        bool isConfirmed = IsCommitQuorum(Id, _options.IsPlainRaft ? MemberId.None : read.From);
        if (isConfirmed)
        {
            GrantRead(read.From, read.ReadId, ReadIndexOf((LeaderState)_state));
        }

        return isConfirmed;
    }

    private void ConfirmReads(LeaderState leader)
    {
        if (!leader.Reads.AwaitsConfirmation)
        {
            return;
        }

        long round = Configuration.QuorumIndex(_ackedRoundOf);
        if (leader.Reads.Confirmed(round) is { } sentNs)
        {
            bool needsDurableTerm = _options.LeaseClockDriftBoundMs is not null;
            leader.ConfirmedAtNs = needsDurableTerm && !IsPromisedDurably(round) ? leader.ConfirmedAtNs : sentNs;
            leader.ShortestRoundNs = Math.Min(leader.ShortestRoundNs ?? long.MaxValue, _own.NowNs - sentNs);
        }

        while (leader.Reads.TryTakeConfirmed(round, out ReadQueue.WaitingRead read))
        {
            GrantRead(read.From, read.ReadId, read.Index);
        }
    }

    /// <summary>True when this member leads and its lease lets it answer reads without asking a quorum.</summary>
    /// <param name="nowNs">The time, on the clock of the steps.</param>
    public bool HoldsLeaseAt(long nowNs) => _state is LeaderState leader && HasLease(leader, Math.Max(_own.NowNs, nowNs));

    /// <summary>
    /// Counted from when the confirmed round was sent: its receivers refuse votes for at least as long from a later moment, on clocks
    /// that are off by no more than the bound.
    /// </summary>
    private bool HasLease(LeaderState leader, long nowNs) =>
        _options.LeaseClockDriftBoundMs is { } driftMs
        && !leader.LeaseVoid
        && CommitIndex >= leader.TermStartIndex
        && (IsCommitQuorumAlone || (leader.ConfirmedAtNs != long.MinValue && nowNs < leader.ConfirmedAtNs + OwnLeaseNs - (driftMs * 1_000_000L)));

    private void GrantRead(MemberId from, long readId, long index)
    {
        if (from.IsNone)
        {
            _out.Reads.Add(new ReadOutcome(readId, index, Refusal.None));
        }
        else
        {
            Send(new ReadIndexReply(Id, from, Term, readId, index, Refused: false));
        }
    }

    private void RefuseRead(MemberId from, long readId, Refusal reason)
    {
        if (from.IsNone)
        {
            _out.Reads.Add(new ReadOutcome(readId, 0, reason));
        }
        else
        {
            Send(new ReadIndexReply(Id, from, Term, readId, 0, Refused: true));
        }
    }
}

namespace Veche.Raft;

/// <summary>For those who explore what a member can do: the same member twice, and when two are the same.</summary>
internal sealed partial class RaftCore
{
    /// <summary>An equal core that shares nothing that changes with this one. Not during a step.</summary>
    internal RaftCore Fork()
    {
        var copy = new RaftCore(
            _options, new RaftStart { Base = new SnapshotPoint(_trail.Base, Configuration.Empty), HardState = new HardState(Term, _own.Vote) }, _startedNs)
        {
            _state = _state.Fork(_options),
            _own = _own,
        };
        copy._trail.CopyFrom(_trail);
        copy._ledger.CopyFrom(_ledger);
        return copy;
    }

    /// <summary>
    /// Everything that decides what this member will do, but for when: deadlines and the generator that draws them are left out, and of the
    /// time since a leader was heard only whether it still makes this member refuse elections. Leases rest on more, so there must be none.
    /// </summary>
    internal void Describe(StateWriter writer)
    {
        if (_options.LeaseClockDriftBoundMs is not null)
        {
            throw new InvalidOperationException("A state with leases depends on times, which are not described.");
        }

        if (_options.StallBoundMs is not null)
        {
            throw new InvalidOperationException("Whether a member is unhealthy depends on times, which are not described.");
        }

        if (_options.FoundingWaitMs > 0 || IsCopy)
        {
            throw new InvalidOperationException("The wait before a first election, and what a copy knows of other logs, are not described.");
        }

        writer.Member(Id);
        writer.Number(Term);
        writer.Member(_own.Vote);
        writer.Number(CommitIndex);
        writer.Number(_own.CopiedIndex);
        writer.Number((long)Role);
        writer.Number(_own.LostThroughTerm ?? -1);
        writer.Flag(HeardLeaderLately);
        writer.Flag(Term > 0 && FailoverTerm == Term);
        writer.Flag(OwesLease);
        writer.Member(_own.LostLeader);
        writer.Member(_own.WaitsForUs);
        writer.Number(Math.Min(_own.TimeoutsUnled, TimeoutsBeforeAsking));
        writer.Number(Math.Max(0, _own.HardStateWrite - _ledger.LastPersisted));
        _trail.Describe(writer);
        _ledger.Describe(writer);
        _state.Describe(writer);
    }

    /// <summary>With check-quorum, a follower that has heard its leader within an election timeout refuses elections.</summary>
    internal bool HeardLeaderLately =>
        _options.CheckQuorum
        && _state is FollowerState { Leader.IsNone: false }
        && _own.NowNs < _own.HeardLeaderNs + ElectionTimeoutNs;
}

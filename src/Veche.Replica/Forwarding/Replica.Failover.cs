using Veche.Raft;

namespace Veche.Replica;

/// <summary>Tells <see cref="InFlightCommands"/> what it needs, and as a leader keeps the rule that it relies on.</summary>
public sealed partial class Replica
{
    /// <summary>Null without <see cref="RaftOptions.FastFailover"/>, and at a witness, which would not recognize its commands.</summary>
    private readonly InFlightCommands? _inFlight;

    /// <summary>The term for which other members' commands wait here.</summary>
    private long? _forwardedTerm;

    private bool LeadsTerm(long term) => Leads && _core.Term == term;

    /// <summary>Their senders count them as lost in any later term, even if this member leads that one too.</summary>
    private void HandBackForwarded(ReplicaOutput output)
    {
        if (!_options.Raft.FastFailover || _forwardedTerm is not { } term || LeadsTerm(term))
        {
            return;
        }

        _forwardedTerm = null;
        for (int left = _waiting.Count; left > 0; left--)
        {
            WaitingCommand waiting = _waiting.Take();
            if (waiting.Origin == Id)
            {
                _waiting.Add(Id, waiting.Submission);
            }
            else
            {
                Refuse(waiting, tooBusy: false, output);
            }
        }
    }

    private void FollowInFlight(Message received, ReplicaOutput output)
    {
        if (received is FailoverNotice && received.Term == _core.Term)
        {
            _inFlight?.Promised(received.From, received.Term);
        }
        else if (received is Heartbeat && received.Term == _core.Term && _state.Applied == _core.LastPosition)
        {
            _inFlight?.CaughtUp(received.Term, _nowNs, output.Lost);
        }
    }

    private void DoubtInFlight() => _inFlight?.Doubt(_nowNs + HealthTimeoutNs);

    private void OnUnreachable(MemberId member, ReplicaOutput output)
    {
        Advance(new RaftInput.Unreachable(member), output);
        if (member == _core.Leader)
        {
            DoubtInFlight();
        }
    }
}

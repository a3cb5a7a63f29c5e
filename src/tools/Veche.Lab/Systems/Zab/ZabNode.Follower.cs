using Veche.Lab.Clients;
using Veche.Simulation.Tracing;

namespace Veche.Lab.Systems.Zab;

/// <summary>The follower's side of discovery, synchronisation and broadcast.</summary>
internal sealed partial class ZabNode
{
    private void ReceiveAsFollower(Message message)
    {
        // By the time a sync ends, this server may be looking for another.
        int leader = _leader;
        switch (message)
        {
            case LeaderInfo info when info.Epoch >= _acceptedEpoch && _phase == Phase.Discovering: // Z5
                (_acceptedEpoch, _epoch, _phase) = (info.Epoch, info.Epoch, Phase.Synchronising);
                Remember(() => Send(leader, new AckEpoch(_currentEpoch, LastEpoch, End)));
                break;
            case LeaderInfo info when info.Epoch < _acceptedEpoch: // Z5
                Look("the leader's epoch is old");
                break;
            case NewLeader begun when begun.Epoch == _epoch && _phase == Phase.Synchronising: // Z7
                OnNewLeader(begun);
                break;
            case UpToDate ready when ready.Epoch == _epoch && _phase != Phase.Broadcasting: // Z8
                _phase = Phase.Broadcasting;
                CommitThrough(ready.Committed);
                Show(TraceRole.Follower, _epoch, _leader, End, _committed);
                break;
            case Proposal proposal when proposal.Epoch == _epoch && proposal.Position == End: // Z10
                Append(proposal.Record);
                int end = End;
                _origins[end] = (proposal.Origin, proposal.Request);
                Durably(() => Send(leader, new Ack(proposal.Epoch, end)));
                break;
            case Proposal proposal when proposal.Epoch == _epoch && proposal.Position > End: // Z10
                Look("a proposal is missing");
                break;
            case Committed committed when committed.Epoch == _epoch: // Z11
                CommitThrough(committed.End);
                break;
            case Ping: // Z13
                Send(_leader, new Ping(_epoch));
                break;
            case SyncAnswer answer when _requests.Remove(answer.Request, out Request? request): // Z12
                _reads.Add((answer.Committed, request));
                CommitThrough(0);
                break;
        }
    }

    /// <summary>Z7. The two switches bring back the bugs that the order of these writes prevents.</summary>
    private void OnNewLeader(NewLeader begun)
    {
        (int leader, long epoch) = (_leader, begun.Epoch);
        void Acknowledge()
        {
            _currentEpoch = epoch;
            Write(new EpochRecord(_acceptedEpoch, _currentEpoch));
            int end = End;
            if (settings[ZabSystem.DataBeforeAck])
            {
                Sync(() => Send(leader, new AckNewLeader(epoch, end)));
            }
            else
            {
                Send(leader, new AckNewLeader(epoch, end));
            }
        }

        if (settings[ZabSystem.DataBeforeEpoch])
        {
            Take(begun);
            Acknowledge();
        }
        else
        {
            // The epoch is durable while the data are still on their way to the disk.
            _currentEpoch = epoch;
            Remember(() =>
            {
                Take(begun);
                Acknowledge();
            });
        }
    }

    /// <summary>Z7: DIFF, TRUNC and SNAP all end with the leader's history.</summary>
    private void Take(NewLeader begun)
    {
        Adopt(begun.From, begun.Records, "the new leader has another record there");
        Cut(begun.From + begun.Records.Count, "the new leader does not have it");
        _committed = Math.Min(_committed, End);
    }
}

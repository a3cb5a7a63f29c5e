using Veche.Raft;

namespace Veche.Replica;

/// <summary>Commands on their way into the log: this member's own, and at a leader those that others forwarded.</summary>
internal sealed partial class Replica
{
    private readonly CommandQueue _waiting;
    private readonly Queue<long> _proposalWrites = new();

    private void Enqueue(IReadOnlyList<Submission> submissions, ReplicaOutput output)
    {
        for (int i = 0; i < submissions.Count; i++)
        {
            Submission submission = submissions[i];
            if (!_waiting.HasRoomFor(submission))
            {
                output.Refused.Add(new RefusedSubmission(submission.Sequence, SubmissionRefusal.TooBusy));
                continue;
            }

            _waiting.Add(Id, submission);
        }
    }

    /// <summary>A leader proposes what waits; a follower that knows a leader passes it on; without a leader it goes on waiting.</summary>
    private void ProposeOrForward(ReplicaOutput output)
    {
        RefuseThoseOfOtherLeaderships(output);
        _forwarder.HandBackForwarded(output);
        if (Leads)
        {
            while (_waiting.TryPeek(out WaitingCommand first) && _proposalWrites.Count < WritesInFlightFor(first) && ProposeBatch(output))
            {
            }
        }
        else
        {
            _forwarder.Forward(_nowNs, output);
        }
    }

    private void RefuseThoseOfOtherLeaderships(ReplicaOutput output)
    {
        for (int left = _waiting.BoundToTerms > 0 ? _waiting.Count : 0; left > 0; left--)
        {
            WaitingCommand waiting = _waiting.Take();
            if (waiting.Submission.OnlyInTerm is { } term && !(Leads && term == _core.Term))
            {
                output.Refused.Add(new RefusedSubmission(waiting.Submission.Sequence, SubmissionRefusal.LeadershipEnded));
            }
            else
            {
                _waiting.Add(waiting.Origin, waiting.Submission);
            }
        }
    }

    private int WritesInFlightFor(in WaitingCommand first) =>
        first.Submission.Rule is { Stage: AckStage.Received } || _health.IsOvertakenByFollowers(_nowNs)
            ? _options.MaxUnsyncedProposalWritesInFlight
            : _options.MaxProposalWritesInFlight;

    private bool ProposeBatch(ReplicaOutput output)
    {
        int count = 0;
        long bytes = 0;
        foreach (WaitingCommand waiting in _waiting)
        {
            bytes += waiting.Submission.Data.Length;
            if (count == _options.MaxCommandsPerWrite || (count > 0 && bytes > _options.MaxBytesPerWrite))
            {
                break;
            }

            count++;
        }

        var commands = new ReadOnlyMemory<byte>[count];
        int position = 0;
        foreach (WaitingCommand waiting in _waiting)
        {
            if (position == count)
            {
                break;
            }

            commands[position++] = waiting.Submission.Data;
            if (waiting.Submission.Rule is { } rule)
            {
                _acknowledger.BatchReports |= PendingAcknowledgements.ReportsFor(rule);
            }
        }

        Advance(new RaftInput.Propose(commands), output);
        _acknowledger.BatchReports = AppendReports.None;
        switch (_step.Refusal)
        {
            case Refusal.None:
                for (int i = 0; i < count; i++)
                {
                    WaitingCommand proposed = _waiting.Take();
                    _acknowledger.Track(proposed, _step.FirstProposedIndex + i);
                    _forwarder.NoteDispatch(proposed, _nowNs, output);
                }

                if (_step.Write is { } write)
                {
                    _proposalWrites.Enqueue(write.WriteId);
                }

                return true;

            case Refusal.TooManyUncommittedBytes:
                for (int i = 0; i < count; i++)
                {
                    _forwarder.Refuse(_waiting.Take(), tooBusy: true, output);
                }

                return false;

            default:
                // A hand-over is under way, or leadership went in this very step: the commands wait for whoever leads next.
                return false;
        }
    }
}

using Veche.Raft;

namespace Veche.Replica;

/// <summary>Commands on their way into the log: this member's own, and at a leader those that others forwarded.</summary>
public sealed partial class Replica
{
    /// <summary>How long another member's command may wait here. Its own deadline is not told; by then hardly anybody still waits for it.</summary>
    private const long ForwardedPatienceNs = 7_000_000_000;

    private readonly CommandQueue _waiting;
    private readonly Queue<long> _proposalWrites = new();
    private readonly SortedDictionary<MemberId, long> _lastForwardSeen = [];
    private readonly SortedDictionary<MemberId, long> _lastRefusalSeen = [];
    private long _forwardNumber;
    private long _forwardPausedUntilNs;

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
        HandBackForwarded(output);
        if (Leads)
        {
            while (_waiting.TryPeek(out WaitingCommand first) && _proposalWrites.Count < WritesInFlightFor(first) && ProposeBatch(output))
            {
            }
        }
        else if (!_core.Leader.IsNone && _nowNs >= _forwardPausedUntilNs)
        {
            Forward(output);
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
        first.Submission.Rule is { Stage: AckStage.Received } || IsOvertakenByFollowers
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
                _batchReports |= PendingAcknowledgements.ReportsFor(rule);
            }
        }

        Advance(new RaftInput.Propose(commands), output);
        _batchReports = AppendReports.None;
        switch (_step.Refusal)
        {
            case Refusal.None:
                for (int i = 0; i < count; i++)
                {
                    WaitingCommand proposed = _waiting.Take();
                    Track(proposed, _step.FirstProposedIndex + i);
                    NoteDispatch(proposed, output);
                }

                if (_step.Write is { } write)
                {
                    _proposalWrites.Enqueue(write.WriteId);
                }

                return true;

            case Refusal.TooManyUncommittedBytes:
                for (int i = 0; i < count; i++)
                {
                    Refuse(_waiting.Take(), tooBusy: true, output);
                }

                return false;

            default:
                // A hand-over is under way, or leadership went in this very step: the commands wait for whoever leads next.
                return false;
        }
    }

    private void Forward(ReplicaOutput output)
    {
        List<ReadOnlyMemory<byte>> own = new(_waiting.Count);
        List<AckRule?>? rules = null;
        int rounds = _waiting.Count;
        long bytes = 0;
        for (int i = 0; i < rounds; i++)
        {
            WaitingCommand waiting = _waiting.Take();
            if (waiting.Origin != Id)
            {
                // Forwarded to us while we led. Passing it on a second time could make it run twice, so its sender decides.
                Refuse(waiting, tooBusy: false, output);
                continue;
            }

            if (waiting.Submission.Rule is { } rule)
            {
                rules ??= [];
                while (rules.Count < own.Count)
                {
                    rules.Add(null);
                }

                rules.Add(rule);
            }
            else
            {
                rules?.Add(null);
            }

            NoteDispatch(waiting, output);
            own.Add(waiting.Submission.Data);
            bytes += waiting.Submission.Data.Length;
            if (bytes >= _options.MaxBytesPerWrite)
            {
                SendForward(own, rules, output);
                own = [];
                rules = null;
                bytes = 0;
            }
        }

        if (own.Count > 0)
        {
            SendForward(own, rules, output);
        }
    }

    private void NoteDispatch(in WaitingCommand command, ReplicaOutput output)
    {
        if (command.Origin != Id)
        {
            return;
        }

        _inFlight?.Add(command.Submission, _core.Leader, _core.Term, _nowNs);
        if (_options.ReportsDispatch)
        {
            output.Dispatched.Add((command.Submission.Sequence, _core.Term));
        }
    }

    private void SendForward(List<ReadOnlyMemory<byte>> commands, List<AckRule?>? rules, ReplicaOutput output) =>
        output.Sends.Add(PeerMessage.Of(Id, _core.Leader, new ForwardedCommands(++_forwardNumber, _core.Term, commands) { Rules = rules }));

    private void Refuse(WaitingCommand waiting, bool tooBusy, ReplicaOutput output)
    {
        long sequence = waiting.Submission.Sequence;
        if (waiting.Origin == Id)
        {
            output.Refused.Add(new RefusedSubmission(sequence, tooBusy ? SubmissionRefusal.TooBusy : SubmissionRefusal.NoLeader));
        }
        else
        {
            output.Sends.Add(PeerMessage.Of(Id, waiting.Origin, new RefusedCommands(++_forwardNumber, [sequence], tooBusy)));
        }
    }

    private void OnForwarded(MemberId from, ForwardedCommands forwarded, ReplicaOutput output)
    {
        // A network may repeat a message; a command must not run twice for it. What was meant for an earlier start of this member may have been
        // proposed then: to propose it would be to run it twice, and to refuse it would make its sender do so.
        if (forwarded.Term <= _startedInTerm || (_lastForwardSeen.TryGetValue(from, out long seen) && forwarded.Number <= seen))
        {
            return;
        }

        _lastForwardSeen[from] = forwarded.Number;
        List<long>? refused = null;
        bool accepts = _options.Raft.FastFailover ? LeadsTerm(forwarded.Term) : Leads;
        bool tooBusy = accepts && _waiting.IsFull;
        for (int i = 0; i < forwarded.Commands.Count; i++)
        {
            ReadOnlyMemory<byte> data = forwarded.Commands[i];
            if (!CommandHeader.TryRead(data, out MemberId origin, out long sequence, out _) || origin != from)
            {
                continue;
            }

            if (!accepts || tooBusy)
            {
                (refused ??= []).Add(sequence);
            }
            else
            {
                _forwardedTerm = forwarded.Term;
                _waiting.Add(from, new Submission(sequence, _nowNs + ForwardedPatienceNs, data, forwarded.Rules?[i]));
            }
        }

        if (refused is not null)
        {
            output.Sends.Add(PeerMessage.Of(Id, from, new RefusedCommands(++_forwardNumber, refused, tooBusy)));
        }
    }

    private void OnRefused(MemberId from, RefusedCommands refused, ReplicaOutput output)
    {
        // Repeated, it would free commands that were forwarded again since, and they would run twice.
        if (refused.Number != 0)
        {
            if (_lastRefusalSeen.TryGetValue(from, out long seen) && refused.Number <= seen)
            {
                return;
            }

            _lastRefusalSeen[from] = refused.Number;
        }

        if (!refused.TooBusy && (from == _core.Leader || !_options.Raft.FastFailover))
        {
            // The leader it knows of says it is none. Word of the real one comes with its next heartbeat; asking faster only burns time.
            _forwardPausedUntilNs = _nowNs + (_options.Raft.HeartbeatIntervalMs * 1_000_000L);
        }

        // Whoever runs the replica still holds the payload of each command it waits for and submits it again; only it knows which are still wanted.
        foreach (long sequence in refused.Sequences)
        {
            if (_inFlight?.TakeRefusal(from, sequence, neverLeft: refused.Number == 0) != false)
            {
                output.Refused.Add(new RefusedSubmission(sequence, refused.TooBusy ? SubmissionRefusal.TooBusy : SubmissionRefusal.NotLeading));
            }
        }
    }

    private void DropExpired(ReplicaOutput output)
    {
        // Commands wait in the order they came, with deadlines in almost that order: looking at the front is enough to bound the queue.
        while (_waiting.TryPeek(out WaitingCommand front) && front.Submission.DeadlineNs <= _nowNs)
        {
            Refuse(_waiting.Take(), tooBusy: false, output);
        }
    }

    private long WaitingDeadline()
    {
        if (!_waiting.TryPeek(out WaitingCommand front))
        {
            return long.MaxValue;
        }

        bool pausing = !Leads && _nowNs < _forwardPausedUntilNs;
        return pausing ? Math.Min(front.Submission.DeadlineNs, _forwardPausedUntilNs) : front.Submission.DeadlineNs;
    }
}

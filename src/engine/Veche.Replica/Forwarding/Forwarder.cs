using Veche.Raft;

namespace Veche.Replica;

/// <summary>Both ends of a forward: sends waiting commands to the leader, and at the leader accepts or refuses them, each at most once.</summary>
internal sealed class Forwarder(ReplicaOptions options, RaftCore core, CommandQueue queue, ProgressPoll poll, long firstNumber)
{
    /// <summary>How long another member's command may wait here. A forward carries no deadline, so this is the default request timeout.</summary>
    private const long MaxForwardedWaitNs = 7_000_000_000;

    private readonly long _startedInTerm = core.Term;
    private readonly SortedDictionary<MemberId, long> _lastForwardSeen = [];
    private readonly SortedDictionary<MemberId, long> _lastRefusalSeen = [];
    private long _forwardNumber = firstNumber;
    private long _forwardPausedUntilNs;

    /// <summary>The term for which other members' commands wait here.</summary>
    private long? _forwardedTerm;

    /// <summary>Null at a witness, which would not recognize its commands.</summary>
    public InFlightCommands? InFlight { get; } = options.Raft.IsWitness ? null : new InFlightCommands(core.Id);

    private MemberId Id => core.Id;

    private bool Leads => core.Role == Role.Leader;

    /// <summary>The input that has commands retried whose forward found no connection; null for any other message.</summary>
    public static ReplicaInput.Received? RefusalOfUnsent(PeerMessage message)
    {
        if (message.Body is not ForwardedCommands forwarded)
        {
            return null;
        }

        long[] sequences = [.. forwarded.Commands.Select(static command => CommandHeader.TryRead(command, out _, out long sequence, out _) ? sequence : 0)];
        return new ReplicaInput.Received(PeerMessage.Of(message.To, message.From, new RefusedCommands(0, sequences, TooBusy: false)));
    }

    private bool LeadsTerm(long term) => Leads && core.Term == term;

    /// <summary>Their senders count them as lost in any later term, even if this member leads that one too.</summary>
    public void HandBackForwarded(ReplicaOutput output)
    {
        if (_forwardedTerm is not { } term || LeadsTerm(term))
        {
            return;
        }

        _forwardedTerm = null;
        for (int left = queue.Count; left > 0; left--)
        {
            WaitingCommand waiting = queue.Take();
            if (waiting.Origin == Id)
            {
                queue.Add(Id, waiting.Submission);
            }
            else
            {
                Refuse(waiting, tooBusy: false, output);
            }
        }
    }

    public void FollowInFlight(Message received, LogPosition applied, long nowNs, ReplicaOutput output)
    {
        if (received is Heartbeat && received.Term == core.Term && applied == core.LastPosition)
        {
            InFlight?.CaughtUp(received.Term, nowNs, output.Lost);
        }
    }

    public void DoubtInFlight(long nowNs) => InFlight?.Doubt(nowNs + options.HealthTimeoutNs);

    /// <summary>Ends the pause after a refusal.</summary>
    public void Resume() => _forwardPausedUntilNs = 0;

    public void Forward(long nowNs, ReplicaOutput output)
    {
        if (core.Leader.IsNone || nowNs < _forwardPausedUntilNs)
        {
            return;
        }

        List<ReadOnlyMemory<byte>> own = new(queue.Count);
        List<AckRule?>? rules = null;
        int rounds = queue.Count;
        long bytes = 0;
        for (int i = 0; i < rounds; i++)
        {
            WaitingCommand waiting = queue.Take();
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

            NoteDispatch(waiting, nowNs, output);
            own.Add(waiting.Submission.Data);
            bytes += waiting.Submission.Data.Length;
            if (bytes >= options.MaxBytesPerWrite)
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

    public void NoteDispatch(in WaitingCommand command, long nowNs, ReplicaOutput output)
    {
        if (command.Origin != Id)
        {
            return;
        }

        InFlight?.Add(command.Submission, core.Leader, core.Term, nowNs);
        poll.Dispatched(command.Submission, nowNs);
        output.Dispatched.Add((command.Submission.Sequence, core.Term));
    }

    private void SendForward(List<ReadOnlyMemory<byte>> commands, List<AckRule?>? rules, ReplicaOutput output) =>
        output.Sends.Add(PeerMessage.Of(Id, core.Leader, new ForwardedCommands(++_forwardNumber, core.Term, commands) { Rules = rules }));

    public void Refuse(WaitingCommand waiting, bool tooBusy, ReplicaOutput output)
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

    public void OnForwarded(MemberId from, ForwardedCommands forwarded, long nowNs, ReplicaOutput output)
    {
        // A network may repeat a message; a command must not run twice for it. What was meant for an earlier start of this member may have been
        // proposed then: to propose it would be to run it twice, and to refuse it would make its sender do so.
        if (forwarded.Term <= _startedInTerm || (_lastForwardSeen.TryGetValue(from, out long seen) && forwarded.Number <= seen))
        {
            return;
        }

        _lastForwardSeen[from] = forwarded.Number;
        List<long>? refused = null;
        bool accepts = LeadsTerm(forwarded.Term);
        bool tooBusy = accepts && queue.IsFull;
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
                queue.Add(from, new Submission(sequence, nowNs + MaxForwardedWaitNs, data, forwarded.Rules?[i]));
            }
        }

        if (refused is not null)
        {
            output.Sends.Add(PeerMessage.Of(Id, from, new RefusedCommands(++_forwardNumber, refused, tooBusy)));
        }
    }

    public void OnRefused(MemberId from, RefusedCommands refused, long nowNs, ReplicaOutput output)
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

        if (!refused.TooBusy && from == core.Leader)
        {
            // The leader it knows of says it is none. Word of the real one comes with its next heartbeat; asking faster only burns time.
            _forwardPausedUntilNs = nowNs + (options.Raft.HeartbeatIntervalMs * 1_000_000L);
        }

        // The host holds the payloads, and submits again those that a caller still waits for.
        foreach (long sequence in refused.Sequences)
        {
            if (InFlight?.TakeRefusal(from, sequence, neverLeft: refused.Number == 0) != false)
            {
                output.Refused.Add(new RefusedSubmission(sequence, refused.TooBusy ? SubmissionRefusal.TooBusy : SubmissionRefusal.NotLeading));
            }
        }
    }

    public void DropExpired(long nowNs, ReplicaOutput output)
    {
        // Commands wait in the order they came, with deadlines in almost that order: looking at the front is enough to bound the queue.
        while (queue.TryPeek(out WaitingCommand front) && front.Submission.DeadlineNs <= nowNs)
        {
            Refuse(queue.Take(), tooBusy: false, output);
        }
    }

    public long DeadlineNs(long nowNs)
    {
        if (!queue.TryPeek(out WaitingCommand front))
        {
            return long.MaxValue;
        }

        bool pausing = !Leads && nowNs < _forwardPausedUntilNs;
        return pausing ? Math.Min(front.Submission.DeadlineNs, _forwardPausedUntilNs) : front.Submission.DeadlineNs;
    }
}

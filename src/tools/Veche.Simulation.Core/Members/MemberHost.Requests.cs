using Veche.Replica;

namespace Veche.Simulation.Members;

/// <summary>Runs the <see cref="CommandLedger"/>, and keeps the reads that callers wait for. No callback is called after the process has ended.</summary>
internal sealed partial class MemberHost
{
    private readonly Dictionary<long, Action> _reads = [];
    private readonly List<Submission> _retries = [];
    private readonly List<EndedCommand> _ended = [];

    /// <summary>For the judge: the commands of this process whose callers are gone.</summary>
    private readonly HashSet<long> _gone = [];
    private CommandLedger? _ledger;
    private long _lastRead;
    private long _lastAppliedSequence;
    private long? _leaderlessSinceNs;
    private bool _isSweepDue;

    public long RequestTimeoutNs => Plan.RequestTimeoutMs * 1_000_000L;

    public long LastSequence { get; private set; }

    /// <summary>Proposes a command, and returns its sequence.</summary>
    /// <param name="command">What is to be replicated.</param>
    /// <param name="done">See <see cref="SimulatedCaller"/>. It may step.</param>
    /// <param name="operation">Which client's; null for the member's own.</param>
    /// <param name="rule">Of its write concern; null for none.</param>
    /// <param name="answerTime">When that concern is met.</param>
    /// <param name="onlyInTerm">See <see cref="Submission.OnlyInTerm"/>.</param>
    public long Propose(
        ReadOnlyMemory<byte> command, Action<object?>? done, object? operation = null, AckRule? rule = null, AnswerTime answerTime = AnswerTime.Applied,
        long? onlyInTerm = null)
    {
        long sequence = ++LastSequence;
        var submission = new Submission(sequence, LocalNow + RequestTimeoutNs, CommandHeader.Wrap(Id, sequence, command.Span), rule)
        {
            OnlyInTerm = onlyInTerm,
        };
        var caller = new SimulatedCaller(submission, answerTime, done) { Host = this, Operation = operation };
        if (caller.IsAnsweredEarly)
        {
            caller.AnswerEarly();
        }

        _ledger?.Add(caller);
        After(0, () => Submit([submission]));
        ScheduleSweep();
        return sequence;
    }

    /// <summary>The caller of a command is gone. Like a server it may await the outcome. Otherwise it is told at once that the outcome is unknown.</summary>
    public void Cancel(long sequence, bool awaitsOutcome)
    {
        if (_ledger?.Find(sequence) is not SimulatedCaller caller)
        {
            return;
        }

        NoteGone(caller);
        if (!awaitsOutcome && !caller.IsAnsweredEarly)
        {
            _ledger.Remove(sequence);
            caller.Tell(null);
        }
        else if (_ledger.Cancel(sequence))
        {
            Post(ReplicaInput.Tick.Instance);
        }
    }

    /// <summary>A leader appends an entry of the engine's own. It has no caller, and is not retried.</summary>
    public void AppendOwn(ReadOnlyMemory<byte> entryData) =>
        Step(new ReplicaInput.Submit([new Submission(++LastSequence, LocalNow + RequestTimeoutNs, entryData) { OnlyInTerm = Core.Term }]));

    /// <summary>Calls back when the state may serve a linearizable read, unless that takes longer than the timeout.</summary>
    public void Confirm(Action confirmed, long maxEntriesBehind = 0, Action? timedOut = null)
    {
        long read = AddRead(() =>
        {
            timedOut = null;
            After(0, confirmed);
        });
        After(0, () => Step(new ReplicaInput.Read(read, MaxEntriesBehind: maxEntriesBehind)));
        After(RequestTimeoutNs, () =>
        {
            _reads.Remove(read);
            timedOut?.Invoke();
        });
    }

    /// <summary>Returns the id for a <see cref="ReplicaInput.Read"/>. The callback must not step.</summary>
    public long AddRead(Action ready)
    {
        _reads.Add(++_lastRead, ready);
        return _lastRead;
    }

    /// <summary>All commands get an unknown outcome, and reads no answer.</summary>
    public void FailRequests()
    {
        _ledger?.RemoveAll().ForEach(static command => ((SimulatedCaller)command).Tell(null));
        _reads.Clear();
    }

    private void OpenRequests()
    {
        _ledger = new CommandLedger(Plan.ElectionTimeoutMs * 1_000_000L, failsFast: !Application.IsServer);
        _lastAppliedSequence = LastSequence = Opened.Incarnation.FirstNumber;
        (_leaderlessSinceNs, _isSweepDue) = (null, false);
        _gone.Clear();
    }

    private void NoteGone(PendingCommand command)
    {
        if (!command.IsAnsweredEarly)
        {
            _gone.Add(command.Submission.Sequence);
        }
    }

    private void Withdraw()
    {
        if (_ledger?.Withdraw(_ended) is { } withdrawn)
        {
            Step(withdrawn);
        }
    }

    private void Submit(List<Submission> arrived)
    {
        Withdraw();
        List<Submission> admitted = [];
        _ledger?.Admit(arrived, admitted);
        Step(new ReplicaInput.Submit(admitted));
    }

    private void Answer()
    {
        foreach (long read in _output.ReadyReads)
        {
            (_reads.Remove(read, out Action? ready) ? ready : null)?.Invoke();
        }

        foreach ((long sequence, long term) in _output.Dispatched)
        {
            if (_gone.Contains(sequence))
            {
                throw new ViolationException("a command left its member after its caller had gone", $"{Id} gives {sequence} to the leader of term {term}");
            }
        }

        foreach (LostSubmission lost in _output.Lost)
        {
            _world.Count(lost.RetryFromTerm is null ? "commands whose outcome is unknown" : "lost commands proposed again");
        }

        _leaderlessSinceNs = Replica?.Core.Leader.IsNone == true ? _leaderlessSinceNs ?? LocalNow : null;
        _ledger?.Observe(_output, LocalNow, _retries, _ended);
        if (_retries.Count > 0)
        {
            List<Submission> retries = [.. _retries];
            Post(() => Submit(retries));
            _retries.Clear();
        }

        Complete(_ended);
    }

    private void AnswerApplied(long sequence, long index, object? result)
    {
        if (_ledger?.Find(sequence) is not SimulatedCaller caller)
        {
            return;
        }

        if (_lastAppliedSequence > caller.AnsweredAtSequence)
        {
            throw new ViolationException("an answered write is applied after a later one", $"{Id} applies {sequence} at {index}, after {_lastAppliedSequence}");
        }

        _lastAppliedSequence = Math.Max(_lastAppliedSequence, sequence);
        result = Application.ResultFor(caller, index, result);
        if (_ledger.TakeApplied(sequence, result, index, Core.CopiedIndex) is not null)
        {
            caller.Tell(result);
        }
    }

    private void NoteAppliedTerm(long term)
    {
        if (term > _ledger?.AppliedTerm)
        {
            Complete(_ledger.EnterTerm(term, LocalNow));
        }
    }

    private void ScheduleSweep()
    {
        if (!_isSweepDue && _ledger?.Count > 0)
        {
            _isSweepDue = true;
            After(CommandLedger.SweepIntervalNs, () =>
            {
                _isSweepDue = false;
                Complete(_ledger?.Sweep(LocalNow, _leaderlessSinceNs) ?? []);
                ScheduleSweep();
            });
        }
    }

    private void Complete(List<EndedCommand> ended)
    {
        foreach ((PendingCommand command, CommandEnd end) in ended)
        {
            if (end == CommandEnd.TimedOut)
            {
                NoteGone(command);
            }
            else if (end == CommandEnd.Dropped)
            {
                _world.Count(command.Dispatch is null ? "cancelled commands dropped before they left" : "cancelled commands dropped when they were lost");
            }

            ((SimulatedCaller)command).Tell(end switch
            {
                CommandEnd.Done => command.Applied?.Result,
                CommandEnd.Refused or CommandEnd.Dropped => new RefusedSubmission(command.Submission.Sequence, command.Refusal),
                _ => null,
            });
        }

        ended.Clear();
    }
}

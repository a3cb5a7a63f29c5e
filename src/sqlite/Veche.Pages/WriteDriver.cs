using System.Buffers;

namespace Veche.Pages;

/// <summary>
/// Decides on one member's write transactions. While the member has the turn they run one at a time, each on the unconfirmed result of the last. One step is
/// in the log at a time, and the transactions that commit meanwhile share the next. An outcome is read from the applied state alone. Not thread-safe.
/// </summary>
/// <remarks>The host calls <see cref="Advance"/> after each other call, after each change of the state, and regularly unless <see cref="IsIdle"/>.</remarks>
internal sealed class WriteDriver(PageStore store, WriterId self, WriteOptions options, IWriteHost host)
{
    public const string LeadershipEnded = "it belongs to a leader's job, and that leadership has ended";

    private readonly TurnWaiter _waiter = new(self, options, host);
    private readonly WaitingWrites _waiting = new(options);
    private readonly BlockWatch _blocking = new(options, host);
    private readonly List<CommitGroup> _groups = [];
    private readonly ArrayBufferWriter<byte> _patches = new();
    private Running? _running;
    private SentStep? _sent;

    /// <summary>The last turn that this process began. It never resumes one that it gave up: a step of that may still be on its way.</summary>
    private long _turn = -1;
    private bool _hasTurn;

    /// <summary>Another member wrote last, and may well write next. Releasing the turn with the first commit saves it a round trip.</summary>
    private bool _releasesEarly;
    private long? _contestedSinceNs;
    private long? _lingersSinceNs;
    private long _progressNs;
    private long _seenIndex;

    /// <summary>How many steps this process has made, and which of them was confirmed last.</summary>
    private long _stepsMade, _stepsConfirmed;

    /// <summary>When that step was made, or the turn began.</summary>
    private long _heldAtNs;

    public bool IsIdle => _waiting.Count == 0 && _running is null && _groups.Count == 0 && _sent is null && !KeepsTurn;

    public int Waiting => _waiting.Count;

    /// <summary>The transaction that may run now.</summary>
    public WriteTicket? Admitted => _running?.Ticket;

    /// <summary>While set, this member keeps the turn between its transactions, so that no other member writes.</summary>
    public bool KeepsTurn { get; set; }

    /// <inheritdoc cref="BlockWatch.Finding"/>
    public string? Blockage => _blocking.Finding;

    public void Enter(WriteTicket ticket, long nowNs)
    {
        ticket.StepsBefore = _stepsMade;
        _waiting.Add(ticket, nowNs);
    }

    /// <summary>Does nothing for a ticket that has ended. A transaction without writes is logged too: only that proves that its reads were current.</summary>
    /// <param name="ticket">Must write no more.</param>
    /// <param name="isExclusive">No transaction may see this one before it is confirmed.</param>
    /// <param name="nowNs">The member's clock.</param>
    public void Commit(WriteTicket ticket, bool isExclusive, long nowNs)
    {
        if (_running?.Ticket != ticket)
        {
            return;
        }

        FileView view = _running.View;
        _running = null;
        _progressNs = _groups.Count == 0 && _sent is null ? nowNs : _progressNs;
        view.Version = view.IsChanged ? new FileVersion(_turn, view.Version.Number + 1) : view.Version;
        isExclusive |= view.HasSpilled || (ticket.OnlyInTerm is not null && view.IsChanged);
        if (isExclusive || _groups is not [.., { IsOpen: true }])
        {
            _groups.Add(new CommitGroup(isExclusive ? view : null));
        }

        _groups[^1].Add(ticket, view);
    }

    /// <summary>Ends a transaction without its writes. Its caller may act on what it has read, so that is confirmed like a commit.</summary>
    public void RollBack(WriteTicket ticket, long nowNs)
    {
        if (_running?.Ticket != ticket || (_groups.Count == 0 && _stepsConfirmed > ticket.StepsBefore))
        {
            Leave(ticket);
            return;
        }

        _running.View.DiscardWrites();
        Commit(ticket, isExclusive: false, nowNs);
    }

    /// <summary>Ends the wait of a ticket, or a transaction whose reads need no confirmation.</summary>
    public void Leave(WriteTicket ticket)
    {
        bool wasRunning = _running?.Ticket == ticket;
        _running = wasRunning ? null : _running;
        if (wasRunning || _waiting.Remove(ticket))
        {
            ticket.End(null);
        }
    }

    /// <summary>Ends every transaction.</summary>
    public void FailAll(string reason)
    {
        GiveUp(new WriteFailure(reason), isStepInDoubt: true);
        while (_waiting.Count > 0)
        {
            _waiting.Dequeue().End(new WriteFailure(reason));
        }
    }

    public void Advance(in WriteContext context)
    {
        using PinnedState pinned = store.Pin();
        PageState state = pinned.State;

        // A repair may install an earlier state. A step that was built on it would take the number of one that is in the log.
        bool isCurrent = state.Applied.Index >= _seenIndex;
        if (isCurrent)
        {
            _seenIndex = state.Applied.Index;
            Observe(state, context);
        }

        Expire(state, context);
        if (!isCurrent || !context.CanServe)
        {
            _waiter.Reset();
        }
        else if (_hasTurn)
        {
            _waiter.Reset();
            UseTurn(pinned, context);
        }
        else
        {
            _waiter.Advance(state, context, wantsTurn: _waiting.Count > 0);
        }
    }

    private void Observe(PageState state, in WriteContext context)
    {
        if (_sent is { } sent && state.StepsOf(_turn) > sent.Number)
        {
            (_sent, _progressNs, _stepsConfirmed, _heldAtNs) = (null, context.NowNs, _stepsMade, sent.MadeNs);
            _waiting.NoteProgress(context.NowNs);
            if (sent.Effects.HasFlag(StepEffects.Commit))
            {
                _groups[0].Tickets.ForEach(static ticket => ticket.End(null));
                _groups.RemoveAt(0);
            }
        }

        if (_hasTurn && state.Turn != _turn)
        {
            var lost = new WriteFailure("this member lost the write turn, because the others did not hear from it in time", FailureKind.TurnLost);
            GiveUp(lost, isStepInDoubt: state.StepsOf(_turn) is null);
        }

        // Entries of a term come before all of later terms, so that step can no longer be applied.
        if (_sent?.OnlyInTerm < state.Applied.Term)
        {
            GiveUp(new WriteFailure(LeadershipEnded, FailureKind.Fenced), isStepInDoubt: false);
        }

        if (state.Holder == self && state.Turn > _turn)
        {
            _releasesEarly = state.Turn > _turn + 1;
            (_turn, _hasTurn, _contestedSinceNs, _progressNs, _heldAtNs) = (state.Turn, true, null, context.NowNs, context.NowNs);
        }
    }

    private void Expire(PageState state, in WriteContext context)
    {
        if ((_sent is not null || _groups.Count > 0) && context.NowNs - _progressNs >= options.WaitNs)
        {
            GiveUp(new WriteFailure($"no majority of the members confirmed a write within {options.WaitNs / 1_000_000} ms"), isStepInDoubt: true);
        }

        bool othersWait = (_running is not null && _waiting.Count > 0) || (context.CanServe && state.Writers.Length > 1);
        if (_blocking.Observe(state, _running?.Ticket, othersWait, context.NowNs) is { } blockedNs && _running?.Ticket is { } slow && blockedNs >= slow.MaxHoldNs)
        {
            string reason = $"a transaction at member {self.Member.Value} kept other writers waiting for {slow.MaxHoldNs / 1_000_000} ms, "
                + "and lost the write turn. Shorten it, or raise its timeout";
            _running = null;
            host.Warn(reason);
            slow.End(new WriteFailure(reason));
        }

        // A large commit keeps the lock while its fragments are sent.
        bool isLocked = _hasTurn ? _running is not null || state.Staged != state.Pages : state.Holder?.Member != self.Member;
        _waiting.Expire(isLocked && context.CanServe ? state.Holder : null, context.NowNs);
        while (_waiting.First is { } first && FenceOf(first, context.Term) is { } fence)
        {
            _waiting.Dequeue().End(new WriteFailure(fence, FailureKind.Fenced));
        }
    }

    private string? FenceOf(WriteTicket ticket, long term) => ticket.OnlyInTerm < term ? LeadershipEnded
        : ticket.OnlyInTurn is { } turn && !(_hasTurn && turn == _turn) ? "this member has lost the write turn that it kept for exclusive work"
        : null;

    private void UseTurn(PinnedState pinned, in WriteContext context)
    {
        bool othersWait = pinned.State.Writers.Length > 1;
        bool isContested = othersWait && !KeepsTurn;
        _contestedSinceNs = isContested ? _contestedSinceNs ?? context.PaceNs : null;
        bool needsProof = _waiting.First is { IsInteractive: true } next && _stepsConfirmed <= next.StepsBefore && context.NowNs - _heldAtNs >= options.FreshNs;
        bool mustYield = context.PaceNs - _contestedSinceNs >= options.QuantumNs;
        bool hasRoom = _groups is not [.., var last] || (!last.IsExclusive && last.Pages.Count < options.MaxPagesInMemory);
        if (_running is null && _waiting.Count > 0 && hasRoom && !mustYield && !needsProof && _sent?.Effects.HasFlag(StepEffects.Release) != true)
        {
            _running = new Running(_waiting.Dequeue(), new FileView(store, store.Pin(pinned.State), _groups) { MaxPagesInMemory = options.MaxPagesInMemory });
            _running.Ticket.Turn = _turn;
            _running.Ticket.Admit(_running.View);
        }

        if (_sent is { } sent)
        {
            if (sent.Term != context.Term || context.PaceNs - sent.AtNs >= options.ResendNs)
            {
                Send(sent with { Term = context.Term, AtNs = context.PaceNs });
            }

            return;
        }

        _lingersSinceNs = _groups is [{ IsOpen: true }] && _waiting.Count > 0 ? _lingersSinceNs ?? context.PaceNs : null;
        bool lingers = context.PaceNs - _lingersSinceNs < options.LingerNs;

        // A contested turn is short, and all of its transactions share the step that releases it.
        bool isDue = _groups.Count > 0
            ? !(isContested || lingers) || mustYield || _running is null
            : (_running is null && (isContested || needsProof)) || (othersWait && context.NowNs - _progressNs >= options.KeepAliveNs);
        if (isDue)
        {
            SendNextStep(pinned, isContested, context);
        }
    }

    /// <summary>Without a group, the step is a release, a keep-alive, or a proof that the turn is still held.</summary>
    private void SendNextStep(PinnedState pinned, bool isContested, in WriteContext context)
    {
        CommitGroup? group = _groups.FirstOrDefault();
        _patches.ResetWrittenCount();
        bool commits;
        try
        {
            commits = group?.EncodeNext(_patches, pinned, options.MaxPagesPerStep) == true;
        }
        catch (IOException exception)
        {
            GiveUp(new WriteFailure(exception.Message), isStepInDoubt: false);
            return;
        }

        StepEffects effects = commits ? StepEffects.Commit | group!.Effects : (group?.Effects & StepEffects.UsesReserve) ?? StepEffects.None;
        if (_running is null && _groups.Count == (commits ? 1 : 0) && (isContested || (_releasesEarly && _waiting.Count == 0 && !KeepsTurn)))
        {
            effects |= _waiting.Count > 0 ? StepEffects.Release | StepEffects.Requeue : StepEffects.Release;
        }

        (_releasesEarly, _lingersSinceNs, _progressNs) = (false, null, context.NowNs);
        long step = pinned.State.Steps;
        ReadOnlyMemory<byte> command = PageCommand.Step(_turn, step, effects, group?.Version.Number ?? 0, group?.Length ?? 0, _patches.WrittenSpan);
        _stepsMade++;
        Send(new SentStep(
            step, effects, command, context.NowNs, context.Term, context.PaceNs, group is { IsExclusive: true } ? group.Tickets[0].OnlyInTerm : null));
    }

    private void Send(SentStep step)
    {
        _sent = step;
        host.Send(step.Command, step.OnlyInTerm);
    }

    /// <summary>Only a group whose last fragment was sent can still commit.</summary>
    private void GiveUp(WriteFailure failure, bool isStepInDoubt)
    {
        for (int i = 0; i < _groups.Count; i++)
        {
            bool isUnknown = i == 0 && isStepInDoubt && _sent?.Effects.HasFlag(StepEffects.Commit) == true;
            _groups[i].Tickets.ForEach(ticket => ticket.End(isUnknown ? failure with { Kind = FailureKind.Unknown } : failure));
        }

        _groups.Clear();
        _running?.Ticket.End(failure);
        (_running, _sent, _hasTurn) = (null, null, false);
    }

    private sealed record Running(WriteTicket Ticket, FileView View);

    private sealed record SentStep(long Number, StepEffects Effects, ReadOnlyMemory<byte> Command, long MadeNs, long Term, long AtNs, long? OnlyInTerm);
}

using System.Buffers;

namespace Veche.Pages;

/// <summary>
/// Decides on one member's write transactions. While the member has the turn they run one at a time, each on the unconfirmed result of the last. One step is
/// in the log at a time, and the transactions that commit meanwhile share the next. An outcome is read from the applied state alone. Not thread-safe.
/// </summary>
/// <remarks>The host calls <see cref="Advance"/> after each other call, after each change of the state, and regularly unless <see cref="IsIdle"/>.</remarks>
internal sealed class WriteDriver(PageStore store, WriterId self, WriteOptions options, IWriteHost host)
{
    private readonly TurnWaiter _waiter = new(self, options, host);
    private readonly LinkedList<WriteTicket> _waiting = [];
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

    public bool IsIdle => _waiting.Count == 0 && _running is null && _groups.Count == 0 && _sent is null;

    /// <summary>The transaction that may run now.</summary>
    public WriteTicket? Admitted => _running?.Ticket;

    public void Enter(WriteTicket ticket, long nowNs)
    {
        if (_waiting.Count >= options.MaxWaiting)
        {
            ticket.End(new WriteFailure($"{options.MaxWaiting} transactions are waiting at this member already"));
            return;
        }

        ticket.EnteredNs = nowNs;
        _waiting.AddLast(ticket);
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
        isExclusive |= view.HasSpilled;
        if (isExclusive || _groups is not [.., { IsOpen: true }])
        {
            _groups.Add(new CommitGroup(isExclusive ? view : null));
        }

        _groups[^1].Add(ticket, view);
    }

    /// <summary>Rolls a transaction back, or ends its wait. It ends with the commits that it has seen.</summary>
    public void Leave(WriteTicket ticket)
    {
        bool wasRunning = _running?.Ticket == ticket;
        _running = wasRunning ? null : _running;
        if (wasRunning && _groups.Count > 0)
        {
            _groups[^1].Tickets.Add(ticket);
        }
        else if (wasRunning || _waiting.Remove(ticket))
        {
            ticket.End(null);
        }
    }

    /// <summary>Ends every transaction.</summary>
    public void FailAll(string reason)
    {
        GiveUp(reason, isStepInDoubt: true);
        while (_waiting.Count > 0)
        {
            Dequeue().End(new WriteFailure(reason));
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
            (_sent, _progressNs) = (null, context.NowNs);
            if (sent.Effects.HasFlag(StepEffects.Commit))
            {
                _groups[0].Tickets.ForEach(static ticket => ticket.End(null));
                _groups.RemoveAt(0);
            }
        }

        if (_hasTurn && state.Turn != _turn)
        {
            GiveUp("this member lost the write turn, because the others did not hear from it in time", isStepInDoubt: state.StepsOf(_turn) is null);
        }

        if (state.Holder == self && state.Turn > _turn)
        {
            _releasesEarly = state.Turn > _turn + 1;
            (_turn, _hasTurn, _contestedSinceNs, _progressNs) = (state.Turn, true, null, context.NowNs);
        }
    }

    private void Expire(PageState state, in WriteContext context)
    {
        if ((_sent is not null || _groups.Count > 0) && context.NowNs - _progressNs >= options.WaitNs)
        {
            GiveUp($"no majority of the members confirmed a write within {options.WaitNs / 1_000_000} ms", isStepInDoubt: true);
        }

        if (_running is { } running)
        {
            running.BlocksSinceNs = _waiting.Count > 0 || state.Writers.Length > 1 ? running.BlocksSinceNs ?? context.NowNs : null;
            if (context.NowNs - running.BlocksSinceNs >= running.Ticket.MaxHoldNs)
            {
                string reason = $"a transaction at member {self.Member.Value} kept other writers waiting for {running.Ticket.MaxHoldNs / 1_000_000} ms, "
                    + "and lost the write turn. Shorten it, or raise its timeout";
                _running = null;
                host.Warn(reason);
                running.Ticket.End(new WriteFailure(reason));
            }
        }

        while (context.NowNs - _waiting.First?.Value.EnteredNs >= options.WaitNs)
        {
            string cause = context.CanServe && state.Holder is { } holder ? $"member {holder.Member.Value} has it" : "this member has no working majority";
            Dequeue().End(new WriteFailure($"the write turn did not come within {options.WaitNs / 1_000_000} ms: {cause}"));
        }
    }

    private void UseTurn(PinnedState pinned, in WriteContext context)
    {
        bool isContested = pinned.State.Writers.Length > 1;
        _contestedSinceNs ??= isContested ? context.PaceNs : null;
        bool mustYield = context.PaceNs - _contestedSinceNs >= options.QuantumNs;
        bool hasRoom = _groups is not [.., var last] || (!last.IsExclusive && last.Pages.Count < options.MaxPagesInMemory);
        if (_running is null && _waiting.Count > 0 && hasRoom && !mustYield && _sent?.Effects.HasFlag(StepEffects.Release) != true)
        {
            _running = new Running(Dequeue(), new FileView(store, store.Pin(pinned.State), _groups) { MaxPagesInMemory = options.MaxPagesInMemory });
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
            : isContested && (_running is null || context.NowNs - _progressNs >= options.KeepAliveNs);
        if (isDue)
        {
            SendNextStep(pinned, isContested, context);
        }
    }

    /// <summary>Without a group, the step is a release or a keep-alive.</summary>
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
            GiveUp(exception.Message, isStepInDoubt: false);
            return;
        }

        StepEffects effects = commits ? StepEffects.Commit : StepEffects.None;
        if (_running is null && _groups.Count == (commits ? 1 : 0) && (isContested || (_releasesEarly && _waiting.Count == 0)))
        {
            effects |= _waiting.Count > 0 ? StepEffects.Release | StepEffects.Requeue : StepEffects.Release;
        }

        (_releasesEarly, _lingersSinceNs, _progressNs) = (false, null, context.NowNs);
        long step = pinned.State.Steps;
        ReadOnlyMemory<byte> command = PageCommand.Step(_turn, step, effects, group?.Version.Number ?? 0, group?.Length ?? 0, _patches.WrittenSpan);
        Send(new SentStep(step, effects, command, context.Term, context.PaceNs));
    }

    private void Send(SentStep step)
    {
        _sent = step;
        host.Send(step.Command);
    }

    /// <summary>Only a group whose last fragment was sent can still commit.</summary>
    private void GiveUp(string reason, bool isStepInDoubt)
    {
        for (int i = 0; i < _groups.Count; i++)
        {
            var failure = new WriteFailure(reason, IsUnknown: i == 0 && isStepInDoubt && _sent?.Effects.HasFlag(StepEffects.Commit) == true);
            _groups[i].Tickets.ForEach(ticket => ticket.End(failure));
        }

        _groups.Clear();
        _running?.Ticket.End(new WriteFailure(reason));
        (_running, _sent, _hasTurn) = (null, null, false);
    }

    private WriteTicket Dequeue()
    {
        WriteTicket first = _waiting.First!.Value;
        _waiting.RemoveFirst();
        return first;
    }

    private sealed record Running(WriteTicket Ticket, FileView View)
    {
        public long? BlocksSinceNs { get; set; }
    }

    private sealed record SentStep(long Number, StepEffects Effects, ReadOnlyMemory<byte> Command, long Term, long AtNs);
}

namespace Veche.Embedding.Sqlite;

/// <summary>
/// SQLite's calls block their thread. A caller that can await takes the turn or passes the read barrier before such a call, and awaits the commit after it.
/// It must then end the call with <see cref="EndCall"/> or <see cref="EndCallAsync"/>.
/// </summary>
internal sealed partial class DatabaseHandle
{
    private bool _hasPassedBarrier;
    private bool _defersCommit;
    private Ticket? _committing;

    public bool NeedsTurn => _ticket is null && !IsReadOnly;

    public void Reserve()
    {
        if (_ticket is null)
        {
            Ticket ticket = Enter(member.Options.TransactionTimeout);
            member.Writes.Block(ticket);
            Adopt(ticket);
        }
    }

    public async ValueTask ReserveAsync(CancellationToken cancellationToken)
    {
        if (NeedsTurn)
        {
            Adopt(await AnswerOfAsync(Enter(member.Options.TransactionTimeout), cancellationToken).ConfigureAwait(false));
        }
    }

    public async ValueTask PassBarrierAsync(CancellationToken cancellationToken)
    {
        if (_view is null && _batch is null && !AllowsStaleReads)
        {
            await member.ReadBarrierAsync(cancellationToken).ConfigureAwait(false);
            _hasPassedBarrier = true;
        }
    }

    /// <summary>A commit in this call may return before it is confirmed.</summary>
    public void DeferCommit() => _defersCommit = true;

    public void EndCall()
    {
        (_hasPassedBarrier, _defersCommit) = (false, false);
        if (!IsWriting && _batch is null)
        {
            Release();
        }

        SettleCommit();
    }

    public async ValueTask EndCallAsync()
    {
        await (_committing?.Ended ?? Task.CompletedTask).ConfigureAwait(false);
        EndCall();
    }

    /// <summary>A member with a full disk applies nothing, so it would never see its turn come.</summary>
    private Ticket Enter(TimeSpan maxHold) => member.Host.HasRoom ? member.Writes.Enter(maxHold) : throw DiskFull();

    private async ValueTask<Ticket> AnswerOfAsync(Ticket ticket, CancellationToken cancellationToken)
    {
        try
        {
            await ticket.AwaitAnswerAsync(cancellationToken).ConfigureAwait(false);
            return ticket;
        }
        catch (OperationCanceledException)
        {
            member.Writes.Leave(ticket);
            ticket.View?.Dispose();
            throw;
        }
    }

    private void Adopt(Ticket answered) => (_ticket, _changesSchema) = (answered.View is null ? throw answered.Error! : answered, false);

    /// <summary>Gives up a turn that SQLite is not using.</summary>
    private void Release()
    {
        if (_ticket is { } unused)
        {
            _ticket = null;
            member.Writes.Leave(unused);
            unused.View!.Dispose();
        }
    }

    /// <summary>An interrupt or a logger's exception says nothing of a commit. The driver has to end it, and knows whether it was sent.</summary>
    private void WhileInDoubt(Action call)
    {
        try
        {
            call();
        }
        catch (Exception exception) when (exception is ThreadInterruptedException or AggregateException)
        {
            member.Writes.FailAll($"a commit at this member was cut short by {exception.GetType().Name}");
        }
    }

    private void SettleCommit()
    {
        if (_committing is not { } ticket)
        {
            return;
        }

        _committing = null;
        WhileInDoubt(ticket.Ended.Wait);
        if (ticket.Error is { } error)
        {
            // A ticket that ends just before its commit leaves a changed cache and view under the old version.
            (_cached, ticket.View!.Version) = (null, new Pages.FileVersion(-1, -1));
            throw error;
        }
    }
}

namespace Veche.Embedding.Sqlite;

/// <summary>
/// SQLite's calls block their thread. A caller that can await takes the turn or passes the read barrier before such a call, and awaits the commit after it.
/// It must then end the call with <see cref="EndCall"/> or <see cref="EndCallAsync"/>.
/// </summary>
internal sealed partial class DatabaseHandle
{
    /// <summary>The VFS does not know a command's timeout. It reports a lock after this long, and the driver tries again until its own time is up.</summary>
    private static readonly TimeSpan LockWait = TimeSpan.FromSeconds(1);

    private bool _hasPassedBarrier;
    private bool _defersCommit;
    private Ticket? _committing;

    /// <summary>Admitted ahead of the statement that will use it.</summary>
    private Ticket? _reserved;

    /// <summary>The last ticket that found the database locked. The driver's next attempt takes its place in the queue.</summary>
    private (long? RankNs, long AtNs) _locked;

    /// <summary>The last ticket of <see cref="ReserveAsync"/>.</summary>
    private Ticket? _awaited;

    /// <summary>That ticket waits for the turn, or has it.</summary>
    public bool HasAwaitedTicket => _awaited is { Ended.IsCompleted: false };

    /// <summary>Takes the turn for the next statement. Returns null if that needs none, and otherwise what <see cref="Withdraw(Ticket)"/> gives up.</summary>
    /// <param name="timeoutSeconds">How long to wait for other transactions; 0 for ever.</param>
    /// <param name="isInteractive">See <see cref="Pages.WriteTicket.IsInteractive"/>.</param>
    /// <param name="cancellationToken">Ends the wait, and gives up the turn until the statement begins.</param>
    public async ValueTask<Ticket?> ReserveAsync(int timeoutSeconds, bool isInteractive, CancellationToken cancellationToken)
    {
        if (_ticket is not null || IsReadOnly)
        {
            return null;
        }

        Withdraw();
        TimeSpan lockWait = timeoutSeconds == 0 ? Timeout.InfiniteTimeSpan : TimeSpan.FromSeconds(timeoutSeconds);
        _awaited = Enter(member.Options.TransactionTimeout, lockWait, isInteractive);
        Ticket ticket = Admitted(await AnswerOfAsync(_awaited, cancellationToken).ConfigureAwait(false));
        ticket.Cancellation = cancellationToken.UnsafeRegister(_ => Withdraw(ticket), state: null);
        return _reserved = ticket;
    }

    /// <summary>Gives up a reserved turn, unless a statement has taken it. For any thread.</summary>
    public void Withdraw(Ticket reserved)
    {
        if (reserved.TryClaim())
        {
            member.Writes.Leave(reserved);
            reserved.View!.Dispose();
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
        Withdraw();
        SettleCommit();
        if (TakeHiddenError() is { } hidden)
        {
            throw hidden;
        }
    }

    public async ValueTask EndCallAsync()
    {
        await (_committing?.Ended ?? Task.CompletedTask).ConfigureAwait(false);
        EndCall();
    }

    private static Ticket Admitted(Ticket answered) => answered.View is null ? throw answered.Error! : answered;

    private void Reserve(bool isInteractive)
    {
        if (_ticket is not null)
        {
            return;
        }

        (Ticket? ticket, _reserved) = (_reserved, null);
        if (ticket?.TryClaim() != true)
        {
            NativeCall call = NativeCall.Current;
            member.Writes.Block(ticket = Enter(member.Options.TransactionTimeout, call.BusyPause ?? LockWait, isInteractive));
            bool isLocked = ticket.Error?.SqliteErrorCode == SQLitePCL.raw.SQLITE_BUSY;
            (call.BusyPause, _locked) = isLocked ? (TimeSpan.Zero, (ticket.RankNs, member.Host.Clock.NowNs)) : default((TimeSpan?, (long?, long)));
        }

        Adopt(ticket!);
    }

    /// <summary>A member with a full disk applies nothing, so it would never see its turn come.</summary>
    private Ticket Enter(TimeSpan maxHold, TimeSpan lockWait, bool isInteractive) => !member.Host.HasReserve ? throw DiskFull() : member.Writes.Enter(new Ticket
    {
        MaxHoldNs = Ticket.NanosecondsOf(maxHold),
        MaxLockWaitNs = Ticket.NanosecondsOf(lockWait),
        IsInteractive = isInteractive,
        RankNs = member.Host.Clock.NowNs - _locked.AtNs < LockWait.TotalNanoseconds ? _locked.RankNs : null,
        OnlyInTerm = JobScope.Of(member.Replica) is not { } leadership ? null
            : leadership.Token.IsCancellationRequested ? throw TransactionFailedException.Because(Pages.WriteDriver.LeadershipEnded)
            : leadership.Term,
        OnlyInTurn = KeptTurn.Of(member)?.Turn,
    });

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

    private void Adopt(Ticket answered) => (_ticket, _changesSchema, _freedPages, _owesConfirmation) = (Admitted(answered), false, 0, true);

    private void Withdraw()
    {
        if (_reserved is { } unused)
        {
            _reserved = null;
            Withdraw(unused);
        }
    }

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

using Veche.Api.Replication;
using Veche.Server.Standby;

namespace Veche.Proxy.Cutover;

/// <summary>A gateway's own calls. They throw <see cref="SourceException"/>, and end in bounded time.</summary>
internal interface IGatewayLinks
{
    /// <returns>etcd's cluster id, and whether it has the alarm of a cutover.</returns>
    Task<(ulong Id, bool IsFenced)> AskEtcdAsync(CancellationToken cancellationToken);

    /// <summary>See <see cref="HoldLimit"/>.</summary>
    Task VetoAsync(ulong fenceId, CancellationToken cancellationToken);

    Task RemoveVetoAsync(ulong fenceId, CancellationToken cancellationToken);

    Task DisarmAsync(ulong fenceId, CancellationToken cancellationToken);

    /// <summary>Makes a fenced etcd refuse deletions too.</summary>
    Task CloseEtcdAsync(CancellationToken cancellationToken);

    /// <returns>The state, and which of the standby's endpoints has applied it.</returns>
    Task<(StandbyState State, int Member)> PollAsync(GatewayPoll poll, CancellationToken cancellationToken);
}

/// <summary>Keeps a gateway registered at the standby, and sets its fence by the standby's state. While that is silent, only a veto changes it.</summary>
internal sealed class StandbyPoller(string name, IGatewayLinks links, Fence fence, Action<int> preferVecheMember, CutoverLog log, TimeProvider time)
{
    private const int WaitMs = 1000;
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxDrain = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LeaveLimit = TimeSpan.FromSeconds(3);

    private readonly HoldLimit _limit = new(links, log, time);
    private (ulong Id, bool IsFenced)? _etcd;
    private ulong? _generation;
    private ulong _holdsFor;

    /// <summary>What the standby is told.</summary>
    private ulong _heldAttempt;
    private long? _abortingSince;
    private Order? _order;
    private string? _etcdProblem;
    private string? _standbyProblem;

    /// <summary>Why the standby does not answer, or clients go nowhere; null when all is well.</summary>
    public string? Problem => Volatile.Read(ref _standbyProblem) ?? (_order == Order.SendNowhere ? CutoverLog.NoSide : null);

    /// <summary>Ends when clients go to Veche and etcd is closed, or when it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        try
        {
            while (_order != Order.SendToVeche)
            {
                if (!await StepAsync(cancellationToken).ConfigureAwait(false))
                {
                    // The pause decides only how soon the poll is retried, so it must pass while another clock stands still.
                    await Task.Delay(RetryPause, TimeProvider.System, cancellationToken).ConfigureAwait(false);
                }
            }

            while (!await TryCloseEtcdAsync(cancellationToken).ConfigureAwait(false))
            {
                await Task.Delay(10 * RetryPause, TimeProvider.System, cancellationToken).ConfigureAwait(false);
            }
        }
        catch (Exception exception) when (cancellationToken.IsCancellationRequested && exception is OperationCanceledException or SourceException)
        {
            // The gateway stops.
        }
    }

    /// <summary>One poll, and what follows from it. False when the standby did not answer.</summary>
    public async Task<bool> StepAsync(CancellationToken cancellationToken)
    {
        if (_etcd is null || _order is Order.IgnoreStandby or Order.SendNowhere)
        {
            _etcd = await AskEtcdAsync(cancellationToken).ConfigureAwait(false) ?? _etcd;
        }

        TimeSpan untilVeto = _limit.UntilDue;
        if (await _limit.TryVetoAsync(cancellationToken).ConfigureAwait(false))
        {
            (_holdsFor, _heldAttempt, _order) = (0, 0, Order.SendToEtcd);
            fence.Open(Side.Etcd);
            log.Sending("etcd: the cutover has outlasted its timeout, and is vetoed");
        }

        using var due = new CancellationTokenSource(untilVeto, time);
        using var polling = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, due.Token);
        StandbyState state;
        int member;
        try
        {
            (state, member) = await links.PollAsync(
                new GatewayPoll
                {
                    Gateway = new() { Name = name, HeldAttempt = _heldAttempt },
                    KnownGeneration = _generation ?? 0,
                    WaitMs = _generation is null ? 0 : WaitMs,
                    Problem = _etcd is null ? $"it cannot call etcd: {_etcdProblem}"
                        : _order == Order.IgnoreStandby ? $"its --endpoints are of another etcd, cluster {_etcd.Value.Id:x}"
                        : string.Empty,
                },
                polling.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return false;
        }
        catch (SourceException exception) when (!cancellationToken.IsCancellationRequested)
        {
            if (Interlocked.Exchange(ref _standbyProblem, exception.Message) is null)
            {
                log.StandbyIsSilent(fence.OpenTo is null ? "held until it does" : "still sent to etcd", exception.Message);
            }

            return false;
        }

        if (Interlocked.Exchange(ref _standbyProblem, null) is not null)
        {
            log.StandbyAnswers();
        }

        _generation = state.Generation;
        _abortingSince = state.Takeover is { IsAborting: true } ? _abortingSince ?? time.GetTimestamp() : null;
        Order order = GatewayRules.Decide(state, _etcd?.Id, _abortingSince is { } since ? time.GetElapsedTime(since) : TimeSpan.Zero, _etcd?.IsFenced == true);
        if (order is not (Order.IgnoreStandby or Order.SendToVeche) && await _limit.IsOverAsync(state, cancellationToken).ConfigureAwait(false))
        {
            order = Order.SendToEtcd;
        }

        await ObeyAsync(order, state, member, cancellationToken).ConfigureAwait(false);
        _order = order;
        return true;
    }

    /// <summary>Removes the registration, so that no cutover waits for this gateway. It must have stopped serving.</summary>
    public async Task LeaveAsync()
    {
        using var limit = new CancellationTokenSource(LeaveLimit, time);
        try
        {
            await links.PollAsync(new GatewayPoll { Gateway = new() { Name = name }, Leaves = true }, limit.Token).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is SourceException or OperationCanceledException)
        {
            log.CannotLeave(name, exception.Message);
        }
    }

    /// <summary>A failure is not logged: etcd has usually been retired.</summary>
    private async Task<bool> TryCloseEtcdAsync(CancellationToken cancellationToken)
    {
        try
        {
            await links.CloseEtcdAsync(cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (SourceException)
        {
            return false;
        }
    }

    private async Task ObeyAsync(Order order, StandbyState state, int member, CancellationToken cancellationToken)
    {
        if (order == Order.SendNowhere)
        {
            await fence.HoldAsync(TimeSpan.Zero, cancellationToken).ConfigureAwait(false);
            if (order != _order)
            {
                log.SendingNowhere();
            }

            return;
        }

        if (order is Order.Hold or Order.HoldUnconfirmed)
        {
            Takeover takeover = state.Takeover;
            if (!takeover.IsAborting && _holdsFor != takeover.Attempt)
            {
                TimeSpan limit = TimeSpan.FromMilliseconds(Math.Min(MaxDrain.TotalMilliseconds, takeover.TimeoutMs / 2.0));
                log.Holding(takeover.Attempt, await fence.HoldAsync(limit, cancellationToken).ConfigureAwait(false));
                _holdsFor = takeover.Attempt;
            }

            _heldAttempt = order == Order.Hold ? _holdsFor : _heldAttempt;
            return;
        }

        (_holdsFor, _heldAttempt) = (0, 0);
        if (order == Order.SendToVeche)
        {
            // The other members may not have applied the promotion yet, and would refuse writes.
            preferVecheMember(member);
        }

        fence.Open(order == Order.SendToVeche ? Side.Veche : Side.Etcd);
        if (order == _order)
        {
            return;
        }

        if (order == Order.IgnoreStandby)
        {
            log.WrongStandby(_etcd!.Value.Id);
        }
        else
        {
            log.Sending(order == Order.SendToVeche ? "Veche, which has taken over" : "etcd");
        }
    }

    private async Task<(ulong, bool)?> AskEtcdAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await links.AskEtcdAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (SourceException exception) when (!cancellationToken.IsCancellationRequested)
        {
            if (_etcdProblem is null)
            {
                log.EtcdIsSilent(_etcdProblem = exception.Message);
            }

            return null;
        }
    }
}

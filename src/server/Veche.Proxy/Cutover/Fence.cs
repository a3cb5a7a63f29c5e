namespace Veche.Proxy.Cutover;

internal enum Side
{
    Etcd,
    Veche,
}

/// <summary>
/// Decides where a gateway's calls go, and which of etcd's answers reach a client. Invariant: between the return of <see cref="HoldAsync"/> and the next
/// <see cref="Open"/>, no client learns anything that etcd did after that return. So the standby needs only what etcd has by then.
/// </summary>
internal sealed class Fence(TimeProvider time) : IDisposable
{
    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _switched = new();
    private TaskCompletionSource _opened = NewSignal();
    private TaskCompletionSource? _drained;
    private Side? _side;
    private bool _withholdsAnswers = true;
    private int _running;

    /// <summary>Where new calls go; null while they are held, as they are at the start.</summary>
    public Side? OpenTo
    {
        get
        {
            lock (_lock)
            {
                return _side;
            }
        }
    }

    /// <summary>Cancelled when calls go to Veche.</summary>
    public CancellationToken Switched => _switched.Token;

    /// <summary>Waits until a new call may go somewhere.</summary>
    /// <param name="isAwaited">A hold waits for the call. If it goes to etcd, the caller must call <see cref="Finish"/>.</param>
    /// <param name="limit">How long it may be held.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="TimeoutException">It was held for that long.</exception>
    public async ValueTask<Side> AdmitAsync(bool isAwaited, TimeSpan limit, CancellationToken cancellationToken)
    {
        while (true)
        {
            Task opened;
            lock (_lock)
            {
                if (_side is { } side)
                {
                    _running += isAwaited && side == Side.Etcd ? 1 : 0;
                    return side;
                }

                opened = _opened.Task;
            }

            await opened.WaitAsync(limit, time, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>An awaited call has its answer from etcd, or has failed.</summary>
    public void Finish()
    {
        lock (_lock)
        {
            if (--_running == 0)
            {
                _drained?.TrySetResult();
            }
        }
    }

    /// <summary>Whether a client may have what the caller has already received from etcd. Waits while answers are withheld; false after the switch.</summary>
    public async ValueTask<bool> MayDeliverAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            Task opened;
            lock (_lock)
            {
                if (_side == Side.Veche || !_withholdsAnswers)
                {
                    return _side != Side.Veche;
                }

                opened = _opened.Task;
            }

            await opened.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Holds new calls, lets the running ones finish, and then withholds all of etcd's answers and events.</summary>
    /// <returns>How many calls had not finished within the limit.</returns>
    public async Task<int> HoldAsync(TimeSpan limit, CancellationToken cancellationToken)
    {
        Task drained;
        lock (_lock)
        {
            if (_side == Side.Etcd)
            {
                _side = null;
                _opened = NewSignal();
            }

            _drained = NewSignal();
            drained = _running == 0 || _withholdsAnswers ? Task.CompletedTask : _drained.Task;
        }

        await drained.WaitAsync(limit, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_lock)
        {
            _withholdsAnswers = true;
            return _running;
        }
    }

    /// <summary>Lets held and new calls go. Once they go to Veche, they do for good.</summary>
    public void Open(Side side)
    {
        lock (_lock)
        {
            if (_side == Side.Veche)
            {
                return;
            }

            _side = side;
            _withholdsAnswers = false;
            _opened.TrySetResult();
        }

        if (side == Side.Veche)
        {
            _switched.Cancel();
        }
    }

    public void Dispose() => _switched.Dispose();

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}

using System.Diagnostics.CodeAnalysis;

namespace Veche.Hosting;

/// <summary>Whether a member runs, is being stopped, or has stopped itself. Any thread may ask, and any thread may end it.</summary>
internal sealed class Lifetime : IDisposable
{
    private readonly CancellationTokenSource _stop = new();

    [SuppressMessage("Usage", "CA2213", Justification = "It has no timer or handle, and a thread may still fail after the disposal.")]
    private readonly CancellationTokenSource _over = new();
    private readonly Action<Exception> _failed;
    private Exception? _failure;
    private int _isStopping;

    /// <param name="failed">Called once, on the thread that found out that the member cannot go on.</param>
    public Lifetime(Action<Exception> failed)
    {
        _failed = failed;
        Stopping = _stop.Token;
    }

    /// <summary>Cancelled when the member is being stopped; not when it has stopped itself.</summary>
    public CancellationToken Stopping { get; }

    /// <summary>Why the member has stopped itself; null while it works.</summary>
    public Exception? Failure => Volatile.Read(ref _failure);

    public bool IsStopping => Volatile.Read(ref _isStopping) != 0;

    /// <exception cref="RefusedException">The member takes nothing any more.</exception>
    public void ThrowIfOver()
    {
        if (Failure is { } failure)
        {
            throw new RefusedException(RefusalReason.Stopping, $"the member has stopped itself: {failure.Message}");
        }

        if (IsStopping)
        {
            throw new RefusedException(RefusalReason.Stopping, "the member is stopping");
        }
    }

    /// <summary>Waits for another thread's work. It ends the source when it gives up, so that thread can tell that its result is not taken.</summary>
    /// <exception cref="RefusedException">The member has stopped, or stopped itself.</exception>
    public async Task<T> AwaitAsync<T>(TaskCompletionSource<T> work, CancellationToken cancellationToken)
    {
        using CancellationTokenRegistration cancelled = cancellationToken.Register(() => work.TrySetCanceled(cancellationToken));
        using CancellationTokenRegistration over = _over.Token.Register(() =>
            work.TrySetException(new RefusedException(RefusalReason.Stopping, $"the member has stopped: {Failure?.Message ?? "it is shut down"}")));
        return await work.Task.ConfigureAwait(false);
    }

    /// <summary>The member cannot go on: a disk that failed once is never trusted again in this process.</summary>
    public void Fail(Exception exception)
    {
        if (Interlocked.CompareExchange(ref _failure, exception, null) is null)
        {
            _over.Cancel();
            _failed(exception);
        }
    }

    /// <summary>Begins to stop the member; false when that was begun before.</summary>
    public async ValueTask<bool> TryStopAsync()
    {
        if (Interlocked.Exchange(ref _isStopping, 1) != 0)
        {
            return false;
        }

        await _over.CancelAsync().ConfigureAwait(false);
        await _stop.CancelAsync().ConfigureAwait(false);
        return true;
    }

    public void Dispose() => _stop.Dispose();
}

using System.Threading.Tasks.Sources;
using Veche.Hosting.Threads;

namespace Veche.Hosting;

/// <summary>Somebody who waits until a linearizable read may be served. Pooled, like <see cref="CommandWaiter"/>.</summary>
internal sealed class ReadWaiter : IValueTaskSource<long>, IThreadPoolWorkItem
{
    private static readonly ObjectPool<ReadWaiter> Pool = new(static () => new ReadWaiter());

    private ManualResetValueTaskSourceCore<long> _core;
    private long _appliedIndex;

    private ReadWaiter()
    {
    }

    public long DeadlineNs { get; private set; }

    /// <summary>Disposed of before the waiter is used again.</summary>
    public CancellationTokenRegistration Cancellation { get; set; }

    public ValueTask<long> Task => new(this, _core.Version);

    public static ReadWaiter Rent(long deadlineNs)
    {
        ReadWaiter waiter = Pool.Rent();
        waiter.DeadlineNs = deadlineNs;
        waiter._core.RunContinuationsAsynchronously = true;
        return waiter;
    }

    public void Complete(long appliedIndex)
    {
        _appliedIndex = appliedIndex;
        if (!RunNext.TryTake(this))
        {
            _core.SetResult(appliedIndex);
        }
    }

    void IThreadPoolWorkItem.Execute()
    {
        _core.RunContinuationsAsynchronously = false;
        _core.SetResult(_appliedIndex);
    }

    public void Fail(Exception exception) => _core.SetException(exception);

    public long GetResult(short token)
    {
        try
        {
            return _core.GetResult(token);
        }
        finally
        {
            Cancellation.Dispose();
            Cancellation = default;
            _core.Reset();
            Pool.Return(this);
        }
    }

    public ValueTaskSourceStatus GetStatus(short token) => _core.GetStatus(token);

    public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _core.OnCompleted(continuation, state, token, flags);
}

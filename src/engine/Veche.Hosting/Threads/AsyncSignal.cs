using System.Threading.Tasks.Sources;

namespace Veche.Hosting.Threads;

/// <summary>An auto-reset event that one task awaits. That task <see cref="RunNext">runs next</see> on the thread that sets it, or on the pool.</summary>
internal sealed class AsyncSignal : IValueTaskSource<bool>, IThreadPoolWorkItem
{
    private readonly Lock _lock = new();
    private ManualResetValueTaskSourceCore<bool> _core;
    private bool _isSet;
    private bool _isAwaited;
    private bool _isComplete;

    /// <summary>Returns false when it is complete and not set.</summary>
    public ValueTask<bool> WaitAsync()
    {
        lock (_lock)
        {
            if (_isSet || _isComplete)
            {
                return new(Interlocked.Exchange(ref _isSet, false));
            }

            _isAwaited = true;
            _core.Reset();
            return new(this, _core.Version);
        }
    }

    /// <summary>Ends the wait that is under way, or the next one.</summary>
    public void Set() => Set(isLast: false);

    /// <summary>Sets it for the last time. Later calls have no effect.</summary>
    public void Complete() => Set(isLast: true);

    void IThreadPoolWorkItem.Execute()
    {
        lock (_lock)
        {
            _isSet = false;
        }

        _core.SetResult(true);
    }

    bool IValueTaskSource<bool>.GetResult(short token) => _core.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<bool>.GetStatus(short token) => _core.GetStatus(token);

    void IValueTaskSource<bool>.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _core.OnCompleted(continuation, state, token, flags);

    private void Set(bool isLast)
    {
        lock (_lock)
        {
            _isSet |= !_isComplete;
            _isComplete |= isLast;
            if (!_isAwaited)
            {
                return;
            }

            _isAwaited = false;
        }

        RunNext.Queue(this);
    }
}

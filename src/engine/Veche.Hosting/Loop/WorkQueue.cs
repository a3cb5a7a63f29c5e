using Veche.Hosting.Threads;

namespace Veche.Hosting;

/// <summary>A dedicated thread that takes all work that has gathered at once, so that it can be done as one.</summary>
internal sealed class WorkQueue<T> : IDisposable
{
    private readonly Lock _lock = new();
    private readonly WakeSignal _signal = new();
    private readonly Thread _thread;
    private readonly Action<List<T>> _work;
    private readonly Action<Exception> _failed;
    private List<T> _items = [];
    private List<T> _spare = [];
    private bool _waiting;
    private bool _stopping;

    public WorkQueue(string name, Action<List<T>> work, Action<Exception> failed, bool isUrgent = false)
    {
        _work = work;
        _failed = failed;
        if (isUrgent)
        {
            _thread = UrgentThread.Start(name, Run);
            return;
        }

        _thread = new Thread(Run) { Name = name, IsBackground = true };
        _thread.Start();
    }

    public void Post(T item)
    {
        lock (_lock)
        {
            _items.Add(item);
            if (!_waiting)
            {
                return;
            }

            _waiting = false;
        }

        _signal.Set();
    }

    /// <summary>Lets the thread finish what it has begun, drops the rest, and waits for it.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _stopping = true;
        }

        _signal.Set();
        if (Environment.CurrentManagedThreadId != _thread.ManagedThreadId)
        {
            _thread.Join();
        }
    }

    /// <summary>Waits for work, and takes all of it; null when the thread is to end.</summary>
    private List<T>? Take()
    {
        while (true)
        {
            lock (_lock)
            {
                if (_stopping)
                {
                    return null;
                }

                if (_items is { Count: > 0 } taken)
                {
                    _items = _spare;
                    return taken;
                }

                _waiting = true;
            }

            _signal.Wait();
        }
    }

    private void Run()
    {
        try
        {
            while (Take() is { } taken)
            {
                _work(taken);
                taken.Clear();
                _spare = taken;
            }
        }
#pragma warning disable CA1031 // Whatever ends this thread ends the member: the host decides what to say.
        catch (Exception exception)
#pragma warning restore CA1031
        {
            _failed(exception);
        }
    }
}

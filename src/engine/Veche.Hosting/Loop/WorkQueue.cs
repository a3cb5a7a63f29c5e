using Veche.Hosting.Threads;

namespace Veche.Hosting;

/// <summary>
/// A dedicated thread that takes all work that has gathered at once, so that it can be done as one. While that thread sleeps, the thread that posts a single
/// item may <see cref="RunNext">run it next</see> instead. Either way the work is done in order, and by one thread at a time.
/// </summary>
internal sealed class WorkQueue<T> : IDisposable, IThreadPoolWorkItem
{
    private readonly Lock _lock = new();
    private readonly WakeSignal _signal = new();
    private readonly Thread _thread;
    private readonly Action<List<T>> _work;
    private readonly Action<Exception> _failed;
    private readonly bool _isUrgent;
    private List<T> _items = [];
    private List<T> _spare = [];
    private bool _waiting = true;
    private bool _stopping;

    /// <summary>The thread that works in place of the dedicated one; null for none.</summary>
    private Thread? _substitute;

    public WorkQueue(string name, Action<List<T>> work, Action<Exception> failed, bool isUrgent = false)
    {
        _work = work;
        _failed = failed;
        _isUrgent = isUrgent;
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
            if (RunNext.TryTake(this, _isUrgent))
            {
                _substitute = Thread.CurrentThread;
                return;
            }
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
        if (Thread.CurrentThread != _thread && Thread.CurrentThread != _substitute)
        {
            _thread.Join();
        }
    }

    void IThreadPoolWorkItem.Execute()
    {
        List<T>? alone;
        lock (_lock)
        {
            alone = _items.Count == 1 && !_stopping ? TakeItems() : null;
        }

        if (alone is not null)
        {
            Do(alone);
        }

        lock (_lock)
        {
            _substitute = null;
            if (_items.Count == 0 && !_stopping)
            {
                _waiting = true;
                return;
            }
        }

        _signal.Set();
    }

    private List<T> TakeItems()
    {
        List<T> taken = _items;
        _items = _spare;
        return taken;
    }

    /// <summary>Waits for work, and takes all of it; null when the thread is to end.</summary>
    private List<T>? Take()
    {
        while (true)
        {
            lock (_lock)
            {
                if (_substitute is null && (_stopping || _items.Count > 0))
                {
                    return _stopping ? null : TakeItems();
                }

                _waiting = _substitute is null;
            }

            _signal.Wait();
        }
    }

    private void Run()
    {
        while (Take() is { } taken)
        {
            Do(taken);
        }
    }

    private void Do(List<T> taken)
    {
        try
        {
            _work(taken);
            taken.Clear();
            _spare = taken;
        }
#pragma warning disable CA1031 // Whatever ends this queue ends the member: the host decides what to say.
        catch (Exception exception)
#pragma warning restore CA1031
        {
            lock (_lock)
            {
                _stopping = true;
            }

            _failed(exception);
        }
    }
}

namespace Veche.Hosting.Threads;

/// <summary>
/// One piece of work that a thread of <see cref="SocketThreads"/> runs itself before it sleeps again, like Go's <c>runnext</c>. On a member with little to do,
/// waking another thread costs more than most work does. On any other thread, or when the place is taken, the work is handed over.
/// </summary>
internal sealed class RunNext(SocketThreads owner)
{
    [ThreadStatic]
    private static RunNext? _current;

    private readonly SocketThreads _owner = owner;
    private IThreadPoolWorkItem? _work;
    private bool _isUrgent;
    private bool _hasLeft;
    private bool _isOffered;

    /// <summary>This thread has work that runs only when it returns.</summary>
    public static bool IsTaken => _current?._work is not null;

    /// <summary>The threads that this one belongs to; null for any other.</summary>
    public static SocketThreads? Owner => _current?._owner;

    /// <summary>Gives the calling thread its place.</summary>
    public static RunNext Open(SocketThreads owner) => _current = new RunNext(owner);

    /// <summary>
    /// Until the result is disposed, <see cref="TryTake"/> succeeds. The caller promises that its thread then returns without waiting for anything, because
    /// the work may be the whole member's.
    /// </summary>
    public static Offering Offer()
    {
        _current?._isOffered = true;
        return default;
    }

    /// <summary>Takes work only from a thread that has made an <see cref="Offer"/>.</summary>
    /// <param name="work">What to run.</param>
    /// <param name="isUrgent">It keeps the priority of an <see cref="UrgentThread"/>.</param>
    public static bool TryTake(IThreadPoolWorkItem work, bool isUrgent = false) => _current is { _isOffered: true } place && place.TryKeep(work, isUrgent);

    /// <summary>Has work run next, or on the pool. Only for work that may wait for whatever this thread is doing now.</summary>
    public static void Queue(IThreadPoolWorkItem work)
    {
        if (_current?.TryKeep(work, isUrgent: false) != true)
        {
            ThreadPool.UnsafeQueueUserWorkItem(work, preferLocal: false);
        }
    }

    /// <inheritdoc cref="Queue(IThreadPoolWorkItem)"/>
    public static void Queue<TState>(Action<TState> work, TState state) => Queue(new Call<TState>(work, state));

    /// <summary>Gives queued work to the pool, before this thread begins something long.</summary>
    public static void HandOver()
    {
        if (_current is { _work: { } work } place)
        {
            place._work = null;
            ThreadPool.UnsafeQueueUserWorkItem(work, preferLocal: false);
        }
    }

    /// <summary>Runs the work, and whatever that leaves in its place.</summary>
    public void Drain()
    {
        while (_work is { } work)
        {
            _work = null;
            if (_isUrgent)
            {
                work.Execute();
            }
            else
            {
                UrgentThread.RunAsOrdinary(work);
            }
        }

        if (_hasLeft)
        {
            _hasLeft = false;
            _owner.ComeBack();
        }
    }

    private bool TryKeep(IThreadPoolWorkItem work, bool isUrgent)
    {
        if (_work is not null || !(_hasLeft = _hasLeft || _owner.TryLeave()))
        {
            return false;
        }

        (_work, _isUrgent) = (work, isUrgent);
        return true;
    }

    internal readonly ref struct Offering : IDisposable
    {
        public void Dispose() => _current?._isOffered = false;
    }

    private sealed class Call<TState>(Action<TState> work, TState state) : IThreadPoolWorkItem
    {
        public void Execute() => work(state);
    }
}

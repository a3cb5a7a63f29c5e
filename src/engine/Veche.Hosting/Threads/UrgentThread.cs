namespace Veche.Hosting.Threads;

/// <summary>
/// Threads for what must not wait: heartbeats, votes, and the log that votes rest on. They need little time, but they need it at once: where a hundred others
/// want the processor too, each turn of an ordinary thread comes a tenth of a second late, and a few such turns in a row look like a leader that is gone.
/// They go first only in such a <see cref="Crowd"/>. Elsewhere that costs a third of what a loaded member can do: each message would interrupt the work that
/// could have gathered several.
/// </summary>
internal static class UrgentThread
{
    private static readonly Lock Gate = new();
    private static readonly Crowd Others = new(MonotonicClock.Read());

    /// <summary>The system's numbers of the threads that were started here.</summary>
    private static readonly HashSet<int> Started = [];

    private static volatile bool _isCrowded = true;

    /// <summary>One of those that were started here: it goes first when they all do.</summary>
    [ThreadStatic]
    private static bool _isStartedHere;

    /// <summary>The system's number of such a thread.</summary>
    [ThreadStatic]
    private static int _number;

    /// <summary>The calling thread is urgent.</summary>
    public static bool IsCurrent => _isStartedHere;

    /// <summary>Starts a thread that does not keep the process alive. Where the system allows nothing of all that, it is an ordinary one.</summary>
    public static Thread Start(string name, Action run)
    {
        var thread = new Thread(() =>
        {
            _number = ThreadTurns.Current;
            Enter();
            try
            {
                run();
            }
            finally
            {
                Leave();
            }
        })
        {
            Name = name,
            IsBackground = true,
        };
        thread.Start();
        return thread;
    }

    /// <summary>Does it on a thread of its own, or, where the system gives the process no more of them, on one of the pool.</summary>
    public static void Run(string name, Action run)
    {
        try
        {
            Start(name, run);
        }
        catch (Exception exception) when (exception is ThreadStartException or OutOfMemoryException)
        {
            ThreadPool.UnsafeQueueUserWorkItem(static run => run(), run, preferLocal: false);
        }
    }

    /// <summary>
    /// Makes an ordinary thread urgent while it does what urgent ones wait for. Otherwise one of them may take its place on the processor in the midst of that,
    /// and then waits for it as long as an ordinary thread has to wait for its next turn.
    /// </summary>
    /// <returns>True when <see cref="GoBack"/> is to be called afterwards.</returns>
    public static bool GoFirst() => _isCrowded && !_isStartedHere && ThreadTurns.GoFirst(0);

    /// <summary>Makes the calling thread an ordinary one again.</summary>
    public static void GoBack() => ThreadTurns.GoBack(0);

    /// <summary>Runs work as an ordinary thread, also if the calling one is urgent.</summary>
    public static void RunAsOrdinary(IThreadPoolWorkItem work)
    {
        bool isUrgent = _isStartedHere;
        if (isUrgent)
        {
            Leave();
        }

        work.Execute();
        if (isUrgent)
        {
            Enter();
        }
    }

    /// <summary>To be called by a thread that has slept until a time: when it wakes late, all urgent threads go first from now on.</summary>
    public static void Woke(long wantedNs)
    {
        lock (Gate)
        {
            bool isCrowded = Others.Judge(wantedNs, MonotonicClock.Read());
            if (isCrowded == _isCrowded)
            {
                return;
            }

            _isCrowded = isCrowded;
            foreach (int number in Started)
            {
                Set(number);
            }
        }
    }

    private static void Enter()
    {
        _isStartedHere = true;
        lock (Gate)
        {
            Started.Add(_number);
            if (_isCrowded)
            {
                ThreadTurns.GoFirst(_number);
            }
        }
    }

    private static void Leave()
    {
        _isStartedHere = false;
        lock (Gate)
        {
            Started.Remove(_number);
            if (_isCrowded)
            {
                ThreadTurns.GoBack(_number);
            }
        }
    }

    private static void Set(int number)
    {
        if (_isCrowded)
        {
            ThreadTurns.GoFirst(number);
        }
        else
        {
            ThreadTurns.GoBack(number);
        }
    }
}

using Veche.Hosting.Threads;
using Veche.Replica;

namespace Veche.Hosting;

/// <summary>
/// Runs a replica, one input at a time, on whichever thread brings an input while nobody else runs it. A thread that finds it
/// running leaves its input behind and goes on. So an idle member answers without a change of threads, and a busy one gathers
/// what arrives during a turn into the next.
/// </summary>
internal sealed class ReplicaLoop
{
    /// <summary>Turns one thread runs for others before it hands over; it usually has something of its own to do.</summary>
    private const int MaxTurnsInARow = 32;

    /// <summary>This thread is between <see cref="Gather"/> and the end of what that returned.</summary>
    [ThreadStatic]
    private static bool _isGathering;

    /// <summary>The loop that this thread runs when it has gathered; null for none.</summary>
    [ThreadStatic]
    private static ReplicaLoop? _owed;

    private readonly Lock _lock = new();
    private readonly Func<List<ReplicaInput>, List<Submission>, bool> _turn;
    private readonly Action _handOver;
    private List<ReplicaInput> _inputs = [];
    private List<ReplicaInput> _spareInputs = [];
    private List<Submission> _submissions = [];
    private List<Submission> _spareSubmissions = [];
    private bool _running;
    private bool _wanted;
    private bool _stopped;

    /// <param name="turn">Takes what has gathered; false ends the loop for good.</param>
    /// <param name="handOver">Has another thread call <see cref="Wake"/>, soon.</param>
    public ReplicaLoop(Func<List<ReplicaInput>, List<Submission>, bool> turn, Action handOver)
    {
        _turn = turn;
        _handOver = handOver;
    }

    /// <summary>
    /// Until the result is disposed, this thread leaves its commands and reads for one turn, so that they reach the leader in one message. It must not wait for
    /// their answers meanwhile. Other threads run the loop as always.
    /// </summary>
    public static Gathering Gather()
    {
        _isGathering = true;
        return default;
    }

    public void Post(ReplicaInput input)
    {
        lock (_lock)
        {
            _inputs.Add(input);
            if (!MayRun())
            {
                return;
            }
        }

        Run();
    }

    public void Post(List<ReplicaInput> inputs)
    {
        lock (_lock)
        {
            _inputs.AddRange(inputs);
            if (!MayRun())
            {
                return;
            }
        }

        Run();
    }

    public void Submit(in Submission submission)
    {
        lock (_lock)
        {
            _submissions.Add(submission);
            if (IsPutOff() || !MayRun())
            {
                return;
            }
        }

        Run();
    }

    /// <summary>Leaves commands for the next turn and runs none, so the caller may hold a lock. It calls <see cref="Wake"/> afterwards.</summary>
    public void Queue(List<Submission> submissions)
    {
        lock (_lock)
        {
            _submissions.AddRange(submissions);
        }
    }

    /// <summary>Runs a turn although there is no input: something outside the loop wants its attention.</summary>
    public void Wake()
    {
        lock (_lock)
        {
            _wanted = true;
            if (IsPutOff() || !MayRun())
            {
                return;
            }
        }

        Run();
    }

    /// <summary>No turn begins after this returns; one that runs on another thread may still end.</summary>
    public void Stop()
    {
        lock (_lock)
        {
            _stopped = true;
        }
    }

    private bool IsPutOff() => _isGathering && (_owed ??= this) == this;

    /// <summary>Makes the caller, who holds the lock, the one that runs the replica, unless somebody does or nobody may.</summary>
    private bool MayRun()
    {
        if (_running || _stopped)
        {
            return false;
        }

        _running = true;
        return true;
    }

    private void Run()
    {
        // Heartbeats and votes wait for whoever runs it.
        bool wasOrdinary = UrgentThread.GoFirst();
        bool isDone = RunTurns();
        if (wasOrdinary)
        {
            UrgentThread.GoBack();
        }

        if (!isDone)
        {
            _handOver();
        }
    }

    /// <returns>False when there is more to do, and nobody does it.</returns>
    private bool RunTurns()
    {
        for (int turn = 0; turn < MaxTurnsInARow; turn++)
        {
            List<ReplicaInput> inputs;
            List<Submission> submissions;
            lock (_lock)
            {
                if (_stopped || (_inputs.Count == 0 && _submissions.Count == 0 && !_wanted))
                {
                    _running = false;
                    return true;
                }

                _wanted = false;
                inputs = _inputs;
                _inputs = _spareInputs;
                submissions = _submissions;
                _submissions = _spareSubmissions;
            }

            bool goOn = _turn(inputs, submissions);
            inputs.Clear();
            submissions.Clear();
            _spareInputs = inputs;
            _spareSubmissions = submissions;
            if (!goOn)
            {
                Stop();
            }
        }

        lock (_lock)
        {
            // Whoever comes first goes on.
            _running = false;
            return _stopped || (_inputs.Count == 0 && _submissions.Count == 0 && !_wanted);
        }
    }

    /// <summary>Runs the turn that was put off. It cannot outlive an await, and so ends on the thread where it began.</summary>
    internal readonly ref struct Gathering : IDisposable
    {
        public void Dispose()
        {
            ReplicaLoop? owed = _owed;
            _isGathering = false;
            _owed = null;
            owed?.Wake();
        }
    }
}

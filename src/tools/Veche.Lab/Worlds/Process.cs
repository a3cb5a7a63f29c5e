using Veche.Raft;
using Veche.Simulation;
using Veche.Simulation.Tracing;

namespace Veche.Lab.Worlds;

internal enum ProcessState
{
    Running,
    Paused,
    Down,
}

/// <summary>A process of the system under test: the node that lives in it now, and what outlives that node.</summary>
internal sealed class Process(LabWorld world, int address, Placement placement, Site site, SimulationRandom random)
{
    /// <summary>Numbers of timers are below this.</summary>
    private const int MaxTimers = 1024;

    private readonly Dictionary<int, Alarm> _timers = [];
    private readonly Queue<(int Count, Action Then)> _awaitingSync = new();
    private long _lastTimer;
    private RunningSync? _sync;

    public LabWorld World { get; } = world;

    public int Address { get; } = address;

    public string Name => placement.Name;

    public Site Site { get; } = site;

    public SimulationRandom Random { get; } = random;

    public bool HasPower => Site.HasPower || placement.HasOwnPower;

    public Journal Journal { get; } = new();

    public Node? Node { get; private set; }

    public ProcessState State { get; private set; } = ProcessState.Down;

    public int Incarnation { get; private set; }

    /// <summary>What happens to a paused process happens when it goes on.</summary>
    public Queue<ScheduledEvent> PutOff { get; } = new();

    public TraceRole Role { get; private set; }

    public long Term { get; private set; }

    /// <summary>Why its last start failed; null when it succeeded.</summary>
    public string? StartError { get; private set; }

    public void Start()
    {
        if (State == ProcessState.Down && HasPower)
        {
            State = ProcessState.Running;
            Incarnation++;
            StartError = null;
            Node = placement.Create();
            World.Network.Connect(this);
            World.Tracer.Life(this, TraceKind.Start, "starts");
            World.Copies.All.Restart(this);
            try
            {
                Node.Begin(this, Journal.Records);
            }
            catch (InvariantBrokenException exception)
            {
                StartError = exception.Message;
                World.StopByItself(this, exception);
            }

            World.Copies.Started(this);
        }
    }

    /// <summary>The process ends. What it has written stays.</summary>
    public void Stop()
    {
        State = ProcessState.Down;
        Incarnation++;
        Node = null;
        World.Tracer.Life(this, TraceKind.Stop, "ends");
        Role = TraceRole.Down;
        _timers.Clear();
        _awaitingSync.Clear();
        _sync = null;
        PutOff.Clear();
    }

    public void Pause() => State = State == ProcessState.Running ? ProcessState.Paused : State;

    public void Resume()
    {
        if (State == ProcessState.Paused)
        {
            State = ProcessState.Running;
            World.TakeUp(PutOff);
        }
    }

    /// <summary>Most timers are put off again and again. Their event stays in the queue, and is moved when it comes up too early.</summary>
    public void SetTimer(int timer, long afterNs)
    {
        if (!_timers.TryGetValue(timer, out Alarm? alarm))
        {
            _timers.Add(timer, alarm = new Alarm());
        }

        alarm.DueNs = World.NowNs + afterNs;
        if (alarm.DueNs < alarm.QueuedNs)
        {
            Enqueue(timer, alarm);
        }
    }

    public void StopTimer(int timer) => _timers.Remove(timer);

    public void OnTimer(long number)
    {
        (long ticket, long timer) = Math.DivRem(number, MaxTimers);
        if (!_timers.TryGetValue((int)timer, out Alarm? alarm) || alarm.Ticket != ticket)
        {
            return;
        }

        if (alarm.DueNs > World.NowNs)
        {
            Enqueue((int)timer, alarm);
        }
        else
        {
            alarm.QueuedNs = long.MaxValue;
            Node!.Ring((int)timer);
        }
    }

    public void Sync(Action then)
    {
        if (Journal.DurableCount >= Journal.Count)
        {
            then();
            return;
        }

        _awaitingSync.Enqueue((Journal.Count, then));
        BeginSync();
    }

    /// <summary>The disk is healthy again: a sync in progress takes no longer than it would have on a healthy disk.</summary>
    public void EndSlowSync()
    {
        if (_sync is { IsSlow: true })
        {
            World.At(this, EventKind.LogDone, Math.Max(World.NowNs, _sync.HealthyEndNs), _sync.Count, _sync);
        }
    }

    public void OnSynced(object sync)
    {
        // A sync that ended early still has its first event in the queue.
        if (!ReferenceEquals(sync, _sync))
        {
            return;
        }

        Journal.MarkDurable(_sync.Count);
        _sync = null;
        int incarnation = Incarnation;
        while (Incarnation == incarnation && _awaitingSync.TryPeek(out (int Count, Action Then) first) && first.Count <= Journal.DurableCount)
        {
            _awaitingSync.Dequeue();
            first.Then();
        }

        if (Incarnation == incarnation && _awaitingSync.Count > 0)
        {
            BeginSync();
        }
    }

    public void Show(TraceRole role, long term, int leader, long last, long committed)
    {
        bool isNew = role != Role || term != Term;
        (Role, Term) = (role, term);
        World.Tracer.Shown(this, isNew, leader, last, committed);
    }

    private void Enqueue(int timer, Alarm alarm)
    {
        (alarm.Ticket, alarm.QueuedNs) = (++_lastTimer, alarm.DueNs);
        World.At(this, EventKind.Tick, alarm.DueNs, (alarm.Ticket * MaxTimers) + timer, null);
    }

    /// <summary>One sync at a time; what is written meanwhile waits for the next.</summary>
    private void BeginSync()
    {
        if (_sync is null)
        {
            _sync = new RunningSync(Journal.Count, World.NowNs + World.HealthySyncNs(), Site.ExtraSyncNs > 0);
            World.At(this, EventKind.LogDone, _sync.HealthyEndNs + Site.ExtraSyncNs, _sync.Count, _sync);
        }
    }

    private sealed record RunningSync(int Count, long HealthyEndNs, bool IsSlow);

    /// <summary>When a timer is due, and which event in the queue stands for it.</summary>
    private sealed class Alarm
    {
        public long DueNs { get; set; }

        public long QueuedNs { get; set; } = long.MaxValue;

        public long Ticket { get; set; }
    }
}

using System.Globalization;
using Veche.Lab.Clients;
using Veche.Raft;
using Veche.Simulation;
using Veche.Simulation.Tracing;

namespace Veche.Lab.Worlds;

/// <summary>
/// A system with its clients on one thread. Time passes only from one event to the next, and everything that is left to chance comes from one seed:
/// each process and each client has a stream of its own, so that what one of them draws moves no other.
/// </summary>
internal sealed class LabWorld
{
    /// <summary>Bounds the time and memory of one run. A run of the comparison has about 100,000.</summary>
    private const long MaxEvents = 20_000_000;

    private readonly EventQueue _queue = new();
    private readonly SimulationRandom _disks;
    private readonly List<Process> _processes = [];
    private readonly List<Site> _sites = [];
    private readonly List<LabClient> _clients = [];
    private readonly Conditions _conditions;

    public LabWorld(ulong seed, Deployment deployment, Conditions conditions, TraceRecorder? trace)
    {
        var random = new SimulationRandom(seed);
        _conditions = conditions;
        Recorder = trace;
        Tracer = new Tracer(this);
        Copies = new Copies(this, deployment.Placements.Count);
        int sites = Math.Max(deployment.Servers, deployment.Placements.Max(static placement => placement.Site));
        SimulationRandom networkRandom = random.Fork();
        _disks = random.Fork();
        for (int number = 0; number <= sites; number++)
        {
            // The first is where the one asks who judges in the end: no fault is there.
            _sites.Add(new Site(number, deployment.DataCentreOf(number)));
        }

        foreach (Placement placement in deployment.Placements)
        {
            _processes.Add(new Process(this, _processes.Count, placement, _sites[placement.Site], random.Fork()));
        }

        Doors = deployment.Doors;
        for (int number = 0; number <= deployment.Servers; number++)
        {
            _clients.Add(new LabClient(this, number, _sites[number], deployment, random.Fork()));
        }

        Network = new LabNetwork(this, _queue, conditions, networkRandom);
    }

    public TraceRecorder? Recorder { get; }

    public LabNetwork Network { get; }

    public Tracer Tracer { get; }

    public Copies Copies { get; }

    public Ledger Ledger { get; } = new();

    public IReadOnlyList<Process> Processes => _processes;

    /// <summary>By number; 0 is outside of all faults.</summary>
    public IReadOnlyList<Site> Sites => _sites;

    /// <summary>Client 0 is the one who judges, the others are beside the servers.</summary>
    public IReadOnlyList<LabClient> Clients => _clients;

    /// <summary>Addresses of those whom clients ask.</summary>
    public IReadOnlyList<int> Doors { get; }

    public long NowNs { get; private set; }

    /// <summary>When something happens next.</summary>
    public long NextNs => _queue.Count > 0 ? _queue.NextTimeNs : long.MaxValue;

    public long Events { get; private set; }

    /// <summary>Those of <see cref="LabNetwork.Messages"/> that were sent before this instant.</summary>
    public long EarlierMessages { get; private set; }

    /// <summary>A number that two runs of one seed share only if they did the same things in the same order.</summary>
    public ulong EventHash { get; private set; } = 0x9E37_79B9_7F4A_7C15;

    /// <summary>What a reader of the story should know, in order.</summary>
    public List<(long TimeNs, string Text)> Story { get; } = [];

    /// <summary>A request has reached a running server: for measuring what a write waits for.</summary>
    public Action<Request>? Asked { get; set; }

    /// <summary>The running process that leads by the highest term; null for none.</summary>
    public Process? Leader =>
        _processes.Where(static process => process.State != ProcessState.Down && process.Role == TraceRole.Leader).MaxBy(static process => process.Term);

    public void Begin()
    {
        foreach (Process process in _processes)
        {
            process.Start();
        }
    }

    /// <summary>Lets time pass until then, or until the condition holds.</summary>
    public bool RunUntil(long timeNs, Func<bool>? condition = null)
    {
        while (_queue.Count > 0 && _queue.NextTimeNs <= timeNs)
        {
            ScheduledEvent next = _queue.Take();
            EarlierMessages = next.TimeNs > NowNs ? Network.Messages : EarlierMessages;
            NowNs = next.TimeNs;
            Events++;
            Mix(((ulong)next.TimeNs * 31) + (ulong)next.Kind + ((ulong)next.Target << 8) + ((ulong)next.Number << 20));
            Happen(next);
            if (Events > MaxEvents)
            {
                throw new LabException(string.Create(
                    CultureInfo.InvariantCulture,
                    $"a run has at most {MaxEvents:N0} events, and this one reached them at {NowNs / 1e9:0} s; shorten the script, slow the clients down with 'clients every 1s', or use longer timer settings"));
            }

            if (condition is not null && condition())
            {
                return true;
            }
        }

        NowNs = Math.Max(NowNs, timeNs);
        return condition is not null && condition();
    }

    /// <summary>Something will happen to a process, unless it ends before.</summary>
    public void At(Process process, EventKind kind, long timeNs, long number, object? payload) =>
        _queue.Add(timeNs, kind, process.Address, process.Incarnation, number, payload);

    public void Later(long delayNs, Action action) => _queue.Add(NowNs + delayNs, EventKind.Action, -1, 0, 0, action);

    public void TakeUp(Queue<ScheduledEvent> putOff)
    {
        while (putOff.TryDequeue(out ScheduledEvent next))
        {
            _queue.Postpone(next, NowNs);
        }
    }

    public long HealthySyncNs() => (_conditions.MinSyncUs + _disks.Exponential(_conditions.MeanSyncUs)) * 1000;

    /// <summary>A process ends, and the others see their connections to it break.</summary>
    public void Kill(Process process)
    {
        if (process.State == ProcessState.Down)
        {
            return;
        }

        process.Stop();
        Network.Disconnect(process);
    }

    /// <summary>A machine loses power: its processes end without a word, and what was not synced is gone.</summary>
    public void PowerOff(Site site)
    {
        site.HasPower = false;
        foreach (Process process in _processes.Where(process => process.Site == site && !process.HasPower))
        {
            process.Stop();
            int lost = process.Journal.LosePower(NowNs);
            Copies.Forget(process, "it was not synced, and the power is gone");
            if (lost > 0)
            {
                Tracer.Tell(process, $"had {lost} records that were not synced");
            }
        }
    }

    /// <summary>A process that finds its own rules broken stops, as the real one does.</summary>
    public void StopByItself(Process process, InvariantBrokenException exception)
    {
        Tracer.Tell(process, $"stops by itself: {exception.Message}");
        Kill(process);
    }

    private static bool IsFor(Process process, in ScheduledEvent next) => next.Incarnation == -1 || next.Incarnation == process.Incarnation;

    private void Happen(in ScheduledEvent next)
    {
        switch (next.Kind)
        {
            case EventKind.Action:
                ((Action)next.Payload!)();
                return;
            case EventKind.Reply:
                _clients[next.Target].OnAnswer(next.Number, (Answer)next.Payload!);
                return;
        }

        Process process = _processes[next.Target];
        if (process.State == ProcessState.Paused)
        {
            process.PutOff.Enqueue(next);
        }
        else if (process.State == ProcessState.Running && IsFor(process, next))
        {
            if (next.Kind == EventKind.Request)
            {
                Asked?.Invoke((Request)next.Payload!);
            }

            try
            {
                Happen(process, next);
            }
            catch (InvariantBrokenException exception)
            {
                StopByItself(process, exception);
            }

            Copies.All.Settle(process);
        }
        else if (next.Kind == EventKind.Request && process.HasPower)
        {
            Network.Answer(process, (Request)next.Payload!, Lab.Clients.Answer.Refused("connection refused"));
        }
    }

    private static void Happen(Process process, in ScheduledEvent next)
    {
        switch (next.Kind)
        {
            case EventKind.Deliver:
                process.Node!.Receive((int)next.Number, (Message)next.Payload!);
                break;
            case EventKind.Tick:
                process.OnTimer(next.Number);
                break;
            case EventKind.LogDone:
                process.OnSynced(next.Payload!);
                break;
            case EventKind.Request:
                process.Node!.Ask((Request)next.Payload!);
                break;
            case EventKind.Unreachable:
                process.Node!.Disconnected((int)next.Number);
                break;
        }
    }

    private void Mix(ulong value)
    {
        ulong mixed = (EventHash ^ value) * 0xFF51AFD7ED558CCD;
        EventHash = mixed ^ (mixed >> 32);
    }
}

using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Storage;
using Veche.Simulation.Disks;
using Veche.Simulation.Faults;
using Veche.Simulation.Tracing;

namespace Veche.Simulation.Members;

/// <summary>
/// A machine with a member's process on it: a real replica, log and snapshots on a virtual disk and clock. What <c>ReplicaHost</c> does on threads, this does
/// by events.
/// </summary>
internal sealed partial class MemberHost
{
    private readonly SimulatedWorld _world;

    /// <summary>What came while it was paused, in order. It happens when the process goes on or ends.</summary>
    private readonly Queue<ScheduledEvent> _putOff = new();

    /// <summary>Apart from <see cref="Random"/>, so that a change to the start leaves the rest of a seed as it is.</summary>
    private readonly SimulationRandom _startLuck;

    private bool _isTakenAway;

    public MemberHost(SimulatedCluster cluster, ulong clusterId, Configuration founders, Func<MemberHost, Application> create)
    {
        _world = cluster.World;
        Cluster = cluster;
        Plan = cluster.Plan;
        Number = _world.Hosts.Count;
        Id = SimulatedCluster.IdOf(Number);
        ClusterId = clusterId;
        InitialBase = new SnapshotPoint(LogPosition.Zero, founders);
        IsUpgraded = cluster.IsDeployed;
        Random = _world.Random.Fork();
        Clock = new MemberClock(Random.Below(1_000_000_000_000), Random.Between(-Plan.ClockDriftPpm, Plan.ClockDriftPpm));
        _startLuck = new SimulationRandom((ulong)Clock.Local(0));
        LogThread = new LogThread(_world, this, Random);
        _isAwaited = sequence => _ledger?.Find(sequence) is not null;
        Application = create(this);
    }

    public SimulatedCluster Cluster { get; }

    public Application Application { get; }

    /// <summary>Null when a process opens its member at once.</summary>
    public ISupervisor? Supervisor { get; set; }

    public SimulationRandom Random { get; }

    /// <summary>Its settings. They may change while it is down.</summary>
    public MemberPlan Plan { get; set; }

    /// <summary>From its next start on, it runs the new release of a deployment.</summary>
    public bool IsUpgraded { get; set; }

    /// <summary>No process starts while this is set.</summary>
    public bool IsOffline { get; set; }

    /// <summary>Its place in the world, from 0.</summary>
    public int Number { get; }

    public MemberClock Clock { get; }

    public VirtualDisk Disk { get; private set; } = new();

    /// <summary>A server's <c>--wal-dir</c>.</summary>
    public string? WalDirectory { get; set; }

    public DataFiles Data => new(Disk.Files, "data", WalDirectory) { IsEmbedded = !Application.IsServer };

    /// <summary>The log's directory; an empty one while there is none.</summary>
    public VirtualDirectory LogDisk => Disk.Files.Find(Data.Log) ?? new VirtualDisk();

    public MemberState State
    {
        get;
        private set
        {
            field = value;
            while (value != MemberState.Paused && _putOff.TryDequeue(out ScheduledEvent next))
            {
                _world.Queue.Postpone(next, _world.NowNs);
            }
        }
    } = MemberState.Down;

    /// <summary>Counts its starts: what was meant for an earlier one is lost.</summary>
    public int Incarnation { get; private set; }

    /// <summary>When it was last started, by the clock of the world.</summary>
    public long StartedNs { get; private set; }

    /// <summary>A process runs or is paused. Under a <see cref="Supervisor"/> it need not have a member.</summary>
    public bool HasProcess => State is MemberState.Up or MemberState.Paused;

    /// <summary>By its own clock, in nanoseconds.</summary>
    public long LocalNow => Clock.Local(_world.NowNs);

    /// <summary>Schedules work of this process. It waits while the process is paused, and is lost when it ends.</summary>
    public void After(long delayNs, Action action, EventKind kind = EventKind.Own, long number = 0) =>
        _world.Queue.Add(_world.NowNs + delayNs, kind, Number, Incarnation, number, action);

    public void Happen(in ScheduledEvent next)
    {
        if (State == MemberState.Paused)
        {
            _putOff.Enqueue(next);
            return;
        }

        if (next.Kind == EventKind.Deliver)
        {
            _world.Network.Between((int)next.Number, Number).InFlight--;
        }

        if (!HasProcess || (next.Incarnation != -1 && next.Incarnation != Incarnation))
        {
            return;
        }

        switch (next.Kind)
        {
            case EventKind.Deliver:
                if (!_world.Hosts[(int)next.Number]._isTakenAway)
                {
                    Receive((ReplicaInput.Received)next.Payload!, _world.Hosts[(int)next.Number]);
                }

                break;
            case EventKind.LogDone:
                OnLogDone(next.Number);
                break;
            default:
                ((Action)next.Payload!)();
                break;
        }
    }

    /// <summary>Starts a process on what the disk holds, if the machine is down and may start.</summary>
    public void Start()
    {
        if (State != MemberState.Down || IsOffline || Cluster.IsLost)
        {
            return;
        }

        Incarnation++;
        StartedNs = _world.NowNs;
        if (Supervisor is null)
        {
            OpenMember();
            return;
        }

        State = MemberState.Up;
        Supervisor.Started();
    }

    /// <summary>The power goes, in the middle of whatever the disk is doing.</summary>
    public void LosePower()
    {
        if (!HasProcess)
        {
            return;
        }

        InterruptDisk();
        CloseParts();
        Disk.Crash(Plan.Crash, Random);
        State = MemberState.Down;
        _world.Note(Number, "loses power", TraceKind.Stop, TraceRole.Down, FaultKind.PowerLoss);
    }

    /// <summary>The process is killed; the machine goes on.</summary>
    public void Kill()
    {
        if (!HasProcess)
        {
            return;
        }

        InterruptDisk();
        CloseParts();
        Disk.ProcessEnded();
        State = MemberState.Down;
        _world.Hosts.ForEach(peer => _world.Delivery.Disconnect(this, peer));
        _world.Note(Number, "is killed", TraceKind.Stop, TraceRole.Down, FaultKind.Kill);
    }

    /// <summary>The machine is gone for good. Its messages that have not arrived were still in its queues.</summary>
    public void TakeAway()
    {
        Kill();
        IsOffline = true;
        _isTakenAway = true;
    }

    /// <summary>The process is stopped in its tracks.</summary>
    public void Pause()
    {
        if (State == MemberState.Up)
        {
            State = MemberState.Paused;
            _world.Note(Number, "is paused", TraceKind.Pause, TraceRole.Paused, FaultKind.Pause);
        }
    }

    /// <summary>And goes on.</summary>
    public void Resume()
    {
        if (State == MemberState.Paused)
        {
            State = MemberState.Up;
            _world.Note(Number, "goes on", TraceKind.Resume, IsRunning ? Standing.Of(this).Role : TraceRole.None);
        }
    }

    /// <summary>Gives it another disk, while no member runs.</summary>
    public void ReplaceDisk(VirtualDisk disk)
    {
        Disk = disk;
        _hasOpenedDisk = false;
        Application.LoseState();
    }

    /// <summary>Its disk is lost.</summary>
    public void Wipe()
    {
        CloseParts();
        ReplaceDisk(new VirtualDisk());
        Ruin("its disk was lost");
    }

    /// <summary>It is no member any more and is switched off.</summary>
    public void Retire()
    {
        CloseParts();
        State = MemberState.Retired;
        _world.Note(Number, "is switched off for good", TraceKind.Stop, TraceRole.Retired);
    }

    /// <summary>Its process ends by itself: a disk that failed once is not trusted again.</summary>
    public void Fail(string reason)
    {
        CloseParts();
        Disk.ProcessEnded();
        State = MemberState.Down;
        _world.Note(Number, $"stops itself: {reason}", TraceKind.Stop, TraceRole.Down);
        if (Cluster.Atlas.ExpectsRuin(Number) && !Plan.RepairsLogs)
        {
            Ruin(reason);
        }
        else
        {
            Cluster.Faults.Stopped(this);
        }
    }

    private void Ruin(string reason)
    {
        State = MemberState.Ruined;
        Cluster.Atlas.Ruined(Number);
        _world.Note(Number, $"is ruined: {reason}", TraceKind.Stop, TraceRole.Ruined);
    }
}

using Veche.Log;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Start;
using Veche.Replica.Storage;
using Veche.Simulation.Tracing;

namespace Veche.Simulation.Members;

/// <summary>Opens the member that the disk holds, and closes it.</summary>
internal sealed partial class MemberHost
{
    private const long FirstWallClockMs = 1_700_000_000_000;

    private ReplicaInput.Greeted? _greeting;
    private OpenedMember? _opened;
    private WriteAheadLog? _log;
    private SnapshotStore? _snapshots;
    private IStateMachine? _state;
    private Configuration? _lastConfiguration;

    /// <summary>A member has run on this directory here, so <see cref="Durable"/> says what its log must hold.</summary>
    private bool _hasOpenedDisk;

    public IStateMachine StateMachine => _state!;

    /// <summary>The member that it runs, or opens next. A supervisor may change it in between, like the cluster id and the base.</summary>
    public MemberId Id { get; set; }

    public ulong ClusterId { get; set; }

    /// <summary>Where a new log begins.</summary>
    public SnapshotPoint InitialBase { get; set; }

    /// <summary>Null while no member runs.</summary>
    public Veche.Replica.Replica? Replica { get; private set; }

    public bool IsRunning => Replica is not null;

    public bool Leads => Replica?.Core.Role == Role.Leader;

    public WriteAheadLog Log => _log!;

    /// <summary>The configuration it goes by, or went by when it last ran.</summary>
    public Configuration? LastConfiguration => Replica?.Core.Configuration ?? _lastConfiguration;

    public RaftCore Core => Replica!.Core;

    public int ShortestPeerTimeoutMs => Core.PeerTimeouts.ShortestMs;

    public long AppliedIndex => Replica?.Applied.Index ?? 0;

    public LogOptions LogOptions => new()
    {
        Identity = new LogIdentity(ClusterId, Id),
        SegmentBytes = Plan.SegmentBytes,

        // Every other log begins without one, as those of earlier versions did, and every other start has none to give.
        Salt = (Number + Incarnation) % 2 == 1 ? 0x9E3779B1 : 0,
        InitialBase = InitialBase,
    };

    /// <summary>Its settings ask for a forced start.</summary>
    public bool Forces { get; set; }

    /// <summary>What its last start found.</summary>
    public OpenedMember Opened => _opened!;

    /// <summary>Once in a process. A crash, or a disk that is damaged or full, may end the process instead.</summary>
    public void OpenMember()
    {
        Application.Configure();
        try
        {
            OpenOrRepair();
        }
        catch (Exception exception) when (exception is IOException or InvalidDataException or StartRefusedException)
        {
            Refuse(exception);
        }
    }

    /// <summary>The process exits at its start. That needs a cause.</summary>
    public void Refuse(Exception exception)
    {
        // A member that has run must start on a full disk, unless it has to replace something.
        bool needsSpace = !_hasOpenedDisk || Cluster.Atlas.ExpectsRuin(Number) || !Application.HasTrustedState;
        if ((needsSpace && Disk.IsFull && exception is IOException and not LogDamagedException) || Supervisor?.MayRefuse() == true)
        {
            _world.Count(Excuses.RefusedStart);
            Fail(exception.Message);
            return;
        }

        CloseParts();
        Ruin(Cluster.Atlas.ExpectsRuin(Number)
            ? exception.Message
            : throw new ViolationException("a member refuses its own disk", $"{Id}: {exception.Message}"));
    }

    private void OpenOrRepair()
    {
        try
        {
            // The judges of one history must see a forced entry when it is made.
            if (Survives("starts", Open, crashShare: Forces && Supervisor is null ? 0 : null))
            {
                Begin();
            }
        }
        catch (LogDamagedException damage) when ((Supervisor?.MayRefuse() ?? Cluster.Atlas.ExpectsRuin(Number)) && Plan.RepairsLogs && Application.MayRepair())
        {
            Repair(damage.Finding);
        }
    }

    private void Open()
    {
        _state = Application.OpenState();
        MemberSettings settings = Application.Adjust(Settings(isOdd: Plan.OddProcesses > 0 && Random.Chance(Plan.OddProcesses)));
        _opened = Disk.Files.UseDisk(Data.Log, disk => OpenedMember.Open(disk, settings, _state, Inspect));
    }

    private void Inspect(LogRecovery recovery)
    {
        CheckRecovered(recovery.Start);
        LogThread.Adopt(recovery.Start);

        // A crash may or may not leave a forced entry.
        _hasOpenedDisk &= !Forces;
        _world.Count("torn logs opened", recovery.TornTailBytesCut > 0 ? 1 : 0);
        if (!LogDisk.ContentOf(recovery.End.Name).IsBlankFrom(recovery.End.Offset))
        {
            throw new ViolationException("half of an old write stands behind the end of a log", $"{Id}: {recovery.End.Name} behind {recovery.End.Offset}");
        }

        if (_state!.Applied.Index > recovery.Log.Last.Index && Supervisor?.MayRefuse() != true)
        {
            throw new ViolationException("a state is ahead of its log", $"{Id}: the state is at {_state.Applied}, and the log ends at {recovery.Log.Last}");
        }

        if (LogDisk.List().FirstOrDefault(static name => !DataFiles.IsLogFile(name) && !name.StartsWith("autopilot", StringComparison.Ordinal)) is { } stray)
        {
            throw new ViolationException("a member has a file that would not move with its log", $"{Id}: {stray}");
        }
    }

    private void Begin()
    {
        _log = Opened.Log;
        _snapshots = Opened.Snapshots;
        _hasOpenedDisk = true;
        LogThread.Open(_log, Plan.SyncUs);
        LogThread.Adopt(Opened.Start);
        if (Opened.IsRestoredFromSnapshot)
        {
            Application.Restored();
        }
        else if (_state!.IsDurable && !Opened.Settings.StateIsLost)
        {
            _world.Count("durable states reopened");
        }

        Application.Prepare(Opened);
        Supervisor?.Opened();
        OpenRequests();
        ReplicaOptions options = WithSmallSizes(Opened.ReplicaOptions);
        _greetings.Clear();
        _greeting = new ReplicaInput.Greeted(Id, options.Raft.ElectionTimeoutMs);
        Replica = Opened.CreateReplica(options, LocalNow);
        LogPosition applied = Replica.Applied;
        _savedThrough = options.SavedIndex ?? applied.Index;
        AppliedConfiguration = Core.ConfigurationAt(applied.Index);
        _tickAtNs = 0;
        _standing = default;
        OpenSpace();
        Application.Attach(options);
        State = MemberState.Up;
        _world.Note(Number, "starts", TraceKind.Start, TraceRole.Follower);
        Step(ReplicaInput.Tick.Instance);
        JudgeLogSize(_savedThrough);
        Application.Started();
    }

    private MemberSettings Settings(bool isOdd) => new()
    {
        Log = LogOptions,
        Seed = Random.Next(),
        Random = _startLuck.Next,
        WallClockMs = () => FirstWallClockMs + (_world.NowNs / 1_000_000),
        AwaitNextSecond = () => _world.Count("starts that wait for the wall clock"),
        ElectionTimeoutMs = Plan.ElectionTimeoutMs,
        HeartbeatIntervalMs = Plan.HeartbeatIntervalMs,
        LeaseClockDriftBoundMs = isOdd ? null : Plan.LeaseClockDriftBoundMs,
        StallBoundMs = Plan.StallBoundMs,
        SnapshotEntries = Plan.SnapshotEntries,
        SnapshotBytes = Plan.SnapshotBytes ?? long.MaxValue,
        TrailingEntries = Plan.TrailingEntries,
        EntryCacheBytes = Plan.EntryCacheBytes,
        IsWitness = Application.IsWitness,
        HasAutopilot = Supervisor?.HasAutopilot == true,
        ForceNewCluster = Forces,
    };

    /// <summary>Only thresholds, so that a small load crosses them. A real leader probes without entries when they are large.</summary>
    private ReplicaOptions WithSmallSizes(ReplicaOptions shipped) => shipped with
    {
        Raft = shipped.Raft with
        {
            MaxLeaseMs = Math.Min(shipped.Raft.MaxLeaseMs, Cluster.Plan.ElectionTimeoutMs * 6 / 5),
            MaxEntriesPerAppend = Plan.MaxEntriesPerAppend,
            MaxInflightAppends = Plan.MaxInflightAppends,
            ProbeWithoutEntries = Plan.ProbeWithoutEntries,
            FollowerCommitRoundTripMs = shipped.Raft.FollowerCommitRoundTripMs * (Plan.IsEveryQuorumDistant ? 0 : 1),
        },
        MaxCommandsPerWrite = Plan.MaxCommandsPerWrite,
        MaxProposalWritesInFlight = Plan.MaxProposalWritesInFlight,
        MaxEntriesPerApply = Plan.MaxEntriesPerApply,
    };

    private void CloseParts()
    {
        _lastConfiguration = LastConfiguration;
        _pinned?.Dispose();
        _pinned = null;
        _ledger = null;
        _reads.Clear();
        Application.CloseState();
        LogThread.Close();
        _output.Clear();
        Replica = null;
        _log = null;
        _state = null;
        _installing = null;
        _savePending = false;
    }

    /// <summary>A run adds less than one save's worth that is not trimmed, so this bounds the log however often the member restarts.</summary>
    private void JudgeLogSize(long savedIndex)
    {
        if (Plan.SnapshotBytes is { } bound && IsRunning && savedIndex - Plan.TrailingEntries >= Core.FirstIndex)
        {
            long bytes = Core.BytesBetween(Core.FirstIndex - 1, savedIndex);
            _world.Count("starts with a log that could be shorter");
            if (bytes >= bound)
            {
                throw new ViolationException("a log grows with every restart", $"{Id} keeps {bytes} bytes of entries that its saved state holds");
            }
        }
    }

    /// <summary>A log that opens must hold what was durable, and of the writes that were interrupted a prefix.</summary>
    private void CheckRecovered(RaftStart start)
    {
        (RepairPhase, long) before = _repair;
        _repair = LogRepair.Read(LogDisk);
        if (!_hasOpenedDisk)
        {
            LogThread.GiveUp();
            _lost.Clear();
            _lostThroughTerm = _repair.LostThroughTerm;
            return;
        }

        if (_repair.Phase == RepairPhase.Refilling && _repair != before)
        {
            CheckNew(start);
            return;
        }

        if (LogThread.Missing(start) is { } difference)
        {
            throw new ViolationException("a restart does not find what was durable", $"{Id}: {difference}");
        }
    }
}

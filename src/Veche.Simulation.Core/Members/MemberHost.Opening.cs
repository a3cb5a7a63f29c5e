using Veche.Log;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Forks;
using Veche.Replica.Recovery;
using Veche.Simulation.Disks;
using Veche.Simulation.Tracing;

namespace Veche.Simulation.Members;

/// <summary>Opens the member that the disk holds, and closes it.</summary>
internal sealed partial class MemberHost
{
    private const int LevelBeforeFailover = 6;

    private int _level;
    private WriteAheadLog? _log;
    private SnapshotStore? _snapshots;
    private IStateMachine? _state;
    private Configuration? _lastConfiguration;

    /// <summary>A member has run on this directory here, so <see cref="Durable"/> says what its log must hold.</summary>
    private bool _hasOpenedDisk;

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

    public long AppliedIndex => Replica?.Applied.Index ?? 0;

    public LogOptions LogOptions => new()
    {
        Identity = new LogIdentity(ClusterId, Id),
        SegmentBytes = Plan.SegmentBytes,

        // Every other log begins without one, as those of earlier versions did, and every other start has none to give.
        Salt = (Number + Incarnation) % 2 == 1 ? 0x9E3779B1 : 0,
        InitialBase = InitialBase,
    };

    /// <summary>Once in a process. A disk that is damaged or full may end the process instead.</summary>
    public void OpenMember()
    {
        Application.Configure();
        try
        {
            if (GoOnWithRepair())
            {
                RaftStart start = OpenLog();
                OpenState();
                Begin(Application.Prepare(start) with { LostThroughTerm = LostThroughTerm() });
            }
        }
        catch (LogFullException full) when (!_hasOpenedDisk && Disk.IsFull)
        {
            Fail(full.Message);
        }
        catch (LogDamagedException damage) when (Cluster.Atlas.ExpectsRuin(Number) && MayRepair)
        {
            CloseParts();
            if (Repair(damage.Finding))
            {
                Start();
            }
        }
        catch (Exception exception) when (exception is IOException or InvalidDataException)
        {
            CloseParts();
            if (!Cluster.Atlas.ExpectsRuin(Number))
            {
                throw new ViolationException("a member refuses its own disk", $"{Id}: {exception.Message}");
            }

            Ruin(exception.Message);
        }
    }

    /// <summary>Replaces the directory by one that begins with a snapshot, as a restore does. While no member runs.</summary>
    public void Restore(SnapshotPoint point, ReadOnlySpan<byte> image)
    {
        ReplaceDisk(new VirtualDisk());
        RestoredLog.Begin(Disk, LogOptions with { InitialBase = point }, point.Position.Term);
        using SnapshotWriter writer = SnapshotStore.Open(Disk, LogOptions.Identity).Begin(point);
        writer.Content.Write(image);
        writer.Commit();
    }

    private RaftStart OpenLog()
    {
        _snapshots = SnapshotStore.Open(Disk, LogOptions.Identity);
        LogRecovery recovery = WriteAheadLog.Open(Disk, LogOptions);
        CheckRecovered(recovery.Start);
        if (!Disk.ContentOf(recovery.End.Name).IsBlankFrom(recovery.End.Offset))
        {
            throw new ViolationException("half of an old write stands behind the end of a log", $"{Id}: {recovery.End.Name} behind {recovery.End.Offset}");
        }

        _world.Count("torn logs opened", recovery.TornTailBytesCut > 0 ? 1 : 0);
        recovery = Application.Recover(Supervisor?.Recover(recovery) ?? recovery);
        _log = recovery.Log;
        LogThread.Open(_log, Plan.SyncUs);
        return recovery.Start;
    }

    private void OpenState()
    {
        _state = Application.OpenState();
        if (Application.AwaitsState)
        {
            return;
        }

        switch (StoredState.Open(_state, _log!, _snapshots!))
        {
            case StateAtStart.Kept when _state.IsDurable:
                _world.Count("durable states reopened");
                break;

            case StateAtStart.Restored:
                Application.Restored();
                break;

            case StateAtStart.LogTooShort:
                throw new ViolationException("a state is ahead of its log", $"{Id}: the state is at {_state.Applied}, and the log ends at {_log!.Last}");

            case StateAtStart.Gap:
                throw new InvalidDataException($"the log begins after {_log!.Base}, and no snapshot fills the gap");
        }
    }

    private void Begin(RaftStart start)
    {
        LogThread.Adopt(start);
        _hasOpenedDisk = true;

        // Under a supervisor, the directory may have run on another machine before.
        long epoch = Supervisor is null ? (long)Incarnation << 40 : _world.NowNs << 20;
        Requests.Begin(epoch);
        ReplicaOptions options = Options(isOdd: Plan.OddProcesses > 0 && Random.Chance(Plan.OddProcesses));
        _level = options.Raft.FastFailover ? Veche.Replica.Replica.FeatureLevel : LevelBeforeFailover;
        LogPosition applied = Application.AwaitsState ? start.Base.Position : _state!.Applied;
        _savedThrough = Application.SavedIndex ?? applied.Index;
        Replica = new Veche.Replica.Replica(options, start, applied, epoch, LocalNow);
        AppliedConfiguration = Core.ConfigurationAt(applied.Index);
        _tickAtNs = 0;
        _standing = default;
        OpenSpace();
        Application.Attach(options);
        State = MemberState.Up;
        _world.Note(Number, "starts", TraceKind.Start, TraceRole.Follower);
        Step(ReplicaInput.Tick.Instance);
        JudgeLogSize(applied.Index);
        Application.Started();
    }

    private ReplicaOptions Options(bool isOdd) => new()
    {
        Raft = new RaftOptions
        {
            Id = Id,
            IsWitness = Application.IsWitness,
            Seed = Random.Next(),
            ElectionTimeoutMs = Plan.ElectionTimeoutMs,
            HeartbeatIntervalMs = Plan.HeartbeatIntervalMs,
            LeaseClockDriftBoundMs = isOdd ? null : Plan.LeaseClockDriftBoundMs,
            FastFailover = Plan.FastFailover && !(isOdd && Plan.LeaseClockDriftBoundMs is null),
            MaxEntriesPerAppend = Plan.MaxEntriesPerAppend,
            ProbeWithoutEntries = Plan.ProbeWithoutEntries,
            StallBoundMs = Plan.StallBoundMs,
            MaxInflightAppends = Plan.MaxInflightAppends,
            ReadRequestsConfirm = Plan.FollowerCommitRoundTripMs is not null,
            FollowerCommitRoundTripMs = Plan.FollowerCommitRoundTripMs,
        },
        IsForWitnesses = _state!.IsForWitnesses,
        MaxCommandsPerWrite = Plan.MaxCommandsPerWrite,
        MaxProposalWritesInFlight = Plan.MaxProposalWritesInFlight,
        MaxEntriesPerApply = Plan.MaxEntriesPerApply,
        EntryCacheBytes = Plan.EntryCacheBytes,
        SnapshotEntries = Plan.SnapshotEntries,
        TrailingEntries = Plan.TrailingEntries,
        SnapshotBytes = Plan.SnapshotBytes ?? long.MaxValue,
        SavedIndex = Application.SavedIndex,
        LogIsRead = Application.Archives,
        StateIsDurable = _state!.IsDurable,
        MonitorsHealth = Plan.MonitorsHealth,
        ReportsLostEntries = Supervisor is not null,
        StartsSuspendedWhenAlone = Supervisor is not null,
        SavedLineage = Supervisor is null ? null : LineageFile.Read(Disk),
    };

    private void CloseParts()
    {
        _lastConfiguration = LastConfiguration;
        _pinned?.Dispose();
        _pinned = null;
        Requests.Clear();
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
        if (!_hasOpenedDisk)
        {
            LogThread.GiveUp();
            return;
        }

        if (_isNew)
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

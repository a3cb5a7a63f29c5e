using System.Security.Cryptography;
using Veche.Hosting.Peers;
using Veche.Log;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Failures;
using Veche.Replica.Forks;
using Veche.Replica.Images;
using Veche.Replica.Recovery;

namespace Veche.Hosting;

/// <summary>A member's disk, opened and judged: log, snapshots, and a state machine that fits them.</summary>
internal sealed class OpenedStorage : IDisposable
{
    /// <summary>
    /// The first members exist since term 1, as in etcd: the first leader leads term 2, which some of etcd's users expect. Nobody votes in
    /// it, so nothing is written down.
    /// </summary>
    private const long FoundersTerm = 1;

    private OpenedStorage(IDisk disk, SnapshotStore snapshots, LogRecovery recovery, HardState begun, long? lostThroughTerm)
    {
        // By the clock there are a million numbers for each millisecond.
        Incarnation = Incarnation.Open(disk, recovery.Start, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() << 20);
        Disk = disk;
        Lineage = LineageFile.Read(disk);
        Snapshots = snapshots;
        Log = recovery.Log;
        Start = recovery.Start with { LostThroughTerm = lostThroughTerm, HardState = begun };
        TornTailBytesCut = recovery.TornTailBytesCut;
    }

    public IDisk Disk { get; }

    public required IPeerRoster Roster { get; init; }

    public Incarnation Incarnation { get; }

    public Lineage Lineage { get; }

    public SnapshotStore Snapshots { get; }

    public WriteAheadLog Log { get; }

    public RaftStart Start { get; private set; }

    /// <summary>Null unless the state machine is typed, and the log outlives the process.</summary>
    public ReplayGuard? Replay { get; private set; }

    /// <summary>Null unless the member isolates failures.</summary>
    public FailureDriver? Failures { get; private set; }

    /// <summary>Where the state stood before <see cref="Replay"/> carried it on.</summary>
    public long? SavedIndex { get; private set; }

    /// <summary>The state machine said so during that replay.</summary>
    public bool IsStateDamaged { get; private set; }

    public long TornTailBytesCut { get; }

    public ForceOutcome Force { get; private init; }

    public DateTime Opened { get; } = DateTime.UtcNow;

    /// <summary>When the log was last written before that, by its files; null for a new one.</summary>
    public DateTime? LastWritten { get; private init; }

    public static LogOptions LogOptionsOf(ReplicaHostOptions options)
    {
        Configuration founders = options.Join
            ? Configuration.Empty
            : Configuration.Of(options.InitialMembers.Keys).WithQuorums(options.InitialQuorums).WithWitnesses(options.InitialWitnesses);
        return new LogOptions
        {
            Identity = new LogIdentity(options.ClusterId, options.Id),
            SegmentBytes = options.LogSegmentBytes,
            Salt = BitConverter.ToUInt32(RandomNumberGenerator.GetBytes(sizeof(uint))),
            InitialBase = new SnapshotPoint(LogPosition.Zero, founders),
        };
    }

    public static OpenedStorage Open(ReplicaHostOptions options, IStateMachine stateMachine, HostLog log)
    {
        var identity = new LogIdentity(options.ClusterId, options.Id);
        IDisk? disk = null;
        OpenedStorage? storage = null;
        try
        {
            disk = options.DataDirectory is { } directory ? new RealDisk(directory) : options.MemoryDisk ?? new MemoryDisk();
            if (StartCheck.Of(disk, options.Id, options.ForceNewCluster, options.IsWitness) is { } refusal)
            {
                throw new InvalidDataException(refusal.Describe());
            }

            DateTime? lastWritten = options.DataDirectory is null
                ? null
                : new DirectoryInfo(options.DataDirectory).EnumerateFiles("wal-*").Max(static file => (DateTime?)file.LastWriteTimeUtc);
            IPeerRoster roster = options.OpenRoster(options, disk, log);
            long? lostThroughTerm = Repair(disk);
            SnapshotStore snapshots = SnapshotStore.Open(disk, identity);
            LogOptions logOptions = LogOptionsOf(options);
            LogRecovery recovery = WriteAheadLog.Open(disk, logOptions);
            ForceOutcome force = ForcedCluster.Apply(disk, logOptions, ref recovery, options.ForceNewCluster, options.ForceNewClusterContext);
            HardState begun = recovery.Start.HardState is { Term: 0 } && !options.Join ? new HardState(FoundersTerm, MemberId.None) : recovery.Start.HardState;
            storage = new OpenedStorage(disk, snapshots, recovery, begun, lostThroughTerm) { Roster = roster, Force = force, LastWritten = lastWritten };
            RequireKind(options, recovery.Start);
            if (stateMachine.Unwrapped is TypedStateMachine typed && !options.IsWitness && options is not { DataDirectory: null, MemoryDisk: null })
            {
                storage.Replay = new ReplayGuard(typed, storage, options);
            }

            if (!options.StateIsLost)
            {
                storage.Fit(stateMachine);
                storage.Start = storage.Start with { CommittedIndex = CommitHint.Read(disk, storage.Incarnation.Value, storage.Log) };
                storage.SavedIndex = stateMachine.Applied.Index;
            }

            (stateMachine.Unwrapped as TypedStateMachine)?.ProposalClock = static () => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
            storage.IsolateFailures(stateMachine, options);
            storage.IsStateDamaged = !options.StateIsLost && storage.Replay?.Replay(stateMachine, storage) == false;
            roster.Recover(storage.Log, storage.Start);
            return storage;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            storage?.Dispose();
            (disk as IDisposable)?.Dispose();
            throw new HostStartException(exception.Message, exception);
        }
        catch
        {
            storage?.Dispose();
            (disk as IDisposable)?.Dispose();
            throw;
        }
    }

    public void Dispose()
    {
        Replay?.Dispose();
        Log.Dispose();
        (Disk as IDisposable)?.Dispose();
    }

    /// <summary>While a repair is under way, the last term in which the member may have promised what it has lost.</summary>
    private static long? Repair(IDisk disk)
    {
        (RepairPhase phase, long lostThroughTerm) = LogRepair.Read(disk);
        return phase switch
        {
            RepairPhase.None => null,
            RepairPhase.Refilling => lostThroughTerm,
            _ =>
                throw new HostStartException(
                    $"a repair of the damaged log was begun, and the state that went with it is not emptied yet (see {nameof(DamagedLogRepair)})."),
        };
    }

    /// <summary>Checked here to give a clear message. The protocol would only stop the member later.</summary>
    private static void RequireKind(ReplicaHostOptions options, RaftStart start)
    {
        Configuration configuration = start.Entries.LastOrDefault(static entry => entry.Configuration is not null).Configuration ?? start.Base.Configuration;
        if (configuration.Contains(options.Id) && configuration.IsWitness(options.Id) != options.IsWitness)
        {
            throw new HostStartException(Configuration.WrongKind("this member", options.IsWitness));
        }
    }

    private void IsolateFailures(IStateMachine stateMachine, ReplicaHostOptions options)
    {
        var typed = stateMachine.Unwrapped as TypedStateMachine;
        if (!options.IsWitness && (options.IsolatesFailures || typed?.IsolatesFailures == true))
        {
            typed?.RollsBack = true;
            Failures = new FailureDriver(SkipLog.Read(Log), stateMachine.Applied.Index, Log.Last.Index, options.VerifiesReplay);
        }
    }

    /// <summary>Brings the state machine to where the log can carry it on.</summary>
    private void Fit(IStateMachine stateMachine)
    {
        if (stateMachine.Unwrapped is TypedStateMachine typed)
        {
            typed.Require(typed.Active);
        }

        switch (StoredState.Open(stateMachine, Log, Snapshots))
        {
            case StateAtStart.LogTooShort:
                throw new HostStartException($"the state is at index {stateMachine.Applied.Index}, but the log ends at {Log.Last.Index}: the log has lost entries that were applied. Restore the whole data directory from one backup, or remove the member and add it anew with an empty directory.");

            case StateAtStart.Gap:
                throw new HostStartException($"the log begins after index {Log.Base.Index}, the state is at {stateMachine.Applied.Index}, and no snapshot fills the gap. Remove the member and add it anew with an empty directory.");
        }

        // A crash may have come between the arrival of a snapshot and the decision on it.
        ReceivedSnapshots.Discard(stateMachine, Snapshots, position => position != Log.Base);
        (stateMachine as IStagingStateMachine)?.FitsLog();
    }
}

using Veche.Log;
using Veche.Raft;
using Veche.Replica.Failures;
using Veche.Replica.Forks;
using Veche.Replica.Images;
using Veche.Replica.Integrity;
using Veche.Replica.Recovery;

namespace Veche.Replica.Start;

/// <summary>A member's disk, opened and judged: log, snapshots, and a state machine that fits them. Every host starts with this, the simulator too.</summary>
internal sealed class OpenedMember : IDisposable
{
    /// <summary>
    /// The first members exist since term 1, as in etcd: the first leader leads term 2, which some of etcd's users expect. Nobody votes in
    /// it, so nothing is written down.
    /// </summary>
    private const long FoundersTerm = 1;

    private readonly IStateMachine _stateMachine;

    private OpenedMember(IDisk disk, MemberSettings settings, IStateMachine stateMachine, SnapshotStore snapshots, LogRecovery recovery)
    {
        // By the clock there are a million numbers for each millisecond. The seed separates two clones that start at once.
        long numbersByClock = (settings.WallClockMs() << 20) + (long)(settings.Seed & 0x7_FFF8);
        Incarnation = Incarnation.Open(disk, recovery.Start, numbersByClock, settings.Random);
        _stateMachine = stateMachine;
        Settings = settings;
        Disk = disk;
        Lineage = LineageFile.Read(disk);
        Snapshots = snapshots;
        Log = recovery.Log;
        Start = recovery.Start;
        TornTailBytesCut = recovery.TornTailBytesCut;
    }

    public IDisk Disk { get; }

    /// <summary>With <see cref="MemberSettings.StateIsLost"/> also when the start has found the state damaged.</summary>
    public MemberSettings Settings { get; private set; }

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

    public long TornTailBytesCut { get; }

    public ForceOutcome Force { get; private init; }

    public bool IsRestoredFromSnapshot { get; private set; }

    /// <summary>The only place that decides which of the replica's rules are on.</summary>
    public ReplicaOptions ReplicaOptions => new()
    {
        Raft = new RaftOptions
        {
            Id = Settings.Id,
            IsWitness = Settings.IsWitness,
            Seed = Settings.Seed,
            ElectionTimeoutMs = Settings.ElectionTimeoutMs,
            HeartbeatIntervalMs = Settings.HeartbeatIntervalMs,
            LeaseClockDriftBoundMs = Settings.LeaseClockDriftBoundMs,
            StallBoundMs = Settings.StallBoundMs,
            FoundingWaitMs = Settings.FoundingWaitMs,
            MaxInflightBytes = Settings.Queues.InflightBytes,
            MaxUncommittedBytes = Settings.Queues.LeaderBytes,
        },
        IsForWitnesses = _stateMachine.IsForWitnesses,
        HasManualClock = Settings.HasManualClock,
        SnapshotEntries = Settings.SnapshotEntries,
        SnapshotBytes = Settings.SnapshotBytes,
        TrailingEntries = Settings.TrailingEntries,
        LogIsRead = Settings.LogIsRead,
        EntryCacheBytes = Settings.EntryCacheBytes,
        MaxWaitingBytes = Settings.Queues.LeaderBytes,
        StateIsDurable = _stateMachine.IsDurable,
        SavedLineage = Lineage,
        StartsSuspendedWhenAlone = Settings.HasAutopilot,
        SavedIndex = Settings.StateIsLost ? null : SavedIndex,
    };

    /// <param name="disk">The log's directory, which stays the caller's.</param>
    /// <param name="settings">The host's.</param>
    /// <param name="stateMachine">As a new process finds it.</param>
    /// <param name="inspect">Is shown the log as it was found.</param>
    /// <exception cref="StartRefusedException">The log, the state and the settings do not fit each other.</exception>
    /// <exception cref="IOException">The disk fails, or the log is damaged.</exception>
    /// <exception cref="InvalidDataException">Another file is damaged, or <see cref="StartCheck"/> refuses.</exception>
    public static OpenedMember Open(IDisk disk, MemberSettings settings, IStateMachine stateMachine, Action<LogRecovery>? inspect = null)
    {
        if (StartCheck.Of(disk, settings.Id, settings.ForceNewCluster, settings.IsWitness, settings.HasAutopilot) is { } refusal)
        {
            throw new InvalidDataException(refusal.Describe());
        }

        settings = stateMachine.Unwrapped is IRepairableState { Damage: not null } ? settings with { StateIsLost = true } : settings;
        long? lostThroughTerm = Repair(disk);
        SnapshotStore snapshots = SnapshotStore.Open(disk, settings.Log.Identity);
        LogRecovery recovery = WriteAheadLog.Open(disk, settings.Log);
        OpenedMember? member = null;
        try
        {
            inspect?.Invoke(recovery);
            ForceOutcome force = ForcedCluster.Apply(disk, settings.Log, ref recovery, settings.ForceNewCluster, settings.ForceNewClusterContext);
            if (force == ForceOutcome.Forced)
            {
                Superseded.Clear(disk);
            }

            HardState begun = recovery.Start.HardState is { Term: 0 } && !settings.Join ? new HardState(FoundersTerm, MemberId.None) : recovery.Start.HardState;
            member = new OpenedMember(disk, settings, stateMachine, snapshots, recovery)
            {
                Force = force,
                Start = recovery.Start with { LostThroughTerm = lostThroughTerm, HardState = begun, IsCopy = settings.IsCopy },
            };
            RequireKind(settings, recovery.Start);
            member.OpenState();
            return member;
        }
        catch
        {
            member?.Replay?.Dispose();
            recovery.Log.Dispose();
            throw;
        }
    }

    /// <param name="options"><see cref="ReplicaOptions"/>. The simulator makes its sizes smaller.</param>
    /// <param name="nowNs">By the member's clock.</param>
    public Replica CreateReplica(ReplicaOptions options, long nowNs) =>
        new(options, Start, Settings.StateIsLost ? Start.Base.Position : _stateMachine.Applied, Incarnation.FirstNumber, nowNs);

    public void Dispose()
    {
        Replay?.Dispose();
        Log.Dispose();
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
                throw new StartRefusedException(
                    "a repair of the damaged log was begun, and the state that went with it is not emptied yet."),
        };
    }

    /// <summary>Checked here to give a clear message. The protocol would only stop the member later.</summary>
    private static void RequireKind(MemberSettings options, RaftStart start)
    {
        Configuration configuration = LastConfigurationOf(start);
        if (configuration.Contains(options.Id) && configuration.IsWitness(options.Id) != options.IsWitness)
        {
            throw new StartRefusedException(Configuration.WrongKind("this member", options.IsWitness));
        }
    }

    private static Configuration LastConfigurationOf(RaftStart start) =>
        start.Entries.LastOrDefault(static entry => entry.Configuration is not null).Configuration ?? start.Base.Configuration;

    private void OpenState()
    {
        var typed = _stateMachine.Unwrapped as TypedStateMachine;
        if (typed is not null && Settings is { IsWitness: false, LogOutlivesProcess: true })
        {
            Replay = new ReplayGuard(typed, this, Settings);
        }

        if (!Settings.StateIsLost && !TryFit(_stateMachine))
        {
            Settings = Settings with { StateIsLost = true };
        }

        if (!Settings.StateIsLost)
        {
            Start = Start with { CommittedIndex = CommitHint.Read(Disk, Incarnation.Value, Log) };
            SavedIndex = _stateMachine.Applied.Index;
        }

        typed?.ProposalClock = Settings.WallClockMs;
        IsolateFailures(_stateMachine, Settings);
        if (!Settings.StateIsLost && Replay?.Replay(_stateMachine, this) == false)
        {
            Settings = Settings with { StateIsLost = true };
        }
    }

    private void IsolateFailures(IStateMachine stateMachine, MemberSettings options)
    {
        var typed = stateMachine.Unwrapped as TypedStateMachine;
        if (!options.IsWitness && (options.IsolatesFailures || typed?.IsolatesFailures == true))
        {
            typed?.RollsBack = true;
            Failures = new FailureDriver(SkipLog.Read(Log), stateMachine.Applied.Index, Log.Last.Index, options.VerifiesReplay);
        }
    }

    /// <summary>Brings the state machine to where the log can carry it on. False when it needs another member's state.</summary>
    private bool TryFit(IStateMachine stateMachine)
    {
        if (stateMachine.Unwrapped is TypedStateMachine typed)
        {
            typed.Require(typed.Active);
        }

        switch (StoredState.Open(stateMachine, Log, Snapshots))
        {
            case StateAtStart.Restored:
                IsRestoredFromSnapshot = true;
                break;

            case StateAtStart.LogTooShort:
                throw new StartRefusedException($"the state is at index {stateMachine.Applied.Index}, but the log ends at {Log.Last.Index}: the log has lost entries that were applied. Restore the whole data directory from one backup, or remove the member and add it anew with an empty directory.", new FilesMismatchException());

            case StateAtStart.Gap when stateMachine.Unwrapped is IRepairableState durable && !IsAlone():
                durable.Damage = $"its state is missing or an older copy: it ends at entry {stateMachine.Applied.Index}, and the log begins after {Log.Base.Index}";
                return false;

            case StateAtStart.Gap:
                throw new StartRefusedException(
                    $"the log begins after index {Log.Base.Index}, the state is at {stateMachine.Applied.Index}, and no snapshot fills the gap. "
                    + "Check that the data directory's volume is mounted. If its files are lost, remove the member and add it anew with an empty directory.",
                    new FilesMismatchException());
        }

        // A crash may have come between the arrival of a snapshot and the decision on it.
        ReceivedSnapshots.Discard(stateMachine, Snapshots, position => position != Log.Base);
        (stateMachine as IStagingStateMachine)?.FitsLog();
        return true;

        bool IsAlone() => LastConfigurationOf(Start).AllMembers.Count < 2;
    }
}

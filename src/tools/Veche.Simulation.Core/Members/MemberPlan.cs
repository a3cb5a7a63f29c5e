using Veche.Simulation.Disks;

namespace Veche.Simulation.Members;

/// <summary>How members are set up, and how fast their parts are. One plan for all members of a world.</summary>
internal sealed record MemberPlan
{
    /// <summary>Election timeout, in milliseconds.</summary>
    public int ElectionTimeoutMs { get; init; } = 1000;

    /// <summary>Heartbeat interval, in milliseconds.</summary>
    public int HeartbeatIntervalMs { get; init; } = 100;

    /// <summary>Mean time of a log write with its sync, in microseconds.</summary>
    public long SyncUs { get; init; } = 500;

    /// <summary>Time to apply a batch, in microseconds.</summary>
    public long ApplyUs { get; init; } = 50;

    /// <summary>Time a member works on a request before it gives up, in milliseconds.</summary>
    public int RequestTimeoutMs { get; init; } = 3000;

    /// <summary>
    /// True when the state survives a process by itself, but for what its engine had not flushed, as on a server with a data directory;
    /// false when it lives in memory.
    /// </summary>
    public bool DurableState { get; init; }

    /// <summary>Entries after which a snapshot is taken.</summary>
    public long SnapshotEntries { get; init; } = 2000;

    /// <summary>Entries kept behind a snapshot.</summary>
    public long TrailingEntries { get; init; } = 500;

    /// <summary>Null in worlds that do not judge the use of disks.</summary>
    internal long? SnapshotBytes { get; init; }

    /// <summary>Mean time to hash a store for a comparison, in milliseconds.</summary>
    internal long HashMs { get; init; } = 20;

    /// <summary>Mean time until the loop takes an input that it has left for itself, in microseconds.</summary>
    internal long TurnDelayUs { get; init; } = 50;

    /// <summary>Followers commit by themselves however near a quorum is, if their release can.</summary>
    internal bool IsEveryQuorumDistant { get; init; }

    /// <summary>The share of processes that start without lease reads.</summary>
    internal double OddProcesses { get; init; }

    /// <summary>Bytes of recent entries kept in memory.</summary>
    public long EntryCacheBytes { get; init; } = 1 << 20;

    /// <summary>Most entries in one append message.</summary>
    public int MaxEntriesPerAppend { get; init; } = 256;

    /// <summary>A leader asks where a follower's log agrees with its own before it sends entries.</summary>
    public bool ProbeWithoutEntries { get; init; }

    /// <summary>Most unanswered append messages to one follower.</summary>
    public int MaxInflightAppends { get; init; } = 64;

    /// <summary>Most commands in one write.</summary>
    public int MaxCommandsPerWrite { get; init; } = 256;

    /// <summary>Writes of proposals under way at once.</summary>
    public int MaxProposalWritesInFlight { get; init; } = 1;

    /// <summary>Most entries applied at once.</summary>
    public int MaxEntriesPerApply { get; init; } = 256;

    /// <summary>Size of a log segment, in bytes.</summary>
    public long SegmentBytes { get; init; } = 256 << 10;

    /// <summary>What a crash leaves of unsynced sectors.</summary>
    public CrashPlan Crash { get; init; } = new();

    /// <summary>Commands ask to be acknowledged by all kinds of rules, in turn.</summary>
    public bool AcknowledgementRules { get; init; }

    /// <summary>Bound on the drift of clocks that lease reads rely on, in milliseconds; null for none.</summary>
    public int? LeaseClockDriftBoundMs { get; init; }

    /// <summary>Largest difference of a clock's rate from the world's, in parts per million, either way.</summary>
    public int ClockDriftPpm { get; init; } = 50;

    /// <summary>A member that makes no progress for this long is unhealthy, and transfers leadership; null for never.</summary>
    public int? StallBoundMs { get; init; }

    /// <summary>A member whose log is damaged takes it anew from the others, if they can elect a leader, as a server does; otherwise it is lost.</summary>
    public bool RepairsLogs { get; init; }

    /// <summary>How often a leader has the members' states compared, in milliseconds; null for never.</summary>
    public int? StateCheckIntervalMs { get; init; }

    /// <summary>How much of the state each comparison looks at, in bytes.</summary>
    public long MaxStateCheckBytes { get; init; } = 4 << 20;

    /// <summary>Draws how states are compared.</summary>
    /// <param name="random">The generator.</param>
    /// <param name="always">They are, whatever is drawn.</param>
    public MemberPlan WithStateChecks(SimulationRandom random, bool always)
    {
        bool isChecked = random.Chance(0.15) || always;
        return this with
        {
            StateCheckIntervalMs = isChecked ? random.Between(200, 2000) : null,
            MaxStateCheckBytes = random.Chance(0.5) ? random.Between(20_000L, 200_000) : 4 << 20,
            DurableState = DurableState || always
        };
    }

    /// <summary>The same member with other settings, as when an operator changes them one member after the other.</summary>
    public MemberPlan Changed(SimulationRandom random)
    {
        int electionTimeoutMs = ElectionTimeoutMs * random.Between(100, 140) / 100;
        return this with
        {
            ElectionTimeoutMs = electionTimeoutMs,
            LeaseClockDriftBoundMs = 1 + (LeaseClockDriftBoundMs * electionTimeoutMs / ElectionTimeoutMs),
            StallBoundMs = StallBoundMs is { } boundMs ? Math.Max(boundMs, electionTimeoutMs) : null,
            MaxCommandsPerWrite = random.Pick([1, 4, 256]),
            MaxEntriesPerAppend = random.Pick([1, 4, 256]),
            MaxInflightAppends = random.Pick([1, 4, 64]),
            MaxProposalWritesInFlight = random.Between(1, 4),
            MaxEntriesPerApply = random.Pick([2, 256]),
            EntryCacheBytes = random.Pick([0, 2000, 1 << 20]),
            SnapshotEntries = random.Between(5, 2000),
            TrailingEntries = random.Pick([0, 20, 500]),
            SegmentBytes = random.Pick([8 << 10, 64 << 10, 256 << 10]),
            ProbeWithoutEntries = random.Chance(0.5),
        };
    }

    /// <summary>Draws how members probe followers, and how they treat stalls and damaged logs.</summary>
    /// <param name="random">The generator.</param>
    /// <param name="buggified">Gets the names of those that are unusual.</param>
    public MemberPlan DrawMore(SimulationRandom random, ICollection<string> buggified)
    {
        bool probesWithoutEntries = random.Chance(0.25);
        if (probesWithoutEntries)
        {
            buggified.Add("probes without entries");
        }

        int stallBoundMs = ElectionTimeoutMs * random.Between(1, 4);
        return this with
        {
            ProbeWithoutEntries = probesWithoutEntries,
            StallBoundMs = random.Chance(0.4) ? stallBoundMs : null,
            RepairsLogs = random.Chance(0.7)
        };
    }

    internal long DrawDurationNs(HostWork work, SimulationRandom random) => work switch
    {
        HostWork.Apply => (ApplyUs * 1000) + random.Exponential(ApplyUs * 500),
        HostWork.Install => 1_000_000 + random.Exponential(5_000_000),
        HostWork.Save => 1_000_000 + random.Exponential(20_000_000),
        HostWork.ReadLog => 50_000 + random.Exponential(200_000),
        HostWork.WriteSaved => random.Exponential(random.Chance(0.2) ? 500_000_000 : 20_000_000),
        HostWork.WriteSent => 0,
        _ => random.Exponential(2_000_000),
    };
}

using Veche.Lab.Settings;
using Veche.Lab.Worlds;

namespace Veche.Lab.Systems.Raft;

/// <summary>Veche's write and read concerns, on its own protocol core.</summary>
internal sealed class VecheSystem : LabSystem
{
    internal static readonly ChoiceSetting WriteConcern = new(
        "veche-write-concern",
        "majority",
        ["none", "leader", "leader+fsync", "majority-memory", "majority", "zones:2", "all", "1", "2", "3", "4", "5", "6", "7"],
        "How far a write must be replicated before it is answered. A number counts disks. A zone is a data centre here.")
    {
        IsPerRequest = true,
    };

    internal static readonly ChoiceSetting ReadConcern = new(
        "veche-read-concern",
        "linearizable",
        ["linearizable", "lease", "session", "stale"],
        "What a read waits for: a quorum, the leader's lease, the client's own last revision, or nothing.")
    {
        IsPerRequest = true,
        Synonyms = [("causal", "session")],
    };

    internal static readonly NumberSetting LeaderStall = new(
        "veche-leader-stall-ms", -1, -1, 600_000, "ms", "A leader whose disk hangs for so long hands over. 0 is never; -1 is unset: four election timeouts.");

    /// <inheritdoc/>
    public override string Name => "veche";

    /// <inheritdoc/>
    public override string Title => "Veche";

    /// <inheritdoc/>
    public override string Scope =>
        "Veche's own RaftCore, with a model of its write and read concerns. An unhealthy leader hands over, and a member that lost its disk is refused. "
        + "Left out: +applied, named concerns, bounded reads, forwarding to the leader, priorities, flexible quorums, witnesses, snapshots, changes of "
        + "members, autopilot, a state machine that stalls, and clocks that drift, so leases are always on and always hold. A failover therefore "
        + "takes an election timeout, also when only a process has died.";

    /// <inheritdoc/>
    public override IReadOnlyList<Setting> Settings { get; } =
        [WriteConcern, ReadConcern, RaftSystem.HeartbeatInterval, RaftSystem.ElectionTimeout, LeaderStall];

    /// <inheritdoc/>
    public override IReadOnlyList<Variation> Variations { get; } =
    [
        Variation.Of("majority, by default"),
        Variation.Of("leader writes", ("veche-write-concern", "leader")),
        Variation.Of("leader+fsync writes", ("veche-write-concern", "leader+fsync")),
        Variation.Of("majority-memory writes", ("veche-write-concern", "majority-memory")),
        Variation.Of("all writes", ("veche-write-concern", "all")),
        Variation.Of("lease reads", ("veche-read-concern", "lease")),
        Variation.Of("session reads", ("veche-read-concern", "session")),
        Variation.Of("stale reads", ("veche-read-concern", "stale")),
    ];

    /// <inheritdoc/>
    public override IReadOnlyList<Variation> DataCentreVariations { get; } = [Variation.Of("zones:2 writes", ("veche-write-concern", "zones:2"))];

    /// <inheritdoc/>
    public override IReadOnlyDictionary<string, string> SurestRead { get; } = new Dictionary<string, string> { ["veche-read-concern"] = "linearizable" };

    /// <inheritdoc/>
    public override IReadOnlyDictionary<string, string> DetectingAfter(long milliseconds) => new RaftSystem().DetectingAfter(milliseconds);

    /// <inheritdoc/>
    public override IEnumerable<Interaction> Interactions(SettingValues settings, int servers) =>
        settings[LeaderStall] > 0 && settings[LeaderStall] < settings[RaftSystem.ElectionTimeout]
            ? throw new LabException("veche-leader-stall-ms must be 0 or at least election-timeout")
            : new RaftSystem().Interactions(settings, servers);

    /// <inheritdoc/>
    public override bool AcknowledgesWrites(SettingValues settings) => settings[WriteConcern] != "none";

    /// <inheritdoc/>
    public override void Deploy(Deployment deployment) =>
        deployment.OpenTo(deployment.AddToEach("member", (members, _) => new VecheNode(members, deployment.DataCentreOf, deployment.Settings)));
}

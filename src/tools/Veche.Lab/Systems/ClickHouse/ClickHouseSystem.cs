using Veche.Lab.Settings;
using Veche.Lab.Systems.Coordination;
using Veche.Lab.Worlds;

namespace Veche.Lab.Systems.ClickHouse;

/// <summary>A replicated ClickHouse table, with Keeper.</summary>
internal sealed class ClickHouseSystem : LabSystem
{
    internal static readonly NumberSetting InsertQuorum = new(
        "insert_quorum", 0, 0, 9, "replicas", "An insert is answered once so many replicas have it; 0 or 1 for the one that took it, auto for a majority.")
    {
        IsPerRequest = true,
        Words = new Dictionary<string, long> { ["auto"] = -1 },
    };

    internal static readonly NumberSetting InsertQuorumTimeout = new(
        "insert_quorum_timeout", 600_000, 1, 3_600_000, "ms", "After that the outcome is unknown.")
    {
        IsPerRequest = true,
    };

    internal static readonly SwitchSetting InsertQuorumParallel = new(
        "insert_quorum_parallel", true, "Several inserts may wait for their quorum at a time; otherwise a second one is refused.")
    {
        IsPerRequest = true,
    };

    internal static readonly SwitchSetting Sequential = new(
        "select_sequential_consistency",
        false,
        "A replica that lacks an insert with a quorum refuses reads, and hides an insert that still waits for its quorum. Needs insert_quorum_parallel=0.")
    {
        IsPerRequest = true,
    };

    internal static readonly SwitchSetting FsyncAfterInsert = new("fsync_after_insert", false, "A part is synced before the insert goes on.");

    /// <inheritdoc/>
    public override string Name => "clickhouse";

    /// <inheritdoc/>
    public override string Title => "ClickHouse replicated table";

    /// <inheritdoc/>
    public override string Scope => "Replicas that take inserts and fetch parts from each other, and Keeper (one process) with the list of what there is. Left out: merges and mutations; a part is one row.";

    /// <inheritdoc/>
    public override IReadOnlyList<Setting> Settings { get; } = [InsertQuorum, InsertQuorumTimeout, InsertQuorumParallel, Sequential, FsyncAfterInsert];

    /// <inheritdoc/>
    public override IReadOnlyList<Variation> Variations { get; } =
    [
        Variation.Of("by default"),
        Variation.Of("insert_quorum=2", ("insert_quorum", "2")),
        Variation.Of(
            "majority, sequential reads, synced",
            ("insert_quorum", "auto"),
            ("insert_quorum_parallel", "0"),
            ("select_sequential_consistency", "1"),
            ("fsync_after_insert", "1")),
    ];

    /// <inheritdoc/>
    public override IReadOnlyDictionary<string, string> SurestRead { get; } = new Dictionary<string, string> { ["select_sequential_consistency"] = "0" };

    /// <inheritdoc/>
    public override IReadOnlyDictionary<string, string> DetectingAfter(long milliseconds) => new Dictionary<string, string>();

    /// <inheritdoc/>
    public override bool HasRegisters => false;

    /// <inheritdoc/>
    public override bool HasLeader => false;

    /// <inheritdoc/>
    public override IEnumerable<Interaction> Interactions(SettingValues settings, int servers)
    {
        if (settings[Sequential] && settings[InsertQuorumParallel])
        {
            yield return new Interaction("select_sequential_consistency has no effect while insert_quorum_parallel is on, as it is by default");
        }

        if (QuorumOf(settings, servers) < 2 && (settings[Sequential] || !settings[InsertQuorumParallel]))
        {
            yield return new Interaction("insert_quorum_parallel and select_sequential_consistency have no effect without an insert_quorum of 2 or more");
        }

        if (QuorumOf(settings, servers) > servers)
        {
            yield return new Interaction($"insert_quorum is above the {servers} replicas that there are, so every insert is refused");
        }
    }

    /// <inheritdoc/>
    public override void Deploy(Deployment deployment)
    {
        int keeper = -1;
        int[] replicas = deployment.AddToEach("replica", (all, number) => new TableReplica(all, number, keeper, deployment.Settings));
        keeper = deployment.Add("keeper", deployment.Servers + 1, static () => new Keeper());
        deployment.OpenTo(replicas);
    }

    /// <summary>How many replicas must have an insert.</summary>
    internal static long QuorumOf(SettingValues settings, int replicas) => settings[InsertQuorum] < 0 ? (replicas / 2) + 1 : settings[InsertQuorum];
}

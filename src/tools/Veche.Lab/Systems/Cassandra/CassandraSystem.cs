using System.Globalization;
using Veche.Lab.Settings;
using Veche.Lab.Worlds;

namespace Veche.Lab.Systems.Cassandra;

/// <summary>A Cassandra table with a replica of everything on each node: Dynamo's way of replicating.</summary>
internal sealed class CassandraSystem : LabSystem
{
    private static readonly string[] Levels = ["ANY", "ONE", "TWO", "THREE", "QUORUM", "ALL", "LOCAL_ONE", "LOCAL_QUORUM", "EACH_QUORUM"];

    internal static readonly ChoiceSetting WriteLevel = new(
        "write.consistency", "ONE", Levels, "How many replicas must have a write before it is answered. ONE or LOCAL_ONE is the default of drivers.")
    {
        Aliases = ["CL"],
        IsPerRequest = true,
    };

    internal static readonly ChoiceSetting ReadLevel = new(
        "read.consistency",
        "ONE",
        [.. Levels[1..], "SERIAL", "LOCAL_SERIAL"],
        "How many replicas a read asks. SERIAL reads by Paxos, as IF writes; LOCAL_SERIAL does so within one data centre.")
    {
        Aliases = ["CL"],
        IsPerRequest = true,
    };

    internal static readonly ChoiceSetting SerialLevel = new(
        "serial.consistency", "SERIAL", ["SERIAL", "LOCAL_SERIAL"], "Which replicas take part in the Paxos of a write with IF: all, or those of one data centre.")
    {
        IsPerRequest = true,
    };

    internal static readonly ChoiceSetting SpeculativeRetry = new(
        "speculative_retry",
        "99PERCENTILE",
        ["99PERCENTILE", "ALWAYS", "NONE"],
        "When a read also asks the other replicas: once it is slow (after up to 100 ms here), always, or never.")
    {
        Synonyms = [("99p", "99PERCENTILE"), ("NEVER", "NONE")],
    };

    internal static readonly ChoiceSetting ReadRepair = new(
        "read_repair", "BLOCKING", ["BLOCKING", "NONE"], "A read that finds replicas apart repairs them before it answers.");

    internal static readonly ChoiceSetting CommitLogSync = new(
        "commitlog_sync", "periodic", ["periodic", "batch", "group"], "When the log is synced: every so often, or with batch and group before each answer.");

    internal static readonly NumberSetting CommitLogSyncPeriod = new("commitlog_sync_period", 10_000, 1, 600_000, "ms", "How often, with periodic.")
    {
        Aliases = ["commitlog_sync_period_in_ms"],
    };

    internal static readonly NumberSetting WriteTimeout = new(
        "write_request_timeout", 2_000, 1, 600_000, "ms", "How long a coordinator waits for replicas before it says that it does not know.")
    {
        Aliases = ["write_request_timeout_in_ms"],
    };

    internal static readonly NumberSetting ReadTimeout = new("read_request_timeout", 5_000, 1, 600_000, "ms", "The same for reads.")
    {
        Aliases = ["read_request_timeout_in_ms"],
    };

    internal static readonly SwitchSetting Conditional = new(
        "IF", false, "Writes are lightweight transactions (Paxos); otherwise a client that wants to change a value reads, compares and writes.")
    {
        IsPerRequest = true,
    };

    internal static readonly SwitchSetting Unsettled = new(
        "cassandra.unsafe.disable-serial-reads-linearizability",
        false,
        "A SERIAL read, or an IF that does not hold, leaves what an earlier transaction began: how it was until 3.0.24 (CASSANDRA-12126).");

    /// <inheritdoc/>
    public override string Name => "cassandra";

    /// <inheritdoc/>
    public override string Title => "Cassandra (Dynamo)";

    /// <inheritdoc/>
    public override string Scope =>
        "Coordinators, timestamps by which the last write wins, hints, read repair, lightweight transactions. Left out: the ring (every node has every key), gossip, tombstones and repair by hash trees.";

    /// <inheritdoc/>
    public override IReadOnlyList<Setting> Settings { get; } =
    [
        WriteLevel, ReadLevel, SerialLevel, ReadRepair, SpeculativeRetry, CommitLogSync, CommitLogSyncPeriod, WriteTimeout, ReadTimeout, Conditional, Unsettled
    ];

    /// <inheritdoc/>
    public override IReadOnlyList<Variation> Variations { get; } =
    [
        Variation.Of("ONE, by default"),
        Variation.Of("QUORUM", ("write.consistency", "QUORUM"), ("read.consistency", "QUORUM")),
        Variation.Of("QUORUM, each write synced", ("write.consistency", "QUORUM"), ("read.consistency", "QUORUM"), ("commitlog_sync", "batch")),
        Variation.Of("IF and SERIAL, each write synced", ("IF", "true"), ("read.consistency", "SERIAL"), ("commitlog_sync", "batch")),
    ];

    /// <inheritdoc/>
    public override IReadOnlyList<Variation> DataCentreVariations { get; } =
    [
        Variation.Of("LOCAL_QUORUM, synced", ("write.consistency", "LOCAL_QUORUM"), ("read.consistency", "LOCAL_QUORUM"), ("commitlog_sync", "batch")),
        Variation.Of("EACH_QUORUM writes, synced", ("write.consistency", "EACH_QUORUM"), ("read.consistency", "LOCAL_QUORUM"), ("commitlog_sync", "batch")),
    ];

    /// <inheritdoc/>
    public override IReadOnlyDictionary<string, string> SurestRead { get; } = new Dictionary<string, string> { ["read.consistency"] = "QUORUM" };

    /// <inheritdoc/>
    public override IReadOnlyDictionary<string, string> DetectingAfter(long milliseconds) =>
        new Dictionary<string, string> { ["write_request_timeout"] = milliseconds.ToString(CultureInfo.InvariantCulture) };

    /// <inheritdoc/>
    public override bool HasLeader => false;

    /// <inheritdoc/>
    public override IEnumerable<Interaction> Interactions(SettingValues settings, int servers)
    {
        if (settings[CommitLogSync] != "periodic" && settings.Given.ContainsKey(CommitLogSyncPeriod.Name))
        {
            yield return new Interaction("commitlog_sync_period has an effect only with commitlog_sync=periodic");
        }

        if (!settings[Conditional] && settings[ReadLevel].EndsWith("SERIAL", StringComparison.Ordinal))
        {
            yield return new Interaction("SERIAL reads are linearizable only together with writes that use IF");
        }

        if (settings[Conditional] && settings.Given.ContainsKey(WriteLevel.Name))
        {
            yield return new Interaction("with IF the model commits at a quorum, whatever write.consistency says");
        }
    }

    /// <inheritdoc/>
    public override void Deploy(Deployment deployment) =>
        deployment.OpenTo(deployment.AddToEach("node", (nodes, number) =>
            new CassandraNode(nodes, new ConsistencyLevels(nodes, deployment.DataCentreOf, number), deployment.Settings)));
}

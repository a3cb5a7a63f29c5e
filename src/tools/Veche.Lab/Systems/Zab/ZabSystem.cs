using System.Globalization;
using Veche.Lab.Settings;
using Veche.Lab.Worlds;

namespace Veche.Lab.Systems.Zab;

/// <summary>ZooKeeper's atomic broadcast.</summary>
internal sealed class ZabSystem : LabSystem
{
    internal static readonly NumberSetting TickTime = new(
        "tickTime", 2_000, 10, 600_000, "ms", "The unit of the limits below; the leader pings every half of it.");

    internal static readonly NumberSetting InitLimit = new(
        "initLimit", 10, 1, 1_000, "ticks", "How long a follower may take to connect and be brought up to date.");

    internal static readonly NumberSetting SyncLimit = new("syncLimit", 5, 1, 1_000, "ticks", "How long a server may be silent before the others give it up.");

    internal static readonly SwitchSetting ForceSync = new("zookeeper.forceSync", true, "A follower syncs before it acknowledges a proposal.")
    {
        Aliases = ["forceSync", "Dzookeeper.forceSync"],
    };

    internal static readonly SwitchSetting AutoCreate = new(
        "zookeeper.db.autocreate", true, "A server with an empty disk votes at once. With false it votes only after it has synchronised with a leader.")
    {
        Aliases = ["db.autocreate", "Dzookeeper.db.autocreate"],
    };

    internal static readonly SwitchSetting SyncBeforeRead = new("sync", false, "Clients call sync before they read.")
    {
        IsPerRequest = true,
    };

    internal static readonly SwitchSetting DataBeforeAck = new(
        "sync-before-ack-of-newleader", true, "A follower syncs what it was brought before it answers NEWLEADER. Without it: ZOOKEEPER-4785.");

    internal static readonly SwitchSetting DataBeforeEpoch = new(
        "data-before-epoch", true, "A follower makes the data durable before the new epoch. Without it: ZOOKEEPER-4643.");

    /// <inheritdoc/>
    public override string Name => "zookeeper";

    /// <inheritdoc/>
    public override string Title => "ZAB (ZooKeeper)";

    /// <inheritdoc/>
    public override string Scope => "Election, discovery, synchronisation and broadcast; reads from the server that the client is connected to. Left out: the tree of nodes (there are keys and values), sessions, observers, weights, and log files that a power loss leaves unreadable.";

    /// <inheritdoc/>
    public override IReadOnlyList<Setting> Settings { get; } =
        [TickTime, InitLimit, SyncLimit, ForceSync, AutoCreate, SyncBeforeRead, DataBeforeAck, DataBeforeEpoch];

    /// <inheritdoc/>
    public override IReadOnlyList<Variation> Variations { get; } =
    [
        Variation.Of("by default"),
        Variation.Of("sync before each read", ("sync", "true")),
        Variation.Of("forceSync=no", ("zookeeper.forceSync", "false")),
        Variation.Of("db.autocreate=false", ("zookeeper.db.autocreate", "false")),
    ];

    /// <inheritdoc/>
    public override IReadOnlyDictionary<string, string> SurestRead { get; } = new Dictionary<string, string> { ["sync"] = "true" };

    /// <inheritdoc/>
    public override IReadOnlyDictionary<string, string> DetectingAfter(long milliseconds) =>
        new Dictionary<string, string> { ["tickTime"] = Math.Max(10, milliseconds / 5).ToString(CultureInfo.InvariantCulture) };

    /// <inheritdoc/>
    public override void Deploy(Deployment deployment) =>
        deployment.OpenTo(deployment.AddToEach("server", (servers, _) => new ZabNode(servers, deployment.Settings)));
}

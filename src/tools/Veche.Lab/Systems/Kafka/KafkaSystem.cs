using System.Globalization;
using Veche.Lab.Settings;
using Veche.Lab.Worlds;

namespace Veche.Lab.Systems.Kafka;

/// <summary>A Kafka topic of one partition, with a replica on each broker and a KRaft controller.</summary>
internal sealed class KafkaSystem : LabSystem
{
    internal static readonly ChoiceSetting Acks = new(
        "acks", "all", ["0", "1", "all"], "Which replicas the producer waits for: none, the leader, or all replicas in sync.")
    {
        IsPerRequest = true,
        Synonyms = [("-1", "all"), ("leader", "1"), ("none", "0")],
    };

    internal static readonly NumberSetting MinInsync = new(
        "min.insync.replicas", 1, 1, 9, "replicas", "With fewer replicas in sync, the leader refuses writes with acks=all, and consumers see nothing new.")
    {
        Aliases = ["min.insync"],
    };

    internal static readonly NumberSetting ReplicationFactor = new(
        "replication.factor", 0, 0, 7, "replicas", "Each broker here has a replica, so this is the number of servers. 0 leaves that to --servers.")
    {
        Aliases = ["replication-factor", "replication_factor", "default.replication.factor"],
    };

    internal static readonly InertSetting Idempotence = new("enable.idempotence", $"{InertSetting.NoRetries}, so none is duplicated")
    {
        Like = InertSetting.Switch,
        Aliases = ["idempotence", "idempotent"],
    };

    internal static readonly SwitchSetting Unclean = new(
        "unclean.leader.election.enable", false, "A replica that was not in sync may lead when no other is there.");

    internal static readonly NumberSetting LagTimeMax = new(
        "replica.lag.time.max.ms", 30_000, 100, 3_600_000, "ms", "A follower that has not caught up for so long is no longer in sync.");

    internal static readonly NumberSetting FlushMessages = new(
        "log.flush.interval.messages",
        0,
        0,
        long.MaxValue,
        "records",
        "The log is synced after so many records, before the last of them counts as written. 0 stands for Kafka's default, the largest number: never.")
    {
        Aliases = ["flush.messages"],
    };

    internal static readonly NumberSetting FetchWaitMax = new(
        "replica.fetch.wait.max.ms", 500, 1, 60_000, "ms", "How long the leader holds a fetch for which it has nothing.");

    internal static readonly NumberSetting HeartbeatInterval = new(
        "broker.heartbeat.interval.ms", 2_000, 10, 600_000, "ms", "How often a broker reports to the controller.");

    internal static readonly NumberSetting SessionTimeout = new(
        "broker.session.timeout.ms", 9_000, 50, 3_600_000, "ms", "A broker that has not reported for so long is fenced: another replica leads.");

    internal static readonly NumberSetting EligibleReplicas = new(
        "eligible.leader.replicas.version",
        1,
        0,
        1,
        "version",
        "1 remembers who has everything committed although it left the replicas in sync, and does not let a broker lead that restarts after a crash while others can (KIP-966).");

    internal static readonly ChoiceSetting Truncation = new(
        "truncation",
        "leader-epoch",
        ["leader-epoch", "high-watermark"],
        "Where a follower cuts its log back: high-watermark is how it was before KIP-101. Not a setting of Kafka.");

    /// <inheritdoc/>
    public override string Name => "kafka";

    /// <inheritdoc/>
    public override string Title => "Kafka";

    /// <inheritdoc/>
    public override string Scope =>
        "Replicas that fetch from a leader, the set of those in sync, the high watermark, leader epochs, and a controller that decides who leads. The controller is one process that is not lost. Left out: several partitions, consumer groups, transactions, compaction, and the numbers by which a repeated write is recognised.";

    /// <inheritdoc/>
    public override IReadOnlyList<Setting> Settings { get; } =
    [
        Acks, MinInsync, Unclean, LagTimeMax, FlushMessages, FetchWaitMax, HeartbeatInterval, SessionTimeout, EligibleReplicas, Truncation,
        ReplicationFactor, Idempotence,
        new InertSetting("isolation.level", "it concerns transactions; at either level consumers read only up to the high watermark")
        {
            Like = new ChoiceSetting(string.Empty, string.Empty, ["read_uncommitted", "read_committed"], string.Empty),
        },
        new InertSetting("max.in.flight.requests.per.connection", $"{InertSetting.NoRetries}, and no verdict asks for the order of a producer's records"),
        .. InertSetting.Amounts(InertSetting.FixedPatience, "request.timeout.ms", "delivery.timeout.ms", "retries"),
        .. InertSetting.Amounts(InertSetting.NoLoad, "batch.size", "linger.ms", "fetch.min.bytes", "fetch.max.wait.ms"),
    ];

    /// <inheritdoc/>
    public override IReadOnlyList<Variation> Variations { get; } =
    [
        Variation.Of("acks=1", ("acks", "1")),
        Variation.Of("acks=all by default"),
        Variation.Of("acks=all, min.insync.replicas=2", ("min.insync.replicas", "2")),
        Variation.Of("the same, each record synced", ("min.insync.replicas", "2"), ("log.flush.interval.messages", "1")),
    ];

    /// <inheritdoc/>
    public override IReadOnlyDictionary<string, string> DetectingAfter(long milliseconds) => new Dictionary<string, string>
    {
        ["broker.session.timeout.ms"] = milliseconds.ToString(CultureInfo.InvariantCulture),
        ["broker.heartbeat.interval.ms"] = (milliseconds / 5).ToString(CultureInfo.InvariantCulture),
    };

    /// <inheritdoc/>
    public override bool HasCompareAndSet => false;

    /// <inheritdoc/>
    public override int? ServersFor(SettingValues settings) => settings[ReplicationFactor] > 0 ? (int)settings[ReplicationFactor] : null;

    /// <inheritdoc/>
    public override IEnumerable<Interaction> Interactions(SettingValues settings, int servers)
    {
        if (ServersFor(settings) is { } replicas && replicas != servers)
        {
            throw new LabException($"each broker here has a replica, so replication.factor={replicas} needs {replicas} servers, not {servers}");
        }

        if (settings.Given.GetValueOrDefault(Idempotence.Name) == "true" && settings[Acks] != "all")
        {
            yield return new Interaction("a real producer does not start with enable.idempotence=true unless acks is all");
        }

        if (settings[MinInsync] > servers)
        {
            yield return new Interaction($"min.insync.replicas is bounded by the number of replicas, so it is {servers}")
            {
                Overrides = new Dictionary<string, string> { [MinInsync.Name] = servers.ToString(CultureInfo.InvariantCulture) },
            };
        }

        if (settings[MinInsync] > 1 && settings[Acks] != "all")
        {
            yield return new Interaction("min.insync.replicas protects only writes with acks=all; for these it only holds back consumers");
        }

        if (settings[HeartbeatInterval] >= settings[SessionTimeout])
        {
            yield return new Interaction("broker.heartbeat.interval.ms is not below broker.session.timeout.ms, so healthy brokers are fenced");
        }

        if (settings[FetchWaitMax] > settings[LagTimeMax])
        {
            yield return new Interaction("replica.fetch.wait.max.ms is above replica.lag.time.max.ms, so idle followers leave the in-sync set");
        }
    }

    /// <inheritdoc/>
    public override bool AcknowledgesWrites(SettingValues settings) => settings[Acks] != "0";

    /// <inheritdoc/>
    public override void Deploy(Deployment deployment)
    {
        int controller = -1;
        int[] brokers = deployment.AddToEach("broker", (all, _) => new Broker(all, controller, deployment.Settings));
        controller = deployment.Add("controller", deployment.Servers + 1, () => new Controller(brokers, deployment.Settings));
        deployment.OpenTo(brokers);
    }
}

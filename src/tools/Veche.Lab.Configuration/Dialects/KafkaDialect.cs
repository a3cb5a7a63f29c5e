using System.Text.RegularExpressions;
using Veche.Lab.Configuration.Syntax;
using Veche.Lab.Systems.Kafka;

namespace Veche.Lab.Configuration.Dialects;

/// <summary>Properties of brokers, topics and producers, also as Spring and container images spell them.</summary>
internal sealed partial class KafkaDialect : Dialect
{
    private const string ByImage = "a variable that the image ignores";
    private const string AtClient = "a topic's setting at a client";
    private const string Binder = "spring.cloud.stream.", Channel = "mp.messaging.outgoing.";

    private static readonly string[] BrokerKeys =
        ["broker.id", "node.id", "process.roles", "advertised.listeners", "listeners", "log.dirs", "advertised.host.name"];

    public override string[] Systems => ["kafka"];

    public override string[] OtherNames => ["default.replication.factor", "flush.messages"];

    public override string[] FileNames => ["kafka", "producer.properties"];

    protected override string[] Marks =>
    [
        "broker.id", "process.roles", "advertised.listeners", "advertised.host.name", "log.dirs", "zookeeper.connect", "bootstrap.servers", "acks",
        "min.insync.replicas", "replication.factor", "unclean.leader.election.enable", "num.partitions", "enable.idempotence", KafkaTopics.Replicas,
    ];

    protected override string[] Images => ["kafka", "kafka-native", "kafka-kraft", "cp-kafka", "cp-enterprise-kafka", "cp-server", "confluent-local"];

    protected override string[] Programs => ["kafka-server-start", "start-kafka", "run"];

    protected override string[] Tools =>
    [
        "kafka-topics", "kafka-configs", "kafka-console-producer", "kafka-console-consumer", "cub", "zookeeper-server-start", "connect-distributed", "tail",
    ];

    public override string[] DecisiveNames =>
        ["min.insync.replicas", "replication.factor", "unclean.leader.election", "acks", "replica.assignment"];

    public override bool Recognizes(Document document) => document.ConfigMap is null && (MarksIn(document) > 0 || document.Entries.Any(static entry =>
        IsUnder("spring.kafka.", entry) || IsUnder($"{Binder}kafka.", entry) || IsKafkaChannel(entry)));

    public override bool IsClient(Document document) => !Has(document, [.. BrokerKeys, "zookeeper.connect", "num.partitions"]);

    public override bool IsServer(Document document) => document.Service is { IsJob: false } service
        && (HasImage(service) ? base.IsServer(document) : Has(document, BrokerKeys));

    public override Key KeyOf(Document document, Entry entry)
    {
        if (KafkaTopics.KeyOf(entry) is { } ofTopic)
        {
            return ofTopic;
        }

        if (document.Service is { } service && HasImage(service) && After("KAFKA_", entry.Name) is { } variable && IsIgnored(service.IsBitnami, variable))
        {
            return new Key(ByImage);
        }

        string written = document.NameOf(entry);
        string relaxed = Relaxed(written);

        // Kafka itself takes a name only as it is spelled in its manual.
        Match framework = FrameworkSetting().Match(relaxed);
        (string name, string scope) = framework.Success ? (framework.Groups["name"].Value, framework.Groups["scope"].Value)
            : After("KAFKA_", written) is not null ? (After("kafka.cfg.", relaxed) ?? After("kafka.", relaxed) ?? relaxed, string.Empty)
            : relaxed.EndsWith("bootstrap.servers", StringComparison.Ordinal) ? ("bootstrap.servers", string.Empty)
            : (entry.Notation == Notation.Flag ? relaxed : written, string.Empty);

        // Kafka Streams is a client that does take replication.factor.
        bool isProducer = After("spring.kafka.producer.", scope) is not null || scope.EndsWith(".producer.configuration.", StringComparison.Ordinal)
            || scope.EndsWith(".binder.producer.properties.", StringComparison.Ordinal);
        bool isClient = isProducer || scope == "spring.kafka.properties." || scope.EndsWith(".binder.configuration.", StringComparison.Ordinal)
            || (document.Names.Contains("bootstrap.servers") && !document.Names.Overlaps(BrokerKeys));
        if ((isClient && name is "min.insync.replicas" or "default.replication.factor" or "unclean.leader.election.enable" or "log.flush.interval.messages")
            || (isProducer && name == "replication.factor"))
        {
            return new Key(AtClient);
        }

        // Spring's map of raw properties wins over its typed ones, and those over the map that all clients share.
        (int rank, scope) = scope switch
        {
            "spring.kafka.producer.properties." => (1, string.Empty),
            "spring.kafka.properties." => (-1, string.Empty),
            "spring.kafka.producer." => (0, string.Empty),
            _ => (0, entry.Notation == Notation.Flag ? entry.Value : scope),
        };
        return name switch
        {
            "default.replication.factor" => new Key("replication.factor", -2, scope),
            "replication.factor" when entry.Value == "-1" => new Key("the broker's replication factor"),
            "flush.messages" or "flush.ms" => new Key(name.Replace("flush", "log.flush.interval", StringComparison.Ordinal), 1, scope),
            "request.required.acks" or "required.acks" => new Key("acks", rank, scope),
            _ => new Key(name, rank, scope),
        };
    }

    public override void Read(Reading reading)
    {
        Entry[] roles = [.. reading.Consult("process.roles")];
        Document[] controllers = [.. reading.Documents.Where(document => document.Entries.Intersect(roles).LastOrDefault()?.Value == "controller")];

        // A node pool of Strimzi has the settings of its cluster.
        IEnumerable<Document> brokers = reading.Containers.Count == 0
            ? reading.DocumentsWith(BrokerKeys)
            : reading.WholeContainers.Where(static container => container is { Resource: null } or { Service.Image: not null });
        reading.Peers = [.. brokers.Except(controllers).Where(static broker => !broker.IsOverride)];
        foreach (Entry ignored in reading.Consult(ByImage).Where(entry => Leftovers.NameIn(entry.Name, DecisiveNames) is not null))
        {
            reading.Remark(ignored, $"this image ignores {ignored.Name}; Bitnami's variables begin with KAFKA_CFG_, and those of other images with KAFKA_");
        }

        reading.Default(KafkaSystem.ReplicationFactor, "1");
        KafkaTopics.Read(reading);
        reading.Use(KafkaSystem.ReplicationFactor, new Values("1 or more", static text => Values.Integer.Parse(text) is [>= '1', ..] number ? number : null));
        reading.Use(KafkaSystem.MinInsync);
        ReadProducer(reading);
        reading.Use(KafkaSystem.Unclean, Values.Boolean);
        reading.Use(KafkaSystem.FlushMessages);
        reading.Use(KafkaSystem.LagTimeMax);
        reading.Use(KafkaSystem.FetchWaitMax);
        reading.Use(KafkaSystem.HeartbeatInterval);
        reading.Use(KafkaSystem.SessionTimeout, key: reading.Has("zookeeper.connect") ? "zookeeper.session.timeout.ms" : null);
        if (reading.Setup.Settings[KafkaSystem.Acks] != "all")
        {
            reading.Use(KafkaSystem.Idempotence);
        }

        reading.AssumeDefaults("the brokers' default", KafkaSystem.ReplicationFactor, KafkaSystem.MinInsync);
        reading.AssumeDefaults(FrameworkIn(reading) is null ? "the producer's default since 3.0," : "the framework's default", KafkaSystem.Acks);
        reading.Assume("no other topic overrides these settings");
        KafkaBrokers.Read(reading, [.. reading.Containers.Except(controllers)]);
    }

    public override Edit Spell(Reading reading, string name, string value)
    {
        if (name == KafkaSystem.EligibleReplicas.Name)
        {
            return new Edit("Kafka 4.1 or later, after an upgrade", $"kafka-features.sh upgrade --feature {name}={value}");
        }

        Edit edit = InPlace(reading, name, value)
            ?? (name == "acks" ? AtProducer(reading, value) : AtBroker(reading, name == "replication.factor" ? $"default.{name}" : name, value));
        if (name != "acks" && reading.Peers.Count > 1)
        {
            edit = edit with { Where = $"{edit.Where}, and for every other broker" };
        }

        return name == "replication.factor" ? edit with { Where = $"{edit.Where}; reassign existing topics" } : edit;
    }

    /// <summary>Bitnami's start script also takes some variables without its prefix.</summary>
    private static bool IsIgnored(bool isBitnami, string variable) =>
        variable.StartsWith("CFG_", StringComparison.Ordinal) ? !isBitnami : isBitnami && !BitnamiAlias().IsMatch(variable);

    private static string Relaxed(string name) => Separator().Replace(name, ".").Trim('.').ToLowerInvariant();

    private static bool IsUnder(string prefix, Entry entry) => (After(prefix, Relaxed(entry.Path)) ?? After(prefix, Relaxed(entry.Name))) is not null;

    private static bool IsKafkaChannel(Entry entry) => entry.Value == "smallrye-kafka" && IsUnder(Channel, entry);

    /// <summary>A sign of Spring Cloud Stream or of Quarkus, whose producers have acks=1 by default.</summary>
    private static Entry? FrameworkIn(Reading reading) =>
        reading.Documents.SelectMany(static document => document.Entries).FirstOrDefault(static entry => IsUnder(Binder, entry) || IsUnder(Channel, entry));

    private static void ReadProducer(Reading reading)
    {
        bool isGiven = reading.IsSet(KafkaSystem.Acks);
        if (FrameworkIn(reading) is not null)
        {
            reading.Default(KafkaSystem.Acks, "1");
        }

        reading.Use(KafkaSystem.Acks);
        foreach (Entry entry in reading.Consult(AtClient))
        {
            reading.Remark(entry, $"a client ignores {entry.Name}; it belongs to the brokers or the topic");
        }

        if (reading.OriginOf("acks") is { } acks && reading.Peers.Any(broker => broker.Entries.Contains(acks)))
        {
            reading.Assume($"the producers have the acks of {acks.Place}, which a broker ignores");
        }

        if (!isGiven && reading.Ignored.FirstOrDefault(static entry => IsUnder("spring.config.import", entry)) is { } import)
        {
            reading.Gap(import, "spring.config.import is not read, and wins over this file; give acks with --set");
        }
    }

    private static Edit AtProducer(Reading reading, string value)
    {
        if (FrameworkIn(reading) is not { } sibling)
        {
            return new Edit("the producer", $"acks={value}");
        }

        string name = IsUnder(Binder, sibling) ? $"{Binder}kafka.binder.required-acks" : "mp.messaging.connector.smallrye-kafka.acks";
        return sibling.Name.Any(char.IsAsciiLetterLower) || sibling.Name.StartsWith('[')
            ? (sibling with { Section = string.Empty }).With(name, value)
            : sibling.With(Separator().Replace(name, "_").ToUpperInvariant(), value);
    }

    private static Edit AtBroker(Reading reading, string name, string value)
    {
        string variable = name.Replace('.', '_').ToUpperInvariant();
        return (BrokerKeys.SelectMany(reading.All).FirstOrDefault(), reading.Containers.Count > 0 ? reading.Containers[0] : null) switch
        {
            (_, { Resource: not null } cluster) => new Edit($"{cluster.Name}, under spec.kafka.config", $"{name}: {value}"),
            ({ } sibling, var broker) when After("KAFKA_", sibling.Name) is { } rest =>
                sibling.With($"KAFKA_{(After("CFG_", rest) is not null || broker?.Service!.IsBitnami == true ? "CFG_" : null)}{variable}", value),
            ({ } sibling, _) => sibling.With(name, value),
            (_, { } broker) => new Edit($"{broker.Name}, in the environment", $"KAFKA_{(broker.Service!.IsBitnami ? "CFG_" : null)}{variable}={value}"),
            _ => new Edit("server.properties", $"{name}={value}"),
        };
    }

    private bool Has(Document document, string[] keys) => document.Entries.Any(entry => keys.Contains(KeyOf(document, entry).Name));

    [GeneratedRegex(@"[-_.\[\]]+|(?<=[a-z])(?=[A-Z])")]
    private static partial Regex Separator();

    [GeneratedRegex("""
        ^(?<scope>(spring\.(cloud|kafka(?!\.(consumer|admin)))|mp\.messaging\.outgoing)\.(.*?\.)??)
        (?<name>(required\.)?acks|replication\.factor|min\.insync\.replicas|enable\.idempotence|bootstrap\.servers)$
        | ^(?<scope>(?>(.*\.)?(producer|kafka)\.)(.*\.)?)(?<name>acks)$
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex FrameworkSetting();

    [GeneratedRegex("^((ADVERTISED_)?LISTENERS|(BROKER|NODE)_ID|CONTROLLER_QUORUM_VOTERS|PROCESS_ROLES|ZOOKEEPER_CONNECT|LOG_.*|.*_REPLICATION_FACTOR)$")]
    private static partial Regex BitnamiAlias();
}

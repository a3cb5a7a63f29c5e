using System.Text.RegularExpressions;
using Veche.Lab.Configuration.Syntax;
using Veche.Lab.Assessing;
using Veche.Lab.Systems.Kafka;

namespace Veche.Lab.Configuration.Dialects;

/// <summary>Properties of brokers, topics and producers, also as Spring and container images spell them.</summary>
internal sealed partial class KafkaDialect : Dialect
{
    private const string Never = "9223372036854775807";
    private const string AtClient = "a topic's setting at a client";
    private const string Binder = "spring.cloud.stream.", Channel = "mp.messaging.outgoing.";

    private static readonly string[] BrokerKeys =
        ["broker.id", "node.id", "process.roles", "advertised.listeners", "listeners", "log.dirs", "advertised.host.name"];

    public override string[] Systems => ["kafka"];

    public override string[] OtherNames => ["default.replication.factor", "flush.messages"];

    protected override string[] FileNames => ["kafka", "producer.properties"];

    protected override string[] Marks =>
    [
        "broker.id", "process.roles", "advertised.listeners", "advertised.host.name", "log.dirs", "zookeeper.connect", "bootstrap.servers", "acks",
        "min.insync.replicas", "replication.factor", "unclean.leader.election.enable", "num.partitions", "enable.idempotence",
    ];

    protected override bool ReadsCompose => true;

    public override bool Recognizes(Document document) =>
        base.Recognizes(document) || IsBrokerImage(document) || document.Entries.Any(static entry =>
            IsUnder("spring.kafka.", entry) || IsUnder($"{Binder}kafka.", entry) || IsKafkaChannel(entry));

    public override Key KeyOf(Document document, Entry entry)
    {
        string written = document.IsService ? entry.Name : entry.Path;
        string relaxed = Relaxed(written);

        // Kafka itself takes a name only as it is spelled in its manual.
        Match framework = FrameworkSetting().Match(relaxed);
        (string name, string scope) = framework.Success ? (framework.Groups["name"].Value, framework.Groups["scope"].Value)
            : After("KAFKA_", written) is not null ? (After("kafka.cfg.", relaxed) ?? After("kafka.", relaxed) ?? relaxed, string.Empty)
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
        reading.Peers =
            [.. reading.DocumentsWith(BrokerKeys).Union(reading.Documents.Where(IsBrokerImage)).Except(controllers).Where(static broker => !broker.IsOverride)];
        bool isCurrent = ReadVersion(reading);
        reading.Default(KafkaSystem.ReplicationFactor, "1");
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
        reading.Assume("no topic overrides these settings");
        FindGaps(reading, isCurrent);
    }

    public override Edit Spell(Reading reading, string name, string value)
    {
        Edit edit = InPlace(reading, name, value)
            ?? (name == "acks" ? AtProducer(reading, value) : AtBroker(reading, name == "replication.factor" ? $"default.{name}" : name, value));
        if (name != "acks" && reading.Peers.Count > 1)
        {
            edit = edit with { Where = $"{edit.Where}, and for every other broker" };
        }

        return name == "replication.factor" ? edit with { Where = $"{edit.Where}; reassign existing topics" } : edit;
    }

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

    private static Edit AtBroker(Reading reading, string name, string value) => BrokerKeys.SelectMany(reading.All).FirstOrDefault() switch
    {
        null => new Edit("server.properties", $"{name}={value}"),
        var sibling when After("KAFKA_", sibling.Name) is { } rest =>
            sibling.With($"KAFKA_{(After("CFG_", rest) is null ? null : "CFG_")}{name.Replace('.', '_').ToUpperInvariant()}", value),
        var sibling => sibling.With(name, value),
    };

    private static bool IsBrokerImage(Document document) => BrokerImage().IsMatch(document.Image ?? string.Empty);

    /// <summary>True for 4.1 or later, whose new clusters have eligible leader replicas. Confluent's 8.1 is Kafka's 4.1.</summary>
    private static bool ReadVersion(Reading reading)
    {
        bool hasZooKeeper = reading.Has("zookeeper.connect");
        bool isOlder = hasZooKeeper || reading.Documents.Select(static document => BrokerImage().Match(document.Image ?? string.Empty)).Any(static image =>
            Version.TryParse(image.Groups["version"].Value, out Version? version) && version < new Version(image.Groups["confluent"].Success ? 8 : 4, 1));
        reading.Assume(hasZooKeeper
            ? "Kafka 3, with ZooKeeper as a controller that is never lost"
            : $"Kafka {(isOlder ? "3 or 4.0" : "4.1")}, whose controllers are never lost");
        reading.Default(KafkaSystem.EligibleReplicas, isOlder ? "0" : "1");
        if (hasZooKeeper)
        {
            reading.Default(KafkaSystem.SessionTimeout, "18000");
        }

        return !isOlder;
    }

    /// <summary>For a list of NAME:PARTITIONS:REPLICAS.</summary>
    private static bool AllHave(long replicas, string topics) => topics.Split([',', '\n', ' '], StringSplitOptions.RemoveEmptyEntries)
        .All(topic => topic.Split(':') is [_, _, var count, ..] && count == Values.Text(replicas));

    private static void FindGaps(Reading reading, bool isCurrent)
    {
        long replicas = reading.Setup.Settings[KafkaSystem.ReplicationFactor];
        if (reading.Setup.Settings[KafkaSystem.FlushMessages] != 1 && replicas != 1)
        {
            reading.Unmodelled("log.flush.interval.ms", [string.Empty, Never], Doubt.Lost, During.PowerLoss);
        }

        reading.Unmodelled("replica.selector.class", [string.Empty], Doubt.Reads, During.Always);
        if (!reading.Setup.Used.Any(static used => used is { Name: "replication.factor", Line: null })
            && reading.Effective("create.topics").FirstOrDefault(topics => !AllHave(replicas, topics.Value)) is { } created)
        {
            reading.Gap(created, $"{created.Name} has its own numbers of replicas; choose one with --set replication.factor=N");
        }

        if (!isCurrent && reading.Setup.Settings[KafkaSystem.MinInsync] > replicas && replicas > 0)
        {
            reading.Gap(reading.OriginOf("min.insync.replicas"), "min.insync.replicas exceeds the replicas, so older brokers refuse every write with acks=all");
        }

        foreach ((string setting, string mark) in ((string, string)[])[("replication.factor", "default"), ("log.flush.interval.messages", "interval")])
        {
            if (reading.OriginOf(setting) is { Notation: not Notation.Flag } entry && !entry.Name.Contains(mark, StringComparison.OrdinalIgnoreCase)
                && reading.Peers.Any(broker => broker.Entries.Contains(entry)))
            {
                reading.Gap(entry, $"a broker ignores {entry.Name}; if your topics have it, give it with --set");
            }
        }

        int brokers = reading.Peers.Count(static broker => broker.IsService);
        if (reading.GivenServers is null && brokers > 0 && brokers < replicas)
        {
            throw new LabException($"{replicas} replicas need as many brokers, and Compose has {brokers}; if there are more, give --servers");
        }

        if (replicas > 1 && reading.All("controller.quorum.voters").FirstOrDefault(static voters => voters.Value.AsSpan().Count('@') is 1 or 2) is { } few)
        {
            reading.Gap(few, "fewer than three controllers do not survive the loss of one, which is not modelled", Doubt.Recovery, During.Faults);
        }
    }

    [GeneratedRegex(@"[-_.\[\]]+|(?<=[a-z])(?=[A-Z])")]
    private static partial Regex Separator();

    [GeneratedRegex("""
        ^(?<scope>(spring\.(cloud|kafka(?!\.(consumer|admin)))|mp\.messaging\.outgoing)\.(.*?\.)??)
        (?<name>(required\.)?acks|replication\.factor|min\.insync\.replicas|enable\.idempotence|bootstrap\.servers)$
        | ^(?<scope>(?>(.*\.)?(producer|kafka)\.)(.*\.)?)(?<name>acks)$
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex FrameworkSetting();

    [GeneratedRegex(@"(^|/)((?<confluent>cp-(enterprise-)?(kafka|server))|kafka(-native)?)($|:(?<version>[0-9]+\.[0-9]+)?)")]
    private static partial Regex BrokerImage();
}

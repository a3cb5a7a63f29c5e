using Veche.Lab.Assessing;
using Veche.Lab.Configuration.Syntax;
using Veche.Lab.Systems.Kafka;

namespace Veche.Lab.Configuration.Dialects;

/// <summary>What the model of one partition leaves out about the brokers: their version, their number, their controllers and Kafka's own topics.</summary>
internal static class KafkaBrokers
{
    private const string Never = "9223372036854775807";
    private const int Redundant = 3;

    private static readonly string[] OwnTopics = ["offsets.topic.replication.factor", "transaction.state.log.replication.factor"];

    /// <summary>The beginnings of settings for topics of metrics, licences and the like.</summary>
    private static readonly string[] OtherTopics = ["confluent.", "share.", "remote.", "rlmm.", "cruise."];

    public static void Read(Reading reading, Document[] containers)
    {
        long replicas = reading.Setup.Settings[KafkaSystem.ReplicationFactor];
        bool isCurrent = ReadVersion(reading, replicas);
        if (reading is { Peers: [], Containers: [], GivenServers: null } && !reading.Has("zookeeper.connect", "num.partitions"))
        {
            GuessBrokers(reading);
        }

        int? brokers = containers.Length > 0 && reading.GivenServers is null ? Reading.CountOf(containers) : null;
        reading.Setup.LosesWithAMachine = brokers == 1 && (replicas == 1 || containers[0].Service!.IsPod);
        if (brokers > 0 && brokers < replicas)
        {
            reading.Gap(containers[0].Service!.Origin, $"{replicas} replicas need as many brokers, and there are {brokers}; if there are more, give --servers");
            reading.Setup.Settings = reading.Setup.Settings.With(KafkaSystem.ReplicationFactor.Name, Values.Text(brokers.Value));
        }

        FindGaps(reading, replicas, isCurrent);
        FindSinglePoints(reading, replicas);
    }

    /// <summary>Only clients or topics are given.</summary>
    private static void GuessBrokers(Reading reading)
    {
        bool hasReplicas = reading.IsSet(KafkaSystem.ReplicationFactor), hasMinimum = reading.IsSet(KafkaSystem.MinInsync);
        (string, string)[] safe =
        [
            .. hasReplicas ? [] : ((string, string)[])[("replication.factor", "3")],
            .. hasMinimum ? [] : ((string, string)[])[("min.insync.replicas", "2")],
        ];
        reading.Guess("the brokers' settings; give their file", Guess.Settings(safe));
    }

    /// <summary>True unless it is known to be older than 4.1, whose new clusters have eligible leader replicas. Confluent's 8.1 is Kafka's 4.1.</summary>
    private static bool ReadVersion(Reading reading, long replicas)
    {
        bool hasZooKeeper = reading.Has("zookeeper.connect");
        bool[] areOlder =
        [
            .. from container in reading.Containers
               let service = container.Service!
               where service.Version is not null
               select service.Version < new Version(service.Program.StartsWith("kafka", StringComparison.Ordinal) ? 4 : 8, 1),
        ];
        bool isOlder = hasZooKeeper || areOlder.Contains(true);
        reading.Assume(hasZooKeeper
            ? "Kafka 3, with ZooKeeper as a controller that is never lost"
            : $"Kafka {(isOlder ? "3 or 4.0" : "4.1")}, whose controllers are never lost");
        reading.Default(KafkaSystem.EligibleReplicas, isOlder ? "0" : "1");
        if (hasZooKeeper)
        {
            reading.Default(KafkaSystem.SessionTimeout, "18000");
        }

        if (!isOlder && areOlder.Length == 0 && replicas > 1 && !reading.IsSet(KafkaSystem.EligibleReplicas))
        {
            string name = KafkaSystem.EligibleReplicas.Name;
            reading.Guess($"Kafka's version; for a cluster that began with 4.1 or later, give --set {name}=1", Guess.Settings((name, "0")));
        }

        return !isOlder;
    }

    /// <summary>For a list of NAME:PARTITIONS:REPLICAS.</summary>
    private static bool AllHave(long replicas, string topics) => topics.Split([',', '\n', ' '], StringSplitOptions.RemoveEmptyEntries)
        .All(topic => topic.Split(':') is [_, _, var count, ..] && count == Values.Text(replicas));

    private static void FindGaps(Reading reading, long replicas, bool isCurrent)
    {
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
    }

    private static void FindSinglePoints(Reading reading, long replicas)
    {
        string[] harmless = [.. reading.Keys.Where(static key => OtherTopics.Any(prefix => key.StartsWith(prefix, StringComparison.Ordinal)))];
        Array.ForEach([.. harmless, .. OwnTopics, "the broker's replication factor"], key => reading.Consult(key));
        if (replicas <= 1)
        {
            return;
        }

        foreach (Entry few in OwnTopics.Select(key => reading.Effective(key, Doubt.Kept | Doubt.Recovery)
            .FirstOrDefault(entry => long.TryParse(entry.Value, null, out long count) && count < Math.Min(replicas, Redundant))).OfType<Entry>())
        {
            string what = $"{few.Name} is lower than that of the data, so dead brokers can stop consumer groups or transactions, which are not modelled";
            reading.Gap(few, what, Doubt.Kept | Doubt.Recovery, During.Faults);
        }

        Entry[] roles = [.. reading.All("process.roles").Where(static role => role.Value.Contains("controller", StringComparison.Ordinal))];
        Entry? controllers = reading.All("controller.quorum.voters").FirstOrDefault(static voters => voters.Value.AsSpan().Count('@') is 1 or 2)
            ?? reading.All("zookeeper.connect").FirstOrDefault(static hosts => hosts.Value.Split(',').Length < Redundant)
            ?? (Reading.CountOf(reading.Containers.Where(container => container.Entries.Intersect(roles).Any())) is 1 or 2 ? roles[0] : null);
        if (controllers is not null)
        {
            reading.Gap(controllers, "fewer than three controllers do not survive the loss of one, which is not modelled", Doubt.Recovery, During.Faults);
        }
    }
}

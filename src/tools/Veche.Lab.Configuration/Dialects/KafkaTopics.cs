using Veche.Lab.Assessing;
using Veche.Lab.Configuration.Syntax;
using Veche.Lab.Settings;
using Veche.Lab.Systems.Kafka;

namespace Veche.Lab.Configuration.Dialects;

/// <summary>Topics that <c>kafka-topics</c> or Strimzi creates. They win over the brokers' defaults, and the weakest is judged.</summary>
internal static class KafkaTopics
{
    public const string Replicas = "a topic's replicas";

    private const string Minimum = "a topic's minimum";

    /// <summary>Null for another entry than a topic's number of replicas or its minimum.</summary>
    public static Key? KeyOf(Entry entry) => entry switch
    {
        { Carrier: "--replication-factor" } or { Notation: Notation.Flag, Name: "replication-factor" } => new Key(Replicas, Scope: entry.Place + entry.Value),
        { Carrier: "--config" or "--add-config", Name: "min.insync.replicas" } => new Key(Minimum, Scope: entry.Place + entry.Value),
        _ => null,
    };

    public static void Read(Reading reading)
    {
        int topics = reading.Consult("create").Count();
        Weakest(reading, KafkaSystem.ReplicationFactor, Replicas, topics);
        long[] minimums = Weakest(reading, KafkaSystem.MinInsync, Minimum, topics);
        if (minimums.Distinct().Count() > 1 && minimums.Max() >= reading.Setup.Settings[KafkaSystem.ReplicationFactor])
        {
            reading.Gap(reading.All(Minimum).First(), "another topic may need all of its replicas; choose one with --set", Doubt.Recovery, During.Faults);
        }
    }

    /// <summary>Returns all values. The brokers' own counts unless every topic overrides it.</summary>
    private static long[] Weakest(Reading reading, NumberSetting setting, string key, int topics)
    {
        Entry[] own = [.. reading.Effective(key).Where(static entry => entry.Value != "-1")];
        if (own.Length == 0)
        {
            return [];
        }

        bool usesDefault = reading.All(key).Count(static entry => entry.Value != "-1") < Math.Max(topics, reading.All(Replicas).Count());
        Entry[] defaults = usesDefault ? reading.Effective(setting.Name) : [];
        (Entry Entry, long Value)[] values =
            [.. own.Concat(defaults).Select(entry => (entry, long.Parse(Reading.Parse(setting.Name, entry, Values.Integer), null)))];
        (Entry weakest, long value) = values.MinBy(static one => one.Value);
        if (value < 1 || value > setting.Most)
        {
            reading.Gap(weakest, $"{setting.Name} has a value that is not modelled; the model has {setting.Values}");
        }
        else if (!usesDefault || defaults.Length > 0)
        {
            reading.Fix(setting, Values.Text(value), weakest);
        }

        return [.. values.Select(static one => one.Value)];
    }
}

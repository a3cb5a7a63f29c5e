using Veche.Lab.Configuration.Syntax;
using Veche.Lab.Assessing;
using Veche.Lab.Systems.Cassandra;

namespace Veche.Lab.Configuration.Dialects;

/// <summary><c>cassandra.yaml</c>, with the names from before and since 4.1.</summary>
internal sealed class CassandraDialect : Dialect
{
    public override string[] Systems => ["cassandra"];

    public override string[] FileNames => ["cassandra"];

    protected override string[] Marks => ["commitlog_sync", "num_tokens", "endpoint_snitch", "hinted_handoff_enabled", "commitlog_directory"];

    protected override string[] Images => ["cassandra"];

    protected override string[] Programs => ["cassandra"];

    protected override string[] Tools => ["cqlsh", "nodetool"];

    public override string[] DecisiveNames => ["commitlog_sync", "durable_writes", "consistency level"];

    /// <summary>Bitnami's image has a variable for each setting.</summary>
    public override Key KeyOf(Document document, Entry entry) => new(
        (document.Service?.IsBitnami == true ? After("CASSANDRA_CFG_YAML_", entry.Name)?.ToLowerInvariant() ?? entry.Name : document.NameOf(entry))
        .Replace("_in_ms", string.Empty, StringComparison.Ordinal));

    public override void Read(Reading reading)
    {
        reading.Assume("Cassandra 4.1, with a replica on each server");
        int? nodes = reading.Containers.Count > 0 ? Reading.CountOf(reading.Containers) : null;
        if (nodes == 1)
        {
            reading.CountContainers(reading.Containers, replicate: false);
        }
        else
        {
            reading.GuessServers("the keyspace's replication factor", atMost: nodes ?? int.MaxValue);
        }

        reading.Consult("commitlog_sync_batch_window");
        reading.Peers = reading.DocumentsWith("cluster_name");
        reading.Use(CassandraSystem.CommitLogSync);
        reading.Use(CassandraSystem.CommitLogSyncPeriod, Values.Time(1));
        reading.Use(CassandraSystem.WriteTimeout, Values.Time(1));
        reading.Use(CassandraSystem.ReadTimeout, Values.Time(1));
        reading.Unmodelled("hinted_handoff_enabled", On, Doubt.Kept | Doubt.Reads);
        reading.Unmodelled("hinted_handoff_disabled_datacenters[0]", [], Doubt.Kept | Doubt.Reads);
        reading.Unmodelled("commitlog_sync_group_window", ["0", "0ms"], Doubt.Duration, During.Always);
        if (reading.Setup.Settings[CassandraSystem.Conditional])
        {
            reading.Unmodelled("paxos_variant", ["v1", "v2"], Doubt.Reads, During.Always);
            if (reading.IsInstallation && reading.Setup.Settings[CassandraSystem.CommitLogSync] == "periodic")
            {
                reading.Gap(null, "the model syncs lightweight transactions also with commitlog_sync: periodic", Doubt.Kept, During.PowerLoss);
            }
        }

        reading.AssumeDefaults("clients with", CassandraSystem.WriteLevel, CassandraSystem.ReadLevel, CassandraSystem.Conditional);
    }

    public override Edit Spell(Reading reading, string name, string value) => name switch
    {
        "write.consistency" => new Edit("the client", $"CONSISTENCY {value}"),
        _ => new Edit(
            FileWith(reading, "cassandra.yaml", Marks) + (reading.OriginOf("commitlog_sync_period") is { } period ? $", and remove {period.Name}" : null),
            $"{name}: {value}"),
    };
}

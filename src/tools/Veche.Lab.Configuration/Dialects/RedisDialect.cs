using Veche.Lab.Configuration.Syntax;
using Veche.Lab.Assessing;
using Veche.Lab.Systems;
using Veche.Lab.Systems.Redis;

namespace Veche.Lab.Configuration.Dialects;

/// <summary><c>redis.conf</c> and <c>sentinel.conf</c>, of Redis or Valkey.</summary>
internal sealed class RedisDialect : Dialect
{
    public override string[] Systems => ["redis", "redis-cluster"];

    protected override string[] FileNames => ["redis", "valkey", "sentinel"];

    public override Notation Lines => Notation.Directive;

    protected override string[] Marks =>
    [
        "appendonly", "appendfsync", "quorum", "down-after-milliseconds", "replicaof", "requirepass", "dbfilename", "cluster-enabled", "maxmemory",
        "min-replicas-to-write", "protected-mode", "sentinel",
    ];

    public override bool Recognizes(Document document) => document.Sections.Count == 0 && base.Recognizes(document);

    public override LabSystem SystemOf(IReadOnlyList<Document> documents, LabSystem? asked) =>
        documents.SelectMany(static document => document.Entries)
            .LastOrDefault(static entry => entry.Name == "cluster-enabled")?.Value.ToLowerInvariant() == "yes"
            ? Catalogue.Find("redis-cluster")
            : base.SystemOf(documents, asked);

    public override Key KeyOf(Document document, Entry entry) =>
        new(entry.Name == "monitor" ? "quorum" : entry.Name.ToLowerInvariant().Replace("slave", "replica", StringComparison.Ordinal), Scope: entry.Section);

    public override void Read(Reading reading)
    {
        Document[] sentinels = [.. reading.Documents.Where(static document => document.Entries.Any(static entry => entry.Section.Length > 0))];
        reading.Peers = [.. reading.Documents.Except(sentinels).Where(static document => !document.IsOverride)];
        reading.Use(RedisSystem.AppendOnly, Values.YesNo);
        reading.Use(RedisSystem.AppendFsync);
        reading.Use(RedisSystem.MinReplicas);
        reading.Use(RedisSystem.MaxLag);
        reading.Use(RedisSystem.Wait, new Values("replicas and a timeout", static text => Values.Integer.Parse(text.Split(' ')[0])), "wait");
        reading.Unmodelled("cluster-enabled", ["yes", "no"], Doubt.All, During.Always);
        if (reading.Setup.System is RedisClusterSystem)
        {
            reading.Assume("one shard of Redis 7 or Valkey");
            reading.Use(RedisClusterSystem.NodeTimeout);
            reading.Use(RedisClusterSystem.ValidityFactor);
            reading.Unmodelled("cluster-replica-no-failover", ["no"], Doubt.All);
            reading.Unmodelled("cluster-allow-reads-when-down", ["no"], Doubt.Reads);
            reading.Servers(3, NotInFiles);
        }
        else
        {
            reading.Assume("Redis 7 or Valkey, with a Sentinel beside each server");
            reading.Use(RedisSystem.Quorum);
            reading.Use(RedisSystem.DownAfter);
            reading.Use(RedisSystem.FailoverTimeout);
            Array.ForEach(
                ["master-reboot-down-after-period", "primary-reboot-down-after-period"], key => reading.Unmodelled(key, ["0"], Doubt.Lost | Doubt.Duration));
            int known = Math.Max(reading.Peers.Count, (2 * (int)reading.Setup.Settings[RedisSystem.Quorum]) - 1);
            reading.Servers(Math.Max(3, known), known > 3 ? "the files and the quorum suggest" : NotInFiles);
            reading.AssumeDefaults("the usual", RedisSystem.Quorum, RedisSystem.DownAfter);
        }

        reading.AssumeDefaults("the default", RedisSystem.AppendOnly);
        reading.AssumeDefaults("clients that read at the master, with", RedisSystem.Wait);
        FindGaps(reading);
    }

    public override Edit Spell(Reading reading, string name, string value) => name == "WAIT"
        ? new Edit($"the client, after each write, which counts only if the reply is at least {value}", $"WAIT {value} 1000")
        : new Edit(
            reading.OriginOf(name)?.File ?? (reading.Peers is [var server, ..] ? server.Name : "redis.conf"), $"{name} {(value == "true" ? "yes" : value)}");

    private static void FindGaps(Reading reading)
    {
        reading.Unmodelled("replica-priority", ["100"], Doubt.Kept | Doubt.Recovery);
        reading.Unmodelled("replica-read-only", ["yes"], Doubt.Kept, During.Always);
        if (reading.Setup.Settings[RedisSystem.AppendOnly])
        {
            reading.Unmodelled("no-appendfsync-on-rewrite", ["no"], Doubt.Kept, During.PowerLoss);
            reading.Unmodelled("aof-load-truncated", ["yes"], Doubt.Recovery, During.PowerLoss);
        }
        else if (reading.All("save").FirstOrDefault() is { } save)
        {
            reading.Assume($"save ({save.Place}) changes how much is lost, not whether");
        }

        if (reading.Setup is { System: RedisSystem, Servers: > 1 } && reading.All("rename-command").FirstOrDefault(static renamed =>
            renamed.Value.Split(' ')[0].ToUpperInvariant() is "CONFIG" or "SLAVEOF" or "REPLICAOF" or "INFO" or "CLIENT" or "MULTI" or "EXEC") is { } needed)
        {
            reading.Gap(needed, "rename-command of a command that Sentinel needs for a failover is not modelled", Doubt.Recovery, During.Faults);
        }

        if (reading.All("maxmemory").Any(static limit => limit.Value != "0"))
        {
            reading.Unmodelled("maxmemory-policy", ["noeviction"], Doubt.Kept, During.Always);
        }
    }
}

using Veche.Lab.Configuration.Syntax;
using Veche.Lab.Assessing;
using Veche.Lab.Systems;
using Veche.Lab.Systems.Redis;

namespace Veche.Lab.Configuration.Dialects;

/// <summary><c>redis.conf</c> and <c>sentinel.conf</c>, of Redis or Valkey.</summary>
internal sealed class RedisDialect : Dialect
{
    public override string[] Systems => ["redis", "redis-cluster"];

    public override string[] FileNames => ["redis", "valkey", "sentinel"];

    public override Notation Lines => Notation.Directive;

    protected override string[] Marks =>
    [
        "appendonly", "appendfsync", "quorum", "down-after-milliseconds", "replicaof", "requirepass", "dbfilename", "cluster-enabled", "maxmemory",
        "min-replicas-to-write", "protected-mode", "sentinel",
    ];

    protected override string[] Images => ["redis", "redis-stack*", "redis-cluster", "redis-sentinel", "valkey", "valkey-cluster", "valkey-sentinel"];

    protected override string[] Programs => ["redis-server", "redis-sentinel", "valkey-server", "valkey-sentinel"];

    protected override string[] Tools => ["redis-cli", "valkey-cli", "redis-benchmark"];

    public override string[] DecisiveNames => ["appendonly", "appendfsync", "min-replicas-to-write", "waitaof"];

    public override bool Recognizes(Document document) => document.Sections.Count == 0 && base.Recognizes(document);

    public override LabSystem SystemOf(IReadOnlyList<Document> documents, LabSystem? asked) =>
        documents.SelectMany(static document => document.Entries)
            .LastOrDefault(static entry => entry.Name == "cluster-enabled")?.Value.ToLowerInvariant() == "yes"
            || documents.Any(static document => document.Service?.Program.EndsWith("-cluster", StringComparison.Ordinal) == true)
            ? Catalogue.Find("redis-cluster")
            : base.SystemOf(documents, asked);

    /// <summary>A flag wins over the file. The variables are those of Bitnami's images.</summary>
    public override Key KeyOf(Document document, Entry entry) => (After("REDIS_", entry.Name) ?? After("VALKEY_", entry.Name)) switch
    {
        "AOF_ENABLED" when document.Service?.IsBitnami == true => new Key("appendonly"),
        "SENTINEL_QUORUM" => new Key("quorum"),
        "SENTINEL_DOWN_AFTER_MILLISECONDS" => new Key("down-after-milliseconds"),
        _ when entry is { Notation: Notation.Flag, Name: "wait" } => new Key("a script's flag"),
        _ => new Key(
            entry.Name == "monitor" ? "quorum" : entry.Name.ToLowerInvariant().Replace("slave", "replica", StringComparison.Ordinal),
            entry.Notation == Notation.Flag ? 1 : 0,
            entry.Section),
    };

    public override void Read(Reading reading)
    {
        bool hasContainers = reading.Containers.Count > 0;
        Document[] all = hasContainers ? [.. reading.Containers] : [.. reading.Documents.Where(static document => !document.IsOverride)];
        Document[] sentinels = [.. all.Where(IsSentinel)];
        Document[] servers = [.. all.Except(sentinels)];
        reading.Peers = hasContainers ? [.. reading.WholeContainers.Intersect(servers)] : servers;
        reading.Default(RedisSystem.AppendOnly, servers.Any(static server => server.Service?.IsBitnami == true) ? "true" : "false");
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
            reading.GuessServers("how many servers a shard has");
        }
        else
        {
            reading.Assume("Redis 7 or Valkey, with a Sentinel beside each server");
            reading.Use(RedisSystem.Quorum);
            reading.Use(RedisSystem.DownAfter);
            reading.Use(RedisSystem.FailoverTimeout);
            Array.ForEach(
                ["master-reboot-down-after-period", "primary-reboot-down-after-period"], key => reading.Unmodelled(key, ["0"], Doubt.Lost | Doubt.Duration));
            ReadServers(reading, servers, sentinels);
            reading.AssumeDefaults("the usual", RedisSystem.Quorum, RedisSystem.DownAfter);
        }

        reading.AssumeDefaults("the default", RedisSystem.AppendOnly);
        reading.AssumeDefaults("clients that read at the master, with", RedisSystem.Wait);
        FindGaps(reading);

        // Only a client can wait for a replica.
        reading.Setup.LosesWithAMachine |= !reading.Has("wait") && !reading.IsSet(RedisSystem.Wait);
    }

    public override Edit Spell(Reading reading, string name, string value) => name == "WAIT"
        ? new Edit($"the client, after each write, which counts only if the reply is at least {value}", $"WAIT {value} 1000")
        : new Edit(
            (reading.OriginOf(name)?.File ?? (reading.Peers is [var server, ..] ? server.Name : "redis.conf"))
                + (name == "appendonly" ? "; first run 'CONFIG SET appendonly yes' at each running server, or its restart loses the data" : null),
            $"{name} {(value == "true" ? "yes" : value)}");

    private static bool IsSentinel(Document document) => document.Service is { } service
        ? service.Program.EndsWith("-sentinel", StringComparison.Ordinal) || Runs(service, ["redis-sentinel", "valkey-sentinel", "--sentinel"])
            || service.Name.Split('/')[^1].Contains("sentinel", StringComparison.Ordinal)
        : document.Entries.Any(static entry => entry.Section.Length > 0);

    /// <summary>One file may be that of every server, and several are one for each. The model has a Sentinel beside each server.</summary>
    private static void ReadServers(Reading reading, Document[] servers, Document[] sentinels)
    {
        bool hasContainers = reading.Containers.Count > 0;
        if (hasContainers && servers.Length > 0)
        {
            reading.CountContainers(servers, sentinels.Length > 0 || Mention(reading.Documents, "replicaof", "slaveof", "slave", "replica", "master host"));
        }
        else if (servers.Length > 1 || sentinels.Length > 1)
        {
            reading.Servers(servers.Length > 1 ? servers.Length : sentinels.Length, "each has a file");
        }
        else if (reading.IsSet(RedisSystem.Quorum))
        {
            int quorum = (int)reading.Setup.Settings[RedisSystem.Quorum];
            reading.GuessServers(atLeast: quorum > 2 ? (2 * quorum) - 1 : 2);
        }
        else
        {
            reading.GuessServers();
        }

        int? count = hasContainers ? Reading.CountOf(sentinels) : sentinels.Length > 1 ? sentinels.Length : null;
        if (reading.Setup.Servers > 1 && count is { } known && known != reading.Setup.Servers)
        {
            reading.Gap(null, $"there are {known} Sentinels, and the model has one beside each server", Doubt.Duration | Doubt.Recovery, During.Faults);
        }
    }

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

        if (reading.Setup is { System: RedisSystem, Servers: > 1 } && reading.Consult("rename-command").FirstOrDefault(static renamed =>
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

using System.Globalization;
using Veche.Lab.Settings;
using Veche.Lab.Worlds;

namespace Veche.Lab.Systems.Redis;

/// <summary>One shard of a Redis Cluster, with the masters of the other shards as voters.</summary>
internal sealed class RedisClusterSystem : LabSystem
{
    internal static readonly NumberSetting NodeTimeout = new(
        "cluster-node-timeout", 15_000, 100, 3_600_000, "ms", "A node that is silent for so long is suspected, and a master in a minority stops serving.");

    internal static readonly NumberSetting ValidityFactor = new(
        "cluster-replica-validity-factor", 10, 0, 1000, "timeouts", "A replica that has not heard its master for longer does not stand; 0 for no limit.")
    {
        Aliases = ["cluster-slave-validity-factor"],
    };

    /// <inheritdoc/>
    public override string Name => "redis-cluster";

    /// <inheritdoc/>
    public override string Title => "Redis Cluster";

    /// <inheritdoc/>
    public override string Scope =>
        "One shard: a master and its replicas. Each other machine also has the master of another shard, which only gossips and votes. Left out: the data and the failover of those shards, slot migration, replica migration.";

    /// <inheritdoc/>
    public override IReadOnlyList<Setting> Settings { get; } =
        [NodeTimeout, ValidityFactor, RedisSystem.MinReplicas, RedisSystem.MaxLag, RedisSystem.AppendOnly, RedisSystem.AppendFsync, RedisSystem.Wait];

    /// <inheritdoc/>
    public override IReadOnlyList<Variation> Variations { get; } =
    [
        Variation.Of("by default"),
        Variation.Of("WAIT 1, appendfsync always", ("WAIT", "1"), ("appendonly", "true"), ("appendfsync", "always")),
    ];

    /// <inheritdoc/>
    public override IReadOnlyDictionary<string, string> DetectingAfter(long milliseconds) =>
        new Dictionary<string, string> { [NodeTimeout.Name] = milliseconds.ToString(CultureInfo.InvariantCulture) };

    /// <inheritdoc/>
    public override IEnumerable<Interaction> Interactions(SettingValues settings, int servers) => RedisSystem.ServerInteractions(settings, servers);

    /// <inheritdoc/>
    public override void Deploy(Deployment deployment)
    {
        List<int> voters = [];
        int[] shard = [];
        shard = deployment.AddToEach("server", (_, _) => Create());
        voters.AddRange(Enumerable.Range(2, deployment.Servers - 1).Select(site => deployment.Add($"master {site}", site, Create)));
        deployment.OpenTo(shard);

        ClusterNode Create() => new(shard, voters, deployment.Settings);
    }
}

namespace Veche.Lab.Systems;

/// <summary>The systems that there are.</summary>
internal static class Catalogue
{
    /// <summary>In the order of the comparison.</summary>
    public static IReadOnlyList<LabSystem> All { get; } =
    [
        new Raft.RaftSystem(),
        new Raft.VecheSystem(),
        new Raft.ConsulSystem(),
        new Paxos.PaxosSystem(),
        new Paxos.MultiPaxosSystem(),
        new Viewstamped.ViewstampedSystem(),
        new Zab.ZabSystem(),
        new Kafka.KafkaSystem(),
        new Mongo.MongoSystem(),
        new Postgres.PostgresSystem(),
        new Cassandra.CassandraSystem(),
        new Riak.RiakSystem(),
        new ClickHouse.ClickHouseSystem(),
        new Redis.RedisSystem(),
        new Redis.RedisClusterSystem(),
        new Ping.PingSystem(),
    ];

    /// <summary>Finds one by its name or by that of its product, such as etcd, in upper or lower case.</summary>
    /// <exception cref="LabException">There is none of this name.</exception>
    public static LabSystem Find(string name) =>
        Named(name) ?? throw new LabException($"there is no system '{name}'; there are {string.Join(", ", All.Select(static system => system.Name))}");

    internal static LabSystem? Named(string name) => All.FirstOrDefault(system => system.Name == NameOf(name.ToLowerInvariant()));

    private static string NameOf(string product) => product switch
    {
        "etcd" => "raft",
        "zab" => "zookeeper",
        "mongo" => "mongodb",
        "postgres" or "patroni" => "postgresql",
        "sentinel" or "redis-sentinel" or "valkey" or "valkey-sentinel" => "redis",
        "valkey-cluster" => "redis-cluster",
        _ => product,
    };
}

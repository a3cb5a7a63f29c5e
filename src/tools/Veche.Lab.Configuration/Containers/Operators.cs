using Veche.Lab.Configuration.Syntax;

namespace Veche.Lab.Configuration.Containers;

/// <summary>Translates an operator's resource into the containers and settings that the operator makes of it.</summary>
internal static class Operators
{
    public const string CloudNativePg = "cloudnative-pg";

    public static IEnumerable<Document> Read(string file, Fields resource, Entry kind, string name)
    {
        Fields spec = resource.Under("spec");
        string owner = resource["metadata.labels.strimzi.io/cluster"]?.Value ?? name;
        var pods = new Service(kind, name, null) { IsPod = true };
        (Service Service, IEnumerable<Entry> Settings)[] parts = (resource["apiVersion"]?.Value.Split('/')[0], kind.Value) switch
        {
            ("kafka.strimzi.io", "Kafka") => [Kafka(pods, spec)],
            ("kafka.strimzi.io", "KafkaNodePool") => [NodePool(pods, spec)],
            ("kafka.strimzi.io", "KafkaTopic") => [Topic(pods, spec)],
            ("postgresql.cnpg.io" or "postgresql.k8s.enterprisedb.io", "Cluster") => [CloudNative(pods, spec)],
            ("acid.zalan.do", "postgresql") => [Zalando(pods, spec)],
            ("mongodbcommunity.mongodb.com" or "mongodb.com", "MongoDBCommunity" or "MongoDB") => Mongo(pods, spec),
            _ => [],
        };
        return parts.Select(part => new Document(file, [.. part.Settings]) { Service = part.Service, Resource = owner });
    }

    private static (Service, IEnumerable<Entry>) Kafka(Service pods, Fields spec)
    {
        Service brokers = Counted(pods, spec["kafka.replicas"], otherwise: 0) with
        {
            Image = $"kafka:{spec["kafka.version"]?.Value}",
            HasVolume = IsPersistent(spec.Under("kafka.storage")),
            Addresses = [$"{pods.Name}-kafka-bootstrap", $"{pods.Name}-kafka-brokers"],
        };
        Entry[] keepers = spec["zookeeper.replicas"] is { } count
            ? [Named(count, "zookeeper.connect", string.Join(',', Enumerable.Repeat("zookeeper", Service.Count(count) ?? 1)))]
            : [];
        return (brokers, spec.Under("kafka.config").Settings.Concat(keepers));
    }

    private static (Service, IEnumerable<Entry>) NodePool(Service pods, Fields spec) => (
        Counted(pods, spec["replicas"]) with { HasVolume = IsPersistent(spec.Under("storage")) },
        [Named(pods.Origin, "process.roles", string.Join(',', spec.Words("roles").Select(static role => role.Value)))]);

    /// <summary>As the flags of <c>kafka-topics</c>.</summary>
    private static (Service, IEnumerable<Entry>) Topic(Service pods, Fields spec) => (
        pods with { IsJob = true },
        [
            pods.Origin with { Notation = Notation.Flag, Name = "create" },
            .. spec["replicas"] is { } replicas ? [replicas with { Carrier = "--replication-factor" }] : (Entry[])[],
            .. spec.Under("config").Settings.Select(static setting => setting with { Carrier = "--config" }),
        ]);

    private static (Service, IEnumerable<Entry>) CloudNative(Service pods, Fields spec)
    {
        Service instances = Counted(pods, spec["instances"]) with { Image = CloudNativePg, Addresses = [$"{pods.Name}-rw"] };
        Entry[] standbys = (spec["postgresql.synchronous.number"] ?? spec["maxSyncReplicas"]) switch
        {
            null or { Value: "0" } => [],
            var number when number.Name == "maxSyncReplicas" || spec["postgresql.synchronous.dataDurability"]?.Value == "preferred" =>
                [number.Unread("CloudNativePG lowers the number of synchronous standbys while some are away, which is not modelled")],
            var number => [Named(number, "synchronous_standby_names", $"{spec["postgresql.synchronous.method"]?.Value} {number.Value} (*)")],
        };
        Entry[] unread =
        [
            .. spec.Entries.Where(static entry => entry.Name is "failoverQuorum" && entry.Value != "false")
                .Select(static entry => entry.Unread("failoverQuorum is not modelled")),
        ];
        return (instances, [.. spec.Under("postgresql.parameters").Settings, .. standbys, .. unread]);
    }

    private static (Service, IEnumerable<Entry>) Zalando(Service pods, Fields spec) => (
        Counted(pods, spec["numberOfInstances"]) with { Image = "spilo", Addresses = [pods.Name] },
        [.. spec.Under("postgresql.parameters").Settings, .. spec.Under("patroni").Settings]);

    private static (Service, IEnumerable<Entry>)[] Mongo(Service pods, Fields spec)
    {
        pods = pods with { Image = $"mongo:{spec["version"]?.Value}", Addresses = [$"{pods.Name}-svc", $"{pods.Name}-0"] };
        Entry set = Named(pods.Origin, "replSet", pods.Name);
        IEnumerable<Entry> unread = spec.Items("memberConfig").SelectMany(static member => member.Entries).Concat(spec.Under("automationConfig").Entries)
            .Take(1).Select(static entry => entry.Unread("the settings of single members are not read; give the output of rs.conf()"))
            .Concat(spec.Entries.Where(static entry => entry.Path.EndsWith("additionalConnectionStringConfig.w", StringComparison.Ordinal))
                .Where(static w => w.Value != "majority")
                .Select(static w => w.Unread("w stands where it is not read; give the connection string that the operator makes")));
        return
        [
            (Counted(pods, spec["members"]), [set, .. spec.Under("additionalMongodConfig").Settings, .. unread]),
            (Counted(pods, spec["arbiters"], otherwise: 0), [set, Named(spec["arbiters"] ?? set, "MONGODB_REPLICA_SET_MODE", "arbiter")]),
        ];
    }

    private static Service Counted(Service pods, Entry? replicas, int otherwise = 1) =>
        pods with { Origin = replicas ?? pods.Origin, Replicas = Service.Count(replicas, otherwise) };

    private static bool IsPersistent(Fields storage) => !storage.Entries.Any(static entry => entry is { Name: "type", Value: "ephemeral" });

    private static Entry Named(Entry origin, string name, string value) => origin with { Name = name, Value = value };
}

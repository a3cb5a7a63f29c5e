using Veche.Lab.Configuration;

namespace Veche.Cli.Tests.Lab;

/// <summary>Compose, Kubernetes and operators are read as the containers that they start.</summary>
public sealed class ContainerTests : IDisposable
{
    private const string Strimzi = "k.yaml>apiVersion: kafka.strimzi.io/v1beta2\nkind: Kafka\nmetadata: {name: a}\nspec:\n  kafka:\n    version: 4.1.0\n"
        + "    config: {default.replication.factor: 3, min.insync.replicas: 2}\n";

    private const string OfStrimzi = "---\napiVersion: kafka.strimzi.io/v1beta2\nmetadata: {name: b, labels: {strimzi.io/cluster: a}}\nkind: ";
    private const string Pool = OfStrimzi + "KafkaNodePool\nspec: {replicas: 3, roles: [broker, controller]}\n";
    private const string Set = "s.yaml>apiVersion: apps/v1\nkind: StatefulSet\nmetadata: {name: a}\nspec:\n  replicas: 3\n";
    private const string Claimed = Set + "  volumeClaimTemplates: [{metadata: {name: data}}]\n  template:\n    spec:\n      ";
    private const string Cnpg = "c.yaml>{apiVersion: postgresql.cnpg.io/v1, kind: Cluster, metadata: {name: a}, spec: {instances: ";
    private const string Mongo = "c.yml>services:\n  a: &a {image: 'mongo:7', command: [--replSet, rs]}\n  b: *a\n  c: *a\n";

    private const string Community = "{apiVersion: mongodbcommunity.mongodb.com/v1, kind: MongoDBCommunity, spec: {members: 3, version: 7.0.2";
    private const string Application =
        "---\n{apiVersion: v1, kind: Pod, spec: {containers: [{image: shop}], volumes: [{configMap: {name: m}}]}}\n";

    private const string Map = "---\n{apiVersion: v1, kind: ConfigMap, metadata: {name: m}, data: {application.properties: spring.kafka.producer.acks=1}}";
    private const string Secret = "m.yaml>" + Community + "}}\n---\n{apiVersion: v1, kind: Secret, ";

    private readonly Configurations _files = new();

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData(Strimzi + Pool, "kafka 3 min.insync.replicas=2 replication.factor=3")]
    [InlineData(Strimzi + Pool + OfStrimzi + "KafkaTopic\nspec: {replicas: 3, config: {min.insync.replicas: 1}}", "kafka 3 replication.factor=3")]
    [InlineData(Strimzi + Pool + " | shop.yaml>" + Application + Map, "kafka 3 acks=1 min.insync.replicas=2 replication.factor=3")]
    [InlineData(Secret + "stringData: {URL: 'mongodb://a/?w=1'}}", "mongodb 3 w=1")]
    [InlineData(Secret + "data: {URL: bW9uZ29kYjovL2EvP3c9MQo=}}", "mongodb 3 w=1")]
    [InlineData(
        "c.yml>services: {a: {image: 'apache/kafka:4.1.0'}, shop: {image: shop, env_file: -a.env}} | -a.env>KAFKA_ACKS=1",
        "kafka 1 acks=1 replication.factor=1")]
    [InlineData(
        "c.yml>services: {a: {image: 'mongo:7'}, shop: {image: shop, env_file: -a.env}} | -a.env>DB_URL=mongodb://a/?w=0\nPG_URL=postgres://b/c",
        "mongodb 1 w=0")]
    [InlineData("c.yml>services: {a: {image: postgres, tmpfs: [/tmp, /run], volumes: ['data:/data']}}", "postgresql 1 ")]
    [InlineData(Strimzi + Pool + OfStrimzi + "KafkaTopic\nspec: {replicas: 2}", "kafka 2 min.insync.replicas=2 replication.factor=2")]
    [InlineData(
        "c.yml>services: {a: {image: 'apache/kafka:4.1.0'},"
            + " init: {image: kafka, command: 'kafka-configs.sh --add-config min.insync.replicas=1,unclean.leader.election.enable=true'}}",
        "kafka 1 replication.factor=1 unclean.leader.election.enable=true")]
    [InlineData(Cnpg + "1}}", "postgresql 1 ")]
    [InlineData(
        "z.yaml>{apiVersion: acid.zalan.do/v1, kind: postgresql, spec: {numberOfInstances: 2, patroni: {synchronous_mode: true}}}",
        "postgresql 2 synchronous_mode=true")]
    [InlineData(
        "m.yaml>{apiVersion: mongodbcommunity.mongodb.com/v1, kind: MongoDBCommunity, spec: {members: 2, arbiters: 1, version: 7.0.2}}",
        "mongodb 3 arbiters=1 w=implicit")]
    [InlineData(Claimed + "containers: [{name: m, image: 'mongo:4.4', args: [--replSet, rs]}]", "mongodb 3 w=1")]
    [InlineData(Claimed + "containers: [{name: m, image: 'mongo:7'}]", "mongodb 1 w=1")]
    [InlineData(Claimed + "containers: [{name: e, image: etcd, command: [sh, -c, 'exec etcd --initial-cluster ${PEERS}']}]", "raft 3 ")]
    [InlineData(
        Claimed + "containers: [{name: r, image: redis}]\n      volumes: [{configMap: {name: m}}]"
            + " | m.yaml>{apiVersion: v1, kind: ConfigMap, metadata: {name: m}, data: {redis.conf: appendonly yes}}",
        "redis 1 appendonly=true")]
    [InlineData(
        "c.yml>services: {a: {image: postgres, command: postgres -c synchronous_commit=off}, b: {image: postgres}}", "postgresql 1 synchronous_commit=off")]
    [InlineData("c.yml>services: {a: {image: redis, volumes: ['./-r.conf:/r.conf']}} | -r.conf>appendonly yes", "redis 1 appendonly=true")]
    [InlineData("c.yml>services: {a: {image: bitnami/redis}}", "redis 1 appendonly=true")]
    [InlineData(
        Mongo + "  init: {image: mongo, command: \"mongosh --eval 'rs.initiate({members: [{host: a}, {host: b}, {host: c, arbiterOnly: true}]})'\"}",
        "mongodb 3 arbiters=1 w=implicit")]
    [InlineData("c.yml>services: {a: {image: zookeeper, environment: {ZOO_SERVERS: 'server.1=a:1:2;3 server.2=b:1:2;3'}}}", "zookeeper 2 ")]
    [InlineData("c.yml>services: {a: {image: 'cassandra:5'}}", "cassandra 1 ")]
    [InlineData(
        "c.yml>services: {a: {image: 'bitnami/kafka:4.1', env_file: -k.env, deploy: {replicas: 3}}} | -k.env>KAFKA_DEFAULT_REPLICATION_FACTOR=3",
        "kafka 3 replication.factor=3")]
    [InlineData("u.xml><clickhouse><profiles><default><insert_quorum>3</insert_quorum></default></profiles></clickhouse>", "clickhouse 3 insert_quorum=3")]
    public void The_files_settle_the_servers_and_their_settings(string files, string meant)
    {
        Setup setup = _files.Read(files);
        Assert.Equal(meant, $"{setup.System.Name} {setup.Servers} {setup.Settings}");
        Assert.Empty(setup.Gaps);
        Assert.Empty(setup.Guesses);
    }

    [Theory]
    [InlineData(Set + "  template: {spec: {containers: [{image: 'mongo:7', args: [--replSet, rs]}]}}", "without a persistent volume")]
    [InlineData(Claimed + "containers: [{image: redis}]\n      volumes: [{configMap: {name: m}}]", "ConfigMap is not among the files")]
    [InlineData(Strimzi + OfStrimzi + "KafkaNodePool\nspec: {replicas: 2, roles: [broker]}", "3 replicas need as many brokers, and there are 2")]
    [InlineData(Cnpg + "3, postgresql: {synchronous: {method: any, number: 1}}}}", "this has no Patroni")]
    [InlineData("c.yml>services: {a: {image: redis, volumes: ['./r.conf:/r.conf']}}", "this file cannot be read")]
    [InlineData("c.yml>services: {a: {build: ., command: redis-server}}", "built into this image")]
    [InlineData(Mongo + "  d: {image: mongo, command: sh /s.sh, volumes: ['./-s.sh:/s.sh'], scale: 0} | -s.sh>rs.addArb(c)", "addArb stands where")]
    [InlineData(Mongo + "  shop: {build: ., environment: {DB_WRITE_CONCERN: 1}}", "writeConcern stands where")]
    [InlineData(Strimzi + Pool + Map, "acks stands where")]
    [InlineData(Strimzi + Pool + OfStrimzi + "KafkaBridge\nspec: {producer: {config: {acks: 1}}}", "acks stands where")]
    [InlineData(Cnpg + "1, bootstrap: {initdb: {postInitSQL: [ALTER SYSTEM SET fsync = off]}}}}", "fsync stands where")]
    [InlineData("m.yaml>" + Community + ", additionalConnectionStringConfig: {w: 1}}}", "w stands where")]
    [InlineData("m.yaml>" + Community + "}}\n---\n" + Community + "}}", "a second cluster")]
    [InlineData(
        "m.yaml>" + Community + "}, metadata: {name: a, namespace: a}}\n---\n" + Community + "}, metadata: {name: b, namespace: b}}", "a second cluster")]
    [InlineData("c.yml>services: {a: {image: postgres, tmpfs: /var/lib/postgresql/data, volumes: ['logs:/logs']}}", "without a persistent volume")]
    [InlineData("c.yml>services: {a: {image: postgres, volumes: [{type: tmpfs, target: /data}]}}", "without a persistent volume")]
    public void What_a_container_hides_is_named(string files, string named) =>
        Assert.Contains(_files.Read(files).Gaps, gap => gap.Text.Contains(named, StringComparison.Ordinal));

    [Theory]
    [InlineData(Mongo, "whether a member is an arbiter")]
    [InlineData("a>mongodb://localhost/shop?replicaSet=rs0", "how many members the replica set has; give --servers")]
    [InlineData("a>appendonly yes", "give --servers")]
    [InlineData("a>acks=all", "the brokers' settings")]
    [InlineData("a>broker.id=1\ndefault.replication.factor=3", "Kafka's version")]
    public void What_the_files_leave_open_is_a_guess(string files, string fact) =>
        Assert.Contains(fact, Assert.Single(_files.Read(files).Guesses).Text, StringComparison.Ordinal);
}

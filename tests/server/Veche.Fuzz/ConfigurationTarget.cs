using System.Text;
using Veche.Lab;
using Veche.Lab.Configuration;
using Veche.Lab.Configuration.Repositories;
using Veche.Lab.Configuration.Syntax;

namespace Veche.Fuzz;

/// <summary>The readers of <c>veche lab check</c>. The first byte chooses the file's name. Any text gives a set-up, or an error for the user.</summary>
internal sealed class ConfigurationTarget : IFuzzTarget
{
    private static readonly (string Name, string Text)[] Files =
    [
        ("server.properties", "broker.id=1\ndefault.replication.factor : \\\n 3\nacks=${A:-1}\nk --create --replication-factor 3 --config min.insync.replicas=2"),
        ("postgresql.conf", "synchronous_standby_names = 'ANY 1 (a, \"b\")' # two\nwal_writer_delay=1.5s"),
        ("redis.conf", "appendonly \"yes\"\nsentinel monitor m {{ host }} 6379 2"),
        ("mongo.js", "rs.initiate({members: [{host: 'a', arbiterOnly: true}, {host: 'b', slaveDelay: Long('0')}]}) // c"),
        ("uri", "mongodb://u:p@a,b/shop?w=2&readConcernLevel=majority"),
        ("clickhouse.xml", "<c><profiles><default><insert_quorum>2</insert_quorum></default></profiles><remote_servers><a><shard><replica><host>a</host>"
            + "</replica></shard></a></remote_servers></c>"),
        ("compose.yaml", "services:\n  a: &a {image: 'mongo:7', command: [--replSet, rs], ports: ['1:2'], scale: 2}\n  b: {image: bitnami/kafka, "
            + "environment: [KAFKA_CFG_NODE_ID=1]}\n  c: {image: zookeeper, environment: {ZOO_SERVERS: 'a:1:2'}}\n  d: {image: postgres, command: -c fsync=off}"),
        ("set.yaml", "apiVersion: v1\nkind: StatefulSet\nspec:\n  replicas: 3\n  template: {spec: {containers: [{image: redis, env: [{name: A, value: b}]}], "
            + "volumes: [{configMap: {name: m}}]}}\n---\n{apiVersion: v1, kind: ConfigMap, metadata: {name: m}, data: {redis.conf: appendonly yes}}"),
        ("operators.yaml", "{apiVersion: kafka.strimzi.io/v1, kind: Kafka, spec: {kafka: {replicas: 3, config: {a: 1}}, zookeeper: {replicas: 3}}}\n---\n"
            + "{apiVersion: postgresql.cnpg.io/v1, kind: Cluster, spec: {instances: 3, postgresql: {synchronous: {method: any, number: 1}}}}"),
    ];

    public IEnumerable<byte[]> Seeds() => Files.Select(static (file, index) => (byte[])[(byte)index, .. Encoding.UTF8.GetBytes(file.Text)]);

    public void Run(byte[] input)
    {
        if (input is not [var kind, .. var text])
        {
            return;
        }

        Source[] sources = [new(Files[kind % Files.Length].Name, Encoding.UTF8.GetString(text).Replace('\0', ' '))];
        try
        {
            foreach (Cluster cluster in Inventory.OfFiles(sources).DefaultIfEmpty(new Cluster(string.Empty, null, sources)))
            {
                new SetupReader(null, [], [], null).Read(cluster);
            }
        }
        catch (LabException refusal)
        {
            ArgumentException.ThrowIfNullOrWhiteSpace(refusal.Message);
        }
    }
}

using System.Text;
using Veche.Lab.Configuration;
using Veche.Lab;

namespace Veche.Cli.Tests.Lab;

/// <summary>Files are read as their own programs read them.</summary>
public sealed class ConfigurationTests : IDisposable
{
    private const string Compose = "c.yml>x-e: &e {KAFKA_NODE_ID: 1, KAFKA_MIN_INSYNC_REPLICAS: 3}\nservices:\n  a:\n    environment:\n";

    private const string Safe = "s.properties>broker.id=1\ndefault.replication.factor=3\nmin.insync.replicas=2";

    private readonly Configurations _files = new();

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData("s.properties>broker.id=1\noffsets.topic.replication.factor=3\nssl.key.password=${P}", "kafka 1 replication.factor=1")]
    [InlineData("s.properties>! note\ndefault.replication.factor : \\\n  3 | p.properties>acks=0\n\\u0061cks 1", "kafka 3 acks=1 replication.factor=3")]
    [InlineData("a.yml>spring.kafka:\n  producer:\n    properties: {'[acks]': 0}\n    acks: 1", "kafka 1 acks=0 replication.factor=1")]
    [InlineData("a>acks=${A:-${B-1}}", "kafka 1 acks=1 replication.factor=1")]
    [InlineData(".env>export SPRING_KAFKA_PRODUCER_ACKS=\"${A:-1}\"", "kafka 1 acks=1 replication.factor=1")]
    [InlineData(Compose + "      KAFKA_MIN_INSYNC_REPLICAS: 2\n      <<: *e", "kafka 1 min.insync.replicas=2 replication.factor=1")]
    [InlineData(Compose + "    - KAFKA_CFG_DEFAULT_REPLICATION_FACTOR=2", "kafka 2 replication.factor=2")]
    [InlineData("a>synchronous_standby_names 'any 2 (a, \"b-1\", c, d)' # two", "postgresql 5 synchronous_standby_names=ANY-2")]
    [InlineData("a>wal_level=replica\nWAL_WRITER_DELAY=1\ninclude_dir '.' | -b.conf>wal_writer_delay='1.5s'", "postgresql 3 wal_writer_delay=1500")]
    [InlineData("postgresql.auto.conf>synchronous_commit='off' | postgresql.conf>synchronous_commit=local", "postgresql 3 synchronous_commit=off")]
    [InlineData("a>name: @H@\nbootstrap: {dcs: {synchronous_mode: on}}\ntags: {nosync: true}", "postgresql 3 synchronous_mode=true tags.nosync=1")]
    [InlineData("patroni.yml>scope: a\nsynchronous_mode: true", "postgresql 3 ")]
    [InlineData("a>loop_wait: 10\nsynchronous_mode: true\nsynchronous_node_count: 2", "postgresql 3 synchronous_mode=true synchronous_node_count=2")]
    [InlineData("a>storage:\n  dbPath: /x", "mongodb 1 w=1")]
    [InlineData("a>mongodb+srv://u:p#w@h/shop?appName=S&W=2&readConcernLevel=majority", "mongodb 3 readConcern=majority w=2")]
    [InlineData(
        "a>{members:[{host:'a:1',arbiterOnly:true},\n\t{host:'b',slaveDelay:Long('0')},{host:'c',priority:0.5}]} // c",
        "mongodb 3 arbiters=1 members[0].priority=2 w=implicit")]
    [InlineData("a>{members: [{host: 'a'}], settings: {getLastErrorDefaults: {w: 1, wtimeout: 0}, replicaSetId: ObjectId('5d')}}", "mongodb 1 ")]
    [InlineData("a>APPENDONLY \"yes\"\nmin-slaves-to-write 1 | b>sentinel monitor m ${H} 6379 3", "redis 5 appendonly=true min-replicas-to-write=1 quorum=3")]
    [InlineData("valkey.conf>cluster-enabled yes\ncluster-node-timeout 5000", "redis-cluster 3 cluster-node-timeout=5000")]
    [InlineData("a>tickTime=2000\nforceSync=no\nserver.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2:observer", "zookeeper 2 zookeeper.forceSync=false")]
    [InlineData("a>tickTime=2000\nforceSync=false\nzookeeper.forceSync=no", "zookeeper 1 ")]
    [InlineData(
        "a>num_tokens: 16\ncommitlog_sync_period: 1s\nread_request_timeout_in_ms: 900", "cassandra 3 commitlog_sync_period=1000 read_request_timeout=900")]
    [InlineData("a>ETCD_INITIAL_CLUSTER=a=http://a,a=http://x,b=http://b\nARGS='--unsafe-no-fsync'", "raft 2 unsafe-no-fsync=true")]
    [InlineData("a>veche-autopilot-size: 5\nelection-timeout: 2s", "veche 5 election-timeout=2000")]
    [InlineData("a>mp.messaging.outgoing.orders.connector=smallrye-kafka", "kafka 1 acks=1 replication.factor=1")]
    [InlineData("a>mp.messaging.outgoing.orders.topic=a\nmp.messaging.connector.smallrye-kafka.acks=all", "kafka 1 replication.factor=1")]
    [InlineData("a>SPRING_CLOUD_STREAM_KAFKA_BINDER_BROKERS=a", "kafka 1 acks=1 replication.factor=1")]
    [InlineData("a>spring.cloud.stream.kafka.binder.required-acks: all", "kafka 1 replication.factor=1")]
    [InlineData("a>KAFKA_BROKER_ID=1\nKAFKA_CREATE_TOPICS=a:3:1,b:1:1:compact", "kafka 1 replication.factor=1")]
    [InlineData("appsettings.json>{\"Kafka\": {\"BootstrapServers\": \"a\", \"Acks\": \"Leader\"}}", "kafka 1 acks=1 replication.factor=1")]
    [InlineData(Safe + " | t.sh>kafka-topics.sh --create --replication-factor 3 --config min.insync.replicas=1", "kafka 3 replication.factor=3")]
    [InlineData(Safe + " | t.sh>k --create --replication-factor 3\nk --create --replication-factor 1", "kafka 1 min.insync.replicas=2 replication.factor=1")]
    [InlineData("a.env>DB_URL=postgresql://a/b\nPG_OPTIONS=-c synchronous_commit=off", "postgresql 3 synchronous_commit=off")]
    [InlineData("redis1.conf>port 1\nappendonly no | redis2.conf>replicaof a 1 | s1>sentinel monitor m a 1 2 | s2>sentinel monitor m a 1 2", "redis 2 ")]
    [InlineData("a.sql>INSERT INTO t SETTINGS insert_quorum=3, insert_quorum_timeout=60000", "clickhouse 3 insert_quorum=3 insert_quorum_timeout=60000")]
    public void A_configuration_means_the_same_however_it_is_saved(string files, string meant)
    {
        foreach ((Encoding encoding, string end) in ((Encoding, string)[])[(Encoding.Latin1, "\n"), (Encoding.UTF8, "\r"), (Encoding.Unicode, "\r\n")])
        {
            Setup setup = Read(files.Replace(">", ">#é\n", StringComparison.Ordinal).ReplaceLineEndings(end), encoding);
            Assert.Equal(meant, $"{setup.System.Name} {setup.Servers} {setup.Settings}");
            Assert.Empty(setup.Gaps);
        }
    }

    [Theory]
    [InlineData("a>acks=${A-all} | .env>A=1\nKAFKA_MIN_INSYNC_REPLICAS=1", "depends on A, which .env sets")]
    [InlineData("a>\nacks=${ACKS}", "a:2: acks depends on the variable ACKS")]
    [InlineData("a>acks=1 | b>acks=all", "acks differs in")]
    [InlineData("a>broker.id=1\nmin.insync.replicas=2 | b>broker.id=2", "min.insync.replicas differs in")]
    [InlineData("a>broker.id=1\nreplication.factor=3", "a broker ignores replication.factor")]
    [InlineData("a>spring.kafka.producer.acks: 1\n---\nspring.kafka.producer.acks: all", "acks differs in")]
    [InlineData("redis.conf>include local.conf", "include local.conf cannot be read")]
    [InlineData("redis.conf>{{ extra }}", "a template fills this line (extra)")]
    [InlineData("postgresql.conf>fsync = off", "fsync is modelled only as on")]
    [InlineData("a>mongodb://a,b/?w=twoSites", "w has a value that is not modelled")]
    [InlineData("a>{members: [{host: 'a', secondaryDelaySecs: {low: 60, high: 0}}]}", "secondaryDelaySecs is modelled only as 0")]
    [InlineData("kafka.yml>config: {min.insync.replicas: 2}", "in a section where the program does not read it")]
    [InlineData("a>acks=1 | b>hello", "shows that it configures this system")]
    [InlineData("a>spring.kafka.producer.acks=all\nspring.config.import=more.yml", "spring.config.import is not read")]
    [InlineData("a>mongodb://a,b/?readConcern=linearizable", "no standard option")]
    [InlineData("a>mongodb://a,b/?safe=false", "safe is modelled only as true")]
    [InlineData("a>mongodb://a,b/?readConcernLevel=linearizable | b>mongodb://a,b/", "readConcern differs in")]
    [InlineData("patroni1.yml>name: a\npostgresql.parameters: {synchronous_standby_names: '*'} | patroni2.yml>name: b\nrestapi: {listen: b}", "differs in")]
    [InlineData("patroni.yml>watchdog: {safety_margin: -1}", "watchdog.safety_margin")]
    [InlineData("redis.conf>rename-command CONFIG x", "that Sentinel needs")]
    [InlineData("etcd.yml>name: a | b>ETCD_INITIAL_CLUSTER=a=x,b=y,c=z", "etcd ignores flags and variables")]
    [InlineData("c.yml>services: {m: {image: mongo, command: --nojournal}, a: {environment: ['U=mongodb://m,n/']}}", "nojournal is modelled only as false")]
    [InlineData("mongod.conf>", "shows that it configures this system")]
    [InlineData("mongodb-values.yaml>architecture: standalone", "values.yaml | veche lab check -")]
    [InlineData(Safe + " | t.tf>acks = all\nreplication_factor = 1", "t.tf:2: replication.factor stands where it is not read")]
    [InlineData(Safe + "\noffsets.topic.replication.factor=1", "can stop consumer groups")]
    [InlineData(Safe + "\nzookeeper.connect=a", "fewer than three controllers")]
    [InlineData("a.env>DB_URL=postgresql://a/b\nINIT_SQL=ALTER ROLE a SET synchronous_commit TO off", "synchronous_commit stands where")]
    [InlineData("patroni.yml>password:\n  $swordfish", "a template fills this line; check")]
    [InlineData("a>KAFKA_BROKER_ID=1\nKAFKA_CREATE_TOPICS=a:3:1,b:1:2", "its own numbers of replicas")]
    [InlineData("a>default.replication.factor={replicas}", "depends on the variable replicas")]
    public void What_matters_and_is_not_known_is_named(string files, string named) =>
        Assert.Contains(named, Assert.Single(Read(files).Gaps).Text, StringComparison.Ordinal);

    [Theory]
    [InlineData("a>broker.id=1\nmin.insync.replica=2", "a:2: min.insync.replica is not used; did you mean min.insync.replicas?")]
    [InlineData("a>broker.id=1\ndefault_replication_factor=3", "did you mean default.replication.factor?")]
    [InlineData("c.yml>services: {a: {image: bitnami/kafka, environment: {KAFKA_MIN_INSYNC_REPLICAS: 2}}}", "this image ignores KAFKA_MIN")]
    [InlineData("c.yml>services: {a: {image: apache/kafka, environment: {KAFKA_CFG_MIN_INSYNC_REPLICAS: 2}}}", "this image ignores KAFKA_CFG")]
    [InlineData("a>spring.kafka.producer.ack=1", "did you mean acks?")]
    [InlineData("a>bootstrap: {dcs: {synchronus-mode: on}}", "did you mean synchronous_mode?")]
    [InlineData("redis.conf>append-only yes", "did you mean appendonly?")]
    [InlineData("zoo.cfg>forcesync=no", "did you mean forceSync?")]
    [InlineData("a>bootstrap.servers=a\nmin.insync.replicas=2", "a client ignores min.insync.replicas")]
    [InlineData("a>spring.kafka.producer.properties.min.insync.replicas=2", "a client ignores")]
    public void A_setting_that_does_not_do_what_it_seems_to_is_named(string files, string named)
    {
        Setup setup = Read(files);
        Assert.Contains(named, Assert.Single(setup.Notes), StringComparison.Ordinal);
        Assert.Empty(setup.Used);
    }

    [Theory]
    [InlineData("a>password=swordfish", "name it before the files")]
    [InlineData("a>acks=1 | b>appendonly yes", "kafka and redis")]
    [InlineData("a>acks=all # swordfish", "a comment needs a line of its own")]
    [InlineData("redis.conf>requirepass \"swordfish", "redis.conf:1: write a directive")]
    [InlineData("redis.conf>include redis.conf", "at most 64 files")]
    [InlineData("patroni.yml>password: *swordfish", "an alias has no anchor")]
    [InlineData("patroni.yml>a: [swordfish", "not valid YAML")]
    [InlineData("a.yml>[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[1]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]", "32 levels")]
    [InlineData("a>mongodb://u:a?swordfish@h/", "percent-encode")]
    [InlineData("a>redis://:swordfish@h", "begins with mongodb://")]
    [InlineData("a.js>rs.initiate({members: [{host: 'a'}]})\nrs.addArb('b')", "the output of rs.conf()")]
    [InlineData("a>abc\0\0", "is not text")]
    [InlineData("c.yml>services: {e: {command: etcd --initial-cluster a=x}, p: {environment: [PATRONI_NAME=a]}}", "postgresql and etcd")]
    [InlineData("values.yaml>password: swordfish", "helm template CHART -f")]
    [InlineData("a.yaml>{apiVersion: v1, kind: Secret, data: {a: swordfish}}", "no resource runs a system")]
    [InlineData("clickhouse.xml><!DOCTYPE a [<!ENTITY b 'swordfish'>]><a/>", "not valid XML")]
    [InlineData("a>mongodb://u:a?swordfish=b@h,i,j/", "percent-encode")]
    public void Bad_input_is_refused_without_its_values(string files, string said)
    {
        string message = Assert.Throws<LabException>(() => Read(files)).Message;
        Assert.Contains(said, message, StringComparison.Ordinal);
        Assert.DoesNotContain("swordfish", message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("valkey", "appendonly yes", "5 appendonly=true")]
    [InlineData("redis", "sentinel down-after-milliseconds shop 5000", "5 down-after-milliseconds=5000")]
    [InlineData("redis", "requirepass swordfish", "5 ")]
    [InlineData("mongodb", "mongodb://a,b,c/shop?authSource=admin&w=1", "5 w=1")]
    [InlineData("kafka", "spring.kafka.producer.acks=1", "5 acks=1")]
    [InlineData("redis", "WAIT 1 1000", "5 WAIT=1")]
    [InlineData("kafka", "replication.factor=3", "3 replication.factor=3")]
    [InlineData("postgres", "synchronous_standby_names = '2 (*)'", "5 synchronous_standby_names=*-2")]
    public void Set_takes_the_syntax_of_the_files(string system, string text, string meant)
    {
        Setup setup = new SetupReader(system, [], [text], 5).Read();
        Assert.Equal(meant, $"{setup.Servers} {setup.Settings}");
    }

    [Theory]
    [InlineData(Compose + "    - KAFKA_CFG_BROKER_ID=1", "replication.factor", "3", "KAFKA_CFG_DEFAULT_REPLICATION_FACTOR=3")]
    [InlineData("a>spring.kafka.producer.acks=1", "acks", "all", "spring.kafka.producer.acks=all")]
    [InlineData("a>synchronous_commit=off", "synchronous_commit", "on", "synchronous_commit = on")]
    [InlineData("a>wal_level=replica", "synchronous_standby_names", "ANY-1", "synchronous_standby_names = 'ANY 1 (*)'")]
    [InlineData("a>appendonly no", "appendonly", "true", "appendonly yes")]
    [InlineData("a>spring.cloud.stream.kafka.binder: {brokers: a}", "acks", "all", "spring.cloud.stream.kafka.binder.required-acks: all")]
    public void A_cure_is_spelled_as_the_file_is(string files, string name, string value, string line) =>
        Assert.Equal(line, Read(files).Spell(name, value).Text);

    [Theory]
    [InlineData("default.replication.factor")]
    [InlineData("KAFKA_DEFAULT_REPLICATION_FACTOR")]
    public void A_setting_is_cited_by_its_name_in_the_file(string name) => Assert.Equal(name, Assert.Single(Read($"a>{name}=3").Used).WrittenAs);

    private Setup Read(string files, Encoding? encoding = null) => _files.Read(files, encoding);
}

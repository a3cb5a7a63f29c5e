using Veche.Lab.Incidents;
using Veche.Lab.Scripts;
using Veche.Lab.Settings;
using Veche.Lab.Systems;

namespace Veche.Lab.Tests;

/// <summary>Official spellings are taken, settings that affect one another are modelled, and bad input is refused in words.</summary>
public sealed class InputTests
{
    public static TheoryData<string> Systems => [.. Catalogue.All.Select(static system => system.Name)];

    [Theory]
    [InlineData("redis", "appendonly", "yes", "appendonly=true")]
    [InlineData("redis", "min-slaves-to-write", "1", "min-replicas-to-write=1")]
    [InlineData("zookeeper", "zookeeper.forceSync", "no", "zookeeper.forceSync=false")]
    [InlineData("zookeeper", "forceSync", "no", "zookeeper.forceSync=false")]
    [InlineData("clickhouse", "insert_quorum_parallel", "0", "insert_quorum_parallel=false")]
    [InlineData("clickhouse", "insert_quorum", "'auto'", "insert_quorum=auto")]
    [InlineData("kafka", "acks", "-1", "")]
    [InlineData("kafka", "flush.messages", "1000", "log.flush.interval.messages=1000")]
    [InlineData("postgresql", "synchronous_mode", "on", "synchronous_mode=true")]
    [InlineData("postgresql", "synchronous_commit", "false", "synchronous_commit=off")]
    [InlineData("postgresql", "wal_writer_delay", "1s", "wal_writer_delay=1000")]
    [InlineData("postgresql", "synchronous_standby_names", "ANY 1 (s1, s2)", "synchronous_standby_names=ANY-1")]
    [InlineData("postgresql", "synchronous_standby_names", "s1", "synchronous_standby_names=FIRST-1")]
    [InlineData("postgresql", "synchronous_standby_names", "s1, s2", "synchronous_standby_names=*")]
    [InlineData("postgresql", "synchronous_standby_names", "''", "")]
    [InlineData("cassandra", "write.consistency", "local_quorum", "write.consistency=LOCAL_QUORUM")]
    [InlineData("cassandra", "commitlog_sync_period_in_ms", "50", "commitlog_sync_period=50")]
    [InlineData("cassandra", "write_request_timeout", "2000ms", "")]
    [InlineData("mongodb", "readConcernLevel", "majority", "readConcern=majority")]
    [InlineData("raft", "--consistency", "serializable", "consistency=s")]
    public void Official_spellings_are_taken(string system, string name, string value, string given) =>
        Assert.Equal(given, Catalogue.Find(system).With([new(name, value)]).ToString());

    [Theory]
    [InlineData("Kafka", "acks=all\r\nmin.insync.replicas=2 # two\nreplication.factor=3\n", "min.insync.replicas=2 replication.factor=3", 0)]
    [InlineData("kafka", "acks=all, min.insync=2, idempotence=true", "enable.idempotence=true min.insync.replicas=2", 1)]
    [InlineData("kafka", "isolation.level=read_committed batch.size=16KB", "batch.size=16KB isolation.level=read_committed", 2)]
    [InlineData("MongoDB", "writeConcern: { w: \"majority\", j: true, wtimeout: 5000 }", "j=true wtimeout=5000", 0)]
    [InlineData("mongodb", "writeConcern={\"w\":1}, readConcern:\"majority\"", "readConcern=majority w=1", 0)]
    [InlineData("mongodb", "votes: 1, oplogSizeMB: 990, members[2]: { votes: 0 }", "members[2].votes=0 oplogSizeMB=990 votes=1", 2)]
    [InlineData("postgres", "synchronous_standby_names = 'ANY 1 (a, b)'\ndata_checksums = on", "data_checksums=true synchronous_standby_names=ANY-1", 1)]
    [InlineData("postgresql", "synchronous_commit=on, synchronous_standby_names='ANY 1 (...)'", "synchronous_standby_names=ANY-1", 0)]
    [InlineData("postgresql", "synchronous_standby_names=\nwal_keep_size=1GB", "wal_keep_size=1GB", 1)]
    [InlineData("postgresql", "SET statement_timeout = '60s';", "statement_timeout=60s", 1)]
    [InlineData("postgres", "ALTER SYSTEM SET wal_level=replica; alter system set synchronous_commit to 'off';", "synchronous_commit=off wal_level=replica", 1)]
    [InlineData("patroni", "maximum_lag_on_failover: 1048576", "maximum_lag_on_failover=1048576", 1)]
    [InlineData("kafka", "max.in.flight.requests.per.connection=5", "max.in.flight.requests.per.connection=5", 1)]
    [InlineData("kafka", "acks=all + min.insync=2", "min.insync.replicas=2", 0)]
    [InlineData("mongodb", "mongodb://a:27017,b/shop?replicaSet=rs0&w=1&retryWrites=true", "replicaSet=rs0 retryWrites=true w=1", 2)]
    [InlineData("mongodb", "{ writeConcern: { w: 1, wtimeout: 5000 } }", "w=1 wtimeout=5000", 0)]
    [InlineData("clickhouse", "SETTINGS insert_quorum=3, insert_quorum_timeout=60000", "insert_quorum=3 insert_quorum_timeout=60000", 0)]
    [InlineData("cassandra", "CL=QUORUM", "read.consistency=QUORUM write.consistency=QUORUM", 0)]
    [InlineData("etcd", "--pre-vote=false", "pre-vote=false", 0)]
    [InlineData("veche", "veche-write-concern = zones:2", "veche-write-concern=zones:2", 0)]
    public void A_configuration_is_taken_as_it_is_written(string system, string text, string given, int notes)
    {
        SettingValues settings = Catalogue.Find(system).With(SettingText.Read(text));
        Assert.Equal((given, notes), (settings.ToString(), settings.Inert.Count()));
    }

    [Theory]
    [InlineData("")]
    [InlineData("w=1\nj")]
    [InlineData("writeConcern: { w: 1")]
    [InlineData("writeConcern: { x: 1 }")]
    [InlineData("mongodb://a/shop")]
    [InlineData("mongodb://a/?w=1&x=2")]
    [InlineData("oplogSizeMB=large")]
    [InlineData("journaling=perhaps")]
    public void No_part_of_a_configuration_is_dropped_in_silence(string text) =>
        Assert.Throws<LabException>(() => Catalogue.Find("mongodb").With(SettingText.Read(text)));

    [Theory]
    [InlineData("At 10 s Kill Leader", "at 10s kill leader")]
    [InlineData("at 1h kill 1, 2", "at 60m kill 1,2")]
    [InlineData("after 2 min kill server 1, server 2", "after 120s kill 1,2")]
    [InlineData("then slow-link broker 1 broker 2 by 5 ms", "slow-link broker1 broker2 by 5ms")]
    [InlineData("at 1s kill 1\rafter 1s heal\r", "at 1s kill 1\nafter 1s heal")]
    public void A_script_may_be_written_as_people_write(string text, string plain) =>
        Assert.Equal(Scripted.Experiment("kafka", "", plain).Script.Steps, Scripted.Experiment("kafka", "", text).Script.Steps);

    [Theory]
    [InlineData("kafka", "", "heal / at 10s write x 1 with ack=all", "mine, line 2: there is no setting 'ack'")]
    [InlineData("kafka", "", "at 10s write x 1 with acks=7", "mine, line 1: acks is 0, 1, all, not '7'")]
    [InlineData("kafka", "", "at 100000m heal", "'100000m' is too long")]
    [InlineData("kafka", "", "at 99999999999999999999999999999999999s heal", "is too long")]
    [InlineData("kafka", "", "after 20h heal / after 20h heal", "line 2: the script is too long")]
    [InlineData("kafka", "", "after -1s heal", "'-1s' is negative")]
    [InlineData("kafka", "", "kill 1,", "'1,' names no server")]
    [InlineData("raft", "heartbeat-interval=500", "heal", "at least five times")]
    [InlineData("veche", "veche-leader-stall-ms=500", "heal", "0 or at least election-timeout")]
    [InlineData("kafka", "replication.factor=2", "heal", "needs 2 servers, not 3")]
    [InlineData("mongodb", "arbiters=3", "heal", "needs a member that is no arbiter")]
    public void Bad_input_is_refused_in_words(string system, string settings, string script, string message) =>
        Assert.Contains(message, Assert.Throws<LabException>(() => Scripted.Run(system, settings, script)).Message, StringComparison.Ordinal);

    [Fact]
    public void A_script_with_too_many_requests_is_refused_at_once() => Assert.Contains(
        "line 10001: a script has at most 10000 requests",
        Assert.Throws<LabException>(static () => Scripted.Experiment("raft", "", string.Concat(Enumerable.Repeat("write x 1\n", 10_001)))).Message,
        StringComparison.Ordinal);

    [Theory]
    [MemberData(nameof(Systems))]
    public void Every_system_takes_odd_requests_and_answers_in_the_end(string system)
    {
        ExperimentResult run = Scripted.Run(
            system,
            "",
            "clients none / at 10s write a/b 1 / then write a/b 2 / after 1s change a/b from nothing to 3 / then read y / after 1s kill all / then start all"
            + " / after 5s kill 2 / then start 2");
        Assert.Equal(4, run.Answers.Count);

        // Viewstamped Replication keeps nothing on disk.
        Assert.Equal(system != "vr", run.IsAnswered);
    }

    [Theory]
    [MemberData(nameof(Systems))]
    public void Every_system_works_with_one_server(string system) =>
        Assert.Equal("done, 1", Scripted.Run(system, "", "clients none / at 10s write x 1 / after 1s read x", servers: 1).Told());

    [Fact]
    public void A_storm_names_only_servers_that_are_there() => Assert.All(
        FaultCatalogue.Find("storm", 1, Catalogue.Find("raft"), 1, 1).Steps.Select(static step => step.What).OfType<Step.PowerOff>(),
        static step => Assert.Contains(step.Whom.Text, (string[])["1", "leader"]));

    [Theory]
    [InlineData("redis", "appendfsync=always", "no effect without appendonly")]
    [InlineData("postgresql", "synchronous_mode_strict=on", "no effect without synchronous_mode")]
    [InlineData("postgresql", "ttl=20", "it uses ttl=20 loop_wait=1 retry_timeout=9")]
    [InlineData("postgresql", "synchronous_commit=remote_apply", "the same as local")]
    [InlineData("clickhouse", "insert_quorum=2 select_sequential_consistency=1", "no effect while insert_quorum_parallel is on")]
    [InlineData("kafka", "acks=1 min.insync.replicas=2", "protects only writes with acks=all")]
    [InlineData("mongodb", "arbiters=1", "own default here is w: 1")]
    public void A_setting_that_changes_or_disables_another_is_named(string system, string settings, string note) =>
        Assert.Contains(note, Assert.Single(Catalogue.Find(system).Interactions(Scripted.Settings(system, settings), 3)).Note, StringComparison.Ordinal);

    [Theory]
    [InlineData("redis", "min-replicas-to-write=1", "cut 1 from others / after 15s write x 1", "refused")]
    [InlineData("redis", "min-replicas-to-write=1 min-replicas-max-lag=0", "cut 1 from others / after 15s write x 1", "done")]
    [InlineData("kafka", "min.insync.replicas=5", "write x 1", "done")]
    [InlineData("kafka", "acks=0", "power-off 1 / then write x 1", "done")]
    [InlineData("clickhouse", "insert_quorum=auto", "cut 1 from 2,3 / then write x 1", "unknown")]
    [InlineData("clickhouse", "insert_quorum=4", "write x 1", "refused")]
    [InlineData("clickhouse", "insert_quorum=2 select_sequential_consistency=1", "cut 3 from 1,2 / then write x 1 / after 1s read x through 3", "done, not there")]
    [InlineData(
        "clickhouse", "insert_quorum=2 select_sequential_consistency=1 insert_quorum_parallel=0", "cut 3 from 1,2 / then write x 1 / after 1s read x through 3", "done, refused")]
    [InlineData("postgresql", "synchronous_mode=quorum", "pause follower / then write x 1 / after 1s resume it / then pause follower2 / then write y 1", "done, done")]
    [InlineData("postgresql", "synchronous_mode=quorum", "pause followers / then write x 1 / after 2s lose-disk leader", "unknown")]
    [InlineData("mongodb", "wtimeout=500", "pause 2,3 / write x 1 / write y 1 with wtimeout=0 / after 2s resume 2,3 / after 1s read x", "unknown, done, 1")]
    [InlineData("mongodb", "members[2].votes=0", "kill 2 / write x 1 / after 30s write y 1", "unknown, refused")]
    [InlineData("mongodb", "members[1].votes=0 members[2].votes=0", "kill 2,3 / after 30s write x 1", "done")]
    [InlineData("mongodb", "w=4", "write x 1", "unknown")]
    [InlineData("cassandra", "read.consistency=QUORUM speculative_retry=NONE", "power-off 1,3 / then read x through 2", "unknown")]
    public void Settings_have_their_official_effect(string system, string settings, string steps, string told) =>
        Assert.Equal(told, Scripted.Run(system, settings, $"clients none / at 10s {steps}").Told());
}

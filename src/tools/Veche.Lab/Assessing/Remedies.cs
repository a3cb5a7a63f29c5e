using System.Globalization;
using Veche.Lab.Comparing;

namespace Veche.Lab.Assessing;

/// <summary>The changes from which a cure is put together.</summary>
internal static class Remedies
{
    private const int RedundantServers = 3;

    /// <summary>The set-up with each combination of its system's remedies, the fewest changes first.</summary>
    public static IEnumerable<ComparedSystem> Candidates(ComparedSystem setup, string[] unavailable)
    {
        // Patroni's quorum is in its coordination service, so two servers can fail over.
        int servers = setup is { System.Name: "postgresql", Topology.Servers: 2 } ? 2 : Math.Max(setup.Topology.Servers, RedundantServers);
        setup = setup with { Topology = setup.Topology with { Servers = servers } };
        List<(ComparedSystem Setup, int Changes)> all =
            [(setup.System.ServersFor(setup.Settings) is null ? setup : With(setup, "replication.factor", Text(servers)), 0)];
        foreach ((string name, string value) in Of(setup.System.Name, servers).Where(remedy => !unavailable.Contains(remedy.Name)))
        {
            all.AddRange([.. all.Select(known => (With(known.Setup, name, value), known.Changes + 1))]);
        }

        return all.OrderBy(static known => known.Changes).Select(static known => known.Setup).Where(IsAdvisable).DistinctBy(static known => known.Label);
    }

    /// <summary>Whether a remedy would give this setting another value.</summary>
    public static bool Changes(string system, string name, string value) =>
        Of(system, RedundantServers).Any(remedy => remedy.Name == name && remedy.Value != value);

    /// <summary>With a minimum of one, <c>acks=all</c> can mean one copy. The ranking misses that where the same row also loses writes for a rarer cause.</summary>
    private static bool IsAdvisable(ComparedSystem setup) => setup.System.Name != "kafka" || setup.Label != With(setup, "min.insync.replicas", "1").Label;

    private static (string Name, string Value)[] Of(string system, int servers) => system switch
    {
        "kafka" =>
        [
            ("acks", "all"), ("min.insync.replicas", "2"), ("unclean.leader.election.enable", "false"), ("eligible.leader.replicas.version", "1"),
            ("log.flush.interval.messages", "1"),
        ],
        "mongodb" => [("w", "majority"), ("writeConcernMajorityJournalDefault", "true"), ("arbiters", "0")],
        "postgresql" =>
            [("synchronous_commit", "on"), ("synchronous_mode", "true"), ("synchronous_mode_strict", "true"), ("synchronous_standby_names", "ANY-1")],
        "clickhouse" => [("insert_quorum", "auto"), ("fsync_after_insert", "true")],
        "redis" or "redis-cluster" => [("appendonly", "true"), ("WAIT", Text(servers / 2)), ("appendfsync", "always")],
        "zookeeper" => [("zookeeper.forceSync", "true"), ("zookeeper.db.autocreate", "false")],
        "cassandra" => [("write.consistency", "QUORUM"), ("commitlog_sync", "batch")],
        "raft" => [("unsafe-no-fsync", "false")],
        "veche" => [("veche-write-concern", "majority")],
        _ => [],
    };

    private static ComparedSystem With(ComparedSystem setup, string name, string value) => setup with { Settings = setup.Settings.With(name, value) };

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}

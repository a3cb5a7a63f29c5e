namespace Veche.Lab.Incidents;

/// <summary>The incidents that there are.</summary>
internal static class IncidentCatalogue
{
    /// <summary>A link that fails and works by turns, as that of a half-failed switch does.</summary>
    private static readonly string Flapping = "at 10s cut follower from leader\n"
        + string.Concat(Enumerable.Repeat("after 3s heal\nafter 1s cut follower from leader\n", 12))
        + "after 3s heal\n";

    /// <summary>All of them.</summary>
    public static IReadOnlyList<Incident> All { get; } =
    [
        new Incident
        {
            Name = "github-2012-load",
            Title = "GitHub, 10 September 2012: a slow primary was taken for a dead one",
            What = "A migration slowed the MySQL master, health checks failed, and a replica with cold caches was promoted; it was slower still, and the cluster failed back.",
            LeftOut = "the load and the caches: the primary stands still for a few seconds instead",
            Bad = IncidentSide.Of("three lost pings promote another", "ping", ("stonith-enabled", "false"), ("no-quorum-policy", "ignore")),
            Good = IncidentSide.Of("an operator decides", "ping", ("stonith-enabled", "false"), ("ping.lost", "100")),
            Script = "at 10s pause 1\nthen pause manager1\nafter 5s resume 1\nthen resume manager1\nafter 20s heal",
            Sign = "acknowledged writes are lost, because two databases accept them",
            Happened = static run => run.Findings.Lost.Count > 0,
        },
        new Incident
        {
            Name = "github-2012-split",
            Title = "GitHub, 11 September 2012: a part of the cluster took itself for all of it",
            What = "The cluster manager's view split, and a machine with old data elected itself alone. Rows got identifiers that had been given before.",
            LeftOut = "Redis, which disagreed with MySQL for some minutes",
            Bad = IncidentSide.Of("pings alone decide", "ping", ("stonith-enabled", "false"), ("no-quorum-policy", "ignore")),
            Good = IncidentSide.Of("a majority of the configured members decides", "raft"),
            Script = "at 10s cut leader from others\nafter 60s heal",
            Sign = "acknowledged writes are lost",
            Happened = static run => run.Findings.Lost.Count > 0,
        },
        new Incident
        {
            Name = "github-2012-stonith",
            Title = "GitHub, December 2012: both machines of a pair shot each other",
            What = "A network fault of 90 s made file servers lose sight of each other. Each took the power from the other.",
            LeftOut = "the file system and its replication",
            Bad = IncidentSide.Of("two machines, and either may shoot", "ping", ("no-quorum-policy", "ignore")) with { Servers = 2 },
            Good = IncidentSide.Of("three machines, and only a majority may shoot", "ping"),
            Script = "at 10s cut 1 from others\nafter 60s heal",
            Sign = "no server accepts writes for half a minute or longer",
            Happened = static run => run.Service.LongestPauseMs > 30_000,
        },
        new Incident
        {
            Name = "github-2018",
            Title = "GitHub, October 2018: a replica on the other coast was promoted",
            What = "For 43 s there was no link between the coasts. A master was promoted on the other one, and each had writes that the other lacked.",
            LeftOut = "the repair by hand, which took a day",
            Bad = IncidentSide.Of("an asynchronous replica is promoted", "redis", ("down-after-milliseconds", "5000")),
            Good = IncidentSide.Of("a majority must have a write", "mongodb", ("settings.electionTimeoutMillis", "5000")),
            Script = "at 10s cut leader from others\nafter 43s heal",
            Sign = "acknowledged writes are lost",
            Happened = static run => run.Findings.Lost.Count > 0,
        },
        new Incident
        {
            Name = "cloudflare-2020-told",
            Title = "Cloudflare, 2 November 2020, as it is told: one link between two etcd servers was cut",
            What = "Server 1 no longer heard the leader 3, and both heard 2. Server 1 campaigned again and again.",
            LeftOut = "the databases that relied on etcd and rebuilt their replicas",
            Bad = IncidentSide.Of("without pre-vote and check-quorum, as in Raft's paper", "raft", ("pre-vote", "false"), ("check-quorum", "false")),
            Good = IncidentSide.Of("with both", "raft"),
            Script = "at 10s cut follower from leader\nafter 50s heal",
            Sign = "the leader changes again and again",
            Happened = static run => run.Leaders > 5,
        },
        new Incident
        {
            Name = "cloudflare-2020",
            Title = "Cloudflare, 2 November 2020, as etcd was set: the link worked now and then",
            What = "etcd always checks its quorum, and with that a clean cut does no harm. A link that fails and works by turns does, while pre-vote is off, as it was by default then.",
            LeftOut = "the databases that relied on etcd and rebuilt their replicas",
            Bad = IncidentSide.Of("without pre-vote", "raft", ("pre-vote", "false")),
            Good = IncidentSide.Of("with pre-vote, the default since 3.5", "raft"),
            Script = Flapping,
            Sign = "the leader changes again and again",
            Happened = static run => run.Leaders > 5,
        },
        new Incident
        {
            Name = "mongodb-w1",
            Title = "MongoDB: a primary that was cut off took writes, and rolled them back",
            What = "Documented by users since 2013. It needs no loss of power: the entries are on a disk that no longer leads.",
            Bad = IncidentSide.Of("w: 1", "mongodb", ("w", "1")),
            Good = IncidentSide.Of("w: majority", "mongodb"),
            Script = "at 10s cut leader from others\nafter 30s heal",
            Sign = "acknowledged writes are lost",
            Happened = static run => run.Findings.Lost.Count > 0,
        },
        new Incident
        {
            Name = "kafka-unclean",
            Title = "Kafka: a replica that was not in sync was elected",
            What = "The default until 0.11, documented by Jepsen in 2013. The old leader's copy is destroyed too when it comes back and follows.",
            Bad = IncidentSide.Of("unclean.leader.election.enable=true", "kafka", ("unclean.leader.election.enable", "true")),
            Good = IncidentSide.Of("false, the default", "kafka"),
            Script = "at 10s cut leader from followers\nafter 40s kill leader\nafter 1s heal\nafter 20s start it",
            Sign = "acknowledged writes are lost",
            Happened = static run => run.Findings.Lost.Count > 0,
        },
        new Incident
        {
            Name = "kafka-last-standing",
            Title = "Kafka: the last replica in sync lost power, and led again with less",
            What = "It needs no dangerous setting: nothing is synced by default, and until 4.0 a broker that restarted stayed the only one in sync.",
            Bad = IncidentSide.Of(
                "min.insync.replicas=2, without eligible leader replicas", "kafka", ("min.insync.replicas", "2"), ("eligible.leader.replicas.version", "0")),
            Good = IncidentSide.Of("with them, the default since 4.1", "kafka", ("min.insync.replicas", "2")),
            Script = "at 10s pause 3\nafter 15s pause 2\nafter 12s power-off 1\nafter 1s start 1\nafter 15s resume 2,3\nafter 5s heal",
            Sign = "acknowledged writes are lost",
            Happened = static run => run.Findings.Lost.Count > 0,
        },
        new Incident
        {
            Name = "patroni-dcs-down",
            Title = "Patroni: without its coordination service every database was read-only",
            What = "A primary that cannot renew its key does not know whether it was replaced. All servers were healthy.",
            Bad = IncidentSide.Of("failsafe_mode=false, the default", "postgresql"),
            Good = IncidentSide.Of("failsafe_mode=true", "postgresql", ("failsafe_mode", "true")),
            Script = "at 15s kill dcs\nafter 60s start dcs",
            Sign = "no server accepts writes for half a minute or longer",
            Happened = static run => run.Service.LongestPauseMs > 30_000,
        },
    ];

    /// <summary>Finds one.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="among">Where to look.</param>
    /// <exception cref="LabException">There is none of this name.</exception>
    public static Incident Find(string name, IReadOnlyList<Incident> among) =>
        among.FirstOrDefault(incident => incident.Name == name)
        ?? throw new LabException($"there is no '{name}'; there are {string.Join(", ", among.Select(static incident => incident.Name))}");
}

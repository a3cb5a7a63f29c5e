using static Veche.Lab.Incidents.Lessons.LessonCatalogue;

namespace Veche.Lab.Incidents.Lessons;

/// <summary>What Redis promises and what not.</summary>
internal static class RedisLessons
{
    public static IReadOnlyList<Incident> All { get; } =
    [
        new Incident
        {
            Name = "redis-wait",
            Title = "Redis: lost in spite of WAIT 1",
            What = "One replica has the write. It is out of reach when the master is lost, and the other one is promoted.",
            Bad = IncidentSide.Of("WAIT 1", "redis", ("WAIT", "1")),
            Good = IncidentSide.Of("no setting of Redis helps; in Raft a leader must have every committed write", "raft"),
            Script = "clients none\nat 10s cut follower2 from others\nafter 2s write x 1\nafter 1s pause follower\nthen lose-disk leader\nthen heal\nafter 90s resume 1,2,3\nafter 20s heal",
            Followed = "x",
            Sign = "an acknowledged write is lost",
            Happened = IsDisordered,
        },
        new Incident
        {
            Name = "redis-wait-synced",
            Title = "Redis: lost in spite of WAIT 1 and appendfsync always",
            What = "Two servers have the writes on disk. Both are down for a minute, the Sentinels promote the third, and the two become copies of it.",
            Bad = IncidentSide.Of("WAIT 1, appendfsync always", "redis", ("WAIT", "1"), ("appendonly", "yes"), ("appendfsync", "always")),
            Good = IncidentSide.Of("in Raft a server that lacks committed writes cannot be elected", "raft"),
            Script = "at 10s cut 3 from others\nafter 2s power-off 1\nthen heal\nthen kill 2\nafter 60s start all",
            Sign = "acknowledged writes are lost",
            Happened = IsLost,
        },
        new Incident
        {
            Name = "redis-min-replicas",
            Title = "Redis: a master that is cut off accepts writes until the partition ends",
            What = "Sentinels promote a replica on the other side. After the partition, the old master discards its data and copies the new one's.",
            Bad = IncidentSide.Of("min-replicas-to-write 0, the default", "redis"),
            Good = IncidentSide.Of("min-replicas-to-write 1: it stops after ten seconds, and loses only those writes", "redis", ("min-replicas-to-write", "1")),
            Fault = "cut",
            Sign = "more is lost than can be written in fifteen seconds",
            Happened = static run => run.Findings.Lost.Count > 200,
        },
        new Incident
        {
            Name = "redis-cluster-minority",
            Title = "Redis Cluster: a master in the minority takes writes until the node timeout",
            What = "The master is cut off and still acknowledges. The other masters elect its replica.",
            Bad = IncidentSide.Of("cluster-node-timeout 15000, the default", "redis-cluster"),
            Good = IncidentSide.Of("cluster-node-timeout 2000: the window is shorter, not gone", "redis-cluster", ("cluster-node-timeout", "2000")),
            Script = "clients none\nat 10s cut leader from others\nafter 10s write x 1 through 1\nafter 30s heal",
            Sign = "a write ten seconds into the partition is acknowledged and lost",
            Happened = IsLost,
        },
    ];
}

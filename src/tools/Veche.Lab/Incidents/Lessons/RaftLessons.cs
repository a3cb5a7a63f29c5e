using static Veche.Lab.Incidents.Lessons.LessonCatalogue;

namespace Veche.Lab.Incidents.Lessons;

/// <summary>What Raft's rules are for.</summary>
internal static class RaftLessons
{
    public static IReadOnlyList<Incident> All { get; } =
    [
        new Incident
        {
            Name = "raft-leader-nobody-replaces",
            Title = "Raft: a leader without a quorum that cannot be replaced",
            What = "Of five servers one is down, and the leader reaches only one. Two others campaign, but that follower refuses them, because it still hears from the leader.",
            Bad = IncidentSide.Of("pre-vote without check-quorum", "raft", ("check-quorum", "false")),
            Good = IncidentSide.Of("with both, as in etcd", "raft"),
            Servers = 5,
            Script = "at 10s power-off follower4\nthen cut leader from follower2,follower3\nafter 60s heal",
            Sign = "no server accepts writes for half a minute or longer",
            Happened = IsStuck,
        },
        new Incident
        {
            Name = "raft-one-power-loss",
            Title = "Raft that answers before the sync: one power loss is enough",
            What = "Two of three servers have a write in memory. One of them loses power, and forms a majority with the one that never had it.",
            Bad = IncidentSide.Of("answers before the sync", "raft", ("unsafe-no-fsync", "true")),
            Good = IncidentSide.Of("syncs first", "raft"),
            Script = "clients none\nat 10s cut follower2 from others\nafter 500ms write x 1\nafter 200ms power-off follower\nthen heal\nthen cut leader from others\nthen start follower\nafter 10s heal",
            Followed = "x",
            Sign = "an acknowledged write is lost",
            Happened = IsDisordered,
        },
        new Incident
        {
            Name = "veche-leader-fsync",
            Title = "Veche: a write on the leader's disk is not yet committed",
            What = "The leader is cut off, syncs a write and acknowledges it. The others elect a leader that never had it.",
            Bad = IncidentSide.Of("leader+fsync", "veche", ("veche-write-concern", "leader+fsync")),
            Good = IncidentSide.Of("majority, the default", "veche"),
            Script = "clients none\nat 10s cut leader from others\nthen write x 1\nafter 10s heal",
            Sign = "an acknowledged write is lost",
            Happened = IsLost,
        },
        new Incident
        {
            Name = "consul-default-read",
            Title = "Consul: a default read relies on the leader's lease",
            What = "The leader is suspended, and another is elected. When it resumes, it answers a waiting read before it notices that its lease is over.",
            Bad = IncidentSide.Of("default reads", "consul"),
            Good = IncidentSide.Of("consistent reads", "consul", ("consistency", "consistent")),
            Script =
                "clients none\nat 20s write x 1\nafter 1s pause leader\nwhen new leader write x 2\nafter 1s read x through it\nafter 100ms resume it\nafter 1s heal",
            Sign = "a read is stale",
            Happened = static run => run.Findings.Stale.Count > 0,
        },
    ];
}

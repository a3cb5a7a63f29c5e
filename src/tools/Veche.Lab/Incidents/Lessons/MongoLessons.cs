using static Veche.Lab.Incidents.Lessons.LessonCatalogue;

namespace Veche.Lab.Incidents.Lessons;

/// <summary>What MongoDB's settings are for.</summary>
internal static class MongoLessons
{
    public static IReadOnlyList<Incident> All { get; } =
    [
        new Incident
        {
            Name = "mongodb-local-read",
            Title = "MongoDB: a read shows what is rolled back later",
            What = "The primary is cut off and does not know it. It returns an unreplicated write, and later rolls that write back.",
            Bad = IncidentSide.Of("readConcern: local, the default", "mongodb"),
            Good = IncidentSide.Of("readConcern: majority", "mongodb", ("readConcern", "majority")),
            Fault = "cut",
            Sign = "a value that was read is gone",
            Happened = static run => run.Findings.Undone.Count > 0,
        },
        new Incident
        {
            Name = "mongodb-majority-read",
            Title = "MongoDB: a majority read may be old",
            What = "The primary loses one secondary and later the other, so for some seconds there are two primaries. The old one still answers reads, and lacks what the new one has acknowledged.",
            Bad = IncidentSide.Of("readConcern: majority", "mongodb", ("readConcern", "majority")),
            Good = IncidentSide.Of("readConcern: linearizable", "mongodb", ("readConcern", "linearizable")),
            Script =
                "clients none\nat 10s write x 1\nafter 2.5s cut leader from follower\nafter 9.6s cut leader from others\nwhen new leader write x 2\nafter 100ms read x through 1\nafter 20s heal",
            Seeds = 3,
            Sign = "a read is older than an acknowledged write",
            Happened = IsDisordered,
        },
        new Incident
        {
            Name = "mongodb-majority-in-memory",
            Title = "MongoDB: a majority that has a write in memory alone",
            What = "All machines lose power within the 100 ms in which the journal is written.",
            Bad = IncidentSide.Of("writeConcernMajorityJournalDefault: false", "mongodb", ("writeConcernMajorityJournalDefault", "false")),
            Good = IncidentSide.Of("true, the default", "mongodb"),
            Fault = "dark",
            Sign = "acknowledged writes are lost",
            Happened = IsLost,
        },
        new Incident
        {
            Name = "mongodb-own-write",
            Title = "MongoDB: a causal session that does not find its own write",
            What = "A client writes in a causally consistent session, another primary is elected, and the client reads.",
            Bad = IncidentSide.Of(
                "causal session with w: 1", "mongodb", ("causalConsistency", "true"), ("w", "1"), ("readConcern", "majority"), ("readPreference", "nearest")),
            Good = IncidentSide.Of(
                "causal session with majority writes and reads",
                "mongodb",
                ("causalConsistency", "true"),
                ("readConcern", "majority"),
                ("readPreference", "nearest")),
            Script = "clients none\nat 10s cut leader from others\nafter 1s write x 1 through 1\nafter 40s heal\nafter 10s read x through 1\nafter 5s heal",
            Followed = "x",
            Sign = "a client is told that x is written, and does not find it",
            Happened = static run => Told(run) is ["done", "not there"],
        },
        new Incident
        {
            Name = "mongodb-no-session",
            Title = "MongoDB: a secondary lacks the client's own write",
            What = "Nothing is broken. A client writes at the primary and reads at the member beside it.",
            Bad = IncidentSide.Of("readPreference: nearest", "mongodb", ("readConcern", "majority"), ("readPreference", "nearest")),
            Good = IncidentSide.Of(
                "the same in a causal session", "mongodb", ("causalConsistency", "true"), ("readConcern", "majority"), ("readPreference", "nearest")),
            Fault = "none",
            Sign = "a client misses what it has written or read itself",
            Happened = static run => run.Findings.Forgotten.Count + run.Findings.Uncaused.Count > 0,
        },
        new Incident
        {
            Name = "mongodb-journaled",
            Title = "MongoDB: j: true does not keep a write from being rolled back",
            What = "The write is in the journal of a primary that is cut off, and another is elected.",
            Bad = IncidentSide.Of("w: 1, j: true", "mongodb", ("w", "1"), ("j", "true")),
            Good = IncidentSide.Of("w: majority", "mongodb"),
            Script = "clients none\nat 10s cut leader from others\nthen write x 1\nafter 30s heal",
            Sign = "an acknowledged write is lost",
            Happened = IsLost,
        },
        new Incident
        {
            Name = "mongodb-arbiter",
            Title = "MongoDB: with an arbiter, one secondary that is down blocks majority writes",
            What = "The arbiter keeps the primary elected, but holds no data. That is why MongoDB's own default is w: 1 in such a set.",
            Bad = IncidentSide.Of("primary, secondary and arbiter", "mongodb", ("arbiters", "1")),
            Good = IncidentSide.Of("three members with data", "mongodb"),
            Script = "clients none\nat 10s kill 2\nafter 1s write x 1\nafter 10s start 2",
            Sign = "a majority write gets no answer",
            Happened = static run => Told(run) is not ["done"],
        },
    ];
}

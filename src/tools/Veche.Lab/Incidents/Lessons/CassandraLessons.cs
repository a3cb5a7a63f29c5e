using static Veche.Lab.Incidents.Lessons.LessonCatalogue;

namespace Veche.Lab.Incidents.Lessons;

/// <summary>What Cassandra's levels and settings are for.</summary>
internal static class CassandraLessons
{
    public static IReadOnlyList<Incident> All { get; } =
    [
        new Incident
        {
            Name = "cassandra-clocks",
            Title = "Cassandra: a write that succeeds and is never seen",
            What = "Two clocks are five seconds apart. A later write at the slow node gets an older timestamp, so it is discarded.",
            Bad = IncidentSide.Of("QUORUM writes and reads", "cassandra", ("write.consistency", "QUORUM"), ("read.consistency", "QUORUM")),
            Good = IncidentSide.Of("IF, and reads at SERIAL", "cassandra", ("write.consistency", "QUORUM"), ("read.consistency", "SERIAL"), ("IF", "true")),
            Script =
                "clients none\nat 10s shift-clock 1 by 5s\nthen write x 1 through 1\nafter 1s write x 2 through 2\nafter 1s read x through 3\nafter 1s heal",
            Followed = "x",
            Sign = "a read does not see the last write",
            Happened = IsDisordered,
        },
        new Incident
        {
            Name = "cassandra-lost-update",
            Title = "Cassandra: two clients change the same value, and one change is gone",
            What = "Both read 5, both write a value computed from it, and both succeed.",
            Bad = IncidentSide.Of("read, compare, write, at QUORUM", "cassandra", ("write.consistency", "QUORUM"), ("read.consistency", "QUORUM")),
            Good = IncidentSide.Of("IF", "cassandra", ("write.consistency", "QUORUM"), ("read.consistency", "SERIAL"), ("IF", "true")),
            Script = "clients none\nat 10s write x 5\nafter 1s change x from 5 to 6 through 1\nthen change x from 5 to 7 through 2\nafter 3s read x through 3\nafter 1s heal",
            Sign = "both changes of the same value succeed",
            Happened = IsDisordered,
        },
        new Incident
        {
            Name = "cassandra-new-then-old",
            Title = "Cassandra: a reader sees the new value, a later one the old",
            What = "A write has reached one replica. One read quorum includes that replica, and a later one does not.",
            Bad = IncidentSide.Of(
                "QUORUM, read_repair=NONE", "cassandra", ("write.consistency", "QUORUM"), ("read.consistency", "QUORUM"), ("read_repair", "NONE")),
            Good = IncidentSide.Of("QUORUM, read_repair=BLOCKING, the default", "cassandra", ("write.consistency", "QUORUM"), ("read.consistency", "QUORUM")),
            Script = "clients none\nat 10s write x 1\nafter 1s cut 1 from others\nthen write x 2 through 1\nafter 3s heal\nthen read x through 1\nafter 100ms read x through 2\nafter 100ms read x through 3\nafter 100ms read x through 2\nafter 100ms read x through 3",
            Seeds = 3,
            Sign = "reads go back in time",
            Happened = IsDisordered,
        },
        new Incident
        {
            Name = "cassandra-both-sides",
            Title = "Cassandra: both sides of a partition change the same value",
            What = "Each side needs only one replica. After the partition, the later timestamp wins.",
            Bad = IncidentSide.Of("ONE, the default of drivers", "cassandra"),
            Good = IncidentSide.Of("QUORUM", "cassandra", ("write.consistency", "QUORUM"), ("read.consistency", "QUORUM")),
            Script = "clients none\nat 10s write x 1\nafter 1s cut 1 from others\nafter 1s change x from 1 to 2 through 1\nafter 1s change x from 1 to 3 through 2\nafter 20s heal",
            Sign = "both changes of the same value succeed",
            Happened = IsDisordered,
        },
        new Incident
        {
            Name = "cassandra-slow-link",
            Title = "Cassandra: at ONE a slow link is enough to show an effect before its cause",
            What = "Node 2 sees a write of node 1 and writes in turn. Node 3 gets the second write before the first.",
            Bad = IncidentSide.Of("ONE, the default of drivers", "cassandra"),
            Good = IncidentSide.Of("QUORUM", "cassandra", ("write.consistency", "QUORUM"), ("read.consistency", "QUORUM")),
            Script = "at 10s slow-link 1 3 by 300ms\nafter 5s heal",
            Sign = "a client sees a write, but not one that its writer had seen",
            Happened = static run => run.Findings.Uncaused.Count > 0,
        },
        new Incident
        {
            Name = "cassandra-appears-later",
            Title = "Cassandra before 3.0.24: a write that failed appears after it was looked for",
            What = "A transaction has reached one replica. A SERIAL read of the other two does not find it, and leaves it as it is. The next read finds it and finishes it.",
            Bad = IncidentSide.Of(
                "cassandra.unsafe.disable-serial-reads-linearizability",
                "cassandra",
                ("IF", "true"),
                ("read.consistency", "SERIAL"),
                ("cassandra.unsafe.disable-serial-reads-linearizability", "true")),
            Good = IncidentSide.Of("a SERIAL read decides every unfinished transaction", "cassandra", ("IF", "true"), ("read.consistency", "SERIAL")),
            Script = "clients none\nat 10s write x 1\nafter 1s slow-link 1 to 2,3 by 300ms\nthen write x 2 through 1\nafter 450ms cut 1 from others\nafter 10s read x through 2\nafter 1s heal\nthen cut 3 from others\nthen read x through 2\nafter 5s heal",
            Followed = "x",
            Sign = "two reads differ, although no client wrote between them",
            Happened = static run => Told(run) is [.., "1", "2"],
        },
        new Incident
        {
            Name = "cassandra-local-quorum",
            Title = "Cassandra: LOCAL_QUORUM does not survive the loss of its data centre",
            What = "A write is acknowledged by a quorum of one data centre, which is lost before the write has reached the other.",
            Bad = IncidentSide.Of("LOCAL_QUORUM", "cassandra", ("write.consistency", "LOCAL_QUORUM"), ("commitlog_sync", "batch")),
            Good = IncidentSide.Of("EACH_QUORUM", "cassandra", ("write.consistency", "EACH_QUORUM"), ("commitlog_sync", "batch")),
            Servers = 5,
            DataCentres = 2,
            Script = "clients none\nat 10s slow-link dc2 to others by 200ms\nthen write x 1 through 2\nafter 100ms lose-disk dc2\nafter 10s heal",
            Sign = "an acknowledged write is lost",
            Happened = IsLost,
        },
    ];
}

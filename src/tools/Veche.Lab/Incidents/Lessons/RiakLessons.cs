using static Veche.Lab.Incidents.Lessons.LessonCatalogue;

namespace Veche.Lab.Incidents.Lessons;

/// <summary>What Dynamo's sloppy quorums and version vectors are for.</summary>
internal static class RiakLessons
{
    public static IReadOnlyList<Incident> All { get; } =
    [
        new Incident
        {
            Name = "riak-sloppy-quorum",
            Title = "Riak: r + w > n_val says nothing when the quorums are sloppy",
            What = "A node that is cut off runs fallbacks for the others, and makes up a quorum alone. Hinted handoff delivers its write after the partition.",
            Bad = IncidentSide.Of("w and r are quorum, the default", "riak", ("net_ticktime", "4")),
            Good = IncidentSide.Of("pw and pr are quorum", "riak", ("net_ticktime", "4"), ("pw", "quorum"), ("pr", "quorum")),
            Script =
                "clients none\nat 10s cut 1 from others\nafter 50s write x 1 through 1\nafter 1s read x through 2\nafter 1s heal\nafter 20s read x through 2",
            Sign = "a quorum read misses an acknowledged quorum write",
            Happened = static run => Told(run) is ["done", "not there", "1"],
        },
        new Incident
        {
            Name = "riak-siblings",
            Title = "Riak: siblings keep both sides of a partition, and timestamps keep one",
            What = "Both sides change the same value. The version vectors show that neither write had seen the other. "
                + "A write that a concurrent one replaces does not count as lost.",
            Bad = IncidentSide.Of("allow_mult=false", "riak", ("net_ticktime", "4"), ("allow_mult", "false")),
            Good = IncidentSide.Of("allow_mult=true", "riak", ("net_ticktime", "4")),
            Script =
                "clients none\nat 5s write x 1\nat 10s cut 1 from others\nafter 50s write x 2 through 1\nthen write x 3 through 2\nafter 1s heal\nafter 20s read x",
            Sign = "one of two acknowledged writes is dropped without a trace",
            Happened = static run => Told(run) is ["done", "done", "done", not "2 or 3"],
        },
    ];
}

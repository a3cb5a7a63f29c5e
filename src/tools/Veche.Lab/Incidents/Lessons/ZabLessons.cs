using static Veche.Lab.Incidents.Lessons.LessonCatalogue;

namespace Veche.Lab.Incidents.Lessons;

/// <summary>What the order of ZAB's synchronisation is for.</summary>
internal static class ZabLessons
{
    public static IReadOnlyList<Incident> All { get; } =
    [
        new Incident
        {
            Name = "zookeeper-ack-before-sync",
            Title = "ZooKeeper: a follower answers the new leader before its data are on disk",
            What = "The leader alone has a write. The others take it over and answer, so it counts as committed, and is read. Then they lose power (ZOOKEEPER-4785).",
            Bad = IncidentSide.Of("it answers first", "zookeeper", ("sync-before-ack-of-newleader", "false")),
            Good = IncidentSide.Of("it syncs first", "zookeeper"),
            Script = "clients none\nat 10s cut 3 from 1,2\nthen cut 1 from 2\nthen write x 1 through 3\nafter 30s heal\nthen slow-disk 1,2 by 1s\nwhen leader read x\nafter 10ms power-off 1,2\nthen power-off 3\nafter 1s start 1,2\nafter 20s heal",
            Followed = "x",
            Sign = "a value that was read is gone",
            Happened = IsDisordered,
        },
        new Incident
        {
            Name = "zookeeper-epoch-before-data",
            Title = "ZooKeeper: the new epoch is on disk before the data",
            What = "Server 1 joins a new epoch and loses power before the epoch's data are on its disk. By its epoch it wins the next election over server 2, which has them (ZOOKEEPER-4643).",
            Bad = IncidentSide.Of("epoch first", "zookeeper", ("data-before-epoch", "false")),
            Good = IncidentSide.Of("data first", "zookeeper"),
            Script = "clients none\nat 10s cut 1 from others\nafter 1s write x 1 through 3\nafter 14s kill 3\nthen heal\nthen cut 2 from others\nthen slow-disk 1 by 2s\nthen start 3\nafter 5.8s power-off 1\nthen power-off 3\nthen heal\nthen start 1\nafter 20s heal",
            Followed = "x",
            Sign = "an acknowledged write is lost",
            Happened = IsDisordered,
        },
    ];
}

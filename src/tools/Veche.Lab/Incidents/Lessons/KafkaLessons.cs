using static Veche.Lab.Incidents.Lessons.LessonCatalogue;

namespace Veche.Lab.Incidents.Lessons;

/// <summary>What Kafka's settings are for.</summary>
internal static class KafkaLessons
{
    public static IReadOnlyList<Incident> All { get; } =
    [
        new Incident
        {
            Name = "kafka-shrunk-isr",
            Title = "Kafka: acks=all waits for the in-sync replicas, which may be only one",
            What = "Both followers stall and leave the in-sync set. The leader acknowledges writes alone, and is then lost with its disk.",
            Bad = IncidentSide.Of("min.insync.replicas=1, the default", "kafka"),
            Good = IncidentSide.Of("min.insync.replicas=2: the leader refuses writes that no other broker has", "kafka", ("min.insync.replicas", "2")),
            Script = "at 10s pause followers\nafter 25s lose-disk leader\nafter 1s resume 1,2,3\nafter 60s heal",
            Sign = "no broker may lead any more, or acknowledged writes are gone",
            Happened = static run => !run.IsAnswered || run.Findings.Lost.Count > 0,
        },
        new Incident
        {
            Name = "kafka-cut-by-high-watermark",
            Title = "Kafka before KIP-101: a restarted follower truncates its log to its high watermark",
            What = "A follower has acknowledged records and restarts. It truncates them, to fetch them again, but the leader is gone.",
            Bad = IncidentSide.Of(
                "it cuts back to its high watermark, as before 0.11",
                "kafka",
                ("truncation", "high-watermark"),
                ("eligible.leader.replicas.version", "0"),
                ("min.insync.replicas", "2")),
            Good = IncidentSide.Of(
                "it asks the leader where their epochs diverge", "kafka", ("eligible.leader.replicas.version", "0"), ("min.insync.replicas", "2")),
            Script = "at 10s kill follower\nthen start it\nthen lose-disk leader\nafter 60s heal",
            Sign = "acknowledged writes are lost",
            Happened = IsLost,
        },
        new Incident
        {
            Name = "kafka-logs-part",
            Title = "Kafka before KIP-101: two logs differ in the middle, and no broker notices",
            What = "The followers lose power and with it the last record. One of them leads and writes another record in its place. The old leader comes back and keeps its own, because its high watermark covers it.",
            Bad = IncidentSide.Of(
                "it cuts back to its high watermark, as before 0.11", "kafka", ("truncation", "high-watermark"), ("eligible.leader.replicas.version", "0")),
            Good = IncidentSide.Of("it asks the leader where their epochs diverge", "kafka", ("eligible.leader.replicas.version", "0")),
            Script = "clients none\nat 5s write old 1 with acks=1\nafter 3s kill leader\nthen power-off follower,follower2\nafter 1s start 2,3\nafter 15s write x 2 with acks=all\nafter 5s start 1\nafter 30s kill 2,3\nafter 15s read x through leader\nafter 5s heal",
            Followed = "x",
            Sign = "a write that all replicas in sync had is not there",
            Happened = static run => Told(run) is ["done", "done", not "2"],
        },
        new Incident
        {
            Name = "kafka-slow-follower",
            Title = "Kafka: each write waits for the slowest replica in sync",
            What = "One follower is slow, but keeps fetching. It stays in sync, so every write waits for it.",
            Bad = IncidentSide.Of("acks=all", "kafka"),
            Good = IncidentSide.Of("a majority is enough in Raft", "raft"),
            Script = "clients none\nat 10s slow-link follower leader by 400ms\nafter 5s write x 1\nafter 5s heal",
            Sign = "a write takes longer than the slow link's 400 ms",
            Happened = static run => run.Answers[0].AnsweredNs - run.Answers[0].AskedNs > 400_000_000,
        },
    ];
}

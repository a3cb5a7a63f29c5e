using Veche.Lab.Clients;
using static Veche.Lab.Incidents.Lessons.LessonCatalogue;

namespace Veche.Lab.Incidents.Lessons;

/// <summary>What ClickHouse's settings are for.</summary>
internal static class ClickHouseLessons
{
    public static IReadOnlyList<Incident> All { get; } =
    [
        new Incident
        {
            Name = "clickhouse-without-keeper",
            Title = "ClickHouse: without Keeper every table is read-only",
            What = "All replicas are healthy, and answer reads.",
            Bad = IncidentSide.Of("Keeper is down", "clickhouse"),
            Good = IncidentSide.Of(
                "a system without such a service loses a node", "cassandra", ("write.consistency", "QUORUM"), ("read.consistency", "QUORUM")) with
                {
                    Script = "at 15s kill 1\nafter 60s start 1"
                },
            Script = "at 15s kill keeper\nafter 60s start keeper",
            Sign = "no server accepts writes for half a minute or longer",
            Happened = IsStuck,
        },
        new Incident
        {
            Name = "clickhouse-one-at-a-time",
            Title = "ClickHouse: a second insert with a quorum is refused in a healthy cluster",
            What = "With insert_quorum_parallel=0 one insert at a time may wait for its quorum. Sequential consistency of reads needs that.",
            Bad = IncidentSide.Of("insert_quorum_parallel=0", "clickhouse", ("insert_quorum", "2"), ("insert_quorum_parallel", "false")),
            Good = IncidentSide.Of("insert_quorum_parallel=1, the default", "clickhouse", ("insert_quorum", "2")),
            Script = "clients none\nat 10s write x 1 through 1\nthen write y 2 through 2\nafter 5s heal",
            Sign = "an insert is refused",
            Happened = static run => run.Answers.Any(static answer => answer.Kind == AnswerKind.Refused),
        },
    ];
}

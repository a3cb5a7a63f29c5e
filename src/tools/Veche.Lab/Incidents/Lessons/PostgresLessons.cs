using static Veche.Lab.Incidents.Lessons.LessonCatalogue;

namespace Veche.Lab.Incidents.Lessons;

/// <summary>What the settings of PostgreSQL and Patroni are for.</summary>
internal static class PostgresLessons
{
    public static IReadOnlyList<Incident> All { get; } =
    [
        new Incident
        {
            Name = "postgresql-cancelled-wait",
            Title = "PostgreSQL: a commit whose wait is cancelled exists only on the primary",
            What = "The primary is cut off. A client cancels its wait for the synchronous standby, and the commit succeeds with a warning. Then another server is promoted.",
            Bad = IncidentSide.Of(
                "strict synchronous mode, and clients cancel after 2 s",
                "postgresql",
                ("synchronous_mode", "true"),
                ("synchronous_mode_strict", "true"),
                ("cancel.after", "2000")),
            Good = IncidentSide.Of(
                "strict synchronous mode, and clients wait", "postgresql", ("synchronous_mode", "true"), ("synchronous_mode_strict", "true")),
            Fault = "cut",
            Sign = "acknowledged writes are lost",
            Happened = IsLost,
        },
        new Incident
        {
            Name = "patroni-hangs",
            Title = "Patroni hangs, and its server goes on as primary",
            What = "The agent hangs while the database runs. The leader key expires, another server is promoted, and both accept writes.",
            Bad = IncidentSide.Of("watchdog.mode=off", "postgresql", ("watchdog.mode", "off")),
            Good = IncidentSide.Of("a watchdog powers the machine off", "postgresql"),
            Script = "at 15s pause patroni@leader\nafter 90s heal",
            Sign = "a minute of acknowledged writes is lost, not only the writes in flight",
            Happened = static run => run.Findings.Lost.Count > 100,
        },
        new Incident
        {
            Name = "patroni-failsafe-needs-all",
            Title = "Patroni: failsafe_mode asks all members, not a majority",
            What = "The coordination service is down, and one standby is, too. The primary cannot know whether that one was promoted.",
            Bad = IncidentSide.Of("one standby is down as well", "postgresql", ("failsafe_mode", "true")),
            Good = IncidentSide.Of("all members answer", "postgresql", ("failsafe_mode", "true")) with { Script = "at 15s kill dcs\nafter 60s start dcs" },
            Script = "at 15s kill dcs\nthen power-off follower\nafter 60s start dcs\nthen start follower",
            Sign = "no server accepts writes for half a minute or longer",
            Happened = IsStuck,
        },
        new Incident
        {
            Name = "postgresql-long-fork",
            Title = "PostgreSQL: two readers see two commits in different order",
            What = "One commit waits for the synchronous standby, a later one does not. The standby shows the first before the second, the primary the second before the first.",
            Bad = IncidentSide.Of(
                "reads at a standby and at the primary", "postgresql", ("synchronous_standby_names", "ANY-1"), ("target_session_attrs", "any")),
            Good = IncidentSide.Of("reads at the primary alone", "postgresql", ("synchronous_standby_names", "ANY-1")) with { Script = LongFork("leader") },
            Script = LongFork("follower"),
            Sign = "one reader sees x without y, and the other y without x",
            Happened = static run =>
                run.Answers.Where(static answer => answer.Question.StartsWith("read", StringComparison.Ordinal))
                    .Select(static answer => answer.Text)
                    .ToArray() is ["1", "not there", "not there", "2"],
        },
        new Incident
        {
            Name = "postgresql-named-standby",
            Title = "PostgreSQL: the only named standby dies, and commits wait forever",
            What = "synchronous_standby_names names one standby, and no manager changes it. The other standby is healthy, and does not count.",
            Bad = IncidentSide.Of("FIRST 1 of one name", "postgresql", ("synchronous_standby_names", "FIRST-1")),
            Good = IncidentSide.Of("ANY 1 of two names", "postgresql", ("synchronous_standby_names", "ANY-1")),
            Script = "at 15s lose-disk follower\nafter 90s heal",
            Sign = "no server accepts writes for half a minute or longer",
            Happened = IsStuck,
        },
    ];

    /// <summary>Four reads while the standby has both commits and its answers are on their way: x and y at one server, then at the primary.</summary>
    private static string LongFork(string reader) =>
        "clients none\nat 15s slow-link followers to leader by 500ms\nafter 1s write x 1\nafter 50ms read x through "
        + reader
        + "\nthen read y through "
        + reader
        + "\nafter 50ms write y 2 with synchronous_commit=local\nafter 100ms read x\nthen read y\nafter 5s heal";
}

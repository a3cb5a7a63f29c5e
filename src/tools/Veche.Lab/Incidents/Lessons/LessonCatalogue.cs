namespace Veche.Lab.Incidents.Lessons;

/// <summary>What a setting, or a rule of a protocol, is for: each once without it and once with it, under the same script.</summary>
internal static class LessonCatalogue
{
    /// <summary>All of them.</summary>
    public static IReadOnlyList<Incident> All { get; } =
    [
        .. KafkaLessons.All, .. MongoLessons.All, .. PostgresLessons.All, .. CassandraLessons.All, .. ClickHouseLessons.All, .. RedisLessons.All,
        .. RiakLessons.All, .. PingLessons.All, .. RaftLessons.All, .. PaxosLessons.All, .. ZabLessons.All, .. ViewstampedLessons.All,
    ];

    /// <summary>Acknowledged writes are gone.</summary>
    internal static bool IsLost(ExperimentResult run) => run.IsAnswered && run.Findings.Lost.Count > 0;

    /// <summary>What clients were told fits no order.</summary>
    internal static bool IsDisordered(ExperimentResult run) => run.Findings.Disordered.Count > 0;

    /// <summary>Nobody takes writes for half a minute and more.</summary>
    internal static bool IsStuck(ExperimentResult run) => run.Service.LongestPauseMs > 30_000;

    /// <summary>What the script's clients were told, in order.</summary>
    internal static string[] Told(ExperimentResult run) => [.. run.Answers.Select(static answer => answer.Text)];
}

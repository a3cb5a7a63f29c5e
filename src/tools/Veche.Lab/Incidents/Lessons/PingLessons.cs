using static Veche.Lab.Incidents.Lessons.LessonCatalogue;

namespace Veche.Lab.Incidents.Lessons;

/// <summary>What fencing is for.</summary>
internal static class PingLessons
{
    public static IReadOnlyList<Incident> All { get; } =
    [
        new Incident
        {
            Name = "ping-unconfirmed-fencing",
            Title = "Ping failover: the power switch is behind the same partition",
            What = "The backup is promoted once the command to power off the primary is sent, but the switch does not receive it. An operator restarts machines that are powered off after the partition.",
            Bad = IncidentSide.Of(
                "promotes when the command was sent", "ping", ("no-quorum-policy", "ignore"), ("stonith-path", "same"), ("stonith-confirmed", "false")),
            Good = IncidentSide.Of("waits for the switch's answer", "ping", ("no-quorum-policy", "ignore"), ("stonith-path", "same")),
            Script = "at 10s cut leader from others\nafter 60s heal\nafter 10s start all",
            Sign = "acknowledged writes are lost, because two databases accept them",
            Happened = IsLost,
        },
    ];
}

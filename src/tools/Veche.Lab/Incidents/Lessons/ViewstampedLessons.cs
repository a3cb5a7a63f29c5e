using static Veche.Lab.Incidents.Lessons.LessonCatalogue;

namespace Veche.Lab.Incidents.Lessons;

/// <summary>What the text of Viewstamped Replication Revisited leaves open.</summary>
internal static class ViewstampedLessons
{
    public static IReadOnlyList<Incident> All { get; } =
    [
        new Incident
        {
            Name = "vr-cut-early",
            Title = "Viewstamped Replication: a server drops its log before it has the new one",
            What = "Server 3 was away while a write was committed. It learns of a later view, truncates its log, and joins that view before it has the view's log. In the next view change its short log wins, because it has the highest view number.",
            Bad = IncidentSide.Of("it truncates first", "vr", ("cut-early", "true"), ("disk", "true")),
            Good = IncidentSide.Of("it truncates once it has the new state", "vr", ("disk", "true")),
            Seeds = 4,
            Script = "clients none\nat 10s power-off 3\nafter 100ms write x 1 through 1\nafter 1s pause 1\nafter 2.1s cut 2 to 1\nthen resume 1\nafter 50ms cut 3 to 2\nthen start 3\nafter 500ms power-off 2\nthen heal\nafter 20s heal",
            Followed = "x",
            Sign = "an acknowledged write is lost",
            Happened = IsDisordered,
        },
        new Incident
        {
            Name = "vr-forgotten-view",
            Title = "Viewstamped Replication: messages arrive from before their senders restarted",
            What = "Two servers ask for a new view, restart, and recover into the old one, in which a write is committed. Then their old messages arrive, and make up a view without it.",
            Bad = IncidentSide.Of("the view number is in memory, as published", "vr"),
            Good = IncidentSide.Of("it is on disk before such a message leaves", "vr", ("sync-view", "true")),
            Seeds = 5,
            Script = "clients none\nat 10s cut 1 from 2\nthen slow-link 2 to 3 by 5s\nafter 2s kill 2\nthen heal\nthen start 2\n"
                + "at 15s cut 3 to 1\nthen slow-link 3 to 2 by 10s\nafter 2.1s kill 3\nthen heal\nthen start 3\n"
                + "at 25.85s cut 1 from 2\nthen write x 1 through 1\nafter 3s heal",
            Followed = "x",
            Sign = "an acknowledged write is lost",
            Happened = IsDisordered,
        },
    ];
}

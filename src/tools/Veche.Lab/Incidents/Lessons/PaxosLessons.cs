using static Veche.Lab.Incidents.Lessons.LessonCatalogue;

namespace Veche.Lab.Incidents.Lessons;

/// <summary>What the rules of Paxos are for.</summary>
internal static class PaxosLessons
{
    public static IReadOnlyList<Incident> All { get; } =
    [
        new Incident
        {
            Name = "paxos-duel",
            Title = "Paxos: proposers that block each other",
            What = "Five servers propose for the same decree. Each higher ballot invalidates the other proposals.",
            Bad = IncidentSide.Of("they try again at once", "paxos", ("retry", "at-once")),
            Good = IncidentSide.Of("they wait for a random time", "paxos"),
            Servers = 5,
            Seeds = 3,
            Script = "clients none\nat 10s slow-link 1,2,3,4,5 1,2,3,4,5 by 50ms\nthen write x 1 through 1\nthen write x 2 through 2\nthen write x 3 through 3\nthen write x 4 through 4\nthen write x 5 through 5\nafter 10s heal",
            Sign = "a proposer gets nowhere in four seconds",
            Happened = static run => Told(run).Contains("unknown (no quorum)"),
        },
        new Incident
        {
            Name = "paxos-forgotten-promise",
            Title = "Paxos: two values are chosen, because a promise was forgotten",
            What = "Server 2 promises to accept no ballot below 5, loses power, and then votes for ballot 3.",
            Bad = IncidentSide.Of("a promise is answered before it is on disk", "paxos", ("sync-promises", "false")),
            Good = IncidentSide.Of("a promise is on disk first", "paxos"),
            Script = "clients none\nat 10s cut 1 from 3\nthen slow-link 1 to 2 by 200ms\nthen slow-link 3 to 2 by 100ms\nthen write x 1 through 1\nafter 210ms write x 2 through 3\nafter 110ms power-off 2\nafter 10ms start 2\nafter 5s heal",
            Sign = "both writers are told that their value was chosen",
            Happened = static run => Told(run) is ["done", "done"],
        },
        new Incident
        {
            Name = "multi-paxos-gap",
            Title = "Multi-Paxos: a slot that no server fills stops everything behind it",
            What = "The leader's proposal for one slot got lost, the one for the next slot did not, and the leader is gone.",
            Bad = IncidentSide.Of("gaps are left", "multi-paxos", ("fill-gaps", "false")),
            Good = IncidentSide.Of("a new leader fills gaps with no-ops", "multi-paxos"),
            Seeds = 3,
            Script = "clients none\nat 10s cut leader from others\nthen write x 1\nafter 5ms heal\nthen write y 2\nafter 5ms lose-disk leader\nafter 30s heal",
            Sign = "no server ever answers again",
            Happened = static run => !run.IsAnswered,
        },
        new Incident
        {
            Name = "multi-paxos-hidden-choice",
            Title = "Multi-Paxos: what was chosen in a slot changes",
            What = "Acceptors report their votes to a new leader, but not the slots that they know to be chosen. The leader treats those slots as empty.",
            Bad = IncidentSide.Of("chosen slots are not reported", "multi-paxos", ("report-chosen", "false")),
            Good = IncidentSide.Of("they are", "multi-paxos"),
            Seeds = 4,
            Fault = "storm",
            Sign = "acknowledged writes are lost",
            Happened = IsLost,
        },
    ];
}

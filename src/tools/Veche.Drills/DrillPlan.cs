using Veche.Api.Members;
using Veche.Remote;

namespace Veche.Drills;

internal enum Fault
{
    None,
    Transfer,
    Kill,
    Freeze,
    Cut,
    Slow,
}

internal enum Victims
{
    None,
    Leader,
    Follower,
    EachInTurn,
    All,

    /// <summary>The leader, and as many followers as the cluster can spare with it.</summary>
    Minority,
    Zone,
}

/// <summary>Which fault hits which members, and whether the cluster can spare them.</summary>
internal sealed record DrillPlan(string Name, Fault Fault, Victims Victims, int Seconds)
{
    public static IReadOnlyList<DrillPlan> All { get; } =
    [
        new("move-leader", Fault.Transfer, Victims.Leader, 3),
        new("failover", Fault.Kill, Victims.Leader, 10),
        new("partition", Fault.Cut, Victims.Leader, 10),
        new("slow-node", Fault.Slow, Victims.Follower, 10),
        new("rolling-restart", Fault.Kill, Victims.EachInTurn, 5),
        new("full-outage", Fault.Kill, Victims.All, 5),
        new("freeze", Fault.Freeze, Victims.Leader, 10),
        new("split", Fault.Cut, Victims.Minority, 10),
        new("zone-loss", Fault.Kill, Victims.Zone, 10),
        new("lease", Fault.Kill, Victims.Leader, 5) { OutlastsLease = true },
        new("record", Fault.None, Victims.None, 60),
    ];

    /// <summary>It lasts its seconds beyond the time to live of a lease, which a client has to keep.</summary>
    public bool OutlastsLease { get; init; }

    public static MemberView? ViewOf(EndpointStatus member, EndpointStatus[] members) =>
        members.SelectMany(static other => other.More?.Members ?? []).FirstOrDefault(view => view.Id == member.MemberId);

    public static EndpointStatus? Successor(EndpointStatus[] members) => members.FirstOrDefault(static member => !member.IsLeader && CanLead(member));

    /// <summary>Voters that are needed both to elect a leader and to commit.</summary>
    public static int Quorum(EndpointStatus[] members)
    {
        (int commit, int election) = ClusterSummary.QuorumsOf(members.Count(static member => !member.IsLearner), members);
        return Math.Max(commit, election);
    }

    /// <summary>The members that each step hits. One that is down already is left alone: undoing the fault would start it.</summary>
    /// <exception cref="CommandFailedException">The cluster has no such member.</exception>
    public EndpointStatus[][] Steps(EndpointStatus[] members, string? zone)
    {
        EndpointStatus[] voters = [.. members.Where(static member => member is { IsLearner: false, Response: not null })];
        EndpointStatus? leader = voters.Where(static member => member.IsLeader).MaxBy(static member => member.Response!.RaftTerm);
        return Victims switch
        {
            Victims.None => [[]],
            _ when leader is null => throw Refusal("no member that answers is the leader: see `veche status`"),
            _ when Fault is Fault.Transfer or Fault.Slow && Successor(members) is null => throw Refusal("it needs a healthy follower that can lead"),
            Victims.Leader => [[leader]],
            Victims.Follower => [[Successor(members)!]],
            Victims.EachInTurn => [.. voters.OrderBy(member => member == leader).Select(static member => new[] { member })],
            Victims.Minority when voters.Length - Quorum(members) < 2 =>
                throw Refusal("it needs five healthy voters, or as many that two can be spared. `partition` cuts off the leader alone"),
            Victims.Minority => [[.. voters.OrderByDescending(member => member == leader).ThenBy(CanLead).Take(voters.Length - Quorum(members))]],
            Victims.Zone => [InZone(members, zone ?? ViewOf(leader, members)?.Zone)],
            _ => [[.. voters.OrderByDescending(CanLead)]],
        };
    }

    /// <summary>True when the cluster should commit writes during the step.</summary>
    /// <exception cref="CommandFailedException">It would not, and that is not allowed.</exception>
    public bool RequireSpare(EndpointStatus[] victims, EndpointStatus[] members, bool allowsOutage)
    {
        EndpointStatus[] left = [.. members.Where(member => member is { IsLearner: false, IsHealthy: true }
            && (Fault == Fault.Transfer || victims.All(victim => victim.MemberId != member.MemberId)))];
        string? lack = left.Length < Quorum(members) ? $"it would leave {left.Length} of the {Quorum(members)} healthy voters that a quorum needs"
            : !left.Any(CanLead) ? "it would leave no member that can lead"
            : null;
        return lack is null || allowsOutage || Fault == Fault.None ? lack is null : throw Refusal($"{lack}. --allow-outage accepts that writes stop");
    }

    /// <summary>What a command is told of its victim. One that cuts is told the hosts of the other side too.</summary>
    /// <exception cref="CommandFailedException">A peer URL has no plain host.</exception>
    public Dictionary<string, string> VariablesOf(EndpointStatus victim, EndpointStatus[] victims, EndpointStatus[] members)
    {
        Dictionary<string, string> variables = Fault == Fault.Transfer ? [] : FaultCommand.VariablesOf(victim);
        if (Fault == Fault.Cut)
        {
            variables["OTHER_HOSTS"] = string.Join(',', members.ExceptBy(victims.Select(static one => one.MemberId), static other => other.MemberId)
                .Select(static other => FaultCommand.VariablesOf(other)["MEMBER_HOST"]).Distinct());
        }

        return variables;
    }

    public string Describe(EndpointStatus[] victims) => Fault switch
    {
        Fault.None => "no fault",
        Fault.Transfer => "move leadership away from ",
        Fault.Kill => "kill ",
        Fault.Freeze => "freeze ",
        Fault.Cut => "cut off ",
        _ => "slow down ",
    } + string.Join(", ", victims.Select(FaultCommand.NameOf));

    private static bool CanLead(EndpointStatus member) => member is { IsHealthy: true, IsLearner: false, View: null or { IsWitness: false, Priority: > 0 } };

    /// <summary>etcd knows no zones, so the operator may name the members instead.</summary>
    private EndpointStatus[] InZone(EndpointStatus[] members, string? zone)
    {
        if (string.IsNullOrEmpty(zone))
        {
            throw Refusal("the leader has no zone. Name a zone with --zone, or its members, as in --zone m1,m2");
        }

        EndpointStatus[] inZone = [.. members.Where(member => ViewOf(member, members)?.Zone == zone)];
        IEnumerable<EndpointStatus> named = inZone.Length > 0 ? inZone : zone.Split(',', StringSplitOptions.TrimEntries).Distinct().Select(name =>
            members.FirstOrDefault(member => FaultCommand.NameOf(member) == name)
                ?? throw Refusal($"there is no zone or member {name}: see `veche member list`"));
        return named.Where(static member => member.Response is not null).ToArray() is [_, ..] running ? running : throw Refusal($"no member of {zone} answers");
    }

    private CommandFailedException Refusal(string why) => new(JudgeExitCode.BadInput, $"{Name} is refused: {why}");
}

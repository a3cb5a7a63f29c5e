using Veche.Raft;
using static Veche.Replica.MembershipRule;

namespace Veche.Replica;

/// <summary>A member as etcd's API lists it. A learner that will be promoted by itself is listed as a voter, and a member has no name before it starts.</summary>
internal sealed record ListedMember(MemberId Id, string Name, IReadOnlyList<string> Urls, bool IsLearner, bool IsHealthy)
{
    public bool HasStarted => Name.Length > 0;

    public bool IsConnected { get; init; }

    /// <summary>It has 90 % of the leader's log.</summary>
    public bool IsInSync { get; init; }
}

/// <summary>etcd's rules for a change of one member, in etcd's order. A part of <see cref="MembershipChecks"/>.</summary>
/// <param name="Members">As the leader sees them. A member is healthy when it has been connected for five seconds.</param>
/// <param name="IsStrict"><c>--strict-reconfig-check</c>. Without it, a change may leave the cluster without a quorum.</param>
/// <param name="MaxLearners"><c>--max-learners</c>.</param>
/// <param name="Added">The member that the change adds, if any.</param>
internal sealed record EtcdPolicy(IReadOnlyList<ListedMember> Members, bool IsStrict, int MaxLearners, ListedMember? Added = null)
{
    private IEnumerable<ListedMember> Voters => Members.Where(static member => !member.IsLearner);

    public MembershipRefusal? WhyNot(Configuration current, ConfigurationChange change) => change switch
    {
        _ when Added is not null => WhyNotAdd(current, Added, change.Witnesses.Count),
        { Operations: [(ConfigurationOperation.Remove, var id)] } => WhyNotRemove(Find(id)),
        { Operations: [(ConfigurationOperation.Promote, var id)] } => WhyNotPromote(Find(id)),
        { Priorities: [var (id, _)] } when Find(id) is null => new(NotFound),
        _ => null,
    };

    public MembershipRefusal? WhyNotMove(MemberId id, IReadOnlyList<string> urls) => Find(id) is null ? new(NotFound) : WhyNotAt(id, urls);

    private MembershipRefusal? WhyNotAt(MemberId id, IReadOnlyList<string> urls) =>
        Members.Any(member => member.Id != id && member.Urls.Intersect(urls).Any()) ? new(AddressInUse) : null;

    private MembershipRefusal? WhyNotAdd(Configuration current, ListedMember added, int addedWitnesses)
    {
        // The new member counts as down, even as a learner. A single voter may always get a second.
        ListedMember[] after = [.. Voters, added];
        bool needsQuorum = IsStrict && after.Length > 2;
        int witnesses = after.Count(voter => current.IsWitness(voter.Id)) + addedWitnesses;
        return added.IsLearner switch
        {
            false when !current.Quorums.Fit(after.Length, out string? why) => new(Invalid, Detail: $"{why}; change the sizes first, with veche member quorum"),
            false when !current.Quorums.Fit(after.Length, witnesses, out string? why) => new(Invalid, Detail: $"{why}; add members with data first"),
            false when needsQuorum && !Most(after, static voter => voter.HasStarted) => new(NotEnoughStarted),
            _ when needsQuorum && !Most(after, static voter => voter.IsHealthy) => new(Unhealthy),
            _ when WhyNotAt(added.Id, added.Urls) is { } inUse => inUse,
            true when Members.Count(static member => member.IsLearner) >= MaxLearners => new(TooManyLearners),
            _ => null,
        };
    }

    private MembershipRefusal? WhyNotRemove(ListedMember? leaving) => leaving switch
    {
        null => new(NotFound),
        _ when leaving.IsLearner || !IsStrict => null,
        _ when !Most([.. Voters.Except([leaving])], static voter => voter.HasStarted) => new(NotEnoughStarted),

        // A member that is down is no part of a quorum now. etcd takes any other for one of the healthy.
        { IsConnected: true } when Voters.Count(static voter => voter.IsHealthy) - 1 <= (Voters.Count() - 1) / 2 => new(Unhealthy),
        _ => null,
    };

    private MembershipRefusal? WhyNotPromote(ListedMember? learner) => learner switch
    {
        null => new(NotFound),
        { IsLearner: false } => new(NotLearner),
        { IsInSync: false } => new(NotCaughtUp, learner.Id),
        _ when IsStrict && !Most([.. Voters, learner], voter => voter.HasStarted || voter == learner) => new(NotEnoughStarted),
        _ => null,
    };

    private ListedMember? Find(MemberId id) => Members.FirstOrDefault(member => member.Id == id);

    private static bool Most(ListedMember[] voters, Func<ListedMember, bool> are) => voters.Count(are) > voters.Length / 2;
}

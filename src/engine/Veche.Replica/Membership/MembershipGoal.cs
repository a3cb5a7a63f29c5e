using Veche.Raft;
using static Veche.Replica.MembershipRule;

namespace Veche.Replica;

internal enum MembershipAction
{
    Done,
    Refuse,
    AddLearner,

    /// <summary>The operator has yet to start the new member.</summary>
    AwaitStart,

    /// <summary>Promotes the new member, and removes the old one in the same change where that is possible.</summary>
    Promote,

    /// <summary>A leader that removed itself would leave the others without one until they time out.</summary>
    TransferLeadership,
    Remove,
}

/// <summary>What to do next for a <see cref="MembershipGoal"/>.</summary>
internal sealed record MembershipStep(MembershipAction Action, ConfigurationChange? Change = null, MembershipRefusal? Refusal = null);

/// <summary>
/// Adds a voter, removes a member, or both. The next step follows from the members alone, so any leader can continue what another has begun.
/// The new member has no vote before it has caught up, and a healthy old one keeps its vote until then.
/// </summary>
/// <param name="Add">The new voter, or <see cref="MemberId.None"/>.</param>
/// <param name="Address">Where it listens; empty without one.</param>
/// <param name="Remove">The member to remove, or <see cref="MemberId.None"/>.</param>
internal sealed record MembershipGoal(MemberId Add, string Address, MemberId Remove)
{
    public static MembershipGoal Without(MemberId member) => new(MemberId.None, string.Empty, member);

    /// <summary>The step for the leader to take.</summary>
    /// <param name="current">The configuration in force: committed, and not joint.</param>
    /// <param name="leader">Who takes the step.</param>
    /// <param name="mayHaveBegun">An earlier step may have taken effect, so a member that is missing was removed and not mistyped.</param>
    /// <param name="configuredAddress">Where the leader has <see cref="Add"/> if the configuration does not say.</param>
    public MembershipStep Next(Configuration current, MemberId leader, bool mayHaveBegun, string? configuredAddress = null) => current.AddressOf(Add) switch
    {
        _ when Add == Remove => Refuse(ReplacesItself),

        // An earlier step would have stored the address, so this member was there before the call.
        null when current.Contains(Add) && configuredAddress != Address => Refuse(IdInUse, Add, configuredAddress),
        { } stored when !mayHaveBegun && stored != Address => Refuse(IdInUse, Add, stored),
        _ when !mayHaveBegun && !Remove.IsNone && !current.Contains(Remove) && !current.IsVoter(Add) =>
            Refuse(NotFound, Remove, MembershipRefusal.InDecimal(current.AllMembers)),
        _ => Plan(current, leader, maySwap: Remove != leader),
    };

    /// <summary>The step of a replacement through etcd's API, which changes one member at a time, and adds none while a voter is down.</summary>
    /// <param name="members">All.</param>
    /// <param name="leader">Who leads.</param>
    /// <param name="name">Of the new member.</param>
    /// <param name="urls">Of the new member.</param>
    public MembershipStep Next(IReadOnlyList<ListedMember> members, MemberId leader, string name, IReadOnlyList<string> urls)
    {
        ILookup<bool, MemberId> learns = members.ToLookup(static member => member.IsLearner, static member => member.Id);
        var current = Configuration.Of(learns[false], learns[true]);
        ListedMember? old = members.FirstOrDefault(member => member.Id == Remove);
        ListedMember? Other(Func<ListedMember, bool> matches) => members.Where(member => member != old || old.IsHealthy).FirstOrDefault(matches);
        return (members.FirstOrDefault(member => member.Id == Add), old) switch
        {
            ({ HasStarted: false }, _) => new(MembershipAction.AwaitStart),
            ({ } added, _) when added.Name != name => Refuse(OtherName, Add),
            (null, { IsLearner: true }) => Refuse(ReplacesLearner, Remove),
            (null, { }) when Other(static member => member.IsLearner) is { } learner => Refuse(TooManyLearners, learner.Id),
            (null, { }) when Other(static member => !member.IsHealthy) is { } down => Refuse(Unhealthy, down.Id),
            (null, { IsHealthy: false }) when !current.HasQuorum(member => member != Remove) => Refuse(NoQuorum, Remove),
            (null, _) when Other(member => member.Urls.Intersect(urls).Any()) is { } there => Refuse(AddressInUse, there.Id, there.Urls.Intersect(urls).First()),
            (null, _) when Other(member => member.Name == name) is { } namesake => Refuse(NameInUse, namesake.Id),
            (null, { IsHealthy: false }) => Without(Remove).Plan(current, MemberId.None, maySwap: false),
            _ => Plan(current, leader, maySwap: false),
        };
    }

    private static MembershipStep Refuse(MembershipRule rule, MemberId member = default, string? detail = null) =>
        new(MembershipAction.Refuse, Refusal: new(rule, member, detail));

    private MembershipStep Plan(Configuration current, MemberId leader, bool maySwap)
    {
        ConfigurationOperation operation = current.IsLearner(Add) ? ConfigurationOperation.Promote : ConfigurationOperation.AddVoter;
        (ConfigurationOperation, MemberId)[] adding = Add.IsNone || current.IsVoter(Add) ? [] : [(operation, Add)];
        (ConfigurationOperation, MemberId)[] removing = current.Contains(Remove) ? [(ConfigurationOperation.Remove, Remove)] : [];
        var whole = new ConfigurationChange([.. adding, .. removing], default);
        MembershipStep step = (adding, removing) switch
        {
            ([], []) => new(MembershipAction.Done),

            // The whole goal is tried out first, so that no learner is left behind by one that cannot be reached.
            _ when !whole.TryApply(current, out _, out string? invalid) => Refuse(Invalid, detail: invalid),
            ([], _) when Remove == leader => new(MembershipAction.TransferLeadership),
            ([], _) => new(MembershipAction.Remove, whole),
            _ when current.IsLearner(Add) => new(MembershipAction.Promote, maySwap ? whole : new ConfigurationChange(adding, default)),
            _ => new(
                MembershipAction.AddLearner,
                ConfigurationChange.Of(ConfigurationOperation.AddLearner, Add) with { Addresses = new Dictionary<MemberId, string> { [Add] = Address } }),
        };
        return step.Change is { } change && change.TryApply(current, out Configuration? next, out _) && !IsSafe(current, next, leader)
            ? throw new InvariantBrokenException($"{this} must not lead from {current} to {next}")
            : step;
    }

    /// <summary>Only a learner gains a vote. Only the old member loses one: not as the leader, and not before the new one votes.</summary>
    private bool IsSafe(Configuration current, Configuration next, MemberId leader) =>
        next.Voters.Except(current.Voters).All(current.IsLearner)
        && current.Voters.Except(next.Voters).All(voter => voter == Remove && voter != leader && (Add.IsNone || next.IsVoter(Add)));
}

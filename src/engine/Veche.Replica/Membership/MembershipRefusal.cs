using Veche.Raft;

namespace Veche.Replica;

/// <summary>Why a goal or a change of membership is refused.</summary>
internal enum MembershipRule
{
    Invalid,
    ReplacesItself,
    IdInUse,
    NotFound,
    NoAddress,
    NotCaughtUp,
    NoQuorum,

    // Only through etcd's API. The server has their texts.
    NotEnoughStarted,
    Unhealthy,
    AddressInUse,
    TooManyLearners,
    NotLearner,
    NameInUse,
    OtherName,
    ReplacesLearner,
}

/// <param name="Rule">What is wrong.</param>
/// <param name="Member">The member that it is about, if any.</param>
/// <param name="Detail">The address, the ids, or the protocol's reason.</param>
internal sealed record MembershipRefusal(MembershipRule Rule, MemberId Member = default, string? Detail = null)
{
    /// <summary>Ids as an embedding application writes them in its settings and calls.</summary>
    public static string InDecimal(IEnumerable<MemberId> members) => string.Join(", ", members.Select(static member => member.Value));

    public override string ToString() => Rule switch
    {
        MembershipRule.ReplacesItself => "a member cannot replace itself: the new one needs a new id",
        MembershipRule.IdInUse => $"member {Member.Value} exists already, at {Detail ?? "an unknown address"}. A new member needs a new id",
        MembershipRule.NotFound => $"member {Member.Value} is not in the cluster, whose members are {Detail}",
        MembershipRule.NoAddress => $"member {Member.Value} has no address, so it cannot become a voter. Check its id, or add it with AddMemberAsync",
        MembershipRule.NotCaughtUp => $"learner {Member.Value} is unreachable or has not caught up, so it cannot be promoted yet",
        MembershipRule.NoQuorum => $"the change would leave no quorum: these voters are unreachable or behind: {Detail}",
        _ => Detail ?? Rule.ToString(),
    };
}

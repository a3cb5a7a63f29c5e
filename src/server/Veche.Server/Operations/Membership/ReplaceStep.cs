using Grpc.Core;
using Veche.Api;
using Veche.Api.Members;
using Veche.Api.Membership;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Server.Membership;

/// <summary>The next step of a <see cref="MembershipGoal"/> in the terms of etcd's API, for <c>veche member replace</c> and the dashboard.</summary>
/// <param name="Old">Null when it is removed.</param>
/// <param name="New">Null before it is added.</param>
/// <param name="Request">Null when the replacement is done, or the new member has yet to be started.</param>
/// <param name="HandsOver">The old member hands leadership to the new one before the request.</param>
internal sealed record ReplaceStep(Member? Old, Member? New, MembershipRequest? Request, bool HandsOver)
{
    public bool AwaitsStart => New is { Name.Length: 0 };

    public bool RemovesOldFirst => New is null && Request is { HasRemove: true };

    /// <summary>Checks the new member's name, and normalizes its URLs.</summary>
    /// <exception cref="RpcException">The member could not be started with them.</exception>
    public static ReplaceRequest Wanted(ulong oldId, string name, IEnumerable<string> urls)
    {
        if (name.Length == 0 || name.Any(static letter => letter is ',' or '=' || char.IsControl(letter)))
        {
            throw Refuse("the new member needs a name without ',' and '='", StatusCode.InvalidArgument);
        }

        return PeerUrls.TryNormalize(urls, out List<string>? normalized)
            ? new ReplaceRequest { OldId = oldId, Name = name, PeerUrls = { normalized } }
            : throw Refuse("a peer URL needs a scheme, a host and a port, and no path, such as https://10.0.0.4:2380", StatusCode.InvalidArgument);
    }

    /// <exception cref="RpcException">It would not be safe, or makes no sense.</exception>
    public static ReplaceStep Next(ReplaceRequest wanted, IReadOnlyList<Member> members, Func<ulong, bool> isHealthy, bool oldLeads)
    {
        // The cluster chooses the new member's id. Until then, any unused one stands for it.
        Member? added = members.FirstOrDefault(member => member.ID != wanted.OldId && PeerUrls.Are(member, wanted.PeerUrls));
        ulong id = added?.ID ?? Enumerable.InfiniteSequence(1ul, 1ul).Except(members.Select(static member => member.ID)).First();
        var goal = new MembershipGoal(new MemberId(id), string.Empty, new MemberId(wanted.OldId));
        MembershipStep step = goal.Next(
            [.. members.Select(member => MemberDirectory.Listed(member, isHealthy(member.ID)))], oldLeads ? goal.Remove : default, wanted.Name, wanted.PeerUrls);
        MembershipRequest? request = step.Action switch
        {
            _ when step.Refusal is { } refusal => throw Refuse(Explain(refusal, wanted, members)),
            MembershipAction.AddLearner => new() { Add = new Member { IsLearner = true, PeerURLs = { wanted.PeerUrls } } },
            MembershipAction.Promote => new() { Promote = id },
            MembershipAction.Remove or MembershipAction.TransferLeadership => new() { Remove = wanted.OldId },
            _ => null,
        };
        return new(members.FirstOrDefault(member => member.ID == wanted.OldId), added, request, step.Action == MembershipAction.TransferLeadership);
    }

    /// <summary>By <see cref="HealthCheck.Status"/>. The old member only has to vote: its errors may be why it is replaced.</summary>
    public static bool IsFit(ulong leader, IEnumerable<string> errors, bool isOld) =>
        leader != 0 && (isOld || !errors.Any(static error => error.StartsWith("veche:", StringComparison.Ordinal)));

    public static string Display(Member member) => member.Name.Length > 0 ? member.Name : $"{member.ID:x}";

    public static RpcException Refuse(string message, StatusCode code = StatusCode.FailedPrecondition) => new(new Status(code, message));

    private static string Explain(MembershipRefusal refusal, ReplaceRequest wanted, IReadOnlyList<Member> members)
    {
        Member member = members.FirstOrDefault(known => known.ID == refusal.Member.Value) ?? new();
        string name = Display(member);
        string urls = string.Join(',', member.PeerURLs);
        return refusal.Rule switch
        {
            MembershipRule.OtherName => $"the member at {urls} has the name '{name}', not '{wanted.Name}'. Correct the peer URL or the name",
            MembershipRule.ReplacesLearner => $"{name} is a learner, and has no vote to hand over: remove it (`veche member remove {member.ID:x}`) and add another",
            MembershipRule.TooManyLearners => $"there is a learner already ({name}, {urls}): promote or remove it first",
            MembershipRule.Unhealthy => $"{name} does not answer at {string.Join(',', member.ClientURLs.DefaultIfEmpty("any client URL"))}, or knows no leader. "
                + "A full disk or a quarantine counts too. All members except the replaced one must be healthy: see `veche status`",
            MembershipRule.NoQuorum => $"{members.Count - 1} of {members.Count} members are healthy, which is no quorum, so nothing can be changed. "
                + "docs/runbooks.md says how to recover a cluster that has lost its majority",
            MembershipRule.AddressInUse => $"{name} is at {refusal.Detail}, and the new member cannot be there at the same time: give it another peer URL"
                + (member.ID == wanted.OldId ? $", or stop {name} first" : string.Empty),
            MembershipRule.NameInUse => $"a member has the name '{name}' already: choose another",
            _ => refusal.ToString(),
        };
    }
}

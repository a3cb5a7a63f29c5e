using Veche.Raft;

namespace Veche.Replica;

/// <summary>Asks the leader to refuse a configuration change that could stop the cluster, and tells it what the host has found out beforehand.</summary>
/// <param name="Reachable">Members that the change adds and that answer at their address. The leader has no other contact with them yet.</param>
/// <param name="Loading">Learners whose state machine lacks committed entries, whatever their log holds.</param>
internal sealed record MembershipChecks(IReadOnlyCollection<MemberId> Reachable, IReadOnlyCollection<MemberId> Loading)
{
    /// <summary>Members whose addresses are kept outside the configuration.</summary>
    internal IReadOnlyCollection<MemberId> Addressed { get; init; } = [];

    /// <summary>For a change that was requested through etcd's API.</summary>
    internal EtcdPolicy? Policy { get; init; }

    /// <summary>Why the change must not be appended now; null when it may.</summary>
    /// <param name="current">The configuration in force: committed, and not joint.</param>
    /// <param name="change">What is requested.</param>
    /// <param name="isReady">Whether a present member has answered since the change was requested, and holds all that was committed then.</param>
    /// <param name="isOverdue">The members have had an election timeout to answer.</param>
    /// <param name="isFinal">No later answer counts.</param>
    internal MembershipRefusal? WhyNot(Configuration current, ConfigurationChange change, Func<MemberId, bool> isReady, bool isOverdue, out bool isFinal)
    {
        isFinal = true;
        if (Policy?.WhyNot(current, change) is { } refusal)
        {
            return refusal;
        }

        if (!change.TryApply(current, out Configuration? next, out string? invalid))
        {
            return new(MembershipRule.Invalid, Detail: invalid);
        }

        if (!next.IsJoint || Policy is { IsStrict: false })
        {
            return null;
        }

        foreach (MemberId voter in next.Voters.Except(current.Voters))
        {
            if (next.AddressOf(voter) is null && !Addressed.Contains(voter))
            {
                return new(MembershipRule.NoAddress, voter);
            }

            if (Loading.Contains(voter) || (current.IsLearner(voter) && !isReady(voter)))
            {
                isFinal = isOverdue || Loading.Contains(voter);
                return new(MembershipRule.NotCaughtUp, voter);
            }
        }

        // A change takes effect when it is appended, and only a quorum of the new voters could undo it.
        // With flexible quorums, a cluster may commit although it could not elect. It must be able to change its way out of that.
        bool elects = next.LeaveJoint().HasElectionQuorum(Counts) || (isOverdue && !current.HasElectionQuorum(Counts));
        isFinal = isOverdue;
        return next.HasCommitQuorum(Counts) && elects
            ? null
            : new(MembershipRule.NoQuorum, Detail: MembershipRefusal.InDecimal(next.Voters.Where(voter => !Counts(voter))));

        bool Counts(MemberId member) => current.Contains(member) ? isReady(member) : Reachable.Contains(member);
    }
}

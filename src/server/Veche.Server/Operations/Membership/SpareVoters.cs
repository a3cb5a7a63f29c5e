using Veche.Raft;

namespace Veche.Server.Membership;

/// <summary>Asks <see cref="FaultTolerance"/> for the dashboard and the alert, as <c>veche status</c> does.</summary>
internal static class SpareVoters
{
    /// <param name="configuration">In force.</param>
    /// <param name="follows">Whether a voter is healthy, and leads or follows the leader.</param>
    /// <param name="behindWitnesses">As the leader knows them.</param>
    public static int Of(Configuration configuration, Func<MemberId, bool> follows, IEnumerable<MemberId> behindWitnesses)
    {
        MemberId[] healthy = [.. configuration.Voters.Where(follows)];
        int electable = healthy.Except(behindWitnesses).Count(voter => configuration.PriorityOf(voter) > 0);
        int voters = configuration.Voters.Count;
        return FaultTolerance.Of(healthy.Length, electable, configuration.Quorums.CommitOf(voters), configuration.Quorums.ElectionOf(voters));
    }
}

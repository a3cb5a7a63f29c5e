namespace Veche.Client;

/// <summary>
/// The cluster's membership. A change is not retried once it may have started: after <see cref="VecheOutcomeUnknownException"/>, list the members to see
/// whether it took effect. The client's own endpoints do not change with the membership.
/// </summary>
public interface IVecheMembers
{
    /// <summary>Lists the members.</summary>
    /// <param name="linearizable">False to accept one member's possibly stale view, which needs no quorum. etcd 3.4 always answers that way.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task<IReadOnlyList<ClusterMember>> ListAsync(bool linearizable = true, CancellationToken cancellationToken = default);

    /// <summary>Adds a voting member, which counts for the quorum at once. It is safer to add a learner and promote it.</summary>
    /// <returns>The new member. Its name is empty until it has started.</returns>
    Task<ClusterMember> AddAsync(IReadOnlyList<string> peerUrls, CancellationToken cancellationToken = default);

    /// <summary>Adds a learner: a member that replicates the log and does not vote.</summary>
    /// <returns>The new member. Its name is empty until it has started.</returns>
    Task<ClusterMember> AddLearnerAsync(IReadOnlyList<string> peerUrls, CancellationToken cancellationToken = default);

    /// <summary>Makes a learner a voting member.</summary>
    /// <exception cref="VecheRefusedException">The member is not a learner, or has not caught up yet.</exception>
    Task PromoteAsync(ulong id, CancellationToken cancellationToken = default);

    /// <summary>Changes a member's peer URLs. etcd 3.4 and 3.5 list a learner as a voter afterwards.</summary>
    Task UpdateAsync(ulong id, IReadOnlyList<string> peerUrls, CancellationToken cancellationToken = default);

    /// <summary>Removes a member.</summary>
    /// <exception cref="VecheRefusedException">There is no such member, or the cluster would lose its quorum.</exception>
    Task RemoveAsync(ulong id, CancellationToken cancellationToken = default);
}

/// <summary>A member of the cluster.</summary>
/// <param name="Id">The member ID, which command-line tools print in hexadecimal.</param>
/// <param name="Name">Its name; empty until it has started.</param>
/// <param name="PeerUrls">Where other members reach it.</param>
/// <param name="ClientUrls">Where clients reach it; empty until it has started.</param>
/// <param name="IsLearner">True when the member does not vote.</param>
public sealed record ClusterMember(ulong Id, string Name, IReadOnlyList<string> PeerUrls, IReadOnlyList<string> ClientUrls, bool IsLearner);

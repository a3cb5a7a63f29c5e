using System.Net;
using Veche.Hosting.Peers;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Hosting;

/// <summary>Adds, replaces and removes members.</summary>
public sealed partial class ReplicaHost
{
    /// <summary>
    /// Adds a voter, from any member. The new member must run already, with <see cref="ReplicaHostOptions.Join"/> and an empty directory. It becomes a
    /// learner first and is promoted when it has caught up, however long that takes; commands go on meanwhile. The change survives a change of leader.
    /// </summary>
    /// <param name="member">An id that the cluster has never used.</param>
    /// <param name="address">Where the others reach it. It is stored in the log.</param>
    /// <param name="cancellationToken">Stops waiting. The new member may remain a learner; call again, or remove it.</param>
    /// <exception cref="RefusedException">The change is invalid or unsafe, or the new member or the leader is unreachable. Nothing has changed.</exception>
    /// <exception cref="OutcomeUnknownException">The change was begun and made no progress for the request timeout. Call again to continue it.</exception>
    public Task AddMemberAsync(MemberId member, DnsEndPoint address, CancellationToken cancellationToken = default) =>
        ReachAsync(new MembershipGoal(Required(member), Format(address), MemberId.None), mayHaveBegun: false, cancellationToken);

    /// <summary>Adds a voter as <see cref="AddMemberAsync"/> does, and removes another when the new one has caught up.</summary>
    /// <param name="old">The member to remove. It may be down, the leader, or this member.</param>
    /// <param name="member">An id that the cluster has never used.</param>
    /// <param name="address">Where the others reach the new member.</param>
    /// <param name="cancellationToken">Stops waiting. The new member may remain a learner; call again, or remove it.</param>
    /// <exception cref="RefusedException">As for <see cref="AddMemberAsync"/>.</exception>
    /// <exception cref="OutcomeUnknownException">As for <see cref="AddMemberAsync"/>.</exception>
    public Task ReplaceMemberAsync(MemberId old, MemberId member, DnsEndPoint address, CancellationToken cancellationToken = default) =>
        ReachAsync(new MembershipGoal(Required(member), Format(address), Required(old)), mayHaveBegun: false, cancellationToken);

    /// <summary>
    /// Removes a member, from any member. A leader hands leadership over first. The removed member stops itself with a <see cref="MemberExpelledException"/>
    /// within a few election timeouts, or when it next reaches the others.
    /// </summary>
    /// <exception cref="RefusedException">There is no such member, or the reachable voters would be no quorum. The members are unchanged.</exception>
    /// <exception cref="OutcomeUnknownException">The member may or may not have been removed.</exception>
    public Task RemoveMemberAsync(MemberId member, CancellationToken cancellationToken = default) =>
        ReachAsync(MembershipGoal.Without(Required(member)), mayHaveBegun: false, cancellationToken);

    /// <inheritdoc/>
    public Task ChangeConfigurationAsync(ConfigurationChange change, CancellationToken cancellationToken = default) =>
        ((IReplicaHost)this).ChangeConfigurationAsync(change, policy: null, cancellationToken);

    async Task IReplicaHost.ChangeConfigurationAsync(ConfigurationChange change, EtcdPolicy? policy, CancellationToken cancellationToken)
    {
        change = Roster.Complete(change, _links.AddressOf);
        MembershipChecks checks = Status.Role == Role.Leader ? await _probes.ChecksForAsync(change, cancellationToken).ConfigureAwait(false) : new([], []);
        await CheckAndChangeAsync(change, checks with { Policy = policy }, cancellationToken).ConfigureAwait(false);
    }

    private Task CheckAndChangeAsync(ConfigurationChange change, MembershipChecks checks, CancellationToken cancellationToken) =>
        _administration.ChangeConfigurationAsync(
            change, checks with { Addressed = [.. Status.Configuration.Learners.Where(learner => Roster.AddressesOf(learner).Any())] }, cancellationToken);

    private static MemberId Required(MemberId member) => member.IsNone ? throw new ArgumentException("Member ids begin at 1.", nameof(member)) : member;

    private static string Format(DnsEndPoint address) =>
        PeerAddresses.Format(address) ?? throw new ArgumentException($"An address has at most {Configuration.MaxAddressBytes} bytes.", nameof(address));

    internal Task ReachAsync(MembershipGoal goal, bool mayHaveBegun, CancellationToken cancellationToken)
    {
        _life.ThrowIfOver();
        return new MembershipCoordinator(this, _options, _log, _life).ReachAsync(goal, mayHaveBegun, cancellationToken);
    }
}

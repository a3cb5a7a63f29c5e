using Veche.Raft;
using Veche.Replica;

namespace Veche.Hosting;

/// <summary>A running member. Thread-safe.</summary>
public interface IReplicaHost
{
    /// <summary>This member's id.</summary>
    MemberId Id { get; }

    /// <summary>A recent, consistent view of the member. Cheap: published by the loop after each batch, never computed on call.</summary>
    MemberStatus Status { get; }

    /// <summary>False while commands are refused because the disk is full.</summary>
    bool HasRoom => true;

    /// <summary>
    /// Proposes a command, waits until it is committed and applied at this member, and returns the result that <c>IStateMachine.Apply</c> set. A follower
    /// forwards it to the leader. Without a leader, the command waits for one until the deadline.
    /// </summary>
    /// <param name="command">The command. Its buffer must not be reused; plain bytes are copied into a new one.</param>
    /// <param name="cancellationToken">Ends the wait at once, and drops the command. If it has left this member, it may still take effect.</param>
    /// <exception cref="OutcomeUnknownException">The deadline passed or the member stopped after the command may have been proposed: it may
    /// still take effect.</exception>
    /// <exception cref="RefusedException">The command was not proposed, and will not be.</exception>
    ValueTask<object?> ProposeAsync(CommandBuffer command, CancellationToken cancellationToken = default);

    /// <summary>The same with <see cref="ProposalTerms.AwaitsOutcome"/>.</summary>
    /// <param name="command">The command.</param>
    /// <param name="isBrief">The caller only sends the answer afterwards, and waits for nothing. The thread that applies may run it, when the command came alone.</param>
    /// <param name="cancellationToken">Cancelled when the client is gone.</param>
    internal ValueTask<object?> ProposeForClientAsync(CommandBuffer command, bool isBrief, CancellationToken cancellationToken) =>
        ProposeAsync(command, CancellationToken.None);

    /// <summary>Proposes a command, and returns when the given terms are met. That can be before the commit, or after this member has applied it.</summary>
    /// <exception cref="OutcomeUnknownException">The deadline passed or the member stopped, and the command may still take effect.</exception>
    /// <exception cref="RuleNotReachedException">This member applied the command, but its rule was not satisfied before the deadline.</exception>
    /// <exception cref="RefusedException">The command was not proposed, and will not be.</exception>
    ValueTask<ProposalOutcome> ProposeAsync(CommandBuffer command, ProposalTerms terms, CancellationToken cancellationToken = default);

    /// <summary>
    /// Waits until this member's state machine may serve a linearizable read (ReadIndex, thesis §6.4), and returns the index that was waited for.
    /// </summary>
    /// <param name="cancellationToken">Ends the wait at once.</param>
    /// <exception cref="RefusedException">No leader confirmed the read before the deadline, or the member is stopping.</exception>
    ValueTask<long> ReadBarrierAsync(CancellationToken cancellationToken = default);

    /// <summary>Waits for a read barrier that may allow a lease read or bounded staleness. Returns this member's applied index.</summary>
    /// <exception cref="RefusedException">No leader confirmed the read before the deadline, or the member is stopping.</exception>
    ValueTask<long> ReadBarrierAsync(ReadBarrier barrier, CancellationToken cancellationToken = default);

    /// <summary>
    /// Hands leadership to another voter (the best one for <see cref="MemberId.None"/>) and returns when this member has seen the new leader.
    /// </summary>
    /// <exception cref="RefusedException">Not the leader, a bad transferee, or the transferee was not elected within an election timeout.</exception>
    Task TransferLeadershipAsync(MemberId to, CancellationToken cancellationToken = default);

    /// <summary>
    /// Makes one configuration change at the leader, and returns once it is committed and applied here. It is refused when a new voter has no address, a
    /// promoted learner has not caught up, or the voters that answer within an election timeout would be no quorum.
    /// </summary>
    /// <exception cref="RefusedException">The change was refused; nothing has changed.</exception>
    /// <exception cref="OutcomeUnknownException">Leadership was lost or the deadline passed on the way.</exception>
    Task ChangeConfigurationAsync(ConfigurationChange change, CancellationToken cancellationToken = default);

    /// <summary>The same, with more rules for the leader's check.</summary>
    internal Task ChangeConfigurationAsync(ConfigurationChange change, EtcdPolicy? policy, CancellationToken cancellationToken) => throw new NotSupportedException();

    /// <summary>Sends a request to another member's <see cref="ICallHandler"/> over the peer connection, bypassing the log.</summary>
    /// <exception cref="RefusedException">The member is not reachable, or answered with an error.</exception>
    ValueTask<ReadOnlyMemory<byte>> CallAsync(MemberId to, ReadOnlyMemory<byte> request, CancellationToken cancellationToken = default);

    /// <summary>How long this member has been continuously connected to another; null when it is not connected, and by default.</summary>
    TimeSpan? ConnectedFor(MemberId member) => null;

    /// <summary>True while this member has a connection to another. Default: as <see cref="ConnectedFor"/> says.</summary>
    bool IsConnected(MemberId member) => ConnectedFor(member) is not null;

    /// <summary>
    /// Marks the state as untrusted, and requests another member's state. The member stops applying entries, transfers leadership, does not campaign, and fails
    /// waiting calls. <see cref="MemberStatus.Trust"/> shows the progress. The application must stop serving reads itself.
    /// </summary>
    /// <param name="reason">The damage or difference that was found.</param>
    /// <param name="isReplaced">True when the state was replaced before the member started, and only needs verification. Default false.</param>
    /// <exception cref="NotSupportedException">This host cannot replace its state; the default.</exception>
    void Distrust(string reason, bool isReplaced = false) =>
        throw new NotSupportedException($"This host cannot replace its state, which is not to be trusted: {reason}");

    /// <summary>
    /// Marks the replaced state as verified, so the member may lead again. Does nothing unless its trust is <see cref="StateTrust.Verifying"/>.
    /// </summary>
    /// <exception cref="NotSupportedException">This host cannot replace its state; the default.</exception>
    void StateVerified() => throw new NotSupportedException("This host cannot replace its state.");
}

/// <summary>What a read waits for.</summary>
/// <param name="AllowLease">
/// Lets the leader answer from its lease. Without <see cref="ReplicaHostOptions.LeaseClockDriftBoundMs"/>, it still asks a quorum. Default false.
/// </param>
/// <param name="MaxEntriesBehind">The state machine may lack this many entries of what the leader confirmed. Default 0.</param>
public readonly record struct ReadBarrier(bool AllowLease = false, long MaxEntriesBehind = 0);

/// <summary>Answers other members' <see cref="IReplicaHost.CallAsync"/>.</summary>
public interface ICallHandler
{
    /// <summary>Answers a call. An exception becomes a <see cref="RefusedException"/> at the caller.</summary>
    ValueTask<ReadOnlyMemory<byte>> HandleAsync(MemberId from, ReadOnlyMemory<byte> request, CancellationToken cancellationToken);
}

/// <summary>Receives a member's events. Called on the replica loop's thread, so it must not block.</summary>
public interface IReplicaObserver
{
    /// <summary>Role, term or leader changed.</summary>
    void LeadershipChanged(MemberStatus status);

    /// <summary>The state was found to be damaged or to differ; called from any thread, perhaps more than once. Ignored by default.</summary>
    void StateDamaged(string reason)
    {
    }

    /// <summary>The state became trusted or untrusted. Ignored by default.</summary>
    void TrustChanged(StateTrust trust)
    {
    }

    /// <summary>The configuration in force changed.</summary>
    void ConfigurationChanged(Configuration configuration);

    /// <summary>The member has stopped itself after a fatal error, such as a failed disk or a damaged log.</summary>
    void Failed(Exception reason);
}

/// <summary>The command may or may not take effect.</summary>
public sealed class OutcomeUnknownException(string message) : Exception(message)
{
    /// <summary>The command's identity; null when no command was created, or it is unknown.</summary>
    public CommandIdentity? Command { get; init; }
}

/// <summary>The request had no effect and will have none, so it is safe to retry.</summary>
/// <param name="reason">The reason for a refusal.</param>
/// <param name="message">The error message.</param>
public sealed class RefusedException(RefusalReason reason, string message) : Exception(message)
{
    /// <summary>The reason for a refusal.</summary>
    public RefusalReason Reason { get; } = reason;

    internal MembershipRefusal? Cause { get; init; }
}

/// <summary>The reason for a refusal.</summary>
public enum RefusalReason
{
    /// <summary>No leader was known until the deadline.</summary>
    NoLeader,

    /// <summary>The request needs the leader, and this member is not the leader.</summary>
    NotLeader,

    /// <summary>The deadline passed before anything was done.</summary>
    TimedOut,

    /// <summary>Too many requests are queued; retry later.</summary>
    TooBusy,

    /// <summary>The command is larger than the limit.</summary>
    TooLarge,

    /// <summary>The disk has no space for the log.</summary>
    NoSpace,

    /// <summary>The transferee is unknown, not a voter, or this member.</summary>
    BadTransferee,

    /// <summary>Another configuration change is under way.</summary>
    ConfigurationBusy,

    /// <summary>The configuration change is invalid, or could stop the cluster.</summary>
    ConfigurationInvalid,

    /// <summary>The other member is not reachable or answered with an error.</summary>
    Unreachable,

    /// <summary>The member is stopping.</summary>
    Stopping,

    /// <summary>The command uses a name, a property or a value that not all members have yet.</summary>
    NotActive,

    /// <summary>This member's state differs from that of the majority, and is being replaced. Ask another member.</summary>
    StateDiffers,
}

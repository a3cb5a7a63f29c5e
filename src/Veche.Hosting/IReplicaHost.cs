using Veche.Raft;
using Veche.Replica;

namespace Veche.Hosting;

/// <summary>A running member as the code around it sees it. All of it may be called from any thread.</summary>
public interface IReplicaHost
{
    /// <summary>Who this member is.</summary>
    MemberId Id { get; }

    /// <summary>A recent, consistent view of the member. Cheap: published by the loop after each batch, never computed on call.</summary>
    MemberStatus Status { get; }

    /// <summary>False while commands are refused because the disk is full.</summary>
    bool HasRoom => true;

    /// <summary>
    /// Has a command committed and applied here, and returns what <c>IStateMachine.Apply</c> set as its result. Any member may be asked; a follower
    /// forwards to the leader, and without a leader the command waits for one until the deadline.
    /// </summary>
    /// <param name="command">The command, in a buffer that is not used again; bytes from elsewhere are copied into one.</param>
    /// <param name="cancellationToken">Ends the wait at once. The command may still take effect.</param>
    /// <exception cref="OutcomeUnknownException">The deadline passed or the member stopped after the command may have been proposed: it may
    /// still take effect.</exception>
    /// <exception cref="RefusedException">It was not and will not be proposed.</exception>
    ValueTask<object?> ProposeAsync(CommandBuffer command, CancellationToken cancellationToken = default);

    /// <summary>
    /// The same for a caller that only sends the answer afterwards, and waits for nothing. The thread that applies may run it, when the command came alone.
    /// </summary>
    internal ValueTask<object?> ProposeBriefAsync(CommandBuffer command) => ProposeAsync(command);

    /// <summary>The same on other terms: answered when these are met, be that before the command is committed or later than it is applied here.</summary>
    /// <exception cref="OutcomeUnknownException">As above.</exception>
    /// <exception cref="RuleNotReachedException">The deadline passed after the command was applied here, before the rest was reached.</exception>
    /// <exception cref="RefusedException">As above.</exception>
    ValueTask<ProposalOutcome> ProposeAsync(CommandBuffer command, ProposalTerms terms, CancellationToken cancellationToken = default);

    /// <summary>
    /// Waits until this member's state machine may serve a linearizable read (ReadIndex, thesis §6.4), and returns the index that was waited for.
    /// </summary>
    /// <param name="cancellationToken">Ends the wait at once.</param>
    /// <exception cref="RefusedException">No leader confirmed the read before the deadline, or the member is stopping.</exception>
    ValueTask<long> ReadBarrierAsync(CancellationToken cancellationToken = default);

    /// <summary>The same, less strict in a way that is named. Returns the index that is applied here.</summary>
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

    /// <summary>Asks another member's <see cref="ICallHandler"/> something outside the log, over the peer connection.</summary>
    /// <exception cref="RefusedException">The member is not reachable, or answered with an error.</exception>
    ValueTask<ReadOnlyMemory<byte>> CallAsync(MemberId to, ReadOnlyMemory<byte> request, CancellationToken cancellationToken = default);

    /// <summary>How long this member has had a connection to another without a break; null when it has none. Default: none.</summary>
    TimeSpan? ConnectedFor(MemberId member) => null;

    /// <summary>True while this member has a connection to another. Default: as <see cref="ConnectedFor"/> says.</summary>
    bool IsConnected(MemberId member) => ConnectedFor(member) is not null;

    /// <summary>
    /// The state is not to be trusted: nothing more is applied to it, the member hands leadership over and does not campaign, callers that wait for an answer
    /// are told, and another member is asked for its state. <see cref="MemberStatus.Trust"/> says how far it is. Whoever serves the state must stop by itself.
    /// </summary>
    /// <param name="reason">What was found.</param>
    /// <param name="isReplaced">It has been replaced already, before the member was started, and only has still to be verified. Default false.</param>
    /// <exception cref="NotSupportedException">This host cannot replace its state; the default.</exception>
    void Distrust(string reason, bool isReplaced = false) =>
        throw new NotSupportedException($"This host cannot replace its state, which is not to be trusted: {reason}");

    /// <summary>The new state is right: the member may lead again. Does nothing unless its trust is <see cref="StateTrust.Verifying"/>.</summary>
    /// <exception cref="NotSupportedException">This host cannot replace its state; the default.</exception>
    void StateVerified() => throw new NotSupportedException("This host cannot replace its state.");
}

/// <summary>What a read waits for.</summary>
/// <param name="AllowLease">The leader may answer from its lease, which rests on the bound on clocks (<see cref="ReplicaHostOptions.LeaseClockDriftBoundMs"/>);
/// where that is not set, a quorum is asked. Default false.</param>
/// <param name="MaxEntriesBehind">The state machine may lack this many entries of what the leader confirmed. Default 0.</param>
public readonly record struct ReadBarrier(bool AllowLease = false, long MaxEntriesBehind = 0);

/// <summary>Answers other members' <see cref="IReplicaHost.CallAsync"/>.</summary>
public interface ICallHandler
{
    /// <summary>Answers a call. An exception becomes a <see cref="RefusedException"/> at the caller.</summary>
    ValueTask<ReadOnlyMemory<byte>> HandleAsync(MemberId from, ReadOnlyMemory<byte> request, CancellationToken cancellationToken);
}

/// <summary>Told about what happens to a member; called on the loop's thread, so it must return at once.</summary>
public interface IReplicaObserver
{
    /// <summary>Role, term or leader changed.</summary>
    void LeadershipChanged(MemberStatus status);

    /// <summary>The state was found to be damaged or to differ; called from any thread, perhaps more than once. Ignored by default.</summary>
    void StateDamaged(string reason)
    {
    }

    /// <summary>Whether the state may be shown has changed. Ignored by default.</summary>
    void TrustChanged(StateTrust trust)
    {
    }

    /// <summary>The configuration in force changed.</summary>
    void ConfigurationChanged(Configuration configuration);

    /// <summary>The member cannot go on (its disk failed, its log is damaged) and has stopped itself.</summary>
    void Failed(Exception reason);
}

/// <summary>The command may or may not take effect.</summary>
public sealed class OutcomeUnknownException(string message) : Exception(message)
{
    /// <summary>Which command; null when none was made, or it is not known.</summary>
    public CommandIdentity? Command { get; init; }
}

/// <summary>The request had no effect and will have none, so it is safe to retry.</summary>
/// <param name="reason">Why, for code.</param>
/// <param name="message">Why, for people.</param>
public sealed class RefusedException(RefusalReason reason, string message) : Exception(message)
{
    /// <summary>Why.</summary>
    public RefusalReason Reason { get; } = reason;

    internal MembershipRefusal? Cause { get; init; }
}

/// <summary>Why a member did not do what it was asked.</summary>
public enum RefusalReason
{
    /// <summary>No leader was known until the deadline.</summary>
    NoLeader,

    /// <summary>Only the leader can, and this member is not it.</summary>
    NotLeader,

    /// <summary>The deadline passed before anything was done.</summary>
    TimedOut,

    /// <summary>Too much is waiting already; try again later.</summary>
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

using Veche.Hosting;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Embedding;

/// <summary>A state machine that this application replicates with the other members. Thread-safe.</summary>
/// <typeparam name="TStateMachine">The replicated state machine.</typeparam>
public interface IReplica<TStateMachine>
    where TStateMachine : class, IStateMachine
{
    /// <summary>True while this member leads, as far as it knows: another one may have been elected a moment ago.</summary>
    bool IsLeader { get; }

    /// <summary>The leader that this member knows of; <see cref="MemberId.None"/> without one.</summary>
    MemberId Leader { get; }

    /// <summary>Cancelled when this member's current leadership ends; already cancelled while it does not lead.</summary>
    CancellationToken LeadershipToken => throw Unsupported();

    /// <summary>
    /// Why the member has stopped itself, such as a <see cref="StateMachineFailedException"/>, or a <see cref="MemberExpelledException"/> after its removal;
    /// null while it runs.
    /// </summary>
    Exception? Failure { get; }

    /// <summary>The underlying host, for detailed status, leadership transfer and single configuration changes.</summary>
    /// <exception cref="InvalidOperationException">The application has not been started.</exception>
    IReplicaHost Host { get; }

    /// <inheritdoc cref="CommandProposer.ProposeAsync{TResult}(ICommand{TResult}, CancellationToken)"/>
    /// <remarks>Needs a <see cref="TypedStateMachine"/>. Any member may be asked. An unknown outcome is retried until the request timeout.</remarks>
    ValueTask<TResult> ProposeAsync<TResult>(ICommand<TResult> command, CancellationToken cancellationToken = default) => throw Unsupported();

    /// <inheritdoc cref="CommandProposer.ProposeAsync{TResult}(ICommand{TResult}, Guid, CancellationToken)"/>
    ValueTask<TResult> ProposeAsync<TResult>(ICommand<TResult> command, Guid requestId, CancellationToken cancellationToken = default) => throw Unsupported();

    /// <inheritdoc cref="CommandProposer.ProposeAsync{TResult}(ICommand{TResult}, string, CancellationToken)"/>
    ValueTask<TResult> ProposeAsync<TResult>(ICommand<TResult> command, string key, CancellationToken cancellationToken = default) => throw Unsupported();

    /// <summary>
    /// Proposes a command that is valid only during one leadership of this member. It is never forwarded. If it takes effect, it does so before the job of any
    /// later leader starts.
    /// </summary>
    /// <param name="command">Needs a handler in the state machine.</param>
    /// <param name="leadership">From <see cref="WaitForLeadershipAsync"/>, or the one that a leader's job was given.</param>
    /// <param name="cancellationToken">Ends the wait at once, and drops the command. If it has left this member, it may still take effect, at most once.</param>
    /// <exception cref="RefusedException">The command had no effect; with <see cref="RefusalReason.NotLeader"/>, the leadership has ended.</exception>
    /// <exception cref="OutcomeUnknownException">The leadership ended, or the request timeout passed, while the command was in the log.</exception>
    ValueTask<TResult> ProposeAsync<TResult>(ICommand<TResult> command, Leadership leadership, CancellationToken cancellationToken = default) =>
        throw Unsupported();

    /// <summary>
    /// Proposes a command of plain bytes, waits until it is committed and applied here, and returns the result of <c>Apply</c>. It is never retried. Any
    /// member may be asked, and without a leader the command waits for one.
    /// </summary>
    /// <param name="command">The command; a <c>byte[]</c> converts to it, and is copied.</param>
    /// <param name="cancellationToken">Ends the wait at once, and drops the command. If it has left this member, it may still take effect.</param>
    /// <exception cref="RefusedException">The command had no effect and will have none, so it is safe to retry.</exception>
    /// <exception cref="OutcomeUnknownException">The command may have taken effect, or may still do so.</exception>
    /// <exception cref="InvalidCastException">The result is not a <typeparamref name="TAnswer"/>. The command has been applied.</exception>
    ValueTask<TAnswer> ProposeAsync<TAnswer>(CommandBuffer command, CancellationToken cancellationToken = default);

    /// <summary>
    /// A linearizable read: sees every command that any member acknowledged before this call. It needs a leader and a majority, and writes nothing.
    /// </summary>
    /// <param name="read">Returns a copy or an immutable value. Runs between two batches of commands, must change nothing, and must return quickly.</param>
    /// <param name="cancellationToken">Ends the wait at once.</param>
    /// <exception cref="RefusedException">No leader confirmed the read in time, or the member has stopped.</exception>
    ValueTask<TResult> ReadAsync<TResult>(Func<TStateMachine, TResult> read, CancellationToken cancellationToken = default);

    /// <summary>Reads this member's state at once, without contacting the others. It may lack the newest commands.</summary>
    /// <param name="read">As in <see cref="ReadAsync"/>.</param>
    /// <exception cref="RefusedException">The state machine has thrown, or its state is damaged or differs from the majority's.</exception>
    TResult ReadLocal<TResult>(Func<TStateMachine, TResult> read);

    /// <summary>
    /// Yields a value of the state, and then each different value, whether a command or a snapshot brought it. It begins once this member has caught up, so
    /// a replay of the log shows no old values. A slow consumer skips values and always gets the latest; it never delays commands.
    /// </summary>
    /// <param name="read">As in <see cref="ReadAsync"/>. Runs after every batch of commands. Its results are compared with their default equality.</param>
    /// <param name="cancellationToken">Ends the enumeration.</param>
    /// <exception cref="RefusedException">The member has stopped, or its state differs from the majority's.</exception>
    IAsyncEnumerable<TResult> WatchAsync<TResult>(Func<TStateMachine, TResult> read, CancellationToken cancellationToken = default) => throw Unsupported();

    /// <summary>Waits until this member leads and has applied everything that earlier leaders committed.</summary>
    /// <exception cref="RefusedException">The member has stopped.</exception>
    Task<Leadership> WaitForLeadershipAsync(CancellationToken cancellationToken = default) => throw Unsupported();

    /// <summary>
    /// Adds a voter, from any member. The new member must run already, with <see cref="ReplicaSettings.Join"/> and an empty directory. It becomes a learner
    /// first and is promoted when it has caught up, however long that takes; commands go on meanwhile.
    /// </summary>
    /// <param name="id">An id that the cluster has never used.</param>
    /// <param name="address">Where the others reach it, such as <c>10.0.0.4:7000</c>.</param>
    /// <param name="cancellationToken">Stops waiting. The new member may remain a learner; call again, or remove it.</param>
    /// <exception cref="RefusedException">The change is invalid or unsafe, or the new member or the leader is unreachable. Nothing has changed.</exception>
    /// <exception cref="OutcomeUnknownException">The change was begun and made no progress for the request timeout. Call again to continue it.</exception>
    Task AddMemberAsync(ulong id, string address, CancellationToken cancellationToken = default) => throw Unsupported();

    /// <summary>Adds a voter as <see cref="AddMemberAsync"/> does, with the same exceptions, and removes another when the new one has caught up.</summary>
    /// <param name="oldId">The member to remove. It may be down, the leader, or this member.</param>
    /// <param name="newId">An id that the cluster has never used.</param>
    /// <param name="address">Where the others reach the new member.</param>
    /// <param name="cancellationToken">Stops waiting. The new member may remain a learner; call again, or remove it.</param>
    Task ReplaceMemberAsync(ulong oldId, ulong newId, string address, CancellationToken cancellationToken = default) => throw Unsupported();

    /// <inheritdoc cref="ReplicaHost.RemoveMemberAsync"/>
    Task RemoveMemberAsync(ulong id, CancellationToken cancellationToken = default) => throw Unsupported();

    /// <summary>What autopilot is doing or waiting for; null when it is off.</summary>
    AutopilotStatus? Autopilot => null;

    /// <summary>
    /// Stops autopilot from changing the membership. Works at any member. The pause survives restarts, until <see cref="ResumeAutopilotAsync"/>.
    /// </summary>
    /// <exception cref="OutcomeUnknownException">The leader and a majority have not confirmed it within the request timeout.</exception>
    /// <exception cref="InvalidOperationException">Autopilot is off.</exception>
    Task PauseAutopilotAsync(CancellationToken cancellationToken = default) => throw Unsupported();

    /// <summary>Resumes autopilot. Throws the same exceptions as <see cref="PauseAutopilotAsync"/>.</summary>
    Task ResumeAutopilotAsync(CancellationToken cancellationToken = default) => throw Unsupported();

    /// <inheritdoc cref="ReplicaHost.ActivateAsync"/>
    Task ActivateAsync(CancellationToken cancellationToken = default) => throw Unsupported();

    /// <inheritdoc cref="ReplicaHost.Stuck"/>
    StuckEntry? Stuck => null;

    /// <inheritdoc cref="ReplicaHost.SkipAsync"/>
    Task SkipAsync(long index, CancellationToken cancellationToken = default) => throw Unsupported();

    /// <inheritdoc cref="ReplicaHost.SnapshotAsync"/>
    Task<long> SnapshotAsync(CancellationToken cancellationToken = default) => throw Unsupported();

    /// <inheritdoc cref="ReplicaHost.ExportAsync"/>
    Task<long> ExportAsync(Stream destination, CancellationToken cancellationToken = default) => throw Unsupported();

    /// <summary>
    /// Restores a backup into an initial member of a new cluster. Call it before the application starts, at each member of
    /// <see cref="ReplicaSettings.Members"/>, with the same backup, a new <see cref="ReplicaSettings.ClusterId"/> and an empty directory.
    /// </summary>
    /// <param name="backup">What <see cref="ExportAsync"/> wrote. It is left open.</param>
    /// <param name="cancellationToken">Cancels the restore. The member then does not start until a restore has succeeded.</param>
    /// <returns>The index of the last entry in the backup.</returns>
    /// <exception cref="InvalidOperationException">The member runs, has data already, or has the backup's cluster id. Nothing has changed.</exception>
    /// <exception cref="InvalidDataException">The stream is not a backup, or is damaged or incomplete.</exception>
    Task<long> RestoreAsync(Stream backup, CancellationToken cancellationToken = default) => throw Unsupported();

    /// <summary>
    /// Continues the cluster with this member alone, after a majority is permanently lost. Call it before the application starts, at one member only. Commands
    /// that only the lost members had are lost. It takes effect once, and is then ignored until the member has started without it.
    /// </summary>
    /// <exception cref="InvalidOperationException">The member is already running.</exception>
    void ForceNewCluster() => throw Unsupported();

    /// <summary>For implementations that were written before a member was added to this interface.</summary>
    private NotSupportedException Unsupported([System.Runtime.CompilerServices.CallerMemberName] string member = "") =>
        new($"{GetType().Name} does not implement {member}.");
}

using Veche.Raft;

namespace Veche.Replica;

/// <summary>
/// A state machine threw while it applied a committed entry. Without <see cref="TypedStateMachine.IsolatesFailures"/>, its member stops itself. Partial changes
/// are never served or saved. <see cref="Exception.InnerException"/> is the original exception.
/// </summary>
public sealed class StateMachineFailedException : Exception
{
    /// <summary>Creates the exception.</summary>
    /// <param name="stateMachine">Its type.</param>
    /// <param name="at">The entry, or the first one of those that were applied together.</param>
    /// <param name="thrown">What it threw.</param>
    public StateMachineFailedException(Type stateMachine, LogPosition at, Exception thrown)
        : base($"{stateMachine.Name} threw {thrown.GetType().Name} when it applied entry {at.Index}: {thrown.Message.TrimEnd('.')}. {Advice(thrown)}", thrown) =>
        At = at;

    /// <summary>The entry, or the first one of those that were applied together.</summary>
    public LogPosition At { get; }

    /// <summary>A handler or a migration has thrown, at exactly that entry. The entries before it are applied, and have their results.</summary>
    internal bool IsOfHandler { get; init; }

    /// <summary>The state is as it was before that entry.</summary>
    internal bool IsRolledBack { get; init; }

    private static string Advice(Exception thrown) => thrown is not Failures.ProcessEndedException && Failures.LocalFailures.Include(thrown)
        ? "Check this member's disk, memory and build, and restart it."
        : "The same happens at every member with this code and after every start, until Apply takes this entry. "
            + "With IsolatesFailures at all members, an operator can see and skip it.";
}

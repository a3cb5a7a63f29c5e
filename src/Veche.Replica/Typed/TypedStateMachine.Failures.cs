using Veche.Raft;
using Veche.Replica.Failures;

namespace Veche.Replica;

/// <summary>A handler or a migration that throws.</summary>
public abstract partial class TypedStateMachine
{
    private bool _isChanging;
    private int _migratingTo;
    private volatile bool _hasFailedActivation;

    /// <summary>
    /// Whether a member outlives an exception of a handler. Where the state can be rolled back, as an immutable one, a command that throws at the other members
    /// too fails only its caller. Otherwise the member stays before the entry, and an operator can see and skip it. Default false: the member stops.
    /// </summary>
    public virtual bool IsolatesFailures => false;

    /// <summary>Set by a host that isolates failures.</summary>
    internal bool RollsBack { get; set; }

    /// <summary>A migration of this code has thrown, and would throw again.</summary>
    internal bool HasFailedActivation => _hasFailedActivation;

    /// <summary>Notes the state before a handler or the migrations run.</summary>
    internal virtual void BeginChange(bool isMigration)
    {
    }

    /// <summary>They have returned. An exception here counts as theirs.</summary>
    internal virtual void EndChange()
    {
    }

    /// <summary>Goes back to the state at <see cref="BeginChange"/>; false when it cannot. May put the real cause in the exception's place.</summary>
    internal virtual bool TryRollBack(ref Exception thrown) => false;

    private byte[] Run(CommandHandler handler, ReadOnlySpan<byte> command)
    {
        BeginChange(isMigration: false);
        _isChanging = true;
        byte[] result = handler.Apply(command, DropsPropertiesOf(handler));
        EndChange();
        _isChanging = false;
        return result;
    }

    private object? ApplyBytes(ReadOnlySpan<byte> command)
    {
        BeginChange(isMigration: false);
        _isChanging = true;
        object? result = Apply(command);
        EndChange();
        _isChanging = false;
        return result;
    }

    private void Migrate(int version)
    {
        int before = ActiveVersion;
        BeginChange(isMigration: true);
        _isChanging = true;
        _migratingTo = version;
        RunMigrations(after: before, through: version);
        EndChange();
        _isChanging = false;
        _migratingTo = 0;
        _hasFailedActivation = false;
    }

    private StateMachineFailedException Failure(LogPosition at, Exception thrown)
    {
        bool isOfHandler = _isChanging;
        _isChanging = false;
        _hasFailedActivation |= _migratingTo > 0;
        _migratingTo = 0;
        bool isRolledBack = isOfHandler && TryRollBack(ref thrown) && RollsBack;
        return new StateMachineFailedException(GetType(), at, thrown) { IsOfHandler = isOfHandler, IsRolledBack = isRolledBack };
    }

    /// <summary>Its caller is told that it had no effect, so a retry that is in the log already must have none either.</summary>
    private void NoteSkipped(SkippedCommand skipped)
    {
        if (CommandEnvelope.TryRead(skipped.Data.Span, out CommandEnvelope command) && !command.Name.IsEmpty)
        {
            ResultsOf(command).Note(command, result: null);
            Journal?.Add(command, outcome: null);
        }
    }
}

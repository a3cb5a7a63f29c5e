using Veche.Raft;
using Veche.Replica.Failures;

namespace Veche.Replica;

/// <summary>A handler or a migration that throws.</summary>
public abstract partial class TypedStateMachine
{
    private bool _isChanging;
    private int _migratingTo;
    private bool _isMigrating;
    private volatile Exception? _migrationFailure;

    /// <summary>The index of the entry whose handler or migration is running, negated once that is abandoned; 0 for none.</summary>
    private long _runningIndex;

    /// <summary>
    /// Whether a member keeps running after a handler throws. If the state can be rolled back, as an immutable one can, a command that also throws at the other
    /// members fails only its caller. Otherwise the member stops applying at that entry, and an operator can inspect and skip it. Default false: the member
    /// stops.
    /// </summary>
    public virtual bool IsolatesFailures => false;

    /// <summary>Set by a host that isolates failures.</summary>
    internal bool RollsBack { get; set; }

    /// <summary>A migration of this code has thrown, and would throw again.</summary>
    internal bool HasFailedActivation => _migrationFailure is not null;

    internal Exception? MigrationFailure => _migrationFailure;

    /// <summary>Notes the state before a handler or the migrations run.</summary>
    internal virtual void BeginChange()
    {
    }

    /// <summary>They have returned. An exception here counts as theirs.</summary>
    internal virtual void EndChange()
    {
    }

    /// <summary>Goes back to the state at <see cref="BeginChange"/>; false when it cannot.</summary>
    internal virtual bool TryRollBack() => false;

    internal static TimeoutException Abandonment() => new("An operator has given up the handler while it was running.");

    /// <summary>Has the handler that is running at an entry fail, should it ever return. False when none is. Any thread may call it.</summary>
    internal bool TryAbandon(long index) => Interlocked.CompareExchange(ref _runningIndex, -index, index) == index;

    private void BeginRun()
    {
        BeginChange();
        _isChanging = true;
        Volatile.Write(ref _runningIndex, Applied.Index + 1);
    }

    private void EndRun()
    {
        // From here on the handler cannot be abandoned.
        if (Interlocked.Exchange(ref _runningIndex, 0) < 0)
        {
            throw Abandonment();
        }

        EndChange();
    }

    private byte[] Run(CommandHandler handler, ReadOnlySpan<byte> command, CommandContext context)
    {
        using InvariantCultureScope culture = Enter(context);
        BeginRun();
        byte[] result = handler.Apply(command, context, DropsPropertiesOf(handler));
        EndRun();
        _isChanging = false;
        return result;
    }

    private object? ApplyBytes(ReadOnlySpan<byte> command)
    {
        BeginRun();
        object? result = Apply(command);
        EndRun();
        _isChanging = false;
        return result;
    }

    private void Migrate(int version, CommandContext context)
    {
        using InvariantCultureScope culture = Enter(context);
        BeginRun();
        _isMigrating = true;
        RunMigrations(after: ActiveVersion, through: version, inSteps: context.IsActive);
        EndRun();
        _isChanging = false;
        _isMigrating = false;
        _migrationFailure = null;
    }

    private StateMachineFailedException Failure(LogPosition at, Exception thrown)
    {
        bool isOfHandler = _isChanging;
        Volatile.Write(ref _runningIndex, 0);
        _isChanging = false;
        bool isRolledBack = isOfHandler && TryRollBack() && RollsBack;
        _migrationFailure = _isMigrating ? thrown : _migrationFailure;
        _isMigrating = false;
        return new StateMachineFailedException(GetType(), at, thrown) { IsOfHandler = isOfHandler, IsRolledBack = isRolledBack };
    }

    /// <summary>Its caller is told that it had no effect, so a retry that is in the log already must have none either.</summary>
    private void NoteSkipped(SkippedCommand skipped)
    {
        if (CommandEnvelope.TryRead(skipped.Data.Span, out CommandEnvelope command) && !command.Name.IsEmpty)
        {
            ResultsOf(command).Note(command, result: null);
        }
    }
}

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
    private Exception? _rejection;
    private bool _isRejectionInDoubt;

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

    /// <summary>
    /// Code whose version is not active yet may violate a constraint that the previous build keeps. So it rejects only the command at this index, which another
    /// member has rejected; any other counts as having thrown. Null, as in a replay that is compared with its record: it decides alone.
    /// </summary>
    internal long? ConfirmedRejection { get; set; }

    /// <summary>A migration of this code has thrown, and would throw again.</summary>
    internal bool HasFailedActivation => _migrationFailure is not null;

    internal Exception? MigrationFailure => _migrationFailure;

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

    /// <summary>Rolls back if the exception follows from the state and the command alone, as a violated constraint does. No member needs to be asked then.</summary>
    internal virtual bool TryReject(Exception thrown) => false;

    /// <summary>Called between two entries, before a command.</summary>
    internal virtual void BeforeCommand()
    {
    }

    /// <summary>A handler has returned.</summary>
    internal virtual void Handled(in Committed entry)
    {
    }

    /// <summary>Runs a handler again, for a store that has lost its changes. Nothing was activated since.</summary>
    internal void Redo(in Committed entry)
    {
        if (!CommandEnvelope.TryRead(entry.Data.Span, out CommandEnvelope command))
        {
            RunBytes(entry.Data.Span);
        }
        else if (Run(HandlerOf(command.Name), command.Payload, ContextAt(entry.Position.Index, command.UnixMs, command.Session)) is null)
        {
            throw new InvalidOperationException($"Entry {entry.Position.Index} was applied, and is rejected now.", _rejection);
        }
    }

    internal static TimeoutException Abandonment() => new("An operator has given up the handler while it was running.");

    /// <summary>Has the handler that is running at an entry fail, should it ever return. False when none is. Any thread may call it.</summary>
    internal bool TryAbandon(long index) => Interlocked.CompareExchange(ref _runningIndex, -index, index) == index;

    private void BeginRun(bool isMigration)
    {
        BeginChange(isMigration);
        _isChanging = true;
        Volatile.Write(ref _runningIndex, Applied.Index + 1);
    }

    /// <summary>False when the handler was abandoned. From here on it cannot be.</summary>
    private bool ClaimOutcome() => Interlocked.Exchange(ref _runningIndex, 0) >= 0;

    private void EndRun()
    {
        if (!ClaimOutcome())
        {
            throw Abandonment();
        }

        EndChange();
    }

    /// <summary>Null when the command is rejected.</summary>
    private byte[]? Run(CommandHandler handler, ReadOnlySpan<byte> command, CommandContext context)
    {
        using InvariantCultureScope culture = Enter(context);
        BeginRun(isMigration: false);
        byte[]? result;
        try
        {
            result = handler.Apply(command, context, DropsPropertiesOf(handler));
            EndRun();
        }
        catch (Exception exception) when (context.IsActive && RollsBack)
        {
            if (!ClaimOutcome() || !TryReject(exception))
            {
                throw;
            }

            _rejection = exception;
            _isRejectionInDoubt = ActiveVersion < CodeVersion && ConfirmedRejection is { } confirmed && confirmed != Applied.Index + 1;
            if (_isRejectionInDoubt)
            {
                throw;
            }

            result = null;
        }

        _isChanging = false;
        return result;
    }

    private object? ApplyBytes(in Committed entry)
    {
        object? result = RunBytes(entry.Data.Span);
        Handled(entry);
        return result;
    }

    private object? RunBytes(ReadOnlySpan<byte> command)
    {
        using InvariantCultureScope culture = Enter(CommandContext.Inactive);
        BeginRun(isMigration: false);
        object? result = Apply(command);
        EndRun();
        _isChanging = false;
        return result;
    }

    private void Migrate(int version, CommandContext context)
    {
        using InvariantCultureScope culture = Enter(context);
        BeginRun(isMigration: true);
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
        bool isInDoubt = _isRejectionInDoubt;
        bool isRolledBack = isInDoubt || (isOfHandler && TryRollBack(ref thrown) && RollsBack);
        _isRejectionInDoubt = false;
        _migrationFailure = _isMigrating ? thrown : _migrationFailure;
        _isMigrating = false;
        return new StateMachineFailedException(GetType(), at, thrown)
        {
            IsOfHandler = isOfHandler,
            IsRolledBack = isRolledBack,
            IsRejectionInDoubt = isInDoubt,
        };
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

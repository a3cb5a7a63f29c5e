using Veche.Replica;

namespace Veche.Embedding.Sqlite;

/// <summary>Each command is a savepoint, and fails alone.</summary>
public abstract partial class SqliteStateMachine
{
    private const long DefaultMaxSteps = 1_000_000_000;
    private const int MigrationFactor = 100;

    /// <summary>The commands whose changes are in the open transaction.</summary>
    private readonly List<Committed> _uncommitted = [];
    private long _uncommittedBytes;
    private bool _isRedoing;

    /// <summary>
    /// About how many instructions of SQLite's virtual machine a command may take before it fails, so that an endless query stops no member. A migration may
    /// take 100 times as many. Default 1,000,000,000; a scan takes about 10 for each row.
    /// </summary>
    protected virtual long MaxStepsPerCommand => DefaultMaxSteps;

    internal sealed override void BeginChange(bool isMigration)
    {
        long maxSteps = _isRedoing ? long.MaxValue : Math.Min(MaxStepsPerCommand, long.MaxValue / MigrationFactor) * (isMigration ? MigrationFactor : 1);
        _writer.Begin(isMigration, RunningContext, maxSteps);
    }

    internal sealed override void EndChange() => _writer.End();

    internal sealed override bool TryReject(Exception thrown) => _writer.TryReject(thrown);

    /// <summary>So the open transaction holds only commands, all of one version, and they can be run again.</summary>
    internal sealed override void BeforeCommand()
    {
        if (!_checkpoints.HasSchema && !IsOnTrial)
        {
            CommitCheckpoint(syncs: false);
        }
    }

    internal sealed override void Handled(in Committed entry)
    {
        _uncommitted.Add(entry);
        _uncommittedBytes += entry.Data.Length;
    }

    internal sealed override bool TryRollBack(ref Exception thrown) =>
        _writer.TryRollBack(ref thrown) || (_checkpoints.HasSchema && _writer.TryBeginAgain() && TryRedo(ref thrown));

    /// <summary>SQLite has rolled back the whole transaction, with the commands before the one that failed.</summary>
    private bool TryRedo(ref Exception thrown)
    {
        _isRedoing = true;
        try
        {
            _uncommitted.ForEach(entry => Redo(entry));
            return true;
        }
#pragma warning disable CA1031 // A handler may throw anything, and the caller reports it.
        catch (Exception exception)
#pragma warning restore CA1031
        {
            _writer.TryRollBack(ref exception);
            thrown = new IOException($"The commands before this one could not be applied again: {exception.Message}", exception);
            return false;
        }
        finally
        {
            _isRedoing = false;
        }
    }
}

using System.Runtime.ExceptionServices;
using Microsoft.Data.Sqlite;
using SQLitePCL;
using Veche.Replica;
using static SQLitePCL.raw;

namespace Veche.Embedding.Sqlite;

/// <summary>The connection that changes the database. One transaction is always open, and each command is a savepoint in it. Not thread-safe.</summary>
internal sealed class Writer : IDisposable
{
    /// <summary>Its one row is written when a write is needed for its side effect.</summary>
    public const string CreateTable = "CREATE TABLE IF NOT EXISTS veche_counter (count INTEGER NOT NULL)";

    private const int StepsPerCall = 10_000;

    [ThreadStatic]
    private static Writer? _running;

    private readonly DeterministicFunctions _functions;
    private CommandContext? _context;
    private bool _isMigration;
    private bool _mayCommit;
    private long _stepsLeft;
    private bool _isExhausted;
    private string? _refusal;
    private string? _tableWithMaxRowId;
    private SqliteException? _localError;

    static Writer()
    {
        // A handler that catches a violated constraint would also catch a full disk, and make a result of it. SQLite has no hook for errors.
        AppDomain.CurrentDomain.FirstChanceException += NoteLocalError;
        EfCoreKeys.TakeFrom(static () => _running?._context);
    }

    public Writer(string path, Action<SqliteConnection> configure)
    {
        Connection = new LentConnection(path, SqliteOpenMode.ReadWriteCreate, configure);
        _functions = new DeterministicFunctions(Connection);
        try
        {
            Connection.Run($"""
                PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL; PRAGMA fullfsync = ON; PRAGMA foreign_keys = ON;
                PRAGMA journal_size_limit = {WalLimit.MaxBytes / 2}; PRAGMA cache_size = -32768;
                BEGIN IMMEDIATE;
                {CreateTable}
                """);
        }
        catch
        {
            Dispose();
            throw;
        }

        sqlite3_set_authorizer(Handle, (strdelegate_authorizer)Authorize, null);
        sqlite3_update_hook(Handle, (delegate_update)NoteRow, null);
        sqlite3_progress_handler(Handle, StepsPerCall, CountSteps, null);

        // After some errors SQLite ends the transaction, and would commit each later statement by itself.
        sqlite3_commit_hook(Handle, _ => _mayCommit ? 0 : 1, null);
    }

    public LentConnection Connection { get; }

    private sqlite3 Handle => Connection.Handle!;

    private bool HasTransaction => sqlite3_get_autocommit(Handle) == 0;

    public void Begin(bool isMigration, CommandContext context, long maxSteps)
    {
        // Otherwise last_insert_rowid() and changes() would tell what this member did before.
        if (sqlite3_last_insert_rowid(Handle) != 0)
        {
            Touch();
        }

        Connection.Run("DELETE FROM veche_counter WHERE 0; SAVEPOINT veche_command");
        _refusal = null;
        _localError = null;
        _tableWithMaxRowId = null;
        _stepsLeft = maxSteps;
        _isExhausted = false;
        _context = context.IsActive ? context : null;
        _functions.Begin(_context?.Now, isMigration);
        SetMigration(isMigration);
        _running = this;
        Connection.Lend();
    }

    public void End()
    {
        Connection.TakeBack();
        if (_localError is not null || _isExhausted || !HasTransaction)
        {
            throw new InvalidOperationException("The handler has caught an error of the database that it cannot recover from.");
        }

        if (_tableWithMaxRowId is not null)
        {
            throw new NotSupportedException($"A row of {_tableWithMaxRowId} has the largest rowid, after which SQLite draws new ones at random.");
        }

        RequireForeignKeys();
        Connection.Run("RELEASE veche_command");
        _running = null;
        SetMigration(false);
    }

    /// <summary>Rolls back a command that has met nothing but a violated constraint.</summary>
    public bool TryReject(Exception thrown) => SqliteErrors.IsConstraint(thrown) && _localError is null && !_isExhausted && HasTransaction && TryRollBack(ref thrown);

    /// <summary>After SQLite itself has rolled back all commands since the last commit, as it does for an interrupted write.</summary>
    public bool TryBeginAgain() => _localError is null && !HasTransaction && sqlite3_exec(Handle, "BEGIN IMMEDIATE") == SQLITE_OK;

    public bool TryRollBack(ref Exception thrown)
    {
        bool isRolledBack = false;
        try
        {
            Connection.TakeBack();
            if (HasTransaction && _localError is null)
            {
                Connection.Run("ROLLBACK TO veche_command; RELEASE veche_command");
                isRolledBack = true;
            }
        }
        catch (SqliteException failure)
        {
            _localError ??= failure;
        }

        _running = null;
        SetMigration(false);
        if (_localError is not null)
        {
            thrown = new IOException($"The database has failed: {_localError.Message}", _localError);
        }
        else if (_isExhausted)
        {
            thrown = new InvalidOperationException("The SQL has not ended within MaxStepsPerCommand. Look for an endless recursion, or raise that limit.", thrown);
        }
        else if (_refusal is not null)
        {
            thrown = new NotSupportedException($"The SQL is refused: {_refusal}.", thrown);
        }

        return isRolledBack;
    }

    public void Commit(bool syncs) => Between("COMMIT", () =>
    {
        if (syncs)
        {
            // The setting cannot change within a transaction. A commit of its own syncs the write-ahead log, with all commits before it.
            SetSynchronous("FULL");
            Touch();
            SetSynchronous("NORMAL");
        }
    });

    /// <summary>Replaces every page in one transaction. Reads that are under way keep the old ones.</summary>
    public void Replace(SqliteConnection source) => Between(HasTransaction ? "ROLLBACK" : string.Empty, () =>
    {
        _functions.Begin(now: null, changesSchema: true);
        source.BackupDatabase(Connection);
    });

    /// <summary>Call it after a commit. It leaves the write-ahead log as it is while a read uses it, or when the disk is full.</summary>
    public void TruncateWal() => Between("ROLLBACK", () => sqlite3_wal_checkpoint_v2(Handle, "main", SQLITE_CHECKPOINT_TRUNCATE, out _, out _));

    public void Dispose()
    {
        Connection.Release();
        _functions.Dispose();
    }

    private static void NoteLocalError(object? sender, FirstChanceExceptionEventArgs thrown)
    {
        if (_running is { } writer && thrown.Exception is SqliteException error && SqliteErrors.IsLocal(error))
        {
            writer._localError ??= error;
        }
    }

    private void Between(string end, Action work)
    {
        _mayCommit = true;
        try
        {
            // Not prepared: the authorizer would not see a handler run it again.
            SqliteException.ThrowExceptionForRC(sqlite3_exec(Handle, end), Handle);
            work();
            Connection.Run("BEGIN IMMEDIATE");
        }
        finally
        {
            _mayCommit = false;
        }
    }

    private void SetSynchronous(string level) => SqliteException.ThrowExceptionForRC(sqlite3_exec(Handle, $"PRAGMA synchronous = {level}"), Handle);

    private void Touch() => Connection.Run("REPLACE INTO veche_counter (rowid, count) SELECT 0, ifnull(max(count), 0) + 1 FROM veche_counter");

    /// <summary>With foreign keys on, a migration that rebuilds a table would delete the rows that refer to it. The switch also expires all statements.</summary>
    private void SetMigration(bool isMigration)
    {
        if (isMigration != _isMigration)
        {
            SqliteException.ThrowExceptionForRC(sqlite3_db_config(Handle, SQLITE_DBCONFIG_ENABLE_FKEY, isMigration ? 0 : 1, out _), Handle);
            _isMigration = isMigration;
        }
    }

    /// <summary>SQLite checks a deferred key at the commit, which is too late to fail one command.</summary>
    private void RequireForeignKeys()
    {
        sqlite3_db_status(Handle, SQLITE_DBSTATUS_DEFERRED_FKS, out int deferred, out _, 0);
        if (deferred > 0 || (_isMigration && Connection.Run("PRAGMA foreign_key_check") is not null))
        {
            throw new SqliteException("FOREIGN KEY constraint failed", SQLITE_CONSTRAINT, SQLITE_CONSTRAINT_FOREIGNKEY);
        }
    }

    private int Authorize(object state, int action, string first, string second, string database, string trigger)
    {
        if (!Connection.IsLentHere || SqlRules.Refusal(action, first, second, database, _isMigration) is not { } refusal)
        {
            return SQLITE_OK;
        }

        if (_isMigration && SqlRules.IsScriptFrame(action, first))
        {
            return SQLITE_IGNORE;
        }

        _refusal = refusal;
        return SQLITE_DENY;
    }

    private int CountSteps(object state)
    {
        _stepsLeft -= StepsPerCall;
        if (_stepsLeft >= 0 || !Connection.IsLentHere)
        {
            return 0;
        }

        // The handler still has to end its savepoints.
        _stepsLeft = 100 * StepsPerCall;
        _isExhausted = true;
        return 1;
    }

    private void NoteRow(object state, int action, utf8z database, utf8z table, long rowId)
    {
        if (rowId == long.MaxValue)
        {
            _tableWithMaxRowId = table.utf8_to_string();
        }
    }
}

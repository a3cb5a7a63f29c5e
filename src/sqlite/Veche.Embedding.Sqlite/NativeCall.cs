using System.Runtime.ExceptionServices;
using Microsoft.Data.Sqlite;
using static SQLitePCL.raw;

namespace Veche.Embedding.Sqlite;

/// <summary>A thread's current call of SQLite. The VFS notes here what a result code cannot say, and the <see cref="CheckedProvider"/> throws it.</summary>
internal sealed class NativeCall
{
    [ThreadStatic]
    private static NativeCall? _current;

    private Exception? _error;
    private bool _isIgnoredBySqlite;
    private bool _isOfRollback;
    private DatabaseHandle? _aborted;

    public static NativeCall Current => _current ??= new NativeCall();

    /// <summary>The replicated database of the call's connection, if that is known.</summary>
    public DatabaseHandle? Database { get; private set; }

    /// <summary>The call opens a connection, and does not attach a file to one.</summary>
    public bool IsOpening { get; private set; }

    /// <summary>Null unless the call has found the database locked. Then it is how long SQLite's busy handler wants to wait before the next attempt.</summary>
    public TimeSpan? BusyPause { get; set; }

    private bool IsLocked => _error is SqliteException { SqliteErrorCode: SQLITE_BUSY };

    public static NativeCall Begin(DatabaseHandle? database = null, bool isOpening = false)
    {
        NativeCall call = Current;
        (call._error, call._isIgnoredBySqlite, call._isOfRollback, call._aborted) = (null, false, false, null);
        (call.Database, call.BusyPause, call.IsOpening) = (database, null, isOpening);
        return call;
    }

    /// <summary>An error that the driver will discard is thrown again at the connection's next statement, or when the command is disposed of.</summary>
    public static Exception NoteIfHidden(DatabaseHandle? database, Exception error)
    {
        database?.HiddenError = Callers.HideErrors() ? error : null;
        return error;
    }

    /// <summary>The first error of a call is its cause, except that any other replaces a lock that a later attempt may have got.</summary>
    public void Note(Exception error, DatabaseHandle? database = null, bool isIgnoredBySqlite = false)
    {
        if (_error is null || IsLocked)
        {
            (_error, Database, _isIgnoredBySqlite) = (error, database ?? Database, isIgnoredBySqlite);
        }
    }

    /// <summary>What a transaction had read when it was rolled back could not be confirmed.</summary>
    public void NoteRollback(Exception error, DatabaseHandle database)
    {
        if (_error is null)
        {
            Note(error, database, isIgnoredBySqlite: true);
            _isOfRollback = true;
        }
    }

    /// <summary>SQLite has given up its write lock.</summary>
    public void NoteEndOfWrite(DatabaseHandle database) => _aborted = _error is null ? null : database;

    /// <summary>
    /// The call begins another transaction. SQLite does that by itself when the schema has changed. If this one commits, "no effect" would be false.
    /// </summary>
    public void ForgetRollback() => (_error, _isOfRollback) = (_isOfRollback ? null : _error, false);

    /// <summary>Whether <see cref="End"/> throws. Drivers try a locked database again, so for that they get SQLite's code.</summary>
    public bool Fails(int result) => _error is not null && !IsLocked && (_isIgnoredBySqlite || result is not (SQLITE_OK or SQLITE_ROW or SQLITE_DONE));

    public int End(int result)
    {
        DatabaseHandle? database = Database;
        (Database, BusyPause) = (null, null);
        if (Fails(result))
        {
            // After a RELEASE that could not commit, SQLite stays in an empty transaction, which no driver ends. Later writes would never commit.
            Native.EndTransaction(_aborted?.Connection ?? 0);
            ExceptionDispatchInfo.Throw(NoteIfHidden(database, _error!));
        }

        if (IsLocked && (result & 0xFF) == SQLITE_BUSY)
        {
            NoteIfHidden(database, _error!);
        }

        return result;
    }

    /// <summary>For a call that a finalizer may make.</summary>
    public int EndRelease(int result) => Fails(result) && Callers.IsFinalizer() ? result : End(result);
}

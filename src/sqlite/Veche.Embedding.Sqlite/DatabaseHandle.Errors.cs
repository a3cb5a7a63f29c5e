using System.Collections.Concurrent;
using Microsoft.Data.Sqlite;
using SQLitePCL;
using Veche.Pages;

namespace Veche.Embedding.Sqlite;

/// <summary>Brings each failure to the caller: through the current <see cref="NativeCall"/>, or before the connection's next statement.</summary>
internal sealed partial class DatabaseHandle
{
    private static readonly ConcurrentDictionary<nint, DatabaseHandle> ByConnection = [];

    /// <summary>The <c>sqlite3</c> that has this file open.</summary>
    public nint Connection { get; private set; }

    /// <summary>An error that was thrown where the driver discards it.</summary>
    public Exception? HiddenError { get; set; }

    /// <summary>Whether <see cref="HiddenError"/> or <see cref="TakeTurnError"/> may have something.</summary>
    public bool HasTrouble => HiddenError is not null || _ticket is { Ended.IsCompleted: true };

    /// <summary>Null unless the connection has a replicated database.</summary>
    public static DatabaseHandle? Of(nint connection) => ByConnection.TryGetValue(connection, out DatabaseHandle? database) ? database : null;

    public void Register(nint connection) => ByConnection.TryAdd(Connection = connection, this);

    public Exception? TakeHiddenError()
    {
        Exception? hidden = HiddenError;
        HiddenError = null;
        return hidden;
    }

    /// <summary>Why the open transaction can neither read nor commit any more; null while it can.</summary>
    public SqliteException? TakeTurnError()
    {
        SqliteException? error = _ticket?.Error;
        _owesConfirmation &= error is null;
        return error;
    }

    /// <summary>Returns the result code for an exception.</summary>
    public int Fail(Exception exception, bool isIgnoredBySqlite = false)
    {
        SqliteException error = exception switch
        {
            SqliteException known => known,
            _ when PageStore.IsNoSpace(exception) => DiskFull(),
            _ => TransactionFailedException.Because(exception.Message),
        };
        NativeCall.Current.Note(error, this, isIgnoredBySqlite);
        int code = error.SqliteExtendedErrorCode;
        if (code == raw.SQLITE_BUSY)
        {
            return code;
        }

        (_cached, _owesConfirmation) = (null, false);
        _batch?.Error ??= error;
        try
        {
            member.Log.CallFailed(code, error.Message);
            return code;
        }
        catch (AggregateException)
        {
            // A logger has thrown, as some do after the application's end. In SQLite's frames that would end the process.
            return code;
        }
    }

    /// <summary>Rolls back a transaction that was begun with SQL, and left open. The pool would hand it to the next caller, with its turn.</summary>
    public void DiscardAbandoned(SqliteConnection connection)
    {
        using SqliteCommand? command = raw.sqlite3_get_autocommit(connection.Handle) == 0 ? connection.CreateCommand() : null;
        if (command is { Transaction: null })
        {
            _owesConfirmation = false;
            raw.sqlite3_exec(connection.Handle, "ROLLBACK");
        }
    }

    private void Unregister() => ByConnection.TryRemove(new KeyValuePair<nint, DatabaseHandle>(Connection, this));
}

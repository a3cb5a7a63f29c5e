using Microsoft.Data.Sqlite;
using SQLitePCL;
using static SQLitePCL.raw;

namespace Veche.Embedding.Sqlite;

/// <summary>Read-only connections. Each sees the last commit before it was taken, until it is returned. Thread-safe.</summary>
/// <param name="path">Of the database.</param>
/// <param name="configure">Prepares each new connection.</param>
internal sealed class ReaderPool(string path, Action<SqliteConnection> configure) : IDisposable
{
    private const int MaxIdle = 8;

    private readonly Lock _lock = new();
    private readonly Stack<LentConnection> _idle = new();
    private bool _isDisposed;

    /// <summary>Given to each connection that is taken from now on.</summary>
    public Action<SqliteException>? OnError { get; set; }

    public Action<SqliteConnection> Configure => configure;

    public WalLimit Wal { get; } = new($"{path}-wal");

    public LentConnection Take(bool isImage = false)
    {
        // A used connection's cache would hide a damaged page. And SQLite would check a full-text index against the segments that its last search saw.
        LentConnection reader = (isImage ? null : TakeIdle()) ?? Open();
        reader.IsAltered = isImage;
        reader.OnError = OnError;
        try
        {
            // The first read fixes what the transaction sees.
            reader.Run("BEGIN; SELECT count FROM veche_counter");
            reader.TakenAt = Wal.BeginRead(isImage);
            return reader;
        }
        catch (SqliteException error)
        {
            OnError?.Invoke(error);
            reader.Release();
            throw;
        }
    }

    public void Return(LentConnection reader, bool isImage = false)
    {
        long takenAt = reader.TakenAt;
        try
        {
            KeepOrRelease(reader);
        }
        finally
        {
            Wal.EndRead(isImage, takenAt);
        }
    }

    private void KeepOrRelease(LentConnection reader)
    {
        reader.TakeBack();

        // A statement that the application has left running would keep the old state for the next read.
        bool isClean = sqlite3_exec(reader.Handle, "ROLLBACK") == SQLITE_OK && !IsReading(reader);
        lock (_lock)
        {
            if (isClean && !reader.IsAltered && !_isDisposed && _idle.Count < MaxIdle)
            {
                _idle.Push(reader);
                return;
            }
        }

        reader.Release();
    }

    public void Dispose()
    {
        using Lock.Scope locked = _lock.EnterScope();
        _isDisposed = true;
        while (_idle.TryPop(out LentConnection? reader))
        {
            reader.Release();
        }
    }

    private LentConnection? TakeIdle()
    {
        using Lock.Scope locked = _lock.EnterScope();
        return _idle.TryPop(out LentConnection? reader) ? reader : null;
    }

    private LentConnection Open()
    {
        var reader = new LentConnection(path, SqliteOpenMode.ReadOnly, configure);
        int Watch(object state, int action, string first, string second, string database, string trigger)
        {
            reader.IsAltered |= reader.IsLent && SqlRules.Refusal(action, first, second, database, isMigration: false) is not null;
            return SQLITE_OK;
        }

        sqlite3_set_authorizer(reader.Handle, (strdelegate_authorizer)Watch, null);
        return reader;
    }

    /// <summary>The bindings lack sqlite3_txn_state. A checkpoint is refused here in any case, but as locked only within a read.</summary>
    private static bool IsReading(LentConnection reader) => sqlite3_wal_checkpoint(reader.Handle, "main") == SQLITE_LOCKED;
}

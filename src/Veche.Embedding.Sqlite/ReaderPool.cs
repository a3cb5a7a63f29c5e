using Microsoft.Data.Sqlite;
using static SQLitePCL.raw;

namespace Veche.Embedding.Sqlite;

/// <summary>Read-only connections. Each sees the last commit before it was taken, until it is returned. Thread-safe.</summary>
internal sealed class ReaderPool(string path) : IDisposable
{
    private const int MaxIdle = 8;

    private readonly Lock _lock = new();
    private readonly Stack<LentConnection> _idle = new();
    private bool _isDisposed;

    public LentConnection Take()
    {
        LentConnection? reader;
        lock (_lock)
        {
            _idle.TryPop(out reader);
        }

        reader ??= new LentConnection(path, SqliteOpenMode.ReadOnly);
        try
        {
            // The first read fixes what the transaction sees.
            reader.Run("BEGIN; SELECT count FROM veche_counter");
            return reader;
        }
        catch
        {
            reader.Release();
            throw;
        }
    }

    public void Return(LentConnection reader)
    {
        reader.TakeBack();

        // A statement that the application has left running would keep the old state for the next read.
        bool isClean = sqlite3_exec(reader.Handle, "ROLLBACK") == SQLITE_OK && !IsReading(reader);
        lock (_lock)
        {
            if (isClean && !_isDisposed && _idle.Count < MaxIdle)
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

    /// <summary>The bindings lack sqlite3_txn_state. A checkpoint is refused here in any case, but as locked only within a read.</summary>
    private static bool IsReading(LentConnection reader) => sqlite3_wal_checkpoint(reader.Handle, "main") == SQLITE_LOCKED;
}

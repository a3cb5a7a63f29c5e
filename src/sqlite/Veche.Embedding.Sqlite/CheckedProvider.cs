using SQLitePCL;
using static SQLitePCL.raw;

namespace Veche.Embedding.Sqlite;

/// <summary>
/// Stands between all drivers on SQLitePCLRaw and SQLite, and throws what the VFS has found during a call. A VFS can return only a code, which SQLite ignores in
/// a rollback, and which drivers ignore when they close something. Calls on other files give the same results as without it.
/// </summary>
internal sealed partial class CheckedProvider(ISQLite3Provider inner) : ISQLite3Provider
{
    private static readonly Lock Installing = new();

    /// <summary>SQLitePCLRaw does not show its provider. This one is recognized by its own instance of the name.</summary>
    private static readonly string LibraryName = new("e_sqlite3".AsSpan());

    /// <summary>Drivers set their own provider when they are first used, so this one is frozen.</summary>
    public static void Install()
    {
        using Lock.Scope locked = Installing.EnterScope();
        FreezeProvider(false);
        SetProvider(new CheckedProvider(new SQLite3Provider_e_sqlite3()));
        FreezeProvider(true);
    }

    /// <summary>Freezing does not stop a thread that has already begun to set another provider. Returns true if one had replaced this one.</summary>
    public static bool ReinstallIfReplaced()
    {
        if (ReferenceEquals(raw.GetNativeLibraryName(), LibraryName))
        {
            return false;
        }

        Install();
        return true;
    }

    public string GetNativeLibraryName() => LibraryName;

    public int sqlite3_open(utf8z filename, out nint db) => sqlite3_open_v2(filename, out db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE, default);

    public int sqlite3_open_v2(utf8z filename, out nint db, int flags, utf8z vfs)
    {
        NativeCall call = NativeCall.Begin(isOpening: true);

        // Hangfire's storage asks for no mutex, and yet lets a timer use a connection whose call waits. Two threads in one connection can hang it for good.
        int result = inner.sqlite3_open_v2(filename, out db, flags & ~SQLITE_OPEN_NOMUTEX, vfs);
        if (call.Fails(result))
        {
            inner.sqlite3_close_v2(db);
        }

        return call.End(result);
    }

    public utf8z sqlite3_db_filename(sqlite3 db, utf8z att) =>
        utf8z.FromString(inner.sqlite3_db_filename(db, att).utf8_to_string() is { } path ? Vfs.WithoutPrefix(path) : null);

    public int sqlite3_close(nint db) => NativeCall.Begin().EndRelease(inner.sqlite3_close(db));

    public int sqlite3_close_v2(nint db) => NativeCall.Begin().EndRelease(inner.sqlite3_close_v2(db));

    public int sqlite3_prepare_v2(sqlite3 db, ReadOnlySpan<byte> sql, out nint stmt, out ReadOnlySpan<byte> remain) =>
        NativeCall.Begin().End(inner.sqlite3_prepare_v2(db, sql, out stmt, out remain));

    [Obsolete("As in the interface.")]
    public int sqlite3_prepare_v2(sqlite3 db, utf8z sql, out nint stmt, out utf8z remain) =>
        NativeCall.Begin().End(inner.sqlite3_prepare_v2(db, sql, out stmt, out remain));

    public int sqlite3_prepare_v3(sqlite3 db, ReadOnlySpan<byte> sql, uint flags, out nint stmt, out ReadOnlySpan<byte> remain) =>
        NativeCall.Begin().End(inner.sqlite3_prepare_v3(db, sql, flags, out stmt, out remain));

    [Obsolete("As in the interface.")]
    public int sqlite3_prepare_v3(sqlite3 db, utf8z sql, uint flags, out nint stmt, out utf8z remain) =>
        NativeCall.Begin().End(inner.sqlite3_prepare_v3(db, sql, flags, out stmt, out remain));

    public int sqlite3_step(sqlite3_stmt stmt)
    {
        DatabaseHandle? database = DatabaseOf(stmt.DangerousGetHandle());
        if (database is { HasTrouble: true })
        {
            ThrowHidden(database);

            // COMMIT and ROLLBACK must reach SQLite, to end a transaction that has failed.
            if ((inner.sqlite3_column_count(stmt) > 0 || inner.sqlite3_stmt_readonly(stmt) == 0) && database.TakeTurnError() is { } error)
            {
                inner.sqlite3_reset(stmt);
                throw NativeCall.NoteIfHidden(database, error);
            }
        }

        NativeCall call = NativeCall.Begin(database);
        int result = inner.sqlite3_step(stmt);
        if (call.Fails(result))
        {
            // A driver that expects a code would not do this, and SQLite would run the statement again with its old parameters.
            inner.sqlite3_reset(stmt);
        }

        return call.End(result);
    }

    public int sqlite3_reset(sqlite3_stmt stmt) => NativeCall.Begin().End(inner.sqlite3_reset(stmt));

    public int sqlite3_finalize(nint stmt)
    {
        DatabaseHandle? database = DatabaseOf(stmt);
        int result = NativeCall.Begin().EndRelease(inner.sqlite3_finalize(stmt));
        if (database is { HiddenError: not null } && !Callers.IsFinalizer())
        {
            ThrowHidden(database);
        }

        return result;
    }

    public int sqlite3_exec(sqlite3 db, utf8z sql, delegate_exec callback, object user_data, out nint errMsg)
    {
        NativeCall call = NativeCall.Begin(DatabaseHandle.Of(db.DangerousGetHandle()));
        int result = inner.sqlite3_exec(db, sql, callback, user_data, out errMsg);
        if (call.Fails(result))
        {
            inner.sqlite3_free(errMsg);
        }

        return call.End(result);
    }

    public int sqlite3_backup_step(sqlite3_backup backup, int nPage) => NativeCall.Begin().End(inner.sqlite3_backup_step(backup, nPage));

    public int sqlite3_backup_finish(nint backup) => NativeCall.Begin().EndRelease(inner.sqlite3_backup_finish(backup));

    public int sqlite3_blob_open(sqlite3 db, utf8z db_utf8, utf8z table_utf8, utf8z col_utf8, long rowid, int flags, out sqlite3_blob blob) =>
        NativeCall.Begin().End(inner.sqlite3_blob_open(db, db_utf8, table_utf8, col_utf8, rowid, flags, out blob));

    public int sqlite3_blob_reopen(sqlite3_blob blob, long rowid) => NativeCall.Begin().End(inner.sqlite3_blob_reopen(blob, rowid));

    public int sqlite3_blob_read(sqlite3_blob blob, Span<byte> b, int offset) => NativeCall.Begin().End(inner.sqlite3_blob_read(blob, b, offset));

    public int sqlite3_blob_write(sqlite3_blob blob, ReadOnlySpan<byte> b, int offset) => NativeCall.Begin().End(inner.sqlite3_blob_write(blob, b, offset));

    public int sqlite3_blob_close(nint blob) => NativeCall.Begin().EndRelease(inner.sqlite3_blob_close(blob));

    /// <summary>The driver tries a locked statement again where it hides errors. Only the outcome of its last attempt counts.</summary>
    private static void ThrowHidden(DatabaseHandle database)
    {
        if (database.TakeHiddenError() is { } hidden && !Callers.HideErrors())
        {
            throw hidden;
        }
    }

    private DatabaseHandle? DatabaseOf(nint statement) => DatabaseHandle.Of(inner.sqlite3_db_handle(statement));
}

using Microsoft.Data.Sqlite;
using static SQLitePCL.raw;

namespace Veche.Embedding.Sqlite;

/// <summary>Tells the errors of an application's SQL from those of a member's file or machine.</summary>
internal static class SqliteErrors
{
    public static bool IsConstraint(Exception exception) => In(exception)?.SqliteErrorCode == SQLITE_CONSTRAINT;

    /// <summary>A virtual table calls itself corrupt after wrong SQL too, as for a row that its index never had. That is so at every member.</summary>
    public static string? DamageIn(Exception exception) =>
        In(exception) is { SqliteErrorCode: SQLITE_CORRUPT or SQLITE_NOTADB, SqliteExtendedErrorCode: not SQLITE_CORRUPT_VTAB } error ? Damage(error.Message) : null;

    public static string Damage(string finding) => $"its database is damaged ({finding})";

    /// <summary>The writer always holds the file's lock, so only its own open statements can make it busy.</summary>
    public static bool IsLocal(SqliteException error) => error.SqliteExtendedErrorCode != SQLITE_CORRUPT_VTAB && error.SqliteErrorCode is not (
        SQLITE_ERROR or SQLITE_CONSTRAINT or SQLITE_MISMATCH or SQLITE_TOOBIG or SQLITE_RANGE or SQLITE_AUTH or SQLITE_BUSY or SQLITE_LOCKED
        or SQLITE_INTERRUPT or SQLITE_ABORT);

    private static SqliteException? In(Exception? exception) => exception is null ? null : exception as SqliteException ?? In(exception.InnerException);
}

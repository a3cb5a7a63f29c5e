using System.Runtime.ExceptionServices;
using Microsoft.Data.Sqlite;
using static SQLitePCL.raw;

namespace Veche.Embedding.Sqlite;

/// <summary>Checks every page of a database, and every index against its table.</summary>
internal static class IntegrityCheck
{
    private const int StepsPerCall = 1000;

    /// <summary>What no SQL can bring about. Other findings, as those of full-text indexes, may be equal at all members, and must not stop them all.</summary>
    private static readonly string[] Structural =
    [
        "*** in database", "missing from index", "wrong # of entries in index", "non-unique entry in index", "not in PRIMARY KEY order",
        "values differ from index", "rowid not at end-of-record",
    ];

    /// <param name="database">Has the application's collations and functions.</param>
    /// <param name="meanwhile">Called often. An exception ends the check.</param>
    /// <exception cref="SqliteException">With <c>SQLITE_CORRUPT</c> for damage.</exception>
    public static void Require(LentConnection database, Action meanwhile)
    {
        ExceptionDispatchInfo? ended = null;
        int Progress(object state)
        {
            try
            {
                meanwhile();
                return 0;
            }
#pragma warning disable CA1031 // It must not pass through SQLite's frames, and is thrown again below.
            catch (Exception exception)
#pragma warning restore CA1031
            {
                ended = ExceptionDispatchInfo.Capture(exception);
                return 1;
            }
        }

        sqlite3_progress_handler(database.Handle, StepsPerCall, Progress, null);
        try
        {
            // A page in the cache would hide the one on the disk.
            database.Run("PRAGMA shrink_memory");
            if (!TryRun(database, "integrity_check"))
            {
                TryRun(database, "quick_check");
            }
        }
        finally
        {
            sqlite3_progress_handler(database.Handle, 0, null, null);
            ended?.Throw();
        }
    }

    /// <summary>False when the schema keeps it from its end, as with a function that only a migration has registered.</summary>
    private static bool TryRun(LentConnection database, string pragma)
    {
        try
        {
            database.Query($"PRAGMA {pragma}", static row => IsStructural(row.GetString(0))
                ? throw new SqliteException(string.Join(' ', row.GetString(0).Split('\n').Take(2)), SQLITE_CORRUPT)
                : true);
            return true;
        }
        catch (SqliteException error) when (error.SqliteErrorCode == SQLITE_ERROR || error.SqliteExtendedErrorCode == SQLITE_CORRUPT_VTAB)
        {
            return false;
        }
    }

    private static bool IsStructural(string finding) => Array.Exists(Structural, text => finding.Contains(text, StringComparison.Ordinal));
}

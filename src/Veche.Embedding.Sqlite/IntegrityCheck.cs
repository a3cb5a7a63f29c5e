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

    /// <summary>Of a full-text index or an R-tree. A write to their inner tables has the same effect.</summary>
    private static readonly string[] OfSearchIndexes = ["malformed inverted index for FTS5", "fts5: corrupt", "fts5: checksum", "In RTree"];

    /// <summary>Returns what is wrong with a search index; null for nothing.</summary>
    /// <param name="database">Has the application's collations and functions.</param>
    /// <param name="meanwhile">Called often. An exception ends the check.</param>
    /// <exception cref="SqliteException">With <c>SQLITE_CORRUPT</c> for damage.</exception>
    public static string? Require(LentConnection database, Action meanwhile)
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
            return (TryRun(database, "integrity_check") ?? TryRun(database, "quick_check"))?.Find(static finding => IsAmong(OfSearchIndexes, finding));
        }
        finally
        {
            sqlite3_progress_handler(database.Handle, 0, null, null);
            ended?.Throw();
        }
    }

    /// <summary>For a database that is to be passed on.</summary>
    /// <exception cref="IOException">A search index is damaged. Only a comparison can tell whether another member has a better one.</exception>
    public static void RequireIntact(LentConnection database, Action meanwhile)
    {
        if (Require(database, meanwhile) is { } finding)
        {
            throw new IOException($"A search index is damaged, so the database is not copied: {finding}. If no member has an intact one, rebuild it.");
        }
    }

    /// <summary>The other findings. Null when the schema keeps it from its end, as with a function that only a migration has registered.</summary>
    private static List<string>? TryRun(LentConnection database, string pragma)
    {
        try
        {
            return database.Query($"PRAGMA {pragma}", static row => IsAmong(Structural, row.GetString(0))
                ? throw new SqliteException(string.Join(' ', row.GetString(0).Split('\n').Take(2)), SQLITE_CORRUPT)
                : row.GetString(0));
        }
        catch (SqliteException error) when (error.SqliteErrorCode == SQLITE_ERROR || error.SqliteExtendedErrorCode == SQLITE_CORRUPT_VTAB)
        {
            return null;
        }
    }

    private static bool IsAmong(string[] kinds, string finding) => Array.Exists(kinds, text => finding.Contains(text, StringComparison.Ordinal));
}

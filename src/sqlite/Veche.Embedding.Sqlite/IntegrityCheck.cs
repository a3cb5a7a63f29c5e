using Microsoft.Data.Sqlite;
using static SQLitePCL.raw;

namespace Veche.Embedding.Sqlite;

/// <summary>Checks every page of a database, and every index against its table.</summary>
internal static class IntegrityCheck
{
    /// <summary>What no SQL can bring about. Other findings, such as a violated constraint, are the application's own.</summary>
    private static readonly string[] Structural =
    [
        "*** in database", "missing from index", "wrong # of entries in index", "non-unique entry in index", "not in PRIMARY KEY order",
        "values differ from index", "rowid not at end-of-record",
    ];

    /// <exception cref="SqliteException">With <c>SQLITE_CORRUPT</c> for damage.</exception>
    public static void Require(SqliteConnection database, CancellationToken cancellationToken)
    {
        const int StepsPerCall = 1000;
        sqlite3_progress_handler(database.Handle, StepsPerCall, _ => cancellationToken.IsCancellationRequested ? 1 : 0, null);
        try
        {
            _ = TryRun(database, "PRAGMA integrity_check") || TryRun(database, "PRAGMA quick_check");
        }
        finally
        {
            sqlite3_progress_handler(database.Handle, 0, null, null);
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    /// <summary>False when the check cannot finish, as with an index on a function that only the application registers.</summary>
    private static bool TryRun(SqliteConnection database, string pragma)
    {
        try
        {
            using var check = new SqliteCommand(pragma, database);
            using SqliteDataReader findings = check.ExecuteReader();
            while (findings.Read())
            {
                string finding = findings.GetString(0);
                if (Array.Exists(Structural, text => finding.Contains(text, StringComparison.Ordinal)))
                {
                    throw new SqliteException(string.Join(' ', finding.Split('\n').Take(2)), SQLITE_CORRUPT);
                }
            }

            return true;
        }
        catch (SqliteException error) when (error.SqliteErrorCode == SQLITE_ERROR || error.SqliteExtendedErrorCode == SQLITE_CORRUPT_VTAB)
        {
            return false;
        }
    }
}

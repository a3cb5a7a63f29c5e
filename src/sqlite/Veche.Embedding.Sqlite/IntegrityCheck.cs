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
            RequireWholePages(database);
            _ = TryRun(database, "PRAGMA integrity_check") || TryRun(database, "PRAGMA quick_check");
        }
        finally
        {
            sqlite3_progress_handler(database.Handle, 0, null, null);
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    /// <summary>SQLite reads zeros for what a last page lacks, and no check finds that where only values were lost.</summary>
    private static void RequireWholePages(SqliteConnection database)
    {
        using var query = new SqliteCommand("SELECT page_size, page_count FROM pragma_page_size, pragma_page_count", database);
        using SqliteDataReader pages = query.ExecuteReader();
        pages.Read();
        long bytes = new FileInfo(database.DataSource).Length;
        if (bytes % pages.GetInt64(0) != 0 && bytes < pages.GetInt64(0) * pages.GetInt64(1))
        {
            throw new SqliteException("It ends within a page, as after an interrupted copy.", SQLITE_CORRUPT);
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

using Microsoft.Data.Sqlite;
using SQLitePCL;
using Veche.Replica.Integrity;
using static SQLitePCL.raw;

namespace Veche.Embedding.Sqlite;

/// <summary>What members compare of a database: its schema and rows, and not its pages.</summary>
internal static class Content
{
    /// <summary>The tables of a full-text index. How it is split into segments depends on when a member has committed.</summary>
    private static readonly string[] IndexSuffixes = ["_data", "_idx", "_segments", "_segdir", "_stat"];

    /// <summary>The definition of each of the application's objects, by its type and name.</summary>
    public static Dictionary<string, string> SchemaOf(LentConnection database) => database
        .Query(
            "SELECT type, name, sql FROM sqlite_schema WHERE sql NOT NULL",
            static row => (Type: row.GetString(0), Name: row.GetString(1), Sql: row.GetString(2)))
        .Where(static each => !SqlRules.IsOfTheEngine(each.Name))
        .ToDictionary(static each => $"{each.Type} {each.Name}", static each => SqlRules.Normalize(each.Sql));

    /// <summary>The first object that differs; null when none does.</summary>
    public static string? SchemaDifference(LentConnection stored, LentConnection ofCode)
    {
        Dictionary<string, string> made = SchemaOf(ofCode);
        Dictionary<string, string> found = SchemaOf(stored);
        return found.Keys.Union(made.Keys).FirstOrDefault(name => found.GetValueOrDefault(name) != made.GetValueOrDefault(name)) is { } changed
            ? $"the {changed} is `{found.GetValueOrDefault(changed, "missing")}`, and `{made.GetValueOrDefault(changed, "missing")}` in this code"
            : null;
    }

    public static Dictionary<string, ulong> Hash(LentConnection database, CancellationToken cancellationToken)
    {
        Dictionary<string, ulong> parts = new() { [".sqlite_schema"] = StateHasher.FormatOf(SchemaOf(database).Values) };
        foreach ((string name, bool isShadow, bool hasRowIds) in database.Query(
            "SELECT name, type = 'shadow', NOT wr FROM pragma_table_list WHERE schema = 'main' AND type IN ('table', 'shadow') AND name <> 'sqlite_schema'",
            static row => (row.GetString(0), row.GetBoolean(1), row.GetBoolean(2))))
        {
            bool isIndex = isShadow && IndexSuffixes.Any(suffix => name.EndsWith(suffix, StringComparison.Ordinal));
            if (!isIndex && !SqlRules.IsOfTheEngine(name))
            {
                // A rowid decides the order of rows, and the next generated key.
                string select = $"SELECT {(hasRowIds ? "_rowid_, *" : "*")} FROM main.{SqlRules.Quote(name)}";
                parts[$".{name}"] = HashRows(database.Handle!, select, cancellationToken);
            }
        }

        foreach (string name in database.Query(
            "SELECT name FROM sqlite_schema WHERE sql LIKE 'CREATE VIRTUAL TABLE%fts5%' AND name || '_idx' IN (SELECT name FROM sqlite_schema)",
            static row => row.GetString(0)))
        {
            parts[$".{name}{IHashedImage.IndexSuffix}"] = HashWords(database, name, cancellationToken);
        }

        return parts;
    }

    /// <summary>Where a full-text index finds each word. An index that cannot be read differs from an intact one, and stops no member if all have it.</summary>
    private static ulong HashWords(LentConnection database, string table, CancellationToken cancellationToken)
    {
        string words = $"temp.{SqlRules.Quote(SqlRules.EnginePrefix + table)}";
        try
        {
            database.Run($"CREATE VIRTUAL TABLE IF NOT EXISTS {words} USING fts5vocab(main, {SqlRules.Quote(table)}, instance)");
            return HashRows(database.Handle!, $"SELECT * FROM {words}", cancellationToken);
        }
        catch (SqliteException error) when (error.SqliteErrorCode is SQLITE_CORRUPT or SQLITE_ERROR)
        {
            return ulong.MaxValue;
        }
    }

    /// <summary>In any order, and without an allocation for each value.</summary>
    private static ulong HashRows(sqlite3 database, string select, CancellationToken cancellationToken)
    {
        SqliteException.ThrowExceptionForRC(sqlite3_prepare_v2(database, select, out sqlite3_stmt rows), database);
        using (rows)
        {
            ulong sum = 0;
            int columns = sqlite3_column_count(rows);
            int status;
            while ((status = sqlite3_step(rows)) == SQLITE_ROW)
            {
                cancellationToken.ThrowIfCancellationRequested();
                ulong hash = 0;
                for (int column = 0; column < columns; column++)
                {
                    int type = sqlite3_column_type(rows, column);
                    hash = StateDigest.Mix(StateDigest.Mix(hash + (ulong)type) ^ HashValue(rows, column, type));
                }

                sum += hash;
            }

            SqliteException.ThrowExceptionForRC(status, database);
            return sum;
        }
    }

    private static ulong HashValue(sqlite3_stmt row, int column, int type) => type switch
    {
        SQLITE_NULL => 0,
        SQLITE_INTEGER => (ulong)sqlite3_column_int64(row, column),
        SQLITE_FLOAT => BitConverter.DoubleToUInt64Bits(sqlite3_column_double(row, column)),
        _ => StateDigest.InOrder(sqlite3_column_blob(row, column)),
    };
}

using System.Globalization;
using Microsoft.Data.Sqlite;

namespace Veche.Embedding.EntityFrameworkCore.Tests;

/// <summary>
/// Random statements go to three members, and to three connections of a plain file. Results and errors must be equal. <c>VECHE_SQL_SEEDS</c> sets how many
/// seeds run, and <c>VECHE_FIRST_SEED</c> the first.
/// </summary>
public sealed class GeneratedSqlTests
{
    public static TheoryData<int> Seeds => [.. Enumerable.Range(Setting("VECHE_FIRST_SEED", 1), Setting("VECHE_SQL_SEEDS", 2))];

    [Theory]
    [Trait("Category", "Slow")]
    [MemberData(nameof(Seeds))]
    public Task Generated_statements_give_the_results_of_plain_SQLite(int seed) => CompareAsync(seed, statements: 500);

    [Fact]
    public Task A_short_run_gives_the_results_of_plain_SQLite() => CompareAsync(seed: 0, statements: 200);

    private static async Task CompareAsync(int seed, int statements)
    {
        var random = new Random(seed);
        await using Databases members = await Databases.StartAsync(schema: "SELECT 1");
        SqliteConnection[] replicated = [.. Enumerable.Range(1, 3).Select(id => members.Open(id))];
        SqliteConnection[] plain = [.. replicated.Select(_ => Sql.Open($"Data Source={members.FileOf(1, "plain.db")}"))];
        Array.ForEach(plain, static connection => connection.Run("PRAGMA synchronous = OFF"));
        int at = 0;
        int succeeded = await Sql.OnThread(() => Enumerable.Range(0, statements).Count(i => Compare(i < 8 ? Create(random) : Draw(random))));
        Compare("COMMIT");
        Assert.InRange(succeeded, statements / 3, statements - 10);
        Assert.All(Enumerable.Range(0, 3), table => Compare($"PRAGMA page_count; SELECT * FROM t{table}"));
        Assert.Equal("ok", await members.RunAsync(2, "PRAGMA integrity_check"));
        Assert.Equal(await members.ExportAsync(1), await members.ExportAsync(3));
        Array.ForEach([.. replicated, .. plain], static connection => connection.Dispose());

        bool Compare(string sql)
        {
            at = SQLitePCL.raw.sqlite3_get_autocommit(plain[at].Handle) == 0 ? at : random.Next(3);
            (bool Succeeded, string Text) expected = Try(plain[at], sql);
            Assert.Equal((sql, expected), (sql, Try(replicated[at], sql)));
            return expected.Succeeded;
        }
    }

    internal static int Setting(string name, int otherwise) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? (int)(ulong.Parse(value, CultureInfo.InvariantCulture) % 1_000_000_000) : otherwise;

    private static (bool, string) Try(SqliteConnection connection, string sql)
    {
        try
        {
            return (true, connection.Run(sql));
        }
        catch (SqliteException error)
        {
            return (false, error.Message);
        }
    }

    private static string Pick(Random random, params string[] choices) => choices[random.Next(choices.Length)];

    private static string Create(Random random) => random.Next(6) == 0
        ? $"CREATE VIRTUAL TABLE t{random.Next(3)} USING fts5(k, v)"
        : $"CREATE TABLE IF NOT EXISTS t{random.Next(3)} " + Pick(
            random, "(k, v)", "(k INTEGER PRIMARY KEY AUTOINCREMENT, v)", "(k PRIMARY KEY, v) WITHOUT ROWID", "(k TEXT PRIMARY KEY, v CHECK (k <> '7'))",
            "(k UNIQUE, v, parent REFERENCES t0 (k) ON DELETE CASCADE DEFERRABLE INITIALLY DEFERRED)");

    private static string Draw(Random random)
    {
        string Any(params string[] choices) => Pick(random, choices);
        string table = $"t{random.Next(3)}";
        string some = $"k % {random.Next(2, 9)} = {random.Next(2)}";
        string value = Any("NULL", $"{random.Next()}", $"'word{random.Next(9)}'", $"printf('%.{random.Next(1, 6000)}c', char({random.Next(97, 123)}))");
        string conflict = Any("", "OR REPLACE", "OR REPLACE", "OR IGNORE", "OR FAIL", "OR ROLLBACK");
        return random.Next(20) switch
        {
            < 5 => $"INSERT {conflict} INTO {table} (k, v) SELECT i * {random.Next(1, 30)}, {value} FROM {Sql.Numbers(random.Next(1, 60))}",
            < 7 => $"UPDATE {conflict} {table} SET {Any($"v = {value}", "k = k + 1")} WHERE {some} {Any("", "RETURNING k")}",
            < 8 => $"DELETE FROM {table} WHERE {Any(some, some, "true")}; SELECT changes()",
            < 11 => Any($"SELECT * FROM {table} WHERE {some}", $"SELECT rowid, k, length(v) FROM {table}", $"SELECT k FROM {table}('word1')"),
            < 15 => Any("BEGIN", "BEGIN IMMEDIATE", "COMMIT", "COMMIT", "ROLLBACK", "SAVEPOINT s", "ROLLBACK TO s", "RELEASE s"),
            < 16 => Create(random),
            < 18 => Any(
                $"CREATE INDEX i{random.Next(3)} ON {table} (v, k)", $"DROP INDEX i{random.Next(3)}", $"DROP TABLE {table}", "ANALYZE", "REINDEX",
                $"ALTER TABLE {table} ADD c DEFAULT 5", $"ALTER TABLE {table} DROP c", $"CREATE TEMP TABLE copy AS SELECT * FROM {table}; DROP TABLE copy",
                $"CREATE TRIGGER g{table} AFTER DELETE ON {table} BEGIN UPDATE t1 SET v = old.v WHERE k = old.k; END"),
            _ => Any(
                $"PRAGMA page_size = {512 << random.Next(8)}; VACUUM", $"PRAGMA auto_vacuum = {random.Next(3)}; VACUUM", "PRAGMA incremental_vacuum",
                $"PRAGMA cache_size = {Any("5", "500")}", $"PRAGMA journal_mode = {Any("DELETE", "MEMORY", "TRUNCATE", "PERSIST")}",
                $"PRAGMA synchronous = OFF; PRAGMA secure_delete = {random.Next(2)}", "PRAGMA page_count; PRAGMA freelist_count"),
        };
    }
}

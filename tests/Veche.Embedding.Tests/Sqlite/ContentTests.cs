using Microsoft.Data.Sqlite;
using Veche.Embedding.Sqlite;

namespace Veche.Embedding.Tests.Sqlite;

/// <summary>What members compare of their databases.</summary>
public sealed class ContentTests
{
    /// <summary>All differ, although several have the same bytes or the same number.</summary>
    private static readonly string[] Values = ["NULL", "0", "0.0", "1", "1.5", "''", "x''", "'ab'", "'ba'", "x'6162'"];

    [Theory]
    [InlineData("items", "(a, b)", "rowid")]
    [InlineData("items", "(id PRIMARY KEY, a, b) WITHOUT ROWID", "id")]
    [InlineData("items_data", "(a, b)", "rowid")]
    public void Two_tables_have_the_same_hash_exactly_when_they_have_the_same_rows(string table, string definition, string key)
    {
        var random = new Random(1);
        SortedDictionary<int, string> model = [];
        List<(string Rows, ulong Hash)> seen = With($"CREATE TABLE {table} {definition}", database => Enumerable.Range(0, 500).Select(_ =>
        {
            int id = random.Next(3);
            model.Remove(id);
            database.Run($"DELETE FROM {table} WHERE {key} = $1", id);
            if (random.Next(2) == 0)
            {
                model[id] = string.Join(", ", random.GetItems(Values, 2));
                database.Run($"INSERT INTO {table} ({key}, a, b) VALUES ($1, {model[id]})", id);
            }

            return (string.Concat(model), Content.Hash(database, default)[$".{table}"]);
        }).Distinct().ToList());

        Assert.Distinct(seen.Select(static state => state.Rows));
        Assert.Distinct(seen.Select(static state => state.Hash));
    }

    [Theory]
    [InlineData("INSERT INTO first VALUES (1)", ".first")]
    [InlineData("INSERT INTO \"se\"\"cond\" VALUES (1)", ".se\"cond")]
    [InlineData("CREATE INDEX by_a ON first (a)", ".sqlite_schema")]
    [InlineData("CREATE TABLE veche_own AS SELECT 1", "")]
    [InlineData("DROP TABLE first; CREATE TABLE first ( /* laid out anew */ a -- the only column\n)", "")]
    public void A_change_shows_in_its_own_part_and_no_other(string change, string expectedPart)
    {
        const string Schema = """CREATE TABLE first (a); CREATE TABLE "se""cond" (a)""";
        Assert.Equal(expectedPart, string.Concat(PartsOf($"{Schema}; {change}").Except(PartsOf(Schema)).Select(static part => part.Key)));
    }

    [Theory]
    [InlineData("first")]
    [InlineData("second")]
    public void Every_full_text_index_is_compared_by_all_its_words(string table)
    {
        const string Schema = "CREATE VIRTUAL TABLE first USING fts5(body, content = ''); CREATE VIRTUAL TABLE second USING fts5(body, content = '')";
        Assert.NotEqual(PartsOf($"{Schema}; INSERT INTO {table} VALUES ('a pear')"), PartsOf($"{Schema}; INSERT INTO {table} VALUES ('a plum')"));
    }

    [Fact]
    public void A_comparison_can_be_cancelled() => Assert.Throws<OperationCanceledException>(
        static () => With("CREATE TABLE items AS SELECT 1", static database => Content.Hash(database, new CancellationToken(canceled: true))));

    private static Dictionary<string, ulong> PartsOf(string sql) => With(sql, static database => Content.Hash(database, default));

    private static T With<T>(string sql, Func<LentConnection, T> use) => LentConnection.With(":memory:", SqliteOpenMode.Memory, configure: null, database =>
    {
        database.Run(sql);
        return use(database);
    });
}

using Microsoft.Data.Sqlite;

namespace Veche.Embedding.EntityFrameworkCore.Tests;

internal static class Sql
{
    public static SqliteConnection Open(string connectionString)
    {
        var connection = new SqliteConnection($"{connectionString};Pooling=False");
        connection.Open();
        return connection;
    }

    /// <summary>All values of all results, with commas between them.</summary>
    public static string Run(this SqliteConnection connection, string sql)
    {
        using SqliteCommand command = connection.CreateCommand();
        command.CommandText = sql;
        using SqliteDataReader rows = command.ExecuteReader();
        List<object> values = [];
        do
        {
            while (rows.Read())
            {
                values.AddRange(Enumerable.Range(0, rows.FieldCount).Select(rows.GetValue));
            }
        }
        while (rows.NextResult());

        return string.Join(',', values);
    }

    public static string Numbers(int count) => $"(WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {count}) SELECT i FROM n)";

    public static Task<T> OnThread<T>(Func<T> call) =>
        Task.Factory.StartNew(call, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    public static async Task FailsAsync(int code, Task call) =>
        Assert.Equal(code, (await Assert.ThrowsAnyAsync<SqliteException>(() => call)).SqliteExtendedErrorCode);

    public static void Fails(this SqliteConnection connection, int code, string sql) =>
        Assert.Equal(code, Assert.ThrowsAny<SqliteException>(() => connection.Run(sql)).SqliteExtendedErrorCode);
}

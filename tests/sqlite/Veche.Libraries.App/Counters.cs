using Dapper;
using FluentMigrator;
using FluentMigrator.Runner;
using Hangfire;
using LinqToDB;
using LinqToDB.Data;
using Microsoft.Data.Sqlite;

namespace Veche.Libraries.App;

/// <summary>Each library reads a total, writes it back with one more, and records the call. So a lost update or a lost commit shows.</summary>
public sealed class Counters(string path)
{
    private const string ReadTotal = "SELECT Value FROM Total";
    private const string WriteTotal = "UPDATE Total SET Value = @value";
    private const string Record = "INSERT INTO Calls VALUES (@id)";

    private string ConnectionString => $"Data Source={path}";

    /// <summary>Also Hangfire's job, which several processes may run twice, on a plain file too.</summary>
    public void CountWithDapper(string id)
    {
        using var connection = new SqliteConnection(ConnectionString);
        connection.Open();
        using SqliteTransaction transaction = connection.BeginTransaction();
        if (!connection.Query("SELECT 1 FROM Calls WHERE Id = @id", new { id }).Any())
        {
            connection.Execute($"{WriteTotal}; {Record}", new { value = connection.QuerySingle<long>(ReadTotal) + 1, id });
            transaction.Commit();
        }
    }

    internal void Migrate()
    {
        using ServiceProvider services = new ServiceCollection().AddFluentMigratorCore()
            .ConfigureRunner(runner => runner.AddSQLite().WithGlobalConnectionString(ConnectionString).ScanIn(typeof(Counters).Assembly).For.Migrations())
            .BuildServiceProvider();
        services.GetRequiredService<IMigrationRunner>().MigrateUp();
    }

    internal void Count(string library, string id, IServiceProvider services)
    {
        if (library == "dapper")
        {
            CountWithDapper(id);
        }
        else if (library == "batch")
        {
            using var connection = new SqliteConnection(ConnectionString);
            connection.Execute($"PRAGMA busy_timeout = 5000; BEGIN IMMEDIATE; UPDATE Total SET Value = Value + 1; {Record}; COMMIT", new { id });
        }
        else if (library == "linq2db")
        {
            using var data = new DataConnection(new DataOptions().UseSQLite(ConnectionString, LinqToDB.DataProvider.SQLite.SQLiteProvider.Microsoft));
            using DataConnectionTransaction transaction = data.BeginTransaction();
            long value = data.GetTable<Total>().Single().Value;
            data.GetTable<Total>().Set(static total => total.Value, value + 1).Update();
            data.Execute(Record, new DataParameter("id", id));
            transaction.Commit();
        }
        else if (library == "sqlite-net")
        {
            using var connection = new SQLite.SQLiteConnection(path) { BusyTimeout = TimeSpan.FromSeconds(30) };
            connection.RunInTransaction(() =>
            {
                connection.Execute(Record, id);
                connection.Execute(WriteTotal, connection.ExecuteScalar<long>(ReadTotal) + 1);
            });
        }
        else
        {
            services.GetRequiredService<IBackgroundJobClient>().Enqueue<Counters>(counters => counters.CountWithDapper(id));
        }
    }

    /// <summary>The total, and then the recorded calls.</summary>
    internal string[] Read()
    {
        using var connection = new SqliteConnection(ConnectionString);
        return [.. connection.Query<string>("SELECT CAST(Value AS TEXT) FROM Total UNION ALL SELECT Id FROM Calls")];
    }

    /// <summary>FluentMigrator's.</summary>
    [Migration(1)]
    public sealed class Tables : AutoReversingMigration
    {
        /// <inheritdoc/>
        public override void Up()
        {
            Create.Table("Calls").WithColumn("Id").AsString();
            Create.Table(nameof(Total)).WithColumn("Value").AsInt64();
            Insert.IntoTable(nameof(Total)).Row(new { Value = 0 });
        }
    }

    private sealed class Total
    {
        public long Value { get; set; }
    }
}

using System.Diagnostics;
using System.Text.Json.Nodes;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;

namespace Veche.Embedding.EntityFrameworkCore.Bench;

internal enum Operation
{
    EfOrder,
    SqlOrder,
    Read,
    StaleRead,
    Order,
    FiveQueries,

    /// <summary>On SQLite they share one read transaction. PostgreSQL gets them one by one, which is its faster way.</summary>
    FiveQueriesTogether,
}

/// <summary>Transactions as an application writes them, each with a context or a pooled connection of its own.</summary>
internal sealed class Work(string connectionString, IDbContextFactory<Shop> contexts, IReplica<Handlers>? handlers)
{
    private readonly string _staleConnectionString = connectionString.Replace("Vfs=veche", "Vfs=veche-stale", StringComparison.Ordinal);

    public SqliteConnection Open(bool isStale = false)
    {
        var connection = new SqliteConnection(isStale ? _staleConnectionString : connectionString);
        connection.Open();
        return connection;
    }

    public async Task RunAsync(Operation operation)
    {
        long product = 1 + Random.Shared.Next(Shop.ProductCount);
        if (handlers is not null)
        {
            await handlers.ProposeAsync(new Descend(product));
        }
        else if (operation >= Operation.Order)
        {
            await using Shop shop = contexts.CreateDbContext();
            using SqliteTransaction? together = operation == Operation.FiveQueriesTogether ? await BeginReadAsync(shop) : null;
            await (operation == Operation.Order ? shop.PlaceAsync(product) : shop.QueryFiveAsync(product));
        }
        else if (operation == Operation.EfOrder)
        {
            await using Shop shop = contexts.CreateDbContext();
            await using IDbContextTransaction transaction = await shop.Database.BeginTransactionAsync();
            shop.Place(product);
            await transaction.CommitAsync();
        }
        else if (operation == Operation.SqlOrder)
        {
            using SqliteConnection connection = Open();
            using SqliteTransaction transaction = connection.BeginTransaction();
            Shop.OrderWithSql(connection, product);
            transaction.Commit();
        }
        else
        {
            using SqliteConnection connection = Open(operation == Operation.StaleRead);
            Shop.ReadWithSql(connection, product);
        }
    }

    public async Task FillAsync()
    {
        await using Shop shop = contexts.CreateDbContext();
        await shop.Database.EnsureCreatedAsync();
        shop.AddRange(Enumerable.Range(1, Shop.ProductCount).Select(static id => new Product(id)));
        await shop.SaveChangesAsync();
    }

    /// <summary>Orders that their product's count lacks; 0 unless an update was lost.</summary>
    public async Task<long> CountUnsoldAsync()
    {
        await using Shop shop = contexts.CreateDbContext();
        return await shop.Orders.LongCountAsync() - await shop.Products.SumAsync(static product => product.Sold);
    }

    /// <summary>
    /// Each caller begins on a thread of its own, and keeps it for as long as its calls block. Returns how many operations were done, and in time.
    /// </summary>
    public async Task<long[]> LoadAsync(Operation operation, int callers, double seconds)
    {
        var clock = Stopwatch.StartNew();
        long[] counts = [0, 0];
        await Task.WhenAll(Enumerable.Range(0, callers).Select(_ => Task.Factory.StartNew(CallAsync, TaskCreationOptions.LongRunning).Unwrap()));
        return counts;

        async Task CallAsync()
        {
            while (clock.Elapsed.TotalSeconds < seconds)
            {
                await RunAsync(operation);
                Interlocked.Increment(ref counts[0]);
                Interlocked.Add(ref counts[1], clock.Elapsed.TotalSeconds < seconds ? 1 : 0);
            }
        }
    }

    /// <summary>Runs a transaction of the list-append model, and fills in its reads. An append writes what it has read, so a lost update shows.</summary>
    public async Task<JsonArray> RunListsAsync(JsonArray steps, bool usesEfCore)
    {
        await using Shop shop = contexts.CreateDbContext();
        await shop.Database.OpenConnectionAsync();
        var connection = (SqliteConnection)shop.Database.GetDbConnection();
        bool onlyReads = steps.All(static step => (string?)step![0] == "r");
        await using IDbContextTransaction? awaited = usesEfCore && !(onlyReads && steps.Count == 1) ? await shop.Database.BeginTransactionAsync() : null;
        using SqliteTransaction? blocking = usesEfCore ? null : connection.BeginTransaction(deferred: onlyReads);
        foreach (JsonNode? step in steps)
        {
            long key = (long)step![1]!;
            string? stored = usesEfCore
                ? await shop.Database.SqlQuery<string>($"SELECT Value FROM Lists WHERE Key = {key}").SingleOrDefaultAsync()
                : (string?)Shop.Run(connection, "SELECT Value FROM Lists WHERE Key = $1", key);
            JsonArray list = JsonNode.Parse(stored ?? "[]")!.AsArray();
            if ((string?)step[0] == "r")
            {
                step[2] = list;
                continue;
            }

            // The padding spreads the keys over pages.
            list.Add((long)step[2]!);
            Shop.Run(connection, "REPLACE INTO Lists VALUES ($1, $2, randomblob(abs(random() % 5000)))", key, list.ToJsonString());
        }

        blocking?.Commit();
        await (awaited?.CommitAsync() ?? Task.CompletedTask);
        return steps;
    }

    private static async Task<SqliteTransaction?> BeginReadAsync(Shop shop)
    {
        if (shop.Database.GetDbConnection() is not SqliteConnection connection)
        {
            return null;
        }

        await shop.Database.OpenConnectionAsync();
        SqliteTransaction transaction = connection.BeginTransaction(deferred: true);
        await shop.Database.UseTransactionAsync(transaction);
        return transaction;
    }
}

using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;

namespace Veche.Embedding.EntityFrameworkCore.Bench;

internal sealed record Product(long Id)
{
    public long Sold { get; set; }
}

internal sealed record Order(long Id, long Product);

/// <summary>The work that all stores do. An order reads a product, updates it, and inserts a row.</summary>
internal sealed class Shop(DbContextOptions<Shop> options) : DbContext(options)
{
    public const int ProductCount = 1000;

    public static readonly string Schema = $"""
        CREATE TABLE IF NOT EXISTS Products (Id INTEGER PRIMARY KEY, Sold INTEGER NOT NULL);
        CREATE TABLE IF NOT EXISTS Orders (Id INTEGER PRIMARY KEY, Product INTEGER NOT NULL);
        WITH n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {ProductCount}) INSERT OR IGNORE INTO Products SELECT i, 0 FROM n
        """;

    public DbSet<Product> Products => Set<Product>();

    public DbSet<Order> Orders => Set<Order>();

    public static object? Run(SqliteConnection connection, string sql, params object?[] values)
    {
        using SqliteCommand command = connection.CreateCommand();
        command.CommandText = sql;
        command.Parameters.AddRange(values.Select(static (value, i) => new SqliteParameter($"${i + 1}", value)));
        using SqliteDataReader rows = command.ExecuteReader();
        object? first = rows.Read() && !rows.IsDBNull(0) ? rows[0] : null;
        while (rows.NextResult())
        {
            first = rows.Read() ? rows[0] : null;
        }

        return first;
    }

    public static object? ReadWithSql(SqliteConnection connection, long product) => Run(connection, "SELECT Sold FROM Products WHERE Id = $1", product);

    public static void OrderWithSql(SqliteConnection connection, long product)
    {
        Run(connection, "UPDATE Products SET Sold = $2 + 1 WHERE Id = $1", product, ReadWithSql(connection, product));
        Run(connection, "INSERT INTO Orders VALUES (NULL, $1)", product);
    }

    /// <summary>
    /// As a team would write it for either database: one query, one batch and the commit. PostgreSQL needs the row's lock, or it loses updates.
    /// </summary>
    public async Task PlaceAsync(long product)
    {
        Database.AutoSavepointsEnabled = false;
        await using IDbContextTransaction transaction = await Database.BeginTransactionAsync();
        IQueryable<Product> found = Database.IsNpgsql()
            ? Products.FromSql($"""SELECT * FROM "Products" WHERE "Id" = {product} FOR UPDATE""")
            : Products.Where(each => each.Id == product);
        (await found.SingleAsync()).Sold++;
        Orders.Add(new Order(0, product));
        await SaveChangesAsync();
        await transaction.CommitAsync();
    }

    public async Task QueryFiveAsync(long first)
    {
        for (long product = first; product < first + 5; product++)
        {
            long id = 1 + (product % ProductCount);
            await Products.AsNoTracking().SingleAsync(each => each.Id == id);
        }
    }

    public void Place(long product)
    {
        Products.Single(each => each.Id == product).Sold++;
        Orders.Add(new Order(0, product));
        SaveChanges();
    }
}

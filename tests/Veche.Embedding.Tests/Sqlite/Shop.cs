using System.Text.Json.Serialization;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Veche.Embedding.Sqlite;
using Veche.Replica;

namespace Veche.Embedding.Tests.Sqlite;

/// <summary>The result is the first value of the SQL.</summary>
internal sealed record Sql(string Text, string? Value = null) : ICommand<string?>;

/// <summary>Adds orders with EF Core. The result is the last one's id; null when one of the names is taken.</summary>
internal sealed record Place(string[] Names) : ICommand<long?>;

/// <summary>Runs <see cref="ShopRelease.Handler"/>.</summary>
internal sealed record Custom : ICommand<string?>;

/// <summary>Stores and returns its time and two new ids.</summary>
internal sealed record Stamp : ICommand<string?>;

[JsonSerializable(typeof(Stamp))]
[JsonSerializable(typeof(Sql)), JsonSerializable(typeof(Place)), JsonSerializable(typeof(Custom)), JsonSerializable(typeof(long?))]
internal sealed partial class ShopFormats : JsonSerializerContext;

internal sealed record ShopRelease(string Schema = ShopRelease.First, string? Migration = null)
{
    public const string First = """
        CREATE TABLE orders (id INTEGER PRIMARY KEY AUTOINCREMENT, name TEXT NOT NULL UNIQUE);
        CREATE TABLE lines (ordered INTEGER REFERENCES orders ON DELETE CASCADE DEFERRABLE INITIALLY DEFERRED);
        CREATE TABLE stamps (at DEFAULT CURRENT_TIMESTAMP, dice DEFAULT (random()));
        CREATE VIRTUAL TABLE notes USING fts5(body);
        """;

    public Func<SqliteConnection, string?> Handler { get; init; } = static _ => null;

    /// <summary>Of the versions from 3 on.</summary>
    public Action<Shop>[] Later { get; init; } = [];

    public int Oldest { get; init; } = 1;
}

internal sealed class Shop : SqliteStateMachine
{
    public Shop(StateDirectory directory, ShopRelease release)
        : base(directory, ShopFormats.Default, release.Schema, new ResultRetention(MaxSessions: 3000))
    {
        CodeVersion = release.Migration is null ? 1 : 2 + release.Later.Length;
        OldestCodeVersion = release.Oldest;
        Handle("stamp", (Stamp _, CommandContext context) => Scalar<string>(
            "INSERT INTO stamps VALUES ($1, $2) RETURNING at || ' ' || dice", context.Now.ToUnixTimeMilliseconds(), $"{context.NewId()} {context.NewId()}"));
        Handle("sql", (Sql sql) => Scalar<string>(sql.Text, sql.Value));
        Handle("custom", (Custom _) => release.Handler(Database));
        Handle<Place, long?>("place", Apply);
        if (release.Migration is not null)
        {
            MigrateTo(2, release.Migration);
        }

        foreach ((int index, Action<Shop> migrate) in release.Later.Index())
        {
            MigrateTo(3 + index, () => migrate(this));
        }
    }

    public override int CodeVersion { get; }

    public override int OldestCodeVersion { get; }

    protected override long MaxStepsPerCommand => 5_000_000;

    public string? Ask(string sql) => Scalar<string>(sql);

    public string? Names() => Ask("SELECT group_concat(name ORDER BY id) FROM orders");

    public SqliteConnection Leak() => Database;

    public int CountWithEfCore()
    {
        using var context = new ShopContext(Database);
        return context.Orders.Count();
    }

    protected override void ConfigureConnection(SqliteConnection connection) =>
        connection.CreateFunction("fold", static (string text) => text.ToUpperInvariant(), isDeterministic: true);

    private long? Apply(Place place)
    {
        using var context = new ShopContext(Database);
        Order[] orders = [.. place.Names.Select(static name => new Order { Name = name })];
        context.AddRange(orders);
        try
        {
            context.SaveChanges();
            return orders[^1].Id;
        }
        catch (DbUpdateException)
        {
            return null;
        }
    }

    internal sealed class Order
    {
        public long Id { get; set; }

        public required string Name { get; set; }
    }

    internal sealed class ShopContext(SqliteConnection database) : DbContext(new DbContextOptionsBuilder().UseSqlite(database).Options)
    {
        public DbSet<Order> Orders => Set<Order>();
    }
}

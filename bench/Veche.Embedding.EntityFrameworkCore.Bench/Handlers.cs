using System.Text.Json.Serialization;
using Microsoft.EntityFrameworkCore;
using Veche.Embedding.Sqlite;
using Veche.Replica;

namespace Veche.Embedding.EntityFrameworkCore.Bench;

internal sealed record PlaceOrder(long Product, bool UsesEfCore, long Category = 0) : ICommand<bool>;

[JsonSerializable(typeof(PlaceOrder)), JsonSerializable(typeof(bool))]
internal sealed partial class Formats : JsonSerializerContext;

/// <summary>The same shop as a state machine, whose handler runs at every member.</summary>
internal sealed class Handlers : SqliteStateMachine
{
    private DbContextOptions<Shop>? _options;

    public Handlers(StateDirectory directory)
        : base(directory, Formats.Default, Shop.Schema) => Handle<PlaceOrder, bool>("order", Apply);

    /// <summary>Overflows the stack for a negative number.</summary>
    private static long Depth(long category) => category < 0 ? 1 + Depth(category) : 0;

    private bool Apply(PlaceOrder order)
    {
        if (order.UsesEfCore)
        {
            using var shop = new Shop(_options ??= new DbContextOptionsBuilder<Shop>().UseSqlite(Database).Options);
            shop.Place(order.Product);
        }
        else
        {
            Shop.OrderWithSql(Database, order.Product);
        }

        return Depth(order.Category) == 0;
    }
}

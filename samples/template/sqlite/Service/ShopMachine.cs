using Veche.Embedding;
using Veche.Embedding.Sqlite;
using Veche.Replica;

namespace VecheApp;

// Every member runs the same commands in the same order. So a handler may read only the database, its command and its CommandContext.
public sealed class ShopMachine : SqliteStateMachine
{
    public ShopMachine(StateDirectory directory) : base(directory, ShopJson.Default, Script(1)!)
    {
        // This name goes into the log, and must not change.
        Handle<PlaceOrder, Guid>("place", Apply);
        for (int version = 2; version <= CodeVersion; version++)
        {
            if (Script(version) is { } sql)
            {
                MigrateTo(version, sql);
            }
        }
    }

    // Version N runs Schema/N.sql, if there is one.
    public override int CodeVersion => 1;

    public Order? Find(string number)
    {
        using var shop = new ShopContext(Database);
        return shop.Orders.SingleOrDefault(order => order.Number == number);
    }

    private Guid Apply(PlaceOrder place, CommandContext command)
    {
        using var shop = new ShopContext(Database);
        Order order = shop.Add(new Order { Number = place.Number, Cents = place.Cents, PlacedAt = command.Now }).Entity;
        shop.SaveChanges();
        return order.Id;
    }

    private static string? Script(int version)
    {
        using Stream? file = typeof(ShopMachine).Assembly.GetManifestResourceStream($"{version}.sql");
        return file is null ? null : new StreamReader(file).ReadToEnd();
    }
}

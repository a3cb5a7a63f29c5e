using Microsoft.EntityFrameworkCore;
using Veche.Embedding.Testing;
using Xunit;

namespace VecheApp.Tests;

public sealed class ShopTests
{
    [Fact]
    public void Every_member_has_each_order_under_the_id_that_its_caller_got() => Simulator.For(member => new ShopMachine(member.Directory))
        .Commands(client => new PlaceOrder($"A{client.Random.Next(40)}", client.Random.Next(-10, 100)))
        .AllowFailure<DbUpdateException>()
        .Invariant("the orders are there", (shop, history) =>
            history.All(applied => Equals(shop.Find(((PlaceOrder)applied.Command).Number)?.Id, applied.Result)))
        .Run(seeds: 2, cancellationToken: TestContext.Current.CancellationToken);
}

using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Veche.Embedding.Sqlite;
using Veche.Embedding.Testing;
using Xunit;

namespace VecheApp.Tests;

public sealed class ShopTests
{
    [Fact]
    public async Task An_order_survives_the_member_that_took_it()
    {
        var options = new ReplicaClusterOptions
        {
            Configure = builder =>
            {
                // Members in one process need different paths.
                string name = $"shop{builder.Configuration["Replica:Id"]}.db";
                builder.Services.AddReplicatedSqlite<ShopContext>(name).AddSqlite<ShopContext>($"Data Source={name}");
            },
        };
        await using var cluster = await ReplicaCluster.StartAsync<ReplicatedSqlite>(options, TestContext.Current.CancellationToken);
        ShopContext first = cluster.Members[0].Services.GetRequiredService<ShopContext>();
        first.Database.Migrate();
        Order order = first.Add(new Order { Number = "A1", Cents = 950 }).Entity;
        first.SaveChanges();

        await cluster.Members[0].KillAsync();
        await cluster.WaitForLeaderAsync(TestContext.Current.CancellationToken);
        Assert.Equal(order.Id, cluster.Members[1].Services.GetRequiredService<ShopContext>().Orders.Single().Id);
    }
}

// A cache at every member and an outbox, on a replicated database. Start each member with the settings of docs/embedding-operations.md.
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Caching.Memory;
using Veche.Embedding;
using Veche.Embedding.Sqlite;
using Veche.Samples.Outbox;

WebApplicationBuilder builder = WebApplication.CreateBuilder(args);
builder.Services.AddReplicatedSqlite<Shop>("shop.db").AddDbContextFactory<Shop>(options => options.UseSqlite("Data Source=shop.db"));
builder.Services.AddMemoryCache().AddHostedService<OutboxRelay>();

await using WebApplication app = builder.Build();
await using (Shop shop = app.Services.GetRequiredService<IDbContextFactory<Shop>>().CreateDbContext())
{
    await shop.Database.EnsureCreatedAsync();
}

app.MapGet("/prices", (IMemoryCache cache, IReplica<ReplicatedSqlite> replica, Shop shop) => cache.GetOrCreateAsync("prices", entry =>
{
    // The token comes before the query. A commit between the two then empties the cache instead of being missed.
    entry.AddExpirationToken(replica.GetChangeToken(nameof(Shop.Prices)));
    return shop.Prices.ToDictionaryAsync(price => price.Id, price => price.Cents);
}));

app.MapPut("/prices/{product}", async (Shop shop, string product, long cents) =>
{
    await using var transaction = await shop.Database.BeginTransactionAsync();
    Price price = await shop.Prices.FindAsync(product) ?? shop.Add(new Price { Id = product }).Entity;
    price.Cents = cents;
    shop.Add(new Message { Text = $"{product} costs {cents}" });
    await shop.SaveChangesAsync();
    await transaction.CommitAsync();
});

await app.RunAsync();

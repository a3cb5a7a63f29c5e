using Microsoft.EntityFrameworkCore;
using Veche.Embedding;
using Veche.Embedding.Sqlite;

namespace Veche.Samples.Outbox;

/// <summary>The leader sends the messages of all members, in order. One that is sent just before a failover is sent again, so receivers go by its id.</summary>
internal sealed class OutboxRelay(IReplica<ReplicatedSqlite> replica, IDbContextFactory<Shop> contexts, ILogger<OutboxRelay> log)
    : LeaderService<ReplicatedSqlite>(replica, log)
{
    private const int BatchSize = 100;

    protected override async Task LeadAsync(long term, CancellationToken cancellationToken)
    {
        // The first notification comes at once, for what the last leader has left. Each deletion brings another, so a long backlog drains too.
        await foreach (TableChange _ in Replica.WatchTablesAsync([nameof(Shop.Outbox)], cancellationToken))
        {
            await using Shop shop = await contexts.CreateDbContextAsync(cancellationToken);
            foreach (Message message in await shop.Outbox.OrderBy(message => message.Id).Take(BatchSize).ToListAsync(cancellationToken))
            {
                // Here you would call your message broker.
                Console.WriteLine($"sent {message.Id}: {message.Text}");
                shop.Remove(message);
            }

            await shop.SaveChangesAsync(cancellationToken);
        }
    }
}

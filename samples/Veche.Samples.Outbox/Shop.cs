using Microsoft.EntityFrameworkCore;

namespace Veche.Samples.Outbox;

internal sealed class Price
{
    public required string Id { get; init; }

    public long Cents { get; set; }
}

/// <summary>A message that is committed with the change that it tells of, and deleted once it is sent.</summary>
internal sealed class Message
{
    public long Id { get; init; }

    public required string Text { get; init; }
}

internal sealed class Shop(DbContextOptions<Shop> options) : DbContext(options)
{
    public DbSet<Price> Prices => Set<Price>();

    public DbSet<Message> Outbox => Set<Message>();
}

using Microsoft.EntityFrameworkCore;

namespace VecheApp;

[Index(nameof(Number), IsUnique = true)]
public sealed class Order
{
    public Guid Id { get; set; }
    public required string Number { get; set; }
    public long Cents { get; set; }
    public DateTimeOffset PlacedAt { get; set; }
}

public sealed class ShopContext(DbContextOptions<ShopContext> options) : DbContext(options)
{
    public DbSet<Order> Orders => Set<Order>();

    protected override void OnModelCreating(ModelBuilder modelBuilder) =>
        modelBuilder.Entity<Order>().ToTable(table => table.HasCheckConstraint("CK_Orders_Cents", "Cents > 0"));
}

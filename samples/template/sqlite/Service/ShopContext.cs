using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Design;

namespace VecheApp;

[Index(nameof(Number), IsUnique = true)]
public sealed class Order
{
    public Guid Id { get; set; }
    public required string Number { get; set; }
    public long Cents { get; set; }
    public DateTimeOffset PlacedAt { get; set; }
}

public sealed class ShopContext(SqliteConnection database) : DbContext(new DbContextOptionsBuilder().UseSqlite(database).Options)
{
    public DbSet<Order> Orders => Set<Order>();

    protected override void OnModelCreating(ModelBuilder modelBuilder) =>
        modelBuilder.Entity<Order>().ToTable(table => table.HasCheckConstraint("CK_Orders_Cents", "Cents > 0"));
}

// For dotnet ef, which only writes scripts here.
public sealed class ShopContextFactory : IDesignTimeDbContextFactory<ShopContext>
{
    public ShopContext CreateDbContext(string[] args) => new(new SqliteConnection("Data Source=:memory:"));
}

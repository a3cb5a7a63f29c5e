using Microsoft.AspNetCore.Identity;
using Microsoft.AspNetCore.Identity.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Veche.Embedding.EntityFrameworkCore.Tests;

internal sealed class Item
{
    public Guid Id { get; set; } = Guid.NewGuid();

    public int Stock { get; set; }

    public DateTime? SavedAt { get; set; }
}

internal sealed class ShopContext(DbContextOptions<ShopContext> options) : IdentityDbContext<IdentityUser>(options)
{
    public const string ItemsTable = "CREATE TABLE Items (Id TEXT PRIMARY KEY, Stock INTEGER NOT NULL, SavedAt TEXT)";

    public DbSet<Item> Items => Set<Item>();
}

[DbContext(typeof(ShopContext))]
[Migration("00000000000001_Initial")]
internal sealed class Initial : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder) =>
        migrationBuilder.Sql("CREATE TABLE Notes (Id TEXT PRIMARY KEY, Old TEXT); INSERT INTO Notes VALUES (hex(randomblob(8)), 'x')");
}

/// <summary>EF Core rebuilds the table for this, in several transactions.</summary>
[DbContext(typeof(ShopContext))]
[Migration("00000000000002_Rebuild")]
internal sealed class Rebuild : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder) => migrationBuilder.DropColumn("Old", "Notes");

    protected override void BuildTargetModel(ModelBuilder modelBuilder) => modelBuilder.Entity("Note", static note =>
    {
        note.ToTable("Notes").Property<string>("Id");
        note.HasKey("Id");
    });
}

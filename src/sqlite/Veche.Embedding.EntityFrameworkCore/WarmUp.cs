using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;

namespace Veche.Embedding.EntityFrameworkCore;

/// <summary>
/// A new process takes long for its first query and its first save, because the runtime compiles EF Core. If it had the write turn meanwhile, each restart
/// would pause the writers of all members. So it first does both on a database in memory.
/// </summary>
internal static class WarmUp
{
    private static readonly Lazy<bool> Done = new(() => RuntimeFeature.IsDynamicCodeSupported && Run());

    public static void Before(DbContext? context) => _ = (Done.Value, context?.Model);

    private static bool Run()
    {
        using var context = new Rows();
        context.Database.OpenConnection();
        context.Database.ExecuteSqlRaw("CREATE TABLE Row (Id INTEGER PRIMARY KEY, Text); INSERT INTO Row VALUES (1, NULL)");
        long id = 1;
        context.Set<Row>().Single(row => row.Id == id).Text = "changed";
        context.Add(new Row());
        return context.SaveChanges() > 0;
    }

    private sealed class Row
    {
        public long Id { get; set; }

        public string? Text { get; set; }
    }

    private sealed class Rows : DbContext
    {
        protected override void OnConfiguring(DbContextOptionsBuilder optionsBuilder) =>
            optionsBuilder.UseSqlite("Data Source=:memory:").EnableServiceProviderCaching(false);

        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.Entity<Row>();
    }
}

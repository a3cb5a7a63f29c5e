using System.Diagnostics.CodeAnalysis;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;
using Microsoft.Extensions.DependencyInjection;

namespace Veche.Embedding.EntityFrameworkCore;

/// <summary>Runs EF Core's migrator as a <see cref="SchemaChange"/>.</summary>
internal sealed class AtomicMigrator : IMigrator
{
    private readonly DbContext _context;
    private readonly SchemaChange _change;
    private readonly IMigrator _inner;

    [SuppressMessage("Usage", "EF1001", Justification = "EF Core has no public migrator to build on.")]
    public AtomicMigrator(ICurrentDbContext current, IDbContextOptions options, IServiceProvider services)
    {
        (_context, _change) = (current.Context, new SchemaChange(current.Context, options));
        _inner = ActivatorUtilities.CreateInstance<Microsoft.EntityFrameworkCore.Migrations.Internal.Migrator>(services, _change.Options);
    }

    public void Migrate(string? targetMigration = null) => _change.Run(() => Unlocked().Migrate(targetMigration));

    public Task MigrateAsync(string? targetMigration = null, CancellationToken cancellationToken = default) =>
        _change.RunAsync(() => Unlocked().MigrateAsync(targetMigration, cancellationToken), cancellationToken);

    public string GenerateScript(string? fromMigration = null, string? toMigration = null, MigrationsSqlGenerationOptions options = default) =>
        _inner.GenerateScript(fromMigration, toMigration, options);

    public bool HasPendingModelChanges() => _inner.HasPendingModelChanges();

    /// <summary>EF Core's lock is a row, which no batch commits. One that came with an imported file would be awaited for ever, with the turn.</summary>
    private IMigrator Unlocked()
    {
        var connection = (SqliteConnection)_context.Database.GetDbConnection();
        using var exists = new SqliteCommand("SELECT 1 FROM sqlite_schema WHERE name = '__EFMigrationsLock'", connection);
        using var delete = new SqliteCommand("DELETE FROM __EFMigrationsLock", connection);
        if (connection.Replicated() is { IsInBatch: true } && exists.ExecuteScalar() is not null)
        {
            delete.ExecuteNonQuery();
        }

        return _inner;
    }
}

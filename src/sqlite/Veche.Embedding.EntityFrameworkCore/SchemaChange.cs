using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Veche.Embedding.Sqlite;

namespace Veche.Embedding.EntityFrameworkCore;

/// <summary>
/// Runs a migration or <c>EnsureCreated</c> as one commit: it is stored when the call returns, and discarded when it throws. The seeder runs after that commit,
/// so that its other connections see the new tables. The member keeps the turn meanwhile, so no two seeders run at once, as under EF Core's own lock.
/// </summary>
internal sealed class SchemaChange
{
    private static readonly TimeSpan BeginPause = TimeSpan.FromMilliseconds(5);

    private readonly DbContext _context;
    private readonly CoreOptionsExtension _seeders;

    /// <summary>Set where EF Core would have called the seeder.</summary>
    private (bool HasChanged, bool IsInTransaction)? _due;

    public SchemaChange(DbContext context, IDbContextOptions options)
    {
        (_context, _seeders) = (context, options.FindExtension<CoreOptionsExtension>() ?? new CoreOptionsExtension());
        CoreOptionsExtension noting = _seeders.Seeder is null ? _seeders : _seeders.WithSeeding((_, hasChanged) => Note(hasChanged));
        noting = _seeders.AsyncSeeder is null ? noting : noting.WithAsyncSeeding((_, hasChanged, _) => Note(hasChanged));
        Options = ((DbContextOptions)options).WithExtension(noting);
    }

    /// <summary>For EF Core's own service that makes the change. Their seeders only note that they are due.</summary>
    public IDbContextOptions Options { get; }

    private SqliteConnection Connection => (SqliteConnection)_context.Database.GetDbConnection();

    /// <summary>Runs on the caller's thread throughout.</summary>
    public void Run(Action change) => RunAsync(() => Completed(change), isAsync: false, CancellationToken.None).GetAwaiter().GetResult();

    public Task RunAsync(Func<Task> change, CancellationToken cancellationToken) => RunAsync(change, isAsync: true, cancellationToken);

    private static Task Completed(Action work)
    {
        work();
        return Task.CompletedTask;
    }

    private Task Note(bool hasChanged) => Completed(() => _due = (hasChanged, _context.Database.CurrentTransaction is not null));

    private async Task RunAsync(Func<Task> change, bool isAsync, CancellationToken cancellationToken)
    {
        Task Waited(Task task) => isAsync ? task : Completed(task.GetAwaiter().GetResult);
        _due = null;
        WarmUp.Before(_context);
        await (isAsync ? _context.Database.OpenConnectionAsync(cancellationToken) : Completed(_context.Database.OpenConnection)).ConfigureAwait(false);

        // On a plain file BeginTransactionAsync has ended when it returns, so a caller may have left out its await. A batch would wait for it for ever.
        while (Connection.Replicated() is { HasAwaitedTicket: true } && _context.Database.CurrentTransaction is null && !cancellationToken.IsCancellationRequested)
        {
            await Waited(Task.Delay(BeginPause, TimeProvider.System, CancellationToken.None)).ConfigureAwait(false);
        }

        DatabaseHandle? database = Connection.IsInTransaction() ? null : Connection.Replicated();
        KeptTurn? kept = null;
        try
        {
            // A seeder may prepare another context.
            if (database is not null && KeptTurn.Of(database.Member) is null && (_seeders.Seeder is not null || _seeders.AsyncSeeder is not null))
            {
                await Waited(database.Member.Setup.WaitAsync(cancellationToken)).ConfigureAwait(false);
                kept = new KeptTurn(database.Member);
            }

            await Waited(database?.BeginBatchAsync(cancellationToken) ?? Task.CompletedTask).ConfigureAwait(false);
            await change().ConfigureAwait(false);
            database?.EndBatch(Connection, commits: true);
            await SeedAsync(isAsync, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            kept?.Dispose();
            Connection.Replicated()?.EndBatch(Connection, commits: false);
            await (isAsync ? _context.Database.CloseConnectionAsync() : Completed(_context.Database.CloseConnection)).ConfigureAwait(false);
        }
    }

    private async Task SeedAsync(bool isAsync, CancellationToken cancellationToken)
    {
        if (_due is not (bool hasChanged, bool isInTransaction))
        {
            return;
        }

        using IDbContextTransaction? transaction = !isInTransaction || _context.Database.CurrentTransaction is not null ? null
            : isAsync ? await _context.Database.BeginTransactionAsync(cancellationToken).ConfigureAwait(false)
            : _context.Database.BeginTransaction();
        if (isAsync)
        {
            await _seeders.AsyncSeeder!(_context, hasChanged, cancellationToken).ConfigureAwait(false);
            await (transaction?.CommitAsync(cancellationToken) ?? Task.CompletedTask).ConfigureAwait(false);
        }
        else
        {
            _seeders.Seeder!(_context, hasChanged);
            transaction?.Commit();
        }
    }
}

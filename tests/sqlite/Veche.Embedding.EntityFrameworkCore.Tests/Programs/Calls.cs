using System.Globalization;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;
using Microsoft.EntityFrameworkCore.Storage;

namespace Veche.Embedding.EntityFrameworkCore.Tests.Programs;

/// <summary>One thing that an application does, from opening a connection to closing it.</summary>
/// <param name="Text">For the report.</param>
/// <param name="Stores">The row that is in the table t once it has returned; null for none.</param>
/// <param name="RunAsync">Returns the ids in t if it has read them, and otherwise null.</param>
internal sealed record Call(string Text, long? Stores, Func<Site, int, Task<string?>> RunAsync)
{
    /// <summary>It has the write turn when it reaches <see cref="Site.Midway"/>.</summary>
    public bool Holds { get; init; }

    public static async Task<string> OutcomeAsync(Task<string?> call)
    {
        try
        {
            return $"returned {await call}";
        }
        catch (OperationCanceledException)
        {
            return "cancelled";
        }
        catch (Exception exception) when ((exception is DbUpdateException ? exception.InnerException : exception) is SqliteException error)
        {
            return $"error {error.SqliteExtendedErrorCode}";
        }
    }
}

/// <summary>A call at one application, perhaps another's write while it is slow, and the application that reads afterwards.</summary>
internal sealed record Step(Call Call, int At, Call? Rival, int Reader)
{
    public static Step Draw(Calls calls, Random random, int nextMigration)
    {
        (Call call, int at) = (calls.Draw(nextMigration), random.Next(1, 4));
        return new Step(call, at, call.Holds && random.Next(4) == 0 ? calls.Insert() : null, random.Next(1, 4));
    }
}

/// <summary>Draws calls of ADO.NET and EF Core.</summary>
internal sealed class Calls(Random random)
{
    public const string AllIds = "SELECT group_concat(id) FROM (SELECT id FROM t ORDER BY id)";

    private long _lastId;

    public Call Draw(int nextMigration) => random.Next(nextMigration > ProgramContext.Migrations ? 10 : 12) switch
    {
        < 2 => Batch(),
        2 => Blob(),
        < 5 => Transaction(),
        5 => Attached(),
        6 => Save(),
        7 => ContextTransaction(),
        8 => Abandoned(),
        9 => new Call("read", null, static (site, at) => WithConnection(site, at, static connection => connection.Run(AllIds))),
        _ => Migrate(nextMigration),
    };

    public Call Insert()
    {
        long id = ++_lastId;
        return new Call($"insert {id}", id, (site, at) => WithConnection(site, at, connection => Nothing(connection.Run(InsertOf(id)))));
    }

    private static string InsertOf(long id) => $"INSERT INTO t (id) VALUES ({id})";

    private static string? Nothing<T>(T _) => null;

    private static Task<string?> WithConnection(Site site, int at, Func<SqliteConnection, string?> use, bool isStrict = false) => Sql.OnThread(() =>
    {
        using SqliteConnection connection = site.Open(at, isStrict);
        return use(connection);
    });

    private static void Midway(Site site) => site.Midway().GetAwaiter().GetResult();

    private string Any(params string[] choices) => choices[random.Next(choices.Length)];

    /// <summary>Several statements in one command, whose results nobody reads.</summary>
    private Call Batch()
    {
        (long id, bool isStrict, string way) = (++_lastId, random.Next(3) == 0, Any("non-query", "scalar", "reader"));
        string sql = $"{Any("", "PRAGMA busy_timeout = 0;", "SELECT 1;", "PRAGMA foreign_keys = ON;")} INSERT INTO t VALUES ({id}, midway()) {Any("", "RETURNING id")}";
        return new Call($"{way}{(isStrict ? ", strict" : "")}: {sql}", id, (site, at) => WithConnection(site, at, Execute(site), isStrict)) { Holds = true };

        Func<SqliteConnection, string?> Execute(Site site) => connection =>
        {
            connection.CreateFunction("midway", () =>
            {
                Midway(site);
                return 0;
            });
            using SqliteCommand command = connection.CreateCommand();
            command.CommandText = sql;
            using SqliteDataReader? unread = way == "reader" ? command.ExecuteReader() : null;
            return Nothing(way == "scalar" ? command.ExecuteScalar() : unread is null ? command.ExecuteNonQuery() : 0);
        };
    }

    /// <summary>The row counts as stored only with its content.</summary>
    private Call Blob()
    {
        (long id, bool isInTransaction) = (++_lastId, random.Next(3) == 0);
        return new Call($"blob {id}{(isInTransaction ? " in a transaction" : "")}", id, (site, at) => WithConnection(site, at, connection =>
        {
            connection.Run($"INSERT INTO t VALUES ({id}, zeroblob(5000))");
            using SqliteTransaction? transaction = isInTransaction ? connection.BeginTransaction() : null;
            using (var blob = new SqliteBlob(connection, "t", "b", id))
            {
                blob.Write(Enumerable.Repeat((byte)7, 5000).ToArray());
                Midway(site);
            }

            transaction?.Commit();
            return null;
        })) { Holds = true };
    }

    private Call Transaction()
    {
        (long id, bool isDeferred, string end) = (++_lastId, random.Next(3) == 0, Any("commit", "commit", "rollback", "dispose"));
        string undone = Any("", "SAVEPOINT s; DELETE FROM t; ROLLBACK TO s;", "SAVEPOINT s; INSERT INTO scratch VALUES (randomblob(9000)); RELEASE s;");
        return new Call($"transaction {id}{(isDeferred ? ", deferred" : "")}: {undone} {end}", end == "commit" ? id : null, (site, at) => WithConnection(site, at, connection =>
        {
            using SqliteTransaction transaction = connection.BeginTransaction(isDeferred);
            string read = connection.Run(AllIds);
            connection.Run($"{undone} {InsertOf(id)}");
            Midway(site);
            (end == "commit" ? transaction.Commit : end == "rollback" ? transaction.Rollback : (Action?)null)?.Invoke();
            return read;
        })) { Holds = true };
    }

    /// <summary>A copy of the database under the same file name is read in a transaction, and then emptied.</summary>
    private Call Attached()
    {
        (long id, string mode) = (++_lastId, Any("WAL", "DELETE"));
        return new Call($"attached {id}, {mode}", id, (site, at) => WithConnection(site, at, connection =>
        {
            connection.Run($"ATTACH '{site.CreateArchive(at, mode)}' AS archive");
            try
            {
                Assert.Equal("archived", connection.Run("INSERT INTO archive.t SELECT id FROM main.t; DELETE FROM archive.t WHERE rowid > 1; SELECT * FROM archive.t"));
                using SqliteTransaction transaction = connection.BeginTransaction();
                connection.Run($"INSERT INTO main.t SELECT {id}, v FROM archive.t");
                Midway(site);
                transaction.Commit();
                return null;
            }
            finally
            {
                connection.Run("DETACH archive");
            }
        })) { Holds = true };
    }

    private Call Save()
    {
        (long id, string way) = (++_lastId, Any("SaveChanges", "SaveChangesAsync", "ExecuteSqlRawAsync", "cancelled"));
        return new Call($"{way} {id}", way == "cancelled" ? null : id, async (site, at) =>
        {
            await using ProgramContext context = site.Context(at);
            context.Add(new Row { Id = id });
            string batch = $"PRAGMA busy_timeout = 0; {InsertOf(id)}";
            return Nothing(await (way switch
            {
                "SaveChanges" => Sql.OnThread(context.SaveChanges),
                "ExecuteSqlRawAsync" => Sql.OnThread(() => context.Database.ExecuteSqlRawAsync(batch)).Unwrap(),
                _ => context.SaveChangesAsync(new CancellationToken(way == "cancelled")),
            }));
        });
    }

    private Call ContextTransaction()
    {
        (long id, bool commits) = (++_lastId, random.Next(2) == 0);
        return new Call($"EF Core's transaction {id}, {(commits ? "commit" : "early return")}", commits ? id : null, (site, at) => Task.Run(async () =>
        {
            await using ProgramContext context = site.Context(at);
            await using IDbContextTransaction transaction = await context.Database.BeginTransactionAsync();
            List<long> ids = await context.Rows.Select(static row => row.Id).OrderBy(static id => id).ToListAsync();
            await site.Midway();
            if (commits)
            {
                context.Add(new Row { Id = id });
                await context.SaveChangesAsync();
                await transaction.CommitAsync();
            }

            return (string?)string.Join(',', ids.Select(static id => id.ToString(CultureInfo.InvariantCulture)));
        })) { Holds = true };
    }

    /// <summary>A constraint fails in the middle of a transaction that was begun with SQL.</summary>
    private Call Abandoned()
    {
        (long id, bool usesContext) = (++_lastId, random.Next(2) == 0);
        string sql = $"BEGIN; {InsertOf(id)}; {InsertOf(id)}; COMMIT";
        return new Call($"abandoned {id}{(usesContext ? " by EF Core" : "")}", null, (site, at) => !usesContext
            ? WithConnection(site, at, connection => connection.Run(sql), isStrict: true)
            : Sql.OnThread(() =>
            {
                using ProgramContext context = site.Context(at);
                return Nothing(context.Database.ExecuteSqlRaw(sql));
            }));
    }

    private Call Migrate(int number)
    {
        string cancelledAt = Any("never", "never", "never", "__EFMigrationsHistory", "VALUES (-");
        (string seeder, bool isAsync) = (Any("nothing", "ignores a duplicate", "uses another connection"), cancelledAt != "never" || random.Next(2) == 0);
        return new Call($"migration {number}, cancelled at {cancelledAt}, whose seeder {seeder}", -number, async (site, at) =>
        {
            await using ProgramContext context = site.Context(at);
            using var cancellation = new CancellationTokenSource();
            site.BeforeCommand = sql => sql.Contains(cancelledAt, StringComparison.Ordinal) ? cancellation.CancelAsync() : Task.CompletedTask;
            site.Seeder = seeded => Seed(seeder, seeded, site, at, number);
            IMigrator migrator = context.GetService<IMigrator>();
            try
            {
                await Sql.OnThread(() =>
                {
                    (isAsync ? null : (Action<string>)migrator.Migrate)?.Invoke(ProgramContext.MigrationName(number));
                    return isAsync ? migrator.MigrateAsync(ProgramContext.MigrationName(number), cancellation.Token) : Task.CompletedTask;
                }).Unwrap();
                return null;
            }
            finally
            {
                // On a plain file, a cancelled migration can leave its lock, and the next one would wait for ever.
                site.BeforeCommand = static _ => Task.CompletedTask;
                await (site.Members is null ? context.Database.ExecuteSqlRawAsync("DELETE FROM __EFMigrationsLock") : Task.CompletedTask);
            }
        });
    }

    private static void Seed(string kind, DbContext context, Site site, int at, int migration)
    {
        if (kind == "uses another connection")
        {
            using SqliteConnection other = site.Open(at);
            other.Run($"SELECT * FROM m{migration}");
        }
        else if (kind == "ignores a duplicate")
        {
            Assert.Equal(19, Assert.Throws<SqliteException>(() => context.Database.ExecuteSqlRaw("INSERT INTO seeded VALUES (1), (1)")).SqliteErrorCode);
        }
    }
}

using Microsoft.Data.Sqlite;
using Veche.Hosting.Threads;
using Veche.Pages;
using Veche.Replica.Storage;

namespace Veche.Embedding.Sqlite;

/// <summary>Copies between a replicated database and ordinary SQLite files.</summary>
public static class ReplicatedSqliteFiles
{
    /// <summary>Holds the hash of a file that was imported from the registered path.</summary>
    private const string Receipt = "__VecheImport";

    /// <summary>
    /// Copies any SQLite file into the empty replicated database, as one transaction. Several members may call it, and the first one imports. It waits until
    /// a majority runs. The file is only read.
    /// </summary>
    /// <param name="replica">The one that <c>AddReplicatedSqlite</c> has registered.</param>
    /// <param name="path">The file. Or what a <c>SqliteStateMachine</c> has left: a backup, or a stopped member's data directory.</param>
    /// <param name="cancellationToken">Gives up, until the copy has begun.</param>
    /// <returns>False when the replicated database has tables already. Nothing has changed then.</returns>
    /// <exception cref="IOException">The file is missing, empty or damaged, or it may lack writes, or the database would hide its data.</exception>
    /// <exception cref="SqliteException">The transaction failed, or its outcome is unknown.</exception>
    public static async Task<bool> ImportDatabaseAsync(this IReplica<ReplicatedSqlite> replica, string path, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(path);
        DatabaseRegistration database = DatabaseRegistration.Of(replica);
        bool isImported = false;
        string scratch = Path.Combine(((ReplicaService<ReplicatedSqlite>)replica).StateMachine.DirectoryPath, "import" + DataFiles.ScratchSuffix);
        await LongWork.RunAsync(() => isImported = HandlerData.IsAt(path)
            ? ImportHandlerData(database, path, scratch, cancellationToken)
            : Import(database, path, cancellationToken)).ConfigureAwait(false);
        return isImported;
    }

    /// <summary>
    /// Writes an ordinary SQLite file with every commit that was acknowledged before the call. Transactions go on. Free pages may hold deleted rows.
    /// </summary>
    /// <exception cref="TransactionFailedException">No leader confirmed that this member is up to date, or its state is being replaced.</exception>
    /// <exception cref="IOException">A page is damaged. The destination then has only a part.</exception>
    public static async Task ExportDatabaseAsync(this IReplica<ReplicatedSqlite> replica, Stream destination, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(destination);
        DatabaseMember member = DatabaseRegistration.Of(replica).Member;
        await member.ReadBarrierAsync(cancellationToken).ConfigureAwait(false);
        using FileView view = member.OpenView();

        // The body of an HTTP response refuses synchronous writes.
        await LongWork.RunAsync(() => view.CopyTo(part => destination.WriteAsync(part.ToArray(), cancellationToken).AsTask().GetAwaiter().GetResult()))
            .ConfigureAwait(false);
        await destination.FlushAsync(cancellationToken).ConfigureAwait(false);
    }

    private static bool ImportHandlerData(DatabaseRegistration database, string path, string scratch, CancellationToken cancellationToken) =>
        DataFiles.WithScratch(RealFileSystem.Instance, scratch, () =>
        {
            string file = Path.Combine(scratch, HandlerData.DatabaseName);
            HandlerData.Origin origin = HandlerData.Extract(path, file, cancellationToken);
            if (Import(database, file, cancellationToken))
            {
                return true;
            }

            // Each member has its own directory, and the first to import may have been behind.
            using SqliteConnection target = OpenTarget(database);
            if ((HasTable(target, HandlerData.Receipt) ? origin.WhyNotIn(target) : "has tables already, and lacks commands of the source") is { } cause)
            {
                throw new IOException($"{path} cannot be imported: the replicated database {cause}. If this is the source to keep, stop all members, empty "
                    + "their new directories, and import it first, before any member migrates. Otherwise start this member without the import.");
            }

            return false;
        });

    private static bool Import(DatabaseRegistration database, string path, CancellationToken cancellationToken)
    {
        using var source = new SqliteConnection(
            $"{new SqliteConnectionStringBuilder { DataSource = Vfs.LocalFileAt(path), Mode = SqliteOpenMode.ReadOnly, Pooling = false }}");
        try
        {
            source.Open();
            IntegrityCheck.Require(source, cancellationToken);
        }
        catch (SqliteException error)
        {
            throw new IOException($"{path} cannot be imported: {error.Message} Check the path, copy the file again, or run PRAGMA integrity_check on it.", error);
        }

        if (HasTable(source, HandlerData.Checkpoints))
        {
            throw new IOException($"{path} belongs to a SqliteStateMachine, whose log may have later commands. Pass the member's DataDirectory.");
        }

        string? hash = Vfs.Resolve(path) == database.Path ? LocalPath.HashOf(path) : null;
        if (hash is null && !HasRows(source, "sqlite_schema"))
        {
            throw new IOException($"{path} cannot be imported: it has no tables, as after a failed copy. Check the path, and copy the file again.");
        }

        using SqliteConnection target = OpenTarget(database);
        DatabaseHandle handle = VfsFiles.DatabaseOf(target)!;
        handle.BeginBatchAsync(cancellationToken).GetAwaiter().GetResult();
        bool isEmpty = !HasRows(target, "sqlite_schema");
        if (isEmpty)
        {
            source.BackupDatabase(target);
            if (hash is not null && HasRows(target, "sqlite_schema"))
            {
                using var note = new SqliteCommand($"DROP TABLE IF EXISTS {Receipt}; CREATE TABLE {Receipt} AS SELECT '{hash}' Sha256", target);
                note.ExecuteNonQuery();
            }

            handle.EndBatch(target, commits: true);
        }
        else if (hash is not null && HasRows(source, "sqlite_schema")
            && !(HasTable(target, Receipt) && HasRows(target, $"{Receipt} WHERE Sha256 = '{hash}'")))
        {
            throw new IOException($"{path} cannot be imported: the replicated database has tables that did not come from this file, and would hide its data. "
                + "Move the file away, or import it into a new cluster before any member migrates.");
        }

        if (hash is not null)
        {
            database.AllowLocalFile();
        }

        return isEmpty;
    }

    private static SqliteConnection OpenTarget(DatabaseRegistration database)
    {
        var target = new SqliteConnection($"{new SqliteConnectionStringBuilder { DataSource = database.Path, Vfs = Vfs.Name, Pooling = false }}");
        DatabaseRegistration.OpenForImport(target);
        return target;
    }

    private static bool HasTable(SqliteConnection connection, string name) => HasRows(connection, $"sqlite_schema WHERE name = '{name}'");

    private static bool HasRows(SqliteConnection connection, string rows)
    {
        using var query = new SqliteCommand($"SELECT EXISTS (SELECT 1 FROM {rows})", connection);
        return query.ExecuteScalar() is 1L;
    }
}

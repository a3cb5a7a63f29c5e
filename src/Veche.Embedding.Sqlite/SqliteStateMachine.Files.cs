using Microsoft.Data.Sqlite;
using Veche.Hosting;
using Veche.Raft;

namespace Veche.Embedding.Sqlite;

/// <summary>The database as a file: its size, its compaction, and plain copies.</summary>
public abstract partial class SqliteStateMachine
{
    private long _bytes;
    private long _freeBytes;

    internal sealed override (long Bytes, long FreeBytes, long WalBytes)? FileSizes => (Volatile.Read(ref _bytes), Volatile.Read(ref _freeBytes), Wal.Bytes);

    /// <summary>VACUUM in place may give rows other rowids than they have at the other members. The copy is used only if it has the same content.</summary>
    internal void Compact(CancellationToken cancellationToken) => ScratchFile.Use(_scratchDirectory, path => WhileCommitted(() =>
    {
        Dictionary<string, ulong> content;
        using (var image = (DatabaseImage)OpenImage())
        {
            content = image.HashParts(cancellationToken);
        }

        LentConnection.With(_path, SqliteOpenMode.ReadOnly, Configure, database => database.Run("VACUUM INTO $1", path));
        return LentConnection.With(path, SqliteOpenMode.ReadWrite, Configure, copy =>
        {
            if (!content.ToHashSet().SetEquals(Content.Hash(copy, cancellationToken)))
            {
                throw new IOException("The compacted copy has other rows than the database. Nothing was changed.");
            }

            BreakOnFailure(() => _writer.Replace(copy));
            return TruncateWal();
        });
    }));

    internal void Export(Stream destination, CancellationToken cancellationToken) => ScratchFile.Use(_scratchDirectory, path =>
    {
        using (var image = (DatabaseImage)WhileCommitted(OpenImage))
        {
            image.CopyTo(path, cancellationToken.ThrowIfCancellationRequested);
        }

        // VACUUM leaves out deleted rows, and the results that were kept for retries.
        ScratchFile.Use(_scratchDirectory, plain =>
        {
            LentConnection.With(path, SqliteOpenMode.ReadWrite, Configure, copy =>
                copy.Run("PRAGMA journal_mode = DELETE; DROP TABLE veche_checkpoint; DROP TABLE veche_counter; VACUUM INTO $1", plain));
            using FileStream file = File.OpenRead(plain);

            // The body of an HTTP response refuses synchronous writes.
            file.CopyToAsync(destination, cancellationToken).GetAwaiter().GetResult();
        });
    });

    /// <summary>Gives the backup of a cluster whose first entry has written a plain database.</summary>
    internal void WithBackupOf(string foreign, Action<Stream> use, CancellationToken cancellationToken) => ScratchFile.Use(_scratchDirectory, path =>
    {
        // Only a database with the same page size can replace one with a write-ahead log.
        object? pageBytes = WhileLocked(() => _writer.Connection.Run("PRAGMA page_size"));
        LentConnection.With(foreign, SqliteOpenMode.ReadOnly, Configure, original =>
        {
            IntegrityCheck.RequireIntact(original, cancellationToken.ThrowIfCancellationRequested);
            return original.Run($"PRAGMA page_size = {pageBytes}; VACUUM INTO $1", path);
        });
        ulong hash = LentConnection.With(path, SqliteOpenMode.ReadWrite, Configure, copy =>
        {
            // EF Core's Migrate creates this table, and its scripts do not.
            copy.Run($"DROP TABLE IF EXISTS __EFMigrationsLock; {Writer.CreateTable}; {Checkpoints.CreateTable}; DELETE FROM veche_checkpoint");
            string? flaw = WhileLocked(() => Content.SchemaDifference(copy, _writer.Connection))
                ?? (copy.Run("PRAGMA encoding") is "UTF-8" ? null : "its text is not UTF-8")
                ?? (copy.Run("PRAGMA foreign_key_check") is { } table ? $"a row of {table} violates a foreign key" : null);
            return flaw is null
                ? Content.Hash(copy, cancellationToken).Values.Aggregate(static (sum, part) => sum + part)
                : throw new InvalidDataException($"{foreign} cannot be imported as version 1 of {GetType().Name}: {flaw}.");
        });

        using var readers = new ReaderPool(path, Configure);
        using var image = new DatabaseImage(readers, _scratchDirectory, new LogPosition(1, 1));
        ScratchFile.Use(_scratchDirectory, backupPath =>
        {
            // The hash stands for the cluster of origin, so members that were given different files refuse each other.
            using FileStream backup = File.Create(backupPath);
            var state = new CapturedState(image, new SnapshotPoint(image.Applied, Configuration.Of([new MemberId(1)])));
            ReplicaBackup.WriteAsync(backup, hash, state, types: [], cancellationToken).GetAwaiter().GetResult();
            backup.Position = 0;
            use(backup);
        });
    });

    /// <summary>Returns the size that is left.</summary>
    private long TruncateWal()
    {
        BreakOnFailure(_writer.TruncateWal);
        Measure();
        return Wal.Bytes;
    }

    private void Measure()
    {
        // The comment keeps a handler from getting the prepared statement, which the authorizer would not see again.
        long pageBytes = (long)_writer.Connection.Run("PRAGMA page_size")!;
        Volatile.Write(ref _bytes, pageBytes * (long)_writer.Connection.Run("PRAGMA /* veche */ page_count")!);
        Volatile.Write(ref _freeBytes, pageBytes * (long)_writer.Connection.Run("PRAGMA /* veche */ freelist_count")!);
        Wal.Measure();
    }
}

using Microsoft.Data.Sqlite;
using Veche.Hosting;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Embedding.Sqlite;

/// <summary>The database as a file: its size, its compaction, and plain copies.</summary>
public abstract partial class SqliteStateMachine
{
    /// <summary>"Vech". A file with this <c>application_id</c> has its version as its <c>user_version</c>.</summary>
    private const long ExportId = 0x5665_6368;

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
        (IStateImage pinned, int version) = WhileCommitted(() => (OpenImage(), ActiveVersion));
        using (var image = (DatabaseImage)pinned)
        {
            image.CopyTo(path, cancellationToken.ThrowIfCancellationRequested);
        }

        // VACUUM leaves out deleted rows, and the results that were kept for retries.
        ScratchFile.Use(_scratchDirectory, plain =>
        {
            LentConnection.With(path, SqliteOpenMode.ReadWrite, Configure, copy =>
            {
                // A migration that changes only rows does not show in the schema, and an import must not run it again.
                if (version > 1 && copy.Run("PRAGMA application_id") is 0L or ExportId)
                {
                    copy.Run($"PRAGMA application_id = {ExportId}; PRAGMA user_version = {version}");
                }

                return copy.Run("PRAGMA journal_mode = DELETE; DROP TABLE veche_checkpoint; DROP TABLE veche_counter; VACUUM INTO $1", plain);
            });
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
        int version = 0;
        ulong hash = LentConnection.With(path, SqliteOpenMode.ReadWrite, Configure, copy =>
        {
            // EF Core's Migrate creates this table, and its scripts do not.
            copy.Run($"DROP TABLE IF EXISTS __EFMigrationsLock; {Writer.CreateTable}; {Checkpoints.CreateTable}; DELETE FROM veche_checkpoint");

            // The statistics of ANALYZE would let members with different versions of SQLite choose different plans.
            copy.Run(string.Concat(Enumerable.Range(1, 4).Select(static number => $"DROP TABLE IF EXISTS sqlite_stat{number};")));
            string? flaw = WhileLocked(() => FindVersion(copy, out version))
                ?? (copy.Run("PRAGMA encoding") is "UTF-8" ? null : "its text is not UTF-8")
                ?? (copy.Run("PRAGMA foreign_key_check") is { } table ? $"a row of {table} violates a foreign key" : null);
            return flaw is null
                ? Content.Hash(copy, cancellationToken).Values.Aggregate(static (sum, part) => sum + part)
                : throw new InvalidDataException($"{foreign} cannot be imported into {GetType().Name}: {flaw}.");
        });

        using var readers = new ReaderPool(path, Configure);
        using IStateImage image = AsOfVersion(version, new DatabaseImage(readers, _scratchDirectory, new LogPosition(1, 1)));
        ScratchFile.Use(_scratchDirectory, backupPath =>
        {
            // The hash stands for the cluster of origin, so members that were given different files refuse each other.
            using FileStream backup = File.Create(backupPath);
            var state = new CapturedState(image, new SnapshotPoint(image.Applied, Configuration.Of([new MemberId(1)])));
            ReplicaBackup.WriteAsync(backup, hash + (ulong)version - 1, state, types: [], cancellationToken).GetAwaiter().GetResult();
            backup.Position = 0;
            use(backup);
        });
    });

    /// <summary>Finds the first version whose schema a file has. Returns how it differs from each when there is none.</summary>
    private string? FindVersion(LentConnection file, out int version)
    {
        const string History = "__EFMigrationsHistory";
        bool lacksHistory = !Content.SchemaOf(file).ContainsKey($"table {History}");
        int exported = file.Run("PRAGMA application_id") is ExportId ? (int)(long)file.Run("PRAGMA user_version")! : 1;
        List<string> differences = [];
        for (version = Math.Max(exported, OldestCodeVersion); version <= CodeVersion; version++)
        {
            using var empty = new Writer(":memory:", Configure);
            Exception? failure = TryCreateSchemaIn(empty, version, inSteps: true);

            // EnsureCreated makes no history, and the scripts of migrations do.
            if (lacksHistory && empty.Connection.Run("SELECT sql FROM sqlite_schema WHERE name = $1", History) is string create)
            {
                file.Run($"DROP TABLE IF EXISTS {History}; {create}");
                empty.Connection.Query($"SELECT * FROM {History}", row => file.Run($"INSERT INTO {History} VALUES ($1, $2)", row[0], row[1]));
            }

            if ((failure?.Message ?? Content.SchemaDifference(file, empty.Connection)) is not { } difference)
            {
                return null;
            }

            differences.Add($"as version {version}, {difference}");
        }

        return differences.Count > 0 ? string.Join("; ", differences) : $"it was exported at version {exported}. Use a build that has that version";
    }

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

using System.Diagnostics;
using System.Text;
using Microsoft.Data.Sqlite;
using SQLitePCL;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Integrity;
using static SQLitePCL.raw;

namespace Veche.Embedding.Sqlite;

/// <summary>
/// The whole database at one commit, page by page, so that nothing can be left out: <c>vechesq1</c>, the file's length (8 bytes), and the file. SQLite copies
/// only between databases, so the pages pass through a temporary file on both sides. Before the length may come keep-alives, each a length of 0 and
/// padding, because a receiver gives up on a sender that is silent while it copies.
/// </summary>
internal sealed class DatabaseImage(ReaderPool readers, string scratchDirectory, LogPosition applied) : IStateImage, IHashedImage
{
    /// <summary>Fills one block of a transfer, which is sent only when it is full.</summary>
    private const int PaddingBytes = 256 << 10;
    private const int PagesPerKeepAlive = 8192;
    private const int MaxSilenceMs = 1000;

    private LentConnection? _pinned = readers.Take(isImage: true);

    public LogPosition Applied => applied;

    private static ReadOnlySpan<byte> Magic => "vechesq1"u8;

    /// <summary>The database is not touched until all of the image has been read.</summary>
    /// <returns>Its damage; null for none. Earlier versions did not check what they sent or backed up.</returns>
    public static string? Load(Stream source, Writer writer, string path, Action<SqliteConnection> configure)
    {
        using var reader = new BinaryReader(source, Encoding.UTF8, leaveOpen: true);
        if (!Magic.SequenceEqual(reader.ReadBytes(Magic.Length)))
        {
            throw new InvalidDataException($"The snapshot is not one of a {nameof(SqliteStateMachine)}. Run the state machine that wrote it.");
        }

        long length;
        while ((length = reader.ReadInt64()) == 0)
        {
            source.ReadExactly(new byte[PaddingBytes]);
        }

        using (FileStream file = File.Create(path))
        {
            source.CopyTo(file);
            if (file.Length != length)
            {
                throw new EndOfStreamException("The image of the database is incomplete.");
            }
        }

        return LentConnection.With(path, SqliteOpenMode.ReadWrite, configure, received =>
        {
            writer.Replace(received);
            return DamageOf(received);
        });
    }

    /// <summary>Loads a copy of another state machine's database, with its checkpoint moved into the engine's table. An empty one is ignored.</summary>
    public static void Adopt(string foreign, string checkpointTable, Writer writer, string scratchDirectory) => ScratchFile.Use(scratchDirectory, path =>
    {
        using SqliteConnection original = Open(foreign, SqliteOpenMode.ReadOnly);
        var copy = new LentConnection(path, SqliteOpenMode.ReadWriteCreate);
        try
        {
            original.BackupDatabase(copy);
            string table = SqlRules.Quote(checkpointTable);
            List<byte[][]> rows = copy.Query($"SELECT * FROM {table}", static row => Enumerable.Range(0, row.FieldCount).Select(row.GetValue).OfType<byte[]>().ToArray());
            if (rows is [[var checkpoint]])
            {
                copy.Run($"DROP TABLE {table}; {Writer.CreateTable}; {Checkpoints.CreateTable}; {Checkpoints.InsertRow}", checkpoint);
                writer.Replace(copy);
            }
            else if (rows.Count > 0)
            {
                throw new IOException($"The table {table} of {foreign} has more than a checkpoint. Name the one that Commit wrote to.");
            }
            else if (HasRows(copy))
            {
                throw new IOException($"{foreign} has rows, and no checkpoint in {table}. Import it with {nameof(SqliteReplicas.ImportDatabaseAsync)}, or move it away.");
            }
        }
        finally
        {
            copy.Release();
        }
    });

    public void WriteTo(Stream destination) => ScratchFile.Use(scratchDirectory, path =>
    {
        using var writer = new BinaryWriter(destination, Encoding.UTF8, leaveOpen: true);
        writer.Write(Magic);
        CopyTo(path, () => writer.Write(new byte[sizeof(long) + PaddingBytes]));
        using FileStream file = File.OpenRead(path);
        writer.Write(file.Length);
        file.CopyTo(destination);
    });

    /// <summary>Copies the database to a new file, and checks the copy. It releases the commit first, so that no slow receiver makes the write-ahead log grow.</summary>
    public void CopyTo(string path, Action keepAlive) => ReportingDamage(pinned =>
    {
        using (SqliteConnection copy = Open(path))
        {
            using var unsynced = new SqliteCommand("PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF", copy);
            unsynced.ExecuteNonQuery();
            Copy(pinned.Handle!, copy.Handle!, keepAlive);
        }

        Dispose();
        var silence = Stopwatch.StartNew();
        void Meanwhile()
        {
            if (silence.ElapsedMilliseconds >= MaxSilenceMs)
            {
                keepAlive();
                silence.Restart();
            }
        }

        return LentConnection.With(path, SqliteOpenMode.ReadWrite, readers.Configure, copy =>
        {
            IntegrityCheck.RequireIntact(copy, Meanwhile);
            return true;
        });
    });

    public Dictionary<string, ulong> HashParts(CancellationToken cancellationToken) => ReportingDamage(pinned =>
    {
        bool hasDamagedIndex = IntegrityCheck.Require(pinned, cancellationToken.ThrowIfCancellationRequested) is not null;
        Dictionary<string, ulong> parts = Content.Hash(pinned, cancellationToken);
        if (hasDamagedIndex)
        {
            parts[".sqlite_integrity_check"] = 1;
        }

        return parts;
    });

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _pinned, null) is { } pinned)
        {
            readers.Return(pinned, isImage: true);
        }
    }

    private static void Copy(sqlite3 from, sqlite3 to, Action keepAlive)
    {
        using sqlite3_backup backup = sqlite3_backup_init(to, "main", from, "main");
        int status = backup.IsInvalid ? sqlite3_errcode(to) : SQLITE_OK;
        while (status == SQLITE_OK && (status = sqlite3_backup_step(backup, PagesPerKeepAlive)) == SQLITE_OK)
        {
            keepAlive();
        }

        SqliteException.ThrowExceptionForRC(status, to);
    }

    private static SqliteConnection Open(string path, SqliteOpenMode mode = SqliteOpenMode.ReadWriteCreate)
    {
        var connection = new SqliteConnection(new SqliteConnectionStringBuilder { DataSource = path, Mode = mode, Pooling = false }.ToString());
        connection.Open();
        return connection;
    }

    private static bool HasRows(LentConnection database) => database
        .Query("SELECT name FROM pragma_table_list WHERE type = 'table' AND name NOT GLOB 'sqlite_*'", static row => row.GetString(0))
        .Exists(table => database.Run($"SELECT 1 FROM {SqlRules.Quote(table)}") is not null);

    private static string? DamageOf(LentConnection database)
    {
        try
        {
            IntegrityCheck.Require(database, static () => { });
            return null;
        }
        catch (SqliteException error) when (SqliteErrors.DamageIn(error) is { } damage)
        {
            return damage;
        }
    }

    private T ReportingDamage<T>(Func<LentConnection, T> use)
    {
        LentConnection pinned = _pinned ?? throw new InvalidOperationException("An image of a database is written once. Capture another.");
        try
        {
            return use(pinned);
        }
        catch (SqliteException error)
        {
            pinned.OnError?.Invoke(error);
            throw;
        }
    }
}

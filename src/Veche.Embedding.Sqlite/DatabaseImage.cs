using System.Text;
using Microsoft.Data.Sqlite;
using SQLitePCL;
using Veche.Log;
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

    private LentConnection? _pinned = readers.Take();

    public LogPosition Applied => applied;

    private static ReadOnlySpan<byte> Magic => "vechesq1"u8;

    /// <summary>The database is not touched until all of the image has been read.</summary>
    public static void Load(Stream source, Writer writer, string scratchDirectory) => WithScratchFile(scratchDirectory, path =>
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

        using SqliteConnection received = Open(path);
        writer.Replace(received);
    });

    /// <summary>Loads a copy of another state machine's database, with its checkpoint moved into the engine's table. One without a checkpoint has no state.</summary>
    public static void Adopt(string foreign, string checkpointTable, Writer writer, string scratchDirectory) => WithScratchFile(scratchDirectory, path =>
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
        }
        finally
        {
            copy.Release();
        }
    });

    public void WriteTo(Stream destination) => WithScratchFile(scratchDirectory, path =>
    {
        using var writer = new BinaryWriter(destination, Encoding.UTF8, leaveOpen: true);
        writer.Write(Magic);
        using (SqliteConnection copy = Open(path))
        {
            using var unsynced = new SqliteCommand("PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF", copy);
            unsynced.ExecuteNonQuery();
            Copy(_pinned!.Handle!, copy.Handle!, () => writer.Write(new byte[sizeof(long) + PaddingBytes]));
        }

        using FileStream file = File.OpenRead(path);
        writer.Write(file.Length);
        file.CopyTo(destination);
    });

    public Dictionary<string, ulong> HashParts(CancellationToken cancellationToken) => Content.Hash(_pinned!, cancellationToken);

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _pinned, null) is { } pinned)
        {
            readers.Return(pinned);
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

    private static void WithScratchFile(string directory, Action<string> use)
    {
        DurablePath.CreateDirectory(directory);
        string path = Path.Combine(directory, Path.GetRandomFileName());
        try
        {
            use(path);
        }
        catch (SqliteException exception)
        {
            throw new IOException($"The database could not be copied: {exception.Message}", exception);
        }
        finally
        {
            File.Delete(path);
        }
    }
}

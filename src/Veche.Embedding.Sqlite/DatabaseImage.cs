using System.Buffers.Binary;
using Microsoft.Data.Sqlite;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Integrity;

namespace Veche.Embedding.Sqlite;

/// <summary>
/// The whole database at one commit, page by page, so that nothing can be left out: <c>vechesq1</c>, the file's length (8 bytes), and the file. SQLite copies
/// only between databases, so the pages pass through a temporary file on both sides.
/// </summary>
internal sealed class DatabaseImage(ReaderPool readers, string scratchDirectory, LogPosition applied) : IStateImage, IHashedImage
{
    private const int HeadBytes = 16;

    private LentConnection? _pinned = readers.Take();

    public LogPosition Applied => applied;

    private static ReadOnlySpan<byte> Magic => "vechesq1"u8;

    /// <summary>The database is not touched until all of the image has been read.</summary>
    public static void Load(Stream source, Writer writer, string scratchDirectory) => WithScratchFile(scratchDirectory, path =>
    {
        Span<byte> head = stackalloc byte[HeadBytes];
        source.ReadExactly(head);
        if (!head.StartsWith(Magic))
        {
            throw new InvalidDataException($"The snapshot is not one of a {nameof(SqliteStateMachine)}. Run the state machine that wrote it.");
        }

        using (FileStream file = File.Create(path))
        {
            source.CopyTo(file);
            if (file.Length != BinaryPrimitives.ReadInt64LittleEndian(head[Magic.Length..]))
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
        using (SqliteConnection copy = Open(path))
        {
            using var unsynced = new SqliteCommand("PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF", copy);
            unsynced.ExecuteNonQuery();
            _pinned!.BackupDatabase(copy);
        }

        using FileStream file = File.OpenRead(path);
        byte[] head = [.. Magic, .. new byte[sizeof(long)]];
        BinaryPrimitives.WriteInt64LittleEndian(head.AsSpan(Magic.Length), file.Length);
        destination.Write(head);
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

    private static SqliteConnection Open(string path, SqliteOpenMode mode = SqliteOpenMode.ReadWriteCreate)
    {
        var connection = new SqliteConnection(new SqliteConnectionStringBuilder { DataSource = path, Mode = mode, Pooling = false }.ToString());
        connection.Open();
        return connection;
    }

    private static void WithScratchFile(string directory, Action<string> use)
    {
        string path = Path.Combine(Directory.CreateDirectory(directory).FullName, Path.GetRandomFileName());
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

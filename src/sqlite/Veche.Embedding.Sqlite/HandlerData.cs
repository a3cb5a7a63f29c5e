using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Data.Sqlite;
using Veche.Hosting;
using Veche.Log;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Forks;
using Veche.Replica.Integrity;

namespace Veche.Embedding.Sqlite;

/// <summary>
/// Makes an ordinary SQLite file of what the removed <c>SqliteStateMachine</c> has stored: a backup, or a stopped member's directory. The source is only read.
/// </summary>
internal static class HandlerData
{
    public const string DatabaseName = "state.db";

    /// <summary>Each row begins with the index that was applied at a commit.</summary>
    public const string Checkpoints = "veche_checkpoint";

    /// <summary>The table that says where the imported state came from: its last index, the hash of its schema, and its lineage.</summary>
    public const string Receipt = "__VecheImportedEntry";

    /// <summary>An image may have this much padding after each length of 0, before its real length.</summary>
    private const int PaddingBytes = 256 << 10;

    public static bool IsAt(string path) => Directory.Exists(path) || (File.Exists(path) && ReplicaBackup.IsAt(path));

    /// <exception cref="IOException">The source is in use, is damaged, or has commands that only its handlers can apply.</exception>
    public static Origin Extract(string source, string file, CancellationToken cancellationToken)
    {
        try
        {
            return Directory.Exists(source) ? ExtractDirectory(source, file) : ExtractBackup(source, file, cancellationToken);
        }
        catch (Exception error) when (error is IOException or InvalidDataException or SqliteException or UnauthorizedAccessException)
        {
            throw new IOException($"{source} cannot be imported, and was not changed: {error.Message}", error);
        }
    }

    private static Origin ExtractBackup(string source, string file, CancellationToken cancellationToken)
    {
        using FileStream backup = File.OpenRead(source);
        long applied = ReplicaBackup.ReadAsync(backup, image => WriteDatabase(TypedStateMachine.SkipTables(image), file), cancellationToken)
            .GetAwaiter().GetResult();
        using SqliteConnection database = Open(file);
        return new Origin(MakeOrdinary(database, applied, Lineage.Empty), new History(Lineage.Empty, applied));
    }

    private static void WriteDatabase(Stream image, string path)
    {
        using var reader = new BinaryReader(image);
        if (!reader.ReadBytes(8).AsSpan().SequenceEqual("vechesq1"u8))
        {
            throw new IOException("It is not the backup of a SqliteStateMachine. Restore it with RestoreAsync, in the application that made it.");
        }

        while (reader.ReadInt64() == 0)
        {
            image.ReadExactly(new byte[PaddingBytes]);
        }

        using FileStream file = File.Create(path);
        image.CopyTo(file);
    }

    private static Origin ExtractDirectory(string source, string file)
    {
        string state = Path.Combine(source, "state", DatabaseName);
        if (!File.Exists(state))
        {
            throw new IOException($"It has no {state}. Pass the DataDirectory of a member that ran a SqliteStateMachine.");
        }

        using var disk = new RealDisk(source);
        if (disk.Exists("state-differs"))
        {
            throw new IOException("Its state differs from that of the other members. Import the directory of another member.");
        }

        // Opening the original would move its write-ahead log into it.
        foreach (string suffix in new[] { string.Empty, "-wal" }.Where(suffix => File.Exists(state + suffix)))
        {
            File.Copy(state + suffix, file + suffix);
        }

        using SqliteConnection database = Open(file);
        using var lastCommit = new SqliteCommand($"SELECT substr(bytes, 1, 8) FROM {Checkpoints} ORDER BY id DESC LIMIT 1", database);
        long applied = lastCommit.ExecuteScalar() is byte[] position ? BinaryPrimitives.ReadInt64LittleEndian(position) : 0;
        long lastCommand = LastCommandIn(disk);
        if (lastCommand > applied)
        {
            throw new IOException($"Its log has commands through entry {lastCommand}, and its database only through {applied}. Start the previous build at "
                + "all members once, wait until they are healthy, and stop them cleanly. Then import again.");
        }

        Lineage lineage = LineageFile.Read(disk);
        return new Origin(MakeOrdinary(database, applied, lineage), new History(lineage, lastCommand));
    }

    /// <summary>Uncommitted ones count too: a member may stop before it learns that its last entries were acknowledged.</summary>
    private static long LastCommandIn(IDisk disk)
    {
        using WriteAheadLog log = StoppedLog.Open(disk, out _)?.Log
            ?? throw new IOException("Its log is missing or under repair. Import the directory of another member.");
        if (CommitHint.Read(disk)?.Committed.Index > log.Last.Index)
        {
            throw new IOException("Its log ends before an entry that was committed, as after an interrupted copy. Import the directory of another member.");
        }

        List<Entry> entries = [];
        for (long index = log.Last.Index; log.Read(index, index, long.MaxValue, entries) > 0; index--, entries.Clear())
        {
            if (entries[0].Kind == EntryKind.Command && !StateHasher.IsCheck(entries[0]))
            {
                return index;
            }
        }

        return log.Base.Index;
    }

    private static SqliteConnection Open(string file)
    {
        var database = new SqliteConnection($"{new SqliteConnectionStringBuilder { DataSource = Vfs.LocalFileAt(file), Pooling = false }}");
        database.Open();
        return database;
    }

    /// <returns>The hash of its schema.</returns>
    private static string MakeOrdinary(SqliteConnection database, long applied, Lineage lineage)
    {
        using var tables = new SqliteCommand("SELECT group_concat(sql, ';' ORDER BY name) FROM sqlite_schema WHERE name NOT GLOB 'sqlite_*'", database);
        string schema = Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes((string)tables.ExecuteScalar()!)));
        using var command = new SqliteCommand(
            $"""
            PRAGMA journal_mode = DELETE; PRAGMA secure_delete = ON; DROP TABLE {Checkpoints}; DROP TABLE veche_counter;
            CREATE TABLE {Receipt} AS SELECT {applied} Applied, '{schema}' Schema, x'{Convert.ToHexString(lineage.Write())}' Lineage
            """,
            database);
        command.ExecuteNonQuery();
        return schema;
    }

    /// <param name="Schema">Its hash.</param>
    /// <param name="Commands">The log through the last command. A backup has no lineage.</param>
    internal sealed record Origin(string Schema, History Commands)
    {
        /// <summary>Null when the state that the database has imported contains this one.</summary>
        public string? WhyNotIn(SqliteConnection target)
        {
            using var query = new SqliteCommand($"SELECT Applied, Schema, Lineage FROM {Receipt}", target);
            using SqliteDataReader receipt = query.ExecuteReader();
            receipt.Read();
            var imported = new History(Lineage.TryRead(receipt.GetFieldValue<byte[]>(2)) ?? Lineage.Empty, receipt.GetInt64(0));
            return imported.IsForkOf(Commands) ? "was imported from another cluster"
                : receipt.GetString(1) != Schema ? "was imported from another cluster, or from another version of the schema"
                : imported.Index < Commands.Index ? "lacks commands of the source"
                : null;
        }
    }
}

using Microsoft.Data.Sqlite;
using Veche.Log;
using static SQLitePCL.raw;

// This type owns the database's files.
#pragma warning disable RS0030

namespace Veche.Embedding.Sqlite;

/// <summary>Opens a member's database. SQLite cannot overwrite one whose header or schema is unreadable, so that is set aside, and an empty one takes its place.</summary>
internal static class DatabaseFile
{
    private const int MinPageBytes = 512;

    public static Writer Open(string path, Action<SqliteConnection> configure)
    {
        try
        {
            return OpenOrCreate(path, configure);
        }
        catch (SqliteException error) when (IsUnreadable(path, error))
        {
            DurablePath.Delete($"{AsideOf(path)}-wal");
            DurablePath.Move(path, AsideOf(path));
            if (File.Exists($"{path}-wal"))
            {
                DurablePath.Move($"{path}-wal", $"{AsideOf(path)}-wal");
            }

            return OpenOrCreate(path, configure);
        }
    }

    /// <summary>Call it for an empty database. Also after a restart, it must not pass for a new one.</summary>
    public static void ThrowIfSetAside(string path)
    {
        if (File.Exists(AsideOf(path)))
        {
            throw new SqliteException($"its header or schema is unreadable, and it is kept as {AsideOf(path)}", SQLITE_CORRUPT);
        }
    }

    private static string AsideOf(string path) => $"{path}.damaged";

    /// <summary>A file that has neither the header nor the length of a database never was one.</summary>
    private static bool IsUnreadable(string path, SqliteException error) => error.SqliteErrorCode switch
    {
        SQLITE_CORRUPT => true,
        SQLITE_NOTADB => new FileInfo(path).Length % MinPageBytes == 0,
        _ => error.Message.Contains("unsupported file format", StringComparison.Ordinal),
    };

    private static Writer OpenOrCreate(string path, Action<SqliteConnection> configure)
    {
        if (!File.Exists(path))
        {
            // SQLite takes an empty file for a new database, and gives its other files the same mode.
            DurablePath.CreateDirectory(Path.GetDirectoryName(path)!);
            AtomicFile.Write(path, [], ownerOnly: true);
        }

        return new Writer(path, configure);
    }
}

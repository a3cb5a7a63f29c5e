using System.Security.Cryptography;
using Microsoft.Extensions.Logging;

#pragma warning disable RS0030 // Only an empty file and an empty directory are deleted.

namespace Veche.Embedding.Sqlite;

/// <summary>What the file system has at a registered path.</summary>
internal static class LocalPath
{
    /// <summary>A name such as "shop" may also be that of the program.</summary>
    public static bool HasDatabase(string path)
    {
        if (!File.Exists(path))
        {
            return false;
        }

        using var file = new BinaryReader(OpenShared(path));
        return file.ReadBytes(16).AsSpan().SequenceEqual("SQLite format 3\0"u8);
    }

    /// <summary>Of a database and its write-ahead log, in hexadecimal.</summary>
    public static string HashOf(string path) => string.Concat(new[] { path, $"{path}-wal" }.Where(static name => new FileInfo(name) is { Exists: true, Length: > 0 })
        .Select(static name =>
        {
            using FileStream file = OpenShared(name);
            return Convert.ToHexStringLower(SHA256.HashData(file));
        }));

    /// <summary>Puts an empty directory there, so that other processes and other copies of SQLite fail instead of creating a local database.</summary>
    public static void Block(string path, ILogger log)
    {
        try
        {
            if (new FileInfo(path) is { Exists: true, Length: 0 } empty)
            {
                empty.Delete();
            }

            if (!File.Exists(path))
            {
                Directory.CreateDirectory(path);
            }
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            log.CannotBlock(path, exception.Message);
        }
    }

    public static void Unblock(string path)
    {
        if (Directory.Exists(path))
        {
            Directory.Delete(path);
        }
    }

    private static FileStream OpenShared(string path) => File.Open(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
}

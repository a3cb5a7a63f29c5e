using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Serialization;
using Veche.Log;
using Veche.Replica.Storage;

namespace Veche.Server.Start;

/// <summary>
/// Which state of etcd a data directory has taken over. The database's hash shows that etcd has run since, or that another snapshot was restored.
/// A second restore of the same snapshot may have equal bytes, so a folder beside the database marks the one that was taken.
/// </summary>
/// <param name="Sha256">Of the database.</param>
/// <param name="ModifiedTicks">Of the database. While that is the same, a start need not read it.</param>
/// <param name="IsMarked">False where the member may not write etcd's folder.</param>
internal sealed record TakeoverRecord(string Sha256, long ModifiedTicks, bool IsMarked)
{
    public static string PathIn(string directory) => DataFiles.OfServer(directory).TakeoverRecord;

    public static void Write(string directory, string database)
    {
        var record = new TakeoverRecord(HashOf(database), File.GetLastWriteTimeUtc(database).Ticks, TryMark(directory));
        AtomicFile.Write(PathIn(directory), JsonSerializer.SerializeToUtf8Bytes(record, TakeoverJson.Default.TakeoverRecord));
    }

    /// <summary>Whether the directory has taken over this very database. A damaged record proves nothing.</summary>
    public static bool Covers(string directory, string database)
    {
        try
        {
            return File.Exists(PathIn(directory))
                && JsonSerializer.Deserialize(File.ReadAllBytes(PathIn(directory)), TakeoverJson.Default.TakeoverRecord) is { } record
                && (!record.IsMarked || Directory.Exists(MarkIn(directory)))
                && (record.ModifiedTicks == File.GetLastWriteTimeUtc(database).Ticks || record.Sha256 == HashOf(database));
        }
        catch (JsonException)
        {
            return false;
        }
    }

    private static string MarkIn(string directory) => DataFiles.OfServer(directory).TakeoverMark;

    private static bool TryMark(string directory)
    {
        try
        {
            DurablePath.CreateDirectory(MarkIn(directory));
            return true;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private static string HashOf(string database)
    {
        using FileStream file = File.OpenRead(database);
        return Convert.ToHexStringLower(SHA256.HashData(file));
    }
}

[JsonSerializable(typeof(TakeoverRecord))]
internal sealed partial class TakeoverJson : JsonSerializerContext;

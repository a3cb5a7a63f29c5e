using Microsoft.Data.Sqlite;

namespace Veche.Embedding.Tests.Sqlite;

public enum Damage
{
    TablePage,
    IndexEntry,
    CheckpointPage,
}

internal static class Damages
{
    private const int PageBytes = 4096;

    /// <summary>Changes the file of a <see cref="Shop"/> that is closed, and has a few orders.</summary>
    public static void Inflict(this Damage damage, string path)
    {
        long number;
        using (var database = new SqliteConnection($"Data Source={path};Pooling=false"))
        {
            database.Open();
            using var root = new SqliteCommand("SELECT rootpage FROM sqlite_schema WHERE name = $name", database);
            root.Parameters.AddWithValue("$name", ((string[])["orders", "sqlite_autoindex_orders_1", "veche_checkpoint"])[(int)damage]);
            number = (long)root.ExecuteScalar()!;
            using var checkpoint = new SqliteCommand("PRAGMA wal_checkpoint(TRUNCATE)", database);
            checkpoint.ExecuteNonQuery();
        }

        byte[] bytes = File.ReadAllBytes(path);
        Span<byte> page = bytes.AsSpan((int)(number - 1) * PageBytes, PageBytes);
        if (damage == Damage.IndexEntry)
        {
            // The first letter of the first cell, after its length and its record's header.
            page[(page[8] << 8) + page[9] + 4] ^= 1;
        }
        else
        {
            page.Clear();
        }

        File.WriteAllBytes(path, bytes);
    }
}

using Microsoft.Data.Sqlite;

namespace Veche.Embedding.Tests.Sqlite;

public enum Damage
{
    TablePage,
    IndexEntry,
    CheckpointPage,
    Header,
    Schema,
    KeptResult,
    FullTextWord,
}

internal static class Damages
{
    private const int PageBytes = 4096;

    /// <summary>Changes the file of a <see cref="Shop"/> that is closed, and has a few orders and the note "red apple".</summary>
    public static void Inflict(this Damage damage, string path)
    {
        long number;
        using (var database = new SqliteConnection($"Data Source={path};Pooling=false"))
        {
            database.Open();
            using var command = new SqliteCommand(SqlOf(damage), database);
            number = (long?)command.ExecuteScalar() ?? 1;
            using var checkpoint = new SqliteCommand("PRAGMA wal_checkpoint(TRUNCATE)", database);
            checkpoint.ExecuteNonQuery();
        }

        byte[] bytes = File.ReadAllBytes(path);
        Span<byte> page = bytes.AsSpan((int)(number - 1) * PageBytes, PageBytes);
        switch (damage)
        {
            case Damage.IndexEntry:
                // The first letter of the first cell, after its length and its record's header.
                page[(page[8] << 8) + page[9] + 4] ^= 1;
                break;
            case Damage.TablePage or Damage.CheckpointPage or Damage.Header:
                page.Clear();
                break;
            case Damage.Schema:
                page[100..].Clear();
                break;
        }

        File.WriteAllBytes(path, bytes);
    }

    /// <summary>Changes a value, or finds the page to change.</summary>
    private static string SqlOf(Damage damage) => damage switch
    {
        Damage.TablePage => "SELECT rootpage FROM sqlite_schema WHERE name = 'orders'",
        Damage.IndexEntry => "SELECT rootpage FROM sqlite_schema WHERE name = 'sqlite_autoindex_orders_1'",
        Damage.CheckpointPage => "SELECT rootpage FROM sqlite_schema WHERE name = 'veche_checkpoint'",
        Damage.KeptResult => "UPDATE veche_checkpoint SET bytes = unhex(replace(hex(bytes), hex('null'), hex('\"no\"')))",
        Damage.FullTextWord => "UPDATE notes_data SET block = unhex(replace(hex(block), hex('apple'), hex('ample')))",
        _ => "SELECT 1",
    };
}

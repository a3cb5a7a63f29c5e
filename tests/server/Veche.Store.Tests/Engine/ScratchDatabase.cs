using System.Runtime.CompilerServices;
using Veche.Store.Engine.Rocks;

namespace Veche.Store.Tests.Engine;

/// <summary>RocksDB without an engine around it, in a directory of its own.</summary>
internal sealed class ScratchDatabase : IDisposable
{
    public ScratchDatabase()
    {
        Database = new RocksDatabase(Location, isOnlyRead: false);
        Files = new TableFiles(Database, Location, Health);
    }

    public string Location { get; } = Directory.CreateTempSubdirectory("veche-rocks-").FullName;

    public RocksHealth Health { get; } = new();

    public RocksDatabase Database { get; }

    public TableFiles Files { get; }

    public StrongBox<int> OpenViews { get; } = new();

    /// <summary>A write for each word: "a" puts that key, and "-a" deletes it.</summary>
    public static SortedWrites Run(string changes, byte[]? value = null)
    {
        var writes = new GatheredWrites();
        foreach (string word in changes.Split(' '))
        {
            if (word[0] == '-')
            {
                writes.Delete(B(word[1..]).Span);
            }
            else
            {
                writes.Put(B(word).Span, value);
            }
        }

        return writes.Sort(new SpareRooms());
    }

    /// <summary>Overwrites some bytes of the newest table's first block, and empties the cache, which may have that block.</summary>
    public void Damage()
    {
        using var file = File.OpenHandle(Tables()[^1], FileMode.Open, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete);
        RandomAccess.Write(file, "damage"u8, 20);
        Database.Options.SetCacheBytes(0);
    }

    public void Flush(string changes, int valueBytes = 0) => Files.Write([Run(changes, StoreFiles.Noise(1, valueBytes))]);

    /// <summary>Runs a reader, and gives the view up as the engine does.</summary>
    public void Read(Action<RocksView> reader, params SortedWrites[] recent)
    {
        using var view = new RocksView(Database, recent, Health, OpenViews);
        try
        {
            reader(view);
        }
        finally
        {
            view.Spare.Close();
        }
    }

    public string[] Tables() => [.. Directory.GetFiles(Location, "*.sst").Order(StringComparer.Ordinal)];

    public void Dispose()
    {
        Files.Dispose();
        Database.Release();
        Directory.Delete(Location, recursive: true);
    }
}

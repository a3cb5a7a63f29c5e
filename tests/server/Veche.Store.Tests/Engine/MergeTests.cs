using System.Text;
using Veche.Store.Engine.Rocks;
using Veche.Store.Mvcc;

namespace Veche.Store.Tests.Engine;

/// <summary>How often RocksDB merges the files that flushes bring. Each merge writes a level anew.</summary>
public sealed class MergeTests : IDisposable
{
    private const int Flushes = 30;
    private const int Keys = 300;

    private readonly string _directory = Directory.CreateTempSubdirectory("veche-merges-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    /// <summary>The same keys are written again and again, so the index outgrows the current values, and merging those always looks cheaper.</summary>
    [Fact]
    public void Files_of_the_index_do_not_pile_up_and_cause_merges_of_few_files()
    {
        var database = new RocksDatabase(_directory, isOnlyRead: false);
        var health = new RocksHealth();
        List<int> merged = [];
        using (var files = new TableFiles(database, _directory, health))
        {
            for (int flush = 0; flush < Flushes; flush++)
            {
                string[] before = Directory.GetFiles(_directory, "*.sst");
                files.Write([Puts(flush)]);
                Assert.True(database.WaitForCompactions(timeoutMicroseconds: 0, out string? error));
                Assert.Null(error);
                merged.Add(before.Count(static file => !File.Exists(file)));
            }
        }

        database.Release();
        Assert.InRange(merged.Where(static count => count > 0).Min(), RocksSizes.FilesBeforeMerging / 3, 2 * RocksSizes.FilesBeforeMerging);
    }

    private static SortedWrites Puts(int flush)
    {
        var random = new Random(flush);
        var writes = new GatheredWrites();
        byte[] value = new byte[1000];
        for (int key = 0; key < Keys; key++)
        {
            int revision = (flush * Keys) + key;
            random.NextBytes(value);
            writes.Put(Key(KeyLayout.Current, $"{key}"), value);
            writes.Put(Key(KeyLayout.History, $"{revision:D9}"), value);
            writes.Put(Key(KeyLayout.Index, $"{key}/{revision:D9}"), value.AsSpan(0, KeyLayout.IndexValueLength));
        }

        return writes.Sort(new SpareRooms());
    }

    private static byte[] Key(byte kind, string rest) => [kind, .. Encoding.UTF8.GetBytes(rest)];
}

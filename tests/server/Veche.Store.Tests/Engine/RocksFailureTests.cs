using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Veche.Replica;
using Veche.Store.Engine;
using Veche.Store.Engine.Rocks;
using Veche.Store.Mvcc;
using static Veche.Store.Tests.StoreFiles;

namespace Veche.Store.Tests.Engine;

/// <summary>The engine on disk when RocksDB fails or is behind: it says so, loses nothing, and goes on when it can.</summary>
public sealed class RocksFailureTests : IDisposable
{
    private const int Keys = 200;

    private readonly string _directory = Directory.CreateTempSubdirectory("veche-failures-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("table")]
    [InlineData("manifest")]
    public void A_defragmentation_without_space_fails_and_the_engine_goes_on(string file)
    {
        using (var engine = new RocksEngine(_directory))
        {
            Flush(engine, version: 1);
            Flush(engine, version: 2);
            List<string> links = [];
            if (file == "table")
            {
                int last = Tables().Max(static path => int.Parse(Path.GetFileNameWithoutExtension(path), CultureInfo.InvariantCulture));
                links.AddRange(Enumerable.Range(last + 1, 10).Select(number => Path.Combine(_directory, $"{number:D6}.sst")));
                links.ForEach(static link => Platform.LinkToFullDevice(link));
            }
            else
            {
                FailWritesTo(Path.Combine(_directory, "MANIFEST-"));
            }

            Assert.Throws<StateFullException>(engine.Defragment);
            Check(engine, version: 2);

            links.ForEach(File.Delete);
            Flush(engine, version: 3);
            engine.Defragment();
            Assert.InRange(engine.SizeBytes, Keys * 1000, Keys * 1500);
        }

        using var again = new RocksEngine(_directory);
        Check(again, version: 3);
    }

    [Fact]
    public void A_flush_without_space_keeps_its_writes_in_memory_and_leaves_no_file()
    {
        using (var engine = new RocksEngine(_directory))
        {
            Flush(engine, version: 1);
            FailWritesTo(Path.Combine(_directory, "MANIFEST-"));
            Assert.Throws<StateFullException>(() => Flush(engine, version: 2));
            Assert.Empty(Directory.GetFiles(_directory, "gathered-*"));
            Check(engine, version: 2);
            engine.Flush();
        }

        using var again = new RocksEngine(_directory);
        Check(again, version: 2);
    }

    /// <summary>The applied position is in one of the files. Without the others, a restart would skip entries or apply them twice.</summary>
    [Fact]
    public void A_flush_that_fails_at_its_last_file_adds_none()
    {
        using (var engine = new RocksEngine(_directory))
        {
            engine.Batch.Put([KeyLayout.History - 1], "x"u8);
            engine.Batch.Put([KeyLayout.History], new byte[1 << 20]);
            engine.Batch.Put([KeyLayout.History + 1], "x"u8);
            engine.Commit();
            Directory.CreateDirectory(Path.Combine(_directory, "gathered-2"));
            Assert.Throws<IOException>(engine.Flush);
        }

        using var again = new RocksEngine(_directory);
        using IEngineView view = again.OpenView();
        using IEngineIterator iterator = view.OpenIterator();
        iterator.Seek([0]);
        Assert.False(iterator.IsValid);
    }

    [Fact]
    public void Damage_fails_a_read_of_one_key_and_every_defragmentation()
    {
        using (var first = new RocksEngine(_directory))
        {
            Flush(first, version: 1);
            Flush(first, version: 2);
        }

        string file = Tables().Order(StringComparer.Ordinal).Last();
        byte[] bytes = File.ReadAllBytes(file);
        bytes[bytes.Length / 2] ^= 1;
        File.WriteAllBytes(file, bytes);

        List<string> reported = [];
        using var engine = new RocksEngine(_directory) { Damaged = reported.Add };
        Assert.Throws<StateDamagedException>(() => Enumerable.Range(0, Keys).Select(key => engine.Get(Key(key))).ToList());
        Assert.Throws<StateDamagedException>(engine.Defragment);

        // Now RocksDB has a background error, and does not even begin.
        Assert.Throws<StateDamagedException>(engine.Defragment);
        Assert.Equal(3, reported.Count);
    }

    [Fact]
    public void A_defragmentation_that_is_cancelled_or_comes_too_late_is_not_done()
    {
        var engine = new RocksEngine(_directory);
        engine.Dispose();
        Assert.Throws<IOException>(engine.Defragment);

        var database = new RocksDatabase(_directory, isOnlyRead: false);
        database.CancelWaits();
        Assert.Throws<IOException>(() => database.Compact(range: null, new RocksHealth()));
        Assert.Throws<IOException>(() => database.Property("rocksdb.no-such-property"));
        database.Release();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_flush_waits_for_a_write_stall_until_it_ends_or_the_engine_closes(bool closes)
    {
        var database = new RocksDatabase(_directory, isOnlyRead: false);
        using (var files = new TableFiles(database, _directory, new RocksHealth()))
        {
            PauseBackgroundWork(database.Handle, out nint error);
            Assert.Equal(0, error);
            while (database.Property("rocksdb.is-write-stopped") == 0)
            {
                files.Write([Run("k", "old")]);
            }

            Task flush = Task.Run(() => files.Write([Run("k", "new")]), TestContext.Current.CancellationToken);
            if (closes)
            {
                database.CancelWaits();
                await Assert.ThrowsAsync<IOException>(() => flush);
            }
            else
            {
                ContinueBackgroundWork(database.Handle, out error);
                Assert.Equal(0, error);
                await flush;
                Assert.Equal(0, database.Property("rocksdb.is-write-stopped"));
            }
        }

        database.Release();
    }

    /// <summary>Short runs are merged as they come. One that is being flushed must not take a newer one with it when it leaves memory.</summary>
    [Fact]
    public void Writes_that_are_committed_during_a_flush_stay_in_memory()
    {
        var recent = new RecentWrites(new SpareRooms());
        recent.Add(Run("a", "1"));
        Assert.Single(recent.Leave());
        recent.Add(Run("b", "2"));
        recent.HaveLeft(areWritten: true);

        Assert.False(recent.TryGet("a"u8, out _));
        Assert.True(recent.TryGet("b"u8, out byte[]? value));
        Assert.Equal("2"u8.ToArray(), value);
    }

    private static SortedWrites Run(string key, string value)
    {
        var writes = new GatheredWrites();
        writes.Put(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value));
        return writes.Sort(new SpareRooms());
    }

    private static byte[] Key(int key) => Encoding.UTF8.GetBytes($"c{key}");

    private static void Flush(RocksEngine engine, int version)
    {
        for (int key = 0; key < Keys; key++)
        {
            engine.Batch.Put(Key(key), Noise((version * Keys) + key, 1000));
        }

        engine.Commit();
        engine.Flush();
    }

    private static void Check(RocksEngine engine, int version) =>
        Assert.All(Enumerable.Range(0, Keys), key => Assert.Equal(Noise((version * Keys) + key, 1000), engine.Get(Key(key))));

    [DllImport("rocksdb", EntryPoint = "rocksdb_pause_background_work")]
    private static extern void PauseBackgroundWork(nint database, out nint error);

    [DllImport("rocksdb", EntryPoint = "rocksdb_continue_background_work")]
    private static extern void ContinueBackgroundWork(nint database, out nint error);

    private string[] Tables() => Directory.GetFiles(_directory, "*.sst");
}

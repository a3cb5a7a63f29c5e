using Veche.Replica;
using Veche.Store.Engine;
using Veche.Store.Engine.Rocks;
using Veche.Store.Mvcc;

namespace Veche.Store.Tests.Engine;

/// <summary>The engine on disk, held against a plain dictionary.</summary>
public sealed class RocksEngineTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-engine-").FullName;

    /// <summary>Batches of all sizes: some wait in memory for others, some are too large for that, and some hold a single large value.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_view_shows_all_that_was_committed_before_it(int seed)
    {
        var random = new Random(seed);
        var now = new SortedDictionary<string, int>(StringComparer.Ordinal);
        using (var engine = new RocksEngine(_directory))
        {
            List<(IEngineView View, List<KeyValuePair<string, int>> Was)> open = [];
            for (int step = 0; step < 2_000; step++)
            {
                int largest = random.Next(100) == 0 ? 20_000 : 300;
                for (int write = random.Next(random.Next(50) == 0 ? 3_000 : 30); write > 0; write--)
                {
                    string key = $"{(char)('a' + random.Next(3))}{(random.Next(10) == 0 ? null : random.Next(400))}";
                    if (random.Next(4) == 0)
                    {
                        engine.Batch.Delete(Bytes(key));
                        now.Remove(key);
                    }
                    else
                    {
                        int length = random.Next(largest);
                        engine.Batch.Put(Bytes(key), new byte[length]);
                        now[key] = length;
                    }
                }

                engine.Commit();
                if (random.Next(20) == 0)
                {
                    open.Add((engine.OpenView(), [.. now]));
                }

                if (open.Count > random.Next(1, 8))
                {
                    (IEngineView view, List<KeyValuePair<string, int>> was) = open[random.Next(open.Count)];
                    open.Remove((view, was));
                    Sequences.AssertEqual(was, Read(view));
                    view.Dispose();
                }
            }

            open.ForEach(static one => one.View.Dispose());
            engine.Flush();
        }

        using var again = new RocksEngine(_directory);
        using IEngineView all = again.OpenView();
        Sequences.AssertEqual([.. now], Read(all));
    }

    /// <summary>
    /// History and what changes all the time, as the store keeps them, with flushes beside views, readers, and a process that ends at any moment: what is found then
    /// is what there was at the last flush.
    /// </summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3, Traits = ["Category", "Slow"])]
    [InlineData(4, Traits = ["Category", "Slow"])]
    public void What_was_flushed_is_found_again_and_nothing_else(int seed)
    {
        var random = new Random(seed);
        var now = new SortedDictionary<string, int>(StringComparer.Ordinal);
        SortedDictionary<string, int> flushed = new(StringComparer.Ordinal);
        int revision = 0;
        for (int life = 0; life < 4; life++)
        {
            // Whoever does not flush before the end has lost what came after the last time.
            using var engine = new RocksEngine(_directory);
            now = new SortedDictionary<string, int>(flushed, StringComparer.Ordinal);
            using IEngineView old = engine.OpenView();
            List<KeyValuePair<string, int>> was = [.. now];
            for (int step = 0; step < 80; step++)
            {
                for (int write = random.Next(60); write > 0; write--)
                {
                    int length = random.Next(random.Next(30) == 0 ? 9_000 : 300);
                    Put(engine, now, $"c{random.Next(400)}", length);
                    Put(engine, now, $"h{revision:D9}", length);
                    Put(engine, now, $"i{random.Next(400)}/{revision++:D9}", 5);
                    if (random.Next(3) == 0)
                    {
                        string gone = $"h{random.Next(revision):D9}";
                        engine.Batch.Delete(Bytes(gone));
                        now.Remove(gone);
                    }
                }

                engine.Commit();
                if (random.Next(10) == 0)
                {
                    using IEngineView view = engine.OpenView();
                    Sequences.AssertEqual([.. now], Read(view));
                    CheckPrevious(view, now, random);
                }

                string any = $"c{random.Next(400)}";
                Assert.Equal(now.TryGetValue(any, out int there) ? there : null, engine.Get(Bytes(any))?.Length);
                if (random.Next(40) == 0)
                {
                    engine.Flush();
                    flushed = new SortedDictionary<string, int>(now, StringComparer.Ordinal);
                }
            }

            Sequences.AssertEqual(was, Read(old));
        }
    }

    /// <summary>A crash in the middle of a flush can leave the temporary name of a file that is part of the database already.</summary>
    [Fact]
    public void A_flush_does_not_write_through_a_name_that_a_crash_left()
    {
        var now = new SortedDictionary<string, int>(StringComparer.Ordinal);
        Flush("before");
        Platform.Link(Path.Combine(_directory, "gathered-0"), Directory.GetFiles(_directory, "*.sst").Single());
        Flush("after");

        using var again = new RocksEngine(_directory);
        using IEngineView all = again.OpenView();
        Sequences.AssertEqual([.. now], Read(all));

        void Flush(string key)
        {
            using var engine = new RocksEngine(_directory);
            Put(engine, now, key, 100);
            engine.Commit();
            engine.Flush();
        }
    }

    /// <summary>RocksDB ends a walk at damage as it does at the last key. A list would then lack keys, and look whole.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_walk_that_meets_damage_fails(bool hasRecentWrites)
    {
        using (var engine = new RocksEngine(_directory))
        {
            byte[] value = new byte[1000];
            for (int key = 0; key < 200; key++)
            {
                new Random(key).NextBytes(value);
                engine.Batch.Put(Bytes($"c{key}"), value);
            }

            engine.Commit();
            engine.Flush();
        }

        string file = Directory.GetFiles(_directory, "*.sst").Single();
        byte[] bytes = File.ReadAllBytes(file);
        bytes[bytes.Length / 2] ^= 1;
        File.WriteAllBytes(file, bytes);

        using var again = new RocksEngine(_directory);
        if (hasRecentWrites)
        {
            again.Batch.Put("z"u8, []);
            again.Commit();
        }

        using IEngineView view = again.OpenView();
        Assert.Throws<StateDamagedException>(() => Read(view));
    }

    [Theory]
    [InlineData("a", null)]
    [InlineData("c", "bbb")]
    public void A_step_back_passes_over_a_key_that_is_deleted_but_still_in_a_file(string deleted, string? before)
    {
        using var engine = new RocksEngine(_directory);
        Array.ForEach(["a", "bbb", "c"], key => engine.Batch.Put(Bytes(key), []));
        engine.Commit();
        engine.Flush();
        engine.Batch.Delete(Bytes(deleted));
        engine.Commit();

        using IEngineView view = engine.OpenView();
        using IEngineIterator iterator = view.OpenIterator();
        iterator.SeekForPrevious(Bytes(deleted));
        Assert.Equal(before, iterator.IsValid ? System.Text.Encoding.UTF8.GetString(iterator.Key) : null);
    }

    /// <summary>Enough for history to get files of its own, for flushes that the writer has to do itself, and for memory to be used again under an open view.</summary>
    [Fact]
    public void Every_byte_is_found_again_of_more_than_memory_holds()
    {
        var random = new Random(1);
        Dictionary<string, byte[]> now = [];
        using (var engine = new RocksEngine(_directory))
        {
            Write(engine, 0, 500);
            using IEngineView old = engine.OpenView();
            Dictionary<string, byte[]> was = new(now);
            Write(engine, 500, 7_000);
            Check(old, was);
            engine.Flush();
        }

        using var again = new RocksEngine(_directory);
        using IEngineView all = again.OpenView();
        Check(all, now);

        void Write(RocksEngine engine, int first, int end)
        {
            for (int revision = first; revision < end; revision++)
            {
                byte[] value = StoreFiles.Noise(revision, 8_000);
                foreach (string key in (string[])[$"{(char)KeyLayout.Current}{random.Next(900)}", $"{(char)KeyLayout.History}{revision:D9}"])
                {
                    engine.Batch.Put(Bytes(key), now[key] = value);
                }

                if (random.Next(50) == 0 || revision == end - 1)
                {
                    engine.Commit();
                    engine.FlushIfFull();
                    Assert.InRange(engine.UnflushedBytes, 0, RocksSizes.MostUnflushedBytes);
                }
            }
        }

        static void Check(IEngineView view, Dictionary<string, byte[]> expected)
        {
            Assert.Equal(expected.Count, Read(view).Count);
            Assert.All(expected, pair => Assert.True(pair.Value.AsSpan().SequenceEqual(view.Get(Bytes(pair.Key)))));
        }
    }

    [Fact]
    public void A_value_that_is_written_under_two_keys_takes_memory_once()
    {
        using var engine = new RocksEngine(_directory);
        engine.Batch.Put("c"u8, new byte[1000]);
        engine.Batch.Put("h"u8, new byte[1000]);
        engine.Commit();
        Assert.Equal(1002, engine.UnflushedBytes);
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    private static void Put(RocksEngine engine, SortedDictionary<string, int> now, string key, int length)
    {
        engine.Batch.Put(Bytes(key), new byte[length]);
        now[key] = length;
    }

    /// <summary>Backwards to a key, and on from there.</summary>
    private static void CheckPrevious(IEngineView view, SortedDictionary<string, int> now, Random random)
    {
        string[] keys = [.. now.Keys];
        using IEngineIterator iterator = view.OpenIterator();
        for (int i = 0; i < 50; i++)
        {
            string from = $"{"abchijz"[random.Next(7)]}{random.Next(400)}";
            iterator.SeekForPrevious(Bytes(from));
            int place = Array.BinarySearch(keys, from, StringComparer.Ordinal);
            place = place >= 0 ? place : ~place - 1;
            for (int next = place; next < Math.Min(place + 3, keys.Length); next++)
            {
                Assert.Equal(next < 0 ? null : keys[next], iterator.IsValid ? System.Text.Encoding.UTF8.GetString(iterator.Key) : null);
                if (next < 0)
                {
                    break;
                }

                iterator.Next();
            }
        }
    }

    private static byte[] Bytes(string key) => System.Text.Encoding.UTF8.GetBytes(key);

    private static List<KeyValuePair<string, int>> Read(IEngineView view)
    {
        List<KeyValuePair<string, int>> read = [];
        using IEngineIterator iterator = view.OpenIterator();
        for (iterator.Seek([0]); iterator.IsValid; iterator.Next())
        {
            read.Add(new(System.Text.Encoding.UTF8.GetString(iterator.Key), iterator.Value.Length));
        }

        return read;
    }
}

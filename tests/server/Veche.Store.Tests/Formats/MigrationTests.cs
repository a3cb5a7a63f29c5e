using Veche.Replica;
using Veche.Store.Engine;
using Veche.Store.Engine.Rocks;
using Veche.Store.Mvcc;
using static Veche.Store.Tests.StoreHarness;

namespace Veche.Store.Tests.Formats;

/// <summary>From format 1 to format 2. The store's own record begins with its format.</summary>
public sealed class MigrationTests : IDisposable
{
    private static readonly string Large = new('v', 400_000);

    private readonly string _directory = Directory.CreateTempSubdirectory("veche-migration-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void A_store_of_format_1_keeps_it_until_a_large_value_is_written()
    {
        using ObservedHome home = InFormat1();
        using (StoreHarness store = home.Open())
        {
            store.Put("small", "1");
            Assert.Equal((1, 0), (store.Store.Format, home.References));
            store.Put("k1", Large);
            Assert.Equal((2, 1), (store.Store.Format, home.References));
        }

        using StoreHarness again = home.Open();
        again.Put("k2", Large);
        Assert.Equal(2, home.References);
    }

    [Fact]
    public void No_crash_on_the_way_loses_a_value_or_leaves_a_reference_in_format_1()
    {
        using ObservedHome home = InFormat1();
        home.Commits.Clear();
        using (StoreHarness store = home.Open())
        {
            Fill(store);
            store.Compact(store.Store.CurrentRevision);
            store.Store.ReclaimSlice(100);
        }

        Assert.All(home.Commits, state =>
        {
            using var survivor = new ObservedHome(MemoryEngine.From(state));
            Assert.True(survivor.References == 0 || state.Get([KeyLayout.Meta])![0] == 2);
            using StoreHarness store = survivor.Open();
            Assert.Equal(8, store.Range("k", "l").Kvs.Count(static kv => kv.Value == B(Large)));
        });
    }

    [Fact]
    public void A_later_format_is_refused_and_not_taken_for_damage()
    {
        using ObservedHome home = InFormat1();
        home.Batch.Put([KeyLayout.Meta], [3, .. home.Commits[^1].Get([KeyLayout.Meta])![1..]]);
        home.Commit();
        Assert.Contains("format version 3", Assert.Throws<InvalidDataException>(() => home.Open()).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_reference_to_nothing_or_to_another_key_is_damage(bool isAnotherKey)
    {
        var options = new StoreOptions { DataDirectory = _directory };
        using (var before = new StoreHarness(KeyValueStore.Open(options)))
        {
            before.DoAll([PutOf("a", Large), PutOf("b", Large)]);
        }

        using (var engine = new RocksEngine(Path.Combine(_directory, "store-1")))
        {
            byte[] key = [KeyLayout.Current, (byte)'a'];
            byte[] reference = engine.Get(key)!;
            ValueReference.SetVersion(reference, new Revision(isAnotherKey ? 3 : 4, 0));
            engine.Batch.Put(key, reference);
            engine.Commit();
            engine.Flush();
        }

        List<string> reported = [];
        using var store = new StoreHarness(KeyValueStore.Open(options));
        store.Store.Damaged = reported.Add;
        Assert.Equal([Assert.Throws<StateDamagedException>(() => store.Range("a")).Message], reported);
        using RangeMessage list = store.Store.OpenRangeMessage(new() { Key = B("a"), RangeEnd = B("c") });
        Assert.Throws<StateDamagedException>(() => list.Measure());
        Assert.Equal([reported[0], reported[0]], reported);
    }

    private static ObservedHome InFormat1()
    {
        var home = new ObservedHome();
        using StoreHarness store = home.Open(largeValueBytes: int.MaxValue);
        Fill(store);
        return home;
    }

    private static void Fill(StoreHarness store)
    {
        for (int i = 0; i < 8; i++)
        {
            store.Put($"k{i}", Large);
        }
    }
}

using Veche.Api;
using Veche.Store.Watching;
using static Veche.Store.Tests.PlainRequests;

namespace Veche.Store.Tests.Cost;

/// <summary>Reads of single keys that memory can serve.</summary>
public sealed class BatchReadTests
{
    private readonly TracedHome _home = new();

    [Fact]
    public void A_watcher_gets_previous_values_from_memory()
    {
        using StoreHarness store = Open();
        var hub = new WatchHub(store.Store);
        store.Store.EventSink = hub;
        store.Txn(Then(PutOp("a", 3000)));
        using WatchStream stream = hub.OpenStream(static () => { }, int.MaxValue);
        stream.Create(new WatchCreateRequest { Key = B("a"), PrevKv = true });
        Assert.Equal(0, _home.Engine.ReadsOf(() => Array.ForEach([3001, 3002], bytes => store.Txn(Then(PutOp("a", bytes))))));
        Assert.Equal([3000, 3001], Watching.WatchedStore.Drain(stream).SelectMany(static sent => sent.Events).Select(static one => one.PrevKv.Value.Length));
    }

    [Fact]
    public void Keys_that_were_written_last_are_read_from_memory()
    {
        using StoreHarness store = Open();
        store.Txn(Then(PutOp("a", 10), PutOp("b", 3000)));
        Assert.Equal(0, _home.Engine.ReadsOf(() => Assert.Equal([10, 3000], LengthsOf(store, Get("a"), Get("b")))));
    }

    [Fact]
    public void A_write_during_the_transaction_does_not_show()
    {
        using StoreHarness store = Open();
        store.Txn(Then(PutOp("a", 10), PutOp("b", 3000)));

        // The first reader is the transaction's view, and the second the walk over its range.
        _home.Engine.AtNextReader = () => _home.Engine.AtNextReader = () => store.Txn(Then(PutOp("a", 20), PutOp("b", 4000)));
        Assert.Equal([10, 10, 3000], LengthsOf(store, ReadOp(AllKeys()), Get("a"), Get("b")));
        Assert.Equal([20, 4000], LengthsOf(store, Get("a"), Get("b")));
    }

    [Fact]
    public void A_very_large_value_is_not_cached_and_hides_the_one_before_it()
    {
        using StoreHarness store = Open();
        store.Txn(Then(PutOp("a", 3000)));
        store.Txn(Then(PutOp("a", 300_000)));
        Assert.Equal(1, _home.Engine.ReadsOf(() => Assert.Equal([300_000], LengthsOf(store, Get("a")))));
    }

    private static RequestOp Get(string key) => ReadOp(new RangeRequest { Key = B(key) });

    private static IEnumerable<int> LengthsOf(StoreHarness store, params RequestOp[] reads) =>
        store.Store.ReadTransaction(Then(reads)).Responses.Select(static response => response.ResponseRange.Kvs[0].Value.Length);

    private StoreHarness Open() => new(KeyValueStore.Open(_home, new StoreOptions { ValueCacheBytes = 64 << 20 }));
}

using Veche.Api;
using Veche.Store.Leases;
using Veche.Store.Mvcc;
using Veche.Store.Tests.Engine;

namespace Veche.Store.Tests.Mvcc;

/// <summary>A <see cref="MvccWriter"/> without a store around it, so that a test decides where a batch ends.</summary>
internal sealed class WriterHarness
{
    /// <summary>A value that is stored as a reference.</summary>
    public static readonly string Large = new('v', ValueReference.MinValueBytes);

    public WriterHarness(long maxHeldBytes = long.MaxValue, long valueCacheBytes = 0)
    {
        Caches = new ReadCaches(Meta.Revision, valueCacheBytes);
        Writer = new MvccWriter(Engine, Leases, Recent, Caches) { MaxHeldBytes = maxHeldBytes, MinReferencedBytes = Large.Length };
        Writer.Begin(Meta);
    }

    public TracedEngine Engine { get; } = new();

    public LeaseTable Leases { get; } = new();

    public RecentKeyValues Recent { get; } = new();

    public ReadCaches Caches { get; }

    public MvccWriter Writer { get; }

    public StoreMeta Meta { get; private set; } = new(default, KeyValueStore.FirstRevision, 0, 0, 0, 0, 0, 0);

    /// <summary>Commits a revision for each word, from revision 2 on: "a" puts that key, and "-a" deletes it.</summary>
    public static WriterHarness With(string changes, string value = "v") => new WriterHarness().Change(changes, value).Commit();

    public static KeyRange Keys(string key, string end) => new(B(key), B(end));

    public static RequestOp RangeOp(string key, string end = "", long revision = 0) =>
        new() { RequestRange = new() { Key = B(key), RangeEnd = B(end), Revision = revision } };

    public static RequestOp PutOp(string key, string value = "v", bool prevKv = false) =>
        new() { RequestPut = new() { Key = B(key), Value = B(value), PrevKv = prevKv } };

    public static RequestOp DeleteOp(string key, string end = "", bool prevKv = false) =>
        new() { RequestDeleteRange = new() { Key = B(key), RangeEnd = B(end), PrevKv = prevKv } };

    public static RequestOp Nested(params RequestOp[] operations) => new() { RequestTxn = Txn(operations) };

    public static TxnRequest Txn(params RequestOp[] operations) => new() { Success = { operations } };

    public static List<KeyValue> Walk(IKeyValues source, KeyRange range, long revision, int limit = int.MaxValue)
    {
        List<KeyValue> found = [];
        source.ForEach(range, revision, record =>
        {
            found.Add(KeyValue.Parser.ParseFrom(source.Resolve(record)));
            return found.Count < limit;
        });
        return found;
    }

    public WriterHarness Change(string changes, string value = "v", long lease = 0)
    {
        foreach (string word in changes.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            Assert.IsNotType<StoreError>(word[0] == '-'
                ? Writer.DeleteRange(new() { Key = B(word[1..]) })
                : Writer.Put(new() { Key = B(word), Value = B(value), Lease = lease }));
        }

        return this;
    }

    /// <summary>Ends the batch, begins the next, and forgets the calls so far.</summary>
    public WriterHarness Commit()
    {
        Meta = Meta with
        {
            Revision = Writer.Revision,
            CompactRevision = Writer.CompactRevision,
            DataBytes = Writer.DataBytes,
            HistoryBytes = Writer.HistoryBytes,
            Keys = Writer.Keys,
        };
        Engine.Commit();
        Writer.Committed();
        Writer.Published();
        Writer.End();
        Writer.Begin(Meta);
        Engine.Calls.Clear();
        return this;
    }

    public CommittedKeyValues Stored() => new(Engine.OpenView(), Meta.Revision, Meta.CompactRevision, Caches.Keys);

    public string KeysNow() => string.Join(' ', Walk(Writer, KeyRange.All, Writer.Revision).Select(static kv => kv.Key.ToStringUtf8()));

    /// <summary>Checks a record's sums against what the engine holds.</summary>
    public void AssertSums(StoreMeta meta)
    {
        using var view = Engine.OpenView();
        Assert.Equal((meta with { DataBytes = StoreMeta.Uncounted }).Counted(view), meta);
    }

    /// <summary>Gives the index its first format, which has no lengths.</summary>
    public void DropIndexedLengths()
    {
        Engine.Pairs(KeyLayout.Index).ForEach(pair => Engine.Batch.Put(pair.Key, pair.Value.AsSpan(0, 1)));
        Engine.Commit();
    }
}

using Veche.Api;
using Veche.Store.Mvcc;
using Veche.Store.Tests.Cost;
using static Veche.Store.Tests.Mvcc.WriterHarness;

namespace Veche.Store.Tests.Mvcc;

/// <summary>The writer against a sorted dictionary, in small batches and in large ones, which forget what they have deleted.</summary>
public sealed class MvccWriterModelTests
{
    private static readonly string[] Names = ["a", "a\0", "a\0\0b", "b", "c", "d", "e", "f", new('g', 300)];

    // The last id is the last in the engine's order too.
    private static readonly long[] LeaseIds = [0, 1, 2, -1];

    private readonly SortedDictionary<string, KeyValue> _now = new(StringComparer.Ordinal);
    private readonly List<KeyValue[]> _byRevision = [[], []];
    private readonly Random _random = new(1);

    private int Newest => _byRevision.Count - 1;

    [Theory]
    [InlineData(0)]
    [InlineData(2000)]
    [InlineData(long.MaxValue)]
    public void Reads_within_a_batch_and_of_the_past_equal_a_plain_model(long maxHeldBytes)
    {
        var store = new WriterHarness(maxHeldBytes);
        store.Caches.Keys.KeysPerSpan = 2;
        for (int step = 0; step < 400; step++)
        {
            Array.ForEach(LeaseIds[1..], id => store.Writer.Grant(new() { ID = id, TTL = 5 }));
            Change(store.Writer);
            AssertReads(store.Writer, Newest);
            AssertReads(store.Writer, _random.Next(1, (int)store.Meta.Revision + 1));

            string key = Pick(Names);
            Assert.Equal(_now.GetValueOrDefault(key), store.Writer.Current(B(key), withValue: true));
            (long lease, string end) = (Pick(LeaseIds[1..]), End());
            Assert.True(Within(_now.Values, key, end).Where(kv => kv.Lease == lease).Select(static kv => kv.Key)
                .SequenceEqual(store.Writer.KeysOf(lease, Keys(key, end))));
            if (_random.Next(6) == 0)
            {
                store.AssertSums(store.Commit().Meta);
                Assert.Equal(0, store.Engine.OpenReaders);
            }
        }
    }

    private static KeyValue[] Within(IEnumerable<KeyValue> all, string key, string end) =>
        [.. all.Where(kv => RangeModel.Contains(key, end, kv.Key.ToStringUtf8()))];

    private T Pick<T>(T[] choices) => choices[_random.Next(choices.Length)];

    private string End() => Pick<string>(["", "\0", Pick(Names), Pick(Names)]);

    private void Change(MvccWriter writer)
    {
        (string key, string end, long lease) = (Pick(Names), End(), Pick(LeaseIds));
        switch (_random.Next(8))
        {
            case 0:
                KeyValue[] deleted = Remove(Within(_now.Values, key, end));
                Assert.Equal(
                    new DeleteRangeResponse { Header = new() { Revision = Newest }, Deleted = deleted.Length, PrevKvs = { deleted } },
                    writer.DeleteRange(DeleteOp(key, end, prevKv: true).RequestDeleteRange));
                break;
            case 1 when lease != 0:
                Remove([.. _now.Values.Where(kv => kv.Lease == lease)]);
                Assert.Equal(new LeaseRevokeResponse { Header = new() { Revision = Newest } }, writer.Revoke(new() { ID = lease }));
                break;
            default:
                Put(writer, key, lease);
                break;
        }
    }

    private void Put(MvccWriter writer, string key, long lease)
    {
        KeyValue? old = _now.GetValueOrDefault(key);
        PutRequest put = StoreHarness.PutOf(key, Pick<string>(["", Large]) + Newest, lease, prevKv: _random.Next(2) == 0).Put;
        put.IgnoreValue = old is not null && _random.Next(2) == 0;
        put.IgnoreLease = old is not null && _random.Next(4) == 0;
        _now[key] = new KeyValue
        {
            Key = put.Key,
            Value = put.IgnoreValue ? old!.Value : put.Value,
            Lease = put.IgnoreLease ? old!.Lease : lease,
            CreateRevision = old?.CreateRevision ?? Newest + 1,
            ModRevision = Newest + 1,
            Version = (old?.Version ?? 0) + 1,
        };
        _byRevision.Add([.. _now.Values]);
        Assert.Equal(new PutResponse { Header = new() { Revision = Newest }, PrevKv = put.PrevKv ? old : null }, writer.Put(put));
    }

    private KeyValue[] Remove(KeyValue[] deleted)
    {
        if (deleted.Length > 0)
        {
            Array.ForEach(deleted, kv => _now.Remove(kv.Key.ToStringUtf8()));
            _byRevision.Add([.. _now.Values]);
        }

        return deleted;
    }

    private void AssertReads(MvccWriter writer, int revision)
    {
        (string key, string end, int limit) = (Pick(Names), End(), _random.Next(1, 7));
        KeyValue[] expected = Within(_byRevision[revision], key, end);
        Sequences.AssertEqual([.. expected.Take(limit)], Walk(writer, Keys(key, end), revision, limit));
        Assert.Equal(expected.Length, writer.Count(Keys(key, end), revision));
    }
}

using Google.Protobuf;
using Google.Protobuf.Collections;
using Veche.Api;
using Veche.Store.Watching;
using static Veche.Store.Tests.StoreHarness;

namespace Veche.Store.Tests;

/// <summary>Which transactions change a key twice, and what becomes of those that are let through.</summary>
public sealed class ChangedKeysTests
{
    private static readonly RequestLimits Limits = new();
    private static readonly string[] Names = ["a", "a\0", "ab", "b", "c", "d", "e", "f", "g", "h"];

    /// <summary>Every put against every other change, by the rule as it is written in etcd's documentation, and by what etcd does.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void They_are_those_with_two_changes_that_have_a_key_in_common(int seed)
    {
        var random = new Random(seed);
        int[] found = new int[6];
        for (int i = 0; i < 5000; i++)
        {
            RepeatedField<RequestOp> branch = Branch(random, depth: 0);
            List<Change> changes = [.. Changes(branch, [])];
            foreach (Overlooked overlooked in Enum.GetValues<Overlooked>())
            {
                bool expected = changes.Exists(put => put.Put is not null && changes.Exists(other => put != other && Meet(put, other, overlooked)));
                found[(2 * (int)overlooked) + (expected ? 1 : 0)]++;
                Assert.True(expected == ChangedKeys.AreChangedTwice(branch, overlooked), $"with {overlooked} overlooked it should be {expected}: {branch}");
            }
        }

        Assert.All(found, static count => Assert.InRange(count, 500, 4500));
    }

    [Fact]
    public void What_etcd_overlooks_is_done_one_after_the_other()
    {
        using StoreHarness store = InMemory();
        store.Put("b", "1");
        store.Put("c", "1");
        var hub = new WatchHub(store.Store);
        store.Store.EventSink = hub;
        using WatchStream live = Watch(hub, 4);
        RequestOp putB = new() { RequestPut = new PutRequest { Key = B("b"), Value = B("2") } };
        Do(store, Delete("a", "\0"), putB);
        Assert.Equal("b=2", store.Keys("a", "\0"));
        Assert.Equal((4L, 4L, 1L), (store.Range("b").Kvs[0].CreateRevision, store.Range("b").Kvs[0].ModRevision, store.Range("b").Kvs[0].Version));
        Do(store, Nested(putB), Nested(Delete("b")));
        Assert.Equal(string.Empty, store.Keys("a", "\0"));

        using WatchStream late = Watch(hub, 4);
        const string Told = "Delete b was 1, Delete c was 1, Put b was , Put b was 2, Delete b was 2";
        Assert.Equal((Told, Told), (Events(live), Events(late)));
        Assert.Equal(
            ("b=2", string.Empty), (store.Keys("a", "\0", static range => range.Revision = 4), store.Keys("a", "\0", static range => range.Revision = 5)));
        store.Compact(4);
        store.Store.ReclaimSlice(100);
        Assert.Equal("b=2", store.Keys("a", "\0", static range => range.Revision = 4));
    }

    /// <summary>Here etcd's members stop, every one of them.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_put_that_keeps_something_is_not_let_through_after_a_deletion_of_its_key(bool keepsValue)
    {
        RequestOp keeping = new() { RequestPut = new PutRequest { Key = B("b"), IgnoreValue = keepsValue, IgnoreLease = !keepsValue } };
        Assert.Equal(StoreErrors.DuplicateKey, RequestValidator.Check(new TxnRequest { Success = { Delete("a", "\0"), keeping } }, Limits));
        Assert.Equal(StoreErrors.DuplicateKey, RequestValidator.Check(new TxnRequest { Failure = { Nested(Delete("a", "\0")), Nested(keeping) } }, Limits));

        using StoreHarness store = InMemory();
        store.Put("b", "1");
        Do(store, Nested(keeping), Nested(Delete("a", "\0")));
        Assert.Equal(string.Empty, store.Keys("b"));
    }

    private static WatchStream Watch(WatchHub hub, long startRevision)
    {
        WatchStream stream = hub.OpenStream(static () => { }, int.MaxValue);
        stream.Create(new WatchCreateRequest { Key = B("a"), RangeEnd = B("\0"), StartRevision = startRevision, PrevKv = true });
        return stream;
    }

    private static string Events(WatchStream stream)
    {
        List<WatchResponse> responses = [];
        while (stream.Pump(responses))
        {
        }

        return string.Join(
            ", ",
            responses.SelectMany(static response => response.Events)
                .Select(static told => $"{told.Type} {told.Kv.Key.ToStringUtf8()} was {told.PrevKv?.Value.ToStringUtf8()}"));
    }

    private static void Do(StoreHarness store, params RequestOp[] operations)
    {
        var request = new TxnRequest { Success = { operations } };
        Assert.Null(RequestValidator.Check(request, Limits));
        Assert.True(RequestValidator.ChangesKeyTwice(request));
        Assert.IsType<TxnResponse>(store.Txn(request));
    }

    private static RequestOp Nested(RequestOp operation) => new() { RequestTxn = new TxnRequest { Success = { operation } } };

    private static RequestOp Delete(string key, string end = "") => new() { RequestDeleteRange = new DeleteRangeRequest { Key = B(key), RangeEnd = B(end) } };

    private static RepeatedField<RequestOp> Branch(Random random, int depth)
    {
        RepeatedField<RequestOp> operations = [];
        for (int i = random.Next(4); i > 0; i--)
        {
            string key = Key(random);
            operations.Add(random.Next(6) switch
            {
                < 2 when depth < 3 =>
                    new RequestOp { RequestTxn = new TxnRequest { Success = { Branch(random, depth + 1) }, Failure = { Branch(random, depth + 1) } } },
                2 => Delete(key, random.Next(3) switch { 0 => string.Empty, 1 => "\0", _ => Key(random) }),
                3 => new RequestOp { RequestRange = new RangeRequest { Key = B(key) } },
                _ => new RequestOp { RequestPut = new PutRequest { Key = B(key) } },
            });
        }

        return operations;
    }

    private static string Key(Random random) => Names[random.Next(Names.Length)];

    private static IEnumerable<Change> Changes(RepeatedField<RequestOp> branch, (int Place, bool IsSuccess)[] path)
    {
        for (int i = 0; i < branch.Count; i++)
        {
            if (branch[i].RequestTxn is { } nested)
            {
                foreach (Change change in Changes(nested.Success, [.. path, (i, true)]).Concat(Changes(nested.Failure, [.. path, (i, false)])))
                {
                    yield return change;
                }
            }
            else if (branch[i].RequestRange is null)
            {
                yield return new Change([.. path, (i, true)], branch[i].RequestPut, branch[i].RequestDeleteRange);
            }
        }
    }

    private static bool Meet(Change put, Change other, Overlooked overlooked)
    {
        int fork = put.Path.Zip(other.Path).TakeWhile(static pair => pair.First == pair.Second).Count();
        if (put.Path[fork].Place == other.Path[fork].Place)
        {
            // Of two branches only one is done.
            return false;
        }

        ByteString key = put.Put!.Key;
        if (other.Delete is not { } delete)
        {
            return other.Put!.Key == key;
        }

        bool isOpen = delete.RangeEnd == B("\0");
        bool isWithin = delete.RangeEnd.IsEmpty
            ? delete.Key == key
            : Order(delete.Key, key) <= 0 && (isOpen ? overlooked != Overlooked.LaterAndOpenDeletions : Order(key, delete.RangeEnd) < 0);
        bool areBothNested = put.Path.Length > fork + 1 && other.Path.Length > fork + 1;
        return isWithin && (overlooked == Overlooked.Nothing || !areBothNested || other.Path[fork].Place < put.Path[fork].Place);
    }

    private static int Order(ByteString left, ByteString right) => left.Span.SequenceCompareTo(right.Span);

    /// <summary>A put or a deletion, and the way to it.</summary>
    private sealed record Change((int Place, bool IsSuccess)[] Path, PutRequest? Put, DeleteRangeRequest? Delete);
}

using System.Runtime.InteropServices;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Store.Watching;
using static Veche.Store.Tests.StoreHarness;

namespace Veche.Store.Tests.Formats;

/// <summary>A large value is read when a client asks for it, and only then.</summary>
public sealed class LargeValueTests : IDisposable
{
    private static readonly string Large = new('v', 4096);

    private readonly ObservedHome _home = new();
    private readonly StoreHarness _store;

    public LargeValueTests()
    {
        using (StoreHarness before = _home.Open())
        {
            before.Do(new Command { LeaseGrant = new LeaseGrantRequest { ID = 5, TTL = 60 } });
            before.DoAll([PutOf("a", Large), PutOf("b", Large), PutOf("c", Large, lease: 5), PutOf("z", "small")]);
        }

        _store = _home.Open();
    }

    public void Dispose()
    {
        _store.Dispose();
        _home.Dispose();
    }

    [Fact]
    public void It_is_stored_once_and_a_small_one_stays_in_its_record()
    {
        Assert.Equal(3, _home.References);
        Assert.InRange(_home.SizeBytes, 3 * Large.Length, 4 * Large.Length);
        Assert.Equal(("z=small", 0), (_store.Keys("z"), _home.HistoryReads));
        Assert.Equal(("a=" + Large, 1), (_store.Keys("a"), _home.HistoryReads));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(4)]
    public void Keys_and_counts_read_no_values(long revision)
    {
        foreach (string end in (string[])[string.Empty, "d"])
        {
            var keys = new RangeRequest { Key = B("a"), RangeEnd = B(end), Revision = revision, KeysOnly = true };
            int count = end.Length == 0 ? 1 : 3;
            Assert.Equal(count, _store.Store.Range(keys).Kvs.Count);
            Assert.Equal(count, _store.Store.Range(new RangeRequest(keys) { SortTarget = RangeRequest.Types.SortTarget.Mod }).Kvs.Count);
            Assert.Equal(count, _store.Store.Range(new RangeRequest(keys) { KeysOnly = false, CountOnly = true }).Count);
            using RangeScan scan = _store.Store.OpenRange(keys);
            Assert.Equal(count, scan.Next(int.MaxValue).Kvs.Count);
            using RangeMessage message = _store.Store.OpenRangeMessage(keys);
            Assert.InRange(message.Measure(), 1, 100);
        }

        Assert.Equal(0, _home.HistoryReads);
    }

    [Fact]
    public void Updates_deletions_and_comparisons_of_revisions_read_no_values()
    {
        _store.Store.EventSink = new WatchHub(_store.Store);
        var update = new TxnRequest
        {
            Compare =
            {
                new Compare { Key = B("a"), Target = Compare.Types.CompareTarget.Mod, ModRevision = 2 },
                new Compare { Key = B("a"), RangeEnd = B("d"), Target = Compare.Types.CompareTarget.Version, Version = 1 },
            },
            Success = { new RequestOp { RequestPut = PutOf("a", Large).Put } },
        };
        Assert.True(((TxnResponse)_store.Txn(update)).Succeeded);
        _store.Do(new Command { LeaseRevoke = new LeaseRevokeRequest { ID = 5 } });
        Assert.Equal(3, _store.Delete("a", "\0").Deleted);
        Assert.Equal(0, _home.HistoryReads);
    }

    [Fact]
    public void A_revocation_reads_each_of_its_keys_once()
    {
        _store.Do(new Command { LeaseGrant = new LeaseGrantRequest { ID = 6, TTL = 60 } });
        _store.DoAll([PutOf("a", Large, lease: 6), PutOf("b", Large, lease: 6)]);
        using StoreHarness restarted = _home.Open();
        _home.CurrentReads = 0;
        restarted.Do(new Command { LeaseRevoke = new LeaseRevokeRequest { ID = 6 } });
        Assert.Equal(2, _home.CurrentReads);
        Assert.Equal(string.Empty, restarted.Keys("a", "c"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("d")]
    public void A_comparison_of_the_value_sees_it(string end)
    {
        var compare = new Compare { Key = B("a"), RangeEnd = B(end), Target = Compare.Types.CompareTarget.Value, Value = B(Large) };
        var request = new TxnRequest { Compare = { compare } };
        Assert.True(_store.Store.ReadTransaction(request).Succeeded);
        Assert.True(((TxnResponse)_store.Txn(request)).Succeeded);
    }

    [Fact]
    public void A_put_that_keeps_the_value_keeps_it_beyond_a_compaction()
    {
        _store.Do(new Command { Put = new PutRequest { Key = B("a"), IgnoreValue = true, Lease = 5 } });
        _store.Compact(_store.Store.CurrentRevision);
        Assert.False(_store.Store.ReclaimSlice(100));
        Assert.Equal($"a={Large} b={Large}", _store.Keys("a", "c"));
    }

    [Fact]
    public void A_watcher_gets_previous_values_that_are_reclaimed_before_it_reads_them()
    {
        var hub = new WatchHub(_store.Store);
        _store.Store.EventSink = hub;
        using WatchStream stream = hub.OpenStream(static () => { }, 1 << 20);
        stream.Create(new WatchCreateRequest { Key = B("a"), RangeEnd = B("d"), PrevKv = true });
        _store.Put("a", "1");
        _store.Delete("b");
        _store.Compact(_store.Store.CurrentRevision);
        Assert.False(_store.Store.ReclaimSlice(100));
        List<WatchResponse> responses = [];
        stream.Pump(responses);
        Assert.Equal([Large, Large], responses.SelectMany(static response => response.Events).Select(static told => told.PrevKv.Value.ToStringUtf8()));
    }

    [Fact]
    public void An_update_of_a_recently_written_key_reads_nothing_and_a_get_has_the_value()
    {
        _store.Put("a", Large + "1");
        _home.CurrentReads = 0;
        _store.Put("a", Large + "2");
        Assert.Equal((0, 0), (_home.CurrentReads, _home.HistoryReads));
        Assert.Equal(Large + "2", _store.Put("a", Large + "3", prevKv: true).PrevKv.Value.ToStringUtf8());
        Assert.Equal("a=" + Large + "3", _store.Keys("a"));
    }

    /// <summary>A queue counts the bytes of its events. Each of these would hold an entry with all the others.</summary>
    [Fact]
    public void An_event_keeps_no_more_of_its_entry_than_its_own_values()
    {
        var hub = new WatchHub(_store.Store);
        _store.Store.EventSink = hub;
        using WatchStream stream = hub.OpenStream(static () => { }, 1 << 20);
        stream.Create(new WatchCreateRequest { Key = B("n"), PrevKv = true });
        var both = new Command { Txn = new TxnRequest { Success = { "nm".Select(static key => new RequestOp { RequestPut = PutOf($"{key}", Large).Put }) } } };
        _store.DoAll([both, both]);
        List<WatchResponse> responses = [];
        stream.Pump(responses);
        KeyValue[] held = [.. responses.SelectMany(static response => response.Events).SelectMany(static told => (KeyValue[])[told.Kv, told.PrevKv ?? told.Kv])];
        Assert.Equal(4, held.Length);
        Assert.All(held, static kv => Assert.True(MemoryMarshal.TryGetArray(kv.Value.Memory, out ArraySegment<byte> value) && value.Array!.Length == Large.Length));
    }
}

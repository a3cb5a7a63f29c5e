using System.Runtime.CompilerServices;
using Google.Protobuf;
using Veche.Api;
using Veche.Store.Watching;
using static Veche.Store.Tests.PlainRequests;
using static Veche.Store.Tests.StoreHarness;

namespace Veche.Store.Tests.Watching;

/// <summary>What a stream keeps in memory, and when it reads the history instead.</summary>
public sealed class WatchQueueTests
{
    /// <summary>What an event with a key of one byte counts beside its value.</summary>
    private const int EventBytes = 33;

    private readonly WatchedStore _store = new();

    private (int Queued, int Behind) Load => (_store.Hub.PendingEventCount, _store.Hub.SlowWatcherCount);

    [Theory]
    [InlineData(4, 1000)]
    [InlineData(1000, 2 * EventBytes)]
    public void A_queue_is_dropped_just_beyond_its_limit_and_starts_empty_again(int maxEvents, long maxBytes)
    {
        (_store.Stream.MaxQueuedEvents, _store.Stream.MaxQueuedBytes) = (maxEvents, maxBytes);
        _store.Create("a", "z");
        _store.Create("a", "z");
        _store.Put("a", "b");
        _store.Pump();
        _store.Put("c", "d");
        Assert.Equal((4, 0), Load);
        _store.Put("e");
        Assert.Equal((0, 2), Load);
        _store.Create("f");
        _store.Put("f");
        Assert.Equal((1, 2), Load);
        Assert.Equal("2@6 created, 2@7 f, 0@7 c d e f, 1@7 c d e f", _store.Pump());
    }

    [Fact]
    public void An_overfull_queue_takes_no_more_of_a_revision()
    {
        _store.Stream.MaxQueuedEvents = 1;
        _store.Create("a", "z");
        int queued = 0;
        using WatchStream last = _store.Hub.OpenStream(() => queued = _store.Stream.QueuedCount, 100);
        last.Create(new WatchCreateRequest { Key = B("k9") });
        WatchedStore.Drain(last);
        _store.Data.Txn(Puts("k", 10));
        Assert.Equal(2, queued);
    }

    [Theory]
    [InlineData(0, 0, "0@3 a b")]
    [InlineData(0, 1, "0@2 a, 0@3 b")]
    [InlineData(1, 0, "0@3 a b")]
    [InlineData(1, 1, "0@2 a, 0@3 b")]
    public void Revisions_are_merged_up_to_a_mebibyte(long start, int beyond, string expected)
    {
        _store.Create("a", "z", start);
        _store.Data.Txn(Then(PutOp("a", (1 << 20) - (2 * EventBytes) + beyond)));
        _store.Put("b");
        Assert.Equal("0@1 created, " + expected, _store.Pump());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void One_revision_stays_whole_beyond_a_mebibyte(long start)
    {
        _store.Create("a", "z", start);
        _store.Data.Txn(Then(PutOp("a", 1 << 20), PutOp("b")));
        Assert.Equal("0@1 created, 0@2 a b", _store.Pump());
    }

    [Fact]
    public void A_revision_without_kept_events_sets_back_only_a_watcher_that_waits_for_its_keys()
    {
        _store.Data.Store.MaxHeldBytes = 1;
        _store.Create("a");
        _store.Create("b", start: 1);
        _store.Put("b");
        Assert.Equal((0, 1), Load);
        Assert.Equal("0@1 created, 1@1 created, 1@2 b", _store.Pump());
        _store.Put("b");
        Assert.Equal((0, 1), Load);
        Assert.Equal("1@3 b", _store.Pump());
    }

    [Fact]
    public void After_a_snapshot_every_stream_reads_what_it_has_missed()
    {
        using WatchStream other = _store.Hub.OpenStream(static () => { }, 100);
        other.Create(new WatchCreateRequest { Key = B("a") });
        _store.Create("a");
        using StoreHarness source = InMemory();
        source.Put("a", "1");
        TracedHome.Install(source, _store.Data);
        Assert.Equal("0@1 created, 0@2 a", _store.Pump());
        Assert.Equal("0@1 created, 0@2 a", WatchedStore.Describe(WatchedStore.Drain(other)));
    }

    [Theory]
    [InlineData("", true, false, 1)]
    [InlineData("", false, false, 0)]
    [InlineData("", true, true, 0)]
    [InlineData("b", true, false, 1)]
    [InlineData("b", false, false, 0)]
    [InlineData("b", true, true, 0)]
    public void A_large_previous_value_is_read_only_for_a_watch_that_gets_it(string end, bool wantsPrevious, bool dropsPuts, int reads)
    {
        TxnRequest put = Then(PutOp("a", 2000));
        _store.Data.Txn(put);
        int unwatched = _store.Engine.ReadsOf(() => _store.Data.Txn(put));
        _store.Create("other", previous: true);
        _store.Create("a", "z");
        WatchCreateRequest.Types.FilterType filter = dropsPuts ? WatchCreateRequest.Types.FilterType.Noput : WatchCreateRequest.Types.FilterType.Nodelete;
        _store.Stream.Create(new WatchCreateRequest { Key = B("a"), RangeEnd = B(end), PrevKv = wantsPrevious, Filters = { filter } });
        Assert.Equal(unwatched + reads, _store.Engine.ReadsOf(() => _store.Data.Txn(put)));
        Assert.Equal((dropsPuts ? 1 : 2, 0), Load);
    }

    [Fact]
    public void Previous_values_beyond_eight_mebibytes_come_from_the_history()
    {
        // The encoding of "a" has 14 bytes beside its value.
        const int ValueBytes = (8 << 20) - 14;
        _store.Data.Txn(Then(PutOp("a", ValueBytes), PutOp("b", 2000)));
        _store.Stream.MaxQueuedBytes = long.MaxValue;
        _store.Create("a", "z", previous: true);
        _store.Data.Delete("a", "z");
        Assert.Equal((0, 1), Load);
        Assert.Equal([ValueBytes, 2000], WatchedStore.Drain(_store.Stream)[^1].Events.Select(static told => told.PrevKv.Value.Length));
    }

    [Fact]
    public void An_event_copies_exactly_the_values_that_are_part_of_a_larger_buffer()
    {
        byte[] entry = "abcd"u8.ToArray();
        KeyValue Part(int length) => new() { Value = UnsafeByteOperations.UnsafeWrap(entry.AsMemory(0, length)) };
        KeyValue[] values = [Part(2), Part(3), Part(4)];
        new StoredEvent(Event.Types.EventType.Put, values[0], values[1]).CopyBorrowedValues();
        new StoredEvent(Event.Types.EventType.Put, values[2], previous: null).CopyBorrowedValues();
        entry[0] = (byte)'x';
        Assert.Equal(["ab", "abc", "xbcd"], values.Select(static kv => kv.Value.ToStringUtf8()));
    }

    [Fact]
    public void Every_stream_that_wants_a_revision_without_kept_events_reads_it()
    {
        _store.Data.Store.MaxHeldBytes = 1;
        using WatchStream other = _store.Hub.OpenStream(static () => { }, 100);
        other.Create(new WatchCreateRequest { Key = B("a") });
        _store.Create("a");
        _store.Put("a");
        Assert.Equal((0, 2), Load);
    }

    [Fact]
    public void A_watch_that_falls_behind_does_not_get_its_last_event_again()
    {
        _store.Create("a");
        _store.Put("a");
        _store.Pump();
        _store.Put("a");
        Assert.Equal("0@3 a", _store.Pump());
        _store.Hub.Reset();
        Assert.Empty(_store.Pump());
    }

    [Fact]
    public void All_previous_values_of_a_revision_are_read_for_its_watch()
    {
        _store.Data.Txn(Puts("k", 3, 2000));
        _store.Create("k", "l", previous: true);
        _store.Data.Delete("k", "l");
        Assert.Equal((3, 0), Load);
    }

    [Fact]
    public void The_hub_keeps_nothing_of_a_watch_that_has_ended()
    {
        WeakReference[] gone = WatchOnce();
        GC.Collect();
        Assert.All(gone, static one => Assert.False(one.IsAlive));
        Assert.Equal(0, _store.Hub.WatcherCount);
    }

    /// <summary>Returns the key of the watch and the event that it got.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private WeakReference[] WatchOnce()
    {
        var request = new WatchCreateRequest { Key = B("a"), PrevKv = true };
        _store.Data.Txn(Then(PutOp("a", 2000)));
        _store.Stream.Create(request);
        _store.Data.Delete("a");
        Event told = WatchedStore.Drain(_store.Stream)[^1].Events[0];
        _store.Stream.Cancel(0);
        return [new(request.Key), new(told)];
    }
}

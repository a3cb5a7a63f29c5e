using Google.Protobuf;
using Veche.Api;
using Veche.Store.Mvcc;
using Veche.Store.Watching;
using static Veche.Store.Tests.PlainRequests;

namespace Veche.Store.Tests.Watching;

/// <summary>A revision that is too large for one response comes in fragments or as a streamed message, or ends the watch.</summary>
public sealed class LargeWatchResponseTests
{
    /// <summary>The memory of an event with a key of two bytes and no value.</summary>
    private const int EventBytes = 2 + 32 + AnswerBudget.OverheadBytes;

    [Theory]
    [InlineData(1, false, "7@9 a..., 7@9 b..., 7@9 c..., 7@9 d")]
    [InlineData(10, false, "7@9 a b..., 7@9 c d")]
    [InlineData(14, true, "7@9 a b..., 7@9 c d...")]
    [InlineData(15, false, "7@9 a b c..., 7@9 d")]
    [InlineData(20, false, "7@9 a b c d")]
    public void A_fragment_takes_as_many_events_as_fit_and_at_least_one(int maxBytes, bool goesOn, string expected)
    {
        // Each event has five bytes.
        IEnumerable<Event> events = "abcd".Select(static key => new Event { Kv = new KeyValue { Key = B($"{key}") } });
        List<WatchResponse> responses = [new() { Header = new() { Revision = 9 }, WatchId = 7, Fragment = goesOn, Events = { events } }];
        Fragments.Split(responses, maxBytes, static id => id == 7);
        Assert.Equal(expected, WatchedStore.Describe(responses));
    }

    [Theory]
    [InlineData(0, 1, "0@2 k0..., 0@2 k1")]
    [InlineData(1, 1, "0@2 k0..., 0@2 k1")]
    [InlineData(0, 100, "0@2 k0 k1")]
    [InlineData(1, 100, "0@2 k0 k1")]
    public void Events_are_cut_at_the_size_of_a_response_and_confirmations_are_not(long start, int maxBytes, string expected)
    {
        var store = new WatchedStore(maxResponseBytes: maxBytes);
        store.Create("k", "l", start, fragments: true);
        store.Data.Txn(Puts("k", 2));
        Assert.Equal("0@1 created, " + expected, store.Pump());
    }

    [Theory]
    [InlineData(3 * EventBytes, false, "0@4 a0 k0 k1 k2 z0")]
    [InlineData((3 * EventBytes) - 1, false, "0@2 a0, 0@0 canceled before 4")]
    [InlineData((3 * EventBytes) - 1, true, "0@2 a0, 0@3 k0 k1..., 0@3 k2, 0@4 z0")]
    [InlineData(1, true, "0@2 a0, 0@3 k0..., 0@3 k1..., 0@3 k2, 0@4 z0")]
    public void The_limit_of_memory_holds_for_each_revision(long maxBytes, bool fragments, string expected)
    {
        var store = new WatchedStore(maxBytes);
        store.Put("a0");
        store.Data.Txn(Puts("k", 3));
        store.Put("z0");
        store.Create("a", "\0", start: 1, fragments: fragments);
        Assert.Equal("0@4 created, " + expected, store.Pump());
    }

    [Fact]
    public void A_message_from_the_history_has_the_bytes_that_a_prompt_watcher_got()
    {
        var random = new Random(1);
        var store = new WatchedStore();
        for (int round = 0; round < 150; round++)
        {
            var watch = new WatchCreateRequest { Key = B("k1"), RangeEnd = B("k8"), PrevKv = random.Next(3) > 0 };
            watch.Filters.AddRange(random.GetItems(Enum.GetValues<WatchCreateRequest.Types.FilterType>(), random.Next(2)));
            using WatchStream prompt = store.Hub.OpenStream(static () => { }, int.MaxValue);
            prompt.Create(watch);
            RequestOp Change(int key) => random.Next(8) == 0 ? DeleteOp($"k{key}") : PutOp($"k{key}", random.Next(1 << random.Next(17)));
            store.Data.Txn(Then([PutOp("a"), .. Enumerable.Range(0, 10).Where(_ => random.Next(8) > 0).Select(Change)]));
            long revision = store.Data.Store.CurrentRevision;
            var expected = new WatchResponse { Header = new() { Revision = revision }, Events = { WatchedStore.Drain(prompt).SelectMany(static sent => sent.Events) } };

            var watcher = new Watcher(store.Stream, 0, watch.Key, watch.RangeEnd, watch, revision);
            using RevisionMessage message = ((IEventHistory)store.Data.Store).OpenRevision(watcher, revision, long.MaxValue)!;
            Assert.Equal(expected.CalculateSize(), message.Measure());
            Assert.True(expected.ToByteArray().AsSpan().SequenceEqual(AnswerMessageTests.Write(message, 1000)), $"round {round}");
        }
    }

    [Fact]
    public void Not_even_a_cancellation_comes_between_fragments()
    {
        WatchedStore store = AfterFirstFragment();
        store.Stream.Cancel(0);
        Assert.Equal("0@2 k1..., 0@2 k2, 0@2 canceled", store.Pump());
        store.Put("k0");
        Assert.Equal(0, store.Hub.PendingEventCount);
    }

    [Fact]
    public void A_closed_stream_gets_no_further_fragment()
    {
        WatchedStore store = AfterFirstFragment();
        store.Stream.Dispose();
        Assert.Empty(store.Pump());
    }

    [Fact]
    public void A_compaction_between_fragments_ends_the_watch()
    {
        WatchedStore store = AfterFirstFragment();
        store.Put("x");
        store.Data.Compact(3);
        Assert.Equal(("0@0 canceled before 3", 0), (store.Pump(), store.Hub.WatcherCount));
    }

    [Fact]
    public void Fragments_are_closed_even_if_the_rest_of_their_revision_was_reclaimed()
    {
        var store = new WatchedStore(maxAnswerBytes: 1);
        store.Data.Txn(Then(PutOp("a"), NestedOp(Then(PutOp("b"))), NestedOp(Then(DeleteOp("b")))));
        store.Stream.Create(new WatchCreateRequest
        {
            Key = B("a"), RangeEnd = B("z"), StartRevision = 2, Fragment = true, Filters = { WatchCreateRequest.Types.FilterType.Nodelete },
        });
        Assert.Equal(("0@2 created, 0@2 a...", true), store.PumpOnce());
        store.Data.Compact(2);
        Assert.False(store.Data.Store.ReclaimSlice(1000));
        Assert.Equal("0@2", store.Pump());
    }

    [Theory]
    [InlineData(false, false, "0@2 created, 0@2 k0 k1 k2")]
    [InlineData(true, false, "0@2 created, 0@2 k0 k1...")]
    [InlineData(true, true, "0@2 created, 0@2 k0 k1...")]
    [InlineData(false, true, "0@2 created")]
    public void Beyond_two_mebibytes_a_revision_is_sent_as_it_is_read(bool fragments, bool takesMessage, string expected)
    {
        var store = new WatchedStore();
        store.Data.Txn(Puts("k", 3, 700_000));
        store.Create("k", "l", start: 2, fragments: fragments);
        List<WatchResponse> responses = [];
        Assert.Equal(fragments || takesMessage, store.Stream.Pump(responses, takesMessage, out RevisionMessage? large));
        Assert.Equal((expected, takesMessage && !fragments), (WatchedStore.Describe(responses), large is not null));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_message_has_the_whole_revision_and_the_watch_goes_on_after_it(bool readsWhole)
    {
        var store = new WatchedStore(maxAnswerBytes: 1);
        store.Create("k", "l", id: 7);
        store.Data.Txn(Puts("k", 3, 270_000));
        WatchResponse expected = WatchedStore.Drain(store.Stream)[^1];
        store.Stream.Cancel(7);
        store.Data.Compact(2);
        store.Create("k", "l", start: 2, id: 7, progress: true);
        store.Stream.Pump([], takesMessage: true, out RevisionMessage? large);
        Assert.NotNull(large);
        Assert.Equal((3L, (long)expected.CalculateSize()), (large.Events, large.Measure()));
        Assert.True(expected.Equals(readsWhole ? large.ReadWhole() : WatchResponse.Parser.ParseFrom(AnswerMessageTests.Write(large, 1000))));
        large.Dispose();
        Assert.Equal(0, store.Engine.OpenReaders);

        store.Stream.NotifyIdle();
        store.Put("k");
        Assert.Equal("7@3 k", store.Pump());
    }

    [Fact]
    public void A_stream_that_closes_while_a_message_is_measured_stays_closed()
    {
        var store = new WatchedStore(maxAnswerBytes: 1);
        store.Data.Txn(Puts("k", 2));
        store.Create("k", "l", start: 2);
        store.Engine.AtNextReader = store.Stream.Dispose;
        store.Stream.Pump([], takesMessage: true, out _);
        store.Put("k");
        Assert.Empty(store.Pump());
    }

    [Theory]
    [InlineData(2 * EventBytes, "0@2 created, 0@2 k0 k1")]
    [InlineData(2 * (14 + AnswerBudget.OverheadBytes), "0@2 created")]
    [InlineData((2 * (14 + AnswerBudget.OverheadBytes)) - 1, "0@2 created, 0@0 canceled before 3")]
    public void A_caller_that_reads_messages_whole_gets_none_beyond_the_limit(long maxBytes, string expected)
    {
        var store = new WatchedStore(maxBytes);
        store.Data.Txn(Puts("k", 2));
        store.Create("k", "l", start: 2);
        store.Stream.ReadsMessagesWhole = true;
        List<WatchResponse> responses = [];
        store.Stream.Pump(responses, takesMessage: true, out RevisionMessage? large);
        large?.Dispose();
        Assert.Equal((expected, 0), (WatchedStore.Describe(responses), store.Engine.OpenReaders));
    }

    [Fact]
    public void No_message_is_made_of_a_revision_that_is_too_large_or_compacted()
    {
        var store = new WatchedStore();
        store.Data.Txn(Puts("k", 3, 270_000));
        IEventHistory history = store.Data.Store;
        var watcher = new Watcher(store.Stream, 0, B("k"), B("l"), new WatchCreateRequest(), 2);
        Assert.Equal(2, store.Engine.ReadsOf(() => Assert.Null(history.OpenRevision(watcher, 2, 1))));
        store.Put("k");
        store.Data.Compact(3);
        Assert.Equal(StoreErrors.Compacted, RefusalOf(() => history.OpenRevision(watcher, 2, long.MaxValue)));
        Assert.Equal(0, store.Engine.OpenReaders);
    }

    private static WatchedStore AfterFirstFragment()
    {
        var store = new WatchedStore(maxAnswerBytes: 1);
        store.Data.Txn(Puts("k", 3));
        store.Create("k", "l", start: 2, fragments: true);
        Assert.Equal(("0@2 created, 0@2 k0...", true), store.PumpOnce());
        return store;
    }
}

using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Store.Auth;
using Veche.Store.Mvcc;
using Veche.Store.Watching;
using static Veche.Store.Tests.PlainRequests;
using static Veche.Store.Tests.StoreHarness;

namespace Veche.Store.Tests.Watching;

/// <summary>The history gives the events that were published when they happened.</summary>
public sealed class EventHistoryTests
{
    private readonly WatchedStore _store = new();

    private KeyValueStore Store => _store.Data.Store;

    /// <summary>The second store has no limits, and only records what it publishes.</summary>
    [Theory]
    [InlineData(1, false)]
    [InlineData(2, false)]
    [InlineData(3, true)]
    [InlineData(4, true)]
    public void Watches_of_every_kind_get_exactly_their_events_however_often_they_fall_behind(int seed, bool isPlain)
    {
        var random = new Random(seed);
        using StoreHarness model = InMemory();
        var published = new Recorder();
        model.Store.EventSink = published;
        var hub = new WatchHub(isPlain ? new PlainHistory(Store) : Store);
        (Store.EventSink, Store.LargeValueBytes, Store.MaxHeldBytes, model.Store.LargeValueBytes) = (hub, 10, 1500, 5);
        using WatchStream stream = hub.OpenStream(static () => { }, 50);
        (stream.MaxQueuedEvents, stream.HistoryEventsPerPump) = (25, 3);
        List<WatchCreateRequest> watches = [];
        List<WatchResponse> responses = [];
        for (int round = 1; round <= 50; round++)
        {
            watches.Add(RandomWatch(random, round));
            stream.Create(watches[^1]);
            if (random.Next(2) == 0)
            {
                int gone = random.Next(watches.Count);
                stream.Cancel(watches[gone].WatchId);
                watches.RemoveAt(gone);
            }

            Command[] commands = [PutOf("k1", "v"), .. RandomCommands.Make(random, 3).Where(static command => command.Compact is null)];
            model.DoAll(commands);
            _store.Data.DoAll(commands);
            responses.AddRange(random.Next(3) == 0 ? [] : WatchedStore.Drain(stream));
        }

        responses.AddRange(WatchedStore.Drain(stream));
        Assert.NotEmpty(published.Events);
        Assert.All(watches, watch => Sequences.AssertEqual<Event>(
            [.. published.Events.Where(told => IsFor(watch, told)).Select(told => told.ToEvent(watch.PrevKv))],
            [.. responses.Where(response => response.WatchId == watch.WatchId).SelectMany(static response => response.Events)]));
        Assert.Equal(0, _store.Engine.OpenReaders);
    }

    [Fact]
    public void A_plain_history_fills_a_page_from_the_middle_of_a_revision()
    {
        _store.Data.Txn(Puts("k", 5));
        IEventHistory history = new PlainHistory(Store);
        var watcher = new Watcher(_store.Stream, 0, B("k"), B("l"), new WatchCreateRequest(), 2);
        var page = new EventPage(watcher, 100, maxRevisionBytes: 1);
        Assert.Equal(new Revision(2, 2), history.Fill(page, watcher, new Revision(2, 1), 2));
        Assert.Equal(B("k1"), Assert.Single(page.Events).Kv.Key);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_key_that_is_deleted_and_created_in_one_revision_has_no_previous_value(bool isPlain)
    {
        _store.Put("a");
        _store.Data.Txn(Then(DeleteOp("a", "\0"), PutOp("a")));
        _store.Data.Txn(Then(NestedOp(Then(PutOp("a"))), NestedOp(Then(DeleteOp("a")))));
        using WatchStream stream = new WatchHub(isPlain ? new PlainHistory(Store) : Store).OpenStream(static () => { }, 1000);
        stream.Create(new WatchCreateRequest { Key = B("a"), StartRevision = 2, PrevKv = true });
        Assert.Equal([0, 2, 0, 3, 3], PreviousRevisions(stream));
    }

    /// <summary>Each revision has two events of ten bytes.</summary>
    [Theory]
    [InlineData(2, 9, 99, 999, 4)]
    [InlineData(2, 3, 99, 999, 3)]
    [InlineData(4, 4, 99, 999, 4)]
    [InlineData(2, 9, 1, 999, 2)]
    [InlineData(2, 9, 2, 999, 2)]
    [InlineData(2, 9, 3, 999, 3)]
    [InlineData(2, 9, 99, 20, 2)]
    [InlineData(2, 9, 99, 21, 3)]
    public void A_read_stops_after_the_revision_that_reaches_a_limit(long from, long through, int maxEvents, long maxBytes, long reached)
    {
        _store.Data.DoAll([.. Enumerable.Repeat(new Command { Txn = Puts("k", 2) }, 3)]);
        List<Event> events = [new()];
        Assert.Equal(reached, Store.ReadEvents(B("k"), B("l"), from, through, maxEvents, maxBytes, events));
        Assert.Equal(1 + (2 * (reached - from + 1)), events.Count);
        Assert.Equal(0, _store.Engine.ReadsOf(() => Store.ReadEvents(B("l"), B("k"), from, through, maxEvents, maxBytes, events)));
    }

    [Fact]
    public void The_compacted_revision_has_its_events_but_no_previous_values()
    {
        _store.Put("a", "a", "a");
        _store.Data.Compact(3);
        Assert.Equal(StoreErrors.Compacted, RefusalOf(() => Store.ReadEvents(B("a"), B("b"), 2, 4, 9, 999, [])));
        Assert.Equal(4, Store.ReadEvents(B("a"), B("b"), 3, 4, 9, 999, []));
        Assert.Null(Store.Previous(B("a"), 3));
        Assert.Equal(3, Store.Previous(B("a"), 4)!.ModRevision);
        _store.Create("a", start: 3, previous: true);
        Assert.Equal([0, 3], PreviousRevisions(_store.Stream));
    }

    [Fact]
    public void A_previous_value_on_the_same_page_is_not_read_again()
    {
        _store.Put("a", "a", "a", "a");
        _store.Create("a", start: 2, previous: true);
        Assert.Equal(5, _store.Engine.ReadsOf(() => Assert.Equal([0, 2, 3, 4], PreviousRevisions(_store.Stream))));
    }

    [Fact]
    public void A_revision_that_takes_several_scans_comes_whole()
    {
        _store.Put("k");
        _store.Data.Txn(Puts("k", 2100));
        _store.Put("k");
        _store.Create("k", "l", start: 2);
        Assert.Equal([0, 2101, 1], WatchedStore.Drain(_store.Stream).Select(static response => response.Events.Count));
        List<Event> events = [];
        Store.ReadEvents(B("k"), B("l"), 3, 3, 1, 1, events);
        Assert.Equal(2100, events.Count);
    }

    private static IEnumerable<long> PreviousRevisions(WatchStream stream) =>
        WatchedStore.Drain(stream).SelectMany(static response => response.Events).Select(static told => told.PrevKv?.ModRevision ?? 0);

    private static bool IsFor(WatchCreateRequest watch, StoredEvent told) =>
        told.Kv.ModRevision >= watch.StartRevision
        && new KeyRange(watch.Key, watch.RangeEnd).Contains(told.Kv.Key.Span)
        && watch.Filters.All(filter => (filter == WatchCreateRequest.Types.FilterType.Noput) != (told.Type == Event.Types.EventType.Put));

    private WatchCreateRequest RandomWatch(Random random, long id) => new()
    {
        WatchId = id,
        Key = B($"k{random.Next(4)}"),
        RangeEnd = B(random.Next(4) switch { 0 => "\0", 1 => "k5", _ => string.Empty }),
        StartRevision = random.NextInt64(1, Store.CurrentRevision + 20),
        PrevKv = random.Next(2) == 0,
        Fragment = random.Next(2) == 0,
        Filters = { Enum.GetValues<WatchCreateRequest.Types.FilterType>().Where(_ => random.Next(5) == 0) },
    };

    private sealed class Recorder : IEventSink
    {
        public List<StoredEvent> Events { get; } = [];

        public void Publish(long revision, IReadOnlyList<StoredEvent> events) => Events.AddRange(events);

        public void Reset() => throw new NotSupportedException();
    }

    /// <summary>Has only the public members, as an implementation outside the library.</summary>
    private sealed class PlainHistory(KeyValueStore store) : IEventHistory
    {
        public long CurrentRevision => store.CurrentRevision;

        public long CompactRevision => store.CompactRevision;

        public AuthView Auth => store.Auth;

        public long ReadEvents(ByteString key, ByteString rangeEnd, long fromRevision, long throughRevision, int maxEvents, long maxBytes, List<Event> into) =>
            store.ReadEvents(key, rangeEnd, fromRevision, throughRevision, maxEvents, maxBytes, into);

        public KeyValue? Previous(ByteString key, long beforeRevision) => store.Previous(key, beforeRevision);
    }
}

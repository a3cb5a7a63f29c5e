using Veche.Api;
using Veche.Store.Watching;
using static Veche.Store.Tests.PlainRequests;

namespace Veche.Store.Tests.Watching;

/// <summary>Many streams within one bound, as a server has them.</summary>
public sealed class EventMemoryTests : IDisposable
{
    private const int MaxBytes = 100_000;

    private readonly StoreHarness _data = StoreHarness.InMemory();
    private readonly WatchHub _hub;

    public EventMemoryTests() => _data.Store.EventSink = _hub = new WatchHub(_data.Store) { Memory = new EventMemory(MaxBytes) };

    public void Dispose() => _data.Dispose();

    [Fact]
    public void One_deletion_under_many_watchers_stays_within_the_bound_while_it_is_given_out()
    {
        _data.Txn(Puts("k", 500));
        _data.Put("l", "");
        WatchStream[] streams = [.. Enumerable.Range(0, 30).Select(_ => Watch("k"))];
        long bytesAtLastEvent = 0;
        using WatchStream last = _hub.OpenStream(() => bytesAtLastEvent = _hub.Memory.Bytes, 100);
        last.Create(new WatchCreateRequest { Key = B("l") });
        WatchedStore.Drain(last);

        _data.Delete("k", "m");
        Assert.InRange(bytesAtLastEvent, MaxBytes, 2 * MaxBytes);
        Assert.All(streams, static stream => Assert.Equal(500, Assert.Single(WatchedStore.Drain(stream)).Events.Count));
    }

    [Fact]
    public void Paused_watchers_of_different_keys_share_the_bound_and_a_prompt_one_stays_synced()
    {
        WatchStream[] paused = [.. Enumerable.Range(0, 5).Select(i => Watch($"k{i}"))];
        WatchStream prompt = Watch("p");
        for (int i = 0; i < 50; i++)
        {
            _data.Txn(Then(PutOp($"k{i % 5}", 10_000)));
            _data.Txn(Then(PutOp($"p{i}", 6000)));
            Assert.InRange(_hub.Memory.Bytes, 6000, MaxBytes);
            Assert.Equal((0, 1), (prompt.BehindCount, WatchedStore.Drain(prompt).Count));
        }

        Assert.All(paused, static stream => Assert.Equal(10, WatchedStore.Drain(stream).Sum(static response => response.Events.Count)));
    }

    [Fact]
    public void An_event_counts_once_for_all_its_watchers()
    {
        WatchStream[] streams = [.. Enumerable.Range(0, 20).Select(_ => Watch("k"))];
        _data.Txn(Then(PutOp("k", 50_000)));
        Assert.InRange(_hub.Memory.Bytes, 50_000, 55_000);
        Assert.All(streams, static stream => Assert.Equal(1, stream.QueuedCount));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(long.MaxValue)]
    public void A_watch_that_has_missed_nothing_outlasts_a_compaction(long maxHeldBytes)
    {
        _data.Txn(Puts("k", 500));
        WatchStream stream = Watch("k", "other");
        _data.Store.MaxHeldBytes = maxHeldBytes;
        _data.Delete("k", "l");
        _data.Put("z", "");
        _data.Compact(4);
        _data.Put("other", "");
        Assert.Equal("0@0 canceled before 4, 1@5 other", WatchedStore.Describe(WatchedStore.Drain(stream).OrderBy(static response => response.WatchId)));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Every_watch_gets_each_revision_once_and_whole_whatever_memory_its_pumps_have(int seed)
    {
        var random = new Random(seed);
        string[] prefixes = ["a", "b", "c"];
        Dictionary<WatchStream, List<WatchResponse>> streams = Enumerable.Range(0, 5).ToDictionary(_ => Watch(prefixes), static _ => new List<WatchResponse>());
        List<(long Watch, long Revision, int Events)> expected = [];
        bool Pump(WatchStream stream)
        {
            List<WatchResponse> batch = [];
            long needed = stream.NeededBytes;
            stream.MaxPumpBytes = Math.Max(needed, random.Next(20_000));
            bool hasMore = stream.Pump(batch);
            Assert.InRange(stream.PumpedBytes, batch.Sum(static response => response.CalculateSize()), 2 * stream.MaxPumpBytes);
            streams[stream].AddRange(batch);
            return hasMore;
        }

        for (int round = 0; round < 300; round++)
        {
            (int Watch, int Keys)[] puts = [.. Enumerable.Range(random.Next(2), random.Next(1, 3)).Select(watch => (watch, random.Next(1, 6)))];
            _data.Store.MaxHeldBytes = random.Next(20) == 0 ? 1 : long.MaxValue;
            _data.Txn(Then(puts.SelectMany(put => Enumerable.Range(0, put.Keys).Select(key => PutOp(prefixes[put.Watch] + key, random.Next(3000))))));
            expected.AddRange(puts.Select(put => ((long)put.Watch, _data.Store.CurrentRevision, put.Keys)));
            foreach (WatchStream stream in random.GetItems([.. streams.Keys], random.Next(20)))
            {
                stream.MaxQueuedEvents = random.Next(1, 60);
                Pump(stream);
            }
        }

        foreach ((WatchStream stream, List<WatchResponse> responses) in streams)
        {
            Assert.Contains(false, Enumerable.Range(0, 5000).Select(_ => Pump(stream)));
            IEnumerable<(long, long, int)> seen = responses.OrderBy(static response => response.WatchId).SelectMany(static response =>
                response.Events.CountBy(static told => told.Kv.ModRevision).Select(revision => (response.WatchId, revision.Key, revision.Value)));
            Assert.Equal(expected.Order(), seen);
        }

        _data.Put("a", "");
        streams.Keys.ToList().ForEach(static stream => stream.Dispose());
        Assert.Equal(0, _hub.Memory.Bytes);
    }

    private WatchStream Watch(params string[] prefixes)
    {
        WatchStream stream = _hub.OpenStream(static () => { }, int.MaxValue);
        Array.ForEach(prefixes, prefix => stream.Create(new WatchCreateRequest { Key = B(prefix), RangeEnd = B(prefix + "~") }));
        WatchedStore.Drain(stream);
        return stream;
    }
}

using System.Buffers;
using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Store.Backups;
using Veche.Store.Mvcc;
using Veche.Store.Watching;

namespace Veche.Store.Tests.Cost;

/// <summary>Watches and lists of the past give what was seen at the time, with few seeks.</summary>
public sealed class PastReadTests : IEventSink, IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-past-").FullName;
    private readonly List<Event> _history = [];
    private readonly Random _random = new(1);
    private readonly CountingHome _home;
    private readonly StoreHarness _store;

    public PastReadTests()
    {
        _home = new CountingHome(_directory);
        _store = new StoreHarness(KeyValueStore.Open(_home, new StoreOptions { ValueCacheBytes = 64 << 20 }));
        _store.Store.EventSink = this;
    }

    public void Dispose()
    {
        _store.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    void IEventSink.Publish(long revision, IReadOnlyList<StoredEvent> events) =>
        _history.AddRange(events.Select(static one => one.ToEvent(withPrevious: true)));

    void IEventSink.Reset() => Assert.Fail("nothing was restored");

    [Theory]
    [InlineData(3000, 2, 100, 1000, 0)]
    [InlineData(1000, 4, 1, 100, 25)]
    [InlineData(40, 150, 1, 2000, 0)]
    [InlineData(40, 150, 20, 10, 25)]
    [InlineData(500, 2, 50, 10_000, 25)]
    public void A_watch_with_previous_values_seeks_once_in_twenty_events(int keys, int versions, int keysPerRevision, int valueBytes, int deletedPercent)
    {
        Write(keys, versions, keysPerRevision, valueBytes, deletedPercent);
        long start = _history[_history.Count / 2].Kv.ModRevision;
        Event[] expected = [.. _history.Where(one => one.Kv.ModRevision >= start)];
        List<Event> seen = [];
        Counts cost = _home.Measure(() => seen = Watch([start], eventsPerPump: 1000)[0]);

        Sequences.AssertEqual(expected, [.. seen]);
        Assert.InRange(_home.Seeks, 1, expected.Length / 20);
        Assert.InRange(cost.Records, expected.Length, 12 * expected.Length);
    }

    [Fact]
    public void Many_watches_that_are_far_apart_do_not_read_ahead_in_vain()
    {
        Write(keys: 100, versions: 120, keysPerRevision: 1, valueBytes: 10, deletedPercent: 10);
        var ahead = new RecentPredecessors();
        using var view = _home.OpenView();
        int read = 0;
        for (long revision = 3000; revision > 2000; revision -= 10)
        {
            read += ahead.Read(view, KeyRange.All, new Revision(revision, 0))?.Count ?? 0;
            ahead.CountUsed(10);
        }

        Assert.InRange(read, 1, Predecessors.MaxChanges + 2000);
        long[] starts = [.. Enumerable.Range(1, 12).Select(i => _store.Store.CurrentRevision - (i * 150))];
        Assert.All(starts.Zip(Watch(starts, eventsPerPump: 7)), one => Assert.Equal(_history.Where(told => told.Kv.ModRevision >= one.First), one.Second));
    }

    [Theory]
    [InlineData(100)]
    [InlineData(9000)]
    public void Repeated_lists_stop_seeking_and_stay_right_through_writes_and_compactions(int valueBytes)
    {
        for (int round = 0; round < 3; round++)
        {
            long first = _store.Store.CurrentRevision;
            Write(keys: 40, versions: 40, keysPerRevision: 10, valueBytes, deletedPercent: 10);
            _store.Do(new Command { Compact = new() { Revision = first } });
            _store.Store.ReclaimSlice(int.MaxValue);
            for (int list = 0; list < 30; list++)
            {
                long current = _store.Store.CurrentRevision;
                var request = new RangeRequest { Key = B("k"), RangeEnd = B("l"), Revision = list == 0 ? first : _random.NextInt64(first, current) };
                _home.Seeks = 0;
                Assert.Equal(RangeModel.Answer(request, _history, current), _store.Store.Range(request));
            }

            Assert.InRange(_home.Seeks, 0, 5);
        }
    }

    [Theory]
    [InlineData(100)]
    [InlineData(3000)]
    public void A_list_reads_its_replaced_versions_once_in_the_order_of_the_history(int valueBytes)
    {
        const int Keys = 1000;
        Write(Keys, versions: 2, keysPerRevision: 100, valueBytes, deletedPercent: 0);
        var request = new RangeRequest { Key = B("k"), RangeEnd = B("l"), Revision = _history[Keys - 1].Kv.ModRevision };
        using RangeMessage message = _store.Store.OpenRangeMessage(request);
        var sent = new ArrayBufferWriter<byte>();
        Counts cost = _home.Measure(() =>
        {
            message.Measure();
            Assert.False(message.WriteNext(sent, int.MaxValue));
        });

        Assert.Equal(RangeModel.Answer(request, _history, _store.Store.CurrentRevision), RangeResponse.Parser.ParseFrom(sent.WrittenSpan));

        // It looks at the later history once, and finds it too long.
        Assert.InRange(_home.Seeks, 1, 4);
        Assert.InRange(cost.Records, Keys, (3 * Keys) + 100);
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(1, 90)]
    [InlineData(20, 20)]
    public void A_list_at_a_recent_revision_reads_no_old_versions_while_the_history_moves(int revisionsBack, int deletedPercent)
    {
        const int Keys = 300;
        Write(Keys, versions: 50, keysPerRevision: 100, valueBytes: 10, deletedPercent);
        for (int list = 0; list < 5; list++)
        {
            Write(keys: 25, versions: 1, keysPerRevision: 1, valueBytes: 10, deletedPercent / 4);
            long current = _store.Store.CurrentRevision;
            var request = new RangeRequest { Key = B("k"), RangeEnd = B("l"), Revision = current - revisionsBack };
            Counts cost = _home.Measure(() => Assert.Equal(RangeModel.Answer(request, _history, current), _store.Store.Range(request)));
            Assert.InRange(_home.Seeks, 1, 8 + (3 * revisionsBack));
            Assert.InRange(cost.Records, 1, (2 * Keys) + (50 * revisionsBack));
        }
    }

    [Theory]
    [InlineData("b", "d", 5, true)]
    [InlineData("c", "", 9, true)]
    [InlineData("b", "d", 4, false)]
    [InlineData("b", "d", 10, false)]
    [InlineData("a", "d", 5, false)]
    [InlineData("b", "d0", 5, false)]
    [InlineData("b", "\0", 5, false)]
    public void A_table_answers_only_for_its_keys_and_revisions(string key, string end, long revision, bool covers) =>
        Assert.Equal(covers, new VersionTable(new KeyRange(B("b"), B("d")), 5, 9).Covers(new KeyRange(B(key), B(end)), revision));

    [Theory]
    [InlineData(1400)]
    [InlineData(2100)]
    [InlineData(3000)]
    [InlineData(4200)]
    public void A_backup_wastes_little_of_its_pages(int valueBytes)
    {
        Write(keys: 1000, versions: 1, keysPerRevision: 100, valueBytes, deletedPercent: 0);
        using StoreBackup backup = _store.Store.OpenBackup("3.5.0");
        Assert.InRange(backup.SizeBytes, 1000 * valueBytes, 1150 * valueBytes);
    }

    private void Write(int keys, int versions, int keysPerRevision, int valueBytes, int deletedPercent)
    {
        RequestOp Change(int key) => _random.Next(100) < deletedPercent
            ? new() { RequestDeleteRange = new() { Key = B($"k{key}") } }
            : new() { RequestPut = new() { Key = B($"k{key}"), Value = B($"{_random.Next()}".PadRight(valueBytes)) } };
        for (int version = 0; version < versions; version++)
        {
            IEnumerable<RequestOp> changes = Enumerable.Range(0, keys).OrderBy(_ => _random.Next()).Select(Change);
            _store.DoAll([.. changes.Chunk(keysPerRevision).Select(static some => new Command { Txn = new() { Success = { some } } })]);
            if (version == versions / 3)
            {
                _store.Store.Flush();
            }
        }

        _home.Seeks = 0;
    }

    private List<Event>[] Watch(long[] starts, int eventsPerPump)
    {
        using WatchStream stream = new WatchHub(_store.Store).OpenStream(static () => { }, int.MaxValue);
        stream.HistoryEventsPerPump = eventsPerPump;
        foreach (long start in starts)
        {
            stream.Create(new WatchCreateRequest { Key = B("k"), RangeEnd = B("l"), StartRevision = start, PrevKv = true, WatchId = start });
        }

        stream.Buffers = new PageBuffers();
        List<WatchResponse> responses = [];
        for (bool more = true; more; stream.Buffers.Release())
        {
            List<WatchResponse> pumped = [];
            more = stream.Pump(pumped);
            responses.AddRange(pumped.Select(static one => WatchResponse.Parser.ParseFrom(one.ToByteArray())));
        }

        return [.. starts.Select(start => responses.Where(one => one.WatchId == start).SelectMany(static one => one.Events).ToList())];
    }
}

using System.Buffers;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Store.Engine;
using Veche.Store.Engine.Rocks;
using Veche.Store.Mvcc;
using Veche.Store.Watching;
using static Veche.Store.Tests.Cost.RangeModel;
using static Veche.Store.Tests.StoreHarness;

namespace Veche.Store.Tests.Cost;

/// <summary>
/// Counted spans, large batches and searches of the index change no answer, event or hash. One store has such low thresholds that it uses them all the time.
/// The other applies one command at a time, and never does.
/// </summary>
public sealed class ShortcutTests : IEventSink, IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-shortcuts-").FullName;
    private readonly List<Event> _history = [];

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    void IEventSink.Publish(long revision, IReadOnlyList<StoredEvent> events) => _history.AddRange(events.Select(static told => told.ToEvent(withPrevious: true)));

    void IEventSink.Reset() => Assert.Fail("nothing was restored");

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 1000)]
    [InlineData(3, 5000, Traits = ["Category", "Slow"])]
    [InlineData(4, 20_000, Traits = ["Category", "Slow"])]
    public void Generated_requests_get_the_answers_of_a_plain_model(int seed, long maxHeldBytes)
    {
        var random = new Random(seed);
        using StoreHarness plain = InMemory();
        plain.Store.EventSink = this;
        using var actual = new StoreHarness(KeyValueStore.Open(new StoreOptions { DataDirectory = _directory }));
        KeyValueStore store = actual.Store;
        store.MaxHeldBytes = maxHeldBytes;
        store.Caches.Keys.KeysPerSpan = 4;
        store.Caches.Keys.MinDeletedKeys = 2;
        store.Caches.Keys.MaxBytes = 3000;
        store.Caches.Versions.MaxBytes = 50_000;
        store.Caches.Versions.MinCost = 1;
        var hub = new WatchHub(store);
        store.EventSink = hub;
        List<Watch> watches = [];
        for (int round = 0; round < 200; round++)
        {
            // A reader that is overtaken by writes must not teach others what it has seen.
            long before = store.CurrentRevision;
            RangeRequest late = Request(random, 1, before);
            using TransactionMessage overtaken = store.OpenTransactionMessage(new TxnRequest { Success = { new RequestOp { RequestRange = late } } });
            Command[] commands = [.. Enumerable.Range(0, random.Next(1, 8)).Select(_ => MakeCommand(random, before))];
            foreach ((Command command, object answer) in commands.Zip(actual.DoAll(commands)))
            {
                Assert.Equal(plain.Do(command), answer);
                if (answer is TxnResponse response)
                {
                    Assert.Equal(Answer(command.Txn.Success[^1].RequestRange, _history, response.Header.Revision), response.Responses[^1].ResponseRange);
                }
            }

            Assert.Equal(Answer(late, _history, before), Read(overtaken).Responses[0].ResponseRange);
            for (int i = 0; i < 6; i++)
            {
                RangeRequest request = Request(random, 1, store.CurrentRevision);
                Assert.Equal(Answer(request, _history, store.CurrentRevision), store.Range(request));
            }

            if (round % 5 == 0)
            {
                watches.Add(new Watch(hub, random, store.CurrentRevision));
            }

            if (round % 40 == 10)
            {
                store.Flush();
            }

            watches.ForEach(static watch => watch.Pump());
        }

        Assert.Equal(MetaOf(plain), MetaOf(actual));
        watches.ForEach(watch => watch.AssertHasAll(_history));
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 40)]
    [InlineData(3, 1500)]
    public void Many_small_compactions_leave_what_one_large_one_leaves(int seed, int versionsPerSlice)
    {
        var random = new Random(seed);
        using StoreHarness once = InMemory();
        using var often = new StoreHarness(KeyValueStore.Open(new StoreOptions { DataDirectory = _directory }));
        void DoAtBoth(params Command[] commands) => Assert.Equal(once.DoAll(commands), often.DoAll(commands));
        DoAtBoth([.. Enumerable.Range(0, 4000).Select(static i => PutOf($"z{i}", "v"))]);
        int overFewKeys = 0;
        for (int round = 0; round < 100; round++)
        {
            Command Change(string key) => random.Next(3) == 0 ? new() { DeleteRange = new() { Key = B(key), RangeEnd = B($"{key[0]}z") } } : PutOf(key, "v");
            DoAtBoth([.. Enumerable.Range(0, random.Next(1, 12)).Select(_ => Change(Key(random)))]);
            DoAtBoth(new Command { Compact = new() { Revision = once.Store.CurrentRevision - random.Next(3) } });

            // Now and then a pass is overtaken by the next compaction.
            while (often.Store.ReclaimSlice(versionsPerSlice) && round % 7 != 3)
            {
            }

            overFewKeys += often.Store.IsCollectionDue ? 0 : 1;
        }

        once.Store.ReclaimSlice(int.MaxValue);
        Assert.InRange(overFewKeys, 50, 99);
        Assert.Equal(MetaOf(once), MetaOf(often));
        using Store.Backups.StoreBackup expected = once.Store.OpenBackup("3.5.0"), actual = often.Store.OpenBackup("3.5.0");
        Assert.Equal(expected.Hash(), actual.Hash());
    }

    [Fact]
    public void The_newest_key_of_a_lease_follows_every_change()
    {
        var random = new Random(1);
        using StoreHarness store = InMemory();
        long[] leases = [1, 2, 1022];
        store.DoAll([.. leases.Select(static id => new Command { LeaseGrant = new() { ID = id, TTL = 10 } })]);
        for (int i = 0; i < 1000; i++)
        {
            store.Do(random.Next(4) == 0 ? new Command { DeleteRange = new() { Key = B(Key(random)) } } : PutOf(Key(random), "v", leases[random.Next(3)]));
            long lease = leases[random.Next(3)];
            Assert.Equal(store.Range("\0", "\0").Kvs.Where(kv => kv.Lease == lease).Max(static kv => (long?)kv.CreateRevision), store.Store.NewestKeyOf(lease));
        }
    }

    [Fact]
    public void An_iterator_that_is_used_again_follows_its_new_bounds_over_files_of_all_levels()
    {
        var random = new Random(1);
        SortedSet<int> kept = [];
        using var engine = new RocksEngine(_directory);
        static byte[] KeyOf(int number) => [(byte)(1 + (number / 200)), (byte)(number % 200)];
        for (int file = 0; file < 12; file++)
        {
            foreach (int number in Enumerable.Range(random.Next(800), 200).Where(_ => random.Next(2) == 0))
            {
                kept.Add(number);
                engine.Batch.Put(KeyOf(number), new byte[1000]);
            }

            engine.Commit();
            engine.Flush();
            if (file == 5)
            {
                engine.Defragment();
            }
        }

        using IEngineView view = engine.OpenView();
        for (int i = 0; i < 2000; i++)
        {
            int first = random.Next(1000);
            int last = first + random.Next(40);
            byte[][] expected = [.. kept.GetViewBetween(first, last).Select(KeyOf)];
            using IEngineIterator iterator = view.OpenIterator(KeyOf(first), KeyOf(last + 1));
            if (random.Next(3) == 0)
            {
                iterator.SeekForPrevious(KeyOf(last));
                Assert.Equal(expected.LastOrDefault(), iterator.IsValid ? iterator.Key.ToArray() : null);
                continue;
            }

            List<byte[]> found = [];
            for (iterator.Seek(KeyOf(first)); iterator.IsValid; iterator.Next())
            {
                found.Add(iterator.Key.ToArray());
            }

            Assert.Equal(expected, found);
        }
    }

    private static StoreMeta MetaOf(StoreHarness store) => StoreMeta.Decode(store.Store.Engine.Get([KeyLayout.Meta]));

    private static TxnResponse Read(TransactionMessage message)
    {
        var bytes = new ArrayBufferWriter<byte>();
        message.Measure();
        while (message.WriteNext(bytes, 1000))
        {
        }

        return TxnResponse.Parser.ParseFrom(bytes.WrittenSpan);
    }

    internal static Command MakeCommand(Random random, long revision) => random.Next(12) switch
    {
        0 => new Command { LeaseRevoke = new LeaseRevokeRequest { ID = random.Next(1, 3) } },
        < 4 => new Command { LeaseGrant = new LeaseGrantRequest { ID = random.Next(1, 3), TTL = 10 } },
        _ => new Command
        {
            Txn = new TxnRequest
            {
                Success =
                {
                    Enumerable.Range(0, random.Next(8)).Select(_ => MakeOperation(random, revision)),
                    new RequestOp { RequestRange = Request(random, 1, revision) },
                },
            },
        },
    };

    private static RequestOp MakeOperation(Random random, long revision) => random.Next(16) switch
    {
        0 => new() { RequestDeleteRange = new() { Key = B(Key(random)), RangeEnd = B(End(random)), PrevKv = random.Next(2) == 0 } },
        1 => new() { RequestRange = Request(random, 1, revision) },
        2 => new() { RequestPut = new() { Key = B("A"), IgnoreValue = true, PrevKv = true } },
        3 => new() { RequestPut = PutOf("A", $"{random.Next()}").Put },
        _ => new() { RequestPut = PutOf(Key(random), new string('v', random.Next(1500)), random.Next(2) * random.Next(3), random.Next(2) == 0).Put },
    };

    private sealed class Watch
    {
        private readonly WatchStream _stream;
        private readonly WatchCreateRequest _request;
        private readonly List<WatchResponse> _responses = [];

        public Watch(WatchHub hub, Random random, long revision)
        {
            char prefix = (char)('a' + random.Next(3));
            _request = new WatchCreateRequest
            {
                Key = B($"{prefix}\0"),
                RangeEnd = B(random.GetItems(["", "\0", $"{prefix}z"], 1)[0]),
                StartRevision = random.NextInt64(1, revision + 2),
                PrevKv = random.Next(2) == 0,
            };
            _stream = hub.OpenStream(static () => { }, int.MaxValue);
            _stream.MaxQueuedEvents = random.Next(1, 20);
            _stream.HistoryEventsPerPump = random.Next(1, 200);
            _stream.Create(_request);
        }

        public bool Pump() => _stream.Pump(_responses);

        public void AssertHasAll(List<Event> history)
        {
            while (Pump())
            {
            }

            IEnumerable<Event> expected = history
                .Where(told => told.Kv.ModRevision >= _request.StartRevision)
                .Where(told => Contains(_request.Key.ToStringUtf8(), _request.RangeEnd.ToStringUtf8(), told.Kv.Key.ToStringUtf8()));
            Sequences.AssertEqual([.. expected.Select(Comparable)], [.. _responses.SelectMany(static response => response.Events).Select(Comparable)]);
            Assert.Distinct(_responses.SelectMany(static response => response.Events.Select(static told => told.Kv.ModRevision).Distinct()));
        }

        /// <summary>The history tells nothing previous of a key that one revision deletes and creates.</summary>
        private Event Comparable(Event told) => _request.PrevKv && told.Kv.CreateRevision != told.Kv.ModRevision ? told : new Event(told) { PrevKv = null };
    }
}

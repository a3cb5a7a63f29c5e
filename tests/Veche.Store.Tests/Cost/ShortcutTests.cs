using System.Buffers;
using Veche.Api;
using Veche.Api.Commands;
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
    [InlineData(3, 5000)]
    [InlineData(4, 20_000)]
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

using System.Buffers;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Raft;
using Veche.Replica;
using Veche.Store.Engine.Rocks;
using Veche.Store.Mvcc;
using Veche.Store.Sessions;
using Veche.Store.Watching;
using static Veche.Store.Tests.Cost.GrownStore;
using static Veche.Store.Tests.StoreHarness;

namespace Veche.Store.Tests.Cost;

/// <summary>Small requests that read or change much.</summary>
public sealed class LargeEntryTests : IDisposable
{
    private const int MaxAnswerBytes = 100_000;

    private readonly string _directory = Directory.CreateTempSubdirectory("veche-large-").FullName;
    private readonly StoreHarness _store = new(KeyValueStore.Open(new StoreOptions { MaxAnswerBytes = MaxAnswerBytes }));

    public void Dispose()
    {
        _store.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Theory]
    [InlineData(1, 1, 30_000)]
    [InlineData(1, 1500, 0)]
    [InlineData(1, 1, 40_000)]
    [InlineData(127, 10, 10_000)]
    public void A_session_keeps_the_same_outcome_whether_or_not_the_member_makes_the_answer(int ranges, int keys, int valueBytes)
    {
        using StoreHarness asked = InMemory();
        foreach (StoreHarness member in (StoreHarness[])[asked, _store])
        {
            Fill(member, keys, valueBytes);
            member.Do(new Command { Session = new SessionCommand { Open = new() { Id = 7 } } });
        }

        var command = new Command(PutAndRead(ranges)) { SessionId = 7, SessionSequence = 1 };
        var answer = (TxnResponse)asked.Do(command);
        var batch = new ApplyBatch();
        batch.Add(new Committed(asked.Store.Applied, EntryKind.Command, Google.Protobuf.MessageExtensions.ToByteArray(command), WantsResult: false));
        Assert.InRange(Allocated(() => _store.Store.Apply(batch)), 0, 1 << 20);
        Assert.Equal(asked.Store.Engine.Get([KeyLayout.Meta]), _store.Store.Engine.Get([KeyLayout.Meta]));
        Assert.Equal(answer.CalculateSize() <= SessionLimits.MaxAnswerBytes ? answer : SessionErrors.AnswerNotKept(answer.Header.Revision), asked.Do(command));
        Assert.Equal(0, _store.Store.EstimateAnswerBytes(command));
    }

    [Fact]
    public void A_large_answer_is_foreseen()
    {
        Fill(_store, 20, 4000);
        Assert.InRange(_store.Store.EstimateAnswerBytes(PutAndRead(1))!.Value, 80_000, MaxAnswerBytes);
        Assert.Equal(StoreErrorCode.ResourceExhausted, Assert.Throws<StoreException>(() => _store.Store.EstimateAnswerBytes(PutAndRead(2))).Error.Code);
    }

    [Fact]
    public void A_sorted_answer_that_fits_is_given_whatever_was_passed_on_the_way()
    {
        Fill(_store, 5, 2 * MaxAnswerBytes);
        _store.Put("k/z", "last");
        RangeRequest newest = Prefix("k/", static request => request.SortOrder = RangeRequest.Types.SortOrder.Descend);
        Assert.Equal(B("last"), Assert.Single(_store.Store.Range(new RangeRequest(newest) { Limit = 1 }).Kvs).Value);
        Assert.Throws<StoreException>(() => _store.Store.Range(new RangeRequest(newest) { Limit = 2 }));
    }

    [Fact]
    public void Keys_are_sorted_by_values_that_do_not_fit_in_memory()
    {
        int[] order = [.. Enumerable.Range(10, 24)];
        new Random(1).Shuffle(order);
        _store.DoAll([.. order.Select(static (rank, i) => PutOf($"k/{i}", new string('v', 500_000) + rank))]);
        RangeResponse sorted = _store.Store.Range(new RangeRequest(Prefix("k/")) { KeysOnly = true, SortTarget = RangeRequest.Types.SortTarget.Value });
        Assert.Equal(order.Order(), sorted.Kvs.Select(kv => order[kv.ModRevision - 2]));
    }

    [Fact]
    public void A_deletion_reads_only_the_previous_values_that_are_watched()
    {
        Fill(_store, 50, 100_000);
        using WatchStream stream = Watch(new WatchCreateRequest { Key = B("k/0007"), PrevKv = true });
        Assert.InRange(Allocated(() => _store.Delete("k/", "k0")), 0, 1 << 20);
        Assert.Equal(100_000, Assert.Single(Drain(stream, takesMessages: false)[^1].Events).PrevKv.Value.Length);
    }

    [Theory]
    [InlineData(3000, 300, true)]
    [InlineData(3000, 300, false)]
    [InlineData(100, 100_000, true)]
    [InlineData(100, 100_000, false)]
    public void A_large_revision_arrives_whole_with_nothing_between_its_parts(int keys, int valueBytes, bool wantsFragments)
    {
        Fill(_store, keys, valueBytes);
        _store.Store.MaxHeldBytes = 100_000;
        using WatchStream stream = Watch(new WatchCreateRequest { Key = B("k/"), RangeEnd = B("k0"), PrevKv = true, Fragment = wantsFragments });
        stream.Create(new WatchCreateRequest { Key = B("other") });
        _store.Delete("k/", "k0");
        _store.Put("other", "x");
        _store.Put("k/next", "x");

        // Only the event of the watch that has missed nothing.
        Assert.Equal(1, stream.QueuedCount);

        List<WatchResponse> responses = Drain(stream, takesMessages: true)[2..];
        int first = responses.FindIndex(static response => response.WatchId == 0);
        List<WatchResponse> parts = responses[first..(responses.FindIndex(first, static response => !response.Fragment) + 1)];
        Assert.Equal(wantsFragments, parts.Count > 1);
        Assert.Equal(Enumerable.Range(2, keys), parts.SelectMany(static part => part.Events).Select(static told => (int)told.PrevKv.ModRevision));
        Assert.Equal(["other", "k/next"], responses.Except(parts).Select(static response => Assert.Single(response.Events).Kv.Key.ToStringUtf8()));
    }

    [Fact]
    public void A_watch_that_cannot_get_a_large_revision_gets_all_before_it_and_is_cancelled()
    {
        Fill(_store, 1000, 1);
        long revision = _store.Delete("k/", "k0").Header.Revision;
        using WatchStream stream = Watch(new WatchCreateRequest { Key = B("k/"), RangeEnd = B("k0"), StartRevision = revision - 3 });
        List<WatchResponse> responses = Drain(stream, takesMessages: false);
        Assert.Equal([0, 3, 0], responses.Select(static response => response.Events.Count));
        Assert.Equal((true, revision + 1), (responses[^1].Canceled, responses[^1].CompactRevision));
    }

    [Fact]
    public void A_large_batch_waits_in_files_and_survives_a_crash_whole_or_not_at_all()
    {
        const int Keys = 500;
        string path = Directory.CreateDirectory(Path.Combine(_directory, "store")).FullName;
        byte[] value = new byte[100_000];
        using (var engine = new RocksEngine(path))
        {
            long allocated = Allocated(() =>
            {
                for (int i = 0; i < Keys; i++)
                {
                    BitConverter.TryWriteBytes(value, i);
                    engine.Batch.Put(B($"c{i}").Span, value);
                    engine.Batch.Delete(B($"c{i - 300}").Span);
                }
            });
            Assert.InRange(allocated, 0, 24 << 20);
            engine.Flush();
            Assert.Empty(Directory.GetFiles(path, "*.sst"));
            engine.Commit();
            AssertHasBatch(engine);
            engine.Flush();
        }

        using var reopened = new RocksEngine(path);
        AssertHasBatch(reopened);
        Assert.Empty(Directory.GetFiles(path, "spilled-*"));

        static void AssertHasBatch(RocksEngine engine) => Assert.Equal(
            Enumerable.Range(Keys - 300, 300),
            Enumerable.Range(0, Keys).Select(i => engine.Get(B($"c{i}").Span)).OfType<byte[]>().Select(static found => BitConverter.ToInt32(found)));
    }

    [Fact]
    public void A_large_batch_that_can_write_no_file_waits_when_its_memory_is_used_up()
    {
        const int Keys = 500;
        string missing = Path.Combine(_directory, "missing");
        var rooms = new SpareRooms();
        List<int> waitedAt = [];
        int written = 0;
        void Wait(int failures)
        {
            waitedAt.Add(written);
            if (failures == 2)
            {
                Directory.CreateDirectory(missing);
            }
        }

        var batch = new RocksBatch(rooms, missing) { SpillLimits = new(MaxMemoryBytes: 16 << 20, Wait) };
        byte[] value = new byte[100_000];
        for (; written < Keys; written++)
        {
            BitConverter.TryWriteBytes(value, written);
            batch.Put(B($"c{written}").Span, value);
        }

        Assert.Equal([340, 340], waitedAt);
        var recent = new RecentWrites(rooms);
        batch.MoveTo(recent);
        Assert.Equal(Keys, recent.Leave().Sum(static run => run.Count));
        recent.HaveLeft(areWritten: true);
    }

    [Fact]
    public void The_space_for_a_deletion_is_judged_by_the_keys_that_it_removes()
    {
        _store.Do(new Command { LeaseGrant = new() { ID = 1, TTL = 10 } });
        _store.DoAll([.. Enumerable.Range(0, 100).Select(static i => PutOf($"k/{i:D4}", "v", lease: 1))]);
        var all = new RequestOp { RequestDeleteRange = new() { Key = B("k/"), RangeEnd = B("k0") } };
        Command[] deletions =
        [
            new() { DeleteRange = all.RequestDeleteRange },
            new() { LeaseRevoke = new() { ID = 1 } },
            new() { Txn = new() { Success = { new RequestOp { RequestTxn = new() { Success = { all } } } } } },
        ];
        Assert.All(deletions, deletion => Assert.True(_store.Store.DeletesMoreThan(15_000, deletion)));
        Assert.All(deletions, deletion => Assert.False(_store.Store.DeletesMoreThan(16_000, deletion)));
        Assert.False(_store.Store.DeletesMoreThan(0, new Command { Txn = new() { Failure = { all } } }));
    }

    private static void Fill(StoreHarness store, int keys, int valueBytes) =>
        store.DoAll([.. Enumerable.Range(0, keys).Select(i => PutOf($"k/{i:D4}", new string('v', valueBytes)))]);

    private static Command PutAndRead(int ranges) => new()
    {
        Txn = new TxnRequest
        {
            Success = { Enumerable.Repeat(new RequestOp { RequestRange = Prefix("k/") }, ranges), new RequestOp { RequestPut = PutOf("written", "x").Put } },
        },
    };

    private static long Allocated(Action action)
    {
        long before = GC.GetAllocatedBytesForCurrentThread();
        action();
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }

    private static List<WatchResponse> Drain(WatchStream stream, bool takesMessages)
    {
        List<WatchResponse> responses = [];
        for (bool more = true; more;)
        {
            more = stream.Pump(responses, takesMessages, out RevisionMessage? large);
            if (large is not null)
            {
                var bytes = new ArrayBufferWriter<byte>();
                long length = large.Measure();
                while (large.WriteNext(bytes, 1000))
                {
                }

                large.Dispose();
                Assert.Equal(length, bytes.WrittenCount);
                responses.Add(WatchResponse.Parser.ParseFrom(bytes.WrittenSpan));
            }
        }

        return responses;
    }

    private WatchStream Watch(WatchCreateRequest request)
    {
        var hub = new WatchHub(_store.Store);
        _store.Store.EventSink = hub;
        WatchStream stream = hub.OpenStream(static () => { }, 20_000);
        stream.Create(request);
        return stream;
    }
}

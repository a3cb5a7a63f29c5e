using System.Buffers;
using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Replica;
using Veche.Store.Backups;
using Veche.Store.Watching;
using static Veche.Store.Tests.StoreHarness;

namespace Veche.Store.Tests.Formats;

/// <summary>No client and no other member can tell which format a store has.</summary>
public sealed class SameStateTests : IDisposable
{
    /// <summary>About half of the random values are longer.</summary>
    private const int LargeValueBytes = 10;

    private readonly string _directory = Directory.CreateTempSubdirectory("veche-formats-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Both_formats_give_the_same_answers_events_hashes_images_and_backups(int seed)
    {
        var random = new Random(seed);
        (ObservedHome inline, ObservedHome referring) = (new(), new());
        int references = 0;
        int round = 0;
        foreach (Command[] commands in RandomCommands.Make(random, 1200).Chunk(12))
        {
            using StoreHarness expected = inline.Open(int.MaxValue);
            using StoreHarness actual = referring.Open(round++ % 25 < 3 ? int.MaxValue : LargeValueBytes);
            int batch = random.Next(1, 8);
            Sequences.AssertEqual(Apply(expected, commands, batch), Apply(actual, commands, batch));
            Sequences.AssertEqual(Observe(expected.Store), Observe(actual.Store));
            references += referring.References;
        }

        Assert.Equal(0, inline.References);
        Assert.InRange(references, 100, int.MaxValue);
    }

    [Fact]
    public void An_installed_image_refers_to_the_right_change_of_a_transaction()
    {
        using StoreHarness source = WithLargeValuesOfOneTransaction();
        using (var target = new StoreHarness(KeyValueStore.Open(new StoreOptions { DataDirectory = _directory })))
        {
            target.Store.Restore(new MemoryStream(ImageOf(source.Store)), source.Store.Applied);
        }

        using KeyValueStore reopened = KeyValueStore.Open(new StoreOptions { DataDirectory = _directory });
        Assert.Equal(2, reopened.Format);
        Sequences.AssertEqual(Observe(source.Store), Observe(reopened));
    }

    [Fact]
    public void A_restored_backup_stores_large_values_once()
    {
        using StoreHarness source = WithLargeValuesOfOneTransaction();
        var options = new StoreOptions { DataDirectory = _directory };
        KeyValueStore.Import(options, BackupFile.Open(BackupTests.Save(source.Store), checkHash: true), source.Store.Applied);
        using var copy = new StoreHarness(KeyValueStore.Open(options));
        Assert.Equal((2, source.Store.DataBytes), (copy.Store.Format, copy.Store.DataBytes));
        Assert.Equal(source.Range("\0", "\0"), copy.Range("\0", "\0"));
    }

    private static StoreHarness WithLargeValuesOfOneTransaction()
    {
        StoreHarness store = InMemory();
        store.Put("b", new string('0', 3000));
        store.Txn(new TxnRequest { Success = { "cab".Select(static key => new RequestOp { RequestPut = PutOf($"{key}", new string(key, 3000)).Put }) } });
        return store;
    }

    /// <summary>Everything that applying the commands tells clients, watchers and other members.</summary>
    private static List<object?> Apply(StoreHarness store, Command[] commands, int batch)
    {
        List<object?> told = [];
        store.Store.EventSink = new Sink(told);
        store.Store.StateChecked = check =>
        {
            using (check)
            {
                told.Add(check.Compute(1, 1));
            }
        };
        var check = new Command { StateHash = new StateHash { Check = new StateHash.Types.Check { MaxBytes = 300 } } };
        foreach (Command[] together in commands.Append(check).Chunk(batch))
        {
            told.AddRange(store.DoAll(together));
            store.Store.ReclaimSlice(int.MaxValue);
        }

        return told;
    }

    private static List<object> Observe(KeyValueStore store)
    {
        List<object> seen = [ByteString.CopyFrom(ImageOf(store)), ByteString.CopyFrom(BackupTests.Save(store).ToArray()), store.HashHistory(0, out _, out _)];
        foreach (long revision in (long[])[0, Math.Max(store.CompactRevision, store.CurrentRevision - 4)])
        {
            foreach (bool keysOnly in (bool[])[false, true])
            {
                var all = new RangeRequest { Key = B("\0"), RangeEnd = B("\0"), Revision = revision, KeysOnly = keysOnly };
                RangeResponse whole = store.Range(all);
                Assert.Equal(whole, InPieces(store, all));
                using RangeScan scan = store.OpenRange(all);
                Assert.Equal(whole, scan.Next(int.MaxValue));
                Assert.All(whole.Kvs, kv => Assert.Equal([kv], store.Range(new RangeRequest { Key = kv.Key, Revision = revision, KeysOnly = keysOnly }).Kvs));
                seen.Add(whole);
                seen.Add(store.Range(new RangeRequest(all) { SortTarget = RangeRequest.Types.SortTarget.Value }));
            }
        }

        return seen;
    }

    private static RangeResponse InPieces(KeyValueStore store, RangeRequest request)
    {
        using RangeMessage message = store.OpenRangeMessage(request);
        message.MaxBeginningBytes = 60;
        message.Measure();
        var bytes = new ArrayBufferWriter<byte>();
        while (message.WriteNext(bytes, maxBytes: 40))
        {
            // To the end.
        }

        return RangeResponse.Parser.ParseFrom(bytes.WrittenSpan);
    }

    private static byte[] ImageOf(KeyValueStore store)
    {
        using IStateImage image = store.Capture();
        using var bytes = new MemoryStream();
        image.WriteTo(bytes);
        return bytes.ToArray();
    }

    private sealed class Sink(List<object?> told) : IEventSink
    {
        public void Publish(long revision, IReadOnlyList<StoredEvent> events) => told.AddRange(events.Select(static one => one.ToEvent(withPrevious: true)));

        public void Reset() => Assert.Fail("no image was installed");
    }
}

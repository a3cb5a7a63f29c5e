using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Raft;
using Veche.Replica;
using Veche.Store.Engine.Rocks;
using Veche.Store.Tests.Engine;

namespace Veche.Store.Tests;

/// <summary>What the store keeps in memory before its files.</summary>
public sealed class UnflushedTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-store-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void Grows_with_what_is_applied_and_goes_with_a_flush()
    {
        using KeyValueStore store = KeyValueStore.Open(new StoreOptions { DataDirectory = Path.Combine(_directory, "store") });
        long empty = store.UnflushedBytes;
        var batch = new ApplyBatch();
        byte[] put = new Command { Put = new PutRequest { Key = ByteString.CopyFromUtf8("k"), Value = ByteString.CopyFrom(new byte[4096]) } }.ToByteArray();
        for (int i = 1; i <= 1024; i++)
        {
            batch.Add(new Committed(new LogPosition(i, 1), EntryKind.Command, put, WantsResult: false));
        }

        store.Apply(batch);
        Assert.InRange(store.UnflushedBytes - empty, 4 << 20, 16 << 20);

        store.Flush();
        Assert.InRange(store.UnflushedBytes, 0, 1 << 20);
        Assert.Equal(1024, store.DurableIndex);
    }

    /// <summary>The log is dropped as far as the state is durable, and what is applied again begins where the new state ends.</summary>
    [Fact]
    public void Of_a_state_that_took_its_place_a_flush_says_nothing()
    {
        using StoreHarness earlier = StoreHarness.InMemory();
        earlier.Put("a", "1");
        using var image = new MemoryStream();
        using (IStateImage captured = earlier.Store.Capture())
        {
            captured.WriteTo(image);
        }

        var home = new FailingHome();
        home.Engine.IsDurable = true;
        using var store = new StoreHarness(KeyValueStore.Open(home));
        store.Put("a", "1");
        store.Put("a", "2");
        home.Engine.Flushing = () =>
        {
            image.Position = 0;
            store.Store.Restore(image, earlier.Store.Applied);
        };
        store.Store.Flush();
        Assert.Equal((1, 0), (store.Store.AppliedIndex, store.Store.DurableIndex));
    }

    /// <summary>The flush is slow: it does not end before the reads have.</summary>
    [Fact]
    public void Reads_go_on_while_applying_or_reclaiming_waits_for_a_flush()
    {
        var home = new FailingHome();
        using var store = new StoreHarness(KeyValueStore.Open(home));
        store.Put("a", "1");
        List<string> seen = [];
        home.Engine.Flushing = () =>
        {
            var reader = new Thread(() => seen.Add($"{store.Keys("a")} {store.Keys("a", "z")}")) { IsBackground = true };
            reader.Start();
            reader.Join();
        };
        store.Put("a", "2");
        store.Compact(3);
        store.Store.Tidy();
        Assert.Equal(["a=1 a=1", "a=2 a=2", "a=2 a=2"], seen);
    }

    /// <summary>A commit that wrote files itself would fail here in the middle of a batch, and under the lock that readers take.</summary>
    [Fact]
    public void At_the_limit_a_batch_waits_for_a_flush_and_can_be_repeated_when_that_fails()
    {
        string home = Path.Combine(_directory, "store");
        using var store = new StoreHarness(KeyValueStore.Open(new StoreOptions { DataDirectory = home }));
        DirectoryInfo obstacle = Directory.CreateDirectory(Path.Combine(home, "store-1", "gathered-0"));
        while (store.Store.UnflushedBytes < RocksSizes.MostUnflushedBytes)
        {
            store.Do(new Command { Put = new PutRequest { Key = B("large"), Value = ByteString.CopyFrom(new byte[1 << 20]) } });
        }

        (long index, long revision) = (store.Store.AppliedIndex, store.Store.CurrentRevision);
        var batch = new ApplyBatch();
        batch.Add(new Committed(new LogPosition(index + 1, 1), EntryKind.Command, StoreHarness.PutOf("a", "1").ToByteArray(), WantsResult: false));
        Assert.Throws<IOException>(() => store.Store.Apply(batch));
        Assert.Throws<IOException>(store.Store.Flush);
        Assert.Equal((index, 0, string.Empty), (store.Store.AppliedIndex, store.Store.DurableIndex, store.Keys("a")));

        obstacle.Delete();
        store.Store.Apply(batch);
        Assert.InRange(store.Store.UnflushedBytes, 1, 1 << 20);
        Assert.Equal((revision + 1, "a=1"), (store.Store.CurrentRevision, store.Keys("a")));
        Assert.Equal(index, store.Range("large", "m").Kvs[0].Version);
    }

    [Fact]
    public void What_is_applied_during_a_flush_does_not_count_as_durable()
    {
        var home = new FailingHome();
        home.Engine.IsDurable = true;
        using var store = new StoreHarness(KeyValueStore.Open(home));
        store.Put("a", "1");
        home.Engine.Flushing = () =>
        {
            home.Engine.Flushing = null;
            store.Put("a", "2");
        };
        store.Store.Flush();
        Assert.Equal((2, 1), (store.Store.AppliedIndex, store.Store.DurableIndex));
    }

    [Fact]
    public void Is_nothing_in_memory()
    {
        using KeyValueStore store = KeyValueStore.Open(new StoreOptions());
        Assert.Equal(0, store.UnflushedBytes);
    }
}

using Veche.Raft;
using Veche.Replica;
using Veche.Store.Engine;
using static Veche.Store.Tests.StoreFiles;

namespace Veche.Store.Tests;

/// <summary>A snapshot takes the place of a store on disk: what is left of the old one, of a failure, and after a crash.</summary>
public sealed class InstallTests : IDisposable
{
    private static readonly LogPosition Position = new(2, 1);

    private readonly string _root = Directory.CreateTempSubdirectory("veche-install-").FullName;

    private string Home => Path.Combine(_root, "store");

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public void Each_install_frees_the_store_before_it()
    {
        using StoreHarness store = OpenOld();
        for (int next = 2; next <= 4; next++)
        {
            store.Store.Restore(new MemoryStream(Image()), Position);
            Assert.Equal([$"store-{next}"], DirectoriesIn(Home));
            Assert.Empty(DescriptorsOf(Path.Combine(Home, $"store-{next - 1}")));
        }

        Assert.Equal("a=1 b=2", store.Keys("\0", "\0"));
    }

    /// <summary>A read of one key and the next write are served from what was written last, if that is still known.</summary>
    [Fact]
    public void Nothing_of_the_old_state_shows_after_an_install()
    {
        using (StoreHarness store = OpenOld())
        {
            store.Put("a", "old");
            store.Store.Restore(new MemoryStream(Image()), Position);
            Assert.Equal((string.Empty, "a=1"), (store.Keys("old"), store.Keys("a")));
            Assert.Equal("1", store.Put("a", "3", prevKv: true).PrevKv.Value.ToStringUtf8());
        }

        using StoreHarness again = Open(Home);
        Assert.Equal("a=3 b=2", again.Keys("\0", "\0"));
    }

    [Fact]
    public void The_memory_of_the_old_store_can_be_collected()
    {
        var home = new WatchedHome(new StoreHome(Home));
        using var store = new StoreHarness(KeyValueStore.Open(home));
        store.Put("old", "x");
        store.Store.Restore(new MemoryStream(Image()), Position);
        GC.Collect();
        Assert.False(home.First!.IsAlive);
    }

    [Fact]
    public void The_old_store_stays_until_its_last_reader_has_gone()
    {
        using StoreHarness store = OpenOld();
        IStateImage first = store.Store.Capture();
        IStateImage last = store.Store.Capture();
        byte[] before = BytesOf(last);
        store.Store.Restore(new MemoryStream(Image()), Position);
        first.Dispose();

        Assert.Equal(["store-1", "store-2"], DirectoriesIn(Home));
        Assert.Equal(before, BytesOf(last));
        last.Dispose();
        Assert.Equal(["store-2"], DirectoriesIn(Home));
        Assert.Empty(DescriptorsOf(Path.Combine(Home, "store-1")));
    }

    [Fact]
    public void A_crash_right_after_an_install_leaves_the_new_state()
    {
        using StoreHarness store = OpenOld();
        using IStateImage reader = store.Store.Capture();
        store.Store.Restore(new MemoryStream(Image()), Position);
        Assert.Equal(Position.Index, store.Store.DurableIndex);

        string copy = CopyAsAfterCrash(Home, Path.Combine(_root, "copy"));
        using StoreHarness again = Open(copy);
        Assert.Equal((Position, "a=1 b=2"), (again.Store.Applied, again.Keys("\0", "\0")));
        Assert.Equal(["store-2"], DirectoriesIn(copy));
    }

    [Fact]
    public void A_crash_during_an_install_leaves_the_old_state()
    {
        using StoreHarness store = OpenOld();
        string? copy = null;
        store.Store.Restore(new ObservedStream(Image(), _ => copy ??= CopyAsAfterCrash(Home, Path.Combine(_root, "copy"))), Position);

        using StoreHarness again = Open(copy!);
        Assert.Equal("old=x", again.Keys("\0", "\0"));
        Assert.Equal(["store-1"], DirectoriesIn(copy!));
    }

    [Theory]
    [InlineData("cut short", typeof(EndOfStreamException))]
    [InlineData("changed value", typeof(InvalidDataException))]
    [InlineData("other position", typeof(InvalidDataException))]
    [InlineData("no space", typeof(StateFullException))]
    public void A_failed_install_leaves_nothing_and_can_be_repeated(string fault, Type expected)
    {
        var home = new WatchedHome(new StoreHome(Home)) { HasNoSpace = fault == "no space" };
        using var store = new StoreHarness(KeyValueStore.Open(home));
        store.Put("old", "x");
        byte[] image = fault == "cut short" ? Image()[..^9] : Image();
        if (fault == "changed value")
        {
            // The value of the key "b" as protobuf has it: field 5, one byte.
            image[image.AsSpan().IndexOf("*\u00012"u8) + 2] = (byte)'3';
        }

        Assert.Throws(expected, () => store.Store.Restore(new MemoryStream(image), fault == "other position" ? new LogPosition(3, 1) : Position));
        Assert.Equal(["store-1"], DirectoriesIn(Home));
        Assert.Empty(DescriptorsOf(Path.Combine(Home, "store-2")));
        Assert.Equal("old=x", store.Keys("\0", "\0"));

        home.HasNoSpace = false;
        store.Store.Restore(new MemoryStream(Image()), Position);
        Assert.Equal("a=1 b=2", store.Keys("\0", "\0"));
    }

    /// <summary>The rename is done and the sync of its directory fails, so a restart opens the new store.</summary>
    [Fact]
    public void An_install_that_fails_after_its_rename_keeps_both_stores()
    {
        using (var store = new StoreHarness(KeyValueStore.Open(new WatchedHome(new StoreHome(Home)) { FailsAfterRename = true })))
        {
            Assert.Throws<IOException>(() => store.Store.Restore(new MemoryStream(Image()), Position));
            Assert.Equal(["store-1", "store-2"], DirectoriesIn(Home));
        }

        using StoreHarness again = Open(Home);
        Assert.Equal("a=1 b=2", again.Keys("\0", "\0"));
    }

    [Fact]
    public void A_store_that_cannot_be_removed_is_reported_and_the_install_stands()
    {
        using var store = new StoreHarness(KeyValueStore.Open(new WatchedHome(new StoreHome(Home)) { FailsToRemove = true }));
        List<string> reasons = [];
        store.Store.RemovalFailed = reasons.Add;
        store.Store.Restore(new MemoryStream(Image()), Position);
        Assert.Equal(["it is busy"], reasons);
        Assert.Equal("a=1 b=2", store.Keys("\0", "\0"));
    }

    [Fact]
    public void A_repair_closes_the_damaged_store_and_keeps_only_the_last_one()
    {
        using (StoreHarness store = OpenOld())
        {
            for (int damaged = 1; damaged <= 2; damaged++)
            {
                store.Store.MarkDamaged();
                store.Store.Restore(new MemoryStream(Image()), Position);
                Assert.Equal([$"damaged-store-{damaged}", $"store-{damaged + 1}"], DirectoriesIn(Home));
                Assert.Empty(DescriptorsOf(Path.Combine(Home, "damaged-")));
            }
        }

        using StoreHarness again = Open(Home);
        Assert.Equal("a=1 b=2", again.Keys("\0", "\0"));
        Assert.Equal(["damaged-store-2", "store-3"], DirectoriesIn(Home));
    }

    [Fact]
    public void A_damaged_store_is_not_served_after_a_restart_and_its_successor_awaits_a_state()
    {
        using (StoreHarness store = OpenOld())
        {
            store.Store.MarkDamaged();
        }

        Assert.Throws<StateDamagedException>(() => Open(Home));
        KeyValueStore.PutAside(new StoreOptions { DataDirectory = Home });
        Open(Home).Dispose();
        using StoreHarness empty = Open(Home);
        Assert.True(empty.Store.AwaitsState);
        empty.Store.Restore(new MemoryStream(Image()), Position);
        Assert.False(empty.Store.AwaitsState);
        Assert.Equal(["damaged-store-1", "store-3"], DirectoriesIn(Home));
    }

    /// <summary>These callers hold no view, so the engine may be closed under them.</summary>
    [Fact]
    public async Task Sizes_flushes_and_defragmentations_go_on_beside_installs()
    {
        using StoreHarness store = OpenOld();
        byte[] image = Image();
        Task installs = Task.Run(
            () =>
            {
                for (int i = 0; i < 10; i++)
                {
                    store.Store.Restore(new MemoryStream(image), Position);
                }
            },
            TestContext.Current.CancellationToken);
        while (!installs.IsCompleted)
        {
            Assert.InRange(store.Store.SizeBytes, 0, 1 << 20);
            store.Store.Flush();
            store.Store.Defragment();
        }

        await installs;
        Assert.Equal(["store-11"], DirectoriesIn(Home));
    }

    private static StoreHarness Open(string directory) => new(KeyValueStore.Open(new StoreOptions { DataDirectory = directory }));

    private static byte[] Image()
    {
        using StoreHarness source = StoreHarness.InMemory();
        source.Put("a", "1");
        source.Put("b", "2");
        using IStateImage image = source.Store.Capture();
        return BytesOf(image);
    }

    private static byte[] BytesOf(IStateImage image)
    {
        using var bytes = new MemoryStream();
        image.WriteTo(bytes);
        return bytes.ToArray();
    }

    private StoreHarness OpenOld()
    {
        StoreHarness store = Open(Home);
        store.Put("old", "x");
        store.Store.Flush();
        return store;
    }

    private sealed class WatchedHome(StoreHome home) : IStoreHome
    {
        public WeakReference? First { get; private set; }

        public bool HasNoSpace { get; set; }

        public bool FailsAfterRename { get; init; }

        public bool FailsToRemove { get; init; }

        public bool AwaitsState => home.AwaitsState;

        public IKeyValueEngine OpenEngine()
        {
            IKeyValueEngine engine = home.OpenEngine();
            First = new WeakReference(engine);
            return engine;
        }

        public (IKeyValueEngine Engine, Action MakeCurrent) CreateSuccessor()
        {
            (IKeyValueEngine engine, Action makeCurrent) = home.CreateSuccessor();
            makeCurrent = HasNoSpace ? static () => throw new IOException("write failed", hresult: 28) : makeCurrent;
            return (engine, FailsAfterRename ? makeCurrent + (static () => throw new IOException("fsync failed")) : makeCurrent);
        }

        public void Remove(IKeyValueEngine engine) => home.Remove(FailsToRemove ? throw new IOException("it is busy") : engine);

        public void MarkDamaged() => home.MarkDamaged();
    }
}

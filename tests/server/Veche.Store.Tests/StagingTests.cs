using Veche.Api;
using Veche.Log;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Images;
using static Veche.Store.Tests.StoreFiles;

namespace Veche.Store.Tests;

/// <summary>A received snapshot is loaded while it arrives, is on disk once, and outlasts every crash for as long as its snapshot file does.</summary>
public sealed class StagingTests : IDisposable
{
    private const int Keys = 100;
    private const int ValueBytes = 4096;

    private readonly string _root = Directory.CreateTempSubdirectory("veche-staging-").FullName;
    private readonly MemoryDisk _disk = new();
    private readonly SnapshotStore _snapshots;
    private readonly StoreHarness _source = StoreHarness.InMemory();

    public StagingTests()
    {
        _snapshots = SnapshotStore.Open(_disk, new LogIdentity(1, new MemberId(1)));
        foreach (int[] keys in Enumerable.Range(0, Keys).Chunk(10))
        {
            _source.Txn(new TxnRequest
            {
                Success =
                {
                    keys.Select(static key => new RequestOp
                    {
                        RequestPut = new PutRequest { Key = B($"key-{key}"), Value = Google.Protobuf.ByteString.CopyFrom(Noise(key, ValueBytes)) },
                    }),
                },
            });
        }
    }

    private string Home => Path.Combine(_root, "store");

    public void Dispose()
    {
        _source.Dispose();
        Directory.Delete(_root, recursive: true);
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 2)]
    public void A_value_is_on_the_receivers_disk_once_in_whichever_format_it_was_sent(bool isNative, int timesSent)
    {
        using StoreHarness store = OpenOld();
        byte[] image = Image(isNative);
        LogPosition position = Receive(store, image);
        Assert.Equal("old=x", store.Keys("\0", "\0"));
        Install(store, position);

        Assert.InRange(image.Length / (double)(Keys * ValueBytes), timesSent, timesSent + 0.1);
        long files = new DirectoryInfo(Home).GetFiles("*.sst", SearchOption.AllDirectories).Sum(static file => file.Length);
        using IDiskFile snapshot = _disk.Open(Assert.Single(_disk.List()));
        Assert.InRange((files + snapshot.Length) / (double)(Keys * ValueBytes), 1, 1.1);
        Assert.Equal(["store-2"], DirectoriesIn(Home));
        AssertHasSourcesState(store, format: 2);
    }

    [Fact]
    public void A_store_in_memory_keeps_the_image_in_the_snapshot_file()
    {
        using StoreHarness store = StoreHarness.InMemory();
        Install(store, Receive(store, Image(isNative: true)));
        AssertHasSourcesState(store, format: 2);
    }

    /// <summary>The log may have been reset to the snapshot, so that the old state is of no use any more.</summary>
    [Fact]
    public void After_a_crash_before_the_install_the_snapshot_is_installed()
    {
        using StoreHarness store = OpenOld();
        LogPosition position = Receive(store, Image(isNative: true));
        using StoreHarness again = Open(CopyAsAfterCrash(Home, Path.Combine(_root, "copy")));
        Assert.Equal("old=x", again.Keys("\0", "\0"));
        Install(again, position);
        AssertHasSourcesState(again, format: 2);
    }

    [Fact]
    public void A_crash_while_it_arrives_leaves_nothing_of_it()
    {
        using StoreHarness store = OpenOld();
        string? copy = null;
        int reads = 0;
        var image = new ObservedStream(Image(isNative: true), _ => copy ??= ++reads > Keys ? CopyAsAfterCrash(Home, Path.Combine(_root, "copy")) : null);
        ReceivedSnapshots.Keep(store.Store, _snapshots, PointOf(_source.Store.Applied), image);
        Assert.Equal(["store-1", "store-2"], DirectoriesIn(copy!));
        Open(copy!).Dispose();
        Assert.Equal(["store-1"], DirectoriesIn(copy!));
    }

    /// <summary>The store goes on from there, so it must not pass for the snapshot, nor be removed with it.</summary>
    [Fact]
    public void After_a_crash_in_the_middle_of_the_switch_the_store_is_staged_no_more()
    {
        LogPosition position;
        using (StoreHarness store = OpenOld())
        {
            position = Receive(store, Image(isNative: true));
        }

        File.WriteAllText(Path.Combine(Home, "CURRENT-STORE"), "store-2");
        using StoreHarness again = Open(Home);
        AssertHasSourcesState(again, format: 2);
        again.Store.Restore(new MemoryStream(Image(isNative: true)), position);
        Assert.Equal(["store-3"], DirectoriesIn(Home));
    }

    [Fact]
    public void An_install_that_finds_no_space_is_repeated()
    {
        using StoreHarness store = OpenOld();
        LogPosition position = Receive(store, Image(isNative: true));
        string blocked = Path.Combine(Home, "CURRENT-STORE.tmp");
        Platform.LinkToFullDevice(blocked);
        Assert.Throws<StateFullException>(() => Install(store, position));
        Assert.Equal("old=x", store.Keys("\0", "\0"));

        File.Delete(blocked);
        Install(store, position);
        AssertHasSourcesState(store, format: 2);
    }

    [Theory]
    [InlineData("cut short")]
    [InlineData("changed")]
    [InlineData("a receipt")]
    public void A_damaged_snapshot_leaves_nothing(string fault)
    {
        using StoreHarness store = OpenOld();
        byte[] image = fault switch { "cut short" => Image(isNative: true)[..^9], "a receipt" => "vechestg"u8.ToArray(), _ => Image(isNative: true) };
        image[image.Length / 2] ^= (byte)(fault == "changed" ? 1 : 0);
        Assert.True(Record.Exception(() => Receive(store, image)) is EndOfStreamException or InvalidDataException);
        Assert.Equal(["store-1"], DirectoriesIn(Home));
        Assert.Empty(_disk.List());
    }

    [Fact]
    public void States_whose_snapshot_files_could_not_be_written_do_not_pile_up()
    {
        using StoreHarness store = OpenOld();
        _disk.SyncFailure = "Input/output error";
        for (int attempt = 0; attempt < 3; attempt++)
        {
            _source.Put("more", "x");
            Assert.Throws<IOException>(() => Receive(store, Image(isNative: true)));
            Assert.Equal(2, DirectoriesIn(Home).Length);
        }
    }

    [Fact]
    public void A_state_that_is_never_installed_goes_with_its_snapshot_file_and_a_newer_one_stays()
    {
        using StoreHarness store = OpenOld();
        LogPosition older = Receive(store, Image(isNative: true));
        _source.Put("more", "x");
        LogPosition newer = Receive(store, Image(isNative: true));
        ReceivedSnapshots.DeleteBefore(store.Store, _snapshots, older.Index);
        Assert.Equal(["store-1", "store-2", "store-3"], DirectoriesIn(Home));
        ReceivedSnapshots.DeleteBefore(store.Store, _snapshots, newer.Index);
        Assert.Equal(["store-1", "store-3"], DirectoriesIn(Home));
        Install(store, newer);
        AssertHasSourcesState(store, format: 2);
    }

    [Fact]
    public void A_declined_snapshot_is_removed_although_none_is_newer()
    {
        using StoreHarness store = OpenOld();
        LogPosition declined = Receive(store, Image(isNative: true));
        ReceivedSnapshots.Discard(store.Store, _snapshots, position => position == declined);
        Assert.Equal(["store-1"], DirectoriesIn(Home));
        Assert.Empty(_disk.List());
    }

    [Fact]
    public void A_restarted_store_of_format_1_keeps_a_snapshot_in_format_2()
    {
        OpenOld().Dispose();
        using StoreHarness store = Open(Home);
        Install(store, Receive(store, Image(isNative: true)));
        AssertHasSourcesState(store, format: 2);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("store-7")]
    public void Without_the_name_of_the_store_in_use_none_is_deleted_and_the_error_says_what_to_write(string? named)
    {
        using (StoreHarness store = OpenOld())
        {
            Install(store, Receive(store, Image(isNative: true)));
        }

        string file = Path.Combine(Home, "CURRENT-STORE");
        File.Delete(file);
        if (named is not null)
        {
            File.WriteAllText(file, named);
        }

        Assert.Contains($"echo store-2 > {file}", Assert.Throws<IOException>(() => Open(Home)).Message, StringComparison.Ordinal);
        Assert.Equal(["store-2"], DirectoriesIn(Home));
        File.WriteAllText(file, "store-2\n");
        using StoreHarness again = Open(Home);
        AssertHasSourcesState(again, format: 2);
    }

    [Fact]
    public void A_store_that_is_a_guess_deletes_no_other_before_it_is_known_to_fit_the_log()
    {
        OpenOld().Dispose();
        Directory.CreateDirectory(Path.Combine(Home, "store-2"));
        using StoreHarness store = Open(Home);
        Assert.Equal(["store-1", "store-2"], DirectoriesIn(Home));
        ((IStagingStateMachine)store.Store).FitsLog();
        Assert.Equal(["store-1"], DirectoriesIn(Home));
    }

    [Fact]
    public void The_empty_store_that_follows_a_damaged_one_is_not_a_staged_one()
    {
        LogPosition position;
        using (StoreHarness store = OpenOld())
        {
            position = Receive(store, Image(isNative: true));
        }

        KeyValueStore.PutAside(new StoreOptions { DataDirectory = Home });
        using StoreHarness empty = Open(Home);
        Assert.Equal((true, 0), (empty.Store.AwaitsState, empty.Store.Keys));
        Install(empty, position);
        Assert.False(empty.Store.AwaitsState);

        // Nor does a later store get the name that the empty one had.
        Install(empty, Receive(empty, Image(isNative: true)));
        Assert.False(empty.Store.AwaitsState);
    }

    [Fact]
    public void A_snapshot_whose_state_was_deleted_says_what_to_do()
    {
        using StoreHarness store = OpenOld();
        LogPosition position = Receive(store, Image(isNative: true));
        Directory.Delete(Path.Combine(Home, "store-2"), recursive: true);
        Assert.Contains("add it anew", Assert.Throws<InvalidDataException>(() => Install(store, position)).Message, StringComparison.Ordinal);
    }

    private static StoreHarness Open(string directory) => new(KeyValueStore.Open(new StoreOptions { DataDirectory = directory }));

    private static SnapshotPoint PointOf(LogPosition position) => new(position, Configuration.Of([new MemberId(1)]));

    private StoreHarness OpenOld()
    {
        StoreHarness store = Open(Home);
        store.Put("old", "x");
        store.Store.Flush();
        return store;
    }

    private byte[] Image(bool isNative)
    {
        using IStateImage image = _source.Store.Capture();
        using var bytes = new MemoryStream();
        Action<Stream> write = isNative ? ((INativeImage)image).WriteNativeTo : image.WriteTo;
        write(bytes);
        return bytes.ToArray();
    }

    private LogPosition Receive(StoreHarness store, byte[] image)
    {
        ReceivedSnapshots.Keep(store.Store, _snapshots, PointOf(_source.Store.Applied), new MemoryStream(image));
        return _source.Store.Applied;
    }

    private void Install(StoreHarness store, LogPosition position)
    {
        using Stream snapshot = _snapshots.OpenRead(position);
        store.Store.Restore(snapshot, position);
    }

    private void AssertHasSourcesState(StoreHarness store, int format)
    {
        Assert.Equal((format, _source.Store.Applied, _source.Store.DataBytes), (store.Store.Format, store.Store.Applied, store.Store.DataBytes));
        Assert.Equal(_source.Range("\0", "\0"), store.Range("\0", "\0"));
    }
}

using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Raft;
using Veche.Replica;
using Veche.Store.Backups;
using static Veche.Store.Tests.StoreFiles;

namespace Veche.Store.Tests;

/// <summary>Work on the whole store holds a bounded part of it in memory, whatever the size of the values.</summary>
public sealed class BoundedMemoryTests : IDisposable
{
    private const int Mib = 1 << 20;

    /// <summary>What has been read and is in no file yet.</summary>
    private const long MaxHeldBytes = 12 * Mib;

    private readonly string _directory = Directory.CreateTempSubdirectory("veche-bounded-").FullName;
    private long _readBytes;
    private long _heldBytes;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void An_install_writes_large_values_out_as_it_reads_them()
    {
        using StoreHarness source = WithLargeValues(16);
        using var image = new MemoryStream();
        using (IStateImage captured = source.Store.Capture())
        {
            captured.WriteTo(image);
        }

        using var target = KeyValueStore.Open(new StoreOptions { DataDirectory = _directory });

        // The image has each value twice, and format 2 writes it once.
        _readBytes = -16 * Mib;
        target.Restore(new ObservedStream(image.ToArray(), Observe), source.Store.Applied);
        Assert.InRange(_heldBytes, Mib, MaxHeldBytes);
        Assert.Equal(source.Store.HashHistory(0, out _, out _), target.HashHistory(0, out _, out _));
    }

    [Fact]
    public void An_import_writes_large_values_out_as_it_reads_them()
    {
        using StoreHarness source = WithLargeValues(24);
        bool isImporting = false;
        using MemoryStream saved = BackupTests.Save(source.Store);
        var file = new ObservedStream(saved.ToArray(), length => Observe(isImporting ? length : 0));
        var backup = BackupFile.Open(file, checkHash: true);
        isImporting = true;
        KeyValueStore.Import(new StoreOptions { DataDirectory = _directory }, backup, new LogPosition(1, 1));
        Assert.InRange(_heldBytes, Mib, MaxHeldBytes);

        using var copy = new StoreHarness(KeyValueStore.Open(new StoreOptions { DataDirectory = _directory }));
        Assert.Equal(source.Range("\0", "\0"), copy.Range("\0", "\0"));
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(10, false)]
    [InlineData(10, true)]
    public void The_versions_of_one_key_are_reclaimed_in_slices(int maxVersions, bool isDeleted)
    {
        using StoreHarness store = StoreHarness.InMemory();
        store.DoAll([.. Enumerable.Range(0, 200).Select(static i => StoreHarness.PutOf("hot", $"{i}"))]);
        if (isDeleted)
        {
            store.Delete("hot");
        }

        store.Put("other", "x");
        long revision = store.Store.CurrentRevision;
        store.Compact(revision);
        int slices = 1;
        for (; store.Store.ReclaimSlice(maxVersions); slices++)
        {
            Assert.InRange(slices, 1, 202);
            Assert.Equal(isDeleted ? "other=x" : "hot=199 other=x", store.Keys("\0", "\0", request => request.Revision = revision));
        }

        Assert.InRange(slices, 199 / maxVersions, 202);
        Assert.InRange(store.Store.DataBytes, 1, 400);
    }

    private static StoreHarness WithLargeValues(int count)
    {
        StoreHarness store = StoreHarness.InMemory();
        for (int i = 0; i < count; i++)
        {
            store.Do(new Command { Put = new PutRequest { Key = B($"k{i}"), Value = ByteString.CopyFrom(Noise(i, Mib)) } });
        }

        return store;
    }

    private void Observe(int length)
    {
        _readBytes += length;
        long written = new DirectoryInfo(_directory).GetFiles("*.sst", SearchOption.AllDirectories).Sum(static file => file.Length);
        _heldBytes = Math.Max(_heldBytes, _readBytes - written);
    }
}

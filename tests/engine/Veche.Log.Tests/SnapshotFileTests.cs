using Veche.Raft;
using static Veche.Log.Tests.LogHarness;
using static Veche.Log.Tests.LogLayout;

namespace Veche.Log.Tests;

/// <summary>The bytes of a snapshot, and the life of its file.</summary>
public sealed class SnapshotFileTests
{
    private const string Name = "snap-0000000000000009-0000000000000002.snap";
    private static readonly SnapshotPoint Point = new(new LogPosition(9, 2), Members);

    private readonly RecordingDisk _disk = new();
    private readonly SnapshotStore _store;

    public SnapshotFileTests() => _store = SnapshotStore.Open(_disk, Identity);

    [Fact]
    public void A_snapshot_has_the_documented_layout_and_is_synced_before_it_gets_its_name()
    {
        Assert.Equal([$"sync {Name}.1.tmp", $"rename {Name}.1.tmp to {Name}", "sync directory"], _disk.ChangesOf(Write).TakeLast(3));
        byte[] members = ConfigurationEntry.Encode(Members).ToArray();
        byte[] head = [.. "vechesnp"u8, .. Four(1), .. Four(56 + members.Length), .. Eight(7, 1, 9, 2), .. Four(members.Length), .. members];
        byte[] expected = [.. head, .. Crc(head), .. Four(3), .. Crc([.. Four(3), 1, 2, 3]), 1, 2, 3, .. Four(0), .. Crc(Four(0)), .. Eight(3)];
        Assert.Equal(expected, _disk.Memory.ReadAll(Name));
        Assert.Empty(_disk.OpenFiles);
    }

    [Theory]
    [InlineData(0, 0, typeof(LogDamagedException))]
    [InlineData(8, 2, typeof(NewerFormatException))]
    [InlineData(16, 8, typeof(WrongIdentityException))]
    [InlineData(24, 2, typeof(WrongIdentityException))]
    [InlineData(32, 8, typeof(LogDamagedException))]
    [InlineData(40, 3, typeof(LogDamagedException))]
    [InlineData(48, 200, typeof(LogDamagedException))]
    [InlineData(52, 200, typeof(LogDamagedException))]
    public void Every_field_of_a_head_is_checked_beside_its_checksum(int offset, byte value, Type refusal)
    {
        _disk.Memory.Replace(Name, Sealed(With(SnapshotFormat.EncodeHead(Identity, Point), offset, value)));
        Assert.Throws(refusal, () => _store.List());
    }

    [Fact]
    public void A_file_that_is_cut_anywhere_is_refused_and_closed()
    {
        Write();
        byte[] whole = _disk.Memory.ReadAll(Name);
        for (int length = 0; length < whole.Length; length++)
        {
            _disk.Memory.Replace(Name, whole.AsSpan(0, length));
            Assert.Throws(length < whole[12] ? typeof(LogDamagedException) : typeof(InvalidDataException), () =>
            {
                using Stream stream = _store.OpenRead(Point.Position);
                stream.CopyTo(Stream.Null);
            });
            Assert.Empty(_disk.OpenFiles);
        }
    }

    [Fact]
    public void A_reader_knows_its_position_and_stays_at_the_end()
    {
        Assert.Throws<FileNotFoundException>(() => _store.OpenRead(Point.Position));
        Write();
        using Stream stream = _store.OpenRead(Point.Position);
        _disk.Reads.Clear();
        Assert.Equal(0, stream.Read(Span<byte>.Empty));
        Assert.Empty(_disk.Reads);
        Assert.Equal([(1, 1L), (2, 2L), (3, 3L), (-1, 3L), (-1, 3L)], Enumerable.Range(0, 5).Select(_ => (stream.ReadByte(), stream.Position)).ToArray());
    }

    [Fact]
    public void A_commit_that_fails_after_its_rename_has_no_temporary_file_to_delete()
    {
        _disk.Fail("sync directory");
        Assert.Equal($"rename {Name}.1.tmp to {Name}", _disk.ChangesOf(() => Assert.Throws<IOException>(Write))[^1]);
    }

    [Fact]
    public void Opening_deletes_temporary_files_and_makes_the_other_names_durable()
    {
        Array.ForEach(["a.tmp", "b", "c.tmp", Name], name => _disk.Memory.Replace(name, [1]));
        Assert.Equal(["delete a.tmp", "delete c.tmp", "sync directory"], _disk.ChangesOf(() => SnapshotStore.Open(_disk, Identity)));
    }

    [Fact]
    public void Older_snapshots_are_deleted_durably_and_no_other_file()
    {
        string[] older = [SnapshotFormat.NameOf(new LogPosition(7, 1)), SnapshotFormat.NameOf(new LogPosition(8, 2))];
        Array.ForEach<string>([.. older, Name, First], name => _disk.Memory.Replace(name, [1]));
        Assert.Equal([$"delete {older[0]}", $"delete {older[1]}", "sync directory"], _disk.ChangesOf(() => _store.DeleteOlderThan(Point.Position)));
        Assert.Empty(_disk.ChangesOf(() => _store.DeleteOlderThan(Point.Position)));
        Assert.Equal((true, false), (_store.Has(Point.Position), _store.Has(new LogPosition(8, 2))));
    }

    [Fact]
    public void A_scratch_file_is_a_stream_that_is_deleted_once()
    {
        using var file = new ScratchFile(_disk, "a");
        file.Write([1, 2]);
        file.Write([9, 3, 4, 5, 9], 1, 3);
        file.SetLength(4);
        Assert.Equal((1L, 2, 3), (file.Seek(1, SeekOrigin.Begin), file.ReadByte(), file.ReadByte()));
        Assert.Equal((0L, 1), (file.Seek(-3, SeekOrigin.Current), file.ReadByte()));
        Assert.Equal((3L, 4, -1), (file.Seek(-1, SeekOrigin.End), file.ReadByte(), file.ReadByte()));
        Assert.Equal(["delete a"], _disk.ChangesOf(file.Dispose));
        Assert.Empty(_disk.ChangesOf(file.Dispose));
        Assert.Empty(_disk.OpenFiles);
    }

    [Theory]
    [InlineData((8 << 20) - 1, 1)]
    [InlineData(8 << 20, 2)]
    [InlineData((8 << 20) + 8, 2)]
    public void Blocks_are_synced_as_soon_as_8_MiB_are_written(int endOfBlocks, int syncs)
    {
        const int Blocks = 129;
        var disk = new MemoryDisk();
        using SnapshotWriter writer = SnapshotStore.Open(disk, Identity).Begin(Point);
        using IDiskFile file = disk.Open(disk.List()[0]);
        byte[] content = new byte[endOfBlocks - file.Length - (Blocks * BlockStream.HeaderLength)];

        // A file in memory would be copied for each block that makes it grow.
        file.Preallocate(endOfBlocks + sizeof(long));
        writer.Content.Write(content);
        writer.Commit();
        Assert.Equal(syncs, disk.SyncCount);
    }

    private void Write()
    {
        using SnapshotWriter writer = _store.Begin(Point);
        writer.Content.Write([1, 2, 3]);
        writer.Commit();
    }
}

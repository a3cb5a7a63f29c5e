using Veche.Store.Engine;
using Veche.Store.Engine.Rocks;

namespace Veche.Store.Tests.Engine;

/// <summary>A batch that outgrows a room, and then memory.</summary>
public sealed class RocksBatchTests : IDisposable
{
    private const int Room = RocksSizes.GatheredBytes;
    private const int RoomsInMemory = (int)(RocksSizes.MaxBatchBytes / Room);

    private readonly string _directory = Directory.CreateTempSubdirectory("veche-batch-").FullName;
    private readonly SpareRooms _rooms = new();
    private readonly byte[] _value = new byte[Room - 1];

    /// <summary>No file can be written there.</summary>
    private string Missing => Path.Combine(_directory, "missing");

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void A_full_room_becomes_a_run_before_the_next_put_or_deletion()
    {
        var batch = new RocksBatch(_rooms, _directory);
        batch.Put("a"u8, _value.AsSpan(1));
        batch.Delete("b"u8);
        batch.Delete("c"u8);
        Assert.Equal([Room, 1], Commit(batch));
        batch.Put("a"u8, _value);
        batch.Put("b"u8, []);
        Assert.Equal([Room, 1], Commit(batch));
    }

    [Fact]
    public void Without_a_file_each_batch_may_hold_its_limit_in_memory_and_without_limits_everything()
    {
        var batch = new RocksBatch(_rooms, Missing);
        Fill(batch, RoomsInMemory + 1);
        Assert.Equal(RoomsInMemory + 1, Commit(batch).Length);

        List<int> waits = [];
        batch.SpillLimits = new SpillLimits(RocksSizes.MaxBatchBytes, failures =>
        {
            waits.Add(failures);
            Directory.CreateDirectory(failures < 2 ? _directory : Missing);
        });
        Fill(batch, 2 * RoomsInMemory);
        Assert.Empty(waits);
        batch.Delete("z"u8);
        Assert.Equal([1, 2], waits);
        Assert.Equal([.. Enumerable.Repeat(1, RoomsInMemory), 1, 0], Commit(batch).Select(static bytes => bytes / Room));
    }

    [Fact]
    public void Each_batch_moves_what_memory_does_not_hold_into_a_file_and_uses_the_rooms_again()
    {
        var batch = new RocksBatch(_rooms, _directory);
        Fill(batch, RoomsInMemory + 1);
        Assert.Equal(2, Commit(batch).Length);
        Assert.InRange(ThreadCosts.Allocated(() => Fill(batch, RoomsInMemory + 1)), 0, 4 * Room);
        Assert.Equal(2, Commit(batch).Length);
    }

    [Fact]
    public void A_temporary_file_has_the_merged_writes_and_goes_with_its_last_user()
    {
        Platform.NeedsLinux("/proc");
        bool IsMapped() => File.ReadAllText("/proc/self/maps").Contains(_directory, StringComparison.Ordinal);
        Assert.Null(SpillFile.TryWrite(_directory, 0, Runs(), minFreeBytes: long.MaxValue));

        SpillFile file = SpillFile.TryWrite(_directory, 0, Runs(), minFreeBytes: 0)!;
        var run = new SortedWrites(file, _rooms);
        run.Verify();
        Assert.Equal(0, file.Bytes.Length % sizeof(int));
        Assert.Equal((2, true), (run.Count, run.IsDeleted(run.IndexOf("a"u8, SortedWrites.HashOf("a"u8)))));
        Assert.Equal("two"u8.ToArray(), run.Value(run.IndexOf("b"u8, SortedWrites.HashOf("b"u8))).ToArray());
        Assert.True(IsMapped());
        run.Release();
        Assert.False(IsMapped());
        GC.KeepAlive(file);
    }

    [Fact]
    public void A_temporary_file_has_no_name_while_it_is_written_and_is_not_used_when_its_sync_fails()
    {
        using var directory = new SyncedDirectory();
        string[]? names = null;
        directory.Fail(_ => (names = Directory.GetFiles(directory.PathOf(""))) is not null);
        Assert.Null(SpillFile.TryWrite(directory.PathOf(""), 0, Runs(), minFreeBytes: 0));
        Assert.Empty(names!);
    }

    [Fact]
    public void A_temporary_file_that_the_disk_has_changed_is_not_flushed()
    {
        // The link loses its name, and its target shows the bytes.
        string target = Path.Combine(_directory, "target");
        File.WriteAllBytes(target, []);
        Platform.Link(Path.Combine(_directory, "spilled-0"), target);
        var run = new SortedWrites(SpillFile.TryWrite(_directory, 0, Runs(), minFreeBytes: 0)!, _rooms);
        using (var file = File.OpenHandle(target, FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
        {
            RandomAccess.Write(file, "T"u8, 2);
        }

        using var database = new ScratchDatabase();
        Assert.Contains("wrong checksum", Assert.Throws<IOException>(() => database.Files.Write([run])).Message, StringComparison.Ordinal);
        Assert.Empty(database.Tables());
        run.Release();
    }

    [Fact]
    public void No_changed_byte_of_a_temporary_file_gives_a_wrong_read()
    {
        string target = Path.Combine(_directory, "target");
        File.WriteAllBytes(target, []);
        Platform.Link(Path.Combine(_directory, "spilled-0"), target);
        var run = new SortedWrites(SpillFile.TryWrite(_directory, 0, Runs(), minFreeBytes: 0)!, _rooms);
        string Read() =>
            string.Concat(Enumerable.Range(0, run.Count).Select(i => $"{Convert.ToHexString([.. run.Key(i), .. run.Value(i)])}{run.IsDeleted(i)}"));
        string written = Read();
        using var file = File.OpenHandle(target, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        byte[] bytes = new byte[RandomAccess.GetLength(file)];
        Assert.NotEqual(0, RandomAccess.Read(file, bytes, 0));
        for (int at = 0; at < bytes.Length; at++)
        {
            RandomAccess.Write(file, [(byte)~bytes[at]], at);
            Assert.True(Record.Exception(() => Assert.Equal(written, Read())) is null or IOException, $"byte {at}");
            RandomAccess.Write(file, [bytes[at]], at);
        }

        run.Release();
    }

    [Fact]
    public void A_write_that_is_larger_than_a_room_is_one_run()
    {
        var batch = new RocksBatch(_rooms, _directory);
        batch.Put("a"u8, new byte[4 * Room]);
        Assert.Single(Commit(batch));
    }

    private static SortedWrites[] Runs() => [ScratchDatabase.Run("a b", "two"u8.ToArray()), ScratchDatabase.Run("-a")];

    /// <summary>Each put fills a room. They have one key, so their file is small.</summary>
    private void Fill(RocksBatch batch, int rooms)
    {
        for (int i = 0; i < rooms; i++)
        {
            batch.Put("k"u8, _value);
        }
    }

    /// <returns>The bytes of each run.</returns>
    private int[] Commit(RocksBatch batch)
    {
        var recent = new RecentWrites(_rooms);
        batch.MoveTo(recent);
        int[] bytes = [.. recent.Leave().Select(static run => run.Bytes)];
        recent.HaveLeft(areWritten: true);
        return bytes;
    }
}

using Veche.Store.Engine.Rocks;

namespace Veche.Store.Tests.Engine;

/// <summary>Committed writes wait in a few sorted runs, whose memory is used again.</summary>
public sealed class RecentWritesTests
{
    private const int Room = SpareRooms.RoomBytes;

    private readonly SpareRooms _rooms = new();

    [Theory]
    [InlineData(new[] { 20, 10 }, new[] { 30 })]
    [InlineData(new[] { 21, 10 }, new[] { 21, 10 })]
    [InlineData(new[] { 500, 60, 20, 10 }, new[] { 500, 90 })]
    [InlineData(new[] { Room / 4, Room }, new[] { Room / 4 * 5 })]
    [InlineData(new[] { (Room / 4) + 1, Room }, new[] { (Room / 4) + 1, Room })]
    [InlineData(new[] { 10, 4 * Room }, new[] { (4 * Room) + 10 })]
    [InlineData(new[] { 10, (4 * Room) + 1 }, new[] { 10, (4 * Room) + 1 })]
    public void Short_runs_are_merged_with_a_new_one_unless_that_is_much_shorter_or_very_long(int[] added, int[] runs)
    {
        var recent = new RecentWrites(_rooms);
        for (int i = 0; i < added.Length; i++)
        {
            recent.Add(Run(i, added[i], new byte[added[i]]));
        }

        Assert.Equal(runs, recent.Leave().Select(static run => run.Bytes));
        Assert.Equal(added.Sum(), recent.Bytes);
    }

    /// <summary>Sizes are in eighths of a room.</summary>
    [Theory]
    [InlineData(new[] { 3, 3, 2 }, new[] { 8 })]
    [InlineData(new[] { 3, 3, 3 }, new[] { 6, 3 })]
    [InlineData(new[] { 3, 4 }, new[] { 3, 4 })]
    public void Small_batches_are_gathered_until_a_room_is_full_and_a_large_one_is_a_run(int[] batches, int[] runs)
    {
        var recent = new RecentWrites(_rooms);
        var batch = new GatheredWrites();
        for (int i = 0; i < batches.Length; i++)
        {
            batch.Put([(byte)i], new byte[(batches[i] * Room / 8) - 1]);
            recent.Add(batch);
        }

        Assert.Equal(runs, recent.Share().Select(static run => run.Bytes * 8 / Room));
    }

    [Fact]
    public void Flushed_runs_give_their_rooms_back_when_the_last_reader_has_released_them()
    {
        var recent = new RecentWrites(_rooms);
        byte[][] rooms = [new byte[Room], new byte[Room]];
        SortedWrites[] runs = [Run(0, 100, rooms[0]), Run(1, 10, rooms[1])];
        Array.ForEach(runs, recent.Add);
        Assert.Equal(runs, recent.Share());
        recent.Leave();
        recent.HaveLeft(areWritten: true);
        Assert.Equal(0, recent.Bytes);
        Assert.Equal(0, Spare(rooms));
        Array.ForEach(runs, static run => run.Release());
        Assert.Equal(2, Spare(rooms));
    }

    [Fact]
    public void A_run_that_could_not_be_flushed_is_merged_again_which_gives_the_rooms_back()
    {
        var recent = new RecentWrites(_rooms);
        byte[][] rooms = [new byte[Room], new byte[Room]];
        recent.Add(Run(0, 10, rooms[0]));
        recent.Leave();
        recent.HaveLeft(areWritten: false);
        recent.Add(Run(1, 11, rooms[1]));
        Assert.Equal(21, recent.Bytes);
        Assert.Equal(2, Spare(rooms));
    }

    [Fact]
    public void At_most_24_rooms_of_the_usual_size_are_kept()
    {
        (byte[] room, Write[] writes) = (new byte[Room], new Write[5]);
        _rooms.Give(new byte[Room + 1], []);
        for (int i = 0; i < 30; i++)
        {
            _rooms.Give(room, writes);
        }

        Assert.Same(writes, _rooms.Take(5).Writes);
        Assert.InRange(_rooms.Take(6).Writes.Length, 6, 12);
        Assert.Equal(22, Spare(room));
    }

    [Theory]
    [InlineData((Room / 2) - 1, 1)]
    [InlineData(Room / 2, 0)]
    public void A_run_keeps_its_room_only_when_it_fills_half_of_it(int bytes, int spare)
    {
        byte[] room = new byte[Room];
        _rooms.Give(room, []);
        var writes = new GatheredWrites();
        writes.Put("a"u8, new byte[bytes - 1]);
        SortedWrites run = writes.Sort(_rooms);
        writes.Put("b"u8, []);
        Assert.Equal(0, run.IndexOf("a"u8, SortedWrites.HashOf("a"u8)));
        Assert.Equal(spare, Spare(room));
    }

    [Theory]
    [InlineData(2 * Room, true)]
    [InlineData((2 * Room) + 1, false)]
    public void Gathering_keeps_its_memory_unless_that_has_grown_beyond_two_rooms(int bytes, bool isKept)
    {
        const int Deletions = 4000;
        byte[] key = new byte[bytes - Deletions];
        var writes = new GatheredWrites();
        void Fill()
        {
            writes.Delete(key);
            for (int i = 0; i < Deletions; i++)
            {
                writes.Delete("k"u8);
            }
        }

        long first = ThreadCosts.Allocated(Fill);
        writes.MoveTo(new GatheredWrites());
        Assert.InRange(ThreadCosts.Allocated(Fill), isKept ? 0 : first - 30_000, isKept ? 30_000 : first + 30_000);
    }

    [Fact]
    public void Sorting_orders_the_keys_and_allocates_little_beside_the_run()
    {
        const int Count = 256, Sorts = 50;
        var writes = new GatheredWrites();
        SortedWrites? run = null;
        long bytes = ThreadCosts.AllocatedWhenWarm(() =>
        {
            for (int i = 1; i <= Sorts * Count; i++)
            {
                writes.Delete([7, (byte)(i * 37)]);
                run = i % Count == 0 ? writes.Sort(_rooms) : run;
            }
        });

        // A write takes 16 bytes beside its key.
        Assert.InRange(bytes, 0, Sorts * Count * 20);
        int IndexOf(byte[] key) => run!.IndexOf(key, SortedWrites.HashOf(key));
        Assert.Equal(Enumerable.Range(0, Count), Enumerable.Range(0, Count).Select(i => IndexOf([7, (byte)i])));
        Assert.DoesNotContain(Enumerable.Range(0, Count), i => IndexOf([6, (byte)i]) >= 0 || IndexOf([8, (byte)i]) >= 0);
        Assert.Equal(6, run!.BytesBetween([7, 2], [7, 5]));
    }

    [Fact]
    public void A_cursor_over_many_runs_has_each_key_once_as_the_newest_run_has_it()
    {
        var random = new Random(1);
        var newest = new SortedDictionary<byte, byte>();
        var runs = new SortedWrites[9];
        var writes = new GatheredWrites();
        for (byte run = 0; run < runs.Length; run++)
        {
            for (int i = 0; i < 6; i++)
            {
                byte key = (byte)random.Next(1, 40);
                writes.Put([key], [newest[key] = run]);
            }

            runs[run] = writes.Sort(_rooms);
        }

        var cursor = new WritesCursor(runs);
        for (byte from = 0; from <= 40; from++)
        {
            List<KeyValuePair<byte, byte>> found = [];
            for (cursor.Seek([from]); cursor.IsValid; cursor.Next())
            {
                found.Add(new(cursor.Key[0], cursor.Value[0]));
            }

            Sequences.AssertEqual([.. newest.Where(pair => pair.Key >= from)], found);
        }
    }

    [Fact]
    public void A_step_back_finds_the_empty_key()
    {
        var cursor = new WritesCursor([new SortedWrites([], [default], 1, 0, _rooms)]);
        cursor.SeekForPrevious("a"u8, isIncluded: true);
        Assert.True(cursor.IsValid && cursor.Key.IsEmpty);
    }

    private SortedWrites Run(int key, int bytes, byte[] room)
    {
        room[0] = (byte)key;
        return new SortedWrites(room, [new Write(0, 1, 1, bytes - 1)], 1, bytes, _rooms);
    }

    /// <summary>Takes rooms for as long as they are among these, and counts them.</summary>
    private int Spare(params byte[][] rooms) => Enumerable.Range(0, 100).TakeWhile(_ => Array.IndexOf(rooms, _rooms.Take(0).Bytes) >= 0).Count();
}

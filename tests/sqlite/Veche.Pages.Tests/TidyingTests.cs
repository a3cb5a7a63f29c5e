using System.Buffers;
using Veche.Log;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Pages.Tests;

/// <summary>A file of 300 pages whose slots lie behind 1,500 free ones.</summary>
public sealed class TidyingTests : IDisposable
{
    private const int Pages = 300, FreeSlots = 1500;

    private readonly MemoryDisk _disk = new();
    private readonly PageStore _store;

    public TidyingTests()
    {
        // A large file of a disk in memory is copied whenever it grows beyond its former size.
        using IDiskFile slots = _disk.Open(PageStore.SlotsName);
        slots.Preallocate((FreeSlots + Pages) * Page.Bytes);
        slots.Truncate(0);
        _store = new PageStore(_disk);
        Apply(PageCommand.Request(default));
        Write(FreeSlots, StepEffects.Commit);
        Assert.False(_store.IsWasteful);
        Write(Pages, StepEffects.Commit);
        _store.Flush();
    }

    private int Slots => _disk.ReadAll(PageStore.SlotsName).Length / Page.Bytes;

    public void Dispose() => _store.Dispose();

    [Fact]
    public void Pages_move_to_the_front_in_slices_and_the_file_then_shrinks()
    {
        Assert.Equal((true, FreeSlots + Pages), (_store.IsWasteful, Slots));
        Assert.Equal([128, 256, 300], Tidy(Tidying.Move, () => Enumerable.Range(0, Pages).Count(page => _store.State.Pages[page].Slot <= Pages)));
        Assert.Equal([true], Tidy(Tidying.Move, () => _store.State.Staged == _store.State.Pages));
        _store.Flush();
        Assert.Equal([Pages], Tidy(Tidying.Clear, () => Slots));
        Assert.False(_store.IsWasteful);
        using PinnedState pinned = _store.Pin();
        byte[] content = new byte[Page.Bytes];
        for (int page = 0; page < Pages; page++)
        {
            pinned.Read(page, content);
            Assert.Equal((Pages, page), (BitConverter.ToInt32(content), BitConverter.ToInt32(content, 4)));
        }
    }

    [Fact]
    public void Free_slots_are_cleared_in_slices()
    {
        int Cleared() => _disk.ReadAll(PageStore.SlotsName).Chunk(Page.Bytes).Count(static slot => !slot.AsSpan().ContainsAnyExcept((byte)0));
        _store.BeginTidying(Tidying.Clear);
        _store.Tidy();
        Assert.Equal(128, Cleared());
        Assert.Equal(11, Tidy(Tidying.Clear, static () => 0).Count);
        Assert.Equal(FreeSlots, Cleared());
    }

    [Fact]
    public void No_page_moves_while_a_commit_is_staged()
    {
        Write(1, StepEffects.None);
        PageState before = _store.State;
        Assert.Equal([true], Tidy(Tidying.Move, () => ReferenceEquals(before, _store.State)));
    }

    [Fact]
    public void A_damaged_page_is_reported_and_ends_the_pass()
    {
        _disk.Open(PageStore.SlotsName).Write(_store.State.Pages[5].Offset, [0xFF]);
        _store.BeginTidying(Tidying.Move);
        Assert.Equal(Assert.Throws<StateDamagedException>(_store.Tidy).Message, _store.Damage);
        Assert.False(_store.NeedsTidying);
    }

    private List<T> Tidy<T>(Tidying kind, Func<T> afterEachSlice)
    {
        List<T> seen = [];
        for (_store.BeginTidying(kind); _store.NeedsTidying; seen.Add(afterEachSlice()))
        {
            _store.Tidy();
        }

        return seen;
    }

    /// <summary>Each page begins with the count and its number.</summary>
    private void Write(int count, StepEffects effects)
    {
        var patches = new ArrayBufferWriter<byte>();
        (byte[] before, byte[] after) = (new byte[Page.Bytes], new byte[Page.Bytes]);
        for (int page = 0; page < count; page++)
        {
            _store.Read(page, _store.State.Pages[page], before);
            BitConverter.TryWriteBytes(after, ((long)page << 32) + count);
            PagePatch.Write(patches, page, before, after);
        }

        Apply(PageCommand.Step(0, _store.State.Steps, effects, count, (long)count * Page.Bytes, patches.WrittenSpan));
    }

    private void Apply(ReadOnlyMemory<byte> command)
    {
        var batch = new ApplyBatch();
        batch.Add(new Committed(new LogPosition(_store.Applied.Index + 1, 1), EntryKind.Command, command, WantsResult: false));
        _store.Apply(batch);
    }
}

using Veche.Replica;

namespace Veche.Pages;

/// <summary>What <see cref="PageStore.Tidy"/> does next.</summary>
internal enum Tidying
{
    None,

    /// <summary>Moves pages from the file's end into free slots. Their old slots are free after the next checkpoint.</summary>
    Move,

    /// <summary>Gives the file's free end back, and overwrites the other free slots with zeros.</summary>
    Clear,
}

/// <summary>Gives space back, and removes erased data from free slots. Slots are each member's own, so none of this is replicated.</summary>
internal sealed partial class PageStore
{
    private const int PagesPerSlice = 128;
    private const long MinWasteBytes = 4 << 20;

    private volatile Tidying _tidying;

    /// <summary>The next page to move, or the last slot that was cleared. Null before the first slice.</summary>
    private int? _cursor;
    private long _erasedIndex;

    /// <summary>The last entry that may have erased data. That is unknown of the entries before a start or in a snapshot, so they count too.</summary>
    public long ErasedIndex => Volatile.Read(ref _erasedIndex);

    /// <summary>A third of the file is free, as after <c>VACUUM</c>.</summary>
    public bool IsWasteful => _slots.Length > (_state.Length / 2 * 3) + MinWasteBytes;

    /// <summary>The oldest state that a reader or the checkpoint keeps. Its pages can be neither cleared nor given back.</summary>
    public long OldestPinnedIndex
    {
        get
        {
            using Lock.Scope locked = _pinning.EnterScope();
            return _pinned.Min(static state => state.Applied.Index);
        }
    }

    public bool NeedsTidying => _tidying != Tidying.None;

    /// <summary>For any thread, while <see cref="NeedsTidying"/> is false.</summary>
    public void BeginTidying(Tidying kind) => _tidying = kind;

    public void Tidy()
    {
        bool isDone = true;
        try
        {
            if (_cursor is null)
            {
                Collect(trims: true);
            }

            _cursor ??= 0;
            isDone = _tidying == Tidying.Move ? MoveSlice() : ClearSlice();
        }
        catch (StateDamagedException damaged)
        {
            _damage = damaged.Message;
            throw;
        }
        catch (IOException exception) when (_tidying == Tidying.Move && IsFull(exception))
        {
            // A file system that copies on write needs space even for a free slot. Applying must not wait for that.
            Collect();
        }
        catch (IOException exception) when (IsFull(exception))
        {
            isDone = false;
            throw new StateFullException("there is no space to overwrite the database's free pages", exception);
        }
        finally
        {
            (_cursor, _tidying) = isDone ? (null, Tidying.None) : (_cursor, _tidying);
        }
    }

    /// <summary>A commit whose fragments are being staged ends it. The file is then still wasteful, and gets another pass.</summary>
    private bool MoveSlice()
    {
        PageState state = _state;
        int count = state.Staged == state.Pages ? Page.CountFor(state.Length) : 0;
        List<(int, PageRef)> moved = [];
        Span<byte> content = stackalloc byte[Page.Bytes];
        int page = _cursor!.Value;
        for (int end = Math.Min(count, page + (64 * PagesPerSlice)); page < end && moved.Count < PagesPerSlice; page++)
        {
            if (state.Pages[page] is var stored && stored.Slot > count && _slots.FreeAfter(0) < stored.Slot)
            {
                _slots.Read(stored, content);
                moved.Add((page, _slots.Add(content, stored.Checksum)));
            }
        }

        if (moved.Count > 0)
        {
            PageMap pages = state.Pages.With(moved);
            _state = state with { Pages = pages, Staged = pages };
        }

        _cursor = page;
        return page >= count;
    }

    private bool ClearSlice()
    {
        for (int i = 0; i < PagesPerSlice; i++)
        {
            if (!_slots.TryClear((_cursor = _slots.FreeAfter(_cursor!.Value)).Value))
            {
                return true;
            }
        }

        return false;
    }
}

using Veche.Log;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Integrity;

namespace Veche.Pages;

/// <summary>
/// A replicated file as a state machine, with shadow paging. Invariant: no slot is written while the current state, a pinned one, or a checkpoint that a start
/// could find refers to it. So readers never wait, and after a power loss the checkpoint is intact and the log has the rest.
/// </summary>
internal sealed partial class PageStore : IStateMachine, IRepairableState, IDisposable
{
    public const string SlotsName = "pages";

    private readonly IDisk _disk;
    private readonly SlotFile _slots;
    private readonly Lock _pinning = new();
    private readonly LinkedList<PageState> _pinned = [];
    private readonly Lock _saving = new();

    /// <summary>The last checkpoint, and later ones whose writing failed at an unknown point. Guarded by <see cref="_saving"/>.</summary>
    private readonly List<PinnedState> _checkpoints = [];

    private volatile PageState _state;
    private volatile string? _damage;
    private volatile IOException? _syncFailure;
    private long _durableIndex;
    private long _lastScratch;

    /// <param name="disk">A directory for this store alone, which stays the caller's.</param>
    /// <param name="minGarbagePages">At least so many pages are written between two collections.</param>
    public PageStore(IDisk disk, int minGarbagePages = 512)
    {
        _disk = disk;
        SpilledPages.DeleteAll(disk);
        PageState? saved = Checkpoint.Read(disk);
        _damage = saved is null ? $"the file '{Checkpoint.Name}' is damaged" : null;
        _state = saved ?? new PageState();
        _durableIndex = _erasedIndex = _state.Applied.Index;
        _slots = new SlotFile(disk.Open(SlotsName), minGarbagePages);
        _checkpoints.Add(Pin());

        // A killed process may have renamed its checkpoint without a sync. The one before it must not come back once its slots are reused.
        disk.SyncDirectory();
    }

    /// <summary>To read its pages, use <see cref="Pin()"/>.</summary>
    public PageState State => _state;

    public LogPosition Applied => _state.Applied;

    public bool IsDurable => true;

    ReadOnlySpan<byte> IStateMachine.ImageMagic => StateCodec.Magic;

    public long DurableIndex => Volatile.Read(ref _durableIndex);

    public string? Damage
    {
        get => _damage;
        set => _damage = value;
    }

    /// <summary>Where the next comparison goes on checking pages; null before the first.</summary>
    public int? NextScrubbedPage { get; set; }

    public PinnedState Pin()
    {
        using Lock.Scope locked = _pinning.EnterScope();
        return Pin(_state);
    }

    /// <summary>The caller keeps the state's slots from being collected until this returns.</summary>
    public PinnedState Pin(PageState state)
    {
        using Lock.Scope locked = _pinning.EnterScope();
        return new PinnedState(this, _pinned.AddLast(state));
    }

    public void Unpin(LinkedListNode<PageState> pin)
    {
        using Lock.Scope locked = _pinning.EnterScope();
        pin.List?.Remove(pin);
    }

    /// <inheritdoc cref="SlotFile.Read"/>
    public void Read(int page, PageRef stored, Span<byte> content)
    {
        try
        {
            _slots.Read(stored, content);
        }
        catch (StateDamagedException damaged)
        {
            // A reader of a state that has been replaced says nothing of the new one.
            using Lock.Scope locked = _pinning.EnterScope();
            _damage ??= _state.Pages[page] == stored || _state.Staged[page] == stored ? damaged.Message : null;
            throw;
        }
    }

    public SpilledPages CreateScratch() => new(_disk, Interlocked.Increment(ref _lastScratch));

    public void Apply(ApplyBatch batch)
    {
        ThrowIfSyncFailed();
        try
        {
            if (_slots.IsCollectionDue)
            {
                Collect();
            }

            PageState state = _state;
            bool erases = false;
            foreach (Committed entry in batch.Entries)
            {
                state = entry.Kind == EntryKind.Command ? CommitRule.Apply(state, entry.Data.Span, entry.Position.Term, _slots) : state;
                erases |= PageCommand.EffectsOf(entry.Data.Span).HasFlag(StepEffects.Erase);
            }

            _state = state with { Applied = batch.Last };
            Volatile.Write(ref _erasedIndex, erases ? batch.Last.Index : _erasedIndex);
        }
        catch (StateDamagedException damaged)
        {
            _damage = damaged.Message;
            throw;
        }
        catch (IOException exception) when (IsFull(exception))
        {
            Collect();
            throw new StateFullException("there is no space for the database's pages", exception);
        }
    }

    /// <summary>The turn must pass on while a disk is full, and deletions must pass.</summary>
    public bool MayUseReserve(ReadOnlyMemory<byte> command) =>
        command.Length <= PageCommand.MaxHeadBytes || PageCommand.EffectsOf(command.Span).HasFlag(StepEffects.UsesReserve);

    public void Flush()
    {
        using Lock.Scope locked = _saving.EnterScope();
        using var pinned = (PinnedState)Capture();
        Save(pinned.State);
    }

    public IStateImage Capture() => _damage is { } damage ? throw new StateDamagedException(damage) : Pin();

    public void Restore(Stream image, LogPosition applied)
    {
        Collect();
        PageState state;
        try
        {
            state = PinnedState.Load(image, _slots) with { Applied = applied };
        }
        catch (IOException exception) when (IsFull(exception))
        {
            Collect();
            throw new StateFullException("there is no space for the received database", exception);
        }

        using Lock.Scope saving = _saving.EnterScope();
        Save(state);
        using Lock.Scope pinning = _pinning.EnterScope();
        (_state, _damage) = (state, null);
        Volatile.Write(ref _erasedIndex, applied.Index);
    }

    public void Dispose()
    {
        using Lock.Scope locked = _saving.EnterScope();
        _slots.Dispose();
    }

    public static bool IsNoSpace(Exception exception) => Volume.IsFull(exception);

    private bool IsFull(IOException exception) => IsNoSpace(exception) || _disk.FreeBytes < 16 * Page.Bytes;

    /// <summary>The caller keeps the state's slots from being collected.</summary>
    private void Save(PageState state)
    {
        ThrowIfSyncFailed();
        try
        {
            _slots.Sync();
        }
        catch (IOException exception)
        {
            _syncFailure = exception;
            throw;
        }

        try
        {
            Checkpoint.Prepare(_disk, state);
            _checkpoints.Add(Pin(state));
            Checkpoint.Publish(_disk);
        }
        catch (IOException exception) when (IsFull(exception))
        {
            throw new StateFullException("there is no space for the database's checkpoint", exception);
        }

        _checkpoints[..^1].ForEach(static older => older.Dispose());
        _checkpoints.RemoveRange(0, _checkpoints.Count - 1);
        Volatile.Write(ref _durableIndex, state.Applied.Index);
    }

    /// <summary>A second sync would succeed without the pages that the first has lost.</summary>
    private void ThrowIfSyncFailed()
    {
        if (_syncFailure is { } failure)
        {
            throw new IOException($"a sync of the database has failed: {failure.Message}. Check the disk, and restart the member", failure);
        }
    }

    private void Collect(bool trims = false)
    {
        PageState[] live;
        lock (_pinning)
        {
            live = [.. _pinned, _state];
        }

        _slots.Collect(live, trims);
    }
}

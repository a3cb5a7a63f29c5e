using Veche.Api.Replication;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Images;
using Veche.Store.Auth;
using Veche.Store.Engine;
using Veche.Store.Mvcc;

namespace Veche.Store;

/// <summary>Another member's state in place of this one: loaded from an image into a new engine, at once or staged while it arrives.</summary>
public sealed partial class KeyValueStore : IStagingStateMachine
{
    /// <summary>Keeps a staged state from being removed while it is installed.</summary>
    private readonly System.Threading.Lock _stagedLock = new();

    /// <summary>All that the snapshot of a staged state holds.</summary>
    private static ReadOnlySpan<byte> ReceiptMagic => "vechestg"u8;

    /// <inheritdoc/>
    public void Restore(Stream image, LogPosition applied)
    {
        (IKeyValueEngine next, StoreMeta meta, AuthView auth, StandbyState standby) = LoadSuccessor(image, applied);
        Watch(next);

        // Before the new users show: no old token may be recognised at their revision.
        AuthObserver?.Reset();
        IKeyValueEngine old;
        lock (_stateLock)
        {
            old = _engine;
            _engine = next;
            _meta = meta;
            _durableIndex = next.IsDurable ? meta.Applied.Index : 0;
            _state = new StoreState(next, meta.Revision, meta.CompactRevision, meta.DataBytes, meta.Keys, meta.Applied.Index);
            _writer?.Dispose();
            _writer = null;
            _recent = new RecentKeyValues();
            _isHalfDone = false;
            _auth = auth;
            _authWriter = null;
            AdoptHash(meta);
            AdoptStandby(standby, meta);
            _reclaimFrom = [KeyLayout.Index];
            _keptAfterPass = null;
        }

        try
        {
            LoadRestored(meta);
        }
        finally
        {
            Discard(old);
        }
    }

    /// <inheritdoc/>
    bool IStagingStateMachine.CanStage => _home.Staged is not null;

    /// <inheritdoc/>
    void IStagingStateMachine.Stage(Stream image, LogPosition applied, Stream receipt)
    {
        if (IsReceipt(image))
        {
            throw new InvalidDataException("the snapshot has a receipt in place of a state");
        }

        IKeyValueEngine staged = Load(_home.CreateSuccessor, image, applied, makesCurrent: false).Engine;
        staged.Dispose();
        try
        {
            _home.Staged!.Add(staged, applied);
        }
        catch (IOException)
        {
            Remove(staged);
            throw;
        }

        receipt.Write(ReceiptMagic);
    }

    /// <inheritdoc/>
    void IStagingStateMachine.RemoveStaged(Func<LogPosition, bool> isObsolete)
    {
        lock (_stagedLock)
        {
            Removing(() => _home.Staged?.Remove(isObsolete));
        }
    }

    /// <summary>Reads the magic: true for a receipt, false for an image.</summary>
    private static bool IsReceipt(Stream snapshot)
    {
        Span<byte> magic = stackalloc byte[ImageMagic.Length];
        snapshot.ReadExactly(magic);
        return magic.SequenceEqual(ReceiptMagic)
            || (magic.SequenceEqual(ImageMagic) ? false : throw new InvalidDataException("this is no image of a store, or one of a later version"));
    }

    /// <summary>Makes the state of a snapshot the one that a restart opens.</summary>
    private Successor LoadSuccessor(Stream snapshot, LogPosition applied)
    {
        if (!IsReceipt(snapshot))
        {
            return Load(_home.CreateSuccessor, snapshot, applied, makesCurrent: true);
        }

        lock (_stagedLock)
        {
            return Load(OpenStaged, image: null, applied, makesCurrent: true);
        }

        (IKeyValueEngine, Action) OpenStaged() => _home.Staged?.Open(applied) ?? throw new InvalidDataException(
            $"the state that was received at {applied} is missing from the store's directory. Remove the member and add it anew with an empty directory.");
    }

    /// <summary>Fills an engine, checks it, and makes it durable. When it fails, nothing of a new engine is left, and a staged one stays staged.</summary>
    /// <param name="open">Gives the engine, and what makes it the one in use.</param>
    /// <param name="image">What to fill it with; null when it was filled before.</param>
    /// <param name="applied">Where it has to stand.</param>
    /// <param name="makesCurrent">True when a restart is to open it.</param>
    private Successor Load(Func<(IKeyValueEngine, Action)> open, Stream? image, LogPosition applied, bool makesCurrent)
    {
        IKeyValueEngine? next = null;
        try
        {
            (next, Action makeCurrent) = open();
            StoreMeta meta = image is null ? ReadImageMeta(next, applied) : Fill(next, image, applied);
            meta = _mayReference ? meta : InFormat1(next, meta);
            var successor = new Successor(next, meta, ReadAuth(next), ReadStandby(next));
            next.Flush();
            if (makesCurrent)
            {
                makeCurrent();
            }

            return successor;
        }
        catch (Exception exception)
        {
            if (next is not null)
            {
                Discard(next);
            }

            if (exception is not StateFullException && OutOfSpace.IsCauseOf(exception))
            {
                throw new StateFullException($"installing a snapshot failed: {exception.Message}", exception);
            }

            throw;
        }
    }

    private StoreMeta Fill(IKeyValueEngine engine, Stream image, LogPosition applied)
    {
        var loader = new ImageLoader(engine, MinReferencedBytes);
        ReadImage(image, loader);
        StoreMeta meta = ReadImageMeta(engine, applied);
        if (loader.HasReferences)
        {
            meta = meta with { Format = StoreMeta.ReferenceFormat };
            engine.Batch.Put([KeyLayout.Meta], meta.ToArray());
            engine.Commit();
        }

        return meta;
    }

    private static StoreMeta ReadImageMeta(IKeyValueEngine engine, LogPosition applied)
    {
        using IEngineView view = engine.OpenView();
        StoreMeta meta = Counted(StoreMeta.Decode(view.Get([KeyLayout.Meta]) ?? throw new InvalidDataException("the image has no record of what it is")), view);
        return meta.Applied == applied ? meta : throw new InvalidDataException($"the image stands at {meta.Applied}, not at {applied}");
    }

    /// <summary>Readers keep the views that they have. The files go with the last of them.</summary>
    private void Discard(IKeyValueEngine engine) => engine.Dispose(closed: () => Remove(engine));

    private void Remove(IKeyValueEngine closed) => Removing(() => _home.Remove(closed));

    /// <summary>What cannot be removed only takes space.</summary>
    private void Removing(Action remove)
    {
        try
        {
            remove();
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            RemovalFailed?.Invoke(exception.Message);
        }
    }

    private void LoadRestored(in StoreMeta meta)
    {
        LoadLeases();
        LoadMembers();
        LoadAlarms();
        LoadDowngrade();
        LoadSessions();
        StateReplaced?.Invoke();
        MembersChanged?.Invoke();
        Advanced?.Invoke();
        EventSink?.Reset();
        LeaseObserver?.Reset(ExpiringLeases(), meta.Applied.Term);
        StandbyChanged?.Invoke();
        Reclaimed?.Invoke(meta.ReclaimedRevision);
    }

    private readonly record struct Successor(IKeyValueEngine Engine, StoreMeta Meta, AuthView Auth, StandbyState Standby);
}

using Veche.Api.Replication;
using Veche.Raft;
using Veche.Replica;
using Veche.Store.Auth;
using Veche.Store.Engine;
using Veche.Store.Mvcc;
using Veche.Store.Standby;

namespace Veche.Store.Images;

/// <summary>A state that is ready to take the place of the one in use.</summary>
internal readonly record struct Successor(IKeyValueEngine Engine, StoreMeta Meta, AuthView Auth, StandbyState Standby);

/// <summary>Loads an image into a new engine, at once or staged while it arrives, and removes the engines that are no longer needed.</summary>
internal sealed class Installer(IStoreHome home, Func<int> minReferencedBytes, Action<string> removalFailed)
{
    /// <summary>Keeps a staged state from being removed while it is installed.</summary>
    private readonly System.Threading.Lock _stagedLock = new();

    /// <summary>All that the snapshot of a staged state holds.</summary>
    private static ReadOnlySpan<byte> ReceiptMagic => "vechestg"u8;

    public void Stage(Stream image, LogPosition applied, Stream receipt)
    {
        if (IsReceipt(image))
        {
            throw new InvalidDataException("the snapshot has a receipt in place of a state");
        }

        IKeyValueEngine staged = Load(home.CreateSuccessor, image, applied, makesCurrent: false).Engine;
        staged.Dispose();
        try
        {
            home.Staged!.Add(staged, applied);
        }
        catch (IOException)
        {
            Remove(staged);
            throw;
        }

        receipt.Write(ReceiptMagic);
    }

    public void RemoveStaged(Func<LogPosition, bool> isObsolete)
    {
        lock (_stagedLock)
        {
            Removing(() => home.Staged?.Remove(isObsolete));
        }
    }

    public void RemoveLeftovers() => Removing(home.Confirm);

    /// <summary>Reads the magic: true for a receipt, false for an image.</summary>
    private static bool IsReceipt(Stream snapshot)
    {
        Span<byte> magic = stackalloc byte[ImageFormat.Magic.Length];
        snapshot.ReadExactly(magic);
        return magic.SequenceEqual(ReceiptMagic)
            || (magic.SequenceEqual(ImageFormat.Magic) ? false : throw new InvalidDataException("this is no image of a store, or one of a later version"));
    }

    /// <summary>Makes the state of a snapshot the one that a restart opens.</summary>
    public Successor LoadSuccessor(Stream snapshot, LogPosition applied)
    {
        if (!IsReceipt(snapshot))
        {
            return Load(home.CreateSuccessor, snapshot, applied, makesCurrent: true);
        }

        lock (_stagedLock)
        {
            return Load(OpenStaged, image: null, applied, makesCurrent: true);
        }

        (IKeyValueEngine, Action) OpenStaged() => home.Staged?.Open(applied) ?? throw new InvalidDataException(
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
            var successor = new Successor(next, meta, KeyValueStore.ReadAuth(next), StandbyWriter.Read(next));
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
        var loader = new ImageLoader(engine, minReferencedBytes());
        ImageFormat.Read(image, loader);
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
        StoreMeta meta = StoreMeta.Decode(view.Get([KeyLayout.Meta]) ?? throw new InvalidDataException("the image has no record of what it is")).Counted(view);
        return meta.Applied == applied ? meta : throw new InvalidDataException($"the image stands at {meta.Applied}, not at {applied}");
    }

    /// <summary>Readers keep the views that they have. The files go with the last of them.</summary>
    public void Discard(IKeyValueEngine engine) => engine.Dispose(closed: () => Remove(engine));

    private void Remove(IKeyValueEngine closed) => Removing(() => home.Remove(closed));

    /// <summary>What cannot be removed only takes space.</summary>
    private void Removing(Action remove)
    {
        try
        {
            remove();
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            removalFailed(exception.Message);
        }
    }
}

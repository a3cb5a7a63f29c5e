using System.Runtime.InteropServices;
using Veche.Replica;

namespace Veche.Store.Engine.Rocks;

/// <summary>
/// An event listener for the errors of RocksDB's own threads. It keeps the last message, which the C API reports nowhere else, and keeps a lack of space from
/// stopping the database: the C API has no <c>Resume</c>, and RocksDB treats a used-up disk quota as fatal.
/// </summary>
internal sealed unsafe class BackgroundErrors
{
    /// <summary><c>BackgroundErrorReason::kCompaction</c>.</summary>
    private const uint Compaction = 1;

    /// <summary><c>BackgroundErrorReason::kManifestWrite</c>.</summary>
    private const uint ManifestWrite = 4;

    private volatile string? _last;
    private volatile bool _isDefragmenting;

    /// <summary>The newest error; null when there has been none.</summary>
    public string? Last => _last;

    /// <summary>True while a manual compaction runs.</summary>
    public bool IsDefragmenting
    {
        get => _isDefragmenting;
        set => _isDefragmenting = value;
    }

    /// <summary>
    /// Called when a change may be in the MANIFEST although it has failed, as after a failed sync. Called on the thread that made the change, from native
    /// code: it must not throw. Default: none.
    /// </summary>
    public Action? ManifestUncertain { get; set; }

    /// <summary>Listens to the database that is opened with these options. RocksDB destroys the listener when both are gone.</summary>
    public void ListenTo(RocksOptions options)
    {
        // RocksDB calls every callback without checking it for null.
        nint listener = RocksNative.CreateListener(
            GCHandle.ToIntPtr(GCHandle.Alloc(this)), &OnDestroyed, &Ignore, &Ignore, &Ignore, &Ignore, &Ignore, &Ignore, &Ignore, &OnError, &Ignore, &Ignore);
        RocksNative.AddListener(options.Handle, listener);
    }

    [UnmanagedCallersOnly]
    private static void OnError(nint state, uint reason, nint status)
    {
        var errors = (BackgroundErrors)GCHandle.FromIntPtr(state).Target!;
        byte* error = null;
        RocksNative.GetStatusError(status, &error);
        if (RocksError.Take(error) is not { } message)
        {
            return;
        }

        errors._last = message;
        if (reason == ManifestWrite && !message.Contains("While appending", StringComparison.Ordinal))
        {
            errors.ManifestUncertain?.Invoke();
        }

        // An automatic compaction on a full volume is a soft error: flushes go on, and RocksDB retries only when the free space suffices. Every other lack of
        // space is cleared here. RocksDB then retries an automatic compaction after a second, and begins a new MANIFEST with its next change.
        bool recoversByItself = reason == Compaction && !errors._isDefragmenting && message.StartsWith("IO error: No space left", StringComparison.Ordinal);
        if (OutOfSpace.IsNamedIn(message) && !recoversByItself)
        {
            RocksNative.ResetStatus(status);
        }
    }

    [UnmanagedCallersOnly]
    private static void OnDestroyed(nint state) => GCHandle.FromIntPtr(state).Free();

    [UnmanagedCallersOnly]
    private static void Ignore(nint state, nint info)
    {
        // Only errors matter here.
    }

    [UnmanagedCallersOnly]
    private static void Ignore(nint state, nint database, nint info)
    {
        // Only errors matter here.
    }
}

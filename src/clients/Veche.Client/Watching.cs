using Veche.Api;

namespace Veche.Client;

/// <summary>Which kinds of changes a watch delivers. The server filters them.</summary>
public enum WatchFilter
{
    /// <summary>Puts and deletions.</summary>
    None,

    /// <summary>Only puts.</summary>
    PutsOnly,

    /// <summary>Only deletions.</summary>
    DeletionsOnly,
}

/// <summary>Options of a watch.</summary>
public sealed record WatchOptions
{
    /// <summary>The first revision to deliver. Default 0: from now on.</summary>
    public long FromRevision { get; init; }

    /// <summary>Deliver the previous key-value with each change. Default false.</summary>
    public bool WantsPrevious { get; init; }

    /// <summary>Which kinds of changes to deliver. Default: all. A batch with <see cref="WatchBatch.IsReread"/> is not filtered.</summary>
    public WatchFilter Filter { get; init; }

    /// <summary>Deliver an empty batch with <see cref="WatchBatch.IsCreated"/> first, once the server has set the watch up. Default false.</summary>
    public bool WantsCreated { get; init; }

    /// <summary>Deliver the server's progress notifications, as empty batches with <see cref="WatchBatch.IsProgress"/>. Default false.</summary>
    public bool WantsProgress { get; init; }

    /// <summary>
    /// How long the watch is idle before it requests a progress notification, which keeps its resume point ahead of compaction. Default 5 seconds; from
    /// 1 ms to 1 day. etcd before 3.4.31 and 3.5.13 is not asked, because it may answer wrongly; it sends notifications at its own interval.
    /// </summary>
    public TimeSpan ProgressInterval { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// When changes were compacted before they were delivered, or the cluster was restored, read the current keys, deliver them as a batch with
    /// <see cref="WatchBatch.IsReread"/>, and continue. Default false: the watch throws <see cref="WatchCompactedException"/>.
    /// </summary>
    public bool RereadWhenCompacted { get; init; }

    /// <summary>
    /// After every lost connection, read the current keys instead of resuming. Suits a cache of a few keys: it is then correct after any restore,
    /// even one that a resumed watch cannot detect. Default false.
    /// </summary>
    public bool RereadWhenInterrupted { get; init; }

    /// <summary>
    /// For the command line: gets the member and the next revision when a stream is created, and the failure too when one is lost. May throw.
    /// </summary>
    internal Action<string, long, Grpc.Core.RpcException?>? StreamChanged { get; init; }
}

/// <summary>A change of a key.</summary>
/// <param name="IsDeletion">The key was deleted. Then only the key and the mod revision of <paramref name="Item"/> are set.</param>
/// <param name="Item">The key-value after the change.</param>
/// <param name="Previous">The key-value before the change, if it was requested and is not compacted.</param>
public sealed record Change(bool IsDeletion, Item Item, Item? Previous)
{
    internal static Change Of(Event one) =>
        new(one.Type == Event.Types.EventType.Delete, Item.Of(one.Kv), one.PrevKv is { } previous ? Item.Of(previous) : null);
}

/// <summary>Changes in revision order. The changes of one revision are never split across batches.</summary>
/// <param name="Revision">All changes up to this revision have been delivered.</param>
/// <param name="Changes">The changes.</param>
/// <param name="IsReread">Changes may have been missed, and the batch holds all current keys: a key that is not in it does not exist.</param>
public sealed record WatchBatch(long Revision, IReadOnlyList<Change> Changes, bool IsReread)
{
    /// <summary>The keys were read again because the cluster was found restored or replaced. <see cref="Revision"/> may be lower than before.</summary>
    public bool IsHistoryChanged { get; init; }

    /// <summary>The watch is set up: no later change will be missed. See <see cref="WatchOptions.WantsCreated"/>.</summary>
    public bool IsCreated { get; init; }

    /// <summary>A progress notification. See <see cref="WatchOptions.WantsProgress"/>.</summary>
    public bool IsProgress { get; init; }
}

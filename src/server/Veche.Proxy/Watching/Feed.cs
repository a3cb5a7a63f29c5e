using Veche.Proxy.Calls;

namespace Veche.Proxy.Watching;

/// <summary>One watch at the cluster, and the clients' watches that it serves.</summary>
internal sealed class Feed(FeedKey key, Caller caller, long start)
{
    public FeedKey Key => key;

    /// <summary>By whose right it was created.</summary>
    public Caller Caller => caller;

    public HashSet<Watcher> Watchers { get; } = [];

    /// <summary>The stream that it is on; null while an equal one is being created, whose answer it waits for.</summary>
    public Line? Line { get; set; }

    /// <summary>The first revision it asks for; 0 for those after now.</summary>
    public long Start { get; set; } = start;

    /// <summary>The member's name for it; only after it was created.</summary>
    public long Id { get; set; }

    public bool IsCreated { get; set; }

    /// <summary>The store's revision when it was created.</summary>
    public long CreatedAt { get; set; }

    /// <summary>Everything before this revision has been given to all its watchers.</summary>
    public long Next { get; set; }

    /// <summary>It has caught up with the present, so watchers that come to it do not wait for old history.</summary>
    public bool IsInPresent => IsCreated && Next > CreatedAt;
}

using Google.Protobuf;
using Veche.Api;

namespace Veche.Store.Watching;

/// <summary>One watch of a stream.</summary>
internal sealed class Watcher(WatchStream stream, long id, ByteString key, ByteString rangeEnd, WatchCreateRequest request, long startRevision)
{
    public WatchStream Stream { get; } = stream;

    public long Id { get; } = id;

    public ByteString Key { get; } = key;

    public ByteString RangeEnd { get; } = rangeEnd;

    public bool WantsPrevious { get; } = request.PrevKv;

    public bool WantsProgress { get; } = request.ProgressNotify;

    public bool WantsFragments { get; } = request.Fragment;

    private bool DropsPuts { get; } = request.Filters.Contains(WatchCreateRequest.Types.FilterType.Noput);

    private bool DropsDeletes { get; } = request.Filters.Contains(WatchCreateRequest.Types.FilterType.Nodelete);

    /// <summary>The revision that the client asked for; 0 for whatever comes next.</summary>
    public long StartRevision { get; } = request.StartRevision;

    /// <summary>First revision it has not been given yet.</summary>
    public long NextRevision { get; set; } = startRevision;

    /// <summary>True while the hub gives it events as they happen; false while it reads up from history.</summary>
    public bool IsSynced { get; set; }

    /// <summary>Its place among the synced watchers of the same keys.</summary>
    private int GroupIndex { get; set; }

    /// <summary>Its place in its stream's list of watchers that are behind.</summary>
    public LinkedListNode<Watcher> BehindNode => field ??= new(this);

    /// <summary>Its stream's queue has not taken all its events of the revision that is being given out.</summary>
    public bool HasMissedEvents { get; set; }

    public bool IsCanceled { get; set; }

    /// <summary>It has been told something since the last look, so it is not idle.</summary>
    public bool WasTold { get; set; }

    public bool Wants(Event.Types.EventType type) => type == Event.Types.EventType.Put ? !DropsPuts : !DropsDeletes;

    public void Join(List<Watcher> group)
    {
        GroupIndex = group.Count;
        group.Add(this);
    }

    /// <summary>The last watcher of the group takes its place.</summary>
    public void Leave(List<Watcher> group)
    {
        Watcher last = group[^1];
        last.GroupIndex = GroupIndex;
        group[GroupIndex] = last;
        group.RemoveAt(group.Count - 1);
    }
}

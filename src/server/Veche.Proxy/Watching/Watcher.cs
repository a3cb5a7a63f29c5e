using Veche.Api;
using Veche.Proxy.Calls;

namespace Veche.Proxy.Watching;

/// <summary>A watch as a client has it.</summary>
internal sealed class Watcher(ClientStream stream, Caller caller, FeedKey key, WatchCreateRequest request, long id)
{
    private readonly bool _skipsPuts = request.Filters.Contains(WatchCreateRequest.Types.FilterType.Noput);
    private readonly bool _skipsDeletes = request.Filters.Contains(WatchCreateRequest.Types.FilterType.Nodelete);

    public ClientStream Stream => stream;

    public Caller Caller => caller;

    public FeedKey Key => key;

    public long Id => id;

    public bool WantsProgress => request.ProgressNotify;

    public bool WantsFragments => request.Fragment;

    /// <summary>The first revision that it has not been given; 0 for those after now, while that is not known.</summary>
    public long Next { get; set; } = request.StartRevision;

    /// <summary>The client has been told that the watch is there.</summary>
    public bool IsTold { get; set; }

    /// <summary>Where its events come from; null when it has fallen behind, or has ended.</summary>
    public Feed? Feed { get; set; }

    public bool Wants(Event found) => found.Kv.ModRevision >= Next && !(found.Type == Event.Types.EventType.Put ? _skipsPuts : _skipsDeletes);
}

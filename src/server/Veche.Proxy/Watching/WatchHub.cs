using Google.Protobuf;
using Veche.Api;
using Veche.Proxy.Calls;
using Veche.Proxy.Members;

namespace Veche.Proxy.Watching;

/// <summary>
/// Merges the clients' watches. Each begins as a watch of its own at the cluster, so the member judges what its client may see and says where the
/// present is. As soon as nothing would be missed, it goes over to an older one of the same range, and its own ends.
/// </summary>
internal sealed partial class WatchHub(MemberPool members, KeySpace keys, TimeProvider time)
{
    /// <summary>Watches one client stream may have; a member has the same limit.</summary>
    private const int MostWatchers = 100_000;

    private readonly System.Threading.Lock _lock = new();
    private readonly Dictionary<FeedKey, List<Feed>> _feeds = [];
    private readonly Dictionary<Caller, List<Line>> _lines = [];
    private ResponseHeader _header = new();
    private long _watchers;

    /// <summary>Watches of all streams together: a third of the heap, at about 1 KiB each. A stream always gets its first.</summary>
    public long MaxWatchers { get; init; } = ProxyBudget.OfProcess.WatchBytes / 1024;

    /// <summary>Events that clients were given without the cluster having to send them again.</summary>
    public long EventsShared { get; private set; }

    /// <summary>Clients' watches that need none of their own at the cluster.</summary>
    public long CountShared()
    {
        lock (_lock)
        {
            return _feeds.Values.Sum(static group => group.Sum(static feed => Math.Max(0L, feed.Watchers.Count - 1)));
        }
    }

    /// <summary>Begins a watch of a client.</summary>
    public void Create(ClientStream stream, Caller caller, WatchCreateRequest request)
    {
        // No key means the smallest.
        ByteString key = request.Key.IsEmpty ? ByteString.CopyFrom(0) : request.Key;
        lock (_lock)
        {
            string? refusal = request.WatchId != 0 && stream.Watchers.ContainsKey(request.WatchId) ? "mvcc: duplicate watch ID provided on the WatchStream"
                : stream.Watchers.Count >= MostWatchers ? "etcdserver: too many watches on one stream"
                : Count(stream) >= MaxWatchers && stream.Counted > 0 ? RelayMemory.TooManyRequests.Detail
                : null;
            if (refusal is not null)
            {
                stream.Post(new WatchResponse { Header = _header, WatchId = -1, Created = true, Canceled = true, CancelReason = refusal });
                return;
            }

            while (stream.Watchers.ContainsKey(stream.NextId))
            {
                stream.NextId++;
            }

            long id = request.WatchId != 0 ? request.WatchId : stream.NextId++;
            var watcher = new Watcher(
                stream, caller, new FeedKey(keys.Inside(key), keys.EndInside(request.RangeEnd), request.PrevKv, caller.RequiresLeader), request, id);
            stream.Watchers.Add(id, watcher);
            stream.Answered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            Start([watcher]);
        }
    }

    /// <summary>Ends a watch of a client. An unknown one is not answered, as in etcd.</summary>
    public void Cancel(ClientStream stream, long id)
    {
        lock (_lock)
        {
            if (stream.Watchers.Remove(id, out Watcher? watcher))
            {
                Leave(watcher);
                Count(stream);
                stream.Post(new WatchResponse { Header = _header, WatchId = id, Canceled = true });
            }
        }
    }

    /// <summary>The client wants to know up to where it has been given everything.</summary>
    public void AskProgress(ClientStream stream)
    {
        lock (_lock)
        {
            Ask(stream);
        }
    }

    /// <summary>Whether a response with events may be sent in pieces.</summary>
    public bool WantsFragments(ClientStream stream, WatchResponse response)
    {
        if (response.Events.Count < 2)
        {
            return false;
        }

        lock (_lock)
        {
            return stream.Watchers.TryGetValue(response.WatchId, out Watcher? watcher) && watcher.WantsFragments;
        }
    }

    /// <summary>The client has taken what waited for it: the watches that missed something read it now.</summary>
    public void Resume(ClientStream stream)
    {
        lock (_lock)
        {
            if (stream.Behind.Count == 0)
            {
                return;
            }

            Watcher[] behind = [.. stream.Behind];
            stream.Behind.Clear();
            foreach (Watcher watcher in behind)
            {
                Start([watcher]);
            }
        }
    }

    /// <summary>The client is gone.</summary>
    public void Close(ClientStream stream)
    {
        lock (_lock)
        {
            foreach (Watcher watcher in stream.Watchers.Values)
            {
                Leave(watcher);
            }

            stream.Watchers.Clear();
            Count(stream);
        }
    }

    /// <summary>Counts a stream's watches anew, and returns those of all streams.</summary>
    private long Count(ClientStream stream)
    {
        _watchers += stream.Watchers.Count - stream.Counted;
        stream.Counted = stream.Watchers.Count;
        return _watchers;
    }

    /// <summary>Ends everything, for the proxy stops.</summary>
    public void Stop()
    {
        lock (_lock)
        {
            foreach (Line line in _lines.Values.SelectMany(static lines => lines).ToArray())
            {
                line.End();
            }
        }
    }

    /// <summary>A watch at the cluster for watchers of one caller that want the same.</summary>
    private void Start(IReadOnlyCollection<Watcher> watchers)
    {
        Watcher first = watchers.First();
        if (!_feeds.TryGetValue(first.Key, out List<Feed>? group))
        {
            _feeds.Add(first.Key, group = []);
        }

        long start = watchers.Min(static watcher => watcher.Next);
        Feed? feed = null;
        bool waits = false;
        if (start == 0 && group.Exists(feed => feed is { Start: 0, IsCreated: false, Line: not null } && feed.Caller == first.Caller))
        {
            // Ten thousand clients that come at once are not ten thousand requests: those who come while one is under way share the next.
            feed = group.Find(feed => feed.Line is null && feed.Caller == first.Caller);
            waits = true;
        }

        if (feed is null)
        {
            group.Add(feed = new Feed(first.Key, first.Caller, start));
        }

        foreach (Watcher watcher in watchers)
        {
            Join(watcher, feed);
        }

        if (!waits)
        {
            LineFor(feed.Caller).Create(feed);
        }
    }

    private static void Join(Watcher watcher, Feed feed)
    {
        watcher.Feed = feed;
        watcher.Stream.Arrangement++;
        feed.Watchers.Add(watcher);
    }

    private void Leave(Watcher watcher)
    {
        watcher.Stream.Behind.Remove(watcher);
        if (watcher.Feed is { } feed)
        {
            watcher.Feed = null;
            feed.Watchers.Remove(watcher);
            if (feed.Watchers.Count == 0)
            {
                Remove(feed);
                feed.Line?.Drop(feed);
                StartNext(feed);
            }
        }
    }

    private void Remove(Feed feed)
    {
        List<Feed> group = _feeds[feed.Key];
        group.Remove(feed);
        if (group.Count == 0)
        {
            _feeds.Remove(feed.Key);
        }
    }

    /// <summary>An answer has come, or nobody waits for it any more: those who came meanwhile are next.</summary>
    private void StartNext(Feed answered)
    {
        if (_feeds.TryGetValue(answered.Key, out List<Feed>? group) && group.Find(feed => feed.Line is null && feed.Caller == answered.Caller) is { } next
            && !group.Exists(feed => feed is { Start: 0, IsCreated: false, Line: not null } && feed.Caller == answered.Caller))
        {
            LineFor(next.Caller).Create(next);
        }
    }

    private Line LineFor(Caller caller)
    {
        if (!_lines.TryGetValue(caller, out List<Line>? lines))
        {
            _lines.Add(caller, lines = []);
        }

        Line? line = lines.Find(static line => line.HasRoom);
        if (line is null)
        {
            lines.Add(line = new Line(this, members, caller, time));
            _ = Task.Run(line.RunAsync);
        }

        return line;
    }

    private void Ask(ClientStream stream)
    {
        // An answer that is already under way says nothing of a watch that the member has not created yet.
        Line?[] lines = [.. stream.Watchers.Values.Select(static watcher => watcher.Feed is { IsCreated: true } feed ? feed.Line : null).Distinct()];
        stream.AsksAgain = lines.Contains(null);
        if (!stream.AsksAgain)
        {
            var question = new ProgressQuestion(stream, lines.Length);
            foreach (Line? line in lines)
            {
                line!.Ask(question);
            }
        }
    }
}

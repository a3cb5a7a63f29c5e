using Grpc.Core;
using Veche.Api;

namespace Veche.Proxy.Watching;

/// <summary>What the cluster says, and who is to hear it.</summary>
internal sealed partial class WatchHub
{
    /// <summary>Texts by which a member says that a token is no longer good, rather than that its owner may not watch.</summary>
    private static readonly string[] StaleToken = ["etcdserver: invalid auth token", "etcdserver: revision of auth store is old"];

    public void Take(Line line, WatchResponse response)
    {
        foreach (Event happened in response.Events)
        {
            keys.Show(happened.Kv);
            keys.Show(happened.PrevKv);
        }

        lock (_lock)
        {
            _header = response.Header;
            if (response.Created)
            {
                if (line.TakeCreated(response) is { } asked)
                {
                    Answer(line, asked, response);
                    StartNext(asked);
                }
            }
            else if (response.WatchId < 0)
            {
                Answer(line, response);
            }
            else if (line.Find(response.WatchId) is { } feed)
            {
                if (response.Canceled)
                {
                    Cancelled(line, feed, response);
                }
                else
                {
                    Deliver(feed, response);
                    Merge(feed);
                }
            }
        }
    }

    /// <summary>The stream has failed, and another member is there: whoever shared a watch by the right of somebody else has to ask in its own name.</summary>
    public void Restart(Line line)
    {
        lock (_lock)
        {
            foreach (Feed feed in line.Feeds.Where(static feed => feed.IsCreated).ToArray())
            {
                Settle(feed);
                Watcher[] strangers = [.. feed.Watchers.Where(watcher => watcher.Caller != feed.Caller)];
                feed.Watchers.ExceptWith(strangers);
                if (feed.Watchers.Count == 0)
                {
                    Remove(feed);
                    line.Feeds.Remove(feed);
                }
                else
                {
                    feed.Start = feed.Watchers.Min(static watcher => watcher.Next);
                }

                StartByCaller(strangers);
            }

            line.Restart();
            line.EndWhenIdle();
        }
    }

    /// <summary>The stream has ended for good: its clients hear why.</summary>
    public void End(Line line, Status status)
    {
        lock (_lock)
        {
            Remove(line);
            foreach (Feed feed in line.Feeds)
            {
                Settle(feed);
                Remove(feed);
                foreach (Watcher watcher in feed.Watchers.Where(watcher => watcher.Caller == feed.Caller))
                {
                    watcher.Feed = null;
                    watcher.Stream.End(status);
                }

                StartByCaller(feed.Watchers.Where(watcher => watcher.Caller != feed.Caller));
                StartNext(feed);
            }

            line.Feeds.Clear();
        }
    }

    public void Remove(Line line)
    {
        if (_lines.TryGetValue(line.Caller, out List<Line>? lines) && lines.Remove(line) && lines.Count == 0)
        {
            _lines.Remove(line.Caller);
        }
    }

    /// <summary>Writes down for each watcher what it has been given, before they part.</summary>
    private static void Settle(Feed feed)
    {
        foreach (Watcher watcher in feed.Watchers.Where(static watcher => watcher.IsTold))
        {
            watcher.Next = Math.Max(watcher.Next, feed.Next);
        }
    }

    private void StartByCaller(IEnumerable<Watcher> watchers)
    {
        foreach (var caller in watchers.GroupBy(static watcher => watcher.Caller).ToArray())
        {
            Start([.. caller]);
        }
    }

    private void Answer(Line line, Feed feed, WatchResponse response)
    {
        if (response.Canceled)
        {
            Remove(feed);
            line.EndWhenIdle();
            foreach (Watcher watcher in feed.Watchers)
            {
                Refuse(watcher, response);
            }

            return;
        }

        feed.IsCreated = true;
        feed.CreatedAt = response.Header.Revision;
        feed.Next = feed.Start == 0 ? response.Header.Revision + 1 : feed.Start;
        foreach (Watcher watcher in feed.Watchers)
        {
            watcher.Next = Math.Max(watcher.Next, feed.Start == 0 ? feed.Next : 0);
            if (!watcher.IsTold)
            {
                watcher.IsTold = true;
                watcher.Stream.Post(new WatchResponse { Header = response.Header, WatchId = watcher.Id, Created = true });
                watcher.Stream.Answered.TrySetResult();
            }

            if (watcher.Stream.AsksAgain)
            {
                Ask(watcher.Stream);
            }
        }

        Merge(feed);
    }

    private static void Refuse(Watcher watcher, WatchResponse response)
    {
        watcher.Feed = null;
        if (watcher.IsTold && StaleToken.Any(text => response.CancelReason.Contains(text, StringComparison.Ordinal)))
        {
            // Its client has a newer one, or gets one, when it connects again; and goes on from where it was.
            watcher.Stream.End(new Status(StatusCode.Unavailable, "veche: the cluster no longer accepts the token of this stream"));
            return;
        }

        WatchResponse told = response.Clone();
        told.WatchId = watcher.IsTold ? watcher.Id : -1;
        told.Created = !watcher.IsTold;
        watcher.Stream.Watchers.Remove(watcher.Id);
        watcher.Stream.Post(told);
        watcher.Stream.Answered.TrySetResult();
    }

    /// <summary>A member has ended a watch, for its history is compacted or for another reason that concerns who had asked for it.</summary>
    private void Cancelled(Line line, Feed feed, WatchResponse response)
    {
        Settle(feed);
        Remove(feed);
        line.Forget(feed);
        List<Watcher> others = [];
        foreach (Watcher watcher in feed.Watchers)
        {
            if (response.CompactRevision > 0 ? watcher.Next < response.CompactRevision : watcher.Caller == feed.Caller)
            {
                watcher.Feed = null;
                watcher.Stream.Watchers.Remove(watcher.Id);
                WatchResponse told = response.Clone();
                told.WatchId = watcher.Id;
                watcher.Stream.Post(told);
            }
            else
            {
                others.Add(watcher);
            }
        }

        StartByCaller(others);
        line.EndWhenIdle();
    }

    private void Deliver(Feed feed, WatchResponse response)
    {
        bool isProgress = response.Events.Count == 0;
        long next = (isProgress ? response.Header.Revision : response.Events[^1].Kv.ModRevision) + 1;
        long bytes = response.CalculateSize();
        List<Watcher> behind = [];
        foreach (Watcher watcher in feed.Watchers)
        {
            var told = new WatchResponse { Header = response.Header, WatchId = watcher.Id };
            told.Events.AddRange(response.Events.Where(watcher.Wants));
            bool isToTell = isProgress ? watcher.WantsProgress : told.Events.Count > 0;
            if (isToTell && !watcher.Stream.TryPost(told, bytes))
            {
                behind.Add(watcher);
            }
        }

        EventsShared += response.Events.Count * Math.Max(0L, feed.Watchers.Count - 1);
        foreach (Watcher watcher in behind)
        {
            watcher.Next = Math.Max(watcher.Next, feed.Next);
            Leave(watcher);
            watcher.Stream.Behind.Add(watcher);

            // The answer to an open progress request would pass the events that it has just missed.
            watcher.Stream.Arrangement++;
            watcher.Stream.Wake();
        }

        feed.Next = Math.Max(feed.Next, next);
    }

    /// <summary>
    /// Joins two watches of one range when nobody misses anything by it: the older one has yet to bring all that comes next to the other's watchers.
    /// </summary>
    private void Merge(Feed feed)
    {
        if (feed.Watchers.Count == 0 || _feeds[feed.Key].Find(other => other != feed && other.IsInPresent && other.Next <= feed.Next) is not { } older)
        {
            return;
        }

        Settle(feed);
        foreach (Watcher watcher in feed.Watchers)
        {
            Join(watcher, older);
        }

        feed.Watchers.Clear();
        Remove(feed);
        feed.Line!.Drop(feed);
    }

    private void Answer(Line line, WatchResponse response)
    {
        // A member answers several questions at once, but not those that are asked again below.
        for (int left = line.Questions.Count; left > 0; left--)
        {
            ProgressQuestion question = line.Questions.Dequeue();
            question.Revision = Math.Min(question.Revision, response.Header.Revision);
            if (--question.Left > 0)
            {
                continue;
            }

            if (question.Arrangement != question.Stream.Arrangement)
            {
                Ask(question.Stream);
                continue;
            }

            ResponseHeader header = response.Header.Clone();
            header.Revision = question.Revision;
            question.Stream.Post(new WatchResponse { Header = header, WatchId = -1 });
        }
    }
}

using System.Threading.Channels;
using Grpc.Core;
using Veche.Api;
using Veche.Proxy.Calls;
using Veche.Proxy.Members;

namespace Veche.Proxy.Watching;

/// <summary>A stream of watches to one member after the other. What it has is guarded by the hub's lock.</summary>
internal sealed class Line(WatchHub hub, MemberPool members, Caller caller, TimeProvider time)
{
    /// <summary>Watches on one stream; more go onto another.</summary>
    private const int MostFeeds = 1000;

    private readonly CancellationTokenSource _end = new();
    private readonly Queue<Feed?> _creating = new();
    private readonly Dictionary<long, Feed> _byId = [];
    private Channel<WatchRequest> _requests = Channel.CreateUnbounded<WatchRequest>(new UnboundedChannelOptions { SingleReader = true });

    public Caller Caller => caller;

    public HashSet<Feed> Feeds { get; } = [];

    public bool HasRoom => Feeds.Count < MostFeeds;

    /// <summary>Clients that asked how far everything is, and wait for the member's word.</summary>
    public Queue<ProgressQuestion> Questions { get; } = new();

    /// <summary>Asks the member for a watch. Its answers come in the order of these.</summary>
    public void Create(Feed feed)
    {
        feed.Line = this;
        feed.IsCreated = false;
        Feeds.Add(feed);
        _creating.Enqueue(feed);
        _requests.Writer.TryWrite(new WatchRequest
        {
            CreateRequest = new WatchCreateRequest
            {
                Key = feed.Key.Key,
                RangeEnd = feed.Key.RangeEnd,
                StartRevision = feed.Start,
                PrevKv = feed.Key.WithPrevious,
                ProgressNotify = true,
            },
        });
    }

    public void Ask(ProgressQuestion question)
    {
        Questions.Enqueue(question);
        _requests.Writer.TryWrite(new WatchRequest { ProgressRequest = new WatchProgressRequest() });
    }

    /// <summary>Ends a watch that nobody needs any more, and the stream with its last one.</summary>
    public void Drop(Feed feed)
    {
        Feeds.Remove(feed);
        if (feed.IsCreated)
        {
            Cancel(feed.Id);
        }

        EndWhenIdle();
    }

    /// <summary>Ends the stream when nothing is on it.</summary>
    public void EndWhenIdle()
    {
        if (Feeds.Count == 0)
        {
            End();
        }
    }

    /// <summary>Not at once: what waits for it must not go on below the hub's lock.</summary>
    public void End()
    {
        hub.Remove(this);
        _ = _end.CancelAsync();
    }

    /// <summary>Whose creation is answered; null when it was dropped meanwhile.</summary>
    public Feed? TakeCreated(WatchResponse response)
    {
        if (!_creating.TryDequeue(out Feed? feed) || feed is null || !Feeds.Contains(feed))
        {
            Cancel(response.WatchId);
            return null;
        }

        if (response.Canceled)
        {
            Feeds.Remove(feed);
            return feed;
        }

        feed.Id = response.WatchId;
        _byId[feed.Id] = feed;
        return feed;
    }

    public Feed? Find(long id) => _byId.GetValueOrDefault(id);

    public void Forget(Feed feed)
    {
        _byId.Remove(feed.Id);
        Feeds.Remove(feed);
    }

    /// <summary>Asks the next member for everything anew.</summary>
    public void Restart()
    {
        _creating.Clear();
        _byId.Clear();
        _requests.Writer.TryComplete();
        _requests = Channel.CreateUnbounded<WatchRequest>(new UnboundedChannelOptions { SingleReader = true });
        foreach (Feed feed in Feeds.ToArray())
        {
            Create(feed);
        }

        for (int left = Questions.Count; left > 0; left--)
        {
            Ask(Questions.Dequeue());
        }
    }

    public async Task RunAsync()
    {
        var patience = new Patience(members, caller.RequiresLeader, time);
        while (true)
        {
            MemberLink member = members.Current;
            Status status = await ServeAsync(member, patience).ConfigureAwait(false);
            try
            {
                if (!_end.IsCancellationRequested)
                {
                    if (await patience.TryAgainAsync(member, status, _end.Token).ConfigureAwait(false))
                    {
                        hub.Restart(this);
                        continue;
                    }

                    hub.End(this, status);
                }
            }
            catch (OperationCanceledException)
            {
                // Nobody needs it any more.
            }

            return;
        }
    }

    private void Cancel(long id)
    {
        if (id >= 0)
        {
            _byId.Remove(id);
            _requests.Writer.TryWrite(new WatchRequest { CancelRequest = new WatchCancelRequest { WatchId = id } });
        }
    }

    private Task<Status> ServeAsync(MemberLink member, Patience patience) => MemberStream.RunAsync(
        new Watch.WatchClient(member.Invoker).Watch,
        [.. caller.Headers, new Metadata.Entry(Server.SharedWatches.Header, "true")],
        _requests.Reader,
        response =>
        {
            patience.Succeeded(member);
            hub.Take(this, response);
        },
        _end.Token);
}

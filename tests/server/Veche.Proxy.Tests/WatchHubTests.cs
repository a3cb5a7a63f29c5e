using Grpc.Core;
using Veche.Api;
using Veche.Proxy.Calls;
using Veche.Proxy.Members;
using Veche.Proxy.Watching;

namespace Veche.Proxy.Tests;

/// <summary>
/// Shared watches while creations, events, failures and slow clients overlap. The member stays silent, and each test hands its responses to the hub.
/// </summary>
public sealed class WatchHubTests : IAsyncLifetime
{
    private static readonly Caller Ann = new("ann", [], RequiresLeader: false);
    private static readonly Caller Bob = new("bob", [], RequiresLeader: false);

    private ScriptedMember _member = null!;
    private MemberPool _pool = null!;
    private WatchHub _hub = null!;
    private long _lastId;

    public async ValueTask InitializeAsync()
    {
        _member = await ScriptedMember.StartAsync();
        _pool = _member.CreatePool(1);
        _hub = new WatchHub(_pool, new KeySpace(new GrpcProxyOptions().Namespace), new StoppedClock());
    }

    public async ValueTask DisposeAsync()
    {
        _hub.Stop();
        _pool.Dispose();
        await _member.DisposeAsync();
    }

    [Fact]
    public void Watches_beyond_the_limit_of_all_streams_are_refused_except_the_first_of_a_stream()
    {
        _hub = new WatchHub(_pool, new KeySpace(new GrpcProxyOptions().Namespace), new StoppedClock()) { MaxWatchers = 3 };
        ClientStream first = new(), second = new();
        int Fill(ClientStream stream)
        {
            for (int i = 0; i < 5; i++)
            {
                _hub.Create(stream, Ann, new WatchCreateRequest { Key = B("k") });
            }

            return stream.Watchers.Count;
        }

        Assert.Equal((3, 1), (Fill(first), Fill(second)));
        _hub.Close(first);
        Assert.Equal(3, Fill(second));
    }

    [Fact]
    public void A_watch_is_not_answered_by_a_creation_that_was_sent_before_it()
    {
        (Watcher first, Watcher second) = (Watch(Ann), Watch(Ann));
        Created(first, 5);
        Assert.Empty(Read(second));

        Created(second, 7);
        Events(first, 6, 7, 8);
        Assert.Equal(["created 5", "6", "7", "8"], Read(first));
        Assert.Equal(["created 7", "8"], Read(second));
    }

    [Fact]
    public void A_watch_that_waits_for_a_creation_does_not_share_the_next_with_another_user()
    {
        (Watcher ann, Watcher annAgain, Watcher bob, Watcher bobAgain) = (Watch(Ann), Watch(Ann), Watch(Bob), Watch(Bob));
        Created(ann, 5);
        Created(annAgain, 5);

        Assert.Empty(Read(bob).Concat(Read(bobAgain)));
    }

    [Fact]
    public void A_watch_that_waits_for_a_creation_goes_on_when_that_client_leaves_and_does_not_take_its_answer()
    {
        Watcher other = Created(Watch(Ann, key: "other"), 5);
        (Watcher leaving, Watcher waiting) = (Watch(Ann), Watch(Ann));
        _hub.Close(leaving.Stream);
        Assert.NotNull(waiting.Feed!.Line);

        Created(other, 6);
        Assert.Empty(Read(waiting));
        Assert.Equal(["created 7"], Read(Created(waiting, 7)));
    }

    [Fact]
    public void A_watch_does_not_join_one_that_is_ahead_of_it()
    {
        Watcher ahead = Created(Watch(Ann), 5);
        Watcher behind = Watch(Bob);
        Events(ahead, 6);
        Created(behind, 5);
        Assert.NotSame(ahead.Feed, behind.Feed);

        Events(behind, 6);
        Events(ahead, 7);
        Assert.Equal(["created 5", "6", "7"], Read(behind));
    }

    [Fact]
    public void A_watch_does_not_join_one_that_replays_history()
    {
        Watcher replaying = Created(Watch(Ann, start: 2), 9);
        Watcher present = Created(Watch(Bob), 9);

        Assert.NotSame(replaying.Feed, present.Feed);
    }

    [Fact]
    public void A_watch_that_joins_a_slower_one_gets_no_event_twice()
    {
        Watcher slow = Created(Watch(Ann), 5);
        Watcher fast = Created(Watch(Bob, start: 4), 5);
        Events(fast, 4, 5, 6, 7);
        Assert.Same(slow.Feed, fast.Feed);

        Events(slow, 6, 7, 8);
        Assert.Equal(["created 5", "4", "5", "6", "7", "8"], Read(fast));
    }

    [Fact]
    public void After_a_failover_a_watch_resumes_behind_its_last_event_and_is_not_created_twice()
    {
        Watcher watcher = Created(Watch(Ann), 5);
        Events(watcher, 6, 7);
        _hub.Restart(watcher.Feed!.Line!);
        Assert.Equal(8, watcher.Feed.Start);

        Events(Created(watcher, 9), 8, 9);
        Assert.Equal(["created 5", "6", "7", "8", "9"], Read(watcher));
    }

    [Fact]
    public void After_a_failover_each_user_of_a_shared_watch_is_authorized_again()
    {
        (Watcher ann, Watcher bob) = Shared();
        _hub.Restart(ann.Feed!.Line!);
        Assert.Equal((Bob, 7), (bob.Feed!.Caller, bob.Feed.Start));

        _hub.Take(bob.Feed.Line!, new WatchResponse { Header = At(6), WatchId = -1, Created = true, Canceled = true, CancelReason = "permission denied" });
        Events(Created(ann, 6), 7);
        Assert.Equal(["7"], Read(ann));
        Assert.Equal(["canceled"], Read(bob));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_shared_watch_that_ends_for_its_owner_goes_on_for_other_users(bool streamEnds)
    {
        (Watcher ann, Watcher bob) = Shared();
        if (streamEnds)
        {
            _hub.End(ann.Feed!.Line!, new Status(StatusCode.PermissionDenied, "permission denied"));
        }
        else
        {
            Send(ann, new WatchResponse { Header = At(6), Canceled = true });
        }

        Assert.Null(ann.Feed);
        Assert.Null(bob.Stream.Ended);
        Assert.Equal((Bob, 7), (bob.Feed?.Caller, bob.Feed?.Start));
    }

    [Fact]
    public void A_compaction_cancels_only_the_watches_that_needed_the_compacted_revisions()
    {
        (Watcher early, Watcher late) = (Created(Watch(Ann), 5), Created(Watch(Ann), 9));
        Send(early, new WatchResponse { Header = At(9), Canceled = true, CompactRevision = 8 });

        Assert.Equal(["created 5", "canceled"], Read(early));
        Assert.Equal(["created 9"], Read(late));
        Assert.Equal(10, late.Feed!.Start);
    }

    [Fact]
    public void A_slow_client_resumes_at_the_first_event_that_it_missed()
    {
        Watcher watcher = Created(Watch(Ann), 5);
        Events(watcher, 6);
        Overflow(watcher, 7);
        _hub.Resume(watcher.Stream);

        Assert.Equal(7, watcher.Feed!.Start);
    }

    [Fact]
    public void A_watch_that_is_cancelled_while_it_is_behind_is_not_resumed()
    {
        Watcher watcher = Created(Watch(Ann), 5);
        Overflow(watcher, 6);
        _hub.Cancel(watcher.Stream, watcher.Id);
        _hub.Resume(watcher.Stream);

        Assert.Null(watcher.Feed);
    }

    [Fact]
    public void Progress_is_the_lowest_revision_of_all_streams_that_serve_the_client()
    {
        (_, Watcher shared) = Shared();
        Watcher own = Created(Watch(Bob, key: "other", stream: shared.Stream), 6);
        _hub.AskProgress(own.Stream);
        Progress(shared.Feed!.Line!, 7);
        Assert.Equal(["created 6"], Read(own));

        Progress(own.Feed!.Line!, 9);
        Assert.Equal(["progress 7"], Read(own));
    }

    [Fact]
    public void Progress_is_asked_for_again_when_a_watch_has_moved_to_a_slower_stream()
    {
        Watcher slow = Created(Watch(Ann), 5);
        Watcher moving = Created(Watch(Bob, start: 5), 5);
        Line fast = Created(Watch(Bob, key: "other"), 5).Feed!.Line!;
        _hub.AskProgress(moving.Stream);
        Events(moving, 5);
        Progress(fast, 9);
        Events(slow, 9);
        Progress(slow.Feed!.Line!, 9);

        Assert.Equal(["created 5", "5", "9", "progress 9"], Read(moving));
    }

    [Fact]
    public void Progress_does_not_pass_events_that_a_slow_client_missed_after_it_asked()
    {
        (Watcher other, Watcher watcher) = (Created(Watch(Ann, key: "other"), 5), Created(Watch(Ann), 5));
        Line line = other.Feed!.Line!;
        _hub.AskProgress(watcher.Stream);
        _hub.AskProgress(other.Stream);
        Overflow(watcher, 6);
        Progress(line, 6);
        Assert.Equal(["created 5"], Read(watcher));
        Assert.Equal(["created 5", "progress 6"], Read(other));

        _hub.Resume(watcher.Stream);
        Events(Created(watcher, 6), 6);
        Progress(line, 6);
        Assert.Equal(["6", "progress 6"], Read(watcher));
    }

    [Fact]
    public void Progress_that_was_sent_before_a_watch_resumed_does_not_count_for_it()
    {
        Watcher other = Created(Watch(Ann, key: "other"), 5);
        Watcher watcher = Created(Watch(Ann), 5);
        Overflow(watcher, 6);
        _hub.AskProgress(other.Stream);
        _hub.Resume(watcher.Stream);
        _hub.AskProgress(watcher.Stream);
        Progress(other.Feed!.Line!, 6);
        Events(Created(watcher, 6), 6);
        Progress(other.Feed.Line!, 6);

        Assert.Equal(["created 5", "6", "progress 6"], Read(watcher));
    }

    private static ResponseHeader At(long revision) => new() { Revision = revision };

    /// <summary>Takes what waits for the watcher's client. An event is its revision.</summary>
    private static List<string> Read(Watcher watcher)
    {
        List<string> read = [];
        while (watcher.Stream.TryTake(out WatchResponse? response, out _))
        {
            read.AddRange(response switch
            {
                { Canceled: true } => ["canceled"],
                { Created: true } => [$"created {response.Header.Revision}"],
                { Events.Count: 0 } => [$"progress {response.Header.Revision}"],
                _ => response.Events.Select(static change => $"{change.Kv.ModRevision}"),
            });
        }

        return read;
    }

    private Watcher Watch(Caller caller, string key = "k", long start = 0, ClientStream? stream = null)
    {
        stream ??= new ClientStream();
        _hub.Create(stream, caller, new WatchCreateRequest { Key = B(key), StartRevision = start, WatchId = ++_lastId });
        return stream.Watchers[_lastId];
    }

    /// <summary>Bob's watch is served by Ann's, and both clients have read revision 6.</summary>
    private (Watcher Ann, Watcher Bob) Shared()
    {
        (Watcher ann, Watcher bob) = (Created(Watch(Ann), 5), Created(Watch(Bob), 5));
        Events(ann, 6);
        Assert.Equal(Read(ann), Read(bob));
        return (ann, bob);
    }

    /// <summary>Answers the oldest open creation on the watcher's stream to the member.</summary>
    private Watcher Created(Watcher watcher, long revision)
    {
        _hub.Take(watcher.Feed!.Line!, new WatchResponse { Header = At(revision), Created = true, WatchId = ++_lastId });
        return watcher;
    }

    private void Events(Watcher watcher, params long[] revisions) => Send(watcher, new WatchResponse
    {
        Header = At(revisions[^1]),
        Events = { revisions.Select(static revision => new Event { Kv = new KeyValue { Key = B("k"), ModRevision = revision } }) },
    });

    /// <summary>Sends an event that does not fit behind what waits for the client.</summary>
    private void Overflow(Watcher watcher, long revision)
    {
        var large = new KeyValue { Key = B("k"), ModRevision = revision, Value = Google.Protobuf.UnsafeByteOperations.UnsafeWrap(new byte[8 << 20]) };
        Send(watcher, new WatchResponse { Header = At(revision), Events = { new Event { Kv = large } } });
        Assert.Null(watcher.Feed);
    }

    private void Progress(Line line, long revision) => _hub.Take(line, new WatchResponse { Header = At(revision), WatchId = -1 });

    private void Send(Watcher watcher, WatchResponse response)
    {
        response.WatchId = watcher.Feed!.Id;
        _hub.Take(watcher.Feed.Line!, response);
    }
}

using Veche.Api;
using Veche.Store.Watching;

namespace Veche.Store.Tests.Watching;

/// <summary>How watches begin and end, when the caller is woken, and who hears of progress.</summary>
public sealed class WatchStreamTests
{
    private readonly WatchedStore _store = new();

    [Fact]
    public void Chosen_ids_skip_those_that_the_client_has_taken()
    {
        _store.Create("a", id: 1);
        _store.Create("a", id: 2);
        _store.Create("a");
        _store.Create("a");
        _store.Stream.Cancel(3);
        _store.Stream.Cancel(3);
        _store.Create("a");
        Assert.Equal("1@1 created, 2@1 created, 0@1 created, 3@1 created, 3@1 canceled, 4@1 created", _store.Pump());
    }

    [Theory]
    [InlineData("b", "b", false)]
    [InlineData("b", "a", false)]
    [InlineData("b", "\0a", false)]
    [InlineData("b", "\0", true)]
    [InlineData("b", "b\0", true)]
    [InlineData("", "", true)]
    public void A_range_must_have_a_key(string key, string end, bool isAccepted)
    {
        _store.Create(key, end);
        Assert.Equal(isAccepted ? "0@1 created" : "-1@1 created canceled", _store.Pump());
    }

    [Fact]
    public void A_stream_has_a_limit_of_watches()
    {
        var request = new WatchCreateRequest { Key = B("a") };
        for (int i = 0; i <= WatchStream.MaxWatchers; i++)
        {
            _store.Stream.Create(request);
        }

        Assert.Equal(100_000, _store.Hub.WatcherCount);
        Assert.Equal("etcdserver: too many watches on one stream", WatchedStore.Drain(_store.Stream)[^1].CancelReason);
    }

    [Fact]
    public void A_watch_from_the_current_revision_gets_that_revision()
    {
        _store.Put("a", "a");
        _store.Create("a", start: 3);
        _store.Create("b", start: 3);
        Assert.Equal("0@3 created, 1@3 created, 0@3 a", _store.Pump());
    }

    [Fact]
    public void Watches_and_unsent_confirmations_count_as_state()
    {
        _store.Create("abc", "de");
        _store.Create(string.Empty);
        Assert.Equal([(B("abc"), B("de")), (B("\0"), B(string.Empty))], _store.Stream.Ranges());
        Assert.Equal(6 + (4 * 256), _store.Stream.StateBytes);
        _store.Stream.Cancel(0);
        _store.Pump();
        Assert.Equal(1 + 256, _store.Stream.StateBytes);
    }

    [Fact]
    public void A_canceled_watch_gets_neither_queued_nor_later_events()
    {
        _store.Create("a");
        _store.Pump();
        _store.Put("a");
        _store.Stream.Cancel(0);
        _store.Put("a");
        Assert.Equal((0, 1), (_store.Hub.WatcherCount, _store.Hub.PendingEventCount));
        Assert.Equal("0@2 canceled", _store.Pump());
    }

    [Fact]
    public void A_closed_stream_keeps_nothing_and_takes_nothing()
    {
        _store.Create("a");
        _store.Create("a", "b");
        _store.Create("a", start: 1);
        _store.Put("a");
        Assert.Equal((1, 3, 1, 2), (_store.Hub.StreamCount, _store.Hub.WatcherCount, _store.Hub.SlowWatcherCount, _store.Hub.PendingEventCount));
        _store.Stream.Dispose();
        _store.Create("a");
        _store.Put("a");
        Assert.Equal((0, 0L, 0, 0), (_store.Hub.StreamCount, _store.Stream.StateBytes, _store.Stream.BehindCount, _store.Stream.QueuedCount));
        Assert.Empty(_store.Pump());
    }

    [Fact]
    public void Whatever_may_lead_to_a_response_wakes_the_caller_once()
    {
        Action[] causes =
        [
            () => _store.Create("a", progress: true), () => _store.Create("b", "a"), _store.Stream.NotifyIdle, _store.Stream.RequestProgress,
            () => _store.Put("a", "a"), _store.Hub.Reset, () => _store.Stream.Cancel(0),
        ];
        Assert.All(causes, cause =>
        {
            _store.Wakes = 0;
            cause();
            Assert.Equal(1, _store.Wakes);
            _store.Pump();
        });
    }

    [Fact]
    public void Watches_that_are_behind_take_turns_and_need_no_wake()
    {
        _store.Put("a", "a", "a");
        _store.Stream.HistoryEventsPerPump = 2;
        _store.Create("a", start: 1);
        Assert.Equal(("0@4 created, 0@3 a a", true), _store.PumpOnce());
        _store.Put("a", "a");
        _store.Create("a", start: 4);
        Assert.Equal(("1@6 created, 0@5 a a, 1@5 a a, 0@6 a, 1@6 a", 1), (_store.Pump(), _store.Wakes));
    }

    [Theory]
    [InlineData(false, "0@2 canceled")]
    [InlineData(true, "")]
    public void A_watch_that_ends_while_its_page_is_read_does_not_get_the_page(bool closes, string later)
    {
        _store.Put("a");
        _store.Create("a", start: 1);
        _store.Engine.AtNextReader = closes ? _store.Stream.Dispose : () => _store.Stream.Cancel(0);
        Assert.Equal(("0@2 created", !closes), _store.PumpOnce());
        Assert.Equal(later, _store.Pump());
    }

    [Fact]
    public void Progress_follows_an_event_that_arrives_during_the_pump()
    {
        _store.Create("a");
        _store.Pump();
        _store.Stream.RequestProgress();
        _store.Create("b", start: 1);
        _store.Engine.AtNextReader = () =>
        {
            _store.Put("a");
            _store.Stream.Cancel(1);
        };
        Assert.Equal("1@1 created, 1@2 canceled, 0@2 a, -1@2", _store.Pump());
        Assert.Empty(_store.Pump());
    }

    [Fact]
    public void A_pump_says_that_an_event_has_arrived_meanwhile()
    {
        _store.Put("x", "x");
        _store.Data.Compact(3);
        _store.Create("a");
        _store.Create("b", start: 1);
        _store.Engine.AtNextReader = () => _store.Put("a");
        Assert.Equal(("0@3 created, 1@3 created, 1@0 canceled before 3", true), _store.PumpOnce());
        Assert.Equal(("0@4 a", false), _store.PumpOnce());
    }

    [Fact]
    public void A_watch_of_the_future_holds_back_progress_until_it_is_canceled()
    {
        _store.Create("a");
        _store.Stream.RequestProgress();
        _store.Create("a", start: 2);
        Assert.Equal("0@1 created, 1@1 created", _store.Pump());
        _store.Stream.Cancel(1);
        _store.Stream.RequestProgress();
        Assert.Equal("1@1 canceled, -1@1", _store.Pump());
    }

    [Fact]
    public void Only_a_watch_that_asked_and_heard_nothing_since_the_last_look_is_idle()
    {
        _store.Put("past");
        _store.Create("unasked");
        _store.Create("live", progress: true);
        _store.Create("past", start: 1, progress: true);
        _store.Create("idle", progress: true);
        _store.Put("live");
        _store.Pump();
        _store.Stream.NotifyIdle();
        Assert.Equal("3@3", _store.Pump());
        _store.Stream.NotifyIdle();
        Assert.Equal("1@3, 2@3, 3@3", _store.Pump());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void An_idle_notice_never_overtakes_an_event(long start)
    {
        _store.Create("a", start: start, progress: true);
        _store.Put("a");
        _store.Stream.NotifyIdle();
        _store.Stream.NotifyIdle();
        Assert.Equal("0@1 created, 0@2 a", _store.Pump());
    }
}

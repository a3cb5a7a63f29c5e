using Veche.Drills;
using Veche.Drills.Judging;
using static Veche.Cli.Tests.Drills.Scene;

namespace Veche.Cli.Tests.Drills;

public sealed class WatchCheckTests
{
    private readonly Scene _scene = new();

    [Theory]
    [InlineData(4, true)]
    [InlineData(5, false)]
    public void An_event_happened_when_half_of_the_watches_that_got_so_far_show_it(int thirdRevision, bool happened)
    {
        _scene.Watch(Put("/a", 5), Put("/a", 5));
        _scene.Watch(Put("/b", 6));
        _scene.Watch(Put("/c", thirdRevision));
        Assert.Equal((6, happened), (_scene.Seen.Log.Through, _scene.Seen.Log.ChangeAt("/a", 5) is not null));
    }

    [Theory]
    [InlineData("/once/a", 5, true, true)]
    [InlineData("/once/a", 6, true, false)]
    [InlineData("/once/a", 5, false, false)]
    [InlineData("/a", 5, true, false)]
    public void An_entry_that_every_member_has_happened_although_the_watches_skipped_it(string key, int revision, bool isEverywhere, bool happened)
    {
        _scene.Watch(Put("/b", 5));
        _scene.Add(CopyAt(0, 9, Stored(key, revision)), CopyAt(1, 9, isEverywhere ? [Stored(key, revision)] : []));
        Assert.Equal(happened, _scene.Seen.Log.At(key, 9) is not null);
    }

    [Theory]
    [InlineData(false, false, 2, "the watch at m1 got only to revision 2 of 5")]
    [InlineData(true, false, 0, "the watch at m1, which a compaction ended, got only to revision 2 of 5")]
    [InlineData(false, true, 0, null)]
    public void A_watch_owes_every_event_up_to_the_last_write_unless_it_was_ended(bool isCompacted, bool isRemoved, int missed, string? unknown)
    {
        Watched watch = WatchAt(0, 0, Put("/a", 2)) with { IsCompacted = isCompacted };
        _scene.Recording.Watches.Enqueue(watch);
        _scene.Watch(Put("/a", 2), Put("/b", 3));
        _scene.Recording.LastRevision = 5;
        _scene.Recording.Removed = isRemoved ? [0, 1] : [1];

        // Acknowledged writes stand in for events only beyond the furthest watch.
        _scene.Add(Answer("write", 0, 3), Answer("read", 0, 4), Answer("write", 0, 5), Answer("write", 0, 6));
        Assert.Equal((missed, unknown), (WatchCheck.Missed(_scene.Seen, watch), WatchCheck.Unknowns(_scene.Seen).SingleOrDefault()));
    }

    [Theory]
    [InlineData("v", false, false)]
    [InlineData(null, false, true)]
    [InlineData(null, true, false)]
    [InlineData("other", true, true)]
    public void A_compaction_excuses_a_missing_previous_value_and_no_wrong_one(string? previous, bool wasCompacted, bool isWrong)
    {
        _scene.Recording.WasCompacted = wasCompacted;
        _scene.Watch(Put("/a", 2));
        _scene.Watch(Put("/a", 2), Deletion("/a", 3) with { Previous = previous is null ? null : Stored("/a", 2) with { Value = previous } });
        Assert.Equal(isWrong, WatchCheck.WrongEvents(_scene.Seen).Any());
    }

    [Fact]
    public void A_deletion_needs_a_key_and_a_response_is_as_new_as_its_events()
    {
        _scene.Recording.Watches.Enqueue(new Watched(0, 1, [new(0, 2, [Deletion("/a", 2)]), new(0, 2, [Put("/b", 3)])]));
        Assert.Equal(
            "watch at m1: /a is deleted at revision 2, and did not exist|watch at m1: the event of revision 3 comes with the revision 2",
            Examples(WatchCheck.WrongEvents(_scene.Seen)));
    }
}

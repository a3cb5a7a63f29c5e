using Veche.Drills;
using Veche.Drills.Judging;
using static Veche.Cli.Tests.Drills.Scene;

namespace Veche.Cli.Tests.Drills;

public sealed class StoreCheckTests
{
    private readonly Scene _scene = new();

    [Theory]
    [InlineData("/a", 2, 0, null)]
    [InlineData("/b", 2, 0, "which no client of the drill wrote")]
    [InlineData("/a", 2, 7, "which no client of the drill wrote")]
    [InlineData("/a", 3, 0, "which was written once, and stored at revision 2 already")]
    public void A_stored_value_was_sent_with_its_lease_and_is_stored_once(string key, int revision, int lease, string? fault)
    {
        Item item = Stored(key, revision, lease) with { Version = 2 };
        _scene.Watch(Put("/a", 2));
        _scene.Add(Answer("write", 0, 2), CopyAt(1, 3, item));
        Assert.Equal(fault is null ? "" : $"m2 has {item}, {fault}", Examples(StoreCheck.PhantomWrites(_scene.Seen)));
    }

    [Theory]
    [InlineData("/once/a", 5, 0, true)]
    [InlineData("/once/a", 6, 0, false)]
    [InlineData("/once/a", 5, 4, false)]
    [InlineData("/once/deleted", 2, 0, false)]
    [InlineData("/a", 5, 0, false)]
    public void Ledgers_are_compared_up_to_the_oldest_copy(string key, int revision, int askedRevision, bool differs)
    {
        Item item = Stored(key, revision);
        _scene.Watch(Put("/once/deleted", 2), Deletion("/once/deleted", 3));
        _scene.Add(CopyAt(0, 5) with { Query = new Query("0", askedRevision) }, CopyAt(1, 9), CopyAt(2, 9, item));
        Assert.Equal(differs ? $"m3 has {item}, and m2 has not" : "", Examples(StoreCheck.Differences(_scene.Seen)));
    }

    [Fact]
    public void Hashes_are_compared_among_members_with_the_same_compaction()
    {
        _scene.Add(CopyAt(0, 9), CopyAt(1, 9), CopyAt(2, 9));
        Array.ForEach<StoreHash>([new(0, 9, 4, 1), new(1, 9, 5, 2), new(2, 9, 5, 3)], _scene.Recording.Hashes.Enqueue);
        Assert.Equal("HashKV of revision 9 is 2 at m2, 3 at m3", Examples(StoreCheck.Differences(_scene.Seen)));
        Assert.StartsWith("the hashes are not comparable", Assert.Single(StoreCheck.Unknowns(_scene.Seen)), StringComparison.Ordinal);
    }

    [Fact]
    public void Each_member_without_a_copy_is_named_with_its_last_error()
    {
        _scene.Targets[1] = _scene.Targets[1] with { Problem = "down" };
        _scene.Add(Failure("copy", 0, "first"), Failure("copy", 200, "last"), Failure("read", 400, "other"));
        Assert.Equal([Unread("m1") + ": last", Unread("m2") + ": down", Unread("m3")], StoreCheck.Unknowns(_scene.Seen));
    }

    [Fact]
    public void Witnesses_and_removed_members_need_no_copy()
    {
        _scene.Targets[0] = _scene.Targets[0] with { Kind = TargetKind.Witness };
        _scene.Recording.Removed = [1];
        Assert.Equal([Unread("m3")], StoreCheck.Unknowns(_scene.Seen));
    }

    private static string Unread(string member) => $"the keys could not be read back from {member}, so its lost writes were not checked";
}

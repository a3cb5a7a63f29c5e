using Veche.Drills;
using Veche.Drills.Judging;
using static Veche.Cli.Tests.Drills.Scene;

namespace Veche.Cli.Tests.Drills;

/// <summary>The lease is requested at 10,000 ms for 10 s, so it is certainly valid until 19,000 ms.</summary>
public sealed class LeaseCheckTests
{
    private static readonly Call Grant = OfLease("grant", 10_000);
    private readonly Scene _scene = new();

    [Theory]
    [InlineData("renew", 11_100, false)]
    [InlineData("renew", 11_101, true)]
    [InlineData("ttl", 18_899, true)]
    [InlineData("ttl", 18_900, false)]
    [InlineData("revoke", 10_200, true)]
    [InlineData("revoke", 18_899, true)]
    [InlineData("revoke", 18_900, false)]
    public void A_valid_lease_must_not_be_reported_gone(string function, int startMs, bool isWrong) =>
        AssertFinds(isWrong, "that it has ended", Grant, Gone(function, startMs));

    [Theory]
    [InlineData("revoke", "revoke", 16_000, false)]
    [InlineData("lock", "ttl", 16_100, false)]
    [InlineData("lock", "ttl", 16_101, true)]
    [InlineData("renew", "ttl", 23_899, true)]
    [InlineData("renew", "ttl", 23_900, false)]
    public void An_earlier_call_changes_when_a_lease_may_be_reported_gone(string earlier, string function, int startMs, bool isWrong) =>
        AssertFinds(isWrong, "that it has ended", Grant, OfLease(earlier, 15_000) with { Revision = 9 }, Gone(function, startMs));

    [Theory]
    [InlineData(3, 1, true)]
    [InlineData(3, 2, false)]
    [InlineData(3, 6, false)]
    [InlineData(3, 7, true)]
    [InlineData(null, 99, false)]
    public void A_short_lease_may_be_raised_to_one_and_a_half_election_timeouts(int? timeoutSeconds, int granted, bool isWrong)
    {
        _scene.Settings = _scene.Settings with { ElectionTimeout = timeoutSeconds * TimeSpan.FromSeconds(1) };
        AssertFinds(isWrong, $"a time to live of {granted} s, for 2 s", Grant with { AskedSeconds = 2, GrantedSeconds = granted });
    }

    [Theory]
    [InlineData(13_900, 4, true)]
    [InlineData(13_900, 5, false)]
    [InlineData(18_500, 0, false)]
    public void The_remaining_time_is_at_least_what_was_promised(int startMs, int remaining, bool isWrong) =>
        AssertFinds(isWrong, $"that {remaining} s remain", Grant, OfLease("ttl", startMs) with { RemainingSeconds = remaining });

    [Theory]
    [InlineData(11, 9_899, 14_001, true)]
    [InlineData(10, 9_899, 14_001, false)]
    [InlineData(11, 9_900, 14_001, false)]
    [InlineData(11, 9_899, 14_000, false)]
    public void Only_a_new_leader_may_add_time(int remaining, int firstCommitMs, int lastCommitMs, bool isWrong)
    {
        _scene.Add(Answer("write", lastCommitMs, 3), Answer("write", firstCommitMs, 2), Answer("write", 20_000, 4) with { Term = 1 });
        AssertFinds(isWrong, "that 11 s remain", Grant, OfLease("ttl", 13_900) with { RemainingSeconds = remaining });
    }

    [Theory]
    [InlineData(11_100, false, false)]
    [InlineData(11_101, false, true)]
    [InlineData(18_899, false, true)]
    [InlineData(18_900, false, false)]
    [InlineData(15_000, true, false)]
    public void A_valid_lease_lists_only_the_key_of_its_lock(int startMs, bool hasForeignDeletion, bool isWrong)
    {
        _scene.Watch(Beginning(hasForeignDeletion));
        AssertFinds(isWrong, "that its keys are [/b]", Grant, OfLease("ttl", startMs) with { Found = [Stored("/b", 2)] });
    }

    [Theory]
    [InlineData(2, true)]
    [InlineData(3, false)]
    public void A_revocation_is_judged_as_far_as_the_watches_got(int revision, bool isWrong)
    {
        _scene.Watch(Put("/a", 2, lease: 7));
        AssertFinds(isWrong, "but its key stayed", Grant, OfLease("revoke", 12_000) with { Revision = revision });
    }

    [Theory]
    [InlineData(18_899, 2, false, true)]
    [InlineData(18_900, 2, false, false)]
    [InlineData(18_899, 3, false, false)]
    [InlineData(18_899, 2, true, false)]
    public void A_lock_has_a_key_while_its_lease_is_valid(int startMs, int revision, bool hasForeignDeletion, bool isWrong)
    {
        _scene.Watch(Beginning(hasForeignDeletion));
        AssertFinds(isWrong, "where it has no key", Grant, OfLease("lock", startMs) with { Revision = revision });
    }

    [Fact]
    public void Each_grant_needs_an_id_of_its_own()
    {
        _scene.Add(Grant with { Lease = 0 }, Grant with { Lease = 8 }, Grant, Grant);
        Assert.Equal("the id 0 was granted twice, or is none|the id 7 was granted twice, or is none", Examples(LeaseCheck.Violations(_scene.Seen)));
    }

    [Theory]
    [InlineData("ttl", 15_000, 18_999, true)]
    [InlineData("ttl", 15_000, 19_000, false)]
    [InlineData("renew", 15_000, 23_999, true)]
    [InlineData("renew", 15_000, 24_000, false)]
    [InlineData("renew", 20_000, 20_000, false)]
    [InlineData("unlock", 15_000, 14_999, true)]
    [InlineData("unlock", 15_000, 15_000, false)]
    [InlineData("revoke", 15_000, 15_000, false)]
    public void A_key_stays_until_its_lease_runs_out_or_is_released(string function, int startMs, int deletedMs, bool isWrong)
    {
        _scene.Watch(30_000, Put("/a", 2, lease: 7), Deletion("/a", 3));
        _scene.Watch(deletedMs, Put("/a", 2, lease: 7), Deletion("/a", 3));
        AssertFinds(isWrong, "/a was deleted at revision 3 while its lease was valid", Grant, OfLease(function, startMs));
    }

    [Theory]
    [InlineData(false, 2)]
    [InlineData(true, 0)]
    public void Each_early_deletion_counts_unless_another_client_deleted_keys(bool hasForeignDeletion, int count)
    {
        _scene.Add(Grant);
        _scene.Watch(12_000, [.. Beginning(hasForeignDeletion), Put("/a", 3, lease: 7), Put("/b", 4, lease: 7), Deletion("/a", 5), Deletion("/b", 5)]);
        Assert.Equal(count, LeaseCheck.Violations(_scene.Seen).Count());
    }

    [Fact]
    public void Neither_an_earlier_deletion_nor_a_put_nor_the_end_of_the_drill_ends_a_key()
    {
        _scene.Recording.EndNs = 13_000 * Ms;
        _scene.Add(Grant);
        _scene.Watch(12_000, Put("/a", 1, lease: 8), Deletion("/a", 2), Put("/a", 3, lease: 7), Put("/a", 4));
        Assert.Empty(LeaseCheck.Violations(_scene.Seen));
    }

    [Theory]
    [InlineData(4, 1_000, 13_101, false, true)]
    [InlineData(4, 1_000, 13_100, false, false)]
    [InlineData(3, 1_000, 30_000, false, false)]
    [InlineData(3, 5_000, 50_000, false, false)]
    [InlineData(4, 1_000, 30_000, true, false)]
    public void An_abandoned_lease_is_overdue_by_the_time_in_which_writes_committed(int gaps, int gapMs, int deletedMs, bool isRenewed, bool isWrong)
    {
        // The lease's 2 s and the pause allow 3 s. The gaps are those between the commits in the key's lifetime.
        _scene.Settings = _scene.Settings with { GivenMaxPause = TimeSpan.FromSeconds(1) };
        _scene.Watch(deletedMs, Put("/a", 3, lease: 7), Deletion("/a", 5 + gaps));
        _scene.Add(Grant with { AskedSeconds = 2, GrantedSeconds = 2 }, OfLease("attach", 10_200));
        _scene.Add(Enumerable.Range(1, 12).Select(revision => Answer("write", 7_000 + (revision * gapMs), revision)));
        AssertFinds(isWrong, "/a outlived its 2 s", isRenewed ? [OfLease("renew", 11_000)] : []);
    }

    [Theory]
    [InlineData("attach", "/a", 8, 1)]
    [InlineData("attach", "/a", 7, 0)]
    [InlineData("attach", "/b", 8, 0)]
    [InlineData("write", "/a", 8, 0)]
    public void An_expiry_deletes_an_attached_key_without_a_revocation(string function, string key, int revoked, int expiries)
    {
        _scene.Watch(Put("/a", 2, lease: 7), Put("/b", 3, lease: 7), Deletion("/a", 4));
        _scene.Add(OfLease(function, 0) with { Key = key }, Answer("revoke") with { Lease = revoked });
        Assert.Equal(expiries, _scene.Result.ExpiredLeases);
    }

    [Theory]
    [InlineData(999, false, 2)]
    [InlineData(1_000, false, 1)]
    [InlineData(999, true, 0)]
    public void Each_hold_that_begins_within_another_of_its_lock_overlaps(int startMs, bool hasForeignDeletion, int overlaps)
    {
        _scene.Watch(Beginning(hasForeignDeletion));
        Call[] holds = [Answer("hold", key: "/b"), Answer("hold", startMs), Answer("hold") with { EndNs = 1_000 * Ms }, Answer("hold", 200)];
        Array.ForEach(holds, _scene.Recording.Holds.Enqueue);
        Assert.Equal(overlaps, LeaseCheck.Overlaps(_scene.Seen).Count());
    }

    [Theory]
    [InlineData("/held", 7, 1, 99, 100, true)]
    [InlineData("/other", 7, 1, 99, 100, false)]
    [InlineData("/held", 8, 1, 99, 100, false)]
    [InlineData("/held", 7, 0, 99, 100, false)]
    [InlineData("/held", 7, 1, 100, 101, false)]
    [InlineData("/held", 7, 1, 99, 99, false)]
    public void A_lock_is_held_through_a_fault_when_its_lease_is_renewed_afterwards(string key, int lease, int fromMs, int toMs, int renewedMs, bool isHeld)
    {
        _scene.Recording.Holds.Enqueue(Answer("hold", key: key) with { Lease = lease });
        _scene.Add(OfLease("renew", renewedMs), Gone("renew", 500));
        Assert.Equal(isHeld, LeaseCheck.WasHeldThrough(_scene.Seen, new Step(DrillPlan.All[1], "kill", [0], fromMs * Ms, toMs * Ms, WasObserved: true)));
    }

    private static Call OfLease(string function, long startMs) =>
        Answer(function, startMs) with { Lease = 7, AskedSeconds = 10, GrantedSeconds = 10, RemainingSeconds = 10 };

    private static Call Gone(string function, long startMs) => OfLease(function, startMs) with { GrantedSeconds = 0, RemainingSeconds = -1 };

    private static Change[] Beginning(bool hasForeignDeletion) => [Put("/x", 1), hasForeignDeletion ? Deletion("/x", 2) : Put("/y", 2)];

    private void AssertFinds(bool isWrong, string said, params Call[] calls)
    {
        _scene.Add(calls);
        Violation[] violations = [.. LeaseCheck.Violations(_scene.Seen)];
        Assert.All(violations, violation => Assert.Contains(said, violation.Example, StringComparison.Ordinal));
        Assert.Equal(isWrong ? 1 : 0, violations.Length);
    }
}

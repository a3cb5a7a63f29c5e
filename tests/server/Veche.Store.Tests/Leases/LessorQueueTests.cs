using Veche.Api.Commands;
using Veche.Store.Leases;

namespace Veche.Store.Tests.Leases;

/// <summary>The lessor's queues of deadlines and checkpoints through renewals, revocations and changes of leaders. Leases last 80 seconds.</summary>
public sealed class LessorQueueTests
{
    private const long Second = 1_000_000_000;
    private const long Term = 2;
    private readonly Lessor _lessor = new();

    public LessorQueueTests()
    {
        _lessor.Promote(0, 0, Term);
        _lessor.AppliedThrough(Term);
    }

    [Fact]
    public void Only_a_leader_with_leases_has_work_and_queues()
    {
        Assert.False(_lessor.HasWork);
        Start(1);
        Assert.Equal((true, 2), (_lessor.HasWork, _lessor.QueuedCount));
        _lessor.Demote();
        Assert.Equal((false, 0), (_lessor.HasWork, _lessor.QueuedCount));
    }

    [Fact]
    public void A_new_term_forgets_the_checkpoints_of_the_last_and_waits_for_its_entries()
    {
        Start(1, 2);
        Assert.Equal("1:10 2:10", Checkpoint(70));
        _lessor.Promote(71 * Second, 0, Term + 1);
        Assert.Equal((4, ""), (_lessor.QueuedCount, Checkpoint(111)));
        _lessor.AppliedThrough(Term + 1);
        Assert.False(MustRecord(1, Term + 1));
        Assert.Equal("1:40 2:40", Checkpoint(111));
    }

    [Fact]
    public void A_new_term_does_not_wait_for_a_checkpoint_of_the_last()
    {
        Start(1);
        Checkpoint(40);
        _lessor.Granted(new LeaseRecord(2, 2, 2));
        _lessor.Promote(40 * Second, 0, Term + 1);
        _lessor.AppliedThrough(Term + 1);
        Assert.Equal(("2:1", "1:40"), (Checkpoint(41), Checkpoint(80)));
    }

    [Fact]
    public void A_time_that_was_read_before_the_promotion_shortens_no_lease()
    {
        _lessor.Promote(100 * Second, 0, Term);
        Start(1);
        Assert.Equal(80, _lessor.RemainingSeconds(1, 100 * Second));
    }

    [Fact]
    public void A_lost_checkpoint_is_followed_by_the_next_but_not_for_a_revoked_or_expired_lease()
    {
        Start(1, 2);
        _lessor.Revoked(2);
        _lessor.Checkpointed(Lease(2), Term);
        Assert.False(MustRecord(2));
        Assert.Equal(("1:40", "1:30", ""), (Checkpoint(40), Checkpoint(50), Checkpoint(80)));
    }

    [Fact]
    public void A_renewal_or_revocation_may_come_before_the_first_tick()
    {
        _lessor.Granted(Lease(1));
        _lessor.Granted(Lease(2));
        _lessor.Renew(1, 0);
        _lessor.Revoked(2);
        Expired(5);
        Assert.Equal("1:40", Checkpoint(40));
    }

    [Fact]
    public void A_lease_that_is_recorded_before_its_first_tick_starts_with_what_was_left()
    {
        _lessor.Granted(Lease(1));
        _lessor.Checkpointed(Lease(1, remaining: 30), Term - 1);
        Assert.Empty(Expired(100));
        Assert.Equal(("", "1:20"), (Checkpoint(109), Checkpoint(110)));
    }

    [Fact]
    public void A_lease_in_its_last_eighth_gets_checkpoints_again_once_its_renewal_is_recorded()
    {
        _lessor.Reset([Lease(1, remaining: 10)], Term);
        Assert.Equal(1, _lessor.QueuedCount);
        _lessor.Renew(1, Second);
        _lessor.Checkpointed(Lease(1), Term);
        Assert.Equal("1:40", Checkpoint(41));
    }

    [Fact]
    public void A_lease_has_one_valid_place_in_the_queue_of_checkpoints()
    {
        Start(1);
        _lessor.Checkpointed(Lease(1), Term);
        Assert.Equal(2, _lessor.QueuedCount);
        _lessor.Revoked(1);
        _lessor.Granted(Lease(1));
        Expired(10);
        Assert.Equal(("", 3), (Checkpoint(40), _lessor.QueuedCount));
    }

    [Fact]
    public void A_withdrawal_counts_once_for_each_of_its_leases_and_only_in_its_term()
    {
        Start(1, 2, 3);
        LeaseCheckpoint refused = _lessor.TakeCheckpoint(40 * Second)!;
        _lessor.Revoked(3);
        _lessor.Withdraw(refused);
        Assert.Equal((false, false), (MustRecord(1), MustRecord(2)));
        _lessor.Withdraw(refused);
        Checkpoint(50);
        _lessor.Withdraw(new LeaseCheckpoint(refused) { Term = Term - 1 });
        Assert.Equal((true, true), (MustRecord(1), MustRecord(2)));
    }

    [Fact]
    public void A_replaced_state_brings_its_leases_and_term_and_keeps_what_is_under_way()
    {
        Start(1, 2);
        Checkpoint(40);
        _lessor.Reset([Lease(1), Lease(3)], Term);
        Assert.Equal((true, false), (MustRecord(1), MustRecord(3)));
        Assert.Equal([1, 3], Expired(120).Order());
        _lessor.Reset([Lease(1)], Term - 1);
        Assert.Null(_lessor.Renew(1, 120 * Second));
    }

    [Fact]
    public void Entries_of_earlier_renewals_are_dropped_when_they_exceed_the_limit()
    {
        Start(1);
        for (int renewals = 1; renewals <= 1028; renewals++)
        {
            Assert.Equal(renewals + 1, _lessor.QueuedCount);
            _lessor.Renew(1, renewals);
            Expired(0);
        }

        Assert.Equal(2, _lessor.QueuedCount);
        Assert.Equal([1], Expired(81));
    }

    [Fact]
    public void Entries_of_revoked_leases_are_dropped_from_both_queues()
    {
        long[] ids = [.. Enumerable.Range(1, 1100).Select(static id => (long)id)];
        Start(ids);
        Array.ForEach(ids[1..], _lessor.Revoked);
        Expired(0);
        Assert.Equal((2, "1:40"), (_lessor.QueuedCount, Checkpoint(40)));
    }

    private static LeaseRecord Lease(long id, long remaining = 80) => new(id, 80, remaining);

    private void Start(params long[] ids)
    {
        Array.ForEach(ids, id => _lessor.Granted(Lease(id)));
        Expired(0);
    }

    private List<long> Expired(long seconds)
    {
        List<long> expired = [];
        _lessor.TakeExpired(seconds * Second, 100, expired);
        return expired;
    }

    /// <summary>Takes one, and shows each lease with its remaining seconds.</summary>
    private string Checkpoint(long seconds) => string.Join(
        ' ', _lessor.TakeCheckpoint(seconds * Second)?.Leases.OrderBy(static one => one.Id).Select(static one => $"{one.Id}:{one.RemainingSeconds}") ?? []);

    private bool MustRecord(long id, long term = Term)
    {
        Assert.True(_lessor.MayPromise(id, term, out LeaseCheckpoint? first));
        return first is not null;
    }
}

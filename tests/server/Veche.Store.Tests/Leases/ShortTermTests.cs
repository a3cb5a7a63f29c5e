using Veche.Store.Leases;

namespace Veche.Store.Tests.Leases;

/// <summary>Three members take turns at leading.</summary>
public sealed class ShortTermTests
{
    private const long Second = 1_000_000_000;
    private const long SweepNs = Second / 5;

    public static MatrixTheoryData<int, int, bool> Cases => new([2, 3, 15, 600], [2, 7, 30], [false, true]);

    [Theory]
    [MemberData(nameof(Cases))]
    public void A_lease_ends_after_its_last_renewal_however_often_leaders_change(int ttlSeconds, int sweepsPerTerm, bool isRenewedOnce)
    {
        Lessor[] members = [new(), new(), new()];
        Array.ForEach(members, member => member.Reset([new LeaseRecord(1, ttlSeconds, ttlSeconds)], term: 1));
        long promisedNs = ttlSeconds * Second;
        List<long> expired = [];
        int sweep = -1;
        while (expired.Count == 0)
        {
            long nowNs = ++sweep * SweepNs;
            long term = 2 + (sweep / sweepsPerTerm);
            Lessor leader = members[term % 3];
            Assert.True(nowNs < promisedNs + (5 * (ttlSeconds + 2) * Second), "the lease does not end");
            if (sweep % sweepsPerTerm == 0)
            {
                Array.ForEach(members, static member => member.Demote());
                leader.Promote(nowNs, Second, term);
                Array.ForEach(members, member => member.AppliedThrough(term));
            }

            if (isRenewedOnce && nowNs == (ttlSeconds * Second) - SweepNs)
            {
                promisedNs = nowNs + (leader.Renew(1, nowNs)!.Value * Second);
                Assert.True(leader.MayPromise(1, term, out Api.Commands.LeaseCheckpoint? whole));
                Commit(whole);
            }

            Array.ForEach(members, member => member.TakeExpired(nowNs, 1, expired));
            Commit(leader.TakeCheckpoint(nowNs));
        }

        Assert.True(sweep * SweepNs >= promisedNs, "the lease has ended early");

        void Commit(Api.Commands.LeaseCheckpoint? checkpoint)
        {
            if (checkpoint is not null)
            {
                var record = new LeaseRecord(1, ttlSeconds, checkpoint.Leases[0].RemainingSeconds);
                Array.ForEach(members, member => member.Checkpointed(record, (long)checkpoint.Term));
            }
        }
    }

    [Fact]
    public void A_checkpoint_one_second_below_the_whole_time_takes_nothing_from_a_lease()
    {
        var lessor = new Lessor();
        lessor.Reset([new LeaseRecord(1, 10, 9)], term: 1);
        lessor.Promote(0, 0, term: 1);
        Assert.Equal(10, lessor.RemainingSeconds(1, 0));
    }
}

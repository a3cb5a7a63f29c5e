using static Veche.Hosting.Tests.HostParts;

namespace Veche.Hosting.Tests;

public sealed class HostMetricsTests
{
    private readonly Random _random = new(1);

    [Fact]
    public void A_duration_counts_in_the_first_bucket_whose_bound_it_does_not_exceed()
    {
        var histogram = new DurationHistogram(firstBoundNs: 5, buckets: 3);
        long[] bounds = [5, 10, 20, long.MaxValue], durations = [.. Enumerable.Range(0, 200).Select(_ => _random.NextInt64(50))];
        Array.ForEach(durations, histogram.Observe);
        ILookup<long, long> byBound = durations.ToLookup(ns => bounds.First(bound => ns <= bound));
        Assert.Equal(bounds.Select(bound => byBound[bound].LongCount()), Enumerable.Range(0, 4).Select(histogram.CountOf));
        Assert.Equal((3, 200, durations.Sum() / 1e9, 20 / 1e9), (histogram.Buckets, histogram.Count, histogram.SumSeconds, histogram.BoundSeconds(2)));
    }

    [Fact]
    public void Each_event_moves_its_own_counter_and_no_other()
    {
        var metrics = new ReplicaMetrics();
        PeerMetrics peer = metrics.OfPeer(Two);
        (Action Happen, Func<long> Read, int By)[] counters =
        [
            (metrics.LeaderChanged, () => metrics.LeaderChanges, 1),
            (metrics.LogRepaired, () => metrics.LogRepairs, 1),
            (metrics.RefusedUnattended, () => metrics.UnattendedRefused, 1),
            (metrics.InstallBegins, () => metrics.SnapshotsBeingInstalled, 1),
            (() => metrics.Scrubbed(3), () => metrics.ScrubbedBytes, 3),
            (() => metrics.Written(4), () => metrics.LogWrittenBytes, 4),
            (() => metrics.ProposalsFailed(5), () => metrics.FailedProposals, 5),
            (() => Array.ForEach([100_000_000L, 100_000_001], metrics.Applied), () => metrics.SlowApplies, 1),
            (() => metrics.Received(Three, 6), () => metrics.PeerReceivedBytes, 6),
            (() => peer.Received(7), () => peer.ReceivedBytes, 7),
            (() => peer.Sent(8), () => peer.SentBytes, 8),
            (peer.Dropped, () => peer.DroppedMessages, 1),
        ];
        long[] expected = new long[counters.Length];
        foreach (int i in Enumerable.Range(0, 3 * counters.Length).Select(step => step % counters.Length))
        {
            counters[i].Happen();
            expected[i] += counters[i].By;
            Assert.Equal(expected, counters.Select(static counter => counter.Read()));
        }
    }

    [Fact]
    public void A_heartbeat_is_late_after_more_than_two_intervals_within_a_term()
    {
        var peer = new PeerMetrics(Two);
        for (long term = 0, nowNs = 0, late = 0; term < 20;)
        {
            (long gapNs, bool isNewTerm) = (_random.Next(19, 23), term == 0 || _random.Next(4) == 0);
            late += gapNs > 20 && !isNewTerm ? 1 : 0;
            term += isNewTerm ? 1 : 0;
            nowNs += gapNs;
            peer.HeartbeatSent(term, nowNs, intervalNs: 10);
            Assert.Equal(late, peer.LateHeartbeats);
        }
    }

    [Fact]
    public void An_entrys_age_counts_from_the_first_time_that_the_log_had_it()
    {
        var ages = new EntryAges();
        List<long> firstSeenNs = [];
        for (long nowNs = 100; nowNs < 30_000; nowNs += 100)
        {
            firstSeenNs.AddRange(Enumerable.Repeat(nowNs, _random.Next(3)));
            ages.Note(firstSeenNs.Count, nowNs);
            int match = _random.Next(firstSeenNs.Count + 1);
            Assert.Equal(match < firstSeenNs.Count ? nowNs - firstSeenNs[match] : 0, ages.After(match, nowNs).TotalNanoseconds);
        }

        Assert.InRange(ages.Count - firstSeenNs.Distinct().Count(), 0, 1);
        ages.Clear();
        Assert.Equal(TimeSpan.Zero, ages.After(0, 40_000));
    }
}

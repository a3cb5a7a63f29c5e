using static Veche.Raft.Tests.CoreHarness;

namespace Veche.Raft.Tests;

/// <summary>What the trail keeps when it grows, is copied, or loses one of its ends.</summary>
public sealed class LogTrailHistoryTests
{
    [Theory]
    [InlineData(15)]
    [InlineData(16)]
    [InlineData(64)]
    [InlineData(1024)]
    [InlineData(2100)]
    public void Sizes_survive_growth_and_copying(int count)
    {
        const int Start = 5000;
        var trail = new LogTrail(new SnapshotPoint(new LogPosition(Start, 1), Voters(3)));
        for (int size = 1; size <= count; size++)
        {
            trail.Append(1, size, null);
        }

        LogTrail copy = Of(1, 2);
        copy.CopyFrom(trail);
        foreach (LogTrail each in new[] { trail, copy })
        {
            Assert.Equal(Enumerable.Range(1, count), Enumerable.Range(Start, count).Select(index => (int)each.BytesBetween(index, index + 1)));
            Assert.Equal(count * (count + 1) / 2, each.BytesBetween(0, long.MaxValue));
        }
    }

    [Fact]
    public void Each_index_has_its_configuration_and_those_before_the_base_have_that_of_the_base()
    {
        LogTrail trail = Of(1, 1, 1, 1, 1);
        int[] VotersByIndex() => [.. Enumerable.Range(0, 6).Select(index => trail.ConfigurationAt(index).Voters.Count)];
        Assert.Equal([0, 1, 2, 3, 4, 5], VotersByIndex());
        trail.KeepThrough(3);
        Assert.Equal([0, 1, 2, 3, 3, 3], VotersByIndex());
        trail.Compact(2);
        Assert.Equal([2, 2, 2, 3, 3, 3], VotersByIndex());
        trail.Reset(new SnapshotPoint(new LogPosition(4, 2), Voters(7)));
        Assert.Equal([7, 7, 7, 7, 7, 7], VotersByIndex());
    }

    [Fact]
    public void A_hint_skips_all_later_terms_and_stops_at_the_base()
    {
        long[] terms = [1, 1, 2, 2, 3, 5, 5];
        for (int compacted = 0; compacted <= terms.Length; compacted++)
        {
            LogTrail trail = Of(terms);
            trail.Compact(compacted);
            LogPosition[] entries = [.. terms.Select(static (term, i) => new LogPosition(i + 1, term)).Skip(compacted)];
            foreach (LogPosition limit in from index in Enumerable.Range(0, 9) from term in Enumerable.Range(0, 7) select new LogPosition(index, term))
            {
                LogPosition furthest = entries.LastOrDefault(entry => entry.Index <= limit.Index && entry.Term <= limit.Term, trail.Base);
                Assert.Equal((furthest, furthest == limit), (trail.FurthestThatMayMatch(limit), trail.Matches(limit)));
            }
        }
    }

    /// <summary>Entry N brings a configuration of N voters.</summary>
    private static LogTrail Of(params long[] terms)
    {
        var trail = new LogTrail(new SnapshotPoint(LogPosition.Zero, Configuration.Empty));
        Array.ForEach(terms, term => trail.Append(term, 1, Voters((int)trail.Last.Index + 1)));
        return trail;
    }
}

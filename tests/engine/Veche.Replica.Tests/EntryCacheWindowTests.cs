using Veche.Raft;
using static Veche.Replica.Tests.ScriptedReplica;

namespace Veche.Replica.Tests;

/// <summary>The edges of the cached window, also where it crosses from one piece of 512 entries to the next.</summary>
public sealed class EntryCacheWindowTests
{
    private readonly EntryCache _cache = new();

    [Theory]
    [InlineData(9, 300, 3)]
    [InlineData(9, 299, 4)]
    [InlineData(2, 0, 3)]
    [InlineData(9, 0, 6)]
    public void Trimming_ends_at_the_size_or_behind_the_index(long through, long maxBytes, long first)
    {
        Fill(5);
        _cache.Trim(through, maxBytes);
        AssertHolds(first, 5);
    }

    [Fact]
    public void Pieces_are_used_again_without_mixing_entries()
    {
        Fill(1100);
        _cache.Trim(520, 0);
        Fill(2100);
        AssertHolds(521, 2100);
        _cache.KeepThrough(1024);
        Fill(1600);
        AssertHolds(521, 1600);
        _cache.KeepThrough(521);
        AssertHolds(521, 521);
    }

    [Fact]
    public void A_conflict_before_the_window_begins_a_new_one()
    {
        Fill(5);
        _cache.Trim(3, 0);
        _cache.KeepThrough(1);
        Fill(3);
        AssertHolds(2, 3);
    }

    [Fact]
    public void An_entry_must_follow_the_last() => Assert.Throws<InvalidOperationException>(() => _cache.Append(EntriesOf(2, 2)[0]));

    private void Fill(long through)
    {
        foreach (Entry entry in EntriesOf(_cache.EndIndex, through))
        {
            _cache.Append(entry);
        }
    }

    private void AssertHolds(long first, long last)
    {
        Assert.Equal((first, last + 1, 100 * (last + 1 - first)), (_cache.FirstIndex, _cache.EndIndex, _cache.SizeBytes));
        for (long index = first; index <= last; index++)
        {
            Assert.Equal(index, _cache[index].Index);
        }
    }
}

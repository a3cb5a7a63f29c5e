using Veche.Checking.Linearizability;

namespace Veche.Checking.Tests.Linearizability;

public sealed class ConfigurationCacheTests
{
    private readonly ConfigurationCache _cache = new();

    [Fact]
    public void Each_configuration_is_new_once_and_its_memory_is_counted()
    {
        const int Count = 16_000;
        PlacedSet placed = Set(3, returned: 1, [1]);
        Assert.Equal(Count, Enumerable.Range(0, Count).Count(state => _cache.Add(placed, state)));
        Assert.DoesNotContain(Enumerable.Range(0, Count), state => _cache.Add(placed, state));

        // Each has a header of two words, and two places in a table that is at most half full.
        long needed = Count * (placed.WordCount + 4L) * sizeof(long);
        Assert.InRange(_cache.BytesHeld, needed, 2 * needed);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(Interval.Open)]
    public void Different_sets_with_one_hash_are_told_apart(long returned)
    {
        // A set's hash is the exclusive or of its members'. So among 65 operations, Gaussian elimination finds some whose hashes cancel out.
        List<(ulong Hash, UInt128 Members)> rows = [];
        for (int operation = 0; operation < 65; operation++)
        {
            rows.Add(rows.Aggregate(
                (Set(66, returned, [operation]).Hash, Members: UInt128.One << operation),
                static (row, pivot) => (row.Hash ^ pivot.Hash) < row.Hash ? (row.Hash ^ pivot.Hash, row.Members ^ pivot.Members) : row));
        }

        UInt128 cancelling = rows.First(static row => row.Hash == 0).Members;
        PlacedSet one = Set(66, returned, [65]);
        PlacedSet other = Set(66, returned, [65, .. Enumerable.Range(0, 65).Where(operation => UInt128.IsOddInteger(cancelling >> operation))]);
        Assert.Equal(one.Hash, other.Hash);
        Assert.Equal((true, true, false, false), (_cache.Add(one, 0), _cache.Add(other, 0), _cache.Add(one, 0), _cache.Add(other, 0)));
    }

    [Fact]
    public void Hashes_come_from_splitmix64()
    {
        Assert.Equal(0xE220A8397B1DCDAF, PlacedSet.Mix(0));
        Assert.Distinct(Enumerable.Range(0, 10).Select(static operation => Set(10, returned: 1, [operation]).Hash));
    }

    [Theory]
    [InlineData(1, 192, "3")]
    [InlineData(1, 194, "3 3")]
    [InlineData(Interval.Open, 2, "0 3 0 0 0")]
    public void The_placed_beginning_of_a_history_takes_one_word(long returned, int count, string expected)
    {
        PlacedSet placed = Set(200, returned, Enumerable.Range(0, count).Reverse());
        ulong[] words = new ulong[placed.WordCount];
        placed.CopyTo(words);
        Assert.Equal(expected, string.Join(' ', words));
    }

    private static PlacedSet Set(int operations, long returned, IEnumerable<int> placed)
    {
        var set = new PlacedSet(new Timeline([.. Enumerable.Repeat(new Interval(0, returned), operations)]), operations);
        placed.ToList().ForEach(set.Add);
        return set;
    }
}

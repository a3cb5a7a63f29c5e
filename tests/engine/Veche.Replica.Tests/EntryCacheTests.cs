using Veche.Raft;

namespace Veche.Replica.Tests;

/// <summary>The window of recent entries, held against a plain list.</summary>
public sealed class EntryCacheTests
{
    private const int MaxBytes = 60_000;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Holds_what_a_list_would(int seed)
    {
        var random = new Random(seed);
        var cache = new EntryCache();
        List<Entry> expected = [];
        long next = 1;
        for (int step = 0; step < 300; step++)
        {
            switch (random.Next(20))
            {
                case 0:
                    next = random.Next(1, 5000);
                    cache.Reset(next);
                    expected.Clear();
                    break;
                case < 5:
                    long keep = next - 1 - random.Next(700);
                    cache.KeepThrough(keep);
                    expected.RemoveAll(entry => entry.Index > keep);
                    next = keep + 1;
                    break;
                case < 8:
                    long applied = next - 1 - random.Next(2500);
                    cache.Trim(applied, MaxBytes);
                    while (expected.Sum(static entry => (long)entry.SizeBytes) > MaxBytes && expected[0].Index <= applied)
                    {
                        expected.RemoveAt(0);
                    }

                    break;
                default:
                    for (int count = random.Next(300); count > 0; count--)
                    {
                        var entry = new Entry(next++, step, EntryKind.Command, new byte[random.Next(20)]);
                        cache.Append(entry);
                        expected.Add(entry);
                    }

                    break;
            }

            Assert.Equal(next, cache.EndIndex);
            Assert.Equal(next - expected.Count, cache.FirstIndex);
            Assert.Equal(expected.Sum(static entry => (long)entry.SizeBytes), cache.SizeBytes);
            Assert.All(expected, entry => Assert.Equal(entry, cache[entry.Index]));
        }
    }
}

using Veche.Store.Mvcc;
using static Veche.Store.Tests.Mvcc.WriterHarness;

namespace Veche.Store.Tests.Mvcc;

public sealed class KeyCountsTests
{
    private const string Known = ":? b:3 d:0 f:0 h:5 j:2 l:?";

    /// <summary>What a span takes whose key has one byte.</summary>
    private const int SpanBytes = 97;

    private readonly KeyCounts _counts = new(firstRevision: 5);

    public KeyCountsTests()
    {
        foreach ((string key, string end, int count) in new[] { ("b", "d", 3), ("d", "f", 0), ("f", "h", 0), ("h", "j", 5), ("j", "l", 2) })
        {
            _counts.Learn(Keys(key, end), 5, count, maySplit: true);
        }
    }

    [Theory]
    [InlineData("m", "n", 5, 4, false, Known)]
    [InlineData("n", "m", 5, 0, true, Known)]
    [InlineData("b", "j", 5, 8, true, Known)]
    [InlineData("b", "d", 4, 9, true, Known)]
    [InlineData("b", "c", 5, 1, false, Known)]
    [InlineData("b", "c", 5, 1, true, ":? b:1 c:? d:0 f:0 h:5 j:2 l:?")]
    [InlineData("c", "e", 5, 1, true, ":? b:? c:? d:0 e:0 f:0 h:5 j:2 l:?")]
    [InlineData("c", "m", 5, 0, false, ":? b:3 d:0 f:0 h:0 j:0 l:?")]
    [InlineData("l", "\0", 5, 7, false, ":? b:3 d:0 f:0 h:5 j:2 l:7")]
    public void A_span_learns_only_a_count_that_is_its_own_and_current(string key, string end, long revision, long count, bool maySplit, string expected)
    {
        _counts.Learn(Keys(key, end), revision, count, maySplit);
        Assert.Equal(expected, Spans(_counts, 5));
    }

    [Fact]
    public void A_changed_count_holds_from_the_revision_of_its_newest_change()
    {
        _counts.Change("a"u8, 1, 7);
        _counts.Change("d"u8, 1, 7);
        _counts.Change("i"u8, -1, 7);
        _counts.Change("h"u8, -1, 6);
        Assert.Equal(":? b:3 d:? f:0 h:? j:2 l:?", Spans(_counts, 6));
        Assert.Equal(":? b:3 d:1 f:0 h:3 j:2 l:?", Spans(_counts, 7));
        Assert.Equal(2 * _counts.KeysPerSpan, _counts.KeysInChangedSpans(Keys("a", "j"), 6));
        Assert.Equal(0, _counts.KeysInChangedSpans(Keys("a", "j"), 7));
    }

    [Theory]
    [InlineData("a", "z", 5, "a-d")]
    [InlineData("e", "z", 5, "h-z")]
    [InlineData("e", "i", 5, "h-i")]
    [InlineData("d", "h", 5, null)]
    [InlineData("d", "h", 4, "d-h")]
    public void A_walk_jumps_over_empty_spans(string key, string end, long revision, string? part) =>
        Assert.Equal(part, Name(_counts.NextToWalk(Keys(key, end), revision)));

    [Fact]
    public void A_walk_looks_a_bounded_number_of_spans_ahead_and_ends_at_an_empty_last_span()
    {
        for (int i = 100; i < 200; i++)
        {
            _counts.Learn(Keys($"m{i}", $"m{i + 1}"), 5, 1, maySplit: true);
        }

        Assert.Equal("m100-m165", Name(_counts.NextToWalk(Keys("m100", "z"), 5)));
        _counts.Learn(Keys("n", "\0"), 5, 0, maySplit: true);
        Assert.Null(_counts.NextToWalk(Keys("n", "\0"), 5));
    }

    [Theory]
    [InlineData("b", "l", 5, 10, null, false)]
    [InlineData("e", "k", 5, 5, "j-k", true)]
    [InlineData("c", "l", 5, 0, "c-d", true)]
    [InlineData("b", "l", 4, 0, "b-d", false)]
    public void A_count_adds_up_whole_and_empty_spans(string key, string end, long revision, long known, string? part, bool isUnchanged)
    {
        long count = 0;
        KeyRange? next = _counts.NextToCount(Keys(key, end), revision, ref count, out bool unchanged);
        Assert.Equal((known, part, isUnchanged), (count, Name(next), unchanged));
    }

    [Theory]
    [InlineData("l", 2, "j-l")]
    [InlineData("l", 3, "h-l")]
    [InlineData("k", 1, "h-k")]
    [InlineData("\0", 7, "h-")]
    [InlineData("l", 11, "a-l")]
    public void A_tail_is_the_fewest_spans_that_are_known_to_have_enough_keys(string end, long keys, string tail) =>
        Assert.Equal(tail, Name(_counts.Tail(Keys("a", end), 5, keys)));

    [Fact]
    public void Neighbours_are_joined_beyond_the_limit_of_memory()
    {
        string Limit(int bytes)
        {
            _counts.MaxBytes = bytes;
            _counts.Learn(Keys("x", "y"), 6, 1, maySplit: false);
            return Spans(_counts, 6);
        }

        Assert.Equal(Known, Limit(6 * SpanBytes));
        _counts.Change("k"u8, 1, 6);
        Assert.Equal(":? d:0 h:8 l:?", Limit((6 * SpanBytes) - 1));
        Assert.Equal(":? d:0 h:? l:?", Spans(_counts, 5));
        Assert.Equal(":? d:0 h:8 l:?", Limit(3 * SpanBytes));
        Assert.Equal(":? h:?", Limit((3 * SpanBytes) - 1));
    }

    [Theory]
    [InlineData(4096, true)]
    [InlineData(4097, false)]
    public void No_span_begins_at_a_very_long_key(int keyBytes, bool splits)
    {
        _counts.Learn(Keys(new string('m', keyBytes), "\0"), 5, 1, maySplit: true);
        Assert.Equal(splits, Spans(_counts, 5) != Known);
    }

    /// <summary>Each span as its first key and its count. A plus stands for a zero byte.</summary>
    internal static string Spans(KeyCounts counts, long revision)
    {
        List<string> spans = [];
        for (var start = B(""); start is not null;)
        {
            // At revision 0 no count is known, so each span is a part of its own.
            long count = 0;
            KeyRange span = counts.NextToCount(KeyRange.Between(start, null), 0, ref count, out _)!.Value;
            bool isKnown = counts.NextToCount(span, revision, ref count, out _) is null;
            spans.Add($"{start.ToStringUtf8().Replace('\0', '+')}:{(isKnown ? $"{count}" : "?")}");
            Assert.InRange(spans.Count, 1, 100);
            start = span.End;
        }

        return string.Join(' ', spans);
    }

    private static string? Name(KeyRange? range) => range is { } keys ? $"{keys.Key.ToStringUtf8()}-{keys.End?.ToStringUtf8()}" : null;
}

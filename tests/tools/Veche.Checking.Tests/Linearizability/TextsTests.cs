using Veche.Checking.Histories;
using Veche.Checking.Models;

namespace Veche.Checking.Tests.Linearizability;

public sealed class TextsTests
{
    /// <summary>Two texts with one hash, found by lattice reduction for the base and the prime of <see cref="TextHashes"/>.</summary>
    private const string One = "aecegaaaaabjbo", Other = "caaaagdegmaaaa";

    private readonly TextHashes _hashes = new();

    [Fact]
    public void Texts_have_one_number_exactly_when_they_are_equal()
    {
        Assert.Equal(_hashes.OfBeginnings(One)[^1], _hashes.OfBeginnings(Other)[^1]);
        string[] wholes = [One + One, One + Other, Other + One, Other + Other, One, Other, "a", string.Empty];
        var random = new Random(4);
        for (int round = 0; round < 20; round++)
        {
            var texts = new Texts(_hashes);
            int[] numbers = [.. wholes.Select(InPieces)];
            Assert.Distinct(numbers);
            Assert.Equal(numbers, wholes.Select(InPieces));
            Assert.Equal(numbers, wholes.Select(texts.Of));

            int InPieces(string text) => random.Next(text.Length + 1) is var cut && random.Next(4) > 0
                ? texts.Append(InPieces(text[..cut]), texts.PieceOf(text[cut..]))
                : texts.Of(text);
        }
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("ab", true)]
    [InlineData("abc", true)]
    [InlineData("ba", false)]
    [InlineData("abcd", false)]
    public void A_text_begins_only_with_its_prefixes(string start, bool begins)
    {
        var texts = new Texts(_hashes);
        Assert.Equal(begins, texts.MayBegin(texts.Of(start), _hashes.OfBeginnings("abc")));
    }

    [Fact]
    public void The_empty_text_changes_no_text_at_either_end()
    {
        var texts = new Texts(_hashes);
        int text = texts.Append(texts.Of(string.Empty), texts.PieceOf("a"));
        Assert.Equal((text, text), (texts.Of("a"), texts.Append(text, texts.PieceOf(string.Empty))));
    }

    [Fact]
    public void An_append_takes_memory_only_the_first_time()
    {
        var texts = new Texts(_hashes);
        int start = texts.Of("a");
        texts.Of("ab");
        long before = texts.BytesHeld;
        texts.Append(start, texts.PieceOf("b"));
        long after = texts.BytesHeld;
        texts.Append(start, texts.PieceOf("b"));
        Assert.True(after > before);
        Assert.Equal(after, texts.BytesHeld);
    }

    [Fact]
    public void A_zero_letter_changes_the_hash() => Assert.Distinct(_hashes.OfBeginnings("\0\0"));

    [Fact]
    public void The_hashes_of_four_million_letters_are_kept()
    {
        _hashes.OfBeginnings(new string('a', 3_999_999));
        Assert.Same(_hashes.OfBeginnings("b"), _hashes.OfBeginnings("b"));
        Assert.NotSame(_hashes.OfBeginnings("c"), _hashes.OfBeginnings("c"));
    }

    [Fact]
    public void A_put_is_observed_at_the_start_of_a_read_and_an_append_anywhere()
    {
        History history = Notation.Texts("0+wa 1+wb 2+ab 3+ad 4+r 4=abc");
        Assert.Equal([false, true, false, true, false], new TextModel(history.Symbols, Symbols.Null).FindUnobserved(history.Operations));
    }

    [Theory]
    [InlineData(5_000, true)]
    [InlineData(5_001, false)]
    public void Beyond_twenty_million_comparisons_every_write_counts_as_observed(int count, bool isUnobserved)
    {
        (Symbols symbols, IReadOnlyList<Operation> two) = Notation.Texts("0+wa 1+r 1=b");
        Operation[] operations = [two[0], .. Enumerable.Range(1, count - 1).Select(i => two[1] with { Value = symbols.Of(i % 4_000) })];
        Assert.Equal(isUnobserved, new TextModel(symbols, Symbols.Null).FindUnobserved(operations)[0]);
    }
}

using System.Buffers;
using Google.Protobuf;
using Veche.Api;
using static Veche.Store.Tests.PlainRequests;
using static Veche.Store.Tests.StoreHarness;

namespace Veche.Store.Tests;

/// <summary>An answer that is made piece by piece has the bytes of the whole one, and only a window of it is in memory.</summary>
public sealed class AnswerMessageTests
{
    private readonly TracedHome _home = new();
    private readonly StoreHarness _store;

    public AnswerMessageTests() => _store = _home.Open();

    [Fact]
    public void Ranges_and_transactions_of_every_kind_are_encoded_as_their_whole_answers()
    {
        var random = new Random(1);
        _store.DoAll([.. Enumerable.Range(0, 40).Select(i => PutOf($"k{random.Next(20)}", new string('v', i % 9 == 0 ? 17_000 : random.Next(140))))]);
        for (int i = 0; i < 80; i++)
        {
            RangeRequest range = RandomRange(random, isInOrder: true);
            using RangeMessage message = _store.Store.OpenRangeMessage(range);
            message.MaxBeginningBytes = random.Next(600);
            AssertEncodes(_store.Store.Range(range), message, random.Next(50, 400));
            TxnRequest transaction = RandomTransaction(random, depth: 0);
            using TransactionMessage answer = _store.Store.OpenTransactionMessage(transaction);
            AssertEncodes(_store.Store.ReadTransaction(transaction), answer, random.Next(50, 400));
        }

        Assert.Equal(0, _home.Engine.OpenReaders);
    }

    [Fact]
    public void Lengths_on_both_sides_of_one_byte_are_encoded()
    {
        _store.Txn(Then(Enumerable.Range(100, 30).Select(static bytes => PutOp($"{bytes}", bytes))));
        using RangeMessage message = _store.Store.OpenRangeMessage(AllKeys());
        AssertEncodes(_store.Store.Range(AllKeys()), message, maxBytes: 0);
    }

    /// <summary>The header takes 4 bytes, each key 12, and the count 2.</summary>
    [Theory]
    [InlineData(28, 36, "28 read 36 read 14")]
    [InlineData(27, 35, "16 read 24 read 24 read 14")]
    [InlineData(40, 30, "30 10 read 30 8")]
    [InlineData(64, 11, "11 11 11 11 11 9 read 11 3")]
    [InlineData(76, 100, "78")]
    public void A_window_takes_as_many_keys_as_fit_and_at_least_one(int beginningBytes, int maxBytes, string expected)
    {
        _store.Txn(Puts("k", 6));
        using RangeMessage message = _store.Store.OpenRangeMessage(AllKeys());
        message.MaxBeginningBytes = beginningBytes;
        Assert.Equal(expected, Steps(message, maxBytes));
    }

    [Fact]
    public void A_message_writes_nothing_before_it_is_measured()
    {
        using RangeMessage message = _store.Store.OpenRangeMessage(AllKeys());
        Exception thrown = Assert.Throws<InvalidOperationException>(() => message.WriteNext(new ArrayBufferWriter<byte>(), 1));
        Assert.Equal("The message has not been measured.", thrown.Message);
    }

    [Fact]
    public void A_second_disposal_does_not_give_away_the_long_beginning_of_another_message()
    {
        RangeMessage first = _store.Store.OpenRangeMessage(AllKeys());
        first.Dispose();
        using RangeMessage second = _store.Store.OpenRangeMessage(AllKeys());
        first.Dispose();
        using RangeMessage third = _store.Store.OpenRangeMessage(AllKeys());
        Assert.True(third.MaxBeginningBytes < second.MaxBeginningBytes);
    }

    [Theory]
    [InlineData(4, false)]
    [InlineData(6, true)]
    public void A_list_bypasses_the_block_cache_after_two_mebibytes(int keys, bool bypasses)
    {
        // Each record has half a mebibyte.
        _store.Store.LargeValueBytes = int.MaxValue;
        _store.Txn(Puts("k", keys, (512 << 10) - 14));
        var request = new RangeRequest(AllKeys()) { KeysOnly = true };
        using RangeMessage message = _store.Store.OpenRangeMessage(request);
        AssertEncodes(_store.Store.Range(request), message, 1000);
        Assert.Equal(bypasses, _home.Engine.UncachedReads > 0);
    }

    [Fact]
    public void A_piece_of_a_transaction_ends_when_it_has_the_bytes_that_were_asked_for()
    {
        using TransactionMessage message = _store.Store.OpenTransactionMessage(Then(NestedOp(Then()), NestedOp(Then())));
        Assert.Equal("6 8 8", Steps(message, 6));
    }

    [Fact]
    public void A_sorted_range_in_a_transaction_must_fit_the_limit_of_an_answer()
    {
        _store.Txn(Puts("k", 3));
        _store.Store.LimitAnswers(200);
        var sorted = new RangeRequest(AllKeys()) { SortOrder = RangeRequest.Types.SortOrder.Descend };
        using TransactionMessage message = _store.Store.OpenTransactionMessage(Then(ReadOp(sorted)));
        Assert.True(message.MakesWholeRanges);
        Assert.Equal(StoreErrors.AnswerTooLarge(200), RefusalOf(() => message.Measure()));
    }

    [Theory]
    [InlineData(10, 0, false, "2 2 1")]
    [InlineData(11, 0, false, "3 2")]
    [InlineData(10, 3, false, "2 1")]
    [InlineData(10, 5, false, "2 2 1")]
    [InlineData(10, 0, true, "0")]
    public void A_piece_of_a_scan_ends_with_the_key_that_fills_it(int maxBytes, long limit, bool countOnly, string expected)
    {
        _store.Txn(Puts("k", 5, 3));
        var request = new RangeRequest(AllKeys()) { Limit = limit, CountOnly = countOnly };
        using RangeScan scan = _store.Store.OpenRange(request);
        List<RangeResponse> pieces = [.. Enumerable.Range(0, 9).TakeWhile(_ => !scan.IsComplete).Select(_ => scan.Next(maxBytes))];
        Assert.Equal(expected, string.Join(' ', pieces.Select(static piece => piece.Kvs.Count)));
        var merged = new RangeResponse();
        pieces.ForEach(piece => merged.MergeFrom(piece));
        Assert.Equal(_store.Store.Range(request), merged);
    }

    internal static byte[] Write(IAnswerMessage message, int maxBytes)
    {
        var written = new ArrayBufferWriter<byte>();
        for (int pieces = 0; message.WriteNext(written, maxBytes); pieces++)
        {
            Assert.True(pieces < 20_000, "the message never ends");
        }

        return written.WrittenSpan.ToArray();
    }

    private static void AssertEncodes(IMessage expected, IAnswerMessage message, int maxBytes)
    {
        Assert.Equal(expected.CalculateSize(), message.Measure());
        Sequences.AssertEqual(expected.ToByteArray(), Write(message, maxBytes));
    }

    private static RangeRequest RandomRange(Random random, bool isInOrder) => new()
    {
        Key = B($"k{random.Next(20)}"),
        RangeEnd = B(isInOrder || random.Next(3) > 0 ? "k8" : string.Empty),
        Limit = random.Next(6),
        Revision = random.Next(2) * random.Next(40),
        MinModRevision = random.Next(2) * random.Next(40),
        KeysOnly = random.Next(4) == 0,
        CountOnly = !isInOrder && random.Next(4) == 0,
        SortOrder = isInOrder ? RangeRequest.Types.SortOrder.None : RangeRequest.Types.SortOrder.Descend,
    };

    private static TxnRequest RandomTransaction(Random random, int depth)
    {
        IEnumerable<RequestOp> operations = Enumerable.Range(0, random.Next(4)).Select(_ =>
            depth < 2 && random.Next(4) == 0 ? NestedOp(RandomTransaction(random, depth + 1)) : ReadOp(RandomRange(random, random.Next(2) == 0)));
        return random.Next(2) == 0 ? Then(operations) : Else(operations);
    }

    /// <summary>The length of each piece, after "read" if it needed the engine.</summary>
    private string Steps(IAnswerMessage message, int maxBytes)
    {
        message.Measure();
        List<string> steps = [];
        for (bool hasMore = true; hasMore && steps.Count < 1000;)
        {
            var piece = new ArrayBufferWriter<byte>();
            int reads = _home.Engine.ReadsOf(() => hasMore = message.WriteNext(piece, maxBytes));
            steps.Add($"{(reads > 0 ? "read " : string.Empty)}{piece.WrittenCount}");
        }

        return string.Join(' ', steps);
    }
}

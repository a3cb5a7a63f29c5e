using System.Text;
using Veche.Server.Http2;
using Veche.Server.Tests.Http;

namespace Veche.Server.Tests.Http2;

public sealed class HeaderDecoderTests
{
    /// <summary>The examples of RFC 7541, C.3 and C.4: the same three requests, plain and in Huffman's code.</summary>
    [Theory]
    [InlineData(
        "828684410f7777772e6578616d706c652e636f6d", "828684be58086e6f2d6361636865", "828785bf400a637573746f6d2d6b65790c637573746f6d2d76616c7565")]
    [InlineData("828684418cf1e3c2e5f23a6ba0ab90f4ff", "828684be5886a8eb10649cbf", "828785bf408825a849e95ba97d7f8925a849e95bb8e8b4bf")]
    public void Reads_the_examples_of_its_definition(string first, string second, string third)
    {
        var decoder = new HeaderDecoder();
        Assert.Equal(":method=GET|:scheme=http|:path=/|:authority=www.example.com", Read(decoder, first));
        Assert.Equal(":method=GET|:scheme=http|:path=/|:authority=www.example.com|cache-control=no-cache", Read(decoder, second));
        Assert.Equal(":method=GET|:scheme=https|:path=/index.html|:authority=www.example.com|custom-key=custom-value", Read(decoder, third));
    }

    [Theory]
    [InlineData("80", nameof(Violation.UnknownIndex))]
    [InlineData("be", nameof(Violation.UnknownIndex))]
    [InlineData("ff", nameof(Violation.InvalidInteger))]
    [InlineData("ffffffffffffff", nameof(Violation.InvalidInteger))]
    [InlineData("40", nameof(Violation.TruncatedString))]
    [InlineData("000161", nameof(Violation.TruncatedString))]
    [InlineData("00016105", nameof(Violation.TruncatedString))]
    [InlineData("0001618100", nameof(Violation.InvalidHuffmanCode))]
    [InlineData("00016184ffffffff", nameof(Violation.InvalidHuffmanCode))]
    [InlineData("3fe21f", nameof(Violation.TableSizeTooLarge))]
    [InlineData("8220", nameof(Violation.LateTableSizeUpdate))]
    public void Refuses_what_is_damaged(string block, string violation) =>
        Assert.Same(ProtocolErrorTests.Named(violation), Assert.Throws<Http2Exception>(() => Read(new HeaderDecoder(), block)).Violation);

    /// <summary>One byte can stand for kilobytes, so the length of a block is no bound for what it says.</summary>
    [Fact]
    public void Leaves_out_the_fields_beyond_the_limit_and_still_updates_the_table()
    {
        var decoder = new HeaderDecoder();
        Read(decoder, "400161" + "7f8115" + new string('0', 2 * 2816));
        List<HeaderField> fields = [];
        Assert.False(decoder.Read(Convert.FromHexString(string.Concat(Enumerable.Repeat("be", 100)) + "4001620163"), fields));
        Assert.InRange(fields.Sum(static field => field.Size), 1, HeaderDecoder.MaxListBytes);
        Assert.Equal("b=c", Read(decoder, "be"));
    }

    [Fact]
    public void An_indexed_field_that_is_skipped_for_its_size_empties_the_table()
    {
        var decoder = new HeaderDecoder();
        Read(decoder, "4001620163");
        byte[] block = HeaderWriter.Block(("a", new string('a', 200_000)));
        block[0] = 0x40;
        Assert.False(decoder.Read(block, []));
        Assert.Same(Violation.UnknownIndex, Assert.Throws<Http2Exception>(() => Read(decoder, "be")).Violation);
    }

    [Fact]
    public void Remembers_what_any_encoder_refers_to()
    {
        for (int seed = 1; seed <= 200; seed++)
        {
            var random = new Random(seed);
            var encoder = new HeaderBlock(random);
            var decoder = new HeaderDecoder();
            for (int request = 1; request <= 50; request++)
            {
                string path = "/" + new string((char)('a' + random.Next(26)), random.Next(1, 900));
                string authority = $"host{random.Next(5)}";
                string read = Read(decoder, Convert.ToHexString(encoder.Of(path, authority)));
                Assert.Equal(
                    new[] { $":authority={authority}", ":method=GET", $":path={path}", ":scheme=http", "user-agent=raw" },
                    read.Split('|').Order(StringComparer.Ordinal));
            }
        }
    }

    private static string Read(HeaderDecoder decoder, string block)
    {
        List<HeaderField> fields = [];
        decoder.Read(Convert.FromHexString(block), fields);
        return string.Join('|', fields.Select(static field => $"{Encoding.ASCII.GetString(field.Name)}={field.ValueText}"));
    }
}

using Veche.Server.Direct;
using Veche.Server.Http2;

namespace Veche.Fuzz;

/// <summary>
/// An input is a series of field blocks of one connection, each behind a byte with its length. The only error is a COMPRESSION_ERROR, the cache of
/// <see cref="RequestHeads"/> agrees with a plain decoder, and the fields survive being encoded for Kestrel.
/// </summary>
internal sealed class HpackTarget : IFuzzTarget
{
    /// <summary>RFC 7541, C.3 and C.4.</summary>
    private static readonly string[][] Examples =
    [
        ["828684410f7777772e6578616d706c652e636f6d", "828684be58086e6f2d6361636865", "828785bf400a637573746f6d2d6b65790c637573746f6d2d76616c7565", "828785c0"],
        ["3fe101828684418cf1e3c2e5f23a6ba0ab90f4ff", "828684be5886a8eb10649cbf", "828785bf408825a849e95ba97d7f8925a849e95bb8e8b4bf", "82be", "82be"],
    ];

    public IEnumerable<byte[]> Seeds() =>
        Examples.Select(static blocks => Series(blocks.Select(Convert.FromHexString))).Append(Series([FramesTarget.CallHeaders("/etcdserverpb.KV/Put")]));

    public void Run(byte[] input)
    {
        var heads = new RequestHeads(calls: null);
        var plain = new HeaderDecoder();
        for (ReadOnlySpan<byte> rest = input; !rest.IsEmpty;)
        {
            ReadOnlySpan<byte> block = rest.Slice(1, Math.Min(rest[0], rest.Length - 1));
            rest = rest[(1 + block.Length)..];
            RequestHead head;
            try
            {
                head = heads.Read(block);
            }
            catch (Http2Exception exception) when (exception.Violation.Error == Http2Error.CompressionError)
            {
                return;
            }

            AssertDecodesTo(head.Fields, plain, block);
            AssertDecodesTo(head.Fields, new HeaderDecoder(), HeaderWriter.Block(head.Fields));
        }
    }

    private static byte[] Series(IEnumerable<byte[]> blocks) => [.. blocks.SelectMany(static block => block.Prepend((byte)block.Length))];

    private static void AssertDecodesTo(HeaderField[] expected, HeaderDecoder decoder, ReadOnlySpan<byte> block)
    {
        List<HeaderField> fields = [];
        decoder.Read(block, fields);
        if (!HeaderWriter.Block([.. fields]).SequenceEqual(HeaderWriter.Block(expected)) || fields.Sum(static field => field.Size) > HeaderDecoder.MaxListBytes)
        {
            throw new InvalidOperationException("The fields differ, or exceed the limit.");
        }
    }
}

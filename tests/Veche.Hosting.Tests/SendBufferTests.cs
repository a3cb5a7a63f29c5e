using System.Buffers;
using Veche.Hosting.Peers;

namespace Veche.Hosting.Tests;

public sealed class SendBufferTests
{
    [Theory]
    [InlineData(2 << 20, true)]
    [InlineData(9 << 20, false)]
    public void A_burst_uses_the_memory_of_the_one_before_if_it_fits(int bytes, bool fits)
    {
        var buffer = new SendBuffer();
        buffer.Write(new byte[3 << 20]);
        ReadOnlyMemory<byte> before = buffer.Written;
        buffer.Clear();

        byte[] burst = new byte[bytes];
        new Random(1).NextBytes(burst);
        buffer.Write(burst);

        Assert.True(buffer.Written.Span.SequenceEqual(burst));
        Assert.Equal(fits, buffer.Written.Span.Overlaps(before.Span));
    }
}

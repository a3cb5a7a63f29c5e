using System.Numerics;

namespace Veche.Log.Tests;

/// <summary>Logs and snapshots of every release have the same checksums.</summary>
public sealed class ChecksumTests
{
    [Fact]
    public void It_is_the_standard_CRC_32C() => Assert.Equal(0xE3069283, Checksum.Crc32C("123456789"u8));

    [Fact]
    public void Stripes_give_what_one_byte_after_the_other_gives_at_every_length()
    {
        byte[] bytes = new byte[3000];
        new Random(1).NextBytes(bytes);
        uint expected = Checksum.Begin;
        for (int length = 1; length <= bytes.Length; length++)
        {
            expected = BitOperations.Crc32C(expected, bytes[length - 1]);
            Assert.Equal(expected, Checksum.Add(Checksum.Begin, bytes.AsSpan(0, length)));
        }
    }
}

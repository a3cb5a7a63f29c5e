using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics.X86;

namespace Veche.Log;

/// <summary>CRC-32C, eight bytes at a time, and the hash that chains records.</summary>
internal static class Checksum
{
    public static uint Crc32C(ReadOnlySpan<byte> bytes) => Finish(Add(Begin, bytes));

    public const uint Begin = uint.MaxValue;

    /// <summary>Bytes of each of three stripes. The CRC instruction takes three cycles, and the processor runs three of them at once.</summary>
    private const int StripeBytes = 256;

    private const int StripeWords = StripeBytes / sizeof(ulong);

    /// <summary>What each byte of a CRC becomes over a stripe of zeros, for each of its four places.</summary>
    private static readonly uint[] OverStripe =
        [.. Enumerable.Range(0, 4 * 256).Select(static i => AddSerially((uint)(i % 256) << (i / 256 * 8), new byte[StripeBytes]))];

    public static uint Add(uint crc, ReadOnlySpan<byte> bytes)
    {
        // Compiled ahead of time, BitOperations asks the processor for the instruction at each use.
        for (; Sse42.X64.IsSupported && bytes.Length >= 3 * StripeBytes; bytes = bytes[(3 * StripeBytes)..])
        {
            ReadOnlySpan<ulong> words = MemoryMarshal.Cast<byte, ulong>(bytes)[..(3 * StripeWords)];
            ulong first = crc;
            ulong second = 0;
            ulong third = 0;
            for (int i = 0; i < StripeWords; i++)
            {
                first = Sse42.X64.Crc32(first, words[i]);
                second = Sse42.X64.Crc32(second, words[StripeWords + i]);
                third = Sse42.X64.Crc32(third, words[(2 * StripeWords) + i]);
            }

            // A CRC is linear: that of two parts is the first's carried over the second's length, xor the second's.
            crc = Shift(Shift((uint)first) ^ (uint)second) ^ (uint)third;
        }

        return AddSerially(crc, bytes);
    }

    private static uint Shift(uint crc) =>
        OverStripe[crc & 0xff] ^ OverStripe[256 + ((crc >> 8) & 0xff)] ^ OverStripe[512 + ((crc >> 16) & 0xff)] ^ OverStripe[768 + (crc >> 24)];

    private static uint AddSerially(uint crc, ReadOnlySpan<byte> bytes)
    {
        while (bytes.Length >= 8)
        {
            crc = BitOperations.Crc32C(crc, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
            bytes = bytes[8..];
        }

        foreach (byte single in bytes)
        {
            crc = BitOperations.Crc32C(crc, single);
        }

        return crc;
    }

    public static uint Finish(uint crc) => ~crc;

    /// <summary>The running hash after one more record: depends on everything before it and on all of the record (through its checksum) and its place.</summary>
    public static ulong Chain(ulong before, uint contentCrc, int length, long index, long term)
    {
        ulong hash = Mix(before ^ contentCrc ^ ((ulong)(uint)length << 32));
        hash = Mix(hash ^ (ulong)index);
        return Mix(hash ^ (ulong)term);
    }

    private static ulong Mix(ulong value)
    {
        value = (value ^ (value >> 32)) * 0xD6E8FEB86659FD93;
        value = (value ^ (value >> 32)) * 0xD6E8FEB86659FD93;
        return value ^ (value >> 32);
    }
}

using System.Buffers.Binary;
using System.IO.Hashing;
using Veche.Store.Mvcc;

namespace Veche.Store.Images;

/// <summary>Reads what <see cref="PairWriter"/> writes.</summary>
internal static class ImageFormat
{
    private const int MaxPairBytes = 256 << 20;

    public static ReadOnlySpan<byte> Magic => "vechekv1"u8;

    /// <summary>Reads what follows the magic.</summary>
    public static void Read(Stream image, ImageLoader into)
    {
        var hash = new XxHash3();
        byte[] lengths = new byte[8];
        byte[] pair = new byte[4096];
        while (true)
        {
            image.ReadExactly(lengths);
            int keyLength = BinaryPrimitives.ReadInt32LittleEndian(lengths);
            int valueLength = BinaryPrimitives.ReadInt32LittleEndian(lengths.AsSpan(4));
            if (keyLength < 0 || valueLength < 0 || (long)keyLength + valueLength > MaxPairBytes)
            {
                throw new InvalidDataException("the image is damaged");
            }

            hash.Append(lengths);
            if (keyLength == 0)
            {
                break;
            }

            if (pair.Length < keyLength + valueLength)
            {
                pair = new byte[keyLength + valueLength];
            }

            Span<byte> bytes = pair.AsSpan(0, keyLength + valueLength);
            image.ReadExactly(bytes);
            hash.Append(bytes);
            into.Put(bytes[..keyLength], bytes[keyLength..]);
        }

        into.Commit();
        byte[] expected = new byte[8];
        image.ReadExactly(expected);
        if (BinaryPrimitives.ReadUInt64LittleEndian(expected) != hash.GetCurrentHashAsUInt64())
        {
            throw new InvalidDataException("the image is damaged: its checksum is wrong");
        }
    }
}

/// <summary>Writes an image: pairs with their lengths before them, then lengths of nothing and a hash of all that.</summary>
internal readonly struct PairWriter
{
    private readonly Stream _destination;
    private readonly XxHash3 _hash = new();
    private readonly byte[] _lengths = new byte[8];

    public PairWriter(Stream destination)
    {
        _destination = destination;
        destination.Write(ImageFormat.Magic);
    }

    public void Write(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        BinaryPrimitives.WriteInt32LittleEndian(_lengths, key.Length);
        BinaryPrimitives.WriteInt32LittleEndian(_lengths.AsSpan(4), value.Length);
        Append(_lengths);
        Append(key);
        Append(value);
    }

    public void End()
    {
        _lengths.AsSpan().Clear();
        Append(_lengths);
        BinaryPrimitives.WriteUInt64LittleEndian(_lengths, _hash.GetCurrentHashAsUInt64());
        _destination.Write(_lengths);
    }

    private void Append(ReadOnlySpan<byte> bytes)
    {
        _destination.Write(bytes);
        _hash.Append(bytes);
    }
}

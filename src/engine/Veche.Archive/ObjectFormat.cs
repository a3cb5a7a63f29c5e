using System.Buffers.Binary;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;

namespace Veche.Archive;

/// <summary>
/// An object of an archive. Little-endian: magic (8), format version (4), id of the key it is encrypted with or 0 (8), nonce (12), length of the name (4),
/// name, length of the content (4), length of the body (4), body; then, when it is encrypted, the tag of AES-GCM (16), with everything before the body as its
/// associated data; at the end SHA-256 of everything before it (32). The body is the content compressed with Brotli.
/// </summary>
internal static class ObjectFormat
{
    /// <summary>Longest content.</summary>
    public const int MaxContentBytes = 512 << 20;

    /// <summary>Length of a nonce. One must never be used twice with the same key: they are drawn.</summary>
    public const int NonceLength = 12;

    private const uint FormatVersion = 1;
    private const int NameOffset = 36;
    private const int TagLength = 16;
    private const int Quality = 1;
    private const int Window = 22;

    private static ReadOnlySpan<byte> Magic => "vechearc"u8;

    /// <summary>Writes an object.</summary>
    /// <param name="name">Under which it will be kept; it is in the object too, so that one under another's name is noticed.</param>
    /// <param name="content">What is in it.</param>
    /// <param name="key">Encrypts it; null for not.</param>
    /// <param name="nonce">Drawn for this object alone.</param>
    public static byte[] Encode(ArchiveName name, ReadOnlySpan<byte> content, ArchiveKey? key, ReadOnlySpan<byte> nonce)
    {
        byte[] body = new byte[BrotliEncoder.GetMaxCompressedLength(content.Length)];
        if (!BrotliEncoder.TryCompress(content, body, out int bodyLength, Quality, Window))
        {
            throw new InvalidOperationException("Brotli needs more room than it said it would.");
        }

        byte[] nameBytes = Encoding.ASCII.GetBytes(name.ToString());
        int head = NameOffset + nameBytes.Length + 8;
        int tag = key is null ? 0 : TagLength;
        byte[] bytes = new byte[head + bodyLength + tag + SHA256.HashSizeInBytes];
        Magic.CopyTo(bytes);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(8), FormatVersion);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(12), key?.Id ?? 0);
        nonce.CopyTo(bytes.AsSpan(20, NonceLength));
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(32), nameBytes.Length);
        nameBytes.CopyTo(bytes, NameOffset);
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(head - 8), content.Length);
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(head - 4), bodyLength);
        Span<byte> written = bytes.AsSpan(head, bodyLength);
        if (key is null)
        {
            body.AsSpan(0, bodyLength).CopyTo(written);
        }
        else
        {
            key.Encrypt(nonce, body.AsSpan(0, bodyLength), written, bytes.AsSpan(head + bodyLength, TagLength), bytes.AsSpan(0, head));
        }

        SHA256.HashData(bytes.AsSpan(0, bytes.Length - SHA256.HashSizeInBytes), bytes.AsSpan(bytes.Length - SHA256.HashSizeInBytes));
        return bytes;
    }

    /// <summary>Reads an object.</summary>
    /// <param name="name">Under which it was found.</param>
    /// <param name="bytes">All of it.</param>
    /// <param name="keys">Those it may need.</param>
    /// <exception cref="InvalidDataException">It is damaged, or of a later version.</exception>
    /// <exception cref="ArchiveKeyException">It needs another key.</exception>
    public static byte[] Decode(ArchiveName name, ReadOnlySpan<byte> bytes, IReadOnlyList<ArchiveKey> keys)
    {
        if (bytes.Length < NameOffset + 8 + SHA256.HashSizeInBytes || !bytes[..8].SequenceEqual(Magic))
        {
            throw new InvalidDataException($"{name} is damaged, or no object of an archive");
        }

        uint version = BinaryPrimitives.ReadUInt32LittleEndian(bytes[8..]);
        if (version > FormatVersion)
        {
            throw new InvalidDataException(
                $"{name} has format version {version}; this version of Veche knows {FormatVersion}. Use the version that wrote it, or a later one.");
        }

        ReadOnlySpan<byte> hashed = bytes[..^SHA256.HashSizeInBytes];
        if (!SHA256.HashData(hashed).AsSpan().SequenceEqual(bytes[^SHA256.HashSizeInBytes..]))
        {
            throw new InvalidDataException($"{name} is damaged: its checksum is wrong");
        }

        ulong keyId = BinaryPrimitives.ReadUInt64LittleEndian(hashed[12..]);
        int nameLength = BinaryPrimitives.ReadInt32LittleEndian(hashed[32..]);
        int head = NameOffset + nameLength + 8;
        int tag = keyId == 0 ? 0 : TagLength;
        if (nameLength is < 0 or > 1024 || hashed.Length < head + tag || Encoding.ASCII.GetString(hashed.Slice(NameOffset, nameLength)) != name.ToString())
        {
            throw new InvalidDataException($"{name} is another object that was given this name");
        }

        int contentLength = BinaryPrimitives.ReadInt32LittleEndian(hashed[(head - 8)..]);
        int bodyLength = BinaryPrimitives.ReadInt32LittleEndian(hashed[(head - 4)..]);
        if (contentLength is < 0 or > MaxContentBytes || bodyLength != hashed.Length - head - tag)
        {
            throw new InvalidDataException($"{name} is damaged: its lengths make no sense");
        }

        ReadOnlySpan<byte> body = hashed.Slice(head, bodyLength);
        if (keyId != 0)
        {
            body = ArchiveKey.For(name, keyId, keys).Decrypt(name, hashed.Slice(20, NonceLength), body, hashed[^TagLength..], hashed[..head]);
        }

        byte[] content = new byte[contentLength];
        return BrotliDecoder.TryDecompress(body, content, out int written) && written == contentLength
            ? content
            : throw new InvalidDataException($"{name} is damaged: it cannot be decompressed");
    }
}

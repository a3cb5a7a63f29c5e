using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;

namespace Veche.Archive;

/// <summary>A key of 256 bits that objects of an archive are encrypted with, by AES-GCM.</summary>
internal sealed class ArchiveKey
{
    /// <summary>Length of a key in bytes.</summary>
    public const int Length = 32;

    private const int TagLength = 16;
    private readonly byte[] _key;

    /// <summary>Takes the bytes of a key.</summary>
    /// <exception cref="ArgumentException">There are not <see cref="Length"/> of them.</exception>
    public ArchiveKey(ReadOnlySpan<byte> key)
    {
        if (key.Length != Length)
        {
            throw new ArgumentException($"a key has {Length} bytes, and this has {key.Length}", nameof(key));
        }

        _key = key.ToArray();

        // Says which key is meant, and nothing about it.
        Id = Math.Max(1, BinaryPrimitives.ReadUInt64BigEndian(HMACSHA256.HashData(_key, "veche archive key id"u8)));
    }

    /// <summary>Tells keys apart; in each object that was encrypted with this one.</summary>
    public ulong Id { get; }

    /// <summary>The key that an object needs.</summary>
    /// <exception cref="ArchiveKeyException">It is not there.</exception>
    internal static ArchiveKey For(ArchiveName name, ulong id, IReadOnlyList<ArchiveKey> keys) => keys.FirstOrDefault(key => key.Id == id)
        ?? throw new ArchiveKeyException(string.Create(CultureInfo.InvariantCulture, $"{name} is encrypted with the key {id:x16}, and {(keys.Count == 0 ? "no key was given: name its file with --key-file" : $"what was given is {string.Join(" and ", keys.Select(static key => key.Id.ToString("x16", CultureInfo.InvariantCulture)))}: name the file of that key, too, with another --key-file")}"));

    internal void Encrypt(ReadOnlySpan<byte> nonce, ReadOnlySpan<byte> plain, Span<byte> cipher, Span<byte> tag, ReadOnlySpan<byte> associated)
    {
        using var aes = new AesGcm(_key, TagLength);
        aes.Encrypt(nonce, plain, cipher, tag, associated);
    }

    internal byte[] Decrypt(ArchiveName name, ReadOnlySpan<byte> nonce, ReadOnlySpan<byte> cipher, ReadOnlySpan<byte> tag, ReadOnlySpan<byte> associated)
    {
        byte[] plain = new byte[cipher.Length];
        using var aes = new AesGcm(_key, TagLength);
        try
        {
            aes.Decrypt(nonce, cipher, tag, plain, associated);
        }
        catch (AuthenticationTagMismatchException exception)
        {
            throw new InvalidDataException($"{name} was changed after it had been encrypted", exception);
        }

        return plain;
    }
}

/// <summary>Something in an archive cannot be read without another key. It need not be damaged.</summary>
internal sealed class ArchiveKeyException(string message) : IOException(message);

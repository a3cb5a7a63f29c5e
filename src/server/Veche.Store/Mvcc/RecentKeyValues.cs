using System.Buffers.Binary;
using System.IO.Hashing;
using Google.Protobuf;
using Veche.Api;

namespace Veche.Store.Mvcc;

/// <summary>
/// Committed key-values that were written last, so that writing a key again, or reading it, needs no look into the engine. They stand encoded in one array, one
/// behind the other, and the newest take the place of the oldest: a million of them are one object to the collector, which would otherwise follow, keep and
/// move each. For an update, the <see cref="ValueReference"/> of a large value is enough. Not for several threads at once.
/// </summary>
/// <param name="maxBytes">The array doubles up to this size, which is at least 1 MiB.</param>
/// <param name="firstBytes">Its size at the first entry; a power of two.</param>
/// <param name="bytesPerBucket">About what an entry takes; a power of two.</param>
/// <param name="spareBytes">How much a key-value may grow and still be overwritten in place. Its revision and version take more bytes as they rise.</param>
internal sealed class RecentKeyValues(long maxBytes = 8 << 20, int firstBytes = 16 << 10, int bytesPerBucket = 128, int spareBytes = 0)
{
    private const int MaxEntryBytes = 512 << 10;

    /// <summary>An entry begins with the place of an older one of the same bucket, the key's length, the room for the value, and the value's length.</summary>
    private const int HeaderLength = 8 + 4 + 4 + 4;

    /// <summary>As the value's length: the key was deleted.</summary>
    private const int Deleted = -1;

    /// <summary>As the value's length: what the key is now was too large to be kept.</summary>
    private const int Unknown = -2;

    private byte[] _bytes = [];

    /// <summary>
    /// The newest entry of each bucket. Places only grow; an entry stands at its place modulo the length of the array, until another has overwritten it.
    /// </summary>
    private long[] _buckets = [];
    private long _end;

    /// <summary>The store's own: a quarter of the size of the block cache, from 8 to 64 MiB.</summary>
    public static RecentKeyValues Beside(long cacheBytes) => new(Math.Clamp(cacheBytes / 4, 8 << 20, 64 << 20));

    /// <summary>Growing would copy much, and leave as much garbage. So its array is whole at once; the system gives it pages as they are written.</summary>
    public static RecentKeyValues ForLargeValues(long maxBytes) => new(maxBytes, 1 << (int)long.Log2(maxBytes), ValueReference.MinValueBytes, spareBytes: 8);

    /// <summary>What was remembered of a key, until the next change; empty when that is nothing.</summary>
    public ReadOnlySpan<byte> RecordOf(ReadOnlySpan<byte> key) =>
        Find(key, Hash(key)) is { IsEmpty: false } entry ? entry.Slice(HeaderLength + key.Length, Math.Max(0, ValueLength(entry))) : default;

    /// <summary>Whether it is known what a key is now.</summary>
    public bool TryGet(ReadOnlySpan<byte> key, out CurrentRecord found)
    {
        found = default;
        Span<byte> entry = Find(key, Hash(key));
        if (entry.IsEmpty || ValueLength(entry) == Unknown)
        {
            return false;
        }

        if (ValueLength(entry) != Deleted)
        {
            found = CurrentRecord.Read(entry.Slice(HeaderLength + key.Length, ValueLength(entry)));
        }

        return true;
    }

    /// <summary>Remembers what a key is now; null when it was deleted.</summary>
    public void Set(ReadOnlySpan<byte> key, KeyValue? value)
    {
        if (TryReserve(key, value?.CalculateSize() ?? Deleted, out Span<byte> record))
        {
            value?.WriteTo(record);
        }
    }

    /// <summary>Remembers the reference that a key has now.</summary>
    public void SetReference(ReadOnlySpan<byte> key, ReadOnlySpan<byte> reference)
    {
        if (TryReserve(key, reference.Length, out Span<byte> record))
        {
            reference.CopyTo(record);
        }
    }

    /// <summary>Forgets every key.</summary>
    public void Clear()
    {
        _bytes = [];
        _buckets = [];
        _end = 0;
    }

    /// <summary>Makes space for a key's record, or for none with <see cref="Deleted"/>. False when it is too large: the key is unknown then.</summary>
    private bool TryReserve(ReadOnlySpan<byte> key, int valueLength, out Span<byte> record)
    {
        record = default;
        ulong hash = Hash(key);
        int length = Math.Max(0, valueLength);
        Span<byte> entry = Find(key, hash);
        if (entry.IsEmpty || Room(entry) < length)
        {
            int size = HeaderLength + key.Length + length;
            if (size > MaxEntryBytes)
            {
                if (!entry.IsEmpty)
                {
                    SetValueLength(entry, Unknown);
                }

                return false;
            }

            entry = Add(hash, key, size + spareBytes);
        }

        SetValueLength(entry, valueLength);
        record = entry.Slice(HeaderLength + key.Length, length);
        return true;
    }

    private static ulong Hash(ReadOnlySpan<byte> key) => XxHash3.HashToUInt64(key);

    private static int KeyLength(ReadOnlySpan<byte> entry) => BinaryPrimitives.ReadInt32LittleEndian(entry[8..]);

    private static int Room(ReadOnlySpan<byte> entry) => BinaryPrimitives.ReadInt32LittleEndian(entry[12..]);

    private static int ValueLength(ReadOnlySpan<byte> entry) => BinaryPrimitives.ReadInt32LittleEndian(entry[16..]);

    private static void SetValueLength(Span<byte> entry, int length) => BinaryPrimitives.WriteInt32LittleEndian(entry[16..], length);

    private ref long Bucket(ulong hash) => ref _buckets[hash & (ulong)(_buckets.Length - 1)];

    /// <summary>The newest entry of a key, or nothing.</summary>
    private Span<byte> Find(ReadOnlySpan<byte> key, ulong hash)
    {
        if (_bytes.Length == 0)
        {
            return default;
        }

        for (long place = Bucket(hash);
            place > _end - _bytes.Length;
            place = BinaryPrimitives.ReadInt64LittleEndian(_bytes.AsSpan((int)(place % _bytes.Length))))
        {
            Span<byte> entry = _bytes.AsSpan((int)(place % _bytes.Length));
            if (KeyLength(entry) == key.Length && entry.Slice(HeaderLength, key.Length).SequenceEqual(key))
            {
                return entry[..(HeaderLength + key.Length + Room(entry))];
            }
        }

        return default;
    }

    /// <summary>An entry with room for a value.</summary>
    private Span<byte> Add(ulong hash, ReadOnlySpan<byte> key, int size)
    {
        while (2L * _bytes.Length <= maxBytes && _end + size > 2L * _bytes.Length)
        {
            Grow();
        }

        int start = (int)(_end % _bytes.Length);
        if (start + size > _bytes.Length)
        {
            // None goes over the end.
            _end += _bytes.Length - start;
            start = 0;
        }

        Span<byte> entry = _bytes.AsSpan(start, size);
        ref long bucket = ref Bucket(hash);
        BinaryPrimitives.WriteInt64LittleEndian(entry, bucket);
        BinaryPrimitives.WriteInt32LittleEndian(entry[8..], key.Length);
        BinaryPrimitives.WriteInt32LittleEndian(entry[12..], size - HeaderLength - key.Length);
        key.CopyTo(entry[HeaderLength..]);
        bucket = _end;
        _end += size;
        return entry;
    }

    /// <summary>Twice the room, before the first entry would have been overwritten.</summary>
    private void Grow()
    {
        byte[] old = _bytes;
        int used = (int)(_end - old.Length);
        _bytes = GC.AllocateUninitializedArray<byte>(Math.Max(firstBytes, old.Length * 2));
        _buckets = new long[_bytes.Length / bytesPerBucket];

        // The first round begins behind place 0, which stands for none.
        _end = _bytes.Length;
        for (int place = 0; place < used;)
        {
            ReadOnlySpan<byte> entry = old.AsSpan(place);
            ReadOnlySpan<byte> key = entry.Slice(HeaderLength, KeyLength(entry));
            int size = HeaderLength + key.Length + Room(entry);
            entry[(HeaderLength + key.Length)..size].CopyTo(Add(Hash(key), key, size)[(HeaderLength + key.Length)..]);
            SetValueLength(_bytes.AsSpan((int)((_end - size) % _bytes.Length)), ValueLength(entry));
            place += size;
        }
    }
}

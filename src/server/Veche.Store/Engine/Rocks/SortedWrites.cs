using System.IO.Hashing;
using System.Numerics;
using System.Runtime.CompilerServices;

namespace Veche.Store.Engine.Rocks;

/// <summary>Writes that do not change any more, in the order of their keys, one to each key. Counted: the room they take is used again when the last user is gone.</summary>
internal sealed class SortedWrites(byte[] bytes, Write[] writes, int count, int length, SpareRooms rooms)
{
    private volatile Content _content = new(bytes, writes, File: null);
    private int _users = 1;

    /// <summary>A Bloom filter with all bits of a key in one word. Made at the first look-up.</summary>
    private ulong[]? _mayHave;

    /// <summary>Writes that are in a file, which is closed when the last user is gone.</summary>
    public SortedWrites(SpillFile file, SpareRooms rooms)
        : this([], [], file.Writes.Length, file.Bytes.Length, rooms) => MoveTo(file);

    public int Count => count;

    /// <summary>Bytes that they take.</summary>
    public int Bytes => length;

    /// <summary>What they take of the heap: nothing in a file, or after the last user.</summary>
    public long MemoryBytes => _content.Array.Length + ((long)_content.Places.Length * Unsafe.SizeOf<Write>());

    /// <inheritdoc cref="SpillFile.Verify"/>
    public void Verify() => _content.File?.Verify();

    public void Share() => Interlocked.Increment(ref _users);

    /// <summary>False when the last user is gone.</summary>
    public bool TryShare()
    {
        for (int seen = Volatile.Read(ref _users); seen > 0; seen = Volatile.Read(ref _users))
        {
            if (Interlocked.CompareExchange(ref _users, seen + 1, seen) == seen)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Reads from a file with the same writes from now on. Other users may still hold spans of the memory, so it is never used again.</summary>
    public void MoveTo(SpillFile file) => _content = new([], [], file);

    /// <summary>Whoever says so must not read it any more.</summary>
    public void Release()
    {
        if (Interlocked.Decrement(ref _users) == 0)
        {
            rooms.Give(_content.Array, _content.Places);
            _content.File?.Dispose();
            _content = Content.None;
        }
    }

    public ReadOnlySpan<byte> Key(int place)
    {
        Content content = _content;
        Write write = content.Writes[place];
        return content.Read(write.Start, write.KeyLength);
    }

    public ReadOnlySpan<byte> Value(int place)
    {
        Content content = _content;
        Write write = content.Writes[place];
        return content.Read(write.ValueStart, write.ValueLength);
    }

    /// <summary>Reading the value checks a deletion that is in a file.</summary>
    public bool IsDeleted(int place) => _content.Writes[place].ValueLength == Write.Deleted && Value(place).IsEmpty;

    /// <summary>Place of the first key that is not before this one.</summary>
    public int Find(ReadOnlySpan<byte> key)
    {
        int start = 0;
        for (int end = Count; start < end;)
        {
            int middle = (start + end) >>> 1;
            if (Key(middle).SequenceCompareTo(key) < 0)
            {
                start = middle + 1;
            }
            else
            {
                end = middle;
            }
        }

        return start;
    }

    public static ulong HashOf(ReadOnlySpan<byte> key) => XxHash3.HashToUInt64(key);

    /// <summary>Place of a key, or -1. The caller computes <see cref="HashOf"/> once for all runs.</summary>
    public int IndexOf(ReadOnlySpan<byte> key, ulong hash)
    {
        if (_content.File is null && !MayHave(hash))
        {
            return -1;
        }

        int place = Find(key);
        return place < Count && Key(place).SequenceEqual(key) ? place : -1;
    }

    /// <summary>Bytes of the writes from one key up to another.</summary>
    public long BytesBetween(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end)
    {
        long sum = 0;
        for (int i = Find(start), last = Find(end); i < last; i++)
        {
            sum += Key(i).Length + Value(i).Length;
        }

        return sum;
    }

    private static int WordOf(ulong hash, ulong[] words) => (int)((hash >> 18) & (ulong)(words.Length - 1));

    /// <summary>A shift uses only the lowest six bits of its count.</summary>
    private static ulong BitsOf(ulong hash) => (1UL << (int)hash) | (1UL << (int)(hash >> 6)) | (1UL << (int)(hash >> 12));

    private bool MayHave(ulong hash)
    {
        ulong[] mayHave = _mayHave ??= MarkKeys();
        return (mayHave[WordOf(hash, mayHave)] & BitsOf(hash)) == BitsOf(hash);
    }

    private ulong[] MarkKeys()
    {
        ulong[] words = new ulong[BitOperations.RoundUpToPowerOf2((uint)((Count / 4) + 1))];
        for (int i = 0; i < Count; i++)
        {
            ulong hash = HashOf(Key(i));
            words[WordOf(hash, words)] |= BitsOf(hash);
        }

        return words;
    }

    private sealed record Content(byte[] Array, Write[] Places, SpillFile? File)
    {
        public static readonly Content None = new([], [], File: null);

        public ReadOnlySpan<Write> Writes => File is null ? Places : File.Writes;

        public ReadOnlySpan<byte> Read(int start, int length) =>
            File is not null ? File.Read(start, length) : length == Write.Deleted ? default : Array.AsSpan(start, length);
    }
}

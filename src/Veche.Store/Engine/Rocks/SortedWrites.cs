using System.IO.Hashing;
using System.Numerics;

namespace Veche.Store.Engine.Rocks;

/// <summary>Writes that do not change any more, in the order of their keys, one to each key. Counted: the room they take is used again when the last user is gone.</summary>
internal sealed class SortedWrites(byte[] bytes, Write[] writes, int count, int length, SpareRooms rooms)
{
    private readonly SpillFile? _file;
    private int _users = 1;

    /// <summary>Bits for the keys, one each: most that are not here are told by that alone. Made when somebody asks.</summary>
    private ulong[]? _mayHave;

    /// <summary>Writes that are in a file, which is closed when the last user is gone.</summary>
    public SortedWrites(SpillFile file, SpareRooms rooms)
        : this([], [], file.Writes.Length, file.Bytes.Length, rooms) => _file = file;

    public int Count => count;

    /// <summary>Bytes that they take.</summary>
    public int Bytes => length;

    private ReadOnlySpan<byte> Data => _file is null ? bytes : _file.Bytes;

    private ReadOnlySpan<Write> Writes => _file is null ? writes : _file.Writes;

    /// <inheritdoc cref="SpillFile.Verify"/>
    public void Verify() => _file?.Verify();

    public void Share() => Interlocked.Increment(ref _users);

    /// <summary>Whoever says so must not read it any more.</summary>
    public void Release()
    {
        if (Interlocked.Decrement(ref _users) == 0)
        {
            rooms.Give(bytes, writes);
            _file?.Dispose();
        }
    }

    public ReadOnlySpan<byte> Key(int place)
    {
        Write write = Writes[place];
        return Data.Slice(write.Start, write.KeyLength);
    }

    public ReadOnlySpan<byte> Value(int place)
    {
        Write write = Writes[place];
        return write.ValueLength == Write.Deleted ? default : Data.Slice(write.ValueStart, write.ValueLength);
    }

    public bool IsDeleted(int place) => Writes[place].ValueLength == Write.Deleted;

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

    /// <summary>Place of a key, or -1.</summary>
    public int IndexOf(ReadOnlySpan<byte> key)
    {
        if (_file is null && !MayHave(key))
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

    private static int WordOf(ulong hash, ulong[] words) => (int)((hash >> 6) & (ulong)(words.Length - 1));

    private bool MayHave(ReadOnlySpan<byte> key)
    {
        ulong[] mayHave = _mayHave ??= MarkKeys();
        ulong hash = XxHash3.HashToUInt64(key);
        return (mayHave[WordOf(hash, mayHave)] & (1UL << (int)(hash & 63))) != 0;
    }

    private ulong[] MarkKeys()
    {
        ulong[] words = new ulong[BitOperations.RoundUpToPowerOf2((uint)((Count / 4) + 1))];
        for (int i = 0; i < Count; i++)
        {
            ulong hash = XxHash3.HashToUInt64(Key(i));
            words[WordOf(hash, words)] |= 1UL << (int)(hash & 63);
        }

        return words;
    }
}

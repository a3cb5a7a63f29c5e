using System.Buffers;
using System.Buffers.Binary;
using System.IO.Hashing;
using System.Numerics;

namespace Veche.Store.Engine.Rocks;

/// <summary>Writes in the order in which they came, to be put into that of their keys together. Not for several threads at once.</summary>
internal sealed class GatheredWrites
{
    /// <summary>Of more room nothing is kept after use.</summary>
    private const int MostBytesKept = 2 << 20;

    /// <summary>A power of two, about as many as there are writes.</summary>
    private const int Buckets = 4096;

    private byte[] _bytes = [];
    private Write[] _writes = [];
    private int _count;

    /// <summary>For who looks for a key: one more than the last write of each bucket, and of the one before each write. Made as far as somebody has looked.</summary>
    private int[] _buckets = [];
    private int[] _before = [];
    private int _indexed;

    /// <summary>Bytes of keys and values.</summary>
    public int Bytes { get; private set; }

    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => Add(key, value, value.Length);

    public void Delete(ReadOnlySpan<byte> key) => Add(key, default, Write.Deleted);

    /// <summary>Whether a key was written, and what with; null when it was deleted.</summary>
    public bool TryGet(ReadOnlySpan<byte> key, out byte[]? value)
    {
        Index();
        value = null;
        for (int write = _count == 0 ? 0 : _buckets[BucketOf(key)]; write > 0; write = _before[write - 1])
        {
            if (KeyOf(write - 1).SequenceEqual(key))
            {
                Write found = _writes[write - 1];
                value = found.ValueLength == Write.Deleted ? null : _bytes.AsSpan(found.ValueStart, found.ValueLength).ToArray();
                return true;
            }
        }

        return false;
    }

    /// <summary>Puts all of them behind those of another, and begins anew.</summary>
    public void MoveTo(GatheredWrites other)
    {
        int before = other.Bytes;
        _bytes.AsSpan(0, Bytes).CopyTo(other.Room(Bytes));
        Reserve(ref other._writes, other._count, _count);
        for (int i = 0; i < _count; i++)
        {
            other._writes[other._count++] = _writes[i] with { Start = before + _writes[i].Start, ValueStart = before + _writes[i].ValueStart };
        }

        Clear();
    }

    /// <summary>Hands all of them over in the order of their keys, of several to one key only the last, and begins anew.</summary>
    /// <param name="rooms">Where to find room for what comes next.</param>
    public SortedWrites Sort(SpareRooms rooms)
    {
        ulong[] beginnings = ArrayPool<ulong>.Shared.Rent(_count);
        int[] order = ArrayPool<int>.Shared.Rent(_count);
        SetBeginnings(beginnings);
        for (int i = 0; i < _count; i++)
        {
            order[i] = i;
        }

        Array.Sort(beginnings, order, 0, _count);
        (byte[] next, Write[] sorted) = TakeRoom(rooms);
        int kept = Choose(beginnings, order.AsSpan(0, _count), sorted);
        ArrayPool<ulong>.Shared.Return(beginnings);
        ArrayPool<int>.Shared.Return(order);
        return HandOver(sorted, kept, next, rooms);
    }

    /// <summary>The same for writes that came in the order of their keys, each key once.</summary>
    public SortedWrites TakeSorted(SpareRooms rooms)
    {
        (byte[] next, Write[] sorted) = TakeRoom(rooms);
        _writes.AsSpan(0, _count).CopyTo(sorted);
        return HandOver(sorted, _count, next, rooms);
    }

    /// <summary>Room for the bytes that come next, and for the sorted writes. Few writes do not keep a whole room: they are copied out of this one.</summary>
    private (byte[] Next, Write[] Sorted) TakeRoom(SpareRooms rooms) => Bytes >= SpareRooms.RoomBytes / 2 ? rooms.Take(_count) : (_bytes, new Write[_count]);

    private SortedWrites HandOver(Write[] sorted, int count, byte[] next, SpareRooms rooms)
    {
        var run = new SortedWrites(next == _bytes ? _bytes.AsSpan(0, Bytes).ToArray() : _bytes, sorted, count, Bytes, rooms);
        _bytes = next;
        Clear();
        return run;
    }

    private static void Reserve<T>(ref T[] array, int used, int more)
    {
        if (array.Length - used < more)
        {
            Array.Resize(ref array, (int)Math.Min(BitOperations.RoundUpToPowerOf2((uint)checked(used + more)), (uint)Array.MaxLength));
        }
    }

    private static int BucketOf(ReadOnlySpan<byte> key) => (int)(XxHash3.HashToUInt64(key) & (Buckets - 1));

    private void Index()
    {
        if (_indexed == _count)
        {
            return;
        }

        _buckets = _buckets.Length == 0 ? new int[Buckets] : _buckets;
        Reserve(ref _before, _indexed, _writes.Length - _indexed);
        for (; _indexed < _count; _indexed++)
        {
            ref int last = ref _buckets[BucketOf(KeyOf(_indexed))];
            _before[_indexed] = last;
            last = _indexed + 1;
        }
    }

    private void Clear()
    {
        if (_indexed > 0)
        {
            _buckets.AsSpan().Clear();
            _indexed = 0;
        }

        _count = 0;
        Bytes = 0;
        if (_bytes.Length > MostBytesKept)
        {
            _bytes = [];
            _writes = [];
        }
    }

    private void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, int valueLength)
    {
        Reserve(ref _writes, _count, 1);
        int valueStart = Bytes + key.Length;
        if (_count > 0 && _writes[_count - 1] is var last && last.ValueLength == value.Length && value.SequenceEqual(_bytes.AsSpan(last.ValueStart, value.Length)))
        {
            // A put writes its value as the current one, and at once as history. One copy serves both.
            valueStart = last.ValueStart;
            value = default;
        }

        _writes[_count++] = new Write(Bytes, key.Length, valueStart, valueLength);
        Span<byte> room = Room(key.Length + value.Length);
        key.CopyTo(room);
        value.CopyTo(room[key.Length..]);
    }

    private Span<byte> Room(int length)
    {
        if (Bytes == 0 && length > Math.Max(_bytes.Length, SpareRooms.RoomBytes))
        {
            // Such a value is a run by itself, so doubling would waste up to half.
            _bytes = GC.AllocateUninitializedArray<byte>(length);
        }

        Reserve(ref _bytes, Bytes, length);
        Span<byte> room = _bytes.AsSpan(Bytes, length);
        Bytes += length;
        return room;
    }

    private ReadOnlySpan<byte> KeyOf(int write) => _bytes.AsSpan(_writes[write].Start, _writes[write].KeyLength);

    /// <summary>Takes the last write of each key, from writes that are in order but for those with the same beginning; returns how many.</summary>
    private int Choose(ulong[] beginnings, Span<int> order, Write[] into)
    {
        int kept = 0;
        for (int start = 0, end; start < order.Length; start = end)
        {
            for (end = start + 1; end < order.Length && beginnings[end] == beginnings[start];)
            {
                end++;
            }

            Span<int> equal = order[start..end];
            if (equal.Length > 1)
            {
                equal.Sort(Compare);
            }

            for (int i = 0; i < equal.Length; i++)
            {
                if (i + 1 == equal.Length || !KeyOf(equal[i]).SequenceEqual(KeyOf(equal[i + 1])))
                {
                    into[kept++] = _writes[equal[i]];
                }
            }
        }

        return kept;
    }

    /// <summary>By key, and the earlier write of a key first.</summary>
    private int Compare(int left, int right)
    {
        int order = KeyOf(left).SequenceCompareTo(KeyOf(right));
        return order != 0 ? order : left.CompareTo(right);
    }

    /// <summary>
    /// A number for each write that orders nearly all keys by itself. Keys of a kind, which is their first byte, mostly begin alike: it is made of the kind and
    /// the first bytes in which they differ.
    /// </summary>
    private void SetBeginnings(ulong[] beginnings)
    {
        Span<int> firsts = stackalloc int[256];
        Span<int> alike = stackalloc int[256];
        firsts.Fill(-1);
        for (int i = 0; i < _count; i++)
        {
            ReadOnlySpan<byte> key = KeyOf(i);
            int kind = key.IsEmpty ? 0 : key[0];
            alike[kind] = firsts[kind] < 0 ? key.Length : Math.Min(alike[kind], KeyOf(firsts[kind]).CommonPrefixLength(key));
            firsts[kind] = firsts[kind] < 0 ? i : firsts[kind];
        }

        Span<byte> room = stackalloc byte[sizeof(ulong)];
        for (int i = 0; i < _count; i++)
        {
            ReadOnlySpan<byte> key = KeyOf(i);
            int kind = key.IsEmpty ? 0 : key[0];
            ReadOnlySpan<byte> rest = key[alike[kind]..];
            room.Clear();
            rest[..Math.Min(rest.Length, room.Length - 1)].CopyTo(room[1..]);
            room[0] = (byte)kind;
            beginnings[i] = BinaryPrimitives.ReadUInt64BigEndian(room);
        }
    }
}

/// <summary>A write: where its key and its value stand in some bytes.</summary>
internal readonly record struct Write(int Start, int KeyLength, int ValueStart, int ValueLength)
{
    /// <summary>As a value's length: the key is deleted.</summary>
    public const int Deleted = -1;
}

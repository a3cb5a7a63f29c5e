using Veche.Raft;

namespace Veche.Replica;

/// <summary>
/// The most recent entries of the log in memory, a window that ends at the last entry. Bounded in bytes; the rest is read back from disk. It is kept in
/// pieces, so that it is not copied when it grows and none of it is a large object.
/// </summary>
internal sealed class EntryCache
{
    private const int PieceLength = 512;

    private readonly List<Entry[]> _pieces = [];

    /// <summary>An empty piece for when the next is needed.</summary>
    private Entry[]? _spare;

    /// <summary>Where in the first piece the first entry is.</summary>
    private int _head;
    private int _count;
    private long _bytes;

    /// <summary>Index of the first entry held; one past the last when empty.</summary>
    public long FirstIndex { get; private set; } = 1;

    /// <summary>Index after the last entry held.</summary>
    public long EndIndex => FirstIndex + _count;

    /// <summary>Bytes held.</summary>
    public long SizeBytes => _bytes;

    public Entry this[long index] => At(_head + (int)(index - FirstIndex));

    /// <summary>Forgets everything and expects the next entry at this index.</summary>
    public void Reset(long nextIndex)
    {
        _pieces.Clear();
        _head = 0;
        _count = 0;
        _bytes = 0;
        FirstIndex = nextIndex;
    }

    /// <summary>Removes entries after an index (a conflict).</summary>
    public void KeepThrough(long index)
    {
        if (index < FirstIndex)
        {
            Reset(index + 1);
            return;
        }

        while (_count > 0 && EndIndex - 1 > index)
        {
            int last = _head + _count - 1;
            _bytes -= At(last).SizeBytes;
            At(last) = default;
            _count--;
            if (last % PieceLength == 0)
            {
                Free(_pieces.Count - 1);
            }
        }
    }

    public void Append(in Entry entry)
    {
        if (entry.Index != EndIndex)
        {
            throw new InvalidOperationException($"Entry {entry.Position} does not follow the cached window that ends before {EndIndex}.");
        }

        int place = _head + _count;
        if (place == _pieces.Count * PieceLength)
        {
            _pieces.Add(_spare ?? new Entry[PieceLength]);
            _spare = null;
        }

        At(place) = entry;
        _count++;
        _bytes += entry.SizeBytes;
    }

    /// <summary>Drops the oldest entries over a limit in bytes, but none after <paramref name="throughIndex"/>.</summary>
    public void Trim(long throughIndex, long maxBytes)
    {
        while (_count > 0 && _bytes > maxBytes && FirstIndex <= throughIndex)
        {
            _bytes -= At(_head).SizeBytes;
            At(_head) = default;
            _count--;
            FirstIndex++;
            if (++_head == PieceLength)
            {
                _head = 0;
                Free(0);
            }
        }
    }

    private ref Entry At(int place) => ref _pieces[place / PieceLength][place % PieceLength];

    private void Free(int piece)
    {
        _spare = _pieces[piece];
        _pieces.RemoveAt(piece);
    }
}

using System.Collections;

namespace Veche.Simulation.Verdicts;

/// <summary>What grows as long as a world lasts. It is kept in pieces, so that it is not copied when it grows and none of it is a large object.</summary>
internal sealed class LongList<T> : IEnumerable<T>
{
    private const int PieceLength = 512;

    private readonly List<T[]> _pieces = [];

    public int Count { get; private set; }

    public ref T this[int place]
    {
        get
        {
            ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual((uint)place, (uint)Count, nameof(place));
            return ref _pieces[place / PieceLength][place % PieceLength];
        }
    }

    public void Add(in T item)
    {
        if (Count == _pieces.Count * PieceLength)
        {
            _pieces.Add(new T[PieceLength]);
        }

        _pieces[Count / PieceLength][Count % PieceLength] = item;
        Count++;
    }

    public IEnumerator<T> GetEnumerator()
    {
        for (int place = 0; place < Count; place++)
        {
            yield return this[place];
        }
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}

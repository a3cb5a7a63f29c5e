using Veche.Store.Engine;
using Veche.Store.Mvcc;

namespace Veche.Store.Watching;

/// <summary>Finds the first changes of a range between two places in the history from the index, a few steps at a time. It reads no values.</summary>
internal sealed class IndexSearch : IDisposable
{
    /// <summary>After so many useless versions of one key, the search seeks.</summary>
    public const int MaxPassed = 8;

    private static readonly Comparer<Revision> LatestFirst = Comparer<Revision>.Create(static (left, right) => right.CompareTo(left));

    private readonly IEngineIterator _index;
    private readonly byte[] _end;
    private readonly Revision _from;
    private readonly int _maxChanges;
    private readonly PriorityQueue<bool, Revision> _found = new(LatestFirst);
    private byte[] _key = [];
    private int _keyLength;

    /// <summary>Versions of the current key that were of no use, in a row.</summary>
    private int _passed;

    public IndexSearch(IEngineView view, KeyRange range, Revision from, Revision until, int maxChanges)
    {
        _from = from;
        Until = until;
        _maxChanges = maxChanges;
        _end = IndexWalk.Bound(range.End);
        _index = IndexWalk.Open(view, range);
        _index.Seek(IndexWalk.Bound(range.Key));
    }

    /// <summary>Where the result ends: earlier than was asked when there are too many changes.</summary>
    public Revision Until { get; private set; }

    /// <summary>The changes in order, once <see cref="Advance"/> has returned true.</summary>
    public IEnumerable<ChangePlace> Places =>
        _found.UnorderedItems.Select(static found => new ChangePlace(found.Priority, found.Element)).OrderBy(static place => place.At);

    /// <returns>True when the search is complete.</returns>
    public bool Advance(long steps)
    {
        for (; _index.IsValid && _index.Key.SequenceCompareTo(_end) < 0; steps--)
        {
            if (steps == 0)
            {
                return false;
            }

            Step();
        }

        return true;
    }

    public void Dispose() => _index.Dispose();

    private void Step()
    {
        ReadOnlySpan<byte> key = _index.Key;
        if (!KeyLayout.IsSameUserKey(key, _key.AsSpan(0, _keyLength)))
        {
            _key = _key.Length < key.Length ? new byte[2 * key.Length] : _key;
            key.CopyTo(_key);
            _keyLength = key.Length;
            _passed = 0;
        }

        Revision at = KeyLayout.ReadIndexRevision(key);
        bool isEarly = at.CompareTo(_from) < 0;
        if (!isEarly && at.CompareTo(Until) < 0)
        {
            _found.Enqueue(_index.Value[0] != 0, at);
            if (_found.Count > _maxChanges && _found.TryDequeue(out _, out Revision latest))
            {
                Until = latest;
            }
        }
        else if (++_passed == MaxPassed)
        {
            _passed = 0;
            _index.Seek(KeyLayout.WithRevision(_key.AsSpan(0, _keyLength), isEarly ? _from : new Revision(-1, -1)));
            return;
        }

        _index.Next();
    }
}

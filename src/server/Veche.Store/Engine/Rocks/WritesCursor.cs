namespace Veche.Store.Engine.Rocks;

/// <summary>
/// A walk over several runs of writes at once: each key once, as the newest run has it, also when that says that it is deleted. The runs with more to come stand
/// in a heap, the one with the next key on top.
/// </summary>
/// <param name="runs">The oldest first.</param>
internal sealed class WritesCursor(SortedWrites[] runs)
{
    private readonly int[] _places = new int[runs.Length];
    private readonly int[] _heap = new int[runs.Length];
    private int _count;

    public bool IsValid => _count > 0;

    public ReadOnlySpan<byte> Key => runs[_heap[0]].Key(_places[_heap[0]]);

    public ReadOnlySpan<byte> Value => runs[_heap[0]].Value(_places[_heap[0]]);

    public bool IsDeleted => runs[_heap[0]].IsDeleted(_places[_heap[0]]);

    /// <summary>To the first key that is not before this one.</summary>
    public void Seek(ReadOnlySpan<byte> key)
    {
        _count = 0;
        for (int run = 0; run < runs.Length; run++)
        {
            _places[run] = runs[run].Find(key);
            if (_places[run] < runs[run].Count)
            {
                _heap[_count++] = run;
            }
        }

        for (int place = (_count / 2) - 1; place >= 0; place--)
        {
            Sink(place);
        }
    }

    /// <summary>To the last key before this one, or to this one itself where it may be.</summary>
    public void SeekForPrevious(ReadOnlySpan<byte> key, bool isIncluded)
    {
        ReadOnlySpan<byte> last = default;
        bool isFound = false;
        foreach (SortedWrites run in runs)
        {
            int place = run.Find(key);
            bool isHere = isIncluded && place < run.Count && run.Key(place).SequenceEqual(key);
            place -= isHere ? 0 : 1;
            if (place >= 0 && (!isFound || run.Key(place).SequenceCompareTo(last) > 0))
            {
                last = run.Key(place);
                isFound = true;
            }
        }

        _count = 0;
        if (isFound)
        {
            Seek(last);
        }
    }

    public void Next()
    {
        ReadOnlySpan<byte> passed = Key;
        do
        {
            int run = _heap[0];
            if (++_places[run] == runs[run].Count)
            {
                _heap[0] = _heap[--_count];
            }

            Sink(0);
        }
        while (_count > 0 && Key.SequenceEqual(passed));
    }

    private bool IsBefore(int left, int right)
    {
        int order = runs[left].Key(_places[left]).SequenceCompareTo(runs[right].Key(_places[right]));
        return order < 0 || (order == 0 && left > right);
    }

    private void Sink(int place)
    {
        while (true)
        {
            int child = (2 * place) + 1;
            if (child >= _count)
            {
                return;
            }

            child += child + 1 < _count && IsBefore(_heap[child + 1], _heap[child]) ? 1 : 0;
            if (!IsBefore(_heap[child], _heap[place]))
            {
                return;
            }

            (_heap[place], _heap[child]) = (_heap[child], _heap[place]);
            place = child;
        }
    }
}

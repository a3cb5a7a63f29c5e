namespace Veche.Hosting;

/// <summary>When a leader's log reached which index. Old marks are thinned out, so an age may be up to 5% too low, and memory stays bounded.</summary>
internal sealed class EntryAges
{
    private const int MaxMarks = 1024;

    private readonly List<(long Index, long AtNs)> _marks = [];

    public int Count => _marks.Count;

    public void Clear() => _marks.Clear();

    public void Note(long lastIndex, long nowNs)
    {
        if (_marks.Count > 0 && _marks[^1].Index >= lastIndex)
        {
            return;
        }

        _marks.Add((lastIndex, nowNs));
        for (int i = _marks.Count < MaxMarks ? 0 : _marks.Count - 2; i > 0; i--)
        {
            if (_marks[i + 1].AtNs - _marks[i - 1].AtNs < (nowNs - _marks[i + 1].AtNs) / 20)
            {
                _marks.RemoveAt(i);
            }
        }
    }

    /// <summary>The age of the first entry after an index; zero when none was noted.</summary>
    public TimeSpan After(long index, long nowNs) => _marks.Count == 0 || _marks[^1].Index <= index
        ? TimeSpan.Zero
        : TimeSpan.FromTicks((nowNs - _marks[~_marks.BinarySearch((index, long.MaxValue))].AtNs) / TimeSpan.NanosecondsPerTick);
}

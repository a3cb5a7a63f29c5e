using Veche.Raft;

namespace Veche.Log;

/// <summary>Where each entry of the log is, from the base to the end. An entry takes eight bytes, and has no reference that the collector must follow.</summary>
internal sealed class LogIndex(LogPosition start)
{
    private readonly List<(int Offset, int Size)> _places = [];

    /// <summary>Entries in a row with one file and one term, oldest first. Each run has an entry behind the base.</summary>
    private readonly List<(long FirstIndex, Segment Segment, long Term)> _runs = [];

    public LogPosition Base { get; private set; } = start;

    public LogPosition Last => _places.Count == 0 ? Base : new LogPosition(Base.Index + _places.Count, _runs[^1].Term);

    public RecordLocation this[long index]
    {
        get
        {
            (int offset, int size) = _places[(int)(index - Base.Index - 1)];
            (_, Segment segment, long term) = _runs[RunOf(index)];
            return new RecordLocation(segment, offset, size, term);
        }
    }

    public void Append(in RecordLocation location)
    {
        _places.Add((location.Offset, location.Size));
        if (_runs.Count == 0 || _runs[^1].Term != location.Term || !ReferenceEquals(_runs[^1].Segment, location.Segment))
        {
            _runs.Add((Base.Index + _places.Count, location.Segment, location.Term));
        }
    }

    public void KeepThrough(long index)
    {
        int kept = (int)(index - Base.Index);
        _places.RemoveRange(kept, _places.Count - kept);
        int runs = kept == 0 ? 0 : RunOf(index) + 1;
        _runs.RemoveRange(runs, _runs.Count - runs);
    }

    public void Reset(LogPosition start)
    {
        _places.Clear();
        _runs.Clear();
        Base = start;
    }

    public void Compact(LogPosition through)
    {
        _places.RemoveRange(0, (int)(through.Index - Base.Index));
        _runs.RemoveRange(0, _places.Count == 0 ? _runs.Count : RunOf(through.Index + 1));
        Base = through;
    }

    public LogPosition? PositionAt(long index) =>
        index == Base.Index ? Base
        : index > Base.Index && index <= Last.Index ? new LogPosition(index, _runs[RunOf(index)].Term)
        : null;

    /// <summary>True when no entry is in this file or an older one: later entries are never in older files.</summary>
    public bool IsFreeOf(Segment segment) => _runs.Count == 0 || _runs[0].Segment.Sequence > segment.Sequence;

    /// <summary>The last run that does not begin after an entry.</summary>
    private int RunOf(long index)
    {
        int first = 0;
        for (int last = _runs.Count - 1; first < last;)
        {
            int middle = (first + last + 1) / 2;
            (first, last) = _runs[middle].FirstIndex <= index ? (middle, last) : (first, middle - 1);
        }

        return first;
    }
}

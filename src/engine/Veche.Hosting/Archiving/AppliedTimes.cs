using Veche.Archive;

namespace Veche.Hosting.Archiving;

/// <summary>When this member had applied what. Noted several times a second, so that a restore can stop between two changes.</summary>
internal sealed class AppliedTimes
{
    /// <summary>An hour at ten a second. What is forgotten is taken to have been applied when the next thing was that is known.</summary>
    private const int Kept = 36_000;

    private readonly Lock _lock = new();
    private readonly LinkedList<TimeMark> _marks = [];

    /// <summary>Everything through an index is applied now.</summary>
    public void Note(long appliedIndex, long nowMs)
    {
        lock (_lock)
        {
            if (_marks.Last is { } last && last.Value.Index >= appliedIndex)
            {
                return;
            }

            _marks.AddLast(new TimeMark(appliedIndex, ClockSteps.Next(_marks.Last?.Value.TimeMs ?? 0, nowMs)));
            if (_marks.Count > Kept)
            {
                _marks.RemoveFirst();
            }
        }
    }

    /// <summary>The marks for entries from an index on, the last of them for the last entry.</summary>
    public IReadOnlyList<TimeMark> Of(long first, long last, long nowMs)
    {
        List<TimeMark> marks = [];
        lock (_lock)
        {
            foreach (TimeMark mark in _marks)
            {
                if (mark.Index >= last)
                {
                    marks.Add(mark with { Index = last });
                    return marks;
                }

                if (mark.Index >= first)
                {
                    marks.Add(mark);
                }
            }
        }

        marks.Add(new TimeMark(last, ClockSteps.Next(marks.Count > 0 ? marks[^1].TimeMs : 0, nowMs)));
        return marks;
    }

    /// <summary>What is archived is not asked for again.</summary>
    public void ForgetThrough(long index)
    {
        lock (_lock)
        {
            while (_marks.First is { } first && first.Value.Index <= index && _marks.Count > 1)
            {
                _marks.RemoveFirst();
            }
        }
    }
}

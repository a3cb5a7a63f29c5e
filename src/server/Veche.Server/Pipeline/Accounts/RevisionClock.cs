using Veche.Api.Accounts;

namespace Veche.Server.Accounts;

/// <summary>When this member applied which revisions: to 100 ms, or to a 500th of their age. So a year takes fewer marks than are kept.</summary>
internal sealed class RevisionClock
{
    public const int MaxMarks = 16_384;

    private const int FinestMs = 100;
    private const int AgePerSpan = 500;
    private const int MarksBetweenThinnings = 512;

    private readonly Lock _lock = new();
    private readonly List<Mark> _marks = [];
    private long _added;

    /// <param name="revision">The store's, now.</param>
    /// <param name="nowMs">Since 1970.</param>
    /// <param name="isTimely">The new revisions were committed just now. Otherwise the member may be catching up, and the time is only an upper bound.</param>
    public void Note(long revision, long nowMs, bool isTimely)
    {
        lock (_lock)
        {
            if (_marks.Count == 0 || revision < _marks[^1].Last)
            {
                _marks.Clear();
                _marks.Add(new Mark(1, revision, nowMs, nowMs, IsTimely: false));
            }

            Mark last = _marks[^1];
            if (revision == last.Last)
            {
                return;
            }

            if (isTimely == last.IsTimely && nowMs >= last.ToMs && nowMs - last.FromMs < FinestMs)
            {
                _marks[^1] = last with { Last = revision, ToMs = nowMs };
                return;
            }

            _marks.Add(new Mark(last.Last + 1, revision, nowMs, nowMs, isTimely));
            if (++_added % MarksBetweenThinnings == 0)
            {
                Thin(nowMs);
            }
        }
    }

    public void Forget()
    {
        lock (_lock)
        {
            _marks.Clear();
        }
    }

    public List<RevisionMark> Read()
    {
        lock (_lock)
        {
            return _marks.ConvertAll(static mark =>
                new RevisionMark { First = mark.First, Last = mark.Last, FromMs = mark.IsTimely ? mark.FromMs : 0, ToMs = mark.ToMs });
        }
    }

    private void Thin(long nowMs)
    {
        int kept = 0;
        for (int i = 1; i < _marks.Count; i++)
        {
            (Mark before, Mark next) = (_marks[kept], _marks[i]);
            bool joins = before.IsTimely == next.IsTimely && next.FromMs >= before.ToMs && (next.ToMs - before.FromMs) * AgePerSpan <= nowMs - next.ToMs;
            _marks[joins ? kept : ++kept] = joins ? before with { Last = next.Last, ToMs = next.ToMs } : next;
        }

        _marks.RemoveRange(kept + 1, _marks.Count - kept - 1);
        _marks.RemoveRange(0, Math.Max(0, _marks.Count + MarksBetweenThinnings - MaxMarks));
    }

    private readonly record struct Mark(long First, long Last, long FromMs, long ToMs, bool IsTimely);
}

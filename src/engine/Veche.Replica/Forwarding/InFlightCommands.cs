using Veche.Raft;

namespace Veche.Replica;

/// <summary>
/// Finds out what became of this member's commands after they went to a leader. A leader appends them in order, and only in the term that they name.
/// So one is lost for good when a later one of them, or an entry of a later term, is committed without it.
/// </summary>
internal sealed class InFlightCommands(MemberId self)
{
    private readonly Queue<Attempt> _attempts = new();

    /// <summary>By sequence, the number of the attempt that is open. Others in the queue have been refused or given up.</summary>
    private readonly Dictionary<long, long> _open = [];

    /// <summary>By leader, the highest sequence that was lost there and may have been submitted again.</summary>
    private readonly Dictionary<MemberId, long> _retriedThrough = [];
    private long _lastNumber;

    /// <summary>A snapshot may hold the attempts through this number and term.</summary>
    private (long Number, long Term) _hiddenThrough;

    /// <summary>The attempts through this number may never be met, and until when that is waited for.</summary>
    private (long Number, long UntilNs) _doubted;

    public void Add(in Submission submission, MemberId leader, long term, long nowNs)
    {
        while (_attempts.TryPeek(out Attempt first) && (first.DeadlineNs < nowNs || !IsOpen(first)))
        {
            Close(_attempts.Dequeue());
        }

        _open[submission.Sequence] = ++_lastNumber;
        _attempts.Enqueue(new Attempt(_lastNumber, submission.Sequence, submission.DeadlineNs, leader, term));
    }

    /// <summary>False for a refusal that may be of an earlier attempt. To act on it could run the command twice.</summary>
    public bool TakeRefusal(MemberId from, long sequence, bool neverLeft)
    {
        if (neverLeft)
        {
            // The host reports this in a later turn, by when the attempt may have been found lost and retried.
            return _open.Remove(sequence);
        }

        if (_retriedThrough.TryGetValue(from, out long retried) && sequence <= retried)
        {
            return false;
        }

        _open.Remove(sequence);
        return true;
    }

    /// <summary>Takes the entries that are applied next.</summary>
    public void Committed(List<Entry> entries, List<LostSubmission> lost)
    {
        for (int i = 0; i < entries.Count && _attempts.Count > 0; i++)
        {
            Entry entry = entries[i];
            long met = 0;
            if (entry.Kind == EntryKind.Command && CommandHeader.TryRead(entry.Data, out MemberId origin, out long sequence, out _) && origin == self)
            {
                _open.Remove(sequence, out met);
            }

            Pass(met, entry.Term, lost);
        }
    }

    /// <summary>A snapshot has taken the place of the entries through one of this term.</summary>
    public void Skipped(long term, List<LostSubmission> lost)
    {
        _hiddenThrough = (_lastNumber, Math.Max(term, _hiddenThrough.Term));
        Pass(0, term, lost);
    }

    /// <summary>What is open may be in a snapshot, or was in a connection that broke. Under the same leader, nothing need ever show that.</summary>
    public void Doubt(long untilNs) => _doubted = (_lastNumber, untilNs);

    /// <summary>The leader still leads, and all that it has sent is applied here.</summary>
    public void CaughtUp(long term, long nowNs, List<LostSubmission> lost)
    {
        while (nowNs >= _doubted.UntilNs && _attempts.TryPeek(out Attempt first) && first.Number <= _doubted.Number && first.Term == term)
        {
            if (Close(_attempts.Dequeue()))
            {
                lost.Add(new LostSubmission(first.Sequence, RetryFromTerm: null));
            }
        }
    }

    private void Pass(long number, long term, List<LostSubmission> lost)
    {
        while (_attempts.TryPeek(out Attempt first) && (first.Number <= number || first.Term < term))
        {
            if (!Close(_attempts.Dequeue()))
            {
                continue;
            }

            bool mayBeHidden = first.Number <= _hiddenThrough.Number && first.Term <= _hiddenThrough.Term;
            lost.Add(new LostSubmission(first.Sequence, mayBeHidden ? null : term));
            _retriedThrough[first.Leader] = Math.Max(first.Sequence, _retriedThrough.GetValueOrDefault(first.Leader));
        }
    }

    private bool IsOpen(in Attempt attempt) => _open.GetValueOrDefault(attempt.Sequence) == attempt.Number;

    private bool Close(in Attempt attempt) => IsOpen(attempt) && _open.Remove(attempt.Sequence);

    private readonly record struct Attempt(long Number, long Sequence, long DeadlineNs, MemberId Leader, long Term);
}

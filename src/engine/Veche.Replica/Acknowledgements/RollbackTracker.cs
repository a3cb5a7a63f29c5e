using Veche.Raft;

namespace Veche.Replica;

/// <summary>Reports the entries that are about to leave the log unapplied, and which of them were acknowledged.</summary>
internal sealed class RollbackTracker(RaftCore core)
{
    private readonly SortedSet<long> _ledTerms = [];

    /// <summary>Uncommitted entries that have been acknowledged, which a failover may take back.</summary>
    private readonly SortedSet<long> _owed = [];
    private long _lastWritten = core.LastPosition.Index;

    public void NoteAcknowledged(long index)
    {
        if (index > core.CommitIndex)
        {
            _owed.Add(index);
        }
    }

    public void ForgetCommitted()
    {
        while (_owed.Count > 0 && _owed.Min <= core.CommitIndex)
        {
            _owed.Remove(_owed.Min);
        }
    }

    /// <param name="write">About to be handed to the log.</param>
    /// <param name="committedBefore">What was known to be committed before the step that wrote it.</param>
    /// <param name="output">Gets the notice.</param>
    public void NoteWrite(LogWrite write, long committedBefore, ReplicaOutput output)
    {
        long firstLost = write.Reset is not null ? committedBefore + 1 : (write.KeepThrough ?? long.MaxValue - 1) + 1;
        if (firstLost <= _lastWritten)
        {
            output.Rollbacks.Add(new Rollback(write.WriteId, firstLost, _lastWritten, write.Reset?.Position)
            {
                Acknowledged = new SortedSet<long>(_owed.GetViewBetween(firstLost, _lastWritten)),
                LedTerms = new SortedSet<long>(_ledTerms),
            });
            _owed.GetViewBetween(firstLost, _lastWritten).Clear();
        }

        _lastWritten = core.LastPosition.Index;
    }

    /// <summary>Remembers the terms that this process leads, until everything of them is committed or gone.</summary>
    public void NoteLeadership()
    {
        if (core.Role == Role.Leader)
        {
            _ledTerms.Add(core.Term);
            long committedTerm = core.TermAt(core.CommitIndex);
            while (_ledTerms.Min < committedTerm)
            {
                _ledTerms.Remove(_ledTerms.Min);
            }
        }
    }
}

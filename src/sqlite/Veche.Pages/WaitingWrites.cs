namespace Veche.Pages;

/// <summary>The transactions that wait at one member, in order, and their deadlines. Not thread-safe.</summary>
internal sealed class WaitingWrites(WriteOptions options)
{
    /// <summary>A search for overdue tickets visits all of them, so it is not repeated sooner.</summary>
    private const long SearchPauseNs = 10_000_000;

    private readonly LinkedList<WriteTicket> _tickets = [];
    private long _searchNs = long.MaxValue;
    private long _progressNs = long.MinValue;

    public int Count => _tickets.Count;

    public WriteTicket? First => _tickets.First?.Value;

    public void Add(WriteTicket ticket, long nowNs)
    {
        if (Count >= options.MaxWaiting)
        {
            ticket.End(new WriteFailure($"{options.MaxWaiting} transactions are waiting at this member already"));
            return;
        }

        LinkedListNode<WriteTicket>? next = ticket.RankNs is null ? null : _tickets.First;
        while (next?.Value.RankNs <= ticket.RankNs)
        {
            next = next.Next;
        }

        (ticket.EnteredNs, ticket.RankNs) = (nowNs, ticket.RankNs ?? nowNs);
        _ = next is null ? _tickets.AddLast(ticket) : _tickets.AddBefore(next, ticket);
        _searchNs = Math.Min(_searchNs, DeadlineOf(ticket));
    }

    public bool Remove(WriteTicket ticket) => _tickets.Remove(ticket);

    public WriteTicket Dequeue()
    {
        WriteTicket first = First!;
        _tickets.RemoveFirst();
        return first;
    }

    /// <summary>The cluster works, so the wait so far was not for a majority.</summary>
    public void NoteProgress(long nowNs) => _progressNs = nowNs;

    /// <summary>A ticket waits for other transactions until its own deadline, and for a majority for <see cref="WriteOptions.WaitNs"/>.</summary>
    /// <param name="blocker">The member whose transaction runs; null when none is known to.</param>
    /// <param name="nowNs">The member's clock.</param>
    public void Expire(WriterId? blocker, long nowNs)
    {
        if (blocker is not { } holder)
        {
            while (First is { } first && nowNs - Math.Max(first.RankNs!.Value, _progressNs) >= options.WaitNs)
            {
                Dequeue().End(new WriteFailure($"the write turn did not come within {options.WaitNs / 1_000_000} ms: this member has no working majority"));
            }

            return;
        }

        NoteProgress(nowNs);
        if (nowNs < _searchNs)
        {
            return;
        }

        _searchNs = long.MaxValue;
        for (LinkedListNode<WriteTicket>? node = _tickets.First, next; node is not null; node = next)
        {
            next = node.Next;
            if (nowNs >= DeadlineOf(node.Value))
            {
                _tickets.Remove(node);
                node.Value.End(new WriteFailure($"member {holder.Member.Value} has the write turn", FailureKind.Locked));
            }
            else
            {
                _searchNs = Math.Min(_searchNs, Math.Max(DeadlineOf(node.Value), nowNs + SearchPauseNs));
            }
        }
    }

    private static long DeadlineOf(WriteTicket ticket) => (ticket.EnteredNs + ticket.MaxLockWaitNs) ?? long.MaxValue;
}

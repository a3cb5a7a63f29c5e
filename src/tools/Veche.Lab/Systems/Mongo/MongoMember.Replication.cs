namespace Veche.Lab.Systems.Mongo;

/// <summary>Rules M1 to M7: how entries get from the primary to a majority, and how the primary learns of it.</summary>
internal sealed partial class MongoMember
{
    /// <summary>A fetch is repeated after so long, in case it or its answer was lost.</summary>
    private const long FetchAgainMs = 2000;

    /// <summary>How long the one retry of a timed-out fetch may take, besides the network's allowance.</summary>
    private const long RetriedFindMs = 2000;

    private readonly SortedDictionary<int, Position> _positions = [];

    /// <summary>Members whose fetch waits here for more entries, each with the length of its oplog.</summary>
    private readonly SortedDictionary<int, int> _held = [];

    /// <summary>The data as of the end of the oplog.</summary>
    private readonly State _latest = new();

    private OpTime _durable;
    private int _source = -1;
    private long _sourceHeardNs;

    /// <summary>M2: a getMore waits for half the election timeout, its retry for two seconds, and each has the network's allowance on top.</summary>
    private long SourceTimeoutMs => (TimeoutMs / 2) + RetriedFindMs + (2 * 1000 * settings[MongoSystem.NetworkTimeoutBuffer]);

    /// <summary>M1, and M5 at a secondary.</summary>
    private void Add(IEnumerable<LogRecord> entries)
    {
        foreach (LogRecord entry in entries)
        {
            Append(entry);
            _latest.Apply(entry);
        }

        foreach ((int member, int end) in _held.ToArray())
        {
            AnswerFetch(member, end);
        }
    }

    /// <summary>M2.</summary>
    private void ChooseSource()
    {
        long silentMs = (NowNs - _sourceHeardNs) / Millisecond;
        bool awaitsSilentSource = _source >= 0 && silentMs > 2 * settings[MongoSystem.HeartbeatInterval] && silentMs < SourceTimeoutMs;
        if (set.IsArbiter(Self) || _role == Role.Primary || (awaitsSilentSource && _role != Role.CatchingUp))
        {
            return;
        }

        int source = HearsPrimary ? _primary : settings[MongoSystem.Chaining] || _role == Role.CatchingUp ? MostAdvanced() : -1;
        if (source != _source)
        {
            (_source, _sourceHeardNs) = (source, NowNs);
            Fetch();
            ReportPosition();
        }
    }

    /// <summary>The reachable member with the latest oplog, if that is later than this member's; otherwise -1.</summary>
    private int MostAdvanced() => _statuses
        .Where(member => !set.IsArbiter(member.Key) && IsRecent(member.Value.AtNs) && member.Value.Status.Last > Last)
        .OrderByDescending(static member => member.Value.Status.Last)
        .Select(static member => member.Key)
        .FirstOrDefault(-1);

    /// <summary>M3, at the secondary.</summary>
    private void Fetch()
    {
        if (_source >= 0)
        {
            Send(_source, new FetchOplog(Last));
            SetTimer(FetchAgain, FetchAgainMs);
        }
    }

    /// <summary>M3 and M4, at the sync source.</summary>
    private void OnFetch(int from, FetchOplog fetch)
    {
        if (fetch.Last == Last)
        {
            _held[from] = End;
        }
        else if (Has(fetch.Last))
        {
            AnswerFetch(from, fetch.Last.Index);
        }
        else if (Last > fetch.Last)
        {
            Send(from, new Diverged(fetch.Last, LastAtOrBefore(fetch.Last)));
        }
    }

    private void AnswerFetch(int to, int end)
    {
        _held.Remove(to);
        Send(to, new Oplog(_term, At(end), [.. Log.Skip(end)], _committed, _role == Role.Primary));
    }

    /// <summary>M5 and M6.</summary>
    private void OnOplog(int from, Oplog oplog)
    {
        SeeTerm(oplog.Term);
        Add(oplog.Entries);
        LearnCommitPoint(oplog.Committed);
        RetryWaitingReads();
        ReportPosition();
        FlushIfAwaited();
        Fetch();
        if (oplog.IsPrimary && oplog.Term == _term)
        {
            HearPrimary(from);
        }

        FinishCatchUp();
    }

    /// <summary>M4. What is cut off is kept in rollback files, which no client reads.</summary>
    private void RollBack(OpTime common)
    {
        int end = LastAtOrBefore(common).Index;
        if (end < End)
        {
            Tell($"rolls back {End - end} entries into a file");
            Cut(end, "it is rolled back");
            (_durable, _committed) = (At(Math.Min(_durable.Index, end)), At(Math.Min(_committed.Index, end)));
            _held.Clear();
            RebuildLatest();
        }

        Fetch();
    }

    private bool Has(OpTime entry) => entry.Index <= End && At(entry.Index) == entry;

    /// <summary>The last entry that is neither further on nor of a later term than another member's.</summary>
    private OpTime LastAtOrBefore(OpTime other)
    {
        int end = Math.Min(other.Index, End);
        while (EpochBefore(end) > other.Term)
        {
            end--;
        }

        return At(end);
    }

    private void RebuildLatest()
    {
        _latest.Clear();
        foreach (LogRecord entry in Log)
        {
            _latest.Apply(entry);
        }
    }

    /// <summary>M5: the journal is synced at once where a write concern may wait for it, and otherwise at its interval.</summary>
    private void FlushIfAwaited()
    {
        if (settings[MongoSystem.Journaled] || settings[MongoSystem.Journal])
        {
            FlushIfBehind();
        }
    }

    private void FlushIfBehind()
    {
        OpTime last = At(End);
        if (last != _durable)
        {
            Sync(() =>
            {
                _durable = Has(last) ? OpTime.Max(_durable, last) : _durable;
                ReportPosition();
            });
        }
    }

    /// <summary>M5.</summary>
    private void ReportPosition()
    {
        _positions[Self] = new Position(Last, _durable);
        if (_role == Role.Primary)
        {
            AdvanceCommitPoint();
        }
        else if (_source >= 0)
        {
            Send(_source, new UpdatePosition(_term, [.. _positions]));
        }
    }

    /// <summary>M5: only news is passed on, so that members that sync from each other do not echo it for ever.</summary>
    private void OnPositions(UpdatePosition update)
    {
        SeeTerm(update.Term);
        bool isNews = false;
        foreach ((int member, Position position) in update.Positions.Where(member => member.Key != Self && update.Term == _term))
        {
            Position known = _positions.GetValueOrDefault(member);
            _positions[member] = new Position(OpTime.Max(position.Applied, known.Applied), OpTime.Max(position.Durable, known.Durable));
            isNews |= _positions[member] != known;
        }

        if (isNews)
        {
            ReportPosition();
        }
    }

    /// <summary>M7: the last entry of this term that so many members have applied or journaled; 0 for none.</summary>
    private int ReplicatedTo(int count, IReadOnlyList<int> among, bool isJournaled) => among
        .Select(member => _positions.GetValueOrDefault(member))
        .Select(position => isJournaled ? position.Durable : position.Applied)
        .Select(reached => reached.Term == _term ? reached.Index : 0)
        .OrderDescending()
        .ElementAtOrDefault(count - 1);

    /// <summary>M7.</summary>
    private void AdvanceCommitPoint()
    {
        CommitThrough(ReplicatedTo(set.WriteMajority, set.VotersWithData, settings[MongoSystem.Journaled]));
        AnswerWaiting();
    }

    /// <summary>M6: only an entry of the same term is known to be on this member's branch of history.</summary>
    private void LearnCommitPoint(OpTime committed)
    {
        if (set.IsArbiter(Self))
        {
            _committed = OpTime.Max(_committed, committed);
        }
        else if (committed.Term == LastEpoch || Has(committed))
        {
            CommitThrough(Math.Min(committed.Index, End));
        }
    }

    private void CommitThrough(int end)
    {
        if (end > _committed.Index)
        {
            _committed = At(end);
            ApplyThrough(end);
            RetryWaitingReads();
            Report();
        }
    }
}

using Veche.Raft;

namespace Veche.Replica;

/// <summary>Messages in, and messages out in the order and at the moment they may leave.</summary>
internal sealed partial class Replica
{
    private const int CachesThatMayWait = 4;

    /// <summary>For a follower that has lost a message, or that a new leader finds a little behind.</summary>
    private const long BytesKeptWithoutNeed = 64 << 10;

    private readonly Queue<Outgoing> _held = new();
    private readonly SortedDictionary<MemberId, AppendsBehindRead> _behindLogRead = [];
    private Entry[] _lastFromCache = [];
    private long _persistedWrite;

    private void Receive(PeerMessage message, ReplicaOutput output)
    {
        if (message.To != Id || !Admits(message, output))
        {
            return;
        }

        switch (message.Body)
        {
            case Message raft:
                Advance(raft, output);
                _forwarder.FollowInFlight(raft, _state.Applied, _nowNs, output);
                _checking?.Answered.Add(message.From);
                if (raft is AppendRequest append)
                {
                    _acknowledger.NoteAppliedAsked(append, output);
                }

                break;
            case ForwardedCommands forwarded:
                _forwarder.OnForwarded(message.From, forwarded, _nowNs, output);
                break;
            case RefusedCommands refused:
                _forwarder.OnRefused(message.From, refused, _nowNs, output);
                break;
            case AcknowledgedCommands acknowledged:
                _acknowledger.OnAcknowledged(acknowledged, output);
                break;
            case AppliedThrough applied:
                _acknowledger.OnAppliedThrough(message.From, applied);
                break;
            case ProgressRequest:
                if (ForkedLeader.IsNone)
                {
                    output.Sends.Add(PeerMessage.Of(Id, message.From, _poll.Own));
                }

                break;
            case ProgressReply progress:
                _poll.OnReply(message.From, progress, _nowNs, output);
                break;
            case StateWanted wanted:
                OnStateWanted(message.From, wanted, output);
                break;
            case Health.HealthReport report:
                _health.OnReport(message.From, report, _nowNs, output);
                break;
            default:
                throw new ArgumentException($"Unknown message {message.Body.GetType().Name}.", nameof(message));
        }
    }

    private void OnUnreachable(MemberId member, ReplicaOutput output)
    {
        Advance(new RaftInput.Unreachable(member), output);
        if (member == _core.Leader)
        {
            _forwarder.DoubtInFlight(_nowNs);
        }
    }

    private void Dispatch(Outgoing outgoing, ReplicaOutput output)
    {
        // Messages held for a write leave in order; one that may leave at once never waits behind them.
        if (outgoing.AfterWrite > _persistedWrite)
        {
            _held.Enqueue(outgoing);
        }
        else
        {
            Send(outgoing.Message, output);
        }
    }

    private void OnPersisted(long writeId, ReplicaOutput output)
    {
        if (writeId <= _persistedWrite)
        {
            return;
        }

        _persistedWrite = writeId;
        while (_proposalWrites.TryPeek(out long proposed) && proposed <= writeId)
        {
            _proposalWrites.Dequeue();
        }

        Advance(new RaftInput.Persisted(writeId), output);
        while (_held.TryPeek(out Outgoing first) && first.AfterWrite <= writeId)
        {
            Send(_held.Dequeue().Message, output);
        }

        if (_state.Persisted(writeId) is { } install)
        {
            output.Install = install;
        }
    }

    private void Send(Message message, ReplicaOutput output)
    {
        if (message is AppendRequest append && append.LastIndex > append.Previous.Index)
        {
            SendEntries(append, output);
        }
        else
        {
            AppendReports reports = _acknowledger.ReportsWanted;
            output.Sends.Add(WithLineage(message is AppendRequest { ForWitness: false } question && reports != AppendReports.None
                ? question with { Reports = reports }
                : message));
        }
    }

    private void SendEntries(AppendRequest append, ReplicaOutput output)
    {
        if (_behindLogRead.TryGetValue(append.To, out AppendsBehindRead? behind))
        {
            // In order: an append that overtook this follower's earlier one would only be rejected.
            behind.Add(append);
        }
        else if (append.Previous.Index + 1 >= _cache.FirstIndex)
        {
            SendFilled(append, FromCache(append.Previous.Index + 1, append.LastIndex), output);
        }
        else
        {
            var read = new LogRead(append.Previous.Index + 1, append.LastIndex, long.MaxValue, append.To);
            _behindLogRead.Add(append.To, new AppendsBehindRead(read, append));
            output.LogReads.Add(read);
        }
    }

    /// <summary>A witness is told which entries there are, and is asked nothing that only copies of the data count for.</summary>
    private void SendFilled(AppendRequest append, IReadOnlyList<Entry> entries, ReplicaOutput output)
    {
        long last = entries[^1].Index;
        output.Sends.Add(WithLineage(append.ForWitness
            ? append with { LastIndex = last, Entries = WitnessEntries.Of(entries, _options.IsForWitnesses) }
            : append with { LastIndex = last, Entries = entries, Reports = _acknowledger.ReportsWanted }));
    }

    /// <summary>Most followers lack the same entries: what the last message carried is carried by the next one too.</summary>
    private Entry[] FromCache(long first, long last)
    {
        if (_lastFromCache is [var begin, ..] && begin.Position == _cache[first].Position && _lastFromCache[^1].Position == _cache[last].Position)
        {
            return _lastFromCache;
        }

        var entries = new Entry[last - first + 1];
        for (long index = first; index <= last; index++)
        {
            entries[index - first] = _cache[index];
        }

        _lastFromCache = entries;
        return entries;
    }

    private void OnLogRead(ReplicaInput.LogReadDone done, ReplicaOutput output)
    {
        if (done.Request.For.IsNone)
        {
            OnApplyRead(done, output);
            return;
        }

        if (!_behindLogRead.TryGetValue(done.Request.For, out AppendsBehindRead? behind) || !ReferenceEquals(behind.Read, done.Request))
        {
            // Asked for in a leadership that has ended.
            return;
        }

        _behindLogRead.Remove(done.Request.For);
        AppendRequest append = behind.Reading;

        // Entries read back are the ones the message means only while this member leads the same term: a leader never rewrites its log.
        if (!Leads || _core.Term != append.Term)
        {
            return;
        }

        if (done.Entries.Count == 0)
        {
            // Compacted meanwhile: the protocol probes again and finds that a snapshot is needed.
            Advance(new RaftInput.Unreachable(append.To), output);
            return;
        }

        SendFilled(append, done.Entries, output);
        foreach (AppendRequest next in behind.Waiting)
        {
            SendEntries(next, output);
        }
    }

    /// <summary>Keeps the cache equal to the log as it will be after this write.</summary>
    private void Remember(LogWrite write)
    {
        if (write.Reset is { } reset)
        {
            _cache.Reset(reset.Position.Index + 1);
        }

        if (write.KeepThrough is { } keep)
        {
            _cache.KeepThrough(keep);
        }

        for (int i = 0; i < write.Entries.Count; i++)
        {
            _cache.Append(write.Entries[i]);
        }

        if (Leads && write.Entries is Entry[] { Length: > 0 } appended)
        {
            // They are about to be sent.
            _lastFromCache = appended;
        }

        TrimCache();
    }

    /// <summary>
    /// What is applied and needed by no follower goes almost at once: kept longer, each entry would be moved several times by the collector before it is
    /// forgotten. What is to be applied next stays in memory, unless so much of it waits for the state machine that it is better read back from the log.
    /// </summary>
    private void TrimCache()
    {
        long applied = _state.Applied.Index;
        _cache.Trim(Math.Min(applied, _core.ReplicatedIndex), Math.Min(BytesKeptWithoutNeed, _options.EntryCacheBytes));
        _cache.Trim(applied, _options.EntryCacheBytes);
        if (_cache.SizeBytes > CachesThatMayWait * _options.EntryCacheBytes)
        {
            _cache.Trim(Math.Min(_core.CommitIndex, _core.PersistedIndex), _options.EntryCacheBytes);
        }
    }
}

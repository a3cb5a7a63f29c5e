// Raft. The protocol is Veche's own RaftCore; this file gives it a network, a disk and clients.
//
// References
//   raft.tla in github.com/ongardie/raft.tla.
//
// State
//   Durable:  term, vote, log.
//   Volatile: role, commit index, and at the leader how far each follower's log matches.
//
// Invariant
//   A term has at most one leader, and every leader has all committed entries: they are on a majority (R4), and no member of that majority votes for a log
//   that is behind its own (R2).
//
// Steps
//   R1  A follower that hears no leader for its election timeout asks whether it could win (pre-vote), then raises its term and asks for votes.
//   R2  A server votes once in a term, durably, for a log that is at least as up to date as its own (HandleRequestVoteRequest).
//   R3  The leader appends a write and sends it on. A follower accepts it if the entry before matches, drops what conflicts, syncs and answers
//       (HandleAppendEntriesRequest).
//   R4  An entry of the leader's term that a majority has is committed, with all before it (AdvanceCommitIndex). It is applied, and its client answered.
//   R5  A linearizable read notes the commit index, has a majority confirm the leader (ReadIndex), and waits until that index is applied. A serializable
//       read shows the local state.
//   R6  A server that lost its disk has forgotten its votes and its log, so it cannot return under its old id.
using Veche.Lab.Clients;
using Veche.Lab.Settings;
using Veche.Raft;
using Veche.Simulation.Tracing;

namespace Veche.Lab.Systems.Raft;

/// <summary>A server around <see cref="RaftCore"/>: it does what the core's output says, with the laboratory's network and journal. It answers as etcd does.</summary>
internal class RaftNode(IReadOnlyList<int> servers, SettingValues settings) : Node
{
    /// <summary>Numbers of timers below this are the base's own.</summary>
    protected const int FirstOwnTimer = 1;

    private const int Tick = 0;
    private readonly RaftOutput _output = new();
    private readonly List<Entry> _entries = [];
    private readonly State _state = new();
    private readonly Dictionary<long, (long Term, Request Request)> _writes = [];
    private readonly Dictionary<long, Request> _reads = [];
    private readonly List<(long Index, Request Request)> _waiting = [];
    private RaftCore _core = null!;
    private HardState _hardState;
    private long _applied;
    private long _lastRead;
    private (Role, long, long, long) _shown;

    protected RaftCore Core => _core;

    /// <summary>What followers are asked to report besides what Raft needs.</summary>
    protected virtual AppendReports Reports => AppendReports.None;

    /// <inheritdoc/>
    protected internal override void Start(IReadOnlyList<object> kept)
    {
        RefuseEmptyDisk("can return only as a new member"); // R6
        foreach (LogWrite write in kept.Cast<LogWrite>())
        {
            Redo(write);
        }

        var start = new RaftStart
        {
            HardState = _hardState,
            Base = new SnapshotPoint(LogPosition.Zero, Configuration.Of(servers.Select(IdOf))),
            Entries = [.. _entries.Select(static entry => new EntrySummary(entry.Index, entry.Term, entry.SizeBytes))],
        };
        var options = new RaftOptions
        {
            Id = IdOf(Self),
            Seed = Random.Next(),
            ElectionTimeoutMs = (int)settings[RaftSystem.ElectionTimeout],
            HeartbeatIntervalMs = (int)settings[RaftSystem.HeartbeatInterval],
            PreVote = settings[RaftSystem.PreVote],
            CheckQuorum = settings[RaftSystem.CheckQuorum],
            IsPlainRaft = true,
        };
        _core = new RaftCore(Tuned(options), start, NowNs);
        Step(RaftInput.Tick.Instance);
    }

    /// <inheritdoc/>
    protected internal override void Receive(int from, Message message) => Step(new RaftInput.Received(((RaftMessage)message).Inner));

    /// <inheritdoc/>
    protected internal override void Ring(int timer) => Step(RaftInput.Tick.Instance);

    /// <summary>R3 and R5.</summary>
    protected internal override void Ask(Request request)
    {
        if (!request.IsWrite)
        {
            Read(request);
        }
        else if (IsLeaderFor(request))
        {
            Propose(request);
        }
    }

    protected static MemberId IdOf(int address) => new((ulong)address + 1);

    protected virtual RaftOptions Tuned(RaftOptions options) => options;

    /// <summary>R5.</summary>
    protected virtual void Read(Request request)
    {
        if (request.Settings[RaftSystem.Consistency] == "s")
        {
            ReadAt(0, request);
        }
        else
        {
            ReadConfirmed(request, allowLease: false);
        }
    }

    /// <summary>R5: from the local state, once an index is applied.</summary>
    protected void ReadAt(long index, Request request)
    {
        _waiting.Add((index, request));
        AnswerReads();
    }

    /// <summary>R5: ReadIndex, for which the leader's lease may stand in.</summary>
    protected void ReadConfirmed(Request request, bool allowLease)
    {
        if (IsLeaderFor(request))
        {
            _reads.Add(++_lastRead, request);
            Step(new RaftInput.ReadIndex(_lastRead, allowLease));
        }
    }

    /// <summary>R3: a write is in the leader's log. By default it is answered when it is applied.</summary>
    protected virtual void OnProposed(long index, Request request) => _writes[index] = (_core.Term, request);

    /// <summary>R4: the entry at a write's index is applied.</summary>
    protected virtual void OnApplied(long index, Request request, Answer answer) => Answer(request, answer);

    /// <summary>The core has taken a step, and its output is carried out.</summary>
    protected virtual void AfterStep()
    {
    }

    /// <summary>Sends the client on to the leader, unless this is it.</summary>
    private bool IsLeaderFor(Request request)
    {
        if (_core.Role != Role.Leader)
        {
            Answer(request, Clients.Answer.Refused("not leader", _core.Leader.IsNone ? -1 : AddressOf(_core.Leader)));
        }

        return _core.Role == Role.Leader;
    }

    private static int AddressOf(MemberId id) => (int)id.Value - 1;

    /// <summary>R3.</summary>
    private void Propose(Request request) => Step(
        new RaftInput.Propose([RaftCommand.Encode(request)]),
        index => OnProposed(index, request),
        refusal => Answer(request, Clients.Answer.Refused(refusal.ToString())));

    /// <summary>R1 to R4, which are inside the core. One step of the protocol, and all that it asks for.</summary>
    private void Step(RaftInput input, Action<long>? proposed = null, Action<Refusal>? refused = null)
    {
        _output.Clear();
        _core.Step(input, NowNs, _output);
        if (_output.FirstProposedIndex > 0)
        {
            proposed?.Invoke(_output.FirstProposedIndex);
        }
        else if (_output.Refusal != Refusal.None)
        {
            refused?.Invoke(_output.Refusal);
        }

        // Copied, because a write that needs no sync is durable at once, which is a step of its own.
        Outgoing[] held = _output.Messages.Exists(static outgoing => outgoing.AfterWrite > 0)
            ? [.. _output.Messages.Where(static outgoing => outgoing.AfterWrite > 0)]
            : [];
        ReadOutcome[] reads = _output.Reads.ToArray();
        LogWrite? write = _output.Write;
        if (write is not null)
        {
            Redo(write);
        }

        foreach (Outgoing outgoing in _output.Messages)
        {
            if (outgoing.AfterWrite == 0)
            {
                Send(outgoing.Message);
            }
        }

        if (write is not null)
        {
            Write(write, isSynced: !settings[RaftSystem.UnsafeNoFsync], () =>
            {
                SendAll(held);
                Step(new RaftInput.Persisted(write.WriteId));
            });
        }
        else if (held.Length > 0)
        {
            Sync(() => SendAll(held));
        }

        foreach (ReadOutcome read in reads)
        {
            OnRead(read);
        }

        Apply();
        AfterStep();
        Report();
        if (_output.DeadlineNs != long.MaxValue)
        {
            SetTimerNs(Tick, Math.Max(0, _output.DeadlineNs - NowNs));
        }
    }

    private void SendAll(Outgoing[] messages)
    {
        foreach (Outgoing outgoing in messages)
        {
            Send(outgoing.Message);
        }
    }

    /// <summary>Fills in the entries that an append names; one of an earlier term is dropped, as the core asks.</summary>
    private void Send(Veche.Raft.Message message)
    {
        if (message is AppendRequest append && append.LastIndex > append.Previous.Index)
        {
            if (_core.Role != Role.Leader || _core.Term != append.Term)
            {
                return;
            }

            List<Entry> entries = _entries.GetRange((int)append.Previous.Index, (int)(append.LastIndex - append.Previous.Index));
            message = append with { Entries = entries, Reports = Reports };
        }

        Send(AddressOf(message.To), new RaftMessage(message));
    }

    /// <summary>R3.</summary>
    private void Redo(LogWrite write)
    {
        _hardState = write.HardState ?? _hardState;
        if (write.KeepThrough is { } keep)
        {
            foreach (Entry dropped in _entries.Skip((int)keep))
            {
                Drops(KeyOf(dropped), "another leader has other entries there");
            }

            _entries.RemoveRange((int)keep, _entries.Count - (int)keep);
        }

        foreach (Entry entry in write.Entries)
        {
            _entries.Add(entry);
            Holds(KeyOf(entry));
        }
    }

    private static string KeyOf(Entry entry) => entry.Kind == EntryKind.Command ? RaftCommand.Decode(entry).Key : string.Empty;

    /// <summary>R5.</summary>
    private void OnRead(ReadOutcome read)
    {
        if (!_reads.Remove(read.ReadId, out Request? request))
        {
            return;
        }

        if (read.Refusal != Refusal.None)
        {
            Answer(request, Clients.Answer.Refused(read.Refusal.ToString()));
        }
        else
        {
            _waiting.Add((read.Index, request));
        }
    }

    /// <summary>R4 and R5.</summary>
    private void Apply()
    {
        while (_applied < Math.Min(_core.CommitIndex, _core.PersistedIndex))
        {
            Entry entry = _entries[(int)_applied++];
            bool fits = entry.Kind != EntryKind.Command || _state.Apply(RaftCommand.Decode(entry));

            if (_writes.Remove(_applied, out (long Term, Request Request) write))
            {
                Answer answer = write.Term != entry.Term ? Clients.Answer.Refused("another leader's entry is there")
                    : fits ? Clients.Answer.Done with { At = (0, _applied) }
                    : Clients.Answer.Differs;
                OnApplied(_applied, write.Request, answer);
            }
        }

        AnswerReads();
    }

    private void AnswerReads()
    {
        for (int i = 0; i < _waiting.Count; i++)
        {
            if (_waiting[i] is (long index, { } request) && index <= _applied)
            {
                _waiting.RemoveAt(i--);
                Answer(request, _state.Read(request) with { At = (0, _applied) });
            }
        }
    }

    private void Report()
    {
        (Role, long, long, long) now = (_core.Role, _core.Term, _core.LastPosition.Index, _core.CommitIndex);
        if (now != _shown)
        {
            _shown = now;
            TraceRole role = _core.Role switch
            {
                Role.Leader => TraceRole.Leader,
                Role.Candidate => TraceRole.Candidate,
                Role.PreCandidate => TraceRole.PreCandidate,
                _ => TraceRole.Follower
            };
            Show(role, _core.Term, _core.Leader.IsNone ? -1 : AddressOf(_core.Leader), _core.LastPosition.Index, _core.CommitIndex);
        }
    }
}

// Multi-Paxos: a Paxos instance for each slot of a log, and one phase 1 for all of them.
//
// References
//   specifications/Paxos/Paxos.tla in github.com/tlaplus/Examples, for a single slot. PaxosNode.cs explains it.
//
// State
//   Durable:  the highest ballot promised, and the last vote in each slot.
//   Volatile: the leader's ballot and open slots. What is known to be chosen is written, but can be learned again.
//
// Invariant
//   At most one value is chosen in a slot, and every server applies the slots in order.
//
// Steps
//   MP1 A server that hears no leader picks a higher ballot, and sends one 1a for all slots from its first unchosen one.
//   MP2 An acceptor promises, durably, and reports its votes in these slots, and also the slots that it knows to be chosen.
//   MP3 With a quorum of promises the new leader proposes the highest vote of each slot again, and a no-op in each gap.
//   MP4 A request takes the next slot and needs only phase 2. An acceptor votes, durably, unless it has promised a higher ballot.
//   MP5 A slot with a quorum of votes is chosen. Slots are chosen in any order, and applied in order.
//   MP6 Heartbeats say how much is chosen, and followers ask for what they lack. A leader that hears of a higher ballot gives up.
//   MP7 An acceptor that lost its disk cannot keep its promises, so it stays out.
using Veche.Lab.Clients;
using Veche.Lab.Settings;
using Veche.Simulation.Tracing;

namespace Veche.Lab.Systems.Paxos;

/// <summary>Proposer, acceptor and learner in one server.</summary>
internal sealed class MultiPaxosNode(IReadOnlyList<int> servers, int number, SettingValues settings) : Node
{
    private const int Election = 0;
    private const int Heartbeat = 1;

    /// <summary>Slots that a heartbeat sends again. A leader without a quorum collects open slots, and would flood the network with all of them.</summary>
    private const int MaxResent = 16;

    // Acceptor: what it has promised and voted for. Durable.
    private readonly SortedDictionary<int, SlotVote> _votes = [];
    private long _promised;

    // Learner: what is known to be chosen, and how much of it is applied.
    private readonly SortedDictionary<int, LogRecord> _chosen = [];
    private readonly State _state = new();
    private int _applied;

    /// <summary>The slot after the last chosen one. A node that learns asks for a few, which are found without a walk over all.</summary>
    private int _chosenEnd;

    // Proposer.
    private readonly SortedDictionary<int, IReadOnlyList<SlotVote>> _promises = [];
    private readonly SortedDictionary<int, (LogRecord Value, SortedSet<int> Votes)> _open = [];
    private readonly SortedDictionary<int, Request> _requests = [];
    private long _ballot;
    private bool _leads;
    private int _nextSlot;

    /// <summary>Whose ballot is the highest that was promised.</summary>
    private int Leader => _promised == 0 ? -1 : servers[(int)(_promised % servers.Count)];

    private int Quorum => (servers.Count / 2) + 1;

    /// <inheritdoc/>
    protected internal override void Start(IReadOnlyList<object> kept)
    {
        RefuseEmptyDisk("an acceptor must remember its promises and votes"); // MP7
        foreach (object record in kept)
        {
            switch (record)
            {
                case long promised:
                    _promised = Math.Max(_promised, promised);
                    break;
                case SlotVote { IsChosen: true } chosen:
                    _chosen[chosen.Slot] = chosen.Value;
                    _chosenEnd = Math.Max(_chosenEnd, chosen.Slot + 1);
                    break;
                case SlotVote vote:
                    _votes[vote.Slot] = vote;
                    _promised = Math.Max(_promised, vote.Ballot);
                    Holds(vote.Value.Key);
                    break;
            }
        }

        Apply();
        WaitForLeader();
    }

    /// <inheritdoc/>
    protected internal override void Receive(int from, Message message)
    {
        switch (message)
        {
            case Prepare prepare:
                OnPrepare(from, prepare);
                break;
            case Promise promise when promise.Ballot == _ballot && !_leads: // MP3
                _promises[from] = promise.Votes;
                TakeOver();
                break;
            case Accept accept:
                OnAccept(from, accept);
                break;
            case Accepted accepted
                when _leads && accepted.Ballot == _ballot && _open.TryGetValue(accepted.Slot, out (LogRecord Value, SortedSet<int> Votes) open):
                open.Votes.Add(from);
                if (open.Votes.Count >= Quorum)
                {
                    _open.Remove(accepted.Slot);
                    Know(accepted.Slot, open.Value);
                    Apply();
                }

                break;
            case Refuse refuse when refuse.Ballot > _ballot: // MP6
                GiveUp();
                break;
            case Lives lives when lives.Ballot >= _promised: // MP6
                if (_leads && lives.Ballot > _ballot)
                {
                    GiveUp();
                }

                WaitForLeader();
                if (lives.ChosenThrough > _applied)
                {
                    Send(from, new Learn(_applied));
                }

                break;
            case Learn learn: // MP6
                Send(
                    from,
                    new Chosen([.. Enumerable.Range(learn.FromSlot, Math.Max(0, _chosenEnd - learn.FromSlot))
                        .Where(_chosen.ContainsKey)
                        .Select(slot => new SlotVote(slot, 0, _chosen[slot], IsChosen: true))]));
                break;
            case Chosen chosen: // MP6
                foreach (SlotVote slot in chosen.Slots)
                {
                    Know(slot.Slot, slot.Value);
                }

                Apply();
                break;
        }
    }

    /// <summary>MP1, and the heartbeat of MP6.</summary>
    protected internal override void Ring(int timer)
    {
        if (timer == Election)
        {
            _ballot = (((Math.Max(_promised, _ballot) / servers.Count) + 1) * servers.Count) + number;
            _leads = false;
            _promises.Clear();
            Show(TraceRole.Candidate, _ballot, -1, _nextSlot, _applied);
            Prepare prepare = new(_ballot, _applied);
            Send(servers, prepare);
            OnPrepare(Self, prepare);
            WaitForLeader();
        }
        else if (_leads)
        {
            Send(servers, new Lives(_ballot, _applied));
            foreach ((int slot, (LogRecord value, _)) in _open.Take(MaxResent))
            {
                // Should a message have been lost.
                Send(servers, new Accept(_ballot, slot, value));
            }

            SetTimer(Heartbeat, settings[MultiPaxosSystem.HeartbeatInterval]);
        }
    }

    /// <summary>MP4.</summary>
    protected internal override void Ask(Request request)
    {
        if (!_leads)
        {
            Answer(request, Clients.Answer.Refused("another server leads", Leader == Self ? -1 : Leader));
            return;
        }

        // A read takes a slot of its own: what was chosen before it is what it sees.
        int slot = _nextSlot++;
        _requests.Add(slot, request);
        Propose(slot, request.IsWrite ? LogRecord.Of(_ballot, request) : LogRecord.Nothing(_ballot));
    }

    private void WaitForLeader()
    {
        long timeoutMs = settings[MultiPaxosSystem.ElectionTimeout];
        if (!_leads)
        {
            SetTimer(Election, timeoutMs + Random.Below(timeoutMs));
        }
    }

    /// <summary>MP2.</summary>
    private void OnPrepare(int from, Prepare prepare)
    {
        if (prepare.Ballot <= _promised)
        {
            Reply(from, new Refuse(_promised));
            return;
        }

        if (_leads && from != Self)
        {
            GiveUp();
        }

        _promised = prepare.Ballot;
        WaitForLeader();
        IEnumerable<SlotVote> chosen = settings[MultiPaxosSystem.ReportChosen]
            ? _chosen.Select(static slot => new SlotVote(slot.Key, long.MaxValue, slot.Value, IsChosen: true))
            : [];
        IEnumerable<SlotVote> voted = _votes.Values.Where(vote => !_chosen.ContainsKey(vote.Slot));
        var promise = new Promise(prepare.Ballot, [.. chosen.Concat(voted).Where(vote => vote.Slot >= prepare.FromSlot)]);
        Write(prepare.Ballot, settings[MultiPaxosSystem.SyncPromises], () => Reply(from, promise));
    }

    /// <summary>MP4.</summary>
    private void OnAccept(int from, Accept accept)
    {
        if (accept.Ballot < _promised)
        {
            Reply(from, new Refuse(_promised));
            return;
        }

        _promised = accept.Ballot;
        if (settings[MultiPaxosSystem.ReportChosen] && _chosen.TryGetValue(accept.Slot, out LogRecord? chosen) && chosen != accept.Value)
        {
            Reply(from, new Chosen([new SlotVote(accept.Slot, 0, chosen, IsChosen: true)]));
            return;
        }

        if (_votes.TryGetValue(accept.Slot, out SlotVote? before) && before.Value != accept.Value)
        {
            Drops(before.Value.Key, $"votes for {accept.Value.Key} in slot {accept.Slot} instead");
        }

        var vote = new SlotVote(accept.Slot, accept.Ballot, accept.Value, IsChosen: false);
        _votes[accept.Slot] = vote;
        Holds(accept.Value.Key);
        Sync(vote, () => Reply(from, new Accepted(accept.Ballot, accept.Slot)));
    }

    /// <summary>MP3. Phase 1 is over when a quorum has promised: what any of them voted for by the highest ballot must be proposed again.</summary>
    private void TakeOver()
    {
        if (_promises.Count < Quorum)
        {
            return;
        }

        _leads = true;
        StopTimer(Election);
        SortedDictionary<int, SlotVote> must = [];
        foreach (SlotVote vote in _promises.Values.SelectMany(static votes => votes))
        {
            if (!must.TryGetValue(vote.Slot, out SlotVote? other) || vote.Ballot > other.Ballot)
            {
                must[vote.Slot] = vote;
            }
        }

        _nextSlot = Math.Max(_applied, must.Keys.Append(-1).Max() + 1);
        Show(TraceRole.Leader, _ballot, Self, _nextSlot, _applied);
        for (int slot = _applied; slot < _nextSlot; slot++)
        {
            if (must.TryGetValue(slot, out SlotVote? vote))
            {
                Propose(slot, vote.Value with { Epoch = _ballot });
            }
            else if (settings[MultiPaxosSystem.FillGaps])
            {
                Propose(slot, LogRecord.Nothing(_ballot));
            }
        }

        SetTimer(Heartbeat, 0);
    }

    /// <summary>MP4.</summary>
    private void Propose(int slot, LogRecord value)
    {
        _open[slot] = (value, []);
        Accept accept = new(_ballot, slot, value);
        Send(servers, accept);
        OnAccept(Self, accept);
    }

    /// <summary>MP6.</summary>
    private void GiveUp()
    {
        if (_leads)
        {
            foreach (Request request in _requests.Values)
            {
                Answer(request, Clients.Answer.Unknown("another server leads"));
            }

            Show(TraceRole.Follower, _promised, Leader, _nextSlot, _applied);
        }

        _requests.Clear();
        _open.Clear();
        _leads = false;
        WaitForLeader();
    }

    /// <summary>MP5.</summary>
    private void Know(int slot, LogRecord value)
    {
        if (_chosen.TryAdd(slot, value))
        {
            _chosenEnd = Math.Max(_chosenEnd, slot + 1);
            Write(new SlotVote(slot, 0, value, IsChosen: true));
        }
    }

    /// <summary>MP5. Slots are applied in order, however they were chosen.</summary>
    private void Apply()
    {
        for (; _chosen.TryGetValue(_applied, out LogRecord? record); _applied++)
        {
            bool fits = _state.Apply(record);
            if (_requests.Remove(_applied, out Request? request))
            {
                Answer(request, !request.IsWrite ? _state.Read(request) : fits ? Clients.Answer.Done : Clients.Answer.Differs);
            }
        }
    }

    private void Reply(int to, Message message)
    {
        if (to == Self)
        {
            Receive(Self, message);
        }
        else
        {
            Send(to, message);
        }
    }
}

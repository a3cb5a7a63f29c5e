// MongoDB replica sets, protocol version 1: Raft's elections, but secondaries pull the log, and may pull it from one another.
//
// References
//   "Replication Internals", src/mongo/db/repl/README.md in github.com/mongodb/mongo.
//   The MongoDB manual, "Write Concern".
//
// State
//   Durable:  the oplog, whose entries are named by an OpTime (term, index); the last vote.
//   Volatile: term, role, sync source, commit point, and the position that each member is known to have applied and journaled.
//
// Invariant
//   An entry at or below the commit point is in the oplog of every later primary. It is on a majority (M7), every election needs a vote from that
//   majority, and no member votes for a candidate whose oplog is behind its own (M11).
//
// Replication (MongoMember.Replication.cs)
//   M1  The primary applies a write and appends it to its oplog at once, before any other member has it.
//   M2  A secondary picks a sync source: the primary, or with chaining any member that is ahead. It stays with a silent one until its fetch times out.
//   M3  It fetches from its own last entry on. The source holds the fetch until it has more.
//   M4  If the source lacks that entry and has a later history, the secondary rolls back to their common point. Writes after it are lost.
//   M5  The secondary applies each batch, journals it, and reports both positions to its source, which passes them up to the primary.
//   M6  A secondary learns the commit point from its source, or from a heartbeat if the point is of the term of its own last entry.
//   M7  The primary commits an entry of its own term that a majority has, and with it all before. Positions of other terms may be on another branch.
//
// Elections (MongoMember.Elections.cs)
//   M8  Every member sends heartbeats to every other. A higher term in any message makes the receiver a secondary.
//   M9  A primary that has not heard a majority for the election timeout steps down. Until then it takes writes: for a while there may be two.
//   M10 A secondary that has not heard a primary for that long, or has a higher priority than the primary, runs a dry run, and then the election.
//   M11 A member votes once in a term, durably, and only for a candidate whose last entry is not behind its own.
//   M12 The winner waits until a heartbeat to each member is answered or has failed, and fetches what a member still has more (catch-up). Then it writes
//       a no-op of its term, so that M7 has something to commit.
//
// Write and read concerns (MongoMember.Concerns.cs)
//   M13 w: N waits until N members have applied the write, with j until they have journaled it. w: majority waits for the commit point.
//   M14 local reads show the end of the oplog (dirty reads, by M4). majority reads show the commit point (stale reads, by M9).
//   M15 linearizable reads write a no-op and wait for its commit, which proves that no later primary had been elected when the read began.
//   M16 In a causal session a read waits until the member has reached the latest OpTime that the session has seen. That includes a write
//       whose concern has failed.
//
// An empty disk ("Replica Set Member States" in the manual)
//   M17 The member is in initial sync until it has copied another's oplog. It serves no reads and does not stand, but it votes. So it may help to elect
//       a member that lacks what it had acknowledged: the invariant needs every disk.
using Veche.Lab.Clients;
using Veche.Lab.Settings;
using Veche.Simulation.Tracing;

namespace Veche.Lab.Systems.Mongo;

/// <summary>A member of a replica set: its state, and which rule handles which event.</summary>
internal sealed partial class MongoMember(ReplicaSet set, SettingValues settings) : LogNode
{
    private const int Heartbeat = 0;
    private const int Election = 1;
    private const int FetchAgain = 2;
    private const int Journal = 3;
    private const int Takeover = 4;
    private const int CatchUp = 5;

    /// <summary>The last heartbeat of each other member.</summary>
    private readonly SortedDictionary<int, (MemberStatus Status, long AtNs)> _statuses = [];

    private long _term;
    private Role _role;

    /// <summary>Whom this member takes for the primary; -1 for none.</summary>
    private int _primary = -1;

    /// <summary>The commit point. <see cref="LogNode.State"/> is the data as of this entry.</summary>
    private OpTime _committed;

    private enum Role
    {
        Secondary,
        DryRun,
        Candidate,

        /// <summary>Elected, and fetching what others still have more.</summary>
        CatchingUp,
        Primary,
    }

    /// <summary>M17. The first batch is the whole oplog of the sync source.</summary>
    private bool IsInInitialSync => End == 0 && HasLostDisk;

    private long TimeoutMs => settings[MongoSystem.ElectionTimeout];

    /// <summary>The last entry of the oplog. An arbiter has none, and goes by the commit point that it has heard of.</summary>
    private OpTime Last => set.IsArbiter(Self) ? _committed : At(End);

    /// <inheritdoc/>
    protected internal override void Start(IReadOnlyList<object> kept)
    {
        _vote = Reload(kept).Cast<Vote>().LastOrDefault(new Vote(0, -1));
        _term = Math.Max(_vote.Term, LastEpoch);
        (_durable, _startedNs) = (Last, NowNs);
        RebuildLatest();
        SetTimer(Heartbeat, 0);
        SetTimer(Journal, settings[MongoSystem.CommitInterval]);
        ResetElectionTimer();
        if (kept.Count == 0 && Self == set.Initiator && !HasLostDisk)
        {
            // rs.initiate() was called here.
            SetTimer(Election, 100);
        }

        Report();
    }

    /// <inheritdoc/>
    protected internal override void Receive(int from, Message message)
    {
        _sourceHeardNs = from == _source ? NowNs : _sourceHeardNs;
        switch (message)
        {
            case MemberStatus status:
                OnHeartbeat(from, status);
                break;
            case FetchOplog fetch:
                OnFetch(from, fetch);
                break;
            case Oplog oplog when from == _source && oplog.After == Last:
                OnOplog(from, oplog);
                break;
            case Diverged diverged when from == _source && diverged.Asked == Last:
                RollBack(diverged.Common);
                break;
            case UpdatePosition update:
                OnPositions(update);
                break;
            case RequestVotes request:
                OnRequestVotes(from, request);
                break;
            case VoteReply reply:
                OnVote(from, reply);
                break;
        }
    }

    /// <inheritdoc/>
    protected internal override void Ring(int timer)
    {
        switch (timer)
        {
            case Heartbeat:
                Send(set.Members, Status(isQuestion: true));
                StepDownIfAlone();
                ChooseSource();
                SetTimer(Heartbeat, settings[MongoSystem.HeartbeatInterval]);
                break;
            case Election:
                OnElectionTimeout();
                break;
            case Takeover:
                OnTakeoverTimeout();
                break;
            case CatchUp:
                FinishCatchUp();
                break;
            case FetchAgain:
                Fetch();
                break;
            case Journal:
                TimeOutWaiting();
                FlushIfBehind();
                SetTimer(Journal, settings[MongoSystem.CommitInterval]);
                break;
        }
    }

    /// <inheritdoc/>
    protected internal override void Disconnected(int from)
    {
        // M2: a broken connection ends the fetch at once, which is why a killed primary is replaced sooner than a silent one.
        _source = from == _source ? -1 : _source;
        _primary = from == _primary ? -1 : _primary;
        _refusing.Add(from);
        if (_statuses.TryGetValue(from, out (MemberStatus Status, long AtNs) last))
        {
            _statuses[from] = (last.Status with { Last = default }, last.AtNs);
        }
    }

    /// <inheritdoc/>
    protected internal override void Ask(Request request)
    {
        if (IsInInitialSync || !Serves(request))
        {
            Answer(request, _role == Role.Primary ? Clients.Answer.Refused("not a secondary") : Clients.Answer.Refused("NotWritablePrimary", _primary));
        }
        else if (request.IsWrite)
        {
            OnWrite(request);
        }
        else
        {
            OnRead(request);
        }
    }

    private OpTime At(int index) => new(EpochBefore(index), index);

    private bool IsRecent(long timeNs) => NowNs - timeNs <= TimeoutMs * Millisecond;

    private void Report()
    {
        TraceRole role = _role switch
        {
            Role.Primary => TraceRole.Leader,
            Role.Secondary => TraceRole.Follower,
            Role.DryRun => TraceRole.PreCandidate,
            _ => TraceRole.Candidate,
        };
        Show(role, _term, _primary, End, _committed.Index);
    }
}

namespace Veche.Raft;

/// <summary>
/// The Raft protocol of one member: one input in, every effect out. No clock, no randomness but its seed, no I/O.
/// Not thread-safe: one step at a time.
/// </summary>
internal sealed partial class RaftCore
{
    private readonly RaftOptions _options;
    private readonly LogTrail _trail;
    private readonly WriteLedger _ledger;
    private readonly Func<MemberId, long> _matchOf;
    private readonly Func<MemberId, long> _ackedRoundOf;
    private readonly Func<MemberId, bool> _isRecentlyActive;
    private readonly Func<MemberId, bool> _isSelf;
    private readonly long _startedNs;
    private RoleState _state;
    private OwnState _own;
    private RaftOutput _out = new();

    /// <summary>Starts from what the log holds.</summary>
    /// <param name="options">Settings.</param>
    /// <param name="start">What the log holds.</param>
    /// <param name="nowNs">The time, in nanoseconds from any origin; the same clock as in every later step.</param>
    /// <exception cref="ArgumentException">A setting is out of its range, or the entries are not consecutive.</exception>
    public RaftCore(RaftOptions options, RaftStart start, long nowNs)
    {
        options.Validate();
        _options = options;
        Id = options.Id;
        _own = new OwnState(options.Seed, nowNs);
        _startedNs = nowNs;
        _trail = new LogTrail(start.Base);
        foreach (EntrySummary entry in start.Entries)
        {
            if (entry.Index != _trail.Last.Index + 1)
            {
                throw new ArgumentException($"Entry {entry.Index} does not follow {_trail.Last}.", nameof(start));
            }

            _trail.Append(entry.Term, entry.SizeBytes, entry.Configuration);
        }

        if (start.HardState.Term < _trail.Last.Term)
        {
            throw new ArgumentException(
                $"The term {start.HardState.Term} is before the log's last entry {_trail.Last}: term and vote were not kept in order with the entries.",
                nameof(start));
        }

        if (start.LostThroughTerm >= start.HardState.Term)
        {
            throw new ArgumentException($"What was promised through term {start.LostThroughTerm} is lost, but the member is still in term {start.HardState.Term}: a leader of that term counts on it.", nameof(start));
        }

        RequireOwnKind(_trail.Configuration);
        _own.LostThroughTerm = start.LostThroughTerm;
        _own.OtherLogs = start.IsCopy ? [] : null;
        _ledger = new WriteLedger(_trail.Last.Index);
        Term = start.HardState.Term;
        _own.Vote = start.HardState.Vote;
        CommitIndex = Math.Clamp(start.CommittedIndex, start.Base.Position.Index, _trail.Last.Index);

        // There is nobody to hear from, and nobody else to ask: it need not wait, unless a lease may rest on its doing so.
        bool isAlone = Configuration.Voters.Count == 1 && Configuration.HasElectionQuorum(member => member == Id) && options.LeaseClockDriftBoundMs is null;
        if (!isAlone && LastPosition.Index > 0)
        {
            PromiseLease(leaderTimeoutMs: int.MaxValue);
        }

        _state = new FollowerState(MemberId.None, isAlone ? nowNs : NextElectionDeadline());
        _matchOf = member => member == Id ? _ledger.PersistedIndex : (_state as LeaderState)?.Find(member)?.Match ?? 0;
        _ackedRoundOf = member => _state is not LeaderState leader ? 0 : member == Id ? leader.Reads.LastRound : leader.Find(member)?.AckedRound ?? 0;
        _isSelf = member => member == Id;
        _isRecentlyActive = member => member == Id || (_state as LeaderState)?.Find(member)?.RecentlyActive == true;
    }

    /// <summary>Who this member is.</summary>
    public MemberId Id { get; }

    /// <summary>The highest term seen.</summary>
    public long Term { get => _own.Term; private set => _own.Term = value; }

    /// <summary>The candidate that this member voted for in <see cref="Term"/>, or <see cref="MemberId.None"/>.</summary>
    public MemberId Vote => _own.Vote;

    /// <summary>What it is doing.</summary>
    public Role Role => _state.Role;

    /// <summary>The leader of <see cref="Term"/> if it is known, or <see cref="MemberId.None"/>.</summary>
    public MemberId Leader => _state.Leader;

    /// <summary>Last index known committed. Never falls.</summary>
    public long CommitIndex { get => _own.CommitIndex; private set => _own.CommitIndex = value; }

    /// <summary>Last entry of the log, durable or not.</summary>
    public LogPosition LastPosition => _trail.Last;

    /// <summary>First index still in the log.</summary>
    public long FirstIndex => _trail.FirstIndex;

    /// <summary>Last index of the log that is durable here.</summary>
    public long PersistedIndex => _ledger.PersistedIndex;

    /// <summary>The configuration in force: the last one in the log, committed or not.</summary>
    public Configuration Configuration => _trail.Configuration;

    /// <summary>Index of the entry that brought <see cref="Configuration"/>.</summary>
    public long ConfigurationIndex => _trail.ConfigurationIndex;

    /// <summary>The target of the leadership transfer in progress, or <see cref="MemberId.None"/>.</summary>
    public MemberId TransferTarget => (_state as LeaderState)?.TransferTarget ?? MemberId.None;

    /// <summary>On a leader, how far each other member is, in order of id; elsewhere empty.</summary>
    public IReadOnlyList<FollowerProgress> Followers =>
        _state is LeaderState leader ? [.. leader.Followers.Select(static follower => follower.ToPublic())] : [];

    /// <summary>On a leader, how far one other member is; null elsewhere, and for those who do not follow it.</summary>
    public FollowerProgress? FollowerOf(MemberId member) => (_state as LeaderState)?.Find(member)?.ToPublic();

    /// <summary>
    /// On a leader, the last index that every follower holds durably of those that have answered lately: none of them needs earlier entries
    /// again. Elsewhere the end of the log.
    /// </summary>
    public long ReplicatedIndex
    {
        get
        {
            long index = LastPosition.Index;
            if (_state is LeaderState leader)
            {
                foreach (Progress follower in leader.Followers)
                {
                    index = follower.RecentlyActive ? Math.Min(index, follower.Match) : index;
                }
            }

            return index;
        }
    }

    /// <summary>Term of an entry that is in the log, or of its base.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The log has no such entry.</exception>
    public long TermAt(long index) => _trail.TermAt(index);

    /// <summary>The configuration that was in force at an index of the log.</summary>
    public Configuration ConfigurationAt(long index) => _trail.ConfigurationAt(index);

    /// <summary>Bytes (as <see cref="Entry.SizeBytes"/>) of the entries after one index through another; those no longer in the log count nothing.</summary>
    public long BytesBetween(long after, long through) => _trail.BytesBetween(after, through);

    /// <summary>Takes one input and writes everything that is to be done about it to <paramref name="output"/>, which must be clear.</summary>
    /// <exception cref="InvariantBrokenException">The member must stop.</exception>
    public void Step(RaftInput input, long nowNs, RaftOutput output)
    {
        Begin(nowNs, output);
        Note(input);
        Examine();
        Before before = new(Role, Term, Leader, Configuration);
        Handle(input);
        End(before);
    }

    /// <summary>The same for <see cref="RaftInput.Received"/>, which is what happens most often, without an object around the message.</summary>
    /// <exception cref="InvariantBrokenException">The member must stop.</exception>
    public void Step(Message received, long nowNs, RaftOutput output)
    {
        Begin(nowNs, output);
        Examine();
        Before before = new(Role, Term, Leader, Configuration);
        Receive(received);
        End(before);
    }

    private void Begin(long nowNs, RaftOutput output)
    {
        _own.NowNs = Math.Max(_own.NowNs, nowNs);
        _out = output;
    }

    private void End(in Before before)
    {
        ConfirmFreshReads();
        EndRecovery();
        EndCopy();
        IssueWrite();
        _out.LeadershipChanged = before.Role != Role || before.Term != Term || before.Leader != Leader;
        _out.ConfigurationChanged = !ReferenceEquals(before.Configuration, Configuration);
        _own.DeadlineNs = NextDeadline();
        _out.DeadlineNs = _own.DeadlineNs;
    }

    /// <summary>What a step may change that is to be told.</summary>
    private readonly record struct Before(Role Role, long Term, MemberId Leader, Configuration Configuration);

    private void Handle(RaftInput input)
    {
        switch (input)
        {
            case RaftInput.Tick:
                OnTick();
                break;
            case RaftInput.Received received:
                Receive(received.Message);
                break;
            case RaftInput.Propose propose:
                OnPropose(propose.Commands);
                break;
            case RaftInput.Persisted persisted:
                OnPersisted(persisted.WriteId);
                break;
            case RaftInput.ReadIndex read:
                OnReadIndex(read.ReadId, read.AllowLease);
                break;
            case RaftInput.ChangeConfiguration change:
                OnChangeConfiguration(change.Change);
                break;
            case RaftInput.TransferLeadership transfer:
                OnTransferLeadership(transfer.To);
                break;
            case RaftInput.Campaign:
                // Where there are leases, who has confirmed one has promised not to campaign before it ends.
                if (Role != Role.Leader && MayCampaign && !IsStateIll && !OwesLease)
                {
                    BeginElection();
                }

                break;
            case RaftInput.StepDown:
                BecomeFollower(Term, MemberId.None);
                break;
            case RaftInput.Beat:
                if (_state is LeaderState leader)
                {
                    _own.NoticeDueNs = _own.NowNs;
                    BeginRound(leader);
                }
                else if (_state is CandidateState { AskAgainNs: not null } candidate)
                {
                    AskInOrder(candidate.ElectionDeadlineNs);
                }

                break;
            case RaftInput.Compacted compacted:
                OnCompacted(compacted.Through);
                break;
            case RaftInput.SnapshotReceived snapshot:
                OnSnapshotReceived(snapshot);
                break;
            case RaftInput.SnapshotSent sent:
                OnSnapshotSent(sent);
                break;
            case RaftInput.ApplyStalled or RaftInput.StateTrusted:
                // Examined already, like every input.
                break;
            case RaftInput.Unreachable unreachable:
                OnUnreachable(unreachable.Member);
                break;
            case RaftInput.Disconnected disconnected:
                OnDisconnected(disconnected.Member);
                break;
            default:
                throw new ArgumentException($"Unknown input {input.GetType().Name}.", nameof(input));
        }
    }

    private void OnTick()
    {
        switch (_state)
        {
            case FollowerState follower when _own.NowNs >= follower.ElectionDeadlineNs && AwaitsElection():
                follower.ElectionDeadlineNs = NextElectionDeadline();
                break;
            case CandidateState candidate when _own.NowNs >= candidate.ElectionDeadlineNs && AwaitsElection():
                candidate.ElectionDeadlineNs = NextElectionDeadline();
                break;
            case FollowerState follower when _own.NowNs >= follower.ElectionDeadlineNs:
                OnElectionTimeout();
                break;
            case CandidateState candidate when _own.NowNs >= candidate.ElectionDeadlineNs:
                OnElectionTimeout();
                break;
            case CandidateState candidate when _own.NowNs >= candidate.AskAgainNs:
                AskInOrder(candidate.ElectionDeadlineNs);
                break;
            case LeaderState leader:
                OnLeaderTick(leader);
                break;
        }
    }

    private long NextDeadline() => _state switch
    {
        FollowerState follower => follower.ElectionDeadlineNs,
        CandidateState candidate => Math.Min(candidate.ElectionDeadlineNs, candidate.AskAgainNs ?? long.MaxValue),
        LeaderState leader => Math.Min(
            leader.HeartbeatDeadlineNs,
            Math.Min(leader.QuorumCheckDeadlineNs, leader.TransferTarget.IsNone ? long.MaxValue : leader.TransferDeadlineNs)),
        _ => long.MaxValue,
    };

    private long ElectionTimeoutNs => _options.ElectionTimeoutMs * 1_000_000L;

    private long NextElectionDeadline() => EarliestCampaignNs + _own.Random.Below(ElectionTimeoutNs);

    /// <summary>
    /// This member alone is a commit quorum. Then no other member can be elected without its vote, so it need not ask whether it still leads.
    /// </summary>
    private bool IsCommitQuorumAlone => Configuration.HasCommitQuorum(_isSelf);
}

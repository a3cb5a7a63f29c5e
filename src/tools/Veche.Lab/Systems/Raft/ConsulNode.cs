// Consul's read modes and elections. Writes are those of RaftNode.cs.
//
// References
//   "Consistency Modes": developer.hashicorp.com/consul/api-docs/features/consistency.
//   requestVote in raft.go of github.com/hashicorp/raft.
//
// State
//   That of Raft, and whether this server takes itself for a leader with a lease, which is volatile.
//
// Invariant
//   Writes are linearizable in every mode. Reads are only with consistent: the lease is checked in the background, and not by the read.
//
// Steps
//   L1  By default a server that takes itself for the leader answers from its own state.
//   L2  It stops when it notices that it has not heard a quorum within its lease. That is before the next election, unless the process was suspended.
//   L3  consistent has a quorum confirm the leader first.
//   L4  stale is answered by any server.
//   L5  A follower refuses votes until its own election timer has run out, so a failover waits for the later of the timers. Without pre-vote each
//       candidate has voted for itself by then, and a second round is needed.
using Veche.Lab.Clients;
using Veche.Lab.Settings;
using Veche.Raft;

namespace Veche.Lab.Systems.Raft;

/// <summary>A Consul server.</summary>
internal sealed class ConsulNode(IReadOnlyList<int> servers, SettingValues settings) : RaftNode(servers, settings)
{
    private const int StopServing = FirstOwnTimer;

    /// <summary>L2: how long it takes for the loss of the lease to reach the code that answers reads.</summary>
    private const long NoticeMs = 1;

    private readonly int _quorum = (servers.Count / 2) + 1;
    private readonly int _multiplier = (int)settings[ConsulSystem.Multiplier];
    private readonly bool _hasPreVote = !settings[ConsulSystem.PreVoteDisabled];
    private readonly Dictionary<int, long> _heardNs = [];
    private bool _servesReads;
    private bool _isStopping;

    /// <inheritdoc/>
    protected internal override void Receive(int from, Message message)
    {
        _heardNs[from] = NowNs;
        bool isRefused = message is RaftMessage { Inner: VoteRequest } && !Core.Leader.IsNone && Core.Leader != IdOf(from); // L5
        if (!isRefused)
        {
            base.Receive(from, message);
        }
    }

    /// <inheritdoc/>
    protected internal override void Ring(int timer)
    {
        if (timer == StopServing)
        {
            (_servesReads, _isStopping) = (false, false);
        }
        else
        {
            base.Ring(timer);
        }
    }

    /// <inheritdoc/>
    protected override RaftOptions Tuned(RaftOptions options) =>
        options with { ElectionTimeoutMs = 1000 * _multiplier, HeartbeatIntervalMs = 100 * _multiplier, PreVote = _hasPreVote };

    /// <summary>L1, L3 and L4.</summary>
    protected override void Read(Request request)
    {
        string mode = request.Settings[ConsulSystem.Consistency];
        if (mode == "stale" || (mode == "default" && _servesReads))
        {
            ReadAt(0, request);
        }
        else
        {
            ReadConfirmed(request, allowLease: false);
        }
    }

    /// <summary>L2.</summary>
    protected override void AfterStep()
    {
        bool hasLease = Core.Role == Role.Leader && _heardNs.Values.Count(heardNs => NowNs - heardNs <= 500 * _multiplier * Millisecond) + 1 >= _quorum;
        if (hasLease && !_servesReads)
        {
            // A new leader has applied everything that was committed before once an entry of its own term is.
            _servesReads = Core.TermAt(Math.Min(Core.CommitIndex, Core.PersistedIndex)) == Core.Term;
        }
        else if (!hasLease && _servesReads && !_isStopping)
        {
            _isStopping = true;
            SetTimer(StopServing, NoticeMs);
        }
    }
}

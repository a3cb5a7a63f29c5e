using Veche.Raft;

namespace Veche.Replica.Health;

/// <summary>Decides a member's <see cref="Availability"/>. The limits are in election timeouts.</summary>
internal sealed class AvailabilityMonitor(RaftCore core, PeerTable peers, HealthMonitor health, long timeoutNs)
{
    /// <summary>An election, and some time to hear of it.</summary>
    private const int SearchingAfter = 3;

    /// <summary>Several split votes.</summary>
    private const int CutOffAfter = 7;

    private const int CutOffWithoutQuorumAfter = 2;
    private const int BehindAfter = 4;
    private const int StalledAfter = 3;

    /// <summary>Longer than the good part of a flap.</summary>
    private const int FlapEndsAfter = 4;
    private const int MaxTargets = 4096;

    /// <summary>A write waits for the sync that is under way, and then for its own. The third is a margin.</summary>
    private const int LatenciesPerCall = 3;

    /// <summary>Each new value of <see cref="SlowCallMs"/> costs the host a new status.</summary>
    private const int SlowCallStepMs = 100;

    /// <summary>Indexes that a quorum of the others has applied, and when this member should have done so too.</summary>
    private readonly Queue<(long Index, long DueNs)> _targets = new();
    private long _lastTarget;

    /// <summary>What the leader had applied when this member found it, after a start or a cut.</summary>
    private long? _catchUpIndex;
    private long _runNs;
    private long _leaderlessNs;

    /// <summary>For so long another voter has reached a leader, and this member has not.</summary>
    private long _leftOutNs;
    private bool _reachedQuorum;
    private long _withQuorumNs;

    /// <summary>How long ago this member should have applied what it still lacks.</summary>
    public long LagNs { get; private set; }

    public bool ReachesLeader { get; private set; }

    /// <summary>While it is <see cref="Availability.Slow"/>, how long a call may take here. Null otherwise, and while it catches up or its links flap.</summary>
    public long? SlowCallMs { get; private set; }

    /// <param name="appliedIndex">Of this member.</param>
    /// <param name="elapsedNs">How long the process has run since the last call.</param>
    /// <param name="nowNs">The time.</param>
    public Availability Judge(long appliedIndex, long elapsedNs, long nowNs)
    {
        _runNs += elapsedNs;
        SlowCallMs = null;
        LagNs = MeasureLagNs(appliedIndex, nowNs);
        bool reachesQuorum = core.Configuration.HasCommitQuorum(member => peers.Reaches(member, nowNs));
        ReachesLeader = core.Role == Role.Leader ? reachesQuorum : !core.Leader.IsNone && peers.Reaches(core.Leader, nowNs);
        _leaderlessNs = ReachesLeader || reachesQuorum != _reachedQuorum ? 0 : _leaderlessNs + elapsedNs;
        _leftOutNs = !ReachesLeader && OthersReachLeader(nowNs) ? _leftOutNs + elapsedNs : 0;
        _reachedQuorum = reachesQuorum;
        _withQuorumNs = reachesQuorum ? _withQuorumNs + elapsedNs : 0;
        if (!ReachesLeader && !reachesQuorum)
        {
            _catchUpIndex = null;
            return _leaderlessNs >= CutOffWithoutQuorumAfter * timeoutNs ? Availability.CutOff : Availability.Searching;
        }

        long electionTimeoutNs = Math.Max(timeoutNs, 2 * core.Comparison.ElectionNs);
        if (_leaderlessNs >= SearchingAfter * electionTimeoutNs || _leftOutNs >= electionTimeoutNs * 3 / 4)
        {
            return _leaderlessNs >= CutOffAfter * electionTimeoutNs ? Availability.CutOff : Availability.Searching;
        }

        long stalledNs = Math.Max(health.Disk.AgeNs(nowNs), health.Apply.AgeNs(nowNs));
        if (LagNs >= BehindAfter * timeoutNs || (LagNs >= timeoutNs && stalledNs >= StalledAfter * timeoutNs))
        {
            return Availability.Behind;
        }

        // Between two cuts the round trips look fine, and a member takes an election timeout to notice the next cut.
        bool linksFlap = core.Comparison.Slower.HasFlag(Ailments.Links) && _withQuorumNs < FlapEndsAfter * timeoutNs;
        if (CatchesUp(appliedIndex, nowNs) || linksFlap)
        {
            return Availability.Slow;
        }

        if (Math.Max(LagNs, core.Comparison.Slower == Ailments.None ? 0 : health.LatencyNs(nowNs)) < timeoutNs / 2)
        {
            return Availability.Serving;
        }

        long latencyNs = health.LatencyNs(nowNs);
        SlowCallMs = Math.Max(LagNs + latencyNs, LatenciesPerCall * latencyNs) / 1_000_000 / SlowCallStepMs * SlowCallStepMs;
        return Availability.Slow;
    }

    private bool OthersReachLeader(long nowNs) =>
        core.Configuration.Voters.Any(voter => peers.Reaches(voter, nowNs) && peers.ReportOf(voter, nowNs) is { ReachesLeader: true });

    private bool CatchesUp(long appliedIndex, long nowNs)
    {
        bool needsNoReport = core.Role == Role.Leader || core.Configuration.AllMembers.Count == 1;
        _catchUpIndex ??= needsNoReport ? 0 : peers.ReportOf(core.Leader, nowNs)?.AppliedIndex;
        return _catchUpIndex is null || appliedIndex < _catchUpIndex;
    }

    private long MeasureLagNs(long appliedIndex, long nowNs)
    {
        long target = core.Configuration.QuorumIndex(member => peers.ReportOf(member, nowNs)?.AppliedIndex ?? 0);
        if (target > Math.Max(appliedIndex, _lastTarget) && _targets.Count < MaxTargets)
        {
            // Members that are slow alike are a few steps apart.
            long stepNs = core.Configuration.Voters
                .Select(voter => peers.ReportOf(voter, nowNs))
                .Max(report => report?.AppliedIndex >= target ? report.DiskNs + report.ApplyNs : 0);
            _targets.Enqueue((target, _runNs + (2 * stepNs)));
            _lastTarget = target;
        }

        while (_targets.Count > 0 && _targets.Peek().Index <= appliedIndex)
        {
            _targets.Dequeue();
        }

        return _targets.Count > 0 ? _runNs - _targets.Peek().DueNs : 0;
    }
}

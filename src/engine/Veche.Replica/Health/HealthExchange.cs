using Veche.Raft;

namespace Veche.Replica.Health;

/// <summary>Exchanges reports with the other members, and passes the monitors' verdicts on: to the protocol who should lead, to the host who can serve.</summary>
internal sealed class HealthExchange
{
    private readonly ReplicaOptions _options;
    private readonly RaftCore _core;
    private readonly StateProgress _state;
    private readonly PeerTable _peers;
    private readonly HealthMonitor _health;
    private readonly AvailabilityMonitor _availability;
    private long _comparedNs;
    private long _reportDueNs;

    public HealthExchange(ReplicaOptions options, RaftCore core, StateProgress state, long nowNs)
    {
        _options = options;
        _core = core;
        _state = state;
        _peers = new PeerTable(Id, options.HealthTimeoutNs, nowNs);
        _health = new HealthMonitor(core, _peers, options.HealthTimeoutNs);
        _availability = new AvailabilityMonitor(core, _peers, _health, options.HealthTimeoutNs);
        _comparedNs = _reportDueNs = nowNs;
    }

    public Availability Availability { get; private set; }

    public long? SlowCallMs => _availability.SlowCallMs;

    /// <summary>A suspended member sends no reports.</summary>
    public bool IsSilent { get; set; }

    public long DeadlineNs => _options.HasManualClock ? long.MaxValue : _reportDueNs;

    private MemberId Id => _core.Id;

    /// <summary>Each member expects reports at its own interval, so all send at the shortest.</summary>
    private long ReportIntervalNs => Math.Min(_peers.ReportIntervalNs, ReplicaOptions.HealthTimeoutNsOf(_core.PeerTimeouts.ShortestMs) / 4);

    /// <summary>Followers have committed everything without this leader's disk. The next batch need not wait for it either.</summary>
    public bool IsOvertakenByFollowers(long nowNs) => _health.Disk.AgeNs(Measured(nowNs)) > _health.WorkMarginNs && _core.CommitIndex == _core.LastPosition.Index;

    public void Connected(MemberId member, long nowNs)
    {
        _peers.Connected(member, Measured(nowNs));
        _reportDueNs = Math.Min(_reportDueNs, nowNs + ReportIntervalNs);
    }

    public void ReportAtOnce(long nowNs) => _reportDueNs = Math.Min(_reportDueNs, Measured(nowNs));

    /// <summary>Called at the end of each step.</summary>
    public void Monitor(ReplicaInput input, bool isWriting, bool isApplying, long nowNs, ReplicaOutput output)
    {
        nowNs = Measured(nowNs);
        TimeWork(input, isWriting, isApplying, nowNs);
        long elapsedNs = 0;
        bool isReportDue = nowNs >= _reportDueNs;
        if (isReportDue || nowNs - _comparedNs >= _options.HealthTimeoutNs / 10)
        {
            elapsedNs = CompareWithPeers(nowNs);
        }

        // A member that can serve again does so at once.
        if (isReportDue || elapsedNs > 0 || Availability != Availability.Serving)
        {
            Availability = _availability.Judge(_state.Applied.Index, elapsedNs, nowNs);
        }

        if (isReportDue)
        {
            _reportDueNs = nowNs + ReportIntervalNs;
            _peers.SampleDelays(nowNs);
            Configuration members = _core.Configuration;
            SendHealthReports(members.AllMembers.Where(member => member != Id && (members.IsVoter(Id) || members.IsVoter(member))), nowNs, output);
        }
    }

    /// <summary>On a manual clock, all work and all round trips take no time.</summary>
    private long Measured(long nowNs) => _options.HasManualClock ? _comparedNs : nowNs;

    private void TimeWork(ReplicaInput input, bool isWriting, bool isApplying, long nowNs)
    {
        if (input is ReplicaInput.Persisted)
        {
            _health.Disk.End(nowNs);
        }
        else if (input is ReplicaInput.Applied)
        {
            _health.Apply.End(nowNs);
        }

        _health.Disk.SetBusy(isWriting, nowNs);
        _health.Apply.SetBusy(isApplying, nowNs);
    }

    /// <summary>Returns the time since the last comparison. A pause counts for little, so that one alone proves nothing.</summary>
    private long CompareWithPeers(long nowNs)
    {
        long pauseNs = Math.Max(0, nowNs - _reportDueNs);
        long elapsedNs = Math.Min(nowNs - _comparedNs, _options.HealthTimeoutNs / 3);
        _comparedNs = nowNs;
        _peers.Excuse(pauseNs, nowNs);
        PeerComparison comparison = _health.Compare(elapsedNs, pauseNs, _availability.LagNs, nowNs);

        // Without the bound, the operator wants no hand-overs.
        _core.Comparison = _options.Raft.StallBoundMs is null ? comparison with { Slower = Ailments.None, BetterConnected = default } : comparison;
        return elapsedNs;
    }

    public void OnReport(MemberId from, HealthReport report, long nowNs, ReplicaOutput output)
    {
        nowNs = Measured(nowNs);
        _peers.Hear(from, report, nowNs);
        if (report.EchoNs == 0 && report.SentNs != 0)
        {
            // It has just connected, and waits to learn whether it is up to date.
            SendHealthReports([from], nowNs, output);
        }
    }

    private void SendHealthReports(IEnumerable<MemberId> members, long nowNs, ReplicaOutput output)
    {
        HealthReport report = _health.Report(nowNs) with { AppliedIndex = _state.Applied.Index, ReachesLeader = _availability.ReachesLeader };
        output.Sends.AddRange(members.Where(_ => !IsSilent).Select(member => PeerMessage.Of(Id, member, _peers.WithEcho(report, member))));
    }
}

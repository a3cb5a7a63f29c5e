using Veche.Raft;
using Veche.Replica.Health;

namespace Veche.Replica;

/// <summary>Exchanges reports with the other members, and passes the monitors' verdicts on: to the protocol who should lead, to the host who can serve.</summary>
public sealed partial class Replica
{
    private readonly PeerTable _peers;
    private readonly HealthMonitor _health;
    private readonly AvailabilityMonitor _availability;
    private long _issuedWrite;
    private long _comparedNs;
    private long _reportDueNs;

    internal Availability Availability { get; private set; }

    /// <summary>The election timeout, but at least a second: shorter hiccups are usual on any machine.</summary>
    private long HealthTimeoutNs => Math.Max(1000, _options.Raft.ElectionTimeoutMs) * 1_000_000L;

    private long HealthDeadline => _options.MonitorsHealth ? _reportDueNs : long.MaxValue;

    /// <summary>Followers have committed everything without this leader's disk. The next batch need not wait for it either.</summary>
    private bool IsOvertakenByFollowers => _health.Disk.AgeNs(_nowNs) > _health.WorkMarginNs && _core.CommitIndex == _core.LastPosition.Index;

    private void MonitorHealth(ReplicaInput input, ReplicaOutput output)
    {
        if (!_options.MonitorsHealth)
        {
            return;
        }

        TimeWork(input);
        long elapsedNs = 0;
        bool isReportDue = _nowNs >= _reportDueNs;
        if (isReportDue || _nowNs - _comparedNs >= HealthTimeoutNs / 10)
        {
            elapsedNs = CompareWithPeers();
        }

        // A member that can serve again does so at once.
        if (isReportDue || elapsedNs > 0 || Availability != Availability.Serving)
        {
            long stalledNs = Math.Max(_health.Disk.AgeNs(_nowNs), _health.Apply.AgeNs(_nowNs));
            Availability = _availability.Judge(_state.Applied.Index, stalledNs, elapsedNs, _nowNs);
        }

        if (isReportDue)
        {
            _reportDueNs = _nowNs + _peers.ReportIntervalNs;
            _peers.SampleDelays(_nowNs);
            Configuration members = _core.Configuration;
            SendHealthReports(members.AllMembers.Where(member => member != Id && (members.IsVoter(Id) || members.IsVoter(member))), output);
        }
    }

    private void TimeWork(ReplicaInput input)
    {
        if (input is ReplicaInput.Persisted)
        {
            _health.Disk.End(_nowNs);
        }
        else if (input is ReplicaInput.Applied)
        {
            _health.Apply.End(_nowNs);
        }

        _health.Disk.SetBusy(_issuedWrite > _persistedWrite, _nowNs);
        _health.Apply.SetBusy(_state.IsApplying && !_isCapturing, _nowNs);
    }

    /// <summary>Returns the time since the last comparison. A pause counts for little, so that one alone proves nothing.</summary>
    private long CompareWithPeers()
    {
        long pauseNs = Math.Max(0, _nowNs - _reportDueNs);
        long elapsedNs = Math.Min(_nowNs - _comparedNs, HealthTimeoutNs / 3);
        _comparedNs = _nowNs;
        _peers.Excuse(pauseNs, _nowNs);
        PeerComparison comparison = _health.Compare(elapsedNs, pauseNs, _availability.LagNs, _nowNs);

        // Without the bound, the operator wants no hand-overs.
        _core.Comparison = _options.Raft.StallBoundMs is null ? comparison with { Slower = Ailments.None, BetterConnected = default } : comparison;
        return elapsedNs;
    }

    private void OnHealthReport(MemberId from, HealthReport report, ReplicaOutput output)
    {
        _peers.Hear(from, report, _nowNs);
        if (report.EchoNs == 0 && report.SentNs != 0 && _options.MonitorsHealth)
        {
            // It has just connected, and waits to learn whether it is up to date.
            SendHealthReports([from], output);
        }
    }

    private void SendHealthReports(IEnumerable<MemberId> members, ReplicaOutput output)
    {
        HealthReport report = _health.Report(_nowNs) with { AppliedIndex = _state.Applied.Index, ReachesLeader = _availability.ReachesLeader };
        output.Sends.AddRange(members.Where(_ => !IsSuspended).Select(member => PeerMessage.Of(Id, member, _peers.WithEcho(report, member))));
    }

    /// <summary>Refuses the commands that have not left this member. For a host whose callers can ask another one.</summary>
    internal void RefuseWaiting(ReplicaOutput output)
    {
        while (_waiting.Count > 0)
        {
            Refuse(_waiting.Take(), tooBusy: false, output);
        }
    }
}

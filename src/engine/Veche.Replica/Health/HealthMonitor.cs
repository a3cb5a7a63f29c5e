using Veche.Raft;

namespace Veche.Replica.Health;

/// <summary>Measures a member, and compares it with the others. docs/design/gray-failures.md has the reasons for the thresholds.</summary>
internal sealed class HealthMonitor(RaftCore core, PeerTable peers, long timeoutNs)
{
    /// <summary>"Much slower" is this many times, plus a margin.</summary>
    private const int Factor = 4;

    /// <summary>The same for counts of delays, which vary more.</summary>
    private const int DelayFactor = 8;

    /// <summary>Unacknowledged bytes that may be the cause of a long round trip.</summary>
    private const int BacklogBytes = 256 << 10;

    private const int MinTermWithBacklogTimeouts = 30;

    /// <summary>A member that has been healthy for less may be in a restart loop, and is no reason for a hand-over.</summary>
    private const int SteadyTimeouts = 3;

    /// <summary>A link with many delays is slow, not lossy, if it has not stalled for so long.</summary>
    private const int StallMemoryTimeouts = 60;

    private readonly WorkTimer _pauses = new(timeoutNs);
    private readonly Symptom _slowDisk = new(timeoutNs * 3 / 4, 2 * timeoutNs);
    private readonly Symptom _slowApply = new(timeoutNs * 3 / 4, 2 * timeoutNs);
    private readonly Symptom _paused = new(timeoutNs * 3 / 4, 2 * timeoutNs);

    // Longer, because news that the others' links are just as slow comes over these links. Recovery outlasts the good part of a flap.
    private readonly Symptom _slowLinks = new(timeoutNs * 5 / 4, 4 * timeoutNs);

    // Members notice a third one's start or death at different times, so only a difference that holds most of the time counts.
    private readonly Symptom _reachesFewer = new(timeoutNs * 3 / 4, 2 * timeoutNs, drainDivisor: 1);
    private MemberId _betterConnected;
    private long _ledNs;
    private long _healthyNs;
    private long _nowNs;

    public WorkTimer Disk { get; } = new(timeoutNs);

    public WorkTimer Apply { get; } = new(timeoutNs);

    public long WorkMarginNs => timeoutNs / 10;

    private long LinkMarginNs => timeoutNs / 4;

    private Configuration Members => core.Configuration;

    private long Delays => OfQuorum(member => peers.DelaysOf(member));

    /// <summary>About how long a write takes at this member.</summary>
    public long LatencyNs(long nowNs) =>
        Disk.WorstNs(nowNs) + Apply.WorstNs(nowNs) + _pauses.WorstNs(nowNs) + Math.Min(timeoutNs, OfQuorum(member => peers.WorstRoundTripNs(member, nowNs)));

    public HealthReport Report(long nowNs)
    {
        _nowNs = nowNs;
        bool isSteady = _healthyNs >= SteadyTimeouts * timeoutNs;
        return new HealthReport
        {
            SentNs = nowNs,
            DiskNs = Disk.WorstNs(nowNs),
            IsDiskIdle = Disk.IsIdle(nowNs),
            ApplyNs = Apply.WorstNs(nowNs),
            PauseNs = _pauses.WorstNs(nowNs),
            RoundTripNs = OfQuorum(member => peers.WorstRoundTripNs(member, nowNs)),
            Delays = Delays,
            NearVoters = isSteady ? Members.Voters.Count(IsNear) : 0,
            ReachedVoters = isSteady ? Members.Voters.Count(IsReached) : 0,
        };
    }

    /// <param name="elapsedNs">How long the process has run since the last comparison.</param>
    /// <param name="pauseNs">How long it has not.</param>
    /// <param name="lagNs">How far its state is behind a quorum's.</param>
    /// <param name="nowNs">The time.</param>
    public PeerComparison Compare(long elapsedNs, long pauseNs, long lagNs, long nowNs)
    {
        _nowNs = nowNs;
        _ledNs = core.Role == Role.Leader ? _ledNs + elapsedNs : 0;
        _healthyNs = core.Ailments == Ailments.None && pauseNs < timeoutNs ? _healthyNs + elapsedNs : 0;
        _pauses.Add(pauseNs, nowNs);
        _slowDisk.Observe(IsSlower(Disk.CurrentNs(nowNs) - WorkMarginNs, static report => report.DiskNs), elapsedNs);
        bool hasBacklog = Apply.IsBusy && lagNs >= timeoutNs / 2;
        _slowApply.Observe(hasBacklog || IsSlower(Apply.CurrentNs(nowNs) - WorkMarginNs, static report => report.ApplyNs), elapsedNs);
        _paused.Observe(IsSlower(pauseNs - WorkMarginNs, static report => report.PauseNs), elapsedNs);
        _slowLinks.Observe(HasSlowLinks() && !FillsItsLinks(), elapsedNs);
        MemberId better = FindBetterConnected();
        _betterConnected = better.IsNone ? _betterConnected : better;
        _reachesFewer.Observe(!better.IsNone && !FillsItsLinks(), elapsedNs);

        Ailments slower = If(_slowDisk.Persists, Ailments.Disk) | If(_slowApply.Persists, Ailments.Apply)
            | If(_paused.Persists, Ailments.Loop) | If(_slowLinks.Persists, Ailments.Links);
        Ailments shared = If(IsShared(Disk, static report => report.DiskNs), Ailments.Disk)
            | If(IsShared(Apply, static report => report.ApplyNs), Ailments.Apply)
            | If(IsShared(_pauses, static report => report.PauseNs), Ailments.Loop);
        bool hasSteadyPeer = Members.Voters.Any(voter => Members.MayTakeOver(voter) && ReportOf(voter)?.ReachedVoters > 0);
        return new PeerComparison(slower, shared, _reachesFewer.Persists ? _betterConnected : MemberId.None, ElectionNs(), hasSteadyPeer);
    }

    private static Ailments If(bool holds, Ailments ailment) => holds ? ailment : Ailments.None;

    private HealthReport? ReportOf(MemberId member) => peers.ReportOf(member, _nowNs);

    /// <summary>Members that are much faster make a quorum without this one.</summary>
    private bool IsSlower(long ownNs, Func<HealthReport, long> theirsNs) =>
        ownNs > 0 && Members.HasQuorum(member => ReportOf(member) is { } report && theirsNs(report) < ownNs / Factor);

    /// <summary>Each possible successor that answers is known to be about as slow.</summary>
    private bool IsShared(WorkTimer own, Func<HealthReport, long> theirsNs) =>
        own.WorstNs(_nowNs) > WorkMarginNs
        && Members.Voters
            .Where(voter => voter != core.Id && Members.MayTakeOver(voter) && peers.Reaches(voter, _nowNs))
            .All(voter => ReportOf(voter) is { } report && theirsNs(report) >= own.WorstNs(_nowNs) / Factor);

    /// <summary>The others count by half this member's limits, so a link near a limit moves no leadership. It hides a difference at one of the two at most.</summary>
    private MemberId FindBetterConnected()
    {
        int near = Members.Voters.Count(voter => peers.RoundTripNs(voter, _nowNs) <= LinkMarginNs);
        int reached = Members.Voters.Count(voter => peers.RoundTripNs(voter, _nowNs) <= timeoutNs);
        return near == Members.Voters.Count() ? MemberId.None : Members.Voters
            .Where(voter => Members.MayTakeOver(voter) && peers.RoundTripNs(voter, _nowNs) <= LinkMarginNs)
            .Where(voter => ReportOf(voter) is { } report && (report.NearVoters > near || report.ReachedVoters > reached))
            .Where(voter => ReportOf(voter)!.Delays <= Members.Voters.Max(peers.DelaysOf) / DelayFactor)
            .OrderByDescending(voter => (ReportOf(voter)!.ReachedVoters, ReportOf(voter)!.NearVoters))
            .FirstOrDefault();
    }

    /// <summary>Slow links delay reports too, so old ones count, as long as the others are known to run.</summary>
    private bool HasSlowLinks()
    {
        // Distance may be intended. A delay beyond a link's best is not, and counts twice.
        long ownNs = OfQuorum(member => (2 * peers.WorstRoundTripNs(member, _nowNs)) - peers.BestRoundTripNs(member)) - LinkMarginNs;
        long delays = Delays;

        // Where all links lose packets, each member is the slowest now and then. So the longer record counts too, and alone if it is clear.
        bool IsFaster(HealthReport? report) =>
            report?.Delays <= delays / DelayFactor && (report.RoundTripNs < ownNs / Factor || (delays >= DelayFactor && report.RoundTripNs < ownNs));

        // Had nothing arrived for so long, the check of the quorum would have deposed it.
        bool leadsOnATrickle = core.Role == Role.Leader && OfQuorum(member => peers.RoundTripNs(member, _nowNs)) > timeoutNs * 7 / 4;
        return Members.HasQuorum(member => IsFaster(peers.LastReportOf(member))) && (leadsOnATrickle || Members.Voters.Any(voter => IsFaster(ReportOf(voter))));
    }

    /// <summary>A queue of entries would move to the next leader. One try shows that, so a new leader waits before another.</summary>
    private bool FillsItsLinks() =>
        _ledNs < MinTermWithBacklogTimeouts * timeoutNs
        && core.Followers.Any(follower => peers.Reaches(follower.Member, _nowNs)
            && (follower.State == ReplicationState.Snapshot || core.BytesBetween(follower.Match, follower.Next - 1) > BacklogBytes));

    /// <summary>A lossy link has good moments. If they counted, the leadership would follow them from member to member.</summary>
    private bool IsNear(MemberId voter) => peers.WorstRoundTripNs(voter, _nowNs) <= LinkMarginNs / 2 && peers.DelaysOf(voter) < DelayFactor;

    /// <summary>A slow link counts here. If both counts left it out while the leader's included it, it would hide a link that the leader has lost.</summary>
    private bool IsReached(MemberId voter) =>
        peers.WorstRoundTripNs(voter, _nowNs) <= peers.StallNs
        && (peers.DelaysOf(voter) < DelayFactor || !peers.HasStalled(voter, _nowNs - (StallMemoryTimeouts * timeoutNs)));

    /// <summary>A round trip, and two syncs each for the candidate and a voter: one is under way already. 0 without a quorum.</summary>
    private long ElectionNs()
    {
        // While all disks are idle no vote waits for one, however long their last syncs took.
        int syncs = Disk.IsIdle(_nowNs) && Members.Voters.All(voter => ReportOf(voter)?.IsDiskIdle != false) ? 0 : 4;
        long CostNs(MemberId member) => peers.RoundTripNs(member, _nowNs) + (syncs * (member == core.Id ? Disk.WorstNs(_nowNs) : ReportOf(member)?.DiskNs ?? 0));

        long neededNs = OfQuorum(member => peers.Reaches(member, _nowNs) ? CostNs(member) : long.MaxValue);
        return neededNs == long.MaxValue ? 0 : neededNs;
    }

    /// <summary>The least time that a quorum keeps within.</summary>
    private long OfQuorum(Func<MemberId, long> timeNs) => long.MaxValue - Members.QuorumIndex(member => long.MaxValue - timeNs(member));
}

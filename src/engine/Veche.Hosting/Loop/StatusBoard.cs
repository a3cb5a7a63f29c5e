using Veche.Hosting.Peers;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Hosting;

/// <summary>What a member shows of itself, and who is told when it changes. The loop writes it at the end of each turn; any thread reads it.</summary>
internal sealed class StatusBoard
{
    private const long LagIntervalNs = 50_000_000;

    private readonly EntryAges _ages = new();
    private readonly Veche.Replica.Replica _replica;
    private readonly MemberClock _clock;
    private readonly PeerLinks _links;
    private readonly ReplicaMetrics _metrics;
    private readonly HostLog _log;
    private readonly IReplicaObserver? _observer;
    private volatile MemberStatus _current;
    private long _lagMeasuredNs;

    /// <summary>The last result of <see cref="Including"/>, which all answers of a batch share, and the status that it was made of.</summary>
    private volatile Tuple<MemberStatus, MemberStatus>? _included;

    public StatusBoard(Veche.Replica.Replica replica, MemberClock clock, PeerLinks links, ReplicaMetrics metrics, HostLog log, IReplicaObserver? observer)
    {
        _replica = replica;
        _clock = clock;
        _links = links;
        _metrics = metrics;
        _log = log;
        _observer = observer;
        _current = Build(null);
    }

    public MemberStatus Current => _current;

    /// <summary>Called when the configuration has changed or was committed.</summary>
    public Action? MembersChanged { get; init; }

    /// <summary>The status with an entry applied. A caller may have its answer before the loop hears of that, and must find its command in the status.</summary>
    public MemberStatus Including(long appliedIndex)
    {
        MemberStatus status = _current;
        if (appliedIndex <= status.AppliedIndex)
        {
            return status;
        }

        if (_included is var (original, included) && ReferenceEquals(original, status) && included.AppliedIndex >= appliedIndex)
        {
            return included;
        }

        included = status with
        {
            AppliedIndex = appliedIndex,
            CommitIndex = Math.Max(status.CommitIndex, appliedIndex),
            LastIndex = Math.Max(status.LastIndex, appliedIndex),
        };
        _included = Tuple.Create(status, included);
        return included;
    }

    /// <summary>True when no leader has been known for so long.</summary>
    public bool IsLeaderlessFor(long nanoseconds) => _clock.NowNs - _current.LeaderlessSinceNs >= nanoseconds;

    /// <summary>Shows what a turn has changed. Called by the loop.</summary>
    public void Update(ReplicaOutput output)
    {
        MemberStatus old = _current;
        RaftCore core = _replica.Core;
        if (MeasureLag(old, core)
            || output.LeadershipChanged
            || output.ConfigurationChanged
            || old.CommitIndex != core.CommitIndex
            || old.CopiedIndex != core.CopiedIndex
            || old.AppliedIndex != _replica.Applied.Index
            || old.LastIndex != core.LastPosition.Index || old.FirstIndex != core.FirstIndex || old.Ailments != core.Ailments || old.Trust != _replica.Trust
            || old.IsSuspended != _replica.IsSuspended || old.ForkedLeader != _replica.ForkedLeader || output.Lineage is not null
            || old.Availability != _replica.Availability || old.SlowCallMs != _replica.SlowCallMs
            || old.ShortestPeerTimeoutMs != _replica.Core.PeerTimeouts.ShortestMs
            || old.BehindWitnesses.Count != core.BehindWitnesses.Count
            || output.Recovered || (core.Role == Role.Leader && core.Configuration.Learners.Count > 0))
        {
            _current = Build(old);
        }

        if (old.ForkedLeader != _replica.ForkedLeader && !_replica.ForkedLeader.IsNone)
        {
            _log.LeaderIsForked(_replica.ForkedLeader);
        }

        if (old.Trust != _current.Trust)
        {
            _observer?.TrustChanged(_current.Trust);
        }

        if (core.Ailments == Ailments.None ? _current.CanServe && (old.Ailments != Ailments.None || !old.CanServe) : old.Ailments != core.Ailments)
        {
            _log.HealthChanged(core.Ailments);
        }

        if (old.CanServe && !_current.CanServe)
        {
            _log.CannotServe(_current.Availability == Veche.Replica.Health.Availability.Behind ? "it is far behind the others" : "it reaches no leader");
        }

        if (output.LeadershipChanged)
        {
            if (old.Leader != _current.Leader && !_current.Leader.IsNone)
            {
                _metrics.LeaderChanged();
            }

            _log.LeadershipChanged(_current);
            _observer?.LeadershipChanged(_current);
        }

        if (output.ConfigurationChanged || old.IsConfigurationCommitted != _current.IsConfigurationCommitted)
        {
            MembersChanged?.Invoke();
        }

        if (output.ConfigurationChanged)
        {
            _links.Follow(core.Configuration);
            _observer?.ConfigurationChanged(core.Configuration);
        }
    }

    /// <summary>True when the status is outdated: a follower that was behind has caught up since, or is further behind in time.</summary>
    private bool MeasureLag(MemberStatus old, RaftCore core)
    {
        if (core.Role != Role.Leader || core.Term != old.Term)
        {
            _ages.Clear();
            return false;
        }

        long nowNs = _clock.NowNs;
        if (nowNs - _lagMeasuredNs < LagIntervalNs)
        {
            return false;
        }

        _lagMeasuredNs = nowNs;
        _ages.Note(core.LastPosition.Index, nowNs);
        return old.Followers.Count > 0 && old.Followers.Min(static follower => follower.Match) < old.LastIndex;
    }

    private MemberStatus Build(MemberStatus? old)
    {
        RaftCore core = _replica.Core;
        long appliedIndex = _replica.Applied.Index;
        return new MemberStatus
        {
            Ailments = core.Ailments,
            Availability = _replica.Availability,
            SlowCallMs = _replica.SlowCallMs,
            ShortestPeerTimeoutMs = _replica.Core.PeerTimeouts.ShortestMs,
            UncommittedSinceNs = Since(core.LastPosition.Index > core.CommitIndex, old?.CommitIndex == core.CommitIndex ? old.UncommittedSinceNs : null),
            UnappliedSinceNs = Since(core.CommitIndex > appliedIndex, old?.AppliedIndex == appliedIndex ? old.UnappliedSinceNs : null),
            LeaderlessSinceNs = Since(core.Leader.IsNone, old?.LeaderlessSinceNs),
            HasKnownLeader = !core.Leader.IsNone || old?.HasKnownLeader == true,
            Role = core.Role,
            Term = core.Term,
            Leader = core.Leader,
            LastIndex = core.LastPosition.Index,
            LastPosition = core.LastPosition,
            CommitIndex = core.CommitIndex,
            AppliedIndex = appliedIndex,
            CopiedIndex = core.CopiedIndex,
            FirstIndex = core.FirstIndex,
            Configuration = core.Configuration,
            ConfigurationIndex = core.ConfigurationIndex,
            IsConfigurationCommitted = core.ConfigurationIndex <= core.CommitIndex,
            MemberAtIndex = core.Leader.IsNone ? _replica.MemberAtIndex : null,
            IsRecovering = core.IsRecovering,
            Trust = _replica.Trust,
            BehindWitnesses = core.BehindWitnesses,
            Lineage = _replica.Lineage,
            SettledIndex = _replica.SettledIndex,
            ForkedLeader = _replica.ForkedLeader,
            IsSuspended = _replica.IsSuspended,
            Followers = BuildFollowers(core),
        };
    }

    private long? Since(bool waits, long? before) => waits ? before ?? _clock.NowNs : null;

    private List<FollowerStatus> BuildFollowers(RaftCore core)
    {
        List<FollowerStatus> followers = [];
        foreach (FollowerProgress progress in core.Followers)
        {
            followers.Add(new FollowerStatus(
                progress.Member,
                progress.Match,
                core.BytesBetween(progress.Match, core.LastPosition.Index),
                progress.State switch
                {
                    ReplicationState.Replicate => "replicate",
                    ReplicationState.Snapshot => "snapshot",
                    _ => "probe",
                },
                progress.RecentlyActive)
            {
                LagTime = _ages.After(progress.Match, _lagMeasuredNs),
            });
        }

        return followers;
    }
}

using Veche.Api;
using Veche.Hosting;
using Veche.Raft;
using Veche.Server.Monitoring;

namespace Veche.Server.Membership;

/// <summary>The cluster as this member knows it. Alerts compare it with the targets that Prometheus sees, of which some may have vanished.</summary>
internal static class ClusterMetrics
{
    public static void Export(MetricRegistry make, MemberContext member)
    {
        Gauge members = make.CreateGauge("veche_cluster_members", "Members of the cluster, learners included.");
        Gauge voters = make.CreateGauge("veche_cluster_voters", "Voting members of the cluster.");
        Gauge quorum = make.CreateGauge("veche_cluster_quorum", "Voters that are needed both to elect a leader and to commit a write.");
        Gauge mayFail = make.CreateGauge("veche_cluster_may_fail", "At the leader: how many more voters may fail.", "leader");
        Gauge alarms = make.CreateGauge("veche_alarm_active", "Whether the cluster has an alarm of this kind. 1 is yes, 0 is no.", "alarm");
        Gauge overdue = make.CreateGauge("veche_election_overdue", "Whether this member has known no leader for an election timeout. 1 is yes, 0 is no.");
        Gauge entries = make.CreateGauge("veche_follower_lag_entries", "At the leader: entries that a follower does not have on its disk.", "member");
        Gauge bytes = make.CreateGauge("veche_follower_lag_bytes", "At the leader: bytes of the log that a follower lacks.", "member");
        Gauge seconds = make.CreateGauge("veche_follower_lag_seconds", "At the leader: the age of the oldest entry that a follower lacks.", "member");
        make.AddBeforeCollectCallback(() =>
        {
            MemberStatus status = member.Host.Status;
            SetForFollowers(entries, status, follower => status.LastIndex - follower.Match);
            SetForFollowers(bytes, status, static follower => follower.LagBytes);
            SetForFollowers(seconds, status, static follower => follower.LagTime.TotalSeconds);
            overdue.Set(member.Host is ReplicaHost { IsElectionOverdue: true } ? 1 : 0);
            Configuration configuration = status.Configuration;
            int count = configuration.Voters.Count;
            members.Set(configuration.AllMembers.Count());
            voters.Set(count);
            quorum.Set(Math.Max(configuration.Quorums.ElectionOf(count), configuration.Quorums.CommitOf(count)));
            mayFail.RemoveAllSeries();
            if (status.Role == Raft.Role.Leader)
            {
                bool Follows(MemberId voter) => voter == status.Leader || (member.Host.IsConnected(voter)
                    && status.Followers.Any(one => one.Id == voter && one.Match > 0 && one.LagTime.TotalMilliseconds < member.Options.ElectionTimeoutMs));
                mayFail.WithLabels(status.Leader.ToString()).Set(SpareVoters.Of(configuration, Follows, status.BehindWitnesses));
            }

            foreach (AlarmType kind in (AlarmType[])[AlarmType.Nospace, AlarmType.Corrupt])
            {
                alarms.WithLabels(kind.ToString().ToUpperInvariant()).Set(member.Store.Alarms.Any(alarm => alarm.Alarm == kind) ? 1 : 0);
            }
        });
    }

    /// <summary>A former leader must not go on reporting a lag, nor a leader that of a removed member.</summary>
    private static void SetForFollowers(Gauge gauge, MemberStatus status, Func<FollowerStatus, double> value)
    {
        gauge.RemoveAllSeries();
        foreach (FollowerStatus follower in status.Followers)
        {
            gauge.WithLabels(follower.Id.ToString()).Set(value(follower));
        }
    }
}

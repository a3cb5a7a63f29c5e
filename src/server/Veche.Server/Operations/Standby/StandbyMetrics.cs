using Veche.Api.Replication;
using Veche.Server.Monitoring;

namespace Veche.Server.Standby;

/// <summary>The cluster's role and lag, as this member sees them. A lag that is not known has no sample, rather than a zero.</summary>
internal static class StandbyMetrics
{
    private static readonly string[] Roles = ["primary", "copying", "standby", "fenced"];

    public static void Export(MetricRegistry make, Func<StandbyStatus> read)
    {
        Gauge roles = make.CreateGauge("veche_cluster_role", "The role of the cluster. 1 for the label of the current one.", "role");
        Gauge following = make.CreateGauge("veche_standby_following", "Whether this standby has a complete copy and hears from its source. 1 is yes, 0 is no.");
        Gauge revisions = make.CreateGauge("veche_standby_lag_revisions", "Revisions that the source had at the last contact, and this member lacks.");
        Gauge age = make.CreateGauge("veche_standby_lag_seconds", "This member has everything that the source had committed so long ago.");
        Gauge silence = make.CreateGauge("veche_standby_contact_age_seconds", "Time since the last answer of the source.");
        Gauge standbys = make.CreateGauge("veche_cluster_standbys", "Clusters that are registered as standbys of this one.");
        Gauge broken = make.CreateGauge(
            "veche_cluster_standby_broken", "At a primary: a standby has stopped, or a second cluster accepts writes. 1 is yes, 0 is no.");
        Gauge silent = make.CreateGauge("veche_cluster_standby_unreachable", "At a primary: it cannot ask a standby. 1 is yes, 0 is no.");
        Gauge files = make.CreateGauge("veche_standby_rollback_files", "Rollback files of this member, from times when another cluster superseded this one.");
        make.AddBeforeCollectCallback(() =>
        {
            StandbyStatus status = read();
            foreach (string role in Roles)
            {
                roles.WithLabels(role).Set(role == status.RoleName() ? 1 : 0);
            }

            following.Set(status.IsPrimary() ? null : status.WhyNotFollowing() is null ? 1 : 0);
            revisions.Set(status.Lag?.Revisions);
            age.Set(status.Lag is { HasAgeMs: true } ? status.Lag.AgeMs / 1000.0 : null);
            silence.Set(status.Lag?.ContactMs / 1000.0);
            standbys.Set(status.State?.Standbys.Count(static other => !other.IsIndirect) ?? 0);
            broken.Set(status.IsPrimary() && status.IsBroken ? 1 : 0);
            silent.Set(status.IsPrimary() && status is { IsBroken: false, Problem.Length: > 0 } ? 1 : 0);
            files.Set(status.RollbackFiles.Count);
        });
    }
}

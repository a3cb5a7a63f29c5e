using Veche.Api.Replication;
using Veche.Cli.Standby;
using Veche.Remote;
using Veche.Server.Standby;

namespace Veche.Cli.Doctor;

/// <summary>The cluster's role and lag. A cluster that neither follows nor is followed has no such finding.</summary>
internal static class StandbyCheck
{
    private const string Subject = "standby";

    public static IEnumerable<Finding> Of(Patient patient)
    {
        EndpointStatus[] members = [.. patient.Members.Select(static member => member.Status)];
        if (EndpointStatus.StandbyOf(members) is { } status && (!status.IsPrimary() || status.State.Standbys.Count > 0))
        {
            yield return Judge(status, hasLeader: members.Any(static member => member.TakesPart));
        }

        string[] keepers = [.. members.Where(static member => member.More?.Standby?.RollbackFiles.Count > 0).Select(static member => member.Name)];
        if (keepers.Length > 0)
        {
            yield return new Finding(
                "rollback files",
                Verdict.Look,
                $"writes that the primary may lack are kept at {string.Join(", ", keepers)}",
                "`veche rollback list` shows them there; reapply what is needed, and delete the files");
        }
    }

    private static Finding Judge(StandbyStatus status, bool hasLeader) => status switch
    {
        _ when !hasLeader => new(Subject, Verdict.Unknown, $"no member with a leader answers; the last known role is {status.RoleName()}"),
        { IsBroken: true } when status.IsPrimary() => new(Subject, Verdict.Wrong, status.Problem, "see docs/runbooks.md#a-standby-does-not-follow"),
        { Problem.Length: > 0 } when status.IsPrimary() => new(
            Subject, Verdict.Look, status.Problem, "check the standby and the link; `veche standby forget` removes a standby that is gone for good"),
        _ when status.IsPrimary() => new(Subject, Verdict.Fine, StandbyLines.Standbys(status)),
        { State.Role: ClusterRole.Copying, Problem.Length: 0 } => new(
            Subject, Verdict.Look, StandbyLines.Summary(status), "it cannot take over yet; `veche standby status --watch` shows the progress"),
        _ when status.RoleName() == "fenced" => new(Subject, Verdict.Wrong, StandbyLines.Summary(status), "see docs/runbooks.md#a-cluster-is-fenced"),
        _ when status.WhyNotFollowing() is not null => new(
            Subject, Verdict.Wrong, StandbyLines.Summary(status), "see docs/runbooks.md#a-standby-does-not-follow"),
        _ when status.IsFarBehind() => new(Subject, Verdict.Look, StandbyLines.Summary(status), "see docs/runbooks.md#a-standby-is-behind"),
        _ => new(Subject, Verdict.Fine, $"follows {status.State.Source.Describe()}, {status.Lag.Describe()}"),
    };
}

using System.Globalization;
using System.Text.Json;
using Veche.Api.Replication;

namespace Veche.Server.Audit;

/// <summary>
/// A standby's commands in the audit trail. Replicated changes are told by their revisions: who wrote which key is in the trail of the source.
/// </summary>
internal static class StandbyAuditText
{
    public static void Tell(Utf8JsonWriter json, StandbyCommand command)
    {
        json.WriteString("action", JsonNamingPolicy.SnakeCaseLower.ConvertName(command.BodyCase.ToString()));
        switch (command.BodyCase)
        {
            case StandbyCommand.BodyOneofCase.Changes:
                json.WriteNumber("after_revision", command.Changes.After);
                json.WriteNumber("revisions", command.Changes.Revisions.Count);
                json.WriteBoolean("replaces_users", command.Changes.Users is not null);
                break;
            case StandbyCommand.BodyOneofCase.Follow:
                Tell(json, "source", command.Follow.Source);
                json.WriteBoolean("superseded", command.Follow.IsSuperseded);
                json.WriteBoolean("needs_copy", command.Follow.NeedsCopy);
                break;
            case StandbyCommand.BodyOneofCase.Load:
                json.WriteNumber("versions", command.Load.Versions.Count);
                json.WriteNumber("leases", command.Load.Leases.Count);
                break;
            case StandbyCommand.BodyOneofCase.EndCopy:
                json.WriteNumber("source_revision", command.EndCopy.Revision);
                break;
            case StandbyCommand.BodyOneofCase.Fragment:
                json.WriteNumber("fragment", command.Fragment.Index);
                json.WriteBoolean("last", command.Fragment.IsLast);
                break;
            case StandbyCommand.BodyOneofCase.Promote:
                json.WriteBoolean("forced", command.Promote.Bump > 0);
                json.WriteNumber("bump", command.Promote.Bump);
                break;
            case StandbyCommand.BodyOneofCase.Demote:
                Tell(json, "successor", command.Demote.Successor);
                json.WriteNumber("attempt", command.Demote.Attempt);
                break;
            case StandbyCommand.BodyOneofCase.SetStandby:
                Tell(json, "standby", command.SetStandby.Standby);
                json.WriteBoolean("removed", command.SetStandby.Remove);
                break;
            case StandbyCommand.BodyOneofCase.SetGateway:
                json.WriteString("gateway", command.SetGateway.Gateway?.Name);
                json.WriteBoolean("removed", command.SetGateway.Remove);
                break;
        }
    }

    private static void Tell(Utf8JsonWriter json, string name, RemoteCluster? cluster) =>
        json.WriteString(name, cluster?.ClusterId.ToString("x", CultureInfo.InvariantCulture));
}

using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.Unicode;
using Veche.Hosting;
using Veche.Raft;

namespace Veche.Embedding.AspNetCore;

/// <summary>The JSON of the routes. All of it is one member's view, so it needs no leader.</summary>
internal static class Views
{
    public static JsonObject Status(IReplicaHost host, IReplicaHealth replica, ISqlDatabase? database, bool? hasQuorum)
    {
        MemberStatus status = host.Status;
        string? problem = ReplicaHealthCheck.AilmentOf(replica) ?? ReplicaHealthCheck.DegradationOf(replica);
        return new JsonObject
        {
            ["id"] = IdOf(host.Id),
            ["leader"] = IdOf(status.Leader),
            ["healthy"] = problem is null,
            ["problem"] = problem,
            ["quorum"] = hasQuorum,
            ["term"] = status.Term,
            ["committed"] = status.CommitIndex,
            ["applied"] = status.AppliedIndex,
            ["agreed"] = replica.Agreement?.AgreedIndex,
            ["stuck"] = replica.Stuck?.Index,
            ["codeVersion"] = replica.Versions?.Code,
            ["activeVersion"] = replica.Versions?.Active,
            ["awaitsActivation"] = replica.Versions?.AwaitsActivation,
            ["failedMigration"] = replica.MigrationFailure?.Message,
            ["autopilot"] = replica.Autopilot?.ToString(),
            ["archive"] = replica.Archive is { } archive ? new JsonObject { ["through"] = archive.Through, ["lagSeconds"] = archive.Lag.TotalSeconds } : null,
            ["database"] = database is null ? null : new JsonObject { ["bytes"] = database.Bytes, ["writer"] = IdOf(database.Writer) },
        };
    }

    public static JsonArray Members(IReplicaHost host, Func<MemberId, string?> addressOf)
    {
        MemberStatus status = host.Status;
        return new JsonArray([.. status.Configuration.AllMembers.Order().Select(member => new JsonObject
        {
            ["id"] = IdOf(member),
            ["address"] = addressOf(member),
            ["voter"] = status.Configuration.Voters.Contains(member),
            ["leader"] = member == status.Leader,
            ["connected"] = member == host.Id || host.IsConnected(member),
            ["match"] = status.Followers.FirstOrDefault(follower => follower.Id == member)?.Match,
        })]);
    }

    public static JsonObject Stuck(StuckEntry stuck) => new()
    {
        ["index"] = stuck.Index,
        ["command"] = stuck.Command,
        ["content"] = Utf8.IsValid(stuck.Content.Span) ? Encoding.UTF8.GetString(stuck.Content.Span) : null,
        ["contentBase64"] = Convert.ToBase64String(stuck.Content.Span),
        ["exception"] = stuck.Exception.ToString(),
        ["advice"] = stuck.Advice,
    };

    /// <summary>A string, because autopilot's ids are too large for the numbers of JavaScript and jq.</summary>
    private static string? IdOf(MemberId member) => member.IsNone ? null : member.Value.ToString(CultureInfo.InvariantCulture);
}

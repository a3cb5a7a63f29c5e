using System.CommandLine;
using System.Text.Json;
using Veche.Cli.Client;
using Veche.Cli.Embedded;
using Veche.Remote;
using Veche.Server.Standby;

namespace Veche.Cli.Status;

/// <summary><c>veche status</c>: the cluster as a person wants to see it.</summary>
internal static class StatusCommand
{
    /// <summary>For each call to a member, unless --timeout is given: a hanging member should not hold up the table for long.</summary>
    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(3);

    private static readonly Argument<string?> Url = new("url")
    {
        Description = $"For an embedded cluster. {RouteOptions.UrlDescription}",
        Arity = ArgumentArity.ZeroOrOne,
    };

    public static Command Create() => new Command(
        "status",
        "Show the health of all members, found through any endpoint.\n"
            + "Prints a table unless -o says otherwise.\n"
            + "Exits with status 1 unless it sees a healthy quorum of a primary, or of a standby that follows.")
        { Url, RouteOptions.Header, RouteOptions.AllowHttp }.Does(RunAsync, OutputFormat.Table);

    private static async Task<int> RunAsync(ClientContext context, CancellationToken cancellationToken)
    {
        if (context.Parsed.GetValue(Url) is { } url)
        {
            return await EmbeddedStatus.ShowAsync(context, url, cancellationToken).ConfigureAwait(false);
        }

        TimeSpan timeout = context.Parsed.GetResult(ConnectionOptions.Timeout) is { Implicit: false } ? context.Connection.Settings.Timeout : DefaultTimeout;
        using var probe = new StatusProbe(context.Connection.Settings);
        IReadOnlyList<EndpointStatus> found = await probe.AskClusterAsync(timeout, cancellationToken).ConfigureAwait(false);
        ClusterSummary summary = ClusterSummary.Of(found);
        switch (context.Output.Format)
        {
            case OutputFormat.Json:
                context.Output.WriteLine(JsonSerializer.Serialize(StatusRows.ToRows(found), OutputJson.Indented.IReadOnlyListStatusRow));
                break;
            case OutputFormat.Plain:
                foreach (EndpointStatus status in found)
                {
                    context.Output.WriteLine(StatusRows.ToLine(status));
                }

                break;
            default:
                context.Output.Write(StatusRows.ToTable(StatusRows.ToRows(found), context.Output.Width));
                ClusterSummary.CertificateWarningsOf(found).ToList().ForEach(context.Output.WriteLine);

                // A member of another history is not behind this leader: it may have more.
                bool isOneCluster = !EndpointStatus.AreOfSeveralClusters(found);
                EndpointStatus[] members = EndpointStatus.MembersOf(found);
                foreach (StatusRow row in StatusRows.ToRows(members).Where(row => isOneCluster && row.ReplicationLag is { Seconds: > 0 }))
                {
                    context.Output.WriteLine($"{(row.Name == "-" ? row.Id : row.Name)} is behind the leader by {row.ReplicationLag}");
                }

                foreach (EndpointStatus moved in MovedMembers.Of(isOneCluster ? members : []))
                {
                    context.Output.WriteLine($"{MovedMembers.Describe(moved)}: {MovedMembers.Advise(moved)}");
                }

                context.Output.WriteLine(summary.Text);
                Standby.StandbyLines.RoleOf(found).ToList().ForEach(context.Output.WriteLine);
                if (EndpointStatus.AutopilotOf(found) is { } autopilot)
                {
                    context.Output.WriteLine(Members.AutopilotCommand.LineOf(autopilot));
                }

                if (ClusterSummary.VersionsOf(found) is { } versions)
                {
                    context.Output.WriteLine(versions);
                }

                break;
        }

        return summary.HasQuorum && EndpointStatus.StandbyOf(found).WhyUnhealthy() is null ? 0 : 1;
    }
}

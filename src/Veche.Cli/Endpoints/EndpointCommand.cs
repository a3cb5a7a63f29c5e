using System.CommandLine;
using System.Text.Json;
using Veche.Cli.Client;
using Veche.Cli.Status;
using Veche.Remote;

namespace Veche.Cli.Endpoints;

/// <summary><c>veche endpoint</c>.</summary>
internal static class EndpointCommand
{
    public static Command Create() =>
        new("endpoint", "Check single endpoints. `veche status` shows the whole cluster.") { HealthCommand.Create(), CreateStatus(), HashCommand.Create() };

    private static Command CreateStatus()
    {
        Option<bool> cluster = EndpointList.Cluster();
        return new Command("status", "Show the status that each endpoint reports. Exits with status 1 if one does not answer.") { cluster }
            .Does(async (context, cancellationToken) =>
            {
                ConnectionSettings settings = context.Connection.Settings with
                {
                    Endpoints = await EndpointList.OfAsync(context, cluster, cancellationToken).ConfigureAwait(false)
                };
                using var probe = new StatusProbe(settings);
                IReadOnlyList<EndpointStatus> found = await probe.AskAsync(settings.Timeout, cancellationToken).ConfigureAwait(false);
                probe.ThrowIfUserIsRefused(found);
                switch (context.Output.Format)
                {
                    case OutputFormat.Json:
                        context.Output.WriteLine(JsonSerializer.Serialize(StatusRows.ToRows(found), OutputJson.Indented.IReadOnlyListStatusRow));
                        break;
                    case OutputFormat.Table:
                        context.Output.Write(StatusRows.ToTable(StatusRows.ToRows(found), context.Output.Width));
                        break;
                    default:
                        found.Select(StatusRows.ToLine).ToList().ForEach(context.Output.WriteLine);
                        break;
                }

                return found.All(static status => status.Response is not null) ? ExitCode.Done : ExitCode.Refused;
            });
    }
}

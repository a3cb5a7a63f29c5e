using System.CommandLine;
using Grpc.Core;
using Veche.Api;
using Veche.Cli.Client;
using Veche.Cli.Endpoints;
using Veche.Remote;

namespace Veche.Cli.Upkeep;

/// <summary><c>veche defrag</c>.</summary>
internal static class DefragCommand
{
    private static readonly TimeSpan AsLongAsItTakes = TimeSpan.FromDays(1);

    public static Command Create()
    {
        Option<bool> cluster = EndpointList.Cluster();
        return new Command(
            "defrag", "Release the disk space of deleted and compacted data, one endpoint after the other. Without --timeout, wait until that is done.")
        {
            cluster
        }
            .Does(async (context, cancellationToken) =>
            {
                TimeSpan timeout = context.Parsed.GetResult(ConnectionOptions.Timeout) is { Implicit: false }
                    ? context.Connection.Settings.Timeout
                    : AsLongAsItTakes;
                List<DefragmentedShape> done = [];
                foreach (string endpoint in await EndpointList.OfAsync(context, cluster, cancellationToken).ConfigureAwait(false))
                {
                    string? error = await DefragmentAsync(context.Connection, endpoint, timeout, cancellationToken).ConfigureAwait(false);
                    done.Add(new DefragmentedShape(endpoint, error is null, error));
                    if (context.Output.Format == OutputFormat.Plain)
                    {
                        context.Output.WriteLine(error is null
                            ? $"Finished defragmenting etcd member[{endpoint}]"
                            : $"Failed to defragment etcd member[{endpoint}] ({error})");
                    }
                }

                if (context.Output.Format == OutputFormat.Json)
                {
                    context.Output.WriteJson(done, OutputJson.Lines.ListDefragmentedShape);
                }
                else if (context.Output.Format == OutputFormat.Table)
                {
                    context.Output.WriteTable(
                        ["endpoint", "defragmented", "error"],
                        done.Select(static one => (string[])[one.Endpoint, one.Defragmented ? "yes" : "no", one.Error ?? string.Empty]));
                }

                return done.TrueForAll(static one => one.Defragmented) ? ExitCode.Done : ExitCode.Refused;
            });
    }

    private static async Task<string?> DefragmentAsync(Connection connection, string endpoint, TimeSpan timeout, CancellationToken cancellationToken)
    {
        try
        {
            await connection.AskAsync(
                endpoint,
                static (member, options) => new Maintenance.MaintenanceClient(member).DefragmentAsync(new DefragmentRequest(), options),
                timeout,
                cancellationToken).ConfigureAwait(false);
            return null;
        }
        catch (RpcException exception)
        {
            return CallFailure.Describe(exception);
        }
    }
}

/// <summary>What became of an endpoint, as JSON.</summary>
internal sealed record DefragmentedShape(string Endpoint, bool Defragmented, string? Error);

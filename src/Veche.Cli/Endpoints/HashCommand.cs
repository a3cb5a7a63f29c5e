using System.CommandLine;
using Grpc.Core;
using Veche.Api;
using Veche.Cli.Client;
using Veche.Cli.Input;
using Veche.Remote;

namespace Veche.Cli.Endpoints;

/// <summary><c>veche endpoint hashkv</c>.</summary>
internal static class HashCommand
{
    public static Command Create()
    {
        Option<bool> cluster = EndpointList.Cluster();
        Option<long> revision =
            new Option<long>("--rev")
            {
                Description = "Hash the history up to this revision; 0 for all that each has. Hashes are comparable only at the same revision and compaction revision."
            }
                .From(0);
        return new Command("hashkv", "Show a hash of the keys and their history at each endpoint.") { cluster, revision }
            .Does(async (context, cancellationToken) =>
            {
                context.Connection.LogsInLocally = true;
                IReadOnlyList<string> endpoints = await EndpointList.OfAsync(context, cluster, cancellationToken).ConfigureAwait(false);
                var request = new HashKVRequest { Revision = context.Parsed.GetValue(revision) };
                HashShape[] found = await Task.WhenAll(
                    endpoints.Select(endpoint => AskAsync(context.Connection, endpoint, request, cancellationToken))).ConfigureAwait(false);
                switch (context.Output.Format)
                {
                    case OutputFormat.Json:
                        context.Output.WriteJson(found, OutputJson.Lines.HashShapeArray);
                        break;
                    case OutputFormat.Table:
                        context.Output.WriteTable(
                            ["endpoint", "hash", "revision", "compacted"],
                            found.Select(static one =>
                                (string[])[one.Endpoint, one.Error ?? Number(one.Hash), Number(one.Revision), Number(one.CompactRevision)]));
                        break;
                    default:
                        foreach (HashShape one in found)
                        {
                            context.Output.WriteLine($"{one.Endpoint}, {one.Error ?? Number(one.Hash)}");
                        }

                        break;
                }

                return found.All(static one => one.Error is null) ? ExitCode.Done : ExitCode.Refused;
            });
    }

    private static string Number(long? number) => number is { } known ? Texts.Number(known) : "-";

    private static async Task<HashShape> AskAsync(Connection connection, string endpoint, HashKVRequest request, CancellationToken cancellationToken)
    {
        try
        {
            HashKVResponse response = await connection.AskAsync(
                endpoint,
                (member, options) => new Maintenance.MaintenanceClient(member).HashKVAsync(request, options),
                connection.Settings.Timeout,
                cancellationToken).ConfigureAwait(false);
            long hashed = response.HashRevision > 0 ? response.HashRevision : request.Revision > 0 ? request.Revision : response.Header.Revision;
            return new HashShape(endpoint, response.Hash, hashed, response.CompactRevision, null);
        }
        catch (RpcException exception)
        {
            return new HashShape(endpoint, null, null, null, CallFailure.Describe(exception));
        }
    }
}

/// <summary>A hash of what an endpoint has, as JSON.</summary>
internal sealed record HashShape(string Endpoint, long? Hash, long? Revision, long? CompactRevision, string? Error);

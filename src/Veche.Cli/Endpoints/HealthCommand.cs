using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using Google.Protobuf;
using Grpc.Core;
using Veche.Api;
using Veche.Cli.Client;
using Veche.Cli.Status;
using Veche.Remote;
using Veche.Server.Standby;

namespace Veche.Cli.Endpoints;

/// <summary><c>veche endpoint health</c>.</summary>
internal static class HealthCommand
{
    public static Command Create()
    {
        Option<bool> cluster = EndpointList.Cluster();
        return new Command("health", "Check that each endpoint can read through a quorum and has no alarm; a standby must follow. Exits with status 1 if not.")
        {
            cluster,
        }
            .Does(async (context, cancellationToken) =>
            {
                // The members may have a weaker default read concern.
                context.Connection.Say(MetadataNames.ReadConcern, "linearizable");
                context.Connection.LogsInLocally = true;
                IReadOnlyList<string> endpoints = await EndpointList.OfAsync(context, cluster, cancellationToken).ConfigureAwait(false);
                HealthShape[] found = await Task.WhenAll(
                    endpoints.Select(endpoint => AskAsync(context.Connection, endpoint, cancellationToken))).ConfigureAwait(false);
                switch (context.Output.Format)
                {
                    case OutputFormat.Json:
                        context.Output.WriteJson(found, OutputJson.Lines.HealthShapeArray);
                        break;
                    case OutputFormat.Table:
                        context.Output.WriteTable(
                            ["endpoint", "healthy", "took", "error"],
                            found.Select(static one => (string[])[one.Endpoint, one.Health ? "yes" : "no", Took(one), one.Error ?? string.Empty]));
                        break;
                    default:
                        foreach (HealthShape one in found)
                        {
                            context.Output.WriteLine(one.Health
                                ? $"{one.Endpoint} is healthy: {Proof(one)}: took = {Took(one)}"
                                : $"{one.Endpoint} is unhealthy: {one.Error}");
                        }

                        break;
                }

                return found.All(static one => one.Health) ? ExitCode.Done : ExitCode.Refused;
            });
    }

    private static string Proof(HealthShape one) => one.Standby is true ? "it is a standby, and follows" : "successfully committed proposal";

    private static string Took(HealthShape one) => string.Create(CultureInfo.InvariantCulture, $"{one.TookMs}ms");

    private static async Task<HealthShape> AskAsync(Connection connection, string endpoint, CancellationToken cancellationToken)
    {
        long started = Stopwatch.GetTimestamp();
        (string? error, bool isStandby) = await ReadAsync(connection, endpoint, cancellationToken).ConfigureAwait(false);
        error ??= await AlarmsAsync(connection, endpoint, cancellationToken).ConfigureAwait(false);
        return new HealthShape(endpoint, error is null, Math.Round(Stopwatch.GetElapsedTime(started).TotalMilliseconds, 3), error, isStandby ? true : null);
    }

    private static async Task<(string? Error, bool IsStandby)> ReadAsync(Connection connection, string endpoint, CancellationToken cancellationToken)
    {
        try
        {
            // A linearizable read needs a leader that a quorum confirms. Whether the key is there does not matter.
            var request = new RangeRequest { Key = ByteString.CopyFromUtf8("health") };
            await connection.AskAsync(
                endpoint,
                (member, options) => new KV.KVClient(member).RangeAsync(request, options),
                connection.Settings.Timeout,
                cancellationToken).ConfigureAwait(false);
        }
        catch (RpcException exception) when (exception.StatusCode == StatusCode.PermissionDenied)
        {
            // Permissions are checked after the leader has confirmed the read.
        }
        catch (RpcException exception) when (CallFailure.IsNotPrimary(exception))
        {
            return (await WhyNotFollowingAsync(connection, endpoint, cancellationToken).ConfigureAwait(false), true);
        }
        catch (RpcException exception)
        {
            return CallFailure.IsAboutUser(exception)
                ? throw Advice.Of(exception, Need.Root, endpoint, connection.Settings.User)
                : (CallFailure.Describe(exception, connection.Settings), false);
        }

        return (null, false);
    }

    /// <summary>A standby serves no linearizable read of keys. Its quorum confirms its status instead.</summary>
    private static async Task<string?> WhyNotFollowingAsync(Connection connection, string endpoint, CancellationToken cancellationToken)
    {
        try
        {
            return (await connection.AskAsync(
                endpoint,
                static (member, options) => new Api.Replication.Standby.StandbyClient(member).StatusAsync(new() { Linearizable = true }, options),
                connection.Settings.Timeout,
                cancellationToken).ConfigureAwait(false)).WhyNotFollowing();
        }
        catch (RpcException exception)
        {
            return $"is not the primary, and does not report whether it follows: {CallFailure.Describe(exception)}";
        }
    }

    private static async Task<string?> AlarmsAsync(Connection connection, string endpoint, CancellationToken cancellationToken)
    {
        try
        {
            StatusResponse status = await connection.AskAsync(
                endpoint,
                static (member, options) => new Maintenance.MaintenanceClient(member).StatusAsync(new StatusRequest(), options),
                connection.Settings.Timeout,
                cancellationToken).ConfigureAwait(false);
            string[] alarms = [.. ReportedAlarm.In(status).Select(static alarm => alarm.Kind).Distinct()];
            return alarms.Length > 0 ? $"alarms are active: {string.Join(", ", alarms)}" : status.Errors.FirstOrDefault();
        }
        catch (RpcException exception)
        {
            return $"does not report its alarms: {CallFailure.Describe(exception)}";
        }
    }
}

/// <summary>How an endpoint is, as JSON.</summary>
internal sealed record HealthShape(string Endpoint, bool Health, double TookMs, string? Error, bool? Standby);

using System.Text.Json;
using Veche.Cli.Client;
using Veche.Remote;

namespace Veche.Cli.Embedded;

/// <summary><c>veche status URL</c>: an embedded cluster as one of its members sees it.</summary>
internal static class EmbeddedStatus
{
    /// <summary>Longer than a member waits for a quorum by default.</summary>
    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(10);

    public static async Task<int> ShowAsync(ClientContext context, string url, CancellationToken cancellationToken)
    {
        if (context.Parsed.GetValue(ConnectionOptions.Endpoints) is not null || context.Parsed.GetValue(ConnectionOptions.User) is not null)
        {
            throw new CommandFailedException(
                ExitCode.Usage, "a URL names an embedded member, and --endpoints and --user are for servers: give one or the other");
        }

        TimeSpan timeout = context.Parsed.GetResult(ConnectionOptions.Timeout) is { Implicit: false } ? context.Connection.Settings.Timeout : DefaultTimeout;
        using ReplicaRouteClient member = RouteOptions.Connect(context.Parsed, url);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(timeout);
        try
        {
            JsonElement status = await member.GetAsync("status?confirm", limit.Token).ConfigureAwait(false);
            return Show(context.Output, status, await member.GetAsync("members", limit.Token).ConfigureAwait(false));
        }
        catch (CommandFailedException) when (limit.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            throw new CommandFailedException(ExitCode.Unreachable, $"the member has not answered within {timeout.TotalSeconds} s");
        }
        catch (Exception exception) when (exception is KeyNotFoundException or InvalidOperationException)
        {
            throw new CommandFailedException(ExitCode.Usage, "that URL answers, but not as the routes of MapReplica do. Check its prefix");
        }
    }

    private static int Show(Output output, JsonElement status, JsonElement members)
    {
        string? self = status.GetProperty("id").GetString();
        string? writer = Part(status, "database")?.GetProperty("writer").GetString();
        string? problem = status.GetProperty("problem").GetString() ?? Part(status, "quorum")?.GetBoolean() switch
        {
            true => null,
            false => "No quorum has confirmed that it is up to date.",
            null => "It is unknown whether it has a quorum: its version of Veche cannot be asked.",
        };
        string[][] rows = [.. members.EnumerateArray().Select(member => new[]
        {
            $"{member.GetProperty("id")}",
            $"{member.GetProperty("address")}",
            member.GetProperty("leader").GetBoolean() ? "leader" : member.GetProperty("voter").GetBoolean() ? "follower" : "learner",
            member.GetProperty("id").GetString() == self ? "asked" : member.GetProperty("connected").GetBoolean() ? "connected" : "not connected",
        })];
        if (output.Format == OutputFormat.Json)
        {
            output.WriteLine($"{{\"status\":{status.GetRawText()},\"members\":{members.GetRawText()}}}");
            return problem is null ? ExitCode.Done : ExitCode.Refused;
        }

        if (output.Format == OutputFormat.Table)
        {
            output.WriteTable(["member", "address", "role", "link"], rows);
        }

        string?[] lines =
        [
            .. output.Format == OutputFormat.Plain ? rows.Select(static row => string.Join(", ", row)) : [],
            Part(status, "database") is { } database
                ? $"database: {database.GetProperty("bytes")} bytes; {(writer is null ? "no member" : $"member {writer}")} has the write turn"
                : null,
            Part(status, "archive") is { } archive
                ? $"archive: through entry {archive.GetProperty("through")} of {status.GetProperty("applied")}, {archive.GetProperty("lagSeconds").GetDouble():0} s behind"
                : "archive: none",
            Part(status, "autopilot") is { } autopilot ? $"autopilot: {autopilot}" : null,
            problem is null
                ? $"member {self} is healthy, and a quorum has confirmed it. The others were not asked"
                : $"member {self} is not healthy. {problem}",
        ];
        lines.OfType<string>().Select(SafeText.Escape).ToList().ForEach(output.WriteLine);
        return problem is null ? ExitCode.Done : ExitCode.Refused;
    }

    private static JsonElement? Part(JsonElement status, string name) =>
        status.TryGetProperty(name, out JsonElement part) && part.ValueKind != JsonValueKind.Null ? part : null;
}

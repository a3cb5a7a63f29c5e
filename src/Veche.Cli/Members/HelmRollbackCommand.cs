using System.CommandLine;
using Grpc.Core;
using Veche.Api.Members;
using Veche.Cli.Client;
using Veche.Remote;

namespace Veche.Cli.Members;

/// <summary>
/// The Helm chart's pre-rollback hook. Helm renders nothing for a rollback, so the chart's guards cannot run. This waits until the pods that the rollback
/// deletes are not needed for a majority.
/// </summary>
internal static class HelmRollbackCommand
{
    /// <summary>In a row. During an election no pod is ready, which looks like a cluster without a majority to lose.</summary>
    private const int Passes = 5;

    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan BetweenQuestions = TimeSpan.FromSeconds(1);

    private static readonly Option<string> Live = new("--live") { Description = "Where the installed ConfigMap NAME-members is mounted.", Required = true };
    private static readonly Option<int> Replicas = new("--replicas") { Description = "The replicas after the rollback.", Required = true };
    private static readonly Option<string?> Template = new("--pod-template") { Description = "The checksum of the pod template that it rolls out." };

    public static Command Create()
    {
        Command command = new("helm-rollback", "Wait until a rollback of the Helm chart keeps the majority.") { Live, Replicas, Template };
        command.Hidden = true;
        return command.Does(RunAsync);
    }

    /// <summary>A rolling update deletes the last pod whatever state the others are in. One or two pods that are all ready can never spare it.</summary>
    public static bool RestartCostsMajority(bool[] ready)
    {
        int count = ready.Count(static isReady => isReady);
        return ready is [.., true] && count < ready.Length && count - 1 <= ready.Length / 2;
    }

    private static async Task RunAsync(ClientContext context, CancellationToken cancellationToken)
    {
        string directory = context.Parsed.GetRequiredValue(Live);
        string Installed(string key) => File.Exists(Path.Combine(directory, key)) ? File.ReadAllText(Path.Combine(directory, key)) : string.Empty;
        string[] hosts = [.. Installed("initial-cluster").Split(',', StringSplitOptions.RemoveEmptyEntries).Select(HostOf)];
        int replicas = Math.Clamp(context.Parsed.GetValue(Replicas), 0, hosts.Length);
        bool restarts = context.Parsed.GetValue(Template) is { } template && template != Installed("pod-template");
        long started = TimeProvider.System.GetTimestamp();
        string? shown = null;
        for (int passes = 0; passes < Passes;)
        {
            string? reason = await WhyNotAsync(context.Connection.Settings, hosts, replicas, restarts, cancellationToken).ConfigureAwait(false);
            passes = reason is null ? passes + 1 : 0;
            if (reason is not null && TimeProvider.System.GetElapsedTime(started) >= context.Connection.Settings.Timeout)
            {
                throw new CommandFailedException(ExitCode.Unreachable, $"the time is up: {reason}");
            }

            if (reason is not null && reason != shown)
            {
                shown = reason;
                await context.Error.WriteLineAsync($"the rollback waits: {reason}. To accept an outage, use --no-hooks").ConfigureAwait(false);
            }

            await Task.Delay(BetweenQuestions, cancellationToken).ConfigureAwait(false);
        }
    }

    private static string HostOf(string member) => Uri.TryCreate(member.Split('=')[^1], UriKind.Absolute, out Uri? url)
        ? url.Host
        : throw new CommandFailedException(ExitCode.Usage, $"initial-cluster has '{member}', which is not NAME=URL");

    private static async Task<string?> WhyNotAsync(ConnectionSettings settings, string[] hosts, int replicas, bool restarts, CancellationToken cancellationToken)
    {
        bool shrinks = replicas < hosts.Length;
        if (!shrinks && !restarts)
        {
            return null;
        }

        bool[] ready = await Task.WhenAll(hosts.Select(host => IsReadyAsync(host, cancellationToken))).ConfigureAwait(false);
        if (Array.IndexOf(ready, true, replicas) is >= 0 and int leaving)
        {
            return $"it would delete {hosts[leaving]}, which is still a member";
        }

        if (restarts && RestartCostsMajority(ready[..replicas]))
        {
            return $"it would restart {hosts[replicas - 1]} while {hosts[Array.IndexOf(ready, false)]} is not ready, which costs the majority";
        }

        return shrinks ? await WhyNotShrunkAsync(settings, replicas, cancellationToken).ConfigureAwait(false) : null;
    }

    private static async Task<string?> WhyNotShrunkAsync(ConnectionSettings settings, int replicas, CancellationToken cancellationToken)
    {
        using var connection = new Connection(settings);
        try
        {
            SizeReply size = await connection.AskAsync(
                connection.Endpoint,
                static (member, options) => new Api.Members.Members.MembersClient(member).SizeAsync(new SizeRequest(), options),
                AnswerTimeout,
                cancellationToken).ConfigureAwait(false);

            // A removal that is not committed yet may still need the pod, and a larger wanted size would add it again.
            bool hasSettled = size.Wanted == 0 || (size.Wanted == replicas && size.Activity is "idle" or "paused");
            return size.Voters <= replicas && hasSettled ? null : $"the cluster has {size.Voters} voters for {replicas} pods, and autopilot is {size.Activity}";
        }
        catch (RpcException exception) when (!cancellationToken.IsCancellationRequested)
        {
            return $"{connection.Endpoint}: {CallFailure.Describe(exception, settings)}";
        }
    }

    private static async Task<bool> IsReadyAsync(string host, CancellationToken cancellationToken)
    {
        using var handler = new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false };
        using var http = new HttpClient(handler) { Timeout = AnswerTimeout };
        try
        {
            using HttpResponseMessage answer = await http.GetAsync(new Uri($"http://{host}:2381/readyz"), HttpCompletionOption.ResponseHeadersRead, cancellationToken)
                .ConfigureAwait(false);
            return answer.IsSuccessStatusCode;
        }
        catch (Exception exception) when (exception is HttpRequestException or TaskCanceledException && !cancellationToken.IsCancellationRequested)
        {
            return false;
        }
    }
}

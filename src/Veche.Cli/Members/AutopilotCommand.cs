using System.CommandLine;
using System.Diagnostics;
using System.Text.Json;
using Grpc.Core;
using Veche.Api.Members;
using Veche.Cli.Client;
using Veche.Remote;

namespace Veche.Cli.Members;

/// <summary><c>veche autopilot</c>.</summary>
internal static class AutopilotCommand
{
    private static readonly TimeSpan BetweenQuestions = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(5);

    public static Command Create() => new("autopilot", "Show, pause or resume the automatic replacement, addition and removal of members.")
    {
        new Command("status", "Show what autopilot is doing, or what it waits for.").Does(async (context, cancellationToken) =>
        {
            context.Connection.LogsInLocally = true;
            DescribeReply reply = await context.Connection.ReadAsync(
                static (member, options) => new Api.Members.Members.MembersClient(member).DescribeAsync(new DescribeRequest(), options),
                Need.Root,
                cancellationToken).ConfigureAwait(false);
            Show(context.Output, reply.Autopilot ?? new AutopilotView { Activity = "off", Detail = "--veche-autopilot-size turns it on" });
        }),
        Switch("pause", "Stop membership changes until resumed, also across restarts.", new() { Activity = "paused", Detail = "no member is changed" }),
        Switch("resume", "Resume a paused autopilot.", new() { Activity = "resumed", Detail = "`veche autopilot status` shows what it does" }),
        CreateWait(),
        LeaveCommand.Create(),
    };

    public static string LineOf(AutopilotView view) => $"autopilot is {view.Activity}: {view.Detail}";

    private static Command CreateWait()
    {
        var size = new Option<int?>("--size") { Description = "Also wait until this is the target size, as after a change of autopilot's file." };
        return new Command("wait", "Wait up to --timeout until the cluster has its target size and all voters have caught up. Needs no login.") { size }
            .Does((context, cancellationToken) => WaitAsync(context, context.Parsed.GetValue(size), cancellationToken));
    }

    private static async Task WaitAsync(ClientContext context, int? size, CancellationToken cancellationToken)
    {
        long started = Stopwatch.GetTimestamp();
        HashSet<string> shown = [];
        ConnectionSettings settings = context.Connection.Settings with { Timeout = AnswerTimeout, User = null };
        for (int next = 0; ; next = (next + 1) % settings.Endpoints.Count)
        {
            // A connection that is kept would stay with one member behind a load balancer, even one that was removed or hangs.
            using var connection = new Connection(settings with { Endpoints = [settings.Endpoints[next]] });
            (bool isDone, string state) = await AskSizeAsync(connection, size, cancellationToken).ConfigureAwait(false);
            if (isDone)
            {
                Show(context.Output, new AutopilotView { Activity = "idle", Detail = state });
                return;
            }

            if (Stopwatch.GetElapsedTime(started) >= context.Connection.Settings.Timeout)
            {
                throw new CommandFailedException(ExitCode.Unreachable, $"the time is up: {state}. The members' logs say what autopilot waits for");
            }

            if (shown.Add(state))
            {
                await context.Error.WriteLineAsync(state).ConfigureAwait(false);
            }

            await Task.Delay(BetweenQuestions, cancellationToken).ConfigureAwait(false);
        }
    }

    private static async Task<(bool IsDone, string State)> AskSizeAsync(Connection connection, int? size, CancellationToken cancellationToken)
    {
        string endpoint = connection.Endpoint;
        try
        {
            SizeReply reply = await connection.AskAsync(
                endpoint,
                static (member, options) => new Api.Members.Members.MembersClient(member).SizeAsync(new SizeRequest(), options),
                AnswerTimeout,
                cancellationToken).ConfigureAwait(false);
            string voters = $"the cluster has {reply.Voters} of {reply.Wanted} voters";
            return reply.Wanted == 0 ? (false, $"autopilot is off at {endpoint}")
                : reply.Wanted != (size ?? reply.Wanted) ? (false, $"the wanted size is {reply.Wanted} at {endpoint}, not {size}")
                : reply.Activity == "idle" && reply.Voters == reply.Wanted ? (true, voters)
                : (false, $"{voters}, and autopilot is {reply.Activity}");
        }
        catch (RpcException exception) when (!cancellationToken.IsCancellationRequested)
        {
            return (false, $"{endpoint}: {CallFailure.Describe(exception, connection.Settings)}");
        }
    }

    private static Command Switch(string name, string help, AutopilotView after) => new Command(name, help).Does(async (context, cancellationToken) =>
    {
        await TuneCommands.TuneAsync(context, new TuneRequest { PauseAutopilot = name == "pause" }, cancellationToken).ConfigureAwait(false);
        Show(context.Output, after);
    });

    private static void Show(Output output, AutopilotView view) => output.WriteLine(output.Format == OutputFormat.Json
        ? $"{{\"activity\":\"{JsonEncodedText.Encode(view.Activity)}\",\"detail\":\"{JsonEncodedText.Encode(view.Detail)}\"}}"
        : LineOf(view));
}

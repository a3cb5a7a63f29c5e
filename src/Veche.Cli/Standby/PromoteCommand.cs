using System.CommandLine;
using Grpc.Core;
using Veche.Api.Replication;
using Veche.Cli.Client;
using Veche.Cli.Input;
using Veche.Remote;
using Veche.Server.Standby;

namespace Veche.Cli.Standby;

/// <summary><c>veche standby promote</c>. The standby's leader carries a promotion out; this command starts it and reports the outcome.</summary>
internal static class PromoteCommand
{
    /// <summary>How long the process may go on after Ctrl-C, to find out which side is writable.</summary>
    public static readonly TimeSpan TimeToReport = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan AfterInterruption = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan AfterFailure = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    private static readonly Option<bool> DryRun = new("--dry-run") { Description = "Run the checks, say what would happen, and change nothing." };
    private static readonly Option<string?> Pause =
        new("--timeout") { Description = "Abort when the source's writes have been paused for this long. Default 4s." };
    private static readonly Option<bool> Force = new("--force") { Description = "The source is gone: take over without it. Its latest writes may be lost." };
    private static readonly Option<bool> Yes = new("--yes", "-y") { Description = "With --force: do not ask for confirmation." };
    private static readonly Option<long> Bump =
        new Option<long>("--bump-revision") { Description = "With --force: how many revisions to skip. More than the source can have written." }.From(1);

    private static readonly Option<bool> AllowDirectClients = new("--allow-direct-clients")
    {
        Description = "From etcd: continue although clients bypass the gateways.",
    };

    public static Command Create()
    {
        Command command = new Command("promote", "Make this standby the primary: fence the source, fetch its last changes, compare, and take over.")
        {
            DryRun, Force, Yes, Bump, AllowDirectClients,
        }.Does(RunAsync);
        command.Options.Remove(ConnectionOptions.Timeout);
        command.Options.Add(Pause);
        command.Options.Add(ConnectionOptions.CommandTimeout);
        return command;
    }

    public static bool Is(Command command) => command.Options.Contains(Pause);

    private static async Task<int> RunAsync(ClientContext context, CancellationToken cancellationToken)
    {
        PromoteRequest request = RequestOf(context.Parsed);
        var calls = new StandbyCalls(context.Connection);
        StandbyStatus before;
        try
        {
            before = await calls.FindAsync(linearizable: true, cancellationToken).ConfigureAwait(false);

            // The login comes first, so that every later failure is one of the promotion itself.
            await calls.ReadAsync(static (member, options) => member.StatusAsync(new(), options), cancellationToken).ConfigureAwait(false);
            if (request is { Force: true, DryRun: false } && !before.IsPrimary())
            {
                await ConfirmAsync(context, calls, request, cancellationToken).ConfigureAwait(false);
            }
        }
        catch (CommandFailedException exception) when (exception.Code == ExitCode.Unreachable)
        {
            throw new CommandFailedException(exception.Code, $"this run has changed nothing, and cannot tell which side is writable: {exception.Message}");
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            throw new CommandFailedException(ExitCode.Refused, "interrupted before the request: both sides keep their roles, and this can be run again");
        }

        if (!request.Force && before.State.Source is { } source)
        {
            await context.Error.WriteLineAsync($"comparing with {source.Describe()}{(request.DryRun ? null : ", then taking over")}").ConfigureAwait(false);
        }

        PromotionShape report = await PromoteAsync(calls, request, before, cancellationToken).ConfigureAwait(false);
        if (context.Output.Format == OutputFormat.Json)
        {
            context.Output.WriteJson(report, OutputJson.Lines.PromotionShape);
        }
        else
        {
            context.Output.WriteLine(string.Join('\n', report.Warnings.Select(static warning => $"warning: {warning}").Append(report.Message)));
        }

        return report.Status?.Comparison is { Equal: false } ? ExitCode.Refused : PromotionReport.ExitCodeOf(report);
    }

    private static PromoteRequest RequestOf(ParseResult parsed)
    {
        var request = new PromoteRequest
        {
            Force = parsed.GetValue(Force),
            DryRun = parsed.GetValue(DryRun),
            Bump = parsed.GetValue(Bump),
            AllowsDirectClients = parsed.GetValue(AllowDirectClients),
        };
        if (parsed.GetValue(Pause) is { } pause)
        {
            request.TimeoutMs = (long)Math.Ceiling(Timeouts.Parse(pause, Pause.Name).TotalMilliseconds);
        }

        return request switch
        {
            { Force: false, Bump: > 0 } => throw new CommandFailedException(ExitCode.Usage, "--bump-revision needs --force: a planned promotion skips none"),
            { Force: true, TimeoutMs: > 0 } =>
                throw new CommandFailedException(ExitCode.Usage, "--timeout limits the pause of a planned promotion; with --force, use --command-timeout"),
            _ => request,
        };
    }

    private static async Task ConfirmAsync(ClientContext context, StandbyCalls calls, PromoteRequest request, CancellationToken cancellationToken)
    {
        var dryRun = new PromoteRequest(request) { DryRun = true };
        PromoteReply reply = await calls.ReadAsync((member, options) => member.PromoteAsync(dryRun, options), cancellationToken).ConfigureAwait(false);
        await context.Error.WriteLineAsync(
            string.Join('\n', reply.Warnings.Select(static warning => $"warning: {warning}").Prepend(PromotionReport.Loss(reply))))
            .ConfigureAwait(false);
        if (context.Parsed.GetValue(Yes))
        {
            return;
        }

        if (!await Confirmation.AskAsync(context.Error, "Promote this cluster and accept the loss?", "Add --yes to accept the loss.", cancellationToken)
            .ConfigureAwait(false))
        {
            throw new CommandFailedException(ExitCode.Refused, "not confirmed: nothing was changed, and this cluster is not writable");
        }
    }

    private static async Task<PromotionShape> PromoteAsync(
        StandbyCalls calls, PromoteRequest request, StandbyStatus before, CancellationToken cancellationToken)
    {
        StandbyCalls.Call<PromoteReply> promote = (member, options) => member.PromoteAsync(request, options);
        if (request.DryRun)
        {
            return PromotionReport.Of(await calls.ReadAsync(promote, cancellationToken).ConfigureAwait(false), request.Force, before);
        }

        try
        {
            TimeSpan timeout = StandbyCalls.LongTimeout + TimeSpan.FromMilliseconds(request.TimeoutMs);
            return PromotionReport.Of(await calls.SendAsync(promote, timeout, cancellationToken).ConfigureAwait(false), request.Force, before);
        }
        catch (RpcException exception) when (CallFailure.IsAboutUser(exception))
        {
            throw calls.Explain(exception);
        }
        catch (RpcException exception)
        {
            bool isRefusal = CallFailure.WasNotBegun(exception) || !CallFailure.HasNoAnswer(exception);
            string why = isRefusal ? Advice.WithoutName(CallFailure.Describe(exception))
                : $"{calls.Endpoint} did not answer ({StandbyCalls.Describe(exception, cancellationToken)})";
            (StandbyStatus? after, PromoteReply? source) = await FindOutcomeAsync(calls, cancellationToken).ConfigureAwait(false);
            return PromotionReport.AfterFailure(why, isRefusal, before, after, source);
        }
    }

    /// <summary>Waits for a while until no attempt is under way, and then has the standby ask its source. Goes on briefly after an interruption.</summary>
    private static async Task<(StandbyStatus? After, PromoteReply? Source)> FindOutcomeAsync(StandbyCalls calls, CancellationToken interruption)
    {
        using var limit = new CancellationTokenSource(AfterFailure);
        using CancellationTokenRegistration shortened = interruption.Register(() => limit.CancelAfter(AfterInterruption));
        using var timer = new PeriodicTimer(PollInterval);
        StandbyStatus? after = null;
        try
        {
            while ((after = await TryPollAsync(calls, limit.Token).ConfigureAwait(false) ?? after) is null or { State.Takeover: not null })
            {
                await timer.WaitForNextTickAsync(limit.Token).ConfigureAwait(false);
            }

            // The dry run of a forced promotion asks the source without hashing it.
            var question = new PromoteRequest { Force = true, DryRun = true };
            return after.IsPrimary() ? (after, null)
                : (after, await calls.SendAsync((member, options) => member.PromoteAsync(question, options), AfterFailure, limit.Token).ConfigureAwait(false));
        }
        catch (Exception exception) when (exception is OperationCanceledException or RpcException or CommandFailedException)
        {
            return (after, null);
        }
    }

    private static async Task<StandbyStatus?> TryPollAsync(StandbyCalls calls, CancellationToken cancellationToken)
    {
        try
        {
            return await calls.PollAsync(linearizable: true, cancellationToken).ConfigureAwait(false);
        }
        catch (CommandFailedException)
        {
            return null;
        }
    }
}

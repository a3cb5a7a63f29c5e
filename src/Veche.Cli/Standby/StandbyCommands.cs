using System.CommandLine;
using System.Globalization;
using Veche.Api.Replication;
using Veche.Cli.Client;
using Veche.Remote;
using Veche.Server.Standby;

namespace Veche.Cli.Standby;

/// <summary><c>veche standby</c>, with <c>status</c>, <c>fence</c> and <c>forget</c>.</summary>
internal static class StandbyCommands
{
    private static readonly TimeSpan WatchInterval = TimeSpan.FromSeconds(1);

    public static Command Create() => new("standby", "Follow another cluster at the same revisions, and take over from it: from etcd, or in another region.")
    {
        FollowCommand.Create(), CreateStatus(), PromoteCommand.Create(), CreateFence(), CreateForget(),
    };

    /// <exception cref="CommandFailedException">The text is no cluster id.</exception>
    public static ulong ParseClusterId(string text, string option) =>
        ulong.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong id) && id != 0 ? id : throw new CommandFailedException(
            ExitCode.Usage, $"{option} '{text}' is not a cluster id: up to 16 hexadecimal digits, as `veche standby status` shows them");

    private static Command CreateStatus()
    {
        var verify = new Option<bool>("--verify") { Description = "Compare keys, leases, users and roles with the source's. Both read their whole history." };
        var watch = new Option<bool>("--watch") { Description = "Print a line every second, until interrupted." };
        const string Description = "Show the cluster's role, the progress of its copy and its lag. Exits with status 1 when either site needs an operator.";
        return new Command("status", Description) { verify, watch }.Does(async (context, cancellationToken) =>
        {
            if (context.Parsed.GetValue(verify) && context.Parsed.GetValue(watch))
            {
                throw new CommandFailedException(ExitCode.Usage, "--verify reads both stores in full, too much for every second: leave out --watch");
            }

            var calls = new StandbyCalls(context.Connection);
            StandbyStatus status = await calls.FindAsync(linearizable: false, cancellationToken).ConfigureAwait(false);
            return context.Parsed.GetValue(watch) ? await WatchAsync(context, calls, cancellationToken).ConfigureAwait(false)
                : context.Parsed.GetValue(verify) ? await VerifyAsync(context, calls, status, cancellationToken).ConfigureAwait(false)
                : Show(context, status, comparison: null);
        });
    }

    private static int Show(ClientContext context, StandbyStatus status, Comparison? comparison)
    {
        StandbyLines.Show(context.Output, status, comparison);
        return status.WhyUnhealthy() is null && status is { WriteProblem.Length: 0, GatewayProblems.Count: 0 } && comparison?.IsEqual() != false
            ? ExitCode.Done : ExitCode.Refused;
    }

    private static async Task<int> VerifyAsync(ClientContext context, StandbyCalls calls, StandbyStatus status, CancellationToken cancellationToken)
    {
        try
        {
            Comparison comparison = await calls.ReadAsync(
                static (member, options) => member.VerifyAsync(new VerifyRequest(), options), cancellationToken).ConfigureAwait(false);
            return Show(context, await calls.PollAsync(linearizable: false, cancellationToken).ConfigureAwait(false), comparison);
        }
        catch (CommandFailedException exception)
        {
            StandbyLines.Show(context.Output, status);
            throw new CommandFailedException(exception.Code, $"not verified: {Advice.WithoutName(exception.Message)}");
        }
    }

    private static async Task<int> WatchAsync(ClientContext context, StandbyCalls calls, CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(WatchInterval);
        try
        {
            do
            {
                await WatchOnceAsync(context, calls, cancellationToken).ConfigureAwait(false);
            }
            while (await timer.WaitForNextTickAsync(cancellationToken).ConfigureAwait(false));
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // An interruption is how a watch ends.
        }

        return ExitCode.Done;
    }

    private static async Task WatchOnceAsync(ClientContext context, StandbyCalls calls, CancellationToken cancellationToken)
    {
        try
        {
            StandbyStatus status = await calls.PollAsync(linearizable: false, cancellationToken).ConfigureAwait(false);
            if (context.Output.Format == OutputFormat.Json)
            {
                StandbyLines.Show(context.Output, status);
            }
            else
            {
                context.Output.WriteLine(StandbyLines.Summary(status));
            }
        }
        catch (CommandFailedException exception) when (exception.Code == ExitCode.Unreachable)
        {
            await context.Error.WriteLineAsync($"unknown: {exception.Message}").ConfigureAwait(false);
        }
    }

    private static Command CreateFence()
    {
        var lift = new Option<bool>("--lift") { Description = "Allow writes again." };
        return new Command("fence", "Stop all writes of a primary, as before a last snapshot of it.") { lift }.Does(async (context, cancellationToken) =>
        {
            var calls = new StandbyCalls(context.Connection);
            await calls.FindAsync(linearizable: true, cancellationToken).ConfigureAwait(false);
            var request = new FenceRequest { Lift = context.Parsed.GetValue(lift) };
            StandbyStatus status = await calls.ChangeAsync((member, options) => member.FenceAsync(request, options), cancellationToken).ConfigureAwait(false);
            string revision = Texts.Number(status.Revision);
            Tell(context, status, status.WriteProblem.Length > 0
                ? $"Cluster {Texts.Id(status.ClusterId)} is not fenced, but a write failed: {status.WriteProblem}"
                : status.IsPrimary()
                ? $"Cluster {Texts.Id(status.ClusterId)} accepts writes, from revision {revision} on"
                : $"Cluster {Texts.Id(status.ClusterId)} is fenced at revision {revision}; `veche standby fence --lift` allows writes again");
        });
    }

    private static Command CreateForget()
    {
        var standby = new Option<string?>("--standby") { Description = "Cluster id of a standby, as `veche standby status` shows it at its primary." };
        var gateway = new Option<string?>("--gateway") { Description = "Name of a gateway, as `veche standby status` shows it." };
        return new Command("forget", "Forget a standby or a gateway that is permanently gone.") { standby, gateway }.Does(async (context, cancellationToken) =>
        {
            ForgetRequest request = (context.Parsed.GetValue(standby), context.Parsed.GetValue(gateway)) switch
            {
                ({ } id, null) => new() { StandbyClusterId = ParseClusterId(id, standby.Name) },
                (null, { } name) => new() { GatewayName = name },
                _ => throw new CommandFailedException(ExitCode.Usage, "name one to forget: --standby CLUSTER_ID or --gateway NAME"),
            };
            var calls = new StandbyCalls(context.Connection);
            StandbyState state = (await calls.FindAsync(linearizable: true, cancellationToken).ConfigureAwait(false)).State;
            string whom = request.HasGatewayName ? $"gateway {request.GatewayName}" : $"standby {Texts.Id(request.StandbyClusterId)}";
            string[] known = [
                .. state.Standbys.Select(static one => $"standby {Texts.Id(one.ClusterId)}"), .. state.Gateways.Select(static one => $"gateway {one.Name}")];
            if (!known.Contains(whom))
            {
                throw new CommandFailedException(ExitCode.Refused, $"this cluster has no {whom}; it has {(known is [] ? "none" : string.Join(", ", known))}");
            }

            StandbyStatus status = await calls.ChangeAsync((member, options) => member.ForgetAsync(request, options), cancellationToken).ConfigureAwait(false);
            Tell(context, status, $"Cluster {Texts.Id(status.ClusterId)} has forgotten the {whom}");
        });
    }

    private static void Tell(ClientContext context, StandbyStatus status, string line)
    {
        if (context.Output.Format == OutputFormat.Json)
        {
            StandbyLines.Show(context.Output, status);
        }
        else
        {
            context.Output.WriteLine(line);
        }
    }
}

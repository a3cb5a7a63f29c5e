using System.CommandLine;
using System.Runtime.InteropServices;
using Veche.Cli.Client;
using Veche.Drills;
using Veche.Remote;
using static Veche.Drills.Refusals;

namespace Veche.Cli.Drills;

/// <summary><c>veche drill</c>: what a running cluster of Veche or etcd guarantees under faults.</summary>
internal static class DrillCommand
{
    public const string Name = "drill";

    public static Command Create()
    {
        var command = new Command(
            Name, "Disturb a running cluster of Veche or etcd under load, and check what clients saw. Exit status: 0 passed, 1 failed, 2 unknown, 3 not run.");
        var options = new DrillOptions(command);
        return command.Does((context, cancellationToken) => RunAsync(context, options, cancellationToken));
    }

    private static async Task<int> RunAsync(ClientContext context, DrillOptions options, CancellationToken cancellationToken)
    {
        var narrator = new Narrator(context.Error);
        try
        {
            return await RunAsync(context, options, narrator, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            await narrator.FlushAsync().ConfigureAwait(false);
        }
    }

    private static async Task<int> RunAsync(ClientContext context, DrillOptions options, Narrator narrator, CancellationToken cancellationToken)
    {
        DrillSettings settings = options.Read(context.Parsed);
        bool isDry = context.Parsed.GetValue(options.DryRun);
        (EndpointStatus[] members, Target[] targets, ClusterSummary summary) =
            await Target.FindAsync(context.Connection.Settings, cancellationToken).ConfigureAwait(false);
        using var connection = new Connection(context.Connection.Settings with
        {
            Endpoints = [.. members.OrderByDescending(static member => member.IsHealthy).Select(static member => member.Endpoint).Except(["-"])],
        });
        var recording = new Recording(targets) { ClusterId = members.Max(static member => member.Response?.Header.ClusterId) ?? 0 };
        Target[] answering = [.. targets.Take(members.Length).Where(target => target.ServesClients && members[target.Number].Response is not null)];
        var turn = new DrillLock(
            () => new RecordingClient("lock", answering, connection, settings with { RequestTimeout = connection.Settings.Timeout }, recording),
            settings,
            connection.Settings.User);
        string[] leftovers = answering.Length == 0 ? [] : await LookForOthersAsync(turn, summary.HasQuorum, narrator).ConfigureAwait(false);
        if (!summary.HasQuorum)
        {
            IEnumerable<string> problems = members.Where(static member => !member.IsHealthy).Select(static member => $"{member.Endpoint}: {member.Problem}");
            throw Refusal($"a drill needs a healthy quorum: see `veche status`. {string.Join("; ", problems)}");
        }

        bool isEtcd = members.All(static member => member.More is null);
        if (isEtcd && settings is not { WriteConcern: null or "majority", ReadConcern: null or "linearizable" or "stale" })
        {
            throw Refusal("this cluster is etcd, which has only the write concern majority, and the read concerns linearizable and stale (serializable)");
        }

        await CheckDevAsync(members, settings, options).ConfigureAwait(false);
        Dictionary<int, Quota> quotas = await ClusterLimits.QuotasAsync(members, connection, cancellationToken).ConfigureAwait(false);
        var space = new SpaceGuard(settings, quotas);
        settings = settings with { ElectionTimeout = await ClusterLimits.ToldElectionTimeoutAsync(members, connection).ConfigureAwait(false) };
        string[] steps = CheckPlans(members, targets, settings, space);
        if (settings.ElectionTimeout is null && !isDry)
        {
            settings = settings with { ElectionTimeout = await ClusterLimits.ElectionTimeoutByLeaseAsync(members, connection).ConfigureAwait(false) };
            CheckPlans(members, targets, settings, space);
        }

        if (string.Join(", ", answering.Where(target => !quotas.ContainsKey(target.Number)).Select(static target => target.Name)) is { Length: > 0 } untold)
        {
            narrator.Say($"warning: the quota of {untold} is not known, since /metrics cannot be read there. The drill cannot keep below it");
        }

        string directory = context.Parsed.GetValue(options.Out) ?? $"drill-{settings.Run}";
        var drill = new Drill(recording, connection, settings, space, narrator, directory);
        await drill.CheckAsync(members).ConfigureAwait(false);
        if (isDry)
        {
            context.Output.WriteLine(context.Output.Format == OutputFormat.Json
                ? System.Text.Json.JsonSerializer.Serialize(steps, OutputJson.Indented.StringArray)
                : string.Join(Environment.NewLine, steps));
            narrator.Say("dry run: nothing was changed. Reads work; writes and your commands were not tried"
                + (settings is { ElectionTimeout: null, Duration: null } ? ". Faults last longer if the election timeout is above a second" : null));
            return ExitCode.Done;
        }

        CheckDirectory(directory);
        using var interrupted = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        using PosixSignalRegistration? hangUp = StopOn(PosixSignal.SIGHUP, interrupted), quit = StopOn(PosixSignal.SIGQUIT, interrupted),
            suspend = OperatingSystem.IsWindows() ? null : StopOn(PosixSignal.SIGTSTP, interrupted);
        await drill.RunAsync(members, turn, interrupted.Token).ConfigureAwait(false);
        if (!turn.IsClusterWide)
        {
            recording.NotTested.Enqueue($"that no drill with another --prefix ran meanwhile: the user may not write {DrillSettings.DefaultParent}");
        }

        var result = new DrillResult(recording, settings)
        {
            Command = options.Show(context.Parsed),
            DrillVersion = VersionCommand.Version,
            System = isEtcd ? "etcd" : "Veche",
            Endpoints = context.Connection.Settings.Endpoints,
            Leftovers = leftovers,
        };
        return await ReportAsync(context, recording, result, directory, narrator).ConfigureAwait(false);
    }

    private static async Task<int> ReportAsync(ClientContext context, Recording recording, DrillResult result, string directory, Narrator narrator)
    {
        try
        {
            DrillReport.Write(directory, recording, result);
            narrator.Say($"history, result and timeline: {Path.Combine(directory, "report.html")} and beside it");
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            result.Unknowns.Add($"the report was not saved: {exception.Message}");
        }

        await narrator.FlushAsync().ConfigureAwait(false);
        var output = new Narrator(context.Parsed.InvocationConfiguration.Output);
        output.Say(context.Output.Format == OutputFormat.Json ? DrillReport.Json(result) : string.Join(Environment.NewLine, DrillReport.Lines(result)));
        await output.FlushAsync().ConfigureAwait(false);
        return result.Verdict switch { "passed" => JudgeExitCode.Holds, "failed" => JudgeExitCode.Violated, _ => JudgeExitCode.Unknown };
    }

    /// <summary>By default each of these signals would end or suspend the drill with its fault in place.</summary>
    private static PosixSignalRegistration StopOn(PosixSignal signal, CancellationTokenSource interrupted) => PosixSignalRegistration.Create(signal, received =>
    {
        received.Cancel = true;
        interrupted.Cancel();
    });

    /// <summary>Names what earlier drills have left, before anything that it may cause is refused.</summary>
    private static async Task<string[]> LookForOthersAsync(DrillLock turn, bool hasQuorum, Narrator narrator)
    {
        (string? holder, string[] leftovers) = await turn.LookAsync(hasQuorum).ConfigureAwait(false);
        Array.ForEach(leftovers, leftover => narrator.Say($"warning{(holder is null ? null : " (ignore it while that drill still runs)")}: {leftover}"));
        return holder is null || !hasQuorum ? leftovers : throw DrillLock.Busy(holder);
    }

    /// <summary>A plan that kills needs no commands when <c>veche dev</c> runs every member.</summary>
    private static async Task CheckDevAsync(EndpointStatus[] members, DrillSettings settings, DrillOptions options)
    {
        if (settings.Plans.FirstOrDefault(static plan => plan.Fault == Fault.Kill) is not { } plan || settings.Commands.ContainsKey(Fault.Kill))
        {
            return;
        }

        string?[] answers = await Task.WhenAll(members.Select(member => DevHook.AskAsync(member.Member!, DevHook.Check, settings.RecoveryTimeout)))
            .ConfigureAwait(false);
        if (answers.OfType<string>().FirstOrDefault() is { } problem)
        {
            throw problem == DevHook.NoHook ? options.LacksCommands(plan) : Refusal($"{plan.Name} {problem}");
        }
    }

    /// <summary>Refuses the plans before any fault is caused, or says what they will do.</summary>
    private static string[] CheckPlans(EndpointStatus[] members, Target[] targets, DrillSettings settings, SpaceGuard space)
    {
        string[] steps = [.. settings.Plans.SelectMany(plan => CheckPlan(plan, members, settings))];
        double seconds =
            settings.Plans.Sum(plan => plan.Steps(members, settings.Zone).Length * (settings.DurationOf(plan).TotalSeconds + SpaceGuard.SecondsAroundFault));
        return members.Zip(targets, (member, target) => member.Response is { } status ? space.Refusal(target, status, seconds) : null)
            .OfType<string>().FirstOrDefault() is { } lack
            ? throw Refusal(lack)
            : steps;
    }

    private static IEnumerable<string> CheckPlan(DrillPlan plan, EndpointStatus[] members, DrillSettings settings)
    {
        foreach (EndpointStatus[] victims in plan.Steps(members, settings.Zone))
        {
            bool isSpared = plan.RequireSpare(victims, members, settings.AllowsOutage);
            yield return $"{plan.Name}: {plan.Describe(victims)} for {settings.DurationOf(plan).TotalSeconds} s{(isSpared ? null : "; writes will stop")}";
            if (settings.Commands.TryGetValue(plan.Fault, out (string Cause, string Undo) commands))
            {
                yield return $"  with {string.Join("; with ", victims.Select(victim => FaultCommand.Show(plan.VariablesOf(victim, victims, members))))}";
                yield return $"  run  {commands.Cause}";
                yield return $"  undo {commands.Undo}";
            }
            else if (plan.Fault == Fault.Kill)
            {
                yield return "  through `veche dev`";
            }
        }
    }

    private static void CheckDirectory(string directory)
    {
        try
        {
            bool isNew = !Directory.Exists(directory);
            if (Directory.CreateDirectory(directory).EnumerateFileSystemInfos().Any())
            {
                throw Refusal($"--out {directory} is not empty: name a new directory");
            }

            File.Create(Path.Combine(directory, "result.json"), 1, FileOptions.DeleteOnClose).Dispose();
            if (isNew)
            {
                Directory.Delete(directory);
            }
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw Refusal($"the report cannot be written: {exception.Message} Name another directory with --out");
        }
    }
}

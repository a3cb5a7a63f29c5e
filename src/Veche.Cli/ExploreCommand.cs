using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using Veche.Cli.Input;
using Veche.Exploration;
using Veche.Remote;

namespace Veche.Cli;

/// <summary><c>veche explore</c>: every state that a few members can reach within bounds, with the protocol core that the server runs.</summary>
internal static class ExploreCommand
{
    private static readonly (string Name, MoveKind Kind)[] BoundNames =
    [
        ("--timeouts", MoveKind.TimeOut),
        ("--crashes", MoveKind.Crash),
        ("--proposals", MoveKind.Propose),
        ("--heartbeats", MoveKind.Heartbeat),
        ("--quorum-checks", MoveKind.CheckQuorum),
        ("--silences", MoveKind.Silence),
        ("--disconnects", MoveKind.Disconnect),
        ("--reads", MoveKind.Read),
        ("--changes", MoveKind.Change),
        ("--transfers", MoveKind.Transfer),
    ];

    public static Command Create()
    {
        var names = new Option<string[]>("--scenario")
        {
            HelpName = "scenario",
            Description = "Explore only these scenarios; --list shows them.",
            AllowMultipleArgumentsPerToken = true,
        };
        names.AcceptOnlyFromAmong([.. Scenarios.All.Select(static scenario => scenario.Name)]);
        var list = new Option<bool>("--list") { Description = "List the scenarios and their bounds." };
        var maxStates = new Option<int>("--max-states")
        {
            Description = "Maximum number of states per scenario.",
            DefaultValueFactory = static _ => new ExploreLimits().MaxStates
        }.From(1);
        var maxMemory = new Option<int>("--max-memory")
        {
            Description = "Memory limit in MiB.",
            DefaultValueFactory = static _ => (int)(new ExploreLimits().MaxMemoryBytes >> 20)
        }.From(1);
        var seconds = new Option<double?>("--seconds") { Description = "Time limit for all scenarios together." };
        var traceOut = new Option<string?>("--trace-out") { Description = "Also write the steps to a violation to this file." };
        var noSymmetry = new Option<bool>("--no-symmetry") { Description = "Count states that differ only in member IDs separately." };
        var appends = new Option<int?>("--appends") { Description = "Override the bound on delivered appends." }.From(0);
        var terms = new Option<int?>("--terms") { Description = "Override the last term." }.From(1);
        (MoveKind Kind, Option<int?> Option)[] bounds = [.. BoundNames.Select(static bound =>
            (bound.Kind, new Option<int?>(bound.Name) { Description = "Override the bound on this kind of move." }.From(0)))];
        var command = new Command(
            "explore",
            "Check every state that a few members can reach within bounds. Exit status: 0 complete, 1 violated, 2 limit reached, 3 bad usage.")
        {
            names, list, maxStates, maxMemory, seconds, traceOut, noSymmetry, terms, appends,
        };
        foreach ((_, Option<int?> option) in bounds)
        {
            command.Add(option);
        }

        command.SetAction(parsed =>
        {
            string[] wanted = parsed.GetValue(names) ?? [];
            Scenario[] scenarios =
            [
                .. Scenarios.All
                    .Where(scenario => wanted.Length == 0 || wanted.Contains(scenario.Name))
                    .Select(scenario =>
                        Bounded(
                            scenario,
                            parsed.GetValue(terms),
                            parsed.GetValue(appends),
                            bounds.Select(bound => (bound.Kind, parsed.GetValue(bound.Option))))),
            ];
            TextWriter output = parsed.InvocationConfiguration.Output;
            if (parsed.GetValue(list))
            {
                List(scenarios, output);
                return 0;
            }

            var limits = new ExploreLimits
            {
                MaxStates = parsed.GetValue(maxStates),
                MaxMemoryBytes = (long)parsed.GetValue(maxMemory) << 20,
                UseSymmetry = !parsed.GetValue(noSymmetry),
            };
            try
            {
                return Run(scenarios, limits, parsed.GetValue(seconds), parsed.GetValue(traceOut), output, parsed.InvocationConfiguration.Error);
            }
            catch (Exception exception) when (exception is ArgumentException or IOException or UnauthorizedAccessException)
            {
                parsed.InvocationConfiguration.Error.WriteLine($"veche explore: {exception.Message}");
                return JudgeExitCode.BadInput;
            }
        });
        return command;
    }

    private static Scenario Bounded(Scenario scenario, int? terms, int? appends, IEnumerable<(MoveKind Kind, int? Bound)> bounds)
    {
        var limits = new Dictionary<MoveKind, int>(scenario.Limits);
        IReadOnlyList<int> timeOutsAt = scenario.TimeOutsAt;
        foreach ((MoveKind kind, int? bound) in bounds)
        {
            if (bound is { } limit)
            {
                // A number of timeouts anywhere takes the place of given ones.
                timeOutsAt = kind == MoveKind.TimeOut ? [] : timeOutsAt;
                limits[kind] = limit;
            }
        }

        return scenario with { MaxTerm = terms ?? scenario.MaxTerm, MaxAppends = appends ?? scenario.MaxAppends, Limits = limits, TimeOutsAt = timeOutsAt };
    }

    private static void List(IEnumerable<Scenario> scenarios, TextWriter output)
    {
        foreach (Scenario scenario in scenarios)
        {
            string bounds = string.Join(
                ", ", BoundNames.Where(bound => scenario.Limits.ContainsKey(bound.Kind)).Select(bound => $"{bound.Name} {scenario.Limits[bound.Kind]}"));
            output.WriteLine($"{scenario.Name,-14} {scenario.Description}");
            output.WriteLine($"{string.Empty,-14} {scenario.Voters} voters{(scenario.Joiners > 0 ? $" and {scenario.Joiners} to join" : string.Empty)}, --terms {scenario.MaxTerm}{(scenario.MaxAppends is { } appends ? $", --appends {appends}" : string.Empty)}{(scenario.TimeOutsAt.Count > 0 ? $", timeouts at {string.Join(", ", scenario.TimeOutsAt.Select(static place => place + 1))}" : string.Empty)}{(bounds.Length > 0 ? ", " + bounds : string.Empty)}{(scenario.SlowDisks ? ", slow disks" : string.Empty)}{(scenario.TriesPreVotes ? ", pre-votes in every order" : string.Empty)}");
        }
    }

    private static int Run(Scenario[] scenarios, ExploreLimits limits, double? seconds, string? traceOut, TextWriter output, TextWriter error)
    {
        long started = Stopwatch.GetTimestamp();
        int code = 0;
        long states = 0;
        output.WriteLine($"{"scenario",-14} {"states",12} {"transitions",13} {"depth",6} {"core steps",11} {"seconds",8}  result");
        foreach (Scenario scenario in scenarios)
        {
            long begun = Stopwatch.GetTimestamp();
            ExploreResult result = Explorer.Explore(scenario, limits with { GoOn = Asked(scenario.Name, seconds, started, error) });
            states += result.States;
            output.WriteLine(string.Create(
                CultureInfo.InvariantCulture,
                $"{scenario.Name,-14} {result.States,12:N0} {result.Transitions,13:N0} {result.Depth,6} {result.CoreSteps,11:N0} {Stopwatch.GetElapsedTime(begun).TotalSeconds,8:F1}  {Text(result)}"));
            switch (result.Verdict)
            {
                case ExploreVerdict.Violated:
                    Tell(result, traceOut, output);
                    return JudgeExitCode.Violated;
                case ExploreVerdict.NotReached:
                    code = JudgeExitCode.Violated;
                    break;
                case ExploreVerdict.GaveUp:
                    code = code == 0 ? JudgeExitCode.Unknown : code;
                    break;
            }
        }

        output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{states:N0} states in {Stopwatch.GetElapsedTime(started).TotalSeconds:F1} s: {(code == 0 ? "no violation within the bounds" : code == JudgeExitCode.Unknown ? "no violation found, but the search is incomplete" : "a required state was not reached")}"));
        return code;
    }

    private static Func<ExploreProgress, bool> Asked(string scenario, double? seconds, long started, TextWriter error)
    {
        long shown = Stopwatch.GetTimestamp();
        return progress =>
        {
            if (Stopwatch.GetElapsedTime(shown).TotalSeconds >= 5)
            {
                shown = Stopwatch.GetTimestamp();
                error.WriteLine(string.Create(
                    CultureInfo.InvariantCulture, $"{scenario}: {progress.States:N0} states, {progress.Waiting:N0} of them queued, depth {progress.Depth}"));
            }

            return seconds is not { } limit || Stopwatch.GetElapsedTime(started).TotalSeconds < limit;
        };
    }

    private static string Text(ExploreResult result) => result.Verdict switch
    {
        ExploreVerdict.Complete => "complete, no violation",
        ExploreVerdict.Violated => "VIOLATED",
        ExploreVerdict.NotReached => $"complete, but {result.Reason}",
        _ => $"NOT COMPLETE: {result.Reason}",
    };

    private static void Tell(ExploreResult result, string? traceOut, TextWriter output)
    {
        string[] lines = [$"VIOLATED in scenario {result.Scenario.Name}: {result.Reason}", $"Shortest trace, {result.Depth} moves:", .. result.Trace];
        foreach (string line in lines)
        {
            output.WriteLine(line);
        }

        if (traceOut is not null)
        {
            File.WriteAllLines(traceOut, lines);
        }
    }
}

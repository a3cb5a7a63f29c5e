using System.CommandLine;
using System.Text.Json;
using Veche.Lab.Configuration;
using Veche.Lab;
using Veche.Lab.Clients;
using Veche.Lab.Comparing;
using Veche.Lab.Incidents;
using Veche.Lab.Scripts;
using Veche.Lab.Settings;
using Veche.Lab.Systems;
using Veche.Lab.Verdicts;
using Veche.Remote;

namespace Veche.Cli.Lab;

/// <summary><c>veche lab run</c>: a system with settings of one's own, under a fault or a script.</summary>
internal static class RunCommand
{
    /// <summary>What <c>--fail-on</c> takes. <c>undone</c> and <c>disordered</c> are older names.</summary>
    private static Dictionary<string, Func<ExperimentResult, bool>> Failures(int maxOutageMs) => new(StringComparer.Ordinal)
    {
        ["lost"] = static run => run.Findings.Lost.Count > 0,
        ["dirty"] = static run => run.Findings.Undone.Count > 0,
        ["stale"] = static run => run.Findings.Stale.Count > 0,
        ["not-linearizable"] = static run => run.Findings.Disordered.Count > 0,
        ["unreadable"] = static run => !run.IsAnswered || run.Findings.Unreadable.Count > 0,
        ["unavailable"] = run => !run.IsAnswered || run.Outages.Any(outage => !outage.HasEnded || outage.LengthMs > maxOutageMs),
        ["undone"] = static run => run.Findings.Undone.Count > 0,
        ["disordered"] = static run => run.Findings.Disordered.Count > 0,
    };

    public static Command Create()
    {
        var system = new Argument<string>("system")
        {
            HelpName = "system",
            Description = "A name from 'veche lab systems', or the first of the system's configuration files."
        };
        system.CompletionSources.Add([.. Catalogue.All.Select(static system => system.Name)]);
        Argument<string[]> files = LabOptions.FilesArgument();
        Option<string[]> set = SetOption();
        var fault = new Option<string>("--fault")
        {
            Description = "A fault such as dies, cut or dark, a lesson or an incident; see 'veche lab faults'.",
            DefaultValueFactory = static _ => "dies"
        };
        var script = new Option<string?>("--script") { Description = "A file with steps of your own instead of a fault; see docs/laboratory.md." };
        var step = new Option<string[]>("--step") { Description = "A line of a script, instead of a file; may be given several times." };
        var seeds = new Option<string>("--seeds") { Description = "Which seeds, such as 7 or 1..200.", DefaultValueFactory = static _ => "1..20" };
        var workload = new Option<string>(
            "--workload")
            {
                Description = "keys are written once, which shows losses; registers are shared, which shows order.",
                DefaultValueFactory = static _ => "keys"
            };
        workload.AcceptOnlyFromAmong("keys", "registers");
        var failOn = new Option<string?>("--fail-on")
        {
            Description = "Exit with status 1 when this is found: lost, dirty, stale, not-linearizable, unreadable, unavailable, or several with commas."
        };
        var maxOutage = new Option<int>("--max-outage-ms")
        {
            Description = $"The longest outage that --fail-on unavailable allows; at least {Outage.MinMs}.",
            DefaultValueFactory = static _ => 5000
        };
        var report = new Option<string?>("--report")
        {
            Description = "Write an HTML report to this file: of the shortest run that violates a guarantee, or else of the first."
        };
        var json = new Option<bool>("--json") { Description = "Print JSON, one object per run." };
        var command = new Command("run", "Run one system with your settings, and show the shortest history that violates a guarantee.")
        {
            system, files, set, fault, script, step, workload, seeds, failOn, maxOutage, report, json
        };
        var shared = new LabOptions(command);
        command.Does((parsed, cancellationToken) =>
        {
            Setup setup = SetupReader.Of(
                [parsed.GetRequiredValue(system), .. parsed.GetValue(files) ?? []], parsed.GetRequiredValue(set), shared.GivenServers(parsed)).Read();
            (LabSystem chosen, SettingValues settings) = (setup.System, setup.Settings);
            Topology topology = shared.Topology(parsed, setup.Servers);
            setup.WriteNotes(parsed.InvocationConfiguration.Error);
            Interaction[] interactions = [.. chosen.Interactions(settings, topology.Servers), .. settings.Inert];
            ulong[] range = LabOptions.Seeds(parsed.GetRequiredValue(seeds));
            string[] failures = parsed.GetValue(failOn)?.Split(',', StringSplitOptions.TrimEntries) ?? [];
            Dictionary<string, Func<ExperimentResult, bool>> known = parsed.GetValue(maxOutage) is >= Outage.MinMs and int maxOutageMs
                ? Failures(maxOutageMs)
                : throw new LabException($"--max-outage-ms is at least {Outage.MinMs}");
            if (failures.FirstOrDefault(name => !known.ContainsKey(name)) is { } unknown)
            {
                throw new LabException($"--fail-on takes {string.Join(", ", known.Keys)}, not '{unknown}'");
            }

            ClientWork work = parsed.GetValue(workload) == "keys" ? ClientWork.Keys : ClientWork.Registers;
            if (work == ClientWork.Registers && !chosen.HasRegisters)
            {
                throw new LabException($"{chosen.Name} writes a value once, so it has no registers");
            }

            Script? own = (parsed.GetValue(script), parsed.GetValue(step)) switch
            {
                (not null, [_, ..]) => throw new LabException("give --script or --step, not both"),
                ({ } path, _) => ScriptReader.Read(path, LabOptions.ReadScript(path), chosen.ProcessNames(topology.Servers), topology.Servers),
                (_, [_, ..] lines) => ScriptReader.ReadSteps(lines, chosen.ProcessNames(topology.Servers), topology.Servers),
                _ => null,
            };
            if (own is not null && parsed.GetResult(fault) is { Implicit: false })
            {
                parsed.InvocationConfiguration.Error.WriteLine("warning: --fault has no effect together with --script or --step");
            }

            string? page = parsed.GetValue(report) is { } file ? LabOptions.FileName("--report", file) : null;
            ExperimentResult[] results = shared.InParallel(parsed, "runs", range, Run, cancellationToken);
            ExperimentResult? shortest = StoryTeller.Shortest(results);
            TextWriter output = parsed.InvocationConfiguration.Output;
            if (parsed.GetValue(json))
            {
                output.WriteLine(JsonSerializer.Serialize(results.Select(RunShape.Of).ToArray(), LabJson.Indented.RunShapeArray));
                Array.ForEach(interactions, interaction => parsed.InvocationConfiguration.Error.WriteLine($"note: {interaction.Note}"));
            }
            else
            {
                RunOutput.Write(output, results, interactions, shortest);
            }

            if (page is not null)
            {
                File.WriteAllText(page, RunReport.Create((shortest ?? results[0]).Experiment));
                parsed.InvocationConfiguration.Error.WriteLine($"{page} shows seed {(shortest ?? results[0]).Experiment.Seed}");
            }

            // A run that left out a step says nothing about the situation that its script describes.
            return failures.Any(name => results.Any(known[name])) ? ExitCode.Refused
                : results.Any(static result => result.Warnings.Any(static warning => warning.IsSkipped)) ? ExitCode.OutcomeUnknown
                : failures.Length > 0 && setup.IsInDoubt ? ExitCode.OutcomeUnknown
                : ExitCode.Done;

            ExperimentResult Run(ulong seed) => new Experiment
            {
                System = chosen,
                Settings = settings,
                Script = own ?? FaultCatalogue.Find(parsed.GetRequiredValue(fault), seed, chosen, topology.Servers, topology.DataCentres),
                Seed = seed,
                Servers = topology.Servers,
                DataCentres = topology.DataCentres,
                RoundTripMs = topology.RoundTripMs,
                Work = work,
            }.Run();
        });
        return command;
    }

    public static Command CreateFaults()
    {
        var command = new Command("faults", "List the faults that 'veche lab run --fault' takes.");
        command.SetAction(static parsed =>
        {
            foreach ((string name, string effect) in Script.Faults)
            {
                parsed.InvocationConfiguration.Output.WriteWrapped(effect, $"{name,-18}");
            }
        });
        return command;
    }

    public static Option<string[]> SetOption() =>
        new("--set")
        {
            Description = "Settings, as NAME=VALUE or as in a configuration file; may be given several times. 'veche lab systems' lists them.",
            DefaultValueFactory = static _ => []
        };
}

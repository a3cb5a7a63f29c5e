using System.CommandLine;
using System.Globalization;
using Veche.Lab;
using Veche.Lab.Incidents;
using Veche.Lab.Incidents.Lessons;
using Veche.Remote;

namespace Veche.Cli.Lab;

/// <summary><c>veche lab incident</c>: what happened to others, with the setting that caused it and the one that cures it.</summary>
internal static class IncidentCommand
{
    /// <summary>Longer stories are about elections that repeat themselves.</summary>
    private const int MaxLines = 30;

    public static Command Create() =>
        Create("incident", "Replay an incident step by step, with the setting that caused it and the one that fixes it.", IncidentCatalogue.All);

    /// <summary><c>veche lab lesson</c>: the same for what nobody has written a report about.</summary>
    public static Command CreateLesson() =>
        Create("lesson", "Show what a setting or a rule of a protocol is for: what happens without it, and with it.", LessonCatalogue.All);

    private static Command Create(string what, string description, IReadOnlyList<Incident> catalogue)
    {
        var name = new Argument<string?>("name")
        {
            HelpName = "name",
            Description = "The name to run. Without it, list the names.",
            Arity = ArgumentArity.ZeroOrOne
        };
        name.CompletionSources.Add([.. catalogue.Select(static known => known.Name)]);
        var seed = new Option<ulong?>("--seed") { Description = "Random seed (default: the first that shows the failure)." };
        var command = new Command(what, description) { name, seed };
        command.Does((parsed, _) =>
        {
            TextWriter output = parsed.InvocationConfiguration.Output;
            if (parsed.GetValue(name) is not { } wanted)
            {
                int width = catalogue.Max(static known => known.Name.Length);
                foreach (Incident known in catalogue)
                {
                    output.WriteWrapped(known.Title, known.Name.PadRight(width + 1));
                }

                return ExitCode.Done;
            }

            Incident incident = IncidentCatalogue.Find(wanted, catalogue);
            ulong chosen = parsed.GetValue(seed) ?? incident.FirstSeed();
            output.WriteWrapped(incident.Title);
            output.WriteWrapped(incident.What);
            if (incident.LeftOut.Length > 0)
            {
                output.WriteWrapped($"Not modelled: {incident.LeftOut}.");
            }

            Tell(output, incident, incident.Bad, chosen);
            Tell(output, incident, incident.Good, chosen);
            return ExitCode.Done;
        });
        return command;
    }

    private static void Tell(TextWriter output, Incident incident, IncidentSide side, ulong seed)
    {
        ExperimentResult run = incident.Experiment(side, seed).Run();
        output.WriteLine();
        output.WriteWrapped($"{run.Experiment.System.Title}, {side.Title} (seed {seed}):");
        RunOutput.WriteStory(output, run.Story.Take(MaxLines));
        if (run.Story.Count > MaxLines)
        {
            output.WriteLine($"             ... and {run.Story.Count - MaxLines} more lines");
        }

        if (run.Findings.Disordered.Count > 0)
        {
            output.WriteWrapped(incident.Happened(run) ? "Not linearizable:" : "Not linearizable, which this setting does not cure:", "  ");
        }

        foreach (string line in run.Findings.Disordered.Values.SelectMany(static lines => lines))
        {
            output.WriteWrapped(line, "  ");
        }

        string pause = run.Acknowledged > run.Answers.Count
            ? string.Create(CultureInfo.InvariantCulture, $" Longest pause in writes: {run.Service.LongestPauseMs / 1000:0.0} s.")
            : string.Empty;
        output.WriteWrapped(
            $"{(incident.Happened(run) ? "It happens" : "It does not happen")} ({incident.Sign}). Writes acknowledged: {run.Acknowledged}, lost: {run.Findings.Lost.Count}.{pause} Leaders: {run.Leaders}.",
            "  ");
    }
}

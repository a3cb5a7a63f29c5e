using System.CommandLine;
using System.Text.Json;
using Veche.Lab.Configuration;
using Veche.Lab;
using Veche.Lab.Assessing;
using Veche.Lab.Comparing;
using Veche.Remote;

namespace Veche.Cli.Lab.Check;

/// <summary><c>veche lab check</c>: what the user's own configuration can lose, and what cures it.</summary>
internal static class LabCheckCommand
{
    public static Command Create()
    {
        Argument<string[]> files = LabOptions.FilesArgument();
        var system = new Option<string?>("--system") { Description = "The system, if the files do not show it." };
        Option<string[]> set = RunCommand.SetOption();
        var require = new Option<string?>("--require") { Description = "Exit with status 1 unless the configuration is safe for this class of data." };
        require.AcceptOnlyFromAmong([.. DataKind.All.Select(static data => data.Name)]);
        var allowOutage = new Option<bool>("--allow-outage") { Description = "With --require, accept settings that keep all writes but risk an outage." };
        var report = new Option<string?>("--report") { Description = "Write an HTML report of the likeliest loss to this file." };
        var json = new Option<bool>("--json") { Description = "Print JSON." };
        var command = new Command("check", "Show what your configuration can lose, and how to fix it. Connects to nothing.")
        {
            files, system, set, require, allowOutage, report, json
        };
        var shared = new LabOptions(command);
        shared.TakeServersFromFiles();
        command.Does((parsed, cancellationToken) =>
        {
            var reader = SetupReader.Of(parsed.GetValue(files) ?? [], parsed.GetRequiredValue(set), shared.GivenServers(parsed));
            reader = reader with { System = parsed.GetValue(system) ?? reader.System, IsInstallation = true, HowToName = "with --system" };
            Setup setup = reader is { System: null, Files: [], Sets: [] }
                ? throw new LabException("give configuration files or a connection string, as in: veche lab check server.properties")
                : reader.Read();
            ComparedSystem row = shared.Row(parsed, setup);
            string? page = parsed.GetValue(report) is { } file ? LabOptions.FileName("--report", file) : null;
            if (page is not null && reader.Files.Any(input => Path.GetFullPath(input) == Path.GetFullPath(page)))
            {
                throw new LabException($"--report would overwrite {page}; name another file");
            }

            DataKind? required = DataKind.All.FirstOrDefault(data => data.Name == parsed.GetValue(require));
            (Assessment found, Assessment? cured) = Assess(setup, row, required, shared.Parallelism(parsed, cancellationToken));
            var answer = CheckAnswer.Of(setup, found, cured);
            if (parsed.GetValue(json))
            {
                parsed.InvocationConfiguration.Output.WriteLine(JsonSerializer.Serialize(answer, LabJson.Indented.CheckAnswer));
            }
            else
            {
                CheckOutput.Write(parsed.InvocationConfiguration.Output, answer);
            }

            if (page is not null)
            {
                Experiment shown = found.Worst?.Witness ?? row.Under("dies", 1);
                File.WriteAllText(page, RunReport.Create(StoryTeller.Shortest([shown.Run()])?.Experiment ?? shown));
            }

            if (required is null || (parsed.GetValue(allowOutage) ? !found.Loses(required) : found.Holds(required)) == true)
            {
                return ExitCode.Done;
            }

            parsed.InvocationConfiguration.Error.WriteWrapped(WhyNot(found, required), $"--require {required.Name} fails: ");
            return ExitCode.Refused;
        });
        return command;
    }

    private static string WhyNot(Assessment found, DataKind data) => found.Loses(data) switch
    {
        true => "acknowledged writes can be lost",
        false => "no write is lost, but it may stay down; --allow-outage accepts that",
        null => "it is unknown whether writes can be lost",
    };

    private static (Assessment Found, Assessment? Cured) Assess(Setup setup, ComparedSystem row, DataKind? required, ParallelOptions parallelism)
    {
        using var progress = new Progress("runs", total: null);
        var assessor = new Assessor(setup.Gaps, experiments => LabOptions.InParallel(experiments, Trial.Run, parallelism, progress));
        Assessment found = assessor.Assess(row);
        DataKind aim = required == Failure.Critical || found.Worst?.Failure.Data == Failure.Critical ? Failure.Critical : Failure.Normal;
        return (found, new CureSearch(assessor, aim).Find(found));
    }
}

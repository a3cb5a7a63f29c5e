using System.CommandLine;
using System.Net;
using System.Text.Json;
using Veche.Lab;
using Veche.Lab.Assessing;
using Veche.Lab.Comparing;
using Veche.Lab.Configuration;
using Veche.Lab.Configuration.Repositories;
using Veche.Lab.Configuration.Syntax;
using Veche.Lab.Systems;

namespace Veche.Cli.Lab.Check;

/// <summary><c>veche lab check</c>: what the user's own configuration can lose, and what cures it.</summary>
internal sealed class LabCheckCommand
{
    private readonly Argument<string[]> _files = LabOptions.FilesArgument();
    private readonly Option<string?> _system = new("--system") { Description = "The system, if the files do not show it or have several." };
    private readonly Option<string?> _cluster = new("--cluster") { Description = "Answer in full for this one of the listed clusters." };
    private readonly Option<string[]> _set = RunCommand.SetOption();
    private readonly Option<string?> _report = new("--report") { Description = "Write an HTML report of the likeliest loss to this file." };
    private readonly Option<bool> _json = new("--json") { Description = "Print JSON." };
    private readonly Command _command = new("check", "Show what your configuration or repository can lose, and how to fix it. Connects to nothing.");
    private readonly Requirement _requirement;
    private readonly LabOptions _shared;

    private LabCheckCommand()
    {
        _command.Arguments.Add(_files);
        Array.ForEach<Option>([_system, _cluster, _set, _report, _json], _command.Options.Add);
        _requirement = new Requirement(_command);
        _shared = new LabOptions(_command);
        _shared.TakeServersFromFiles();
        _command.Does(Run);
    }

    public static Command Create() => new LabCheckCommand()._command;

    /// <summary>The line that decides, where one of the usual ones does; otherwise where the servers are defined.</summary>
    private static Finding FindingOf(Cluster cluster, Setup setup, CheckAnswer answer)
    {
        var finding = new Finding(cluster.Name.Length > 0 ? cluster.Name : $"{setup.Origin?.File}:{setup.System.Name}", answer, null)
        {
            Servers = setup.ServerNames,
        };
        UsedSetting? weak = setup.Used.FirstOrDefault(used => used.Line is not null && Remedies.Changes(setup.System.Name, used.Name, used.Value));
        return weak is not null ? finding with { Origin = (weak.File, weak.Line!.Value) }
            : setup.Origin is { } origin ? finding with { Origin = (origin.File, origin.Line) }
            : finding;
    }

    private int Run(ParseResult parsed, CancellationToken cancellationToken)
    {
        var reader = SetupReader.Of(parsed.GetValue(_files) ?? [], parsed.GetRequiredValue(_set), _shared.GivenServers(parsed));
        reader = reader with { System = parsed.GetValue(_system) ?? reader.System, IsInstallation = true, HowToName = "with --system" };
        if (reader is { System: null, Files: [], Sets: [] })
        {
            throw new LabException("give configuration files, a directory or a connection string, as in: veche lab check server.properties");
        }

        string? page = parsed.GetValue(_report) is { } file ? LabOptions.FileName("--report", file) : null;
        if (reader.Files.Select(Path.GetFullPath).Intersect(((string?[])[page, _requirement.Sarif(parsed)]).OfType<string>().Select(Path.GetFullPath)).Any())
        {
            throw new LabException("--report or --sarif would overwrite a file that is checked; name another");
        }

        AcceptedRisks accepted = _requirement.Accepted(parsed);
        bool isRepository = reader.Files is [var path] && Directory.Exists(path);
        Cluster[] clusters = Choose(parsed, reader, isRepository);
        using var progress = new Progress("runs", total: null);
        Assessor AssessorOf(Setup setup) =>
            new(setup.Gaps, experiments => LabOptions.InParallel(experiments, Trial.Run, _shared.Parallelism(parsed, cancellationToken), progress));
        Finding[] findings = clusters is [var only] && (!isRepository || parsed.GetValue(_cluster) is not null)
            ? [Answer(parsed, only, only.Trouble is null ? reader.Read(only) : throw new LabException(only.Trouble), AssessorOf, page, progress)]
            : List(parsed, reader, clusters, AssessorOf, progress);
        return _requirement.Judge(parsed, findings, accepted);
    }

    private Cluster[] Choose(ParseResult parsed, SetupReader reader, bool isRepository)
    {
        Source[] sources = isRepository ? [] : reader.Load();
        using var progress = new Progress("files", total: null);
        Cluster[] clusters =
        [
            .. (isRepository ? SourceTree.Scan(reader.Files[0], progress.Next) : Inventory.OfFiles(sources))
                .Where(cluster => reader.System is null || cluster.Dialect?.Systems.Contains(Catalogue.Find(reader.System).Name) != false),
        ];
        return parsed.GetValue(_cluster) is { } name
            ? [clusters.FirstOrDefault(cluster => cluster.Name == name) ?? throw new LabException(
                "--cluster names none of the clusters; leave it out to list them")]
            : clusters.Length > 0 || isRepository ? clusters
            : [new Cluster(string.Empty, null, sources)];
    }

    private Finding Answer(ParseResult parsed, Cluster cluster, Setup setup, Func<Setup, Assessor> assessorOf, string? page, Progress progress)
    {
        ComparedSystem row = _shared.Row(parsed, setup);
        Assessor assessor = assessorOf(setup);
        Assessment found = assessor.Assess(row, setup.Guesses, Failure.Critical);
        bool isCritical = _requirement.Data(parsed) == Failure.Critical || found.Worst?.Failure.Data == Failure.Critical;
        var answer = CheckAnswer.Of(setup, found, new CureSearch(assessor, isCritical ? Failure.Critical : Failure.Normal, [.. setup.Unavailable]).Find(found));
        progress.Dispose();
        using var text = new StringWriter();
        CheckOutput.Write(text, answer);
        parsed.InvocationConfiguration.Output.Write(
            parsed.GetValue(_json) ? JsonSerializer.Serialize(answer, LabJson.Indented.CheckAnswer) + Environment.NewLine : text.ToString());
        if (page is not null)
        {
            Experiment shown = found.Worst?.Witness ?? row.Under("dies", 1);
            string summary = $"<details open class=\"answer\"><summary>The answer</summary><pre>{WebUtility.HtmlEncode(text.ToString())}</pre></details>";
            string html = RunReport.Create(StoryTeller.Shortest([shown.Run()])?.Experiment ?? shown);
            File.WriteAllText(page, html.Insert(html.IndexOf("<header>", StringComparison.Ordinal), summary));
        }

        return FindingOf(cluster, setup, answer);
    }

    private Finding[] List(ParseResult parsed, SetupReader reader, Cluster[] clusters, Func<Setup, Assessor> assessorOf, Progress progress)
    {
        if (reader.Servers is not null || (reader.Sets.Length > 0 && reader.System is null) || parsed.GetValue(_report) is not null)
        {
            throw new LabException("--servers, --set and --report are for one cluster; choose it with --cluster. --set also works with --system");
        }

        DataKind data = _requirement.Data(parsed);
        TextWriter output = parsed.GetValue(_json) ? TextWriter.Null : parsed.InvocationConfiguration.Output;
        List<Finding> findings = [];
        foreach (Finding finding in clusters.Select(Judge).OfType<Finding>())
        {
            progress.Dispose();
            findings.Add(finding);
            output.WriteLine($"{SafeText.Name(finding.Cluster)}  {finding.Summary(data)}");
        }

        if (findings.Count == 0)
        {
            throw new LabException("no cluster was found there; name the files of one to see why");
        }

        output.WriteLine($"These verdicts are for {data.Name} data. For one cluster's failures and cure, add --cluster NAME.");
        if (parsed.GetValue(_json))
        {
            parsed.InvocationConfiguration.Output.WriteLine(JsonSerializer.Serialize([.. findings], LabJson.Indented.FindingArray));
        }

        return [.. findings];

        // Null for a client that sets nothing that matters.
        Finding? Judge(Cluster cluster)
        {
            try
            {
                Setup setup = cluster.Trouble is null ? reader.Read(cluster) : throw new LabException(cluster.Trouble);
                return cluster.HasOnlyClients && setup is { Used: [], IsInDoubt: false }
                    ? null
                    : FindingOf(cluster, setup, CheckAnswer.Of(setup, assessorOf(setup).Assess(_shared.Row(parsed, setup), setup.Guesses, data), null));
            }
            catch (LabException exception)
            {
                return new Finding(cluster.Name, null, exception.Message) { Origin = (cluster.Sources.FirstOrDefault()?.Name ?? cluster.Name, 1) };
            }
        }
    }
}

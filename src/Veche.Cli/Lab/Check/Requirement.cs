using System.CommandLine;
using Veche.Lab.Assessing;
using Veche.Lab.Comparing;
using Veche.Lab.Configuration.Repositories;
using Veche.Remote;

namespace Veche.Cli.Lab.Check;

/// <summary>The options by which <c>veche lab check</c> guards a build.</summary>
internal sealed class Requirement
{
    private readonly Option<string?> _require = new("--require")
    {
        Description = "Exit with status 1 unless the configuration is safe for this class of data.",
    };

    private readonly Option<bool> _allowOutage = new("--allow-outage")
    {
        Description = "With --require, accept settings that keep all writes but risk an outage.",
    };

    private readonly Option<string?> _risks = new("--risks")
    {
        Description = $"The file of accepted risks. Default: {AcceptedRisks.UsualFile}, if it exists.",
    };

    private readonly Option<string?> _sarif = new("--sarif") { Description = "Write the risks to this file as SARIF, with their files and lines." };

    public Requirement(Command command)
    {
        _require.AcceptOnlyFromAmong([.. DataKind.All.Select(static data => data.Name)]);
        Array.ForEach<Option>([_require, _allowOutage, _risks, _sarif], command.Options.Add);
    }

    /// <summary>Normal data unless another kind is required.</summary>
    public DataKind Data(ParseResult parsed) => DataKind.All.FirstOrDefault(data => data.Name == parsed.GetValue(_require)) ?? Failure.Normal;

    public string? Sarif(ParseResult parsed) => parsed.GetValue(_sarif) is { } file ? LabOptions.FileName("--sarif", file) : null;

    public AcceptedRisks Accepted(ParseResult parsed) =>
        (parsed.GetValue(_risks) ?? (File.Exists(AcceptedRisks.UsualFile) ? AcceptedRisks.UsualFile : null)) is { } file
            ? AcceptedRisks.Read(file)
            : AcceptedRisks.None;

    /// <summary>Writes the SARIF, names the risks that are not accepted, and returns the exit status.</summary>
    public int Judge(ParseResult parsed, IReadOnlyList<Finding> findings, AcceptedRisks accepted)
    {
        DataKind data = Data(parsed);
        (Finding Finding, Risk[] Risks)[] all = [.. findings.Select(one => (one, one.RisksFor(data, parsed.GetValue(_allowOutage), accepted)))];
        if (Sarif(parsed) is { } file)
        {
            File.WriteAllText(file, SarifLog.Create(all));
        }

        if (parsed.GetValue(_require) is null)
        {
            return ExitCode.Done;
        }

        TextWriter error = parsed.InvocationConfiguration.Error;
        Risk[] open = [.. all.SelectMany(static found => found.Risks).Where(static risk => risk.Reason is null)];
        if (open.Length == 0)
        {
            int count = all.Count(static found => found.Risks.Length > 0);
            error.Write(count > 0 ? $"--require {data.Name} passes only because the risks of {count} of {all.Length} clusters are accepted\n" : null);
            return ExitCode.Done;
        }

        error.WriteWrapped(WhyNot(open), $"--require {data.Name} fails: ");
        error.WriteLine($"To accept that, add this to {parsed.GetValue(_risks) ?? AcceptedRisks.UsualFile}, with your reason:");
        foreach ((Finding finding, Risk[] risks) in all.Where(static found => found.Risks.Any(static risk => risk.Reason is null)))
        {
            error.WriteLine($"- cluster: {Quoted(finding.Cluster)}");
            error.Write(finding.Servers.Length > 1 ? $"  servers: [{string.Join(", ", finding.Servers.Select(Quoted))}]{error.NewLine}" : null);
            error.WriteLine($"  risks: [{string.Join(", ", risks.Where(static risk => risk.Reason is null).Select(static risk => risk.Name))}]");
            error.WriteLine("  reason:");
        }

        return ExitCode.Refused;
    }

    private static string Quoted(string name) => $"'{SafeText.Name(name).Replace("'", "''", StringComparison.Ordinal)}'";

    private static string WhyNot(Risk[] open) =>
        open.Any(static risk => risk.Kind == "lost") ? "acknowledged writes can be lost"
        : open.Any(static risk => risk.Failure?.LosesWrites is null) ? "it is unknown whether writes can be lost"
        : "no write is lost, but it may stay down; --allow-outage accepts that";
}

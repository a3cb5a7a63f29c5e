using Veche.Lab.Configuration.Containers;
using Veche.Lab.Configuration.Syntax;

namespace Veche.Lab.Configuration.Repositories;

/// <summary>The risks that a team has accepted for its clusters, each with a reason.</summary>
internal sealed class AcceptedRisks(IReadOnlyDictionary<(string Cluster, string Risk), string> reasons)
{
    public const string UsualFile = "veche-risks.yaml";

    public static AcceptedRisks None { get; } = new(new Dictionary<(string, string), string>());

    public static AcceptedRisks Read(string file)
    {
        Dictionary<(string, string), string> reasons = [];
        Entry[] entries = [.. new YamlSyntax(file, new SourceFiles().Read(file)).Read().SelectMany(static document => document)];
        Fields[] items = new Fields(entries).Items(string.Empty);
        if (items.Sum(static item => item.Entries.Count) < entries.Length)
        {
            throw new LabException($"{file}: write a list, whose items begin with '- cluster:'");
        }

        foreach (Fields item in items)
        {
            if (item["cluster"] is not { } cluster || item["reason"] is not { Value.Length: > 0 } reason || !item.Words("risks").Any())
            {
                throw new LabException($"{item.Entries[0].Place}: an accepted risk needs a cluster, a list of risks and a reason");
            }

            foreach (Entry risk in item.Words("risks"))
            {
                reasons[(cluster.Value, risk.Value)] = reason.Value;
            }
        }

        return new AcceptedRisks(reasons);
    }

    /// <summary>Null if it is not accepted.</summary>
    public string? ReasonFor(string cluster, string risk) => reasons.GetValueOrDefault((cluster, risk));
}

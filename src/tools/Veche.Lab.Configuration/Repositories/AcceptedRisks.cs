using Veche.Lab.Configuration.Containers;
using Veche.Lab.Configuration.Syntax;

namespace Veche.Lab.Configuration.Repositories;

/// <summary>The risks that a team has accepted for its clusters, each with a reason.</summary>
internal sealed class AcceptedRisks(IReadOnlyList<(string Cluster, string Risk, string[] Servers, string Reason)> risks)
{
    public const string UsualFile = "veche-risks.yaml";

    public static AcceptedRisks None { get; } = new([]);

    public static AcceptedRisks Read(string file)
    {
        List<(string, string, string[], string)> risks = [];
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

            string[] servers = [.. item.Words("servers").Select(static server => server.Value)];
            risks.AddRange(item.Words("risks").Select(risk => (cluster.Value, risk.Value, servers, reason.Value)));
        }

        return new AcceptedRisks(risks);
    }

    /// <summary>Null if it is not accepted. Several servers must be named, so that a new database does not inherit what was accepted for a cache.</summary>
    public string? ReasonFor(string cluster, string[] servers, string risk) => risks
        .Where(item => (item.Cluster, item.Risk) == (cluster, risk) && (item.Servers is [] ? servers.Length < 2 : servers.All(item.Servers.Contains)))
        .Select(static item => item.Reason)
        .LastOrDefault();
}

using System.Text.Json.Nodes;

namespace Veche.Cli.Lab.Check;

/// <summary>Risks as SARIF 2.1.0, from which a code host annotates lines. A cluster has one result for each kind of risk.</summary>
internal static class SarifLog
{
    private static readonly Dictionary<string, string> Rules = new()
    {
        ["lost"] = "Acknowledged writes can be lost",
        ["down"] = "The cluster can stay down until an operator acts",
        ["unknown"] = "The files do not show whether the cluster is safe",
    };

    public static string Create(IEnumerable<(Finding Finding, Risk[] Risks)> findings)
    {
        IEnumerable<JsonNode> rules =
            Rules.Select(static rule => new JsonObject { ["id"] = rule.Key, ["shortDescription"] = new JsonObject { ["text"] = rule.Value } });
        IEnumerable<JsonNode> results =
            from found in findings
            from same in found.Risks.GroupBy(static risk => (risk.Kind, risk.Reason))
            select ResultOf(found.Finding, [.. same]);
        var run = new JsonObject
        {
            ["tool"] = new JsonObject { ["driver"] = new JsonObject { ["name"] = "veche lab check", ["rules"] = new JsonArray([.. rules]) } },
            ["results"] = new JsonArray([.. results]),
        };
        return new JsonObject { ["version"] = "2.1.0", ["runs"] = new JsonArray(run) }.ToString();
    }

    private static JsonObject ResultOf(Finding finding, Risk[] risks)
    {
        (string kind, string? reason) = (risks[0].Kind, risks[0].Reason);
        string details = kind == "unknown"
            ? finding.Trouble ?? string.Join(". ", finding.Answer!.Unknown)
            : $"when {string.Join(", or ", risks.Select(static risk => risk.Failure!.Text))}";
        (string file, int line) = finding.Origin;
        var place = new JsonObject
        {
            ["artifactLocation"] = new JsonObject { ["uri"] = string.Join('/', file.Split('/', '\\').Select(Uri.EscapeDataString)) },
            ["region"] = new JsonObject { ["startLine"] = line },
        };
        return new JsonObject
        {
            ["ruleId"] = kind,
            ["level"] = reason is not null ? "note" : kind == "unknown" ? "warning" : "error",
            ["message"] = new JsonObject { ["text"] = $"{finding.Cluster}: {Rules[kind]}: {details}" },
            ["locations"] = new JsonArray(new JsonObject { ["physicalLocation"] = place }),
            ["suppressions"] = reason is null ? [] : new JsonArray(new JsonObject { ["kind"] = "external", ["justification"] = reason }),
        };
    }
}

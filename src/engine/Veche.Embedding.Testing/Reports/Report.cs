using System.Globalization;
using System.Text;
using System.Text.Json;
using Veche.Cli.Simulate.Report;
using Veche.Embedding.Testing.Clusters;
using static Veche.Cli.Simulate.Report.EventRows;

namespace Veche.Embedding.Testing.Reports;

/// <summary>Writes a cluster's run as one self-contained HTML page.</summary>
internal static class Report
{
    private const int MaxSlugLength = 60;

    /// <summary>Returns the path of the page.</summary>
    public static string Write(string directory, UserScenario cluster, FailureText? failure)
    {
        using var run = new MemoryStream();
        using (var json = new Utf8JsonWriter(run))
        {
            json.WriteStartObject();
            WriteRun(json, cluster, failure);
            EventRows.Write(json, cluster.Trace!.Events);
            json.WriteEndObject();
        }

        string title = $"{cluster.Subject.Name}, seed {cluster.Seed}: {failure?.Found.Violation.Title ?? "passed"}";
        string slug = string.Join(
            '-', string.Concat(title.Select(static c => char.IsAsciiLetterOrDigit(c) ? c : ' ')).Split(' ', StringSplitOptions.RemoveEmptyEntries));
        string path = Path.Combine(Directory.CreateDirectory(directory).FullName, $"{slug[..Math.Min(slug.Length, MaxSlugLength)]}.html");

        // Tests that run in parallel may fail in the same way.
        string temporary = $"{path}.{Guid.NewGuid():N}";
        File.WriteAllText(temporary, PageTemplate.Fill(title, Encoding.UTF8.GetString(run.ToArray())));
        File.Move(temporary, path, overwrite: true);
        return path;
    }

    private static void WriteRun(Utf8JsonWriter json, UserScenario cluster, FailureText? failure)
    {
        json.WriteString("seed", cluster.Seed.ToString(CultureInfo.InvariantCulture));
        json.WriteString("command", $".Replay({cluster.Seed})");
        json.WriteString("scenario", cluster.Subject.Name);
        json.WriteNumber("endNs", cluster.NowNs);
        json.WriteNumber("nodes", cluster.Plan.Members);
        json.WriteNumber("members", cluster.Hosts.Count);
        json.WriteNumber("clients", cluster.Plan.Clients);
        json.WriteNumber("dropped", cluster.Trace!.Dropped);
        json.WriteNumber("completeFromNs", cluster.Trace.CompleteFromNs);
        if (failure is not null)
        {
            json.WriteStartObject("violation");
            json.WriteString("property", failure.Found.Violation.Title);
            json.WriteString("detail", $"In this cluster: {failure.Found.Violation.Message}");
            json.WriteString("explanation", $"In the shortest history: {failure.Explanation().TrimEnd()}");
            json.WriteNumber("timeNs", cluster.NowNs);
            json.WriteEndObject();
        }

        SimulationSummary summary = cluster.Summary;
        WriteTexts(json, "faults", ["crashes", "partitions", "membership changes", "lost replies"]);
        WriteTexts(json, "unusual", [$"a snapshot every {cluster.Plan.Member.SnapshotEntries} entries"]);
        json.WriteStartObject("counts");
        json.WriteNumber("commands", summary.Commands);
        json.WriteNumber("duplicates", summary.Duplicates);
        json.WriteNumber("crashes", summary.Crashes);
        json.WriteNumber("partitions", summary.Partitions);
        json.WriteNumber("membership changes", summary.MembershipChanges);
        json.WriteNumber("snapshots loaded", summary.SnapshotsLoaded);
        json.WriteEndObject();
    }
}

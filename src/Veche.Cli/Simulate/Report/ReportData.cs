using System.Globalization;
using System.Text;
using System.Text.Json;
using Veche.Simulation;
using Veche.Simulation.Tracing;
using static Veche.Cli.Simulate.Report.EventRows;

namespace Veche.Cli.Simulate.Report;

/// <summary>A run as JSON. The writer's own escaping leaves no <c>&lt;</c> in any text, so nothing in it can end the script element that holds it.</summary>
internal static class ReportData
{
    public static string Write(SimulationResult result, TraceRecorder trace, string command, Cast? cast) =>
        Write(json => WriteRun(json, result, command), cast, result.Plan.Nodes, trace.Events, trace.Dropped, trace.CompleteFromNs);

    public static string Write(Action<Utf8JsonWriter> writeHead, Cast? cast, int nodes, IReadOnlyList<TraceEvent> events, long dropped, long completeFromNs)
    {
        using var stream = new MemoryStream();
        using (var json = new Utf8JsonWriter(stream))
        {
            json.WriteStartObject();
            writeHead(json);
            if (cast is not null)
            {
                WriteCast(json, cast);
            }

            json.WriteNumber("dropped", dropped);
            json.WriteNumber("completeFromNs", completeFromNs);
            WriteEvents(json, nodes, events);
            json.WriteEndObject();
        }

        return Encoding.UTF8.GetString(stream.GetBuffer(), 0, (int)stream.Length);
    }

    private static void WriteRun(Utf8JsonWriter json, SimulationResult result, string command)
    {
        SimulationPlan plan = result.Plan;

        // A number of a browser does not hold every seed.
        json.WriteString("seed", plan.Seed.ToString(CultureInfo.InvariantCulture));
        json.WriteString("command", command);
        json.WriteString("scenario", plan.Scenario);
        json.WriteString("eventHash", result.EventHash.ToString("x16", CultureInfo.InvariantCulture));
        json.WriteNumber("endNs", result.TimeNs);
        json.WriteNumber("nodes", plan.Nodes);
        json.WriteNumber("clients", plan.AllClients);
        json.WriteString("unrecoverable", result.Unrecoverable);
        if (result.Violation is { } violation)
        {
            json.WriteStartObject("violation");
            json.WriteString("property", violation.Property);
            json.WriteString("detail", violation.Detail);
            json.WriteNumber("timeNs", violation.TimeNs);
            json.WriteEndObject();
        }

        WriteTexts(json, "faults", plan.Faults.MeanIntervalMs.Keys.Select(static kind => kind.ToString()));
        WriteTexts(json, "unusual", plan.Buggified);
        json.WriteStartObject("counts");
        foreach ((string name, long count) in result.Counts)
        {
            json.WriteNumber(name, count);
        }

        json.WriteEndObject();
    }

    private static void WriteCast(Utf8JsonWriter json, Cast cast)
    {
        json.WriteStartObject("cast");
        json.WriteString("title", cast.Title);
        json.WriteString("term", cast.Term);
        WriteTexts(json, "members", cast.Members);
        json.WriteStartObject("roles");
        foreach ((TraceRole role, string name) in cast.Roles)
        {
            json.WriteString(role.ToString(), name);
        }

        json.WriteEndObject();
        json.WriteEndObject();
    }

    private static void WriteEvents(Utf8JsonWriter json, int nodes, IReadOnlyList<TraceEvent> events)
    {
        json.WriteNumber(
            "members", Math.Max(nodes, events.Count == 0 ? 0 : events.Max(static happened => Math.Max(happened.Member, happened.Other)) + 1));
        EventRows.Write(json, events);
    }
}

using System.Text.Json;
using Veche.Checking.Histories;
using Veche.Cli.Client;
using Veche.Cli.Simulate.Report;
using Veche.Drills;
using Veche.Simulation.Faults;
using Veche.Simulation.Tracing;
using static System.FormattableString;
using Shown = Veche.Simulation.Clients;

namespace Veche.Cli.Drills;

/// <summary>The result as text and as files. The timeline is the simulator's page.</summary>
internal static class DrillReport
{
    private const int MaxOperationsShown = 100_000;

    public static IEnumerable<string> Lines(DrillResult result) =>
        [Heading(result), .. Disturbances(result), .. Table(result), .. Findings(result), $"verdict: {result.Verdict}"];

    public static string Json(DrillResult result) => JsonSerializer.Serialize(result, OutputJson.Indented.DrillResult);

    public static void Write(string directory, Recording recording, DrillResult result)
    {
        Directory.CreateDirectory(directory);
        using FileStream history = File.Create(Path.Combine(directory, "history.jsonl"));
        Recording.WriteHistory(history, recording.History());
        using FileStream locks = File.Create(Path.Combine(directory, "locks.jsonl"));
        Recording.WriteHistory(locks, recording.Holds.SelectMany(static hold =>
            new[] { hold with { Function = Function.Acquire, EndNs = hold.StartNs }, hold with { Function = Function.Release, StartNs = hold.EndNs } }));
        File.WriteAllLines(
            Path.Combine(directory, "watches.jsonl"),
            recording.Watches.Concat(recording.SurveyWatches).Select(
                watch => JsonSerializer.Serialize(watch.ToRecord(recording.Members[watch.Member], result.Prefix), OutputJson.Lines.WatchRecord)));
        File.WriteAllText(Path.Combine(directory, "result.json"), Json(result) + "\n");
        File.WriteAllText(Path.Combine(directory, "report.html"), Page(recording, result));
    }

    private static string Heading(DrillResult result) =>
        Invariant($"drill of {result.System} {string.Join(", ", result.Members.Select(static member => member.Version).OfType<string>().Distinct())}, ")
        + Invariant($"cluster {result.ClusterId}, at {result.StartedAt:yyyy-MM-dd HH:mm:ss} UTC");

    private static IEnumerable<string> Table(DrillResult result)
    {
        string[][] rows =
        [
            ["member", "requests", "errors", "outside faults", "watch delay, median", "max", "keys", "hash"],
            .. result.Members.Select(static member => (string[])
            [
                member.Name, $"{member.Operations}", $"{member.Errors}", $"{member.ErrorsOutsideFaults}", Ms(member.MedianWatchDelayMs),
                    Ms(member.MaxWatchDelayMs),
                member.Keys is { } keys ? $"{keys}" : "-", member.Hash is { } hash ? $"{hash}" : "-",
            ]),
        ];
        return rows.Select(row => string.Join("  ", row.Select((cell, i) => cell.PadRight(rows.Max(other => other[i].Length)))).TrimEnd());
    }

    private static string Ms(double? delay) => delay is null ? "-" : Invariant($"{delay:0} ms");

    private static string Decided(bool? holds) => holds switch { true => "yes", false => "no", null => "unknown" };

    private static IEnumerable<string> Disturbances(DrillResult result) =>
    [
        .. result.Faults.Select(static fault => Invariant($"{fault.Plan} at {fault.AtSeconds:0.0} s: {fault.Action}, ")
            + Invariant($"{(fault.Observed ? "observed" : "not observed")}; longest pause of writes {fault.PauseSeconds:0.00} s")
            + (fault.LockHeld ? "; a lease and its lock were kept" : null)),
        .. result.Failovers.Select(static change =>
            Invariant($"election at {change.AtSeconds:0.0} s: {change.From} led, now {change.To}; writes paused for {change.PauseSeconds:0.00} s")),
    ];

    private static IEnumerable<string> Findings(DrillResult result) =>
    [
        .. Counts(result).Select(static count => $"{count.Name + ":",-26}{count.Value}"),
        .. result.NotTested.Select(static gap => $"not tested: {gap}"),
        .. result.Leftovers.Select(static leftover => $"left over: {leftover}"),
        .. result.Anomalies.Select(static anomaly => $"{anomaly.Kind}: {anomaly.Example}"),
        .. result.Unknowns.Select(static cause => $"unknown: {cause}"),
    ];

    private static (string Name, string Value)[] Counts(DrillResult result) =>
    [
        ("acknowledged writes lost", result.LostWrites is { } lost ? $"{lost} of {result.CheckedWrites}" : "unknown"),
        ("phantom writes", $"{result.PhantomWrites}"),
        ("members agree", Decided(result.MembersAgree)),
        ("wrong answers", $"{result.WrongAnswers} of {result.Answers}"),
        ("stale reads", $"{result.StaleReads} of {result.Reads}"),
        ("missed events", result.MissedEvents is { } missed ? $"{missed} of {result.Events + missed}" : "unknown"),
        ("overlapping lock holders", $"{result.OverlappingLocks} of {result.Locks}"),
        ("linearizable", Decided(result.Linearizable)),
    ];

    private static string Page(Recording recording, DrillResult result)
    {
        Call[] calls = [.. recording.Calls.Concat(recording.Holds).Where(call => call.StartNs < recording.EndNs).OrderBy(static call => call.EndNs)];
        int dropped = Math.Max(0, calls.Length - MaxOperationsShown);
        string[] clients = [.. calls.Select(static call => call.Client).Distinct().Order(StringComparer.Ordinal)];
        IEnumerable<TraceEvent> events =
        [
            .. recording.Samples.GroupBy(static sample => sample.Member).SelectMany(samples => EventsOf(samples, recording.StartNs)),
            .. recording.Steps.SelectMany(step => step.Members.Select(member => EventOf(step, member, recording.StartNs))),
            .. calls.Skip(dropped).Select(call => EventOf(call, Array.IndexOf(clients, call.Client), recording)),
        ];
        var cast = new Cast(result.System!, recording.Members, new Dictionary<TraceRole, string>
        {
            [TraceRole.Candidate] = "no leader",
            [TraceRole.PreCandidate] = "no leader",
            [TraceRole.Down] = "no answer",
        }, "term");
        return PageTemplate.Fill($"Veche: drill, {result.Verdict}", ReportData.Write(
            WriteHead, cast, recording.Members.Count, [.. events.OrderBy(static happened => happened.TimeNs)], dropped,
            dropped == 0 ? 0 : calls[dropped].EndNs - recording.StartNs));

        void WriteHead(Utf8JsonWriter json)
        {
            json.WriteString("name", $"drill of {result.System}");
            json.WriteString("verdict", result.Verdict);
            json.WriteString("faultLane", "faults");
            json.WriteString("command", result.Command);
            json.WriteNumber("endNs", recording.EndNs - recording.StartNs);
            json.WriteNumber("nodes", recording.Members.Count);
            json.WriteNumber("clients", clients.Length);
            EventRows.WriteTexts(json, "clientNames", clients);
            EventRows.WriteTexts(json, "summary",
            [
                Heading(result), .. Findings(result), .. Disturbances(result),
                .. result.Members.Select(static member => $"{member.Name} at {member.Endpoint}: {member.Errors} errors in {member.Operations} requests, "
                    + $"{member.ErrorsOutsideFaults} outside faults; watch delay up to {Ms(member.MaxWatchDelayMs)}"),
            ]);
            EventRows.WriteTexts(json, "faultNames", ["cut off", "slowed, or leadership moved", "killed or frozen"]);
            if (result.Anomalies is [var first, ..])
            {
                json.WriteStartObject("violation");
                json.WriteString("property", first.Kind);
                json.WriteString("detail", first.Example);
                json.WriteNumber("timeNs", (long)(first.AtSeconds * 1e9));
                json.WriteEndObject();
            }

            json.WriteStartObject("counts");
            result.Operations.ToList().ForEach(count => json.WriteNumber($"operations: {count.Key}", count.Value));
            json.WriteEndObject();
        }
    }

    private static IEnumerable<TraceEvent> EventsOf(IEnumerable<Sample> samples, long startNs) => samples.Zip(samples.Prepend(null))
        .Where(static pair => pair.First with { TimeNs = pair.Second?.TimeNs ?? 0 } != pair.Second)
        .Select(pair => new TraceEvent
        {
            TimeNs = pair.First.TimeNs - startNs,
            Kind = pair.First.State == MemberState.Silent ? TraceKind.Stop
                : pair.First.State == pair.Second?.State && pair.First.Term == pair.Second.Term ? TraceKind.Progress
                : TraceKind.Role,
            Member = pair.First.Member,
            Role = pair.First.State switch
            {
                MemberState.Silent => TraceRole.Down,
                MemberState.Leaderless => TraceRole.Candidate,
                MemberState.Leader => TraceRole.Leader,
                _ => TraceRole.Follower,
            },
            Term = pair.First.Term,
            Index = pair.First.Commit,
            Commit = pair.First.Commit,
            Applied = pair.First.Applied,
            Text = pair.First.State == MemberState.Silent ? "does not answer" : $"committed {pair.First.Commit}",
        });

    private static TraceEvent EventOf(Step step, int member, long startNs) => new()
    {
        TimeNs = step.StartNs - startNs,
        EndNs = step.EndNs - startNs,
        Kind = TraceKind.Fault,
        Fault = step.Plan.Fault switch
        {
            Fault.Cut => FaultKind.Partition,
            Fault.Kill => FaultKind.Kill,
            Fault.Freeze => FaultKind.Pause,
            _ => FaultKind.SlowLink,
        },
        Member = member,
        Members = [member],
        Text = step.WasObserved ? step.Action : $"{step.Action} (not observed)",
    };

    private static TraceEvent EventOf(Call call, int client, Recording recording) => new()
    {
        TimeNs = call.EndNs - recording.StartNs,
        CallNs = call.StartNs - recording.StartNs,
        Kind = TraceKind.Operation,
        Member = call.Member,
        Client = client,
        Outcome = call.Outcome switch { Outcome.Ok => Shown.Outcome.Done, Outcome.Fail => Shown.Outcome.Refused, _ => Shown.Outcome.Unknown },
        Operation = call is { Function: Function.Read or Function.List or Function.Ttl or Function.Watch } or { Probe.RequestRange: not null }
            ? Shown.OperationKind.Get
            : Shown.OperationKind.Put,
        Text = $"{call.Name} {call.Key[(call.Key.LastIndexOf('/') + 1)..]}{(call.Value is null ? null : " = ")}{call.Value} "
            + $"at {recording.Members[call.Member]}: {call.Outcome switch { Outcome.Ok => "done", Outcome.Fail => "failed", _ => "outcome unknown" }}",
    };
}

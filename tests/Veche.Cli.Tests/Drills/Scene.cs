using Veche.Checking.Histories;
using Veche.Drills;
using Veche.Drills.Judging;

namespace Veche.Cli.Tests.Drills;

/// <summary>A recording of three members that has only what a test adds. Times are in milliseconds.</summary>
internal sealed class Scene
{
    public const long Ms = 1_000_000;

    public Scene() => Recording = new Recording(Targets) { StartNs = 0, EndNs = 60_000 * Ms };

    public Target[] Targets { get; } = [.. Enumerable.Range(0, 3).Select(static i => new Target(i, $"m{i + 1}", $"url{i}", TargetKind.Voter, (ulong)i + 10))];

    public Recording Recording { get; }

    public DrillSettings Settings { get; set; } = new() { Plans = [], Prefix = "/" };

    public Evidence Seen => new(Recording, Settings);

    public DrillResult Result => new(Recording, Settings);

    /// <summary>A call that m1 answers after 100 ms.</summary>
    public static Call Answer(string function, long startMs = 0, long revision = 0, string key = "/a") =>
        new($"{function}{startMs}", 0, Enum.Parse<Function>(function, ignoreCase: true), key, "v", startMs * Ms, (startMs + 100) * Ms, Outcome.Ok)
        {
            IsAnswered = true,
            Revision = revision,
            From = (0, 10),
        };

    public static Call Failure(string function, long startMs, string error) =>
        Answer(function, startMs) with { IsAnswered = false, Outcome = Outcome.Info, Error = error };

    public static Call CopyAt(int member, long revision, params Item[] found) =>
        Answer("copy", 50_000, revision, "/") with { Member = member, Query = new Query("0"), Found = found, Count = found.Length };

    public static Item Stored(string key, long revision, long lease = 0) => new(key, "v", revision, revision, 1, lease);

    public static Change Put(string key, long revision, long lease = 0) => new(revision, key, Stored(key, revision, lease));

    public static Change Deletion(string key, long revision) => new(revision, key, null);

    public static Watched WatchAt(int member, long timeMs, params Change[] changes) =>
        new(member, 1, [.. changes.GroupBy(static change => change.Revision).Select(same => new Delivery(timeMs * Ms, same.Key, [.. same]))]);

    public static string Examples(IEnumerable<Violation> violations) => string.Join('|', violations.Select(static violation => violation.Example));

    public void Add(params IEnumerable<Call> calls) => calls.ToList().ForEach(Recording.Calls.Enqueue);

    public void Watch(params Change[] changes) => Watch(0, changes);

    /// <summary>Adds the watch of the next member.</summary>
    public void Watch(long timeMs, params Change[] changes) => Recording.Watches.Enqueue(WatchAt(Recording.Watches.Count, timeMs, changes));
}

using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;
using Veche.Checking.Histories;

namespace Veche.Drills;

/// <summary>A member's answer to a status request.</summary>
internal sealed record Sample(long TimeNs, int Member, MemberState State, long Term = 0, long Commit = 0, long Applied = 0);

internal enum MemberState
{
    Silent,
    Leaderless,
    Follower,
    Leader,
}

/// <summary>One fault, from the start of its command to the start of its undo.</summary>
internal sealed record Step(DrillPlan Plan, string Action, int[] Members, long StartNs, long EndNs, bool WasObserved);

/// <summary>A member's answer to <c>HashKV</c>. Hashes are comparable when both revisions are equal.</summary>
internal sealed record StoreHash(int Member, long Revision, long CompactRevision, uint Hash);

/// <summary>All that a drill has seen. Members are numbered by their place in <see cref="Targets"/>. Thread-safe.</summary>
internal sealed class Recording(IReadOnlyList<Target> targets)
{
    public const int MaxCalls = 1_000_000;

    public static long NowNs => (long)(Stopwatch.GetTimestamp() * (1e9 / Stopwatch.Frequency));

    public IReadOnlyList<Target> Targets => targets;

    public IReadOnlyList<string> Members { get; } = [.. targets.Select(static target => target.Name)];

    public ulong ClusterId { get; init; }

    public DateTime StartedAt { get; } = DateTime.UtcNow;

    public long StartNs { get; init; } = NowNs;

    /// <summary>When the clients stopped.</summary>
    public long EndNs { get; set; }

    public ConcurrentQueue<Call> Calls { get; } = [];

    /// <summary>When each client began the call that it is waiting for.</summary>
    public ConcurrentDictionary<RecordingClient, long> Pending { get; } = [];

    /// <summary>The times in which a client held a lock and its lease was certainly valid.</summary>
    public ConcurrentQueue<Call> Holds { get; } = [];

    /// <summary>One at each member, of all of the drill's keys.</summary>
    public ConcurrentQueue<Watched> Watches { get; } = [];

    public ConcurrentQueue<Watched> SurveyWatches { get; } = [];

    public ConcurrentQueue<Sample> Samples { get; } = [];

    public ConcurrentQueue<Step> Steps { get; } = [];

    /// <summary>A call that began in one of these periods has ended, and its event was awaited, before the next fault.</summary>
    public ConcurrentQueue<(long FromNs, long ToNs)> Calms { get; } = [];

    /// <summary>The revision of the drill's last write, which every watch has to reach; null when that write has failed.</summary>
    public long? LastRevision { get; set; }

    /// <summary>Some of the drill's revisions were compacted before its end.</summary>
    public bool WasCompacted { get; set; }

    public ConcurrentQueue<StoreHash> Hashes { get; } = [];

    /// <summary>Members that left the cluster during the drill.</summary>
    public IReadOnlyList<int> Removed { get; set; } = [];

    /// <summary>Faults under which the cluster stopped although it had a quorum.</summary>
    public ConcurrentQueue<string> Outages { get; } = [];

    /// <summary>What keeps the verdict from being "passed" without showing a fault of the cluster.</summary>
    public ConcurrentQueue<string> Unknowns { get; } = [];

    /// <summary>Checks that do not apply to this user or cluster.</summary>
    public ConcurrentQueue<string> NotTested { get; } = [];

    public double Seconds(long timeNs) => Math.Round((timeNs - StartNs) / 1e9, 3);

    /// <summary>The operations on single keys, and a last read of each key from the closing test.</summary>
    public IEnumerable<Call> History()
    {
        Call[] calls = [.. Calls.Where(static call => call.Function is Function.Read or Function.Write or Function.Cas or Function.Delete)];
        if (Calls.FirstOrDefault(static call => call is { Function: Function.Copy, IsAnswered: true, MayBeStale: false }) is not { } copy)
        {
            return calls;
        }

        ILookup<string, Item> stored = copy.Found.ToLookup(static item => item.Key);
        return calls.Concat(calls.Select(static call => call.Key).Distinct().Select((key, number) =>
            new Call($"final{number}", -1, Function.Read, key, stored[key].FirstOrDefault()?.Value, copy.StartNs, copy.EndNs, Outcome.Ok)));
    }

    /// <summary>In the format of <c>veche check</c>, where a deletion is a write of null.</summary>
    public static void WriteHistory(Stream stream, IEnumerable<Call> calls)
    {
        using var json = new Utf8JsonWriter(stream);
        foreach ((Call call, bool isStart, long time) in calls
            .SelectMany(static call => new[] { (call, true, Time: call.StartNs), (call, false, Time: call.EndNs) }).OrderBy(static line => line.Time))
        {
            json.WriteStartObject();
            json.WriteString("process", call.Client);
            json.WriteString("type", isStart ? "invoke" : call.Outcome.ToString().ToLowerInvariant());
            json.WriteString("f", call.Function == Function.Delete ? "write" : call.Name);
            json.WriteString("key", call.Key);
            if (call.Expected is null)
            {
                json.WriteString("value", isStart && call.Function == Function.Read ? null : call.Value);
            }
            else
            {
                json.WriteStartArray("value");
                json.WriteStringValue(call.Expected);
                json.WriteStringValue(call.Value);
                json.WriteEndArray();
            }

            json.WriteNumber("time", time);
            json.WriteEndObject();
            json.Flush();
            json.Reset();
            stream.WriteByte((byte)'\n');
        }
    }
}

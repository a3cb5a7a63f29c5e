using Veche.Remote;

namespace Veche.Drills.Judging;

/// <summary>How one member, or another endpoint, served its clients. Delays are from a write's acknowledgement to its event, outside the faults.</summary>
internal sealed class MemberResult
{
    /// <summary>One failure can be chance. More are too many above this share.</summary>
    private const double MaxShare = 0.05;

    private readonly List<string> _unknowns = [];

    /// <summary>Not public, or the JSON generator would take in all that a recording holds.</summary>
    internal MemberResult(Evidence seen, Target target)
    {
        (Name, Endpoint, Version) = (target.Name, target.Endpoint, target.Version);
        (Id, Kind) = (target.Id is { } id ? Texts.Id(id) : null, target.Kind.ToString().ToLowerInvariant());
        (long FromNs, long ToNs)[] calms = [.. seen.Recording.Calms];
        bool IsCalm(Call call) => Array.Exists(calms, calm => call.StartNs >= calm.FromNs && call.StartNs <= calm.ToNs);
        Call[] calls = [.. seen.Calls.Where(call => call.Member == target.Number)];
        Call[] calm = [.. calls.Where(IsCalm)];
        (Operations, Errors, ErrorsOutsideFaults) = (calls.Length, calls.Count(IsError), calm.Count(IsError));
        FirstError = (calm.FirstOrDefault(IsError) ?? calls.FirstOrDefault(IsError))?.Error;
        Keys = seen.Copies.FirstOrDefault(copy => copy.Member == target.Number)?.Found.Count;
        Hash = seen.Recording.Hashes.FirstOrDefault(hash => hash.Member == target.Number)?.Hash;
        if (target.Problem is not null)
        {
            _unknowns.Add($"{Name} was unhealthy before the drill: {target.Problem}");
        }

        if (calm.GroupBy(static call => call.Name).Select(static kind => (Name: $"requests to {kind.Key}", Calls: kind.ToArray()))
            .Prepend((Name: "requests", Calls: calm))
                .FirstOrDefault(static kind => AreTooMany(kind.Calls.Count(IsError), kind.Calls.Length)) is ({ } name, { } some))
        {
            string error = some.First(IsError).Error!;
            _unknowns.Add($"{Name} did not serve outside the faults: {some.Count(IsError)} of {some.Length} {name} failed: {error}"
                + (error == "no answer in time" ? ". If that is usual here, raise --request-timeout" : null));
        }

        if (!seen.Recording.Removed.Contains(target.Number)
            && calls.FirstOrDefault(call => call is { IsAnswered: true, IsEarly: false, IsAboutKeys: true }
            && call.From != (seen.Recording.ClusterId, target.Id ?? call.From.Member)) is { } foreign)
        {
            _unknowns.Add(
                $"an answer at {Endpoint} came from member {Texts.Id(foreign.From.Member)} of cluster {Texts.Id(foreign.From.Cluster)}, not from {Name}. "
                + "Each member needs a client URL of its own");
        }

        if (seen.Watches.FirstOrDefault(watch => watch.Member == target.Number) is { } watched)
        {
            (Events, MissedEvents) = (watched.Changes.Count(), WatchCheck.Missed(seen, watched));
            double[] delays = DelaysMs(watched, seen.Calls.Where(call => calms.Length == 0 || IsCalm(call)));
            (MedianWatchDelayMs, MaxWatchDelayMs) = delays.Length == 0 ? (default(double?), default(double?)) : (delays[delays.Length / 2], delays[^1]);
            int late = delays.Count(delay => delay > seen.Settings.RequestTimeout.TotalMilliseconds);
            if (calms.Length > 0 && AreTooMany(late, delays.Length))
            {
                _unknowns.Add(FormattableString.Invariant(
                    $"{Name} delivered {late} of {delays.Length} events later than --request-timeout outside the faults, by up to {delays[^1] / 1000:0.0} s"));
            }
        }
    }

    public string Name { get; }

    /// <summary>voter, learner, witness, or route for an endpoint that no member advertises.</summary>
    public string Kind { get; }

    public string? Id { get; }

    public string Endpoint { get; }

    public string? Version { get; }

    public int Operations { get; }

    public int Errors { get; }

    public int ErrorsOutsideFaults { get; }

    public string? FirstError { get; }

    public int? Events { get; }

    public int? MissedEvents { get; }

    public double? MedianWatchDelayMs { get; }

    public double? MaxWatchDelayMs { get; }

    /// <summary>How many of the drill's keys it had at the end.</summary>
    public int? Keys { get; }

    public uint? Hash { get; }

    internal IReadOnlyList<string> Unknowns => _unknowns;

    private static bool IsError(Call call) => call.Error is not null;

    private static bool AreTooMany(int bad, int all) => bad > Math.Max(1, MaxShare * all);

    private static double[] DelaysMs(Watched watch, IEnumerable<Call> calls) =>
    [
        .. watch.Deliveries.SelectMany(static delivery => delivery.Changes.Select(change => (Place: EventLog.PlaceOf(change), delivery.TimeNs)))
            .Join(
                calls.Where(static call => call.IsAcknowledgedWrite),
                static told => told.Place,
                static call => (call.Revision, call.Key),
                static (told, call) => Math.Round(Math.Max(0, told.TimeNs - call.EndNs) / 1e6, 1))
            .Order(),
    ];
}

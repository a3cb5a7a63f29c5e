using Veche.Checking.Histories;

namespace Veche.Drills.Judging;

/// <summary>One instance of a broken guarantee.</summary>
internal readonly record struct Violation(string Kind, string Example, long TimeNs);

/// <summary>A finished recording, with what several checks derive from it. The checks are pure functions of this.</summary>
internal sealed class Evidence
{
    public Evidence(Recording recording, DrillSettings settings)
    {
        (Recording, Settings, Calls, Watches) = (recording, settings, [.. recording.Calls], [.. recording.Watches.OrderBy(static watch => watch.Member)]);
        Copies = [.. Calls.Where(static call => call is { Function: Function.Copy, IsAnswered: true }).OrderBy(static call => call.Member)];
        Log = new EventLog(Watches, Copies.SelectMany(static copy => copy.Found.Distinct()).Where(item => IsInLedger(item.Key))
            .CountBy(static item => item).Where(votes => votes.Value == Copies.Length).Select(static votes => votes.Key));
        ForeignDeletions = [.. FindForeignDeletions()];
    }

    public Recording Recording { get; }

    public DrillSettings Settings { get; }

    public Call[] Calls { get; }

    public Watched[] Watches { get; }

    /// <summary>Each member's keys at the end.</summary>
    public Call[] Copies { get; }

    public EventLog Log { get; }

    /// <summary>Deletions of keys without a lease that none of the drill's clients can have caused.</summary>
    public Change[] ForeignDeletions { get; }

    public bool IsInLedger(string key) => key.StartsWith(Settings.LedgerPrefix, StringComparison.Ordinal);

    public string NameOf(int member) => Recording.Members[member];

    private static bool MayDelete(Call call, string key) =>
        Requests.Leaves(call.ToRequest()).Any(leaf => leaf.RequestDeleteRange is { } deletion && KeyRange.Of(deletion.Key, deletion.RangeEnd).Contains(key));

    /// <summary>Each call with an unknown outcome explains one deletion of a key.</summary>
    private IEnumerable<Change> FindForeignDeletions()
    {
        Call[] calls = [.. Calls.Where(static call => call.Function is Function.Delete or Function.Probe)];
        ILookup<long, Call> acknowledged = calls.Where(static call => call.IsAcknowledgedWrite).ToLookup(static call => call.Revision);
        Call[] open = [.. calls.Where(static call => call.Outcome == Outcome.Info)];
        return Log.Changes
            .Where(change => change.Item is null && Log.At(change.Key, change.Revision - 1) is { Lease: 0 })
            .Where(change => !acknowledged[change.Revision].Any(call => MayDelete(call, change.Key)))
            .GroupBy(static change => change.Key)
            .SelectMany(changes => changes.Skip(IsInLedger(changes.Key) ? 0 : open.Count(call => MayDelete(call, changes.Key))));
    }
}

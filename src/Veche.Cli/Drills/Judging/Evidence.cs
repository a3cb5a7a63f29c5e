using Veche.Checking.Histories;

namespace Veche.Cli.Drills.Judging;

/// <summary>One instance of a broken guarantee.</summary>
internal readonly record struct Violation(string Kind, string Example, long TimeNs);

/// <summary>A finished recording, with what several checks derive from it. The checks are pure functions of this.</summary>
internal sealed class Evidence
{
    public Evidence(Recording recording, DrillSettings settings)
    {
        (Recording, Settings, Calls, Watches) = (recording, settings, [.. recording.Calls], [.. recording.Watches.OrderBy(static watch => watch.Member)]);
        Copies = [.. Calls.Where(static call => call is { Function: "copy", IsAnswered: true }).OrderBy(static call => call.Member)];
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

    private IEnumerable<Change> FindForeignDeletions()
    {
        Call[] deletes = [.. Calls.Where(static call => call.Function == "delete")];
        HashSet<(long, string)> acknowledged = [.. deletes.Where(static call => call.IsAcknowledgedWrite).Select(static call => (call.Revision, call.Key))];
        ILookup<string, Call> open = deletes.Where(static call => call.Outcome == Outcome.Info).ToLookup(static call => call.Key);
        return Log.Changes
            .Where(change => change.Item is null && Log.At(change.Key, change.Revision - 1) is { Lease: 0 } && !acknowledged.Contains(EventLog.PlaceOf(change)))
            .GroupBy(static change => change.Key)
            .SelectMany(changes => changes.Skip(open[changes.Key].Count()));
    }
}

using Veche.Checking.Watching;

namespace Veche.Drills.Judging;

/// <summary>Judges each member's watch against the log, and the log's versions against each other.</summary>
internal static class WatchCheck
{
    public static IEnumerable<Violation> WrongEvents(Evidence seen)
    {
        var truth = new TrueLog(seen.Log.Changes.Select(static change => new TrueEvent(change.Revision, change.Key, change.Item?.Value)));
        foreach (Watched watch in seen.Watches.Concat(seen.Recording.SurveyWatches.Where(watch => watch.Through <= seen.Log.Through)))
        {
            WatchRecord record = watch.ToRecord(seen.NameOf(watch.Member), seen.Settings.Prefix);
            if (WatchChecker.Check(record, truth).Violations is [var first, ..])
            {
                yield return new Violation("wrong watch", first.Text, seen.Recording.EndNs);
            }

            foreach (Delivery delivery in watch.Deliveries)
            {
                if (delivery.Changes.Select(change => Fault(seen, watch, delivery, change)).OfType<string>().FirstOrDefault() is { } fault)
                {
                    yield return new Violation("wrong watch", $"watch {record.Name}: {fault}", delivery.TimeNs);
                }
            }
        }
    }

    /// <summary>Events that a watch has skipped, or has not delivered by the end. What a compaction took away does not count.</summary>
    public static int Missed(Evidence seen, Watched watch)
    {
        long through =
            watch.IsCompacted || seen.Recording.Removed.Contains(watch.Member) ? watch.Through : Math.Max(watch.Through, seen.Recording.LastRevision ?? 0);
        IEnumerable<(long Revision, string Key)> happened = seen.Log.Changes.Select(EventLog.PlaceOf)
            .Concat(seen.Calls.Where(call => call.IsAcknowledgedWrite && call.Revision > seen.Log.Through).Select(static call => (call.Revision, call.Key)));
        return happened.Where(place => place.Revision <= through).Except(watch.Changes.Select(EventLog.PlaceOf)).Count();
    }

    public static IEnumerable<string> Unknowns(Evidence seen) =>
        from watch in seen.Watches
        where watch.Through < seen.Recording.LastRevision && !seen.Recording.Removed.Contains(watch.Member)
        select $"the watch at {seen.NameOf(watch.Member)}{(watch.IsCompacted ? ", which a compaction ended," : null)} "
            + $"got only to revision {watch.Through} of {seen.Recording.LastRevision}";

    private static string? Fault(Evidence seen, Watched watch, Delivery delivery, Change change)
    {
        Item? before = seen.Log.At(change.Key, change.Revision - 1);
        Item? expected = seen.Log.ChangeAt(change.Key, change.Revision)?.Item is { } agreed
            ? agreed with { Created = before?.Created ?? change.Revision, Version = (before?.Version ?? 0) + 1 }
            : null;

        Item? previous = watch.Shape is { WantsPrevious: false } ? null : before;

        // etcd leaves out a previous value that is compacted.
        bool isPreviousRight = change.Previous == previous || (change.Previous is null && seen.Recording.WasCompacted);
        return change switch
        {
            _ when change.Item != expected =>
                $"{Item.Show(change.Item)} is delivered in place of {Item.Show(expected)} for {change.Key} at revision {change.Revision}",
            { Item: null } when before is null => $"{change.Key} is deleted at revision {change.Revision}, and did not exist",
            _ when !isPreviousRight =>
                $"the event of revision {change.Revision} has the previous value {Item.Show(change.Previous)} in place of {Item.Show(previous)}",
            _ when delivery.Revision < change.Revision => $"the event of revision {change.Revision} comes with the revision {delivery.Revision}",
            _ => null,
        };
    }
}

using Veche.Checking.Histories;

namespace Veche.Cli.Drills.Judging;

/// <summary>Judges every field of every answer about keys: by the log at the answer's revision, and that revision by the time of the call.</summary>
internal static class AnswerCheck
{
    public static IEnumerable<Violation> WrongAnswers(Evidence seen)
    {
        var living = new SortedSet<string>(StringComparer.Ordinal);
        int applied = 0;
        foreach (Call call in seen.Calls.Where(call => call is { IsAnswered: true, IsEarly: false } && RevisionOf(call) <= seen.Log.Through)
            .OrderBy(RevisionOf))
        {
            long revision = RevisionOf(call);
            for (; applied < seen.Log.Changes.Count && seen.Log.Changes[applied] is var change && change.Revision <= revision; applied++)
            {
                _ = change.Item is null ? living.Remove(change.Key) : living.Add(change.Key);
            }

            Item[] Range(string from, string end) => [.. living.GetViewBetween(from, end).Where(key => key != end).Select(key => seen.Log.At(key, revision)!)];
            if (Fault(call, seen.Log, Range) is { } fault)
            {
                yield return new Violation(
                    "wrong answer", $"{seen.NameOf(call.Member)} answered a {call.Function} of {call.Key} at revision {revision} {fault}", call.EndNs);
            }
        }
    }

    /// <summary>An answer has at least the revision of each that came before its request. A write has a higher one, and shares it with no other.</summary>
    public static IEnumerable<Violation> WrongRevisions(Evidence seen)
    {
        Call[] calls = [.. seen.Calls.Where(static call => call is { IsAnswered: true, IsEarly: false } && IsAboutKeys(call))];
        HashSet<long> written = [];
        Call? newest = null;
        foreach ((Call call, bool isEnd, _) in calls.SelectMany(static call => new[] { (call, false, Time: call.StartNs), (call, true, Time: call.EndNs) })
            .OrderBy(static moment => moment.Time).ThenBy(static moment => moment.Item2))
        {
            if (isEnd)
            {
                newest = call.Revision > (newest?.Revision ?? 0) ? call : newest;
            }
            else if ((!call.MayBeStale && call.Revision < (newest?.Revision ?? 0) + (call.IsAcknowledgedWrite ? 1 : 0))
                || (call.IsAcknowledgedWrite && !written.Add(call.Revision)))
            {
                string earlier = newest?.Revision >= call.Revision ? $"after {seen.NameOf(newest.Member)} had shown {newest.Revision}" : "which is not its own";
                yield return new Violation(
                    "wrong revision", $"{seen.NameOf(call.Member)} answered a {call.Function} of {call.Key} with revision {call.Revision}, {earlier}",
                        call.EndNs);
            }
        }
    }

    /// <summary>
    /// Reads that miss a write which was acknowledged before they began. Lost writes are left out, and so are keys that another client deleted.
    /// </summary>
    public static IEnumerable<Violation> StaleReads(Evidence seen, IEnumerable<Call> lost)
    {
        HashSet<string> leftOut = [.. lost.Select(static call => call.Key), .. seen.ForeignDeletions.Select(static change => change.Key)];
        foreach (IGrouping<string, Call> ofKey in seen.Calls
            .Where(call => (call.IsAcknowledgedWrite || call is { Function: "read", Outcome: Outcome.Ok }) && !leftOut.Contains(call.Key))
            .GroupBy(static call => call.Key))
        {
            long newest = 0;
            foreach (Call call in ofKey.OrderBy(static call => call.IsAcknowledgedWrite ? call.EndNs : call.StartNs))
            {
                if (call.IsAcknowledgedWrite)
                {
                    // A write without a revision still shows that the key exists.
                    newest = Math.Max(newest, Math.Max(1, call.Revision));
                }
                else if ((call.Found is [var item, ..] ? item.Modified : seen.IsInLedger(call.Key) ? 0 : call.Revision) < newest)
                {
                    yield return new Violation(
                        "stale read", $"{seen.NameOf(call.Member)} returned {call.Value ?? "nothing"} for {call.Key} after a newer write was acknowledged",
                            call.EndNs);
                }
            }
        }
    }

    public static bool IsAboutKeys(Call call) => call.Function is "read" or "list" or "copy" or "write" or "attach" or "cas" or "delete";

    private static long RevisionOf(Call call) => call.Query is { Revision: > 0 } past ? past.Revision : call.Revision;

    /// <summary>What is wrong with an answer, or null.</summary>
    private static string? Fault(Call call, EventLog log, Func<string, string, Item[]> range)
    {
        Item[] now = log.At(call.Key, call.Revision) is { } current ? [current] : [];
        Item[] before = log.At(call.Key, call.Revision - 1) is { } previous ? [previous] : [];
        return call.Function switch
        {
            "read" => Difference(call, now, now.Length),
            "list" or "copy" => ListFault(call, call.Query!, range(call.Key, call.Query!.End)),
            "write" or "attach" => Unwritten(call, log) ?? Difference(call, call.WantsPrevious ? before : [], 0),
            "cas" when call.Outcome == Outcome.Ok && before.FirstOrDefault()?.Value != call.Expected => $"as done, but the key was not {call.Expected}",
            "cas" when call.Outcome == Outcome.Ok => Unwritten(call, log) ?? Difference(call, now, now.Length),
            "cas" => now.FirstOrDefault()?.Value == call.Expected ? $"as not done, but the key was {call.Expected}" : Difference(call, now, now.Length),
            "delete" or "unlock" when now.Length > 0 => "as done, but the key stayed",
            "delete" => call.Count > 0 ? Difference(call, before, before.Length) : Difference(call, [], 0),
            "lock" => LockFault(call, range(call.Key + "/", DrillSettings.EndOf(call.Key + "/"))),
            _ => null,
        };
    }

    private static string? ListFault(Call call, Query query, Item[] all)
    {
        IEnumerable<Item> ordered = query.IsDescending ? Enumerable.Reverse(all) : all;
        Item[] expected = [.. ordered.Take(query.CountOnly ? 0 : query.Limit > 0 ? query.Limit : all.Length)
            .Select(item => query.KeysOnly ? item with { Value = string.Empty } : item)];
        return Difference(call, expected, all.Length, more: !query.CountOnly && expected.Length < all.Length);
    }

    /// <summary>The oldest key holds a lock. The client's own is missing when its lease has ended meanwhile, which <see cref="LeaseCheck"/> judges.</summary>
    private static string? LockFault(Call call, Item[] queue) =>
        call.Value != call.Puts[0].Key ? $"with the key {call.Value}, which is not that of its lease"
        : queue.Any(item => item.Key == call.Value) && queue.MinBy(static item => item.Created)!.Key is var holder && holder != call.Value
            ? $"while {holder} held it"
        : null;

    private static string? Unwritten(Call call, EventLog log) =>
        call.Puts.Where(put => log.ChangeAt(put.Key, call.Revision)?.Item?.Value != put.Value).Select(static put => put.Key).FirstOrDefault() is { } key
            ? $"as done, but no watch shows that put of {key}"
            : null;

    private static string? Difference(Call call, Item[] expected, long count, bool more = false)
    {
        int same = call.Found.Zip(expected).TakeWhile(static pair => pair.First == pair.Second).Count();
        return same < Math.Max(call.Found.Count, expected.Length)
            ? $"with {call.Found.ElementAtOrDefault(same)?.ToString() ?? "nothing"} in place of {expected.ElementAtOrDefault(same)?.ToString() ?? "nothing"}"
            : call.Count != count ? $"with the count {call.Count} in place of {count}"
            : call.More != more ? $"and said that there are {(call.More ? "more" : "no more")} keys"
            : null;
    }
}

using Veche.Checking.Histories;

namespace Veche.Drills.Judging;

/// <summary>Judges the revision of each answer by the answers that came before its request.</summary>
internal static class OrderCheck
{
    /// <summary>An answer has at least the revision of each that came before its request. A write has a higher one, and shares it with no other.</summary>
    public static IEnumerable<Violation> WrongRevisions(Evidence seen)
    {
        Call[] calls = [.. seen.Calls.Where(static call => call is { IsAnswered: true, IsEarly: false, IsAboutKeys: true })];
        var answers = new Queue<Call>(calls.OrderBy(static call => call.EndNs));
        HashSet<long> written = [];
        Call? newest = null;
        foreach (Call call in calls.OrderBy(static call => call.StartNs))
        {
            while (answers.Peek().EndNs < call.StartNs)
            {
                Call answer = answers.Dequeue();
                newest = answer.Revision > (newest?.Revision ?? 0) ? answer : newest;
            }

            long minRevision = (newest?.Revision ?? 0) + (call.IsAcknowledgedWrite ? 1 : 0);
            bool isOld = !call.MayBeStale && call.Revision < minRevision;
            if (isOld || (call.IsAcknowledgedWrite && !written.Add(call.Revision)))
            {
                string why = newest?.Revision >= call.Revision ? $"after {seen.NameOf(newest.Member)} had shown {newest.Revision}" : "which is not its own";
                yield return new Violation(
                    "wrong revision", $"{seen.NameOf(call.Member)} answered a {call.Name} of {call.Key} with revision {call.Revision}, {why}", call.EndNs);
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
            .Where(call => (call.IsAcknowledgedWrite || call is { Function: Function.Read, Outcome: Outcome.Ok }) && !leftOut.Contains(call.Key))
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
                else if (LastWriteSeenBy(call, seen) < newest)
                {
                    string example = $"{seen.NameOf(call.Member)} returned {call.Value ?? "nothing"} for {call.Key} after a newer write was acknowledged";
                    yield return new Violation("stale read", example, call.EndNs);
                }
            }
        }
    }

    /// <summary>A key that is missing may have been deleted just now, unless it is of the ledger.</summary>
    private static long LastWriteSeenBy(Call read, Evidence seen) => read.Found switch
    {
        [var item, ..] => item.Modified,
        _ => seen.IsInLedger(read.Key) ? 0 : read.Revision,
    };
}

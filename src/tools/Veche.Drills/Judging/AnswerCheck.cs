namespace Veche.Drills.Judging;

/// <summary>Judges every field of every answer about keys and locks, by the log at the answer's revision.</summary>
internal static class AnswerCheck
{
    public static IEnumerable<Violation> WrongAnswers(Evidence seen)
    {
        var locks = new LockModel(seen.Log);
        foreach (Call call in seen.Calls.Where(call => call is { IsAnswered: true, IsEarly: false } && RevisionOf(call) <= seen.Log.Through)
            .OrderBy(RevisionOf))
        {
            if ((call.IsAboutKeys ? Fault(call, seen.Log) : locks.Fault(call)) is { } fault)
            {
                string request = call.Probe is null ? $"a {call.Name} of {call.Key}" : $"`{Requests.Describe(call.Probe)}`";
                yield return new Violation("wrong answer", $"{seen.NameOf(call.Member)} answered {request} at revision {RevisionOf(call)} {fault}", call.EndNs);
            }
        }
    }

    private static long RevisionOf(Call call) => call.Query is { Revision: > 0 } past ? past.Revision : call.Revision;

    /// <summary>What is wrong with an answer, or null. A write has made its revision, so it ran on the one before.</summary>
    private static string? Fault(Call call, EventLog log)
    {
        var model = new StoreModel(log, call.IsAcknowledgedWrite ? call.Revision - 1 : call.Revision);
        Reply[] expected = model.Run(call.ToRequest());
        IReadOnlyList<Reply> replies = call.ToReplies();
        if (replies.Zip(expected, Difference).OfType<string>().FirstOrDefault() is { } difference)
        {
            return difference;
        }

        if (replies.Count != expected.Length)
        {
            return $"with {replies.Count} results in place of {expected.Length}";
        }

        return call.IsAcknowledgedWrite ? WrongEffect([.. log.ChangesAt(call.Revision)], [.. model.Changes]) : null;
    }

    private static string? Difference(Reply reply, Reply expected)
    {
        int same = reply.Found.Zip(expected.Found).TakeWhile(static pair => pair.First == pair.Second).Count();
        (Item? found, Item? right) = (reply.Found.ElementAtOrDefault(same), expected.Found.ElementAtOrDefault(same));
        return reply switch
        {
            _ when reply.Kind != expected.Kind => $"with {reply} in place of {expected}",
            _ when found != right => $"with {Item.Show(found)} in place of {Item.Show(right)}",
            _ when reply.Count != expected.Count => $"with the count {reply.Count} in place of {expected.Count}",
            _ when reply.More != expected.More => $"and said that there are {(reply.More ? "more" : "no more")} keys",
            _ => null,
        };
    }

    /// <summary>The versions in events are left to <see cref="WatchCheck"/>.</summary>
    private static string? WrongEffect(Change[] shown, Change[] expected)
    {
        static (string, string?) Effect(Change change) => (change.Key, change.Item?.Value);
        static string Show(Change change) => $"{(change.Item is null ? "deletion" : "put")} of {change.Key}";
        if (expected.ExceptBy(shown.Select(Effect), Effect).FirstOrDefault() is { } missing)
        {
            return $"as done, but no watch shows that {Show(missing)}";
        }

        return shown.ExceptBy(expected.Select(Effect), Effect).FirstOrDefault() is { } extra ? $"as done, but the watches also show a {Show(extra)}" : null;
    }
}

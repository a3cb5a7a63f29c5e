namespace Veche.Drills.Judging;

/// <summary>The oldest key below a lock's name holds it. Takes calls in the order of their revisions, so that it need not visit deleted keys.</summary>
internal sealed class LockModel(EventLog log)
{
    private readonly Queue<Change> _ahead = new(log.Changes);
    private readonly SortedSet<string> _living = new(StringComparer.Ordinal);

    /// <summary>What is wrong with an answer, or null.</summary>
    public string? Fault(Call call) => call.Function switch
    {
        Function.Unlock when log.At(call.Key, call.Revision) is not null => "as done, but the key stayed",
        Function.Lock when call.Value != call.Puts[0].Key => $"with the key {call.Value}, which is not that of its lease",

        // The client's key is missing when its lease has ended meanwhile, which LeaseCheck judges.
        Function.Lock when log.At(call.Puts[0].Key, call.Revision) is null => null,
        Function.Lock when HolderOf(call.Key, call.Revision) is { } holder && holder != call.Value => $"while {holder} held it",
        _ => null,
    };

    private string? HolderOf(string name, long revision)
    {
        while (_ahead.Count > 0 && _ahead.Peek().Revision <= revision)
        {
            Change change = _ahead.Dequeue();
            if (change.Item is null)
            {
                _living.Remove(change.Key);
            }
            else
            {
                _living.Add(change.Key);
            }
        }

        var queue = KeyRange.Below(name + "/");
        return _living.GetViewBetween(queue.Key, queue.End).Where(queue.Contains).MinBy(key => log.At(key, revision)!.Created);
    }
}

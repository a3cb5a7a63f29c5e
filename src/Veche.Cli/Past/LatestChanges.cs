using Veche.Api;
using Veche.Cli.Keys;

namespace Veche.Cli.Past;

/// <summary>Keeps the latest changes that <c>history</c> was asked for. With a limit of 0 it writes each at once.</summary>
internal sealed class LatestChanges(HistoryOutput output, int limit, bool onlyDeletions)
{
    private readonly Queue<(Event Change, long? ByMs)> _latest = [];

    public long Found { get; private set; }

    public void Take(Event change, long? byMs)
    {
        if (onlyDeletions && change.Type != Event.Types.EventType.Delete)
        {
            return;
        }

        Found++;
        _latest.Enqueue((change, byMs));
        if (_latest.Count > limit && _latest.Dequeue() is var oldest && limit == 0)
        {
            output.Write(oldest.Change, oldest.ByMs);
        }
    }

    public void Finish(KeyRange keys, TextWriter notes)
    {
        if (Found == 0 || (limit > 0 && Found > limit))
        {
            string none = keys.End.IsEmpty ? "No changes. For the keys that begin with this one, add --prefix." : "No changes.";
            notes.WriteLine(Found == 0 ? none : $"The latest {limit} of {Found} changes; --limit 0 lists all.");
        }

        _latest.ToList().ForEach(one => output.Write(one.Change, one.ByMs));
    }
}

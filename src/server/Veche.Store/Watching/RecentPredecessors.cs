using Veche.Store.Engine;
using Veche.Store.Mvcc;

namespace Veche.Store.Watching;

/// <summary>
/// Keeps <see cref="Predecessors"/> from one page of a watch to the next, in at most 2 MiB. Watches that are far apart displace each other's, so all
/// together read ahead only twice as much as they have used. Thread-safe.
/// </summary>
internal sealed class RecentPredecessors
{
    /// <summary>Fewer are cheaper one by one.</summary>
    public const int MinChanges = 16;

    private readonly Predecessors?[] _kept = new Predecessors[6];
    private int _next;
    private int _credit = Predecessors.MaxChanges;

    public Predecessors? Find(Revision change) => Array.Find(_kept, known => known?.Of(change) is not null);

    /// <summary>Reads ahead from a change of a range; null when too many have gone unused.</summary>
    public Predecessors? Read(IEngineView view, KeyRange range, Revision change)
    {
        int allowed;
        lock (_kept)
        {
            if (_credit < MinChanges)
            {
                return null;
            }

            allowed = Math.Min(_credit, Predecessors.MaxChanges);
            _credit -= allowed;
        }

        var found = Predecessors.Find(view, range, change, allowed);
        lock (_kept)
        {
            _credit += allowed - found.Count;
            return found.Count < MinChanges ? found : _kept[_next = (_next + 1) % _kept.Length] = found;
        }
    }

    public void CountUsed(int changes)
    {
        lock (_kept)
        {
            _credit = Math.Min(_credit + (2 * changes), 2 * Predecessors.MaxChanges);
        }
    }
}

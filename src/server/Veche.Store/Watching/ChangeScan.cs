using Veche.Replica;
using Veche.Store.Engine;
using Veche.Store.Mvcc;

namespace Veche.Store.Watching;

/// <summary>
/// Reads the changes of a range in the order of the history. A walk over the history costs what all keys have changed, and a search of the index costs the
/// range's keys. Neither is known beforehand. So whatever the walk spends on other keys, the search may spend too, and the first to finish wins.
/// </summary>
internal static class ChangeScan
{
    private const int MaxChanges = 1024;

    /// <summary>What a seek costs, in steps. The search begins after so many.</summary>
    private const int MinWastedSteps = 32;

    /// <summary>After so many, the call returns, so that the stream's other watches get their turn.</summary>
    private const int MaxWastedSteps = 256 << 10;

    /// <summary>Calls for some changes from one place up to another, until the visitor refuses one. Returns the first place that is not done.</summary>
    public static Revision Run(in OpenState state, KeyRange range, Revision from, Revision until, MvccReader.ChangeVisitor visit)
    {
        if (state.Caches.Changes.Find(range, from) is { } known)
        {
            return Read(state, known, from, until, visit);
        }

        if (until.Main - from.Main > MinWastedSteps)
        {
            // A few keys that are far behind need no look at the history.
            using var brief = new IndexSearch(state.View, range, from, until, MaxChanges);
            if (brief.Advance(IndexSearch.MaxPassed))
            {
                return Read(state, new FoundChanges(from, brief.Until, [.. brief.Places]), from, until, visit);
            }
        }

        List<ChangePlace> places = [];
        Revision reached = until;
        long wasted = 0;
        IndexSearch? search = null;
        using IEngineIterator history = MvccReader.OpenHistory(state.View);
        try
        {
            history.Seek(KeyLayout.WriteHistory(stackalloc byte[KeyLayout.MaxHistoryLength], from, tombstone: false));
            for (; history.IsValid && history.Key[0] == KeyLayout.History; history.Next())
            {
                Revision at = Revision.Read(history.Key[1..], out bool isDeletion);
                if (at.CompareTo(until) >= 0)
                {
                    break;
                }

                ReadOnlySpan<byte> keyValue = history.Value;
                bool isWatched = range.Contains(new KeyValueFields(keyValue).Key);
                if (wasted >= MaxWastedSteps || places.Count == MaxChanges || (isWatched && !visit(at, isDeletion, keyValue)))
                {
                    reached = at;
                    break;
                }

                if (isWatched)
                {
                    places.Add(new ChangePlace(at, isDeletion));
                    continue;
                }

                int steps = MvccReader.StepsOf(keyValue);
                wasted += steps;
                if (wasted >= MinWastedSteps && (search ??= new IndexSearch(state.View, range, from, until, MaxChanges)).Advance(steps))
                {
                    var found = new FoundChanges(from, search.Until, [.. search.Places]);
                    state.Caches.Changes.Remember(range, found);
                    return Read(state, found, at, until, visit);
                }
            }
        }
        finally
        {
            search?.Dispose();
        }

        // Another watch would look each of them up.
        if (wasted > MinWastedSteps * (places.Count + 1))
        {
            state.Caches.Changes.Remember(range, new FoundChanges(from, reached, places));
        }

        return reached;
    }

    private static Revision Read(in OpenState state, FoundChanges found, Revision from, Revision until, MvccReader.ChangeVisitor visit)
    {
        Span<byte> key = stackalloc byte[KeyLayout.MaxHistoryLength];
        byte[] buffer = [];
        foreach ((Revision at, bool isDeletion) in found.Places.Where(place => place.At.CompareTo(from) >= 0 && place.At.CompareTo(until) < 0))
        {
            ReadOnlySpan<byte> keyValue = state.View.Get(KeyLayout.WriteHistory(key, at, isDeletion), ref buffer);
            if (keyValue.IsEmpty && at.Main > state.CompactRevision)
            {
                string reason = $"the history does not have a change of revision {at.Main} that the index names";
                state.View.ReportDamage(reason);
                throw new StateDamagedException(reason);
            }

            if (!keyValue.IsEmpty && !visit(at, isDeletion, keyValue))
            {
                return at;
            }
        }

        return found.Until.CompareTo(until) < 0 ? found.Until : until;
    }
}

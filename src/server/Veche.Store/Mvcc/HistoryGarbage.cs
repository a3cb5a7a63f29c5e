using Veche.Store.Engine;

namespace Veche.Store.Mvcc;

/// <summary>
/// Chooses the files of history that are worth writing anew. A reclaimed version takes its space until its file is rewritten, and a rewrite copies the versions
/// that are kept, current values among them. So the emptiest files go first, and no more of them than the limit asks for (greedy cleaning, as in Rosenblum and
/// Ousterhout's log-structured file system).
/// </summary>
internal static class HistoryGarbage
{
    /// <summary>The files of history may take so many times the bytes of the versions that are kept. A lower limit costs more writes.</summary>
    private const double MaxSpaceAmplification = 1.25;

    /// <summary>A part of which less than this share is kept costs so little that it is rewritten even below the limit.</summary>
    private const double NearlyEmpty = 0.125;

    /// <summary>Fewer bytes than this are not worth a rewrite.</summary>
    private const long MinFreedBytes = 4 << 20;

    /// <summary>A member that stops waits for the rewrite of one range.</summary>
    private const long MaxJoinedBytes = 64 << 20;

    /// <summary>What to rewrite, in the order of keys. Neighbours are joined.</summary>
    public static List<StoredRange> Choose(IReadOnlyList<StoredRange> parts, long[] kept)
    {
        long excess = parts.Sum(static part => part.Bytes) - (long)(kept.Sum() * MaxSpaceAmplification);
        long freed = 0;
        var chosen = new SortedSet<int>();
        foreach (int i in Enumerable.Range(0, parts.Count).Where(i => kept[i] < parts[i].Bytes).OrderBy(i => (double)kept[i] / parts[i].Bytes))
        {
            if (freed >= excess && kept[i] >= parts[i].Bytes * NearlyEmpty)
            {
                break;
            }

            freed += parts[i].Bytes - kept[i];
            chosen.Add(i);
        }

        List<StoredRange> joined = [];
        foreach (int i in freed < MinFreedBytes ? [] : chosen)
        {
            if (chosen.Contains(i - 1) && joined[^1].Bytes < MaxJoinedBytes)
            {
                joined[^1] = joined[^1] with { End = parts[i].End, Bytes = joined[^1].Bytes + parts[i].Bytes };
            }
            else
            {
                joined.Add(parts[i]);
            }
        }

        return joined;
    }
}

using Veche.Archive;
using Veche.Raft;

namespace Veche.Hosting.Archiving;

/// <summary>Committed entries that an archive has and a leader's log lacks: what was lost when a member that lagged was forced into a new cluster.</summary>
/// <param name="Timeline">The timeline that has them.</param>
/// <param name="First">Index of the first.</param>
/// <param name="Last">Index of the last.</param>
/// <param name="TimeMs">When the last was applied, in milliseconds since 1970.</param>
internal sealed record ArchiveSurplus(string Timeline, long First, long Last, long TimeMs)
{
    /// <summary>Compares a timeline with the log. Reads only the segments in which the two may part.</summary>
    /// <param name="timeline">The one that the leader does not continue.</param>
    /// <param name="host">The leader.</param>
    /// <param name="readEntries">Reads a segment.</param>
    /// <returns>Null when the log has everything that the timeline has.</returns>
    public static async Task<ArchiveSurplus?> FindAsync(ArchiveStretch timeline, ReplicaHost host, Func<ArchiveName, Task<IReadOnlyList<Entry>>> readEntries)
    {
        // The log holds a prefix of the timeline, so the search from the end stops at the first entry that both have.
        long last = timeline.End!.Last.Index;
        long first = last + 1;
        foreach (ArchiveName name in timeline.Chain.Prepend(timeline.First!).Reverse())
        {
            long held = name.First > host.Status.AppliedIndex ? 0 : await CountHeldAsync(name, host, readEntries).ConfigureAwait(false);
            first = name.First + held;
            if (held > 0)
            {
                break;
            }
        }

        return first > last ? null : new ArchiveSurplus(timeline.Id, first, last, timeline.EndTimeMs);
    }

    /// <summary>How many of the first entries of an object the log has, or has had.</summary>
    private static async Task<long> CountHeldAsync(ArchiveName name, ReplicaHost host, Func<ArchiveName, Task<IReadOnlyList<Entry>>> readEntries)
    {
        long byName = Holds(host, name.Last, null) ? name.Last.Index - name.First + 1 : 0;
        try
        {
            // A forced cluster may use a term again that the lost members had, so equal positions prove nothing.
            return name.Kind == ArchiveKind.Segment
                ? (await readEntries(name).ConfigureAwait(false)).TakeWhile(entry => Holds(host, entry.Position, entry)).Count()
                : byName;
        }
        catch (Exception exception) when (ArchiveSearch.IsDamage(exception) || exception is ArchiveKeyException)
        {
            // Damage, or a changed key, is a reason for the new timeline and must not stop it.
            return byName;
        }
    }

    private static bool Holds(ReplicaHost host, LogPosition position, Entry? archived)
    {
        List<Entry> own = [];
        return host.ReadLog(position.Index, 1, own) > 0
            ? own[0].Position == position && (archived is not { } entry || entry.Data.Span.SequenceEqual(own[0].Data.Span))
            : position.Index < host.Status.FirstIndex;
    }
}

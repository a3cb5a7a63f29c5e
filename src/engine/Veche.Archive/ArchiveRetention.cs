namespace Veche.Archive;

/// <summary>What may go from an archive.</summary>
internal static class ArchiveRetention
{
    /// <summary>A state that nobody has finished writing after so long is not finished any more.</summary>
    private const long UnfinishedMs = 24 * 3600 * 1000L;

    /// <summary>No segment of a timeline that begins at or after this index is outdated, so those need not be listed.</summary>
    /// <param name="timeline">Has its bases.</param>
    /// <param name="nowMs">Now, in milliseconds since 1970.</param>
    /// <param name="retentionMs">How far back everything is to be kept.</param>
    public static long KeepsFrom(ArchiveStretch timeline, long nowMs, long retentionMs) =>
        timeline.Bases.FirstOrDefault(one => IsRetained(one, nowMs, retentionMs))?.Last.Index + 1 ?? long.MaxValue;

    /// <summary>The same as below, but keeps as many bases as fall due within the retention. So a clock that stays far ahead cannot empty the archive.</summary>
    /// <param name="catalog">All there is.</param>
    /// <param name="nowMs">Now, in milliseconds since 1970.</param>
    /// <param name="policy">The retention, and how often a base is due.</param>
    public static IReadOnlyList<ArchiveName> Outdated(ArchiveCatalog catalog, long nowMs, ArchivePolicy policy)
    {
        int due = (int)Math.Min(policy.RetentionMs / Math.Max(1, policy.BaseEveryMs), int.MaxValue - 1);
        long oldestKeptMs = catalog.Stretches.SelectMany(static timeline => timeline.Bases).TakeLast(due + 1).Min(static one => (long?)one.TimeMs) ?? nowMs;
        return policy.RetentionMs <= 0 ? [] : Outdated(catalog, nowMs, Math.Max(policy.RetentionMs, nowMs - oldestKeptMs));
    }

    /// <summary>What is needed for no point in time within the retention, in the order in which it can be removed.</summary>
    /// <remarks>Removal may stop at any object, as at one that is still locked: what remains has no hole.</remarks>
    /// <param name="catalog">All there is.</param>
    /// <param name="nowMs">Now, in milliseconds since 1970.</param>
    /// <param name="retentionMs">How far back everything is to be kept; 0 for ever.</param>
    public static IReadOnlyList<ArchiveName> Outdated(ArchiveCatalog catalog, long nowMs, long retentionMs)
    {
        if (retentionMs <= 0)
        {
            return [];
        }

        long since = nowMs - retentionMs;
        List<ArchiveName> outdated = [];
        ArchiveStretch[] stretches = [.. catalog.Stretches];
        for (int i = 0; i < stretches.Length; i++)
        {
            // A possible clone's timeline does not replace the original's.
            bool Supersedes(ArchiveStretch later) => later.First?.TimeMs <= since && (stretches[i].IsUnconfirmed || !later.IsUnconfirmed);
            if (!stretches[i].Bases.Any(one => IsRetained(one, nowMs, retentionMs)) && stretches[(i + 1)..].Any(Supersedes))
            {
                outdated.AddRange(WholeTimeline(stretches[i]));
                continue;
            }

            // A base that seems older than one before it was written by a wrong clock, and supersedes nothing.
            if (stretches[i].Bases.TakeWhile(one => !IsRetained(one, nowMs, retentionMs)).LastOrDefault(one => one.TimeMs <= since) is { } kept)
            {
                outdated.AddRange(Before(kept, stretches[i]));
            }

            HashSet<ArchiveName> whole = [.. stretches[i].Bases.SelectMany(stretches[i].PartsOf)];
            outdated.AddRange(stretches[i].Objects.Where(name =>
                name.Kind != ArchiveKind.Segment && !whole.Contains(name) && nowMs - name.TimeMs > UnfinishedMs && !outdated.Contains(name)));
        }

        return outdated;
    }

    /// <summary>
    /// What a base makes needless: the oldest base, the segments up to the next one, and so on. The last part of a base goes before its other parts, so that
    /// a base of which something is gone is not taken for complete.
    /// </summary>
    private static IEnumerable<ArchiveName> Before(ArchiveName kept, ArchiveStretch timeline)
    {
        IReadOnlyList<ArchiveName> bases = timeline.Bases;
        return timeline.Objects
            .Where(name => IsNeedlessWith(kept, name))
            .OrderBy(name => bases.Count(later => !IsNeedlessWith(later, name)))
            .ThenByDescending(static name => name.Kind);
    }

    /// <summary>What follows the last base goes from the end, so that no segment is left without a base.</summary>
    private static IEnumerable<ArchiveName> WholeTimeline(ArchiveStretch timeline)
    {
        ArchiveName[] older = timeline.Bases is [.., { } last] ? [.. Before(last, timeline)] : [];
        return older.Concat(timeline.Objects.Except(older).OrderByDescending(static name => (name.Last.Index, name.Kind)));
    }

    private static bool IsRetained(ArchiveName one, long nowMs, long retentionMs) => one.TimeMs > nowMs - retentionMs && one.TimeMs <= nowMs;

    private static bool IsNeedlessWith(ArchiveName kept, ArchiveName name) =>
        name.Kind == ArchiveKind.Segment ? name.Last.Index <= kept.Last.Index : name.Last.Index < kept.Last.Index;
}

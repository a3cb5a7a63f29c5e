namespace Veche.Archive;

/// <summary>The point to restore. With neither, the latest there is.</summary>
/// <param name="Revision">The state right after the change that made this revision.</param>
/// <param name="TimeMs">Everything that was applied by then, in milliseconds since 1970, and nothing that was applied later.</param>
internal readonly record struct ArchiveTarget(long? Revision, long? TimeMs)
{
    /// <summary>The only timeline to look in. Default null: the latest one that has the point.</summary>
    public string? Timeline { get; init; }

    /// <summary>
    /// The state to begin with: the last one in the archive that is not after the point, in the last stretch that has one. Null when there is none.
    /// </summary>
    public (ArchiveStretch Stretch, ArchiveName Base)? BeginIn(ArchiveCatalog catalog)
    {
        ArchiveTarget target = this;
        foreach (ArchiveStretch stretch in catalog.Stretches.Reverse().Where(stretch => (target.Timeline ?? stretch.Id) == stretch.Id))
        {
            if (stretch.Bases.LastOrDefault(one =>
                (target.Revision ?? long.MaxValue) >= one.Revision && (target.TimeMs ?? long.MaxValue) >= one.TimeMs) is { } found)
            {
                return (stretch, found);
            }
        }

        return null;
    }
}

namespace Veche.Archive;

/// <summary>What is in the archive of a cluster, by the names of its objects.</summary>
internal sealed class ArchiveCatalog
{
    private readonly SortedDictionary<string, ArchiveStretch> _stretches = new(StringComparer.Ordinal);

    /// <summary>All stretches, the oldest first.</summary>
    public IReadOnlyCollection<ArchiveStretch> Stretches => _stretches.Values;

    /// <summary>The one that is gone on with; null when there is none.</summary>
    public ArchiveStretch? Latest => _stretches.Values.LastOrDefault(static stretch => stretch.First is not null);

    /// <summary>Adds what was found or written. Names that are known do no harm.</summary>
    public void Add(IEnumerable<ArchiveName> names)
    {
        foreach (ArchiveName name in names)
        {
            if (!_stretches.TryGetValue(name.Stretch, out ArchiveStretch? stretch))
            {
                _stretches.Add(name.Stretch, stretch = new ArchiveStretch(name.Stretch));
            }

            stretch.Add(name);
        }
    }

    /// <summary>A catalog of names.</summary>
    public static ArchiveCatalog Of(IEnumerable<ArchiveName> names)
    {
        var catalog = new ArchiveCatalog();
        catalog.Add(names);
        return catalog;
    }
}

using Veche.Archive;

namespace Veche.Hosting.Archiving;

/// <summary>Lists the parts of an archive that a writer needs. An archive may gain a segment every few seconds for years, too many to list.</summary>
internal sealed class ArchiveListing(IArchiveStorage storage, ulong clusterId)
{
    private readonly string _prefix = ArchiveName.ClusterPrefix(clusterId);

    public static IEnumerable<ArchiveName> Parse(IEnumerable<string> names) => names.Select(ArchiveName.Parse).OfType<ArchiveName>();

    /// <summary>The names from one on, with those of all later timelines and all claims.</summary>
    public Task<IReadOnlyList<string>> FromAsync(ArchiveName name, CancellationToken cancellationToken) =>
        storage.ListAsync(_prefix, name.ToString()[..^1], null, cancellationToken);

    /// <summary>The bases of all timelines, and the names of all that the timelines have besides segments.</summary>
    public async Task<(ArchiveCatalog Catalog, IReadOnlyList<string> Names)> BasesAsync(CancellationToken cancellationToken)
    {
        List<string> names = [];
        foreach (string folder in (await storage.ListFoldersAsync(_prefix, cancellationToken).ConfigureAwait(false)).Except([ArchiveClaims.Folder]))
        {
            string before = ArchiveName.SegmentsFrom(clusterId, folder, 0);
            names.AddRange(await storage.ListAsync(_prefix, _prefix + folder + "/", before, cancellationToken).ConfigureAwait(false));
        }

        return (ArchiveCatalog.Of(Parse(names)), names);
    }

    /// <summary>The bases of all timelines, and the segments that the latest ends with.</summary>
    /// <param name="index">Those segments reach back to this entry, if the timeline has it.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task<ArchiveCatalog> EndAsync(long index, CancellationToken cancellationToken)
    {
        (ArchiveCatalog catalog, _) = await BasesAsync(cancellationToken).ConfigureAwait(false);
        if (catalog.Latest is { } latest)
        {
            foreach (long after in latest.ListingsToFindEnd(index))
            {
                catalog.Add(await SegmentsAsync(latest.Id, after + 1, long.MaxValue, cancellationToken).ConfigureAwait(false));
            }
        }

        return catalog;
    }

    /// <summary>The segments of a timeline that begin at or after one index, and before another.</summary>
    public async Task<IEnumerable<ArchiveName>> SegmentsAsync(string timeline, long from, long before, CancellationToken cancellationToken) =>
        Parse(await storage
            .ListAsync(_prefix, ArchiveName.SegmentsFrom(clusterId, timeline, from), ArchiveName.SegmentsFrom(clusterId, timeline, before), cancellationToken)
            .ConfigureAwait(false));
}

using System.Text;
using Veche.Archive;
using Veche.Raft;

namespace Veche.Hosting.Archiving;

/// <summary>
/// Finds out whether the members write to one place. A timeline that another member has seen, and that a later listing here lacks, proves that they do not.
/// That is noted in the storage as <c>CLUSTER/TIMELINE/elsewhere</c>, so that <c>backup verify</c> and <c>restore</c> know it without a running cluster.
/// </summary>
/// <param name="storage">This member's.</param>
/// <param name="location">Its name.</param>
/// <param name="setting">The name of the setting that has it.</param>
/// <param name="clusterId">Whose archive it is.</param>
/// <param name="log">Is told.</param>
internal sealed class ArchiveSharing(IArchiveStorage storage, string location, string setting, ulong clusterId, ArchiveLog log)
{
    private const string MarkerSuffix = "/elsewhere";

    private HashSet<string> _missing = [];

    /// <summary>How many timelines other members saw at the last check that are not here.</summary>
    public int MissingTimelines => Volatile.Read(ref _missing).Count;

    /// <summary>The timelines that are noted as being elsewhere and that are still not here.</summary>
    /// <param name="names">A listing of one cluster.</param>
    /// <param name="catalog">Made of it.</param>
    public static IReadOnlyList<string> Elsewhere(IEnumerable<string> names, ArchiveCatalog catalog) =>
        [.. Markers(names).Select(TimelineOf).Where(timeline => !Has(catalog, timeline)).Order(StringComparer.Ordinal)];

    /// <summary>The name of the note about a timeline.</summary>
    public static string MarkerOf(string prefix, string timeline) => prefix + timeline + MarkerSuffix;

    /// <summary>Removes the notes about timelines that have been copied here, before retention can remove those timelines.</summary>
    public async Task RemoveObsoleteAsync(IEnumerable<string> names, ArchiveCatalog catalog, CancellationToken cancellationToken)
    {
        foreach (string marker in Markers(names).Where(marker => Has(catalog, TimelineOf(marker))))
        {
            await storage.DeleteAsync(marker, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Compares what the other members see with this storage.</summary>
    /// <param name="others">The latest timeline of each.</param>
    /// <param name="known">What this member has listed so far.</param>
    /// <param name="retainedSinceMs">Retention may have removed what was superseded before this time; 0 without retention.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task CheckAsync(
        IEnumerable<(MemberId Id, string? Timeline)> others, ArchiveCatalog known, long retainedSinceMs, CancellationToken cancellationToken)
    {
        // A member that does not answer now takes nothing back of what it said before.
        Dictionary<string, string> seen = _missing.ToDictionary(static timeline => timeline, static _ => string.Empty);
        foreach ((MemberId id, string? timeline) in others.Where(static other => other.Timeline?.Length > 0))
        {
            seen[timeline!] = id.Value.ToString("x", System.Globalization.CultureInfo.InvariantCulture);
        }

        HashSet<string> missing = [.. seen.Keys.Where(timeline => !Has(known, timeline))];
        if (missing.Any(timeline => !_missing.Contains(timeline)))
        {
            (known, _) = await new ArchiveListing(storage, clusterId).BasesAsync(cancellationToken).ConfigureAwait(false);
        }

        missing.RemoveWhere(timeline => Has(known, timeline)
            || known.Stretches.Any(later => string.CompareOrdinal(later.Id, timeline) > 0 && later.First?.TimeMs <= retainedSinceMs));
        foreach (string timeline in missing.Except(_missing))
        {
            byte[] text = Encoding.UTF8.GetBytes($"Timeline {timeline} is in the archive of member {seen[timeline]}, and was not here.\n");
            await storage.WriteAsync(MarkerOf(ArchiveName.ClusterPrefix(clusterId), timeline), text, cancellationToken).ConfigureAwait(false);
            log.NotShared(seen[timeline], timeline, location, setting);
        }

        if (missing.Count == 0 && _missing.Count > 0)
        {
            log.Shared();
        }

        Volatile.Write(ref _missing, missing);
    }

    private static IEnumerable<string> Markers(IEnumerable<string> names) => names.Where(static name => name.EndsWith(MarkerSuffix, StringComparison.Ordinal));

    private static string TimelineOf(string marker) => marker.Split('/')[^2];

    private static bool Has(ArchiveCatalog catalog, string timeline) => catalog.Stretches.Any(one => one.Id == timeline);
}

using Veche.Archive;

namespace Veche.Hosting.Archiving;

/// <summary>Removes what <see cref="ArchiveRetention"/> finds outdated, and obsolete markers and claims.</summary>
internal sealed class ArchiveRemoval(ArchiveSetup setup, IArchiveStorage storage, ArchiveSharing sharing, ArchiveClaims claims, ArchiveLog log)
{
    private readonly ArchiveListing _listing = new(storage, setup.ClusterId);
    private bool _isRefused;

    /// <summary>
    /// Stops at the first object that the storage does not delete, such as a locked one. That is no failure of archiving: nothing is lost, and the next
    /// call tries again.
    /// </summary>
    /// <param name="nowMs">A time that has surely come.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>True when a base or a segment was removed.</returns>
    public async Task<bool> RunAsync(long nowMs, CancellationToken cancellationToken)
    {
        (ArchiveCatalog catalog, IReadOnlyList<string> names) = await _listing.BasesAsync(cancellationToken).ConfigureAwait(false);
        foreach (ArchiveStretch timeline in setup.Policy.RetentionMs > 0 ? catalog.Stretches.ToList() : [])
        {
            long keptFrom = ArchiveRetention.KeepsFrom(timeline, nowMs, setup.Policy.RetentionMs);
            catalog.Add(await _listing.SegmentsAsync(timeline.Id, 0, keptFrom, cancellationToken).ConfigureAwait(false));
        }

        IReadOnlyList<ArchiveName> outdated = ArchiveRetention.Outdated(catalog, nowMs, setup.Policy);
        int removed = 0;
        try
        {
            await sharing.RemoveObsoleteAsync(names, catalog, cancellationToken).ConfigureAwait(false);
            for (; removed < outdated.Count; removed++)
            {
                await storage.DeleteAsync(outdated[removed].ToString(), cancellationToken).ConfigureAwait(false);
            }

            await claims.RemoveObsoleteAsync(cancellationToken).ConfigureAwait(false);
            _isRefused = false;
        }
        catch (IOException exception)
        {
            if (!_isRefused && removed < outdated.Count)
            {
                _isRefused = true;
                log.CannotRemove(outdated.Count - removed, exception.Message, setup.Setting);
            }
        }

        if (removed > 0)
        {
            log.Cleared(removed);
        }

        return removed > 0;
    }
}

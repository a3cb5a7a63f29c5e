using System.Globalization;

namespace Veche.Server.Archiving;

/// <summary>
/// After one restore the revisions have jumped. A second restore from before the first would jump to the same ones, and watchers would skip changes.
/// The bump is not raised silently: every member must get the same, and the archive may grow between their restores.
/// </summary>
internal static class BumpCheck
{
    /// <summary>Refuses a default bump that stays within the revisions of any cluster in the archive's place. Returns warnings.</summary>
    /// <exception cref="InvalidDataException">It does; the message names a bump that is enough.</exception>
    public static IEnumerable<string> Run(ArchiveReader archive, long restoredRevision, long bump)
    {
        long highest;
        try
        {
            highest = archive.HighestRevisionOfAnyCluster();
        }
        catch (IOException exception)
        {
            return [$"whether the bump passes the revisions of an earlier restore is unknown: {exception.Message}"];
        }

        // Only bases have their revision in their name. Half a bump allows for the entries behind the newest one.
        long enough = (((highest + (bump / 2) - restoredRevision) / bump) + 1) * bump;
        return enough <= bump ? [] : throw new InvalidDataException(string.Create(
            CultureInfo.InvariantCulture,
            $"{archive.Location} has revision {highest} already. The default bump could use revisions again, and watchers would miss changes. "
            + $"Restore every member with --bump-revision {enough} --mark-compacted. "
            + $"If other members of this new cluster are restored already, give what they got (by default --bump-revision {bump} --mark-compacted)"));
    }
}

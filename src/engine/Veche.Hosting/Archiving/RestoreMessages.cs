using System.Globalization;
using Veche.Archive;

namespace Veche.Hosting.Archiving;

/// <summary>What a restore tells the operator about an archive.</summary>
internal static class RestoreMessages
{
    /// <summary>Why a point cannot be restored, the last one before it that can, and the options that restore that one.</summary>
    public static string Refusal(ArchiveReader archive, ArchiveTarget target, ArchiveSearchResult result)
    {
        string asked = target.Revision is { } revision ? string.Create(CultureInfo.InvariantCulture, $"revision {revision}")
            : target.TimeMs is { } time ? ArchiveReader.Text(time)
            : result.Hole is null ? "a state" : "the latest state";
        asked += target.Timeline is null ? string.Empty : $" of timeline {target.Timeline}";
        string why = result.Hole is { } hole
            ? $"{asked} cannot be restored from {archive.Location}, which has a hole: {hole.Description.TrimEnd('.')}"
            : $"{asked} is not in {archive.Location}: it has {Contents(archive.Catalog)}";
        string timeline = archive.Catalog.Stretches.Count > 1 ? $" --timeline {result.Point?.Timeline}" : string.Empty;
        string before = result.Point is { } point
            ? string.Create(
                CultureInfo.InvariantCulture,
                $"The last point before it is revision {point.Revision} ({ArchiveReader.Text(point.TimeMs)}). "
                + $"To restore that one, without the changes after it, use --to-revision {point.Revision}{timeline}")
            : "No point before it can be restored";
        return string.Join(". ", [why, before, "`veche backup verify` lists all that can be restored by revision", .. archive.NotShared]);
    }

    /// <summary>Reasons why a point that was restored may not be the one that the operator wants, or why the archive needs attention.</summary>
    public static IEnumerable<string> Warnings(ArchiveReader archive, ArchiveTarget target, ArchivePoint point, IEnumerable<string> unreadable)
    {
        foreach (string reason in unreadable)
        {
            yield return $"{reason.TrimEnd('.')}. This restore did not need it";
        }

        foreach (string message in archive.NotShared.Concat(archive.DescribeRivals()).Concat(archive.DescribeDamagedClaims()))
        {
            yield return message;
        }

        if (target.Timeline is null && archive.Catalog.Stretches.Any(other => other.Id != point.Timeline && other.First is not null))
        {
            yield return $"this is from timeline {point.Timeline}. The archive has others, and after a forced cluster they hold other changes under the same "
                + "or later revisions: `veche backup verify` lists them, and --timeline chooses one";
        }
    }

    /// <summary>An unconfirmed timeline, and the confirmed ones before and after it.</summary>
    public static string Candidates(ArchiveCatalog catalog, string unconfirmed)
    {
        ArchiveStretch doubted = catalog.Stretches.First(one => one.Id == unconfirmed);
        ArchiveStretch? earlier = catalog.Stretches.TakeWhile(one => one != doubted).LastOrDefault(static one => one is { IsUnconfirmed: false, First: not null });
        ArchiveStretch? later = catalog.Stretches.SkipWhile(one => one != doubted).FirstOrDefault(static one => one is { IsUnconfirmed: false, First: not null });
        return $"a cluster at another address, possibly a clone, has written to the archive. Choose --timeline {doubted.Id} for its data, {Span(doubted)}"
            + (earlier is null ? null : $"; or --timeline {earlier.Id} for the earlier owner's, {Span(earlier)}")
            + (later is null ? null : $"; or --timeline {later.Id} for the owner's after it, {Span(later)}");
    }

    private static string Span(ArchiveStretch timeline) => string.Create(
        CultureInfo.InvariantCulture,
        $"{ArchiveReader.Text(timeline.First!.TimeMs)} (revision {timeline.First.Revision}) to {ArchiveReader.Text(timeline.EndTimeMs)}");

    private static string Contents(ArchiveCatalog catalog)
    {
        string[] timelines = [.. catalog.Stretches.Where(static one => one.First is not null).Select(static one => $"{Span(one)} in timeline {one.Id}")];
        return timelines.Length == 0 ? "no whole state" : string.Join(", and ", timelines);
    }
}

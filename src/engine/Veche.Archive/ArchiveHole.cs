using System.Globalization;

namespace Veche.Archive;

/// <summary>Something that was archived and cannot be read now. The objects that follow it show that it existed.</summary>
/// <param name="Timeline">The timeline that lacks it.</param>
/// <param name="Description">What is missing or damaged, for the operator.</param>
internal sealed record ArchiveHole(string Timeline, string Description)
{
    /// <summary>The hole that ends a replay at an index; null when the timeline really ends there.</summary>
    /// <param name="timeline">As it was listed, with the objects that cannot be read.</param>
    /// <param name="index">The last entry that could be applied; 0 when no base could be loaded.</param>
    /// <param name="unreadable">Objects that are listed and cannot be read, with the reason.</param>
    public static ArchiveHole? After(ArchiveStretch timeline, long index, IReadOnlyDictionary<ArchiveName, string> unreadable)
    {
        // Parts of a base without the last one are an upload that was interrupted. They were never a restorable state.
        ArchiveName[] later = [.. timeline.Objects.Where(name => name.Kind != ArchiveKind.BasePart && name.Last.Index > index)];
        if (later.Length == 0)
        {
            return null;
        }

        long resumes = later.Min(static name => name.Kind == ArchiveKind.Segment ? name.First : name.Last.Index + 1);
        string? damage = timeline.Objects
            .Where(name => name.Last.Index > index && (index == 0 ? name.Kind != ArchiveKind.Segment : name.First <= index + 1))
            .Select(unreadable.GetValueOrDefault)
            .FirstOrDefault(static reason => reason is not null);
        return new ArchiveHole(timeline.Id, damage ?? (index == 0
            ? $"the base of timeline {timeline.Id} is missing or incomplete"
            : string.Create(CultureInfo.InvariantCulture, $"the entries from {index + 1} to {resumes - 1} of timeline {timeline.Id} are missing")));
    }
}

using Veche.Store.Engine;

namespace Veche.Store.Mvcc;

/// <summary>Where a put is in the history, and the length of its key-value. The length is 0 if an old store has not recorded it.</summary>
internal readonly record struct IndexedVersion(Revision At, int Length)
{
    /// <summary>The version at which an iterator over the index stands; null for a tombstone.</summary>
    public static IndexedVersion? Of(IEngineIterator index) =>
        index.Value is [0, ..] value ? new(KeyLayout.ReadIndexRevision(index.Key), KeyLayout.ReadIndexedLength(value) ?? 0) : null;
}

using Veche.Store.Leases;
using Veche.Store.Watching;

namespace Veche.Store.Mvcc;

/// <summary>What readers have found out about one engine's state. It is replaced with the engine, whose successor may use a revision for another write.</summary>
internal sealed class ReadCaches(long revision, long valueBytes)
{
    public KeyCounts Keys { get; } = new(revision);

    public PageCounts Pages { get; } = new();

    public RecentValues Values { get; } = new(valueBytes);

    public VersionTables Versions { get; } = new(valueBytes < RecentValues.MinBytes ? 0 : Math.Min(valueBytes / 32, 8 << 20));

    public KnownChanges Changes { get; } = new();

    public RecentPredecessors Predecessors { get; } = new();

    public LeaseAges Leases { get; } = new();
}

namespace Veche.Replica.Forks;

/// <summary>How one history relates to another.</summary>
internal enum HistoryRelation
{
    /// <summary>No fork shows, but one of them does not know which process wrote the shorter one's last entry.</summary>
    Unknown,
    Same,

    /// <summary>It continues the other.</summary>
    Ahead,

    /// <summary>The other continues it.</summary>
    Behind,
    Forked,
}

/// <summary>The entries that a log, a store or an archive has, through an index.</summary>
internal readonly record struct History(Lineage Lineage, long Index)
{
    public long LastTerm => Lineage.TermAt(Index);

    public HistoryRelation RelationTo(History other) => Lineage.Compare(other.Lineage, Math.Min(Index, other.Index)) switch
    {
        HistoryMatch.Forked => HistoryRelation.Forked,
        _ when Lineage.Contradicts(other.Lineage) => HistoryRelation.Forked,
        HistoryMatch.Unknown => HistoryRelation.Unknown,
        _ when Index == other.Index => HistoryRelation.Same,
        _ => Index > other.Index ? HistoryRelation.Ahead : HistoryRelation.Behind,
    };

    public bool IsForkOf(History other) => RelationTo(other) == HistoryRelation.Forked;

    public bool Contains(History other) => RelationTo(other) is HistoryRelation.Same or HistoryRelation.Ahead;

    /// <summary>Whether a forced start has continued the other history into this one, without what the other has written since.</summary>
    /// <param name="other">A member's log.</param>
    /// <param name="forcedTerm">Of this history's last forced start; 0 for none.</param>
    public bool Supersedes(History other, long forcedTerm)
    {
        // Two restores of one backup share its entry, and nothing tells which is the later.
        long shared = SharedIndex(other);
        return shared > (Lineage.BeginsWithRestore ? Lineage.Restored.Index : 0) && forcedTerm > Lineage.TermAt(shared);
    }

    /// <summary>The last entry that both are known to have; 0 for none.</summary>
    public long SharedIndex(History other)
    {
        Lineage own = Lineage;
        long end = Math.Min(Index, other.Index);
        return own.FirstIndexes.Concat(other.Lineage.FirstIndexes).Select(static first => first - 1).Append(end).Append(0)
            .Where(index => index <= end && own.Compare(other.Lineage, index) == HistoryMatch.Same)
            .Max();
    }

    /// <summary>The first entry in which they may differ, which begins a term in at least one of them. Null when there is none, or it is not known.</summary>
    public long? ForkIndex(History other)
    {
        // No leader writes the entry of a forced start, so in a term that the other side has too, only the entry after it shows the fork.
        long next = SharedIndex(other) + 1;
        return DiffersAt(next, other) || DiffersAt(next + 1, other) ? next : null;
    }

    private bool DiffersAt(long index, History other) => index <= Math.Min(Index, other.Index) && Lineage.Compare(other.Lineage, index) == HistoryMatch.Forked;
}

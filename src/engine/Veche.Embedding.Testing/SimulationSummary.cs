using System.Globalization;

namespace Veche.Embedding.Testing;

/// <summary>Totals over all clusters of a simulation.</summary>
public sealed record SimulationSummary
{
    /// <summary>Clusters that were simulated.</summary>
    public int Clusters { get; init; }

    /// <summary>Commands that were committed, without retries.</summary>
    public int Commands { get; init; }

    /// <summary>Retries that were committed although an earlier attempt had been committed too.</summary>
    public int Duplicates { get; init; }

    /// <summary>Members that were killed.</summary>
    public int Crashes { get; init; }

    /// <summary>Network partitions.</summary>
    public int Partitions { get; init; }

    /// <summary>Members that were added, removed or replaced.</summary>
    public int MembershipChanges { get; init; }

    /// <summary>Snapshots that members loaded, after a restart or from the leader.</summary>
    public int SnapshotsLoaded { get; init; }

    /// <summary>
    /// Private fields that a snapshot does not restore, by their paths, such as <c>_tickets[].Reopened</c>. No result, readable member, query or invariant
    /// depended on them, so they passed as caches. Check that they are.
    /// </summary>
    public IReadOnlyList<string> UnsavedFields { get; init; } = [];

    /// <summary>The HTML report of a replay; null after a run.</summary>
    public string? ReportPath { get; init; }

    /// <summary>The figures in one line, for a test's output.</summary>
    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"{Clusters:N0} clusters: {Commands:N0} commands, {Duplicates:N0} duplicates, {Crashes:N0} crashes, {Partitions:N0} partitions, "
        + $"{MembershipChanges:N0} membership changes, {SnapshotsLoaded:N0} snapshots loaded")
        + (UnsavedFields.Count == 0 ? string.Empty : $"; not restored by snapshots: {string.Join(", ", UnsavedFields)}");

    internal SimulationSummary Plus(SimulationSummary other) => new()
    {
        Clusters = Clusters + other.Clusters,
        Commands = Commands + other.Commands,
        Duplicates = Duplicates + other.Duplicates,
        Crashes = Crashes + other.Crashes,
        Partitions = Partitions + other.Partitions,
        MembershipChanges = MembershipChanges + other.MembershipChanges,
        SnapshotsLoaded = SnapshotsLoaded + other.SnapshotsLoaded,
        UnsavedFields = [.. UnsavedFields.Union(other.UnsavedFields).Order(StringComparer.Ordinal)],
    };
}

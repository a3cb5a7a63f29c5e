using System.CommandLine;
using System.Globalization;
using Veche.Server.Options;

namespace Veche.Cli.Snapshots;

/// <summary>
/// How far a restored cluster's revision jumps ahead. Without a jump it reuses revisions that clients have seen, and their watches skip changes silently.
/// </summary>
internal sealed class BumpOptions
{
    /// <summary>Leaves the revision room to grow, so that it never overflows.</summary>
    private const long Max = long.MaxValue / 4;

    public Option<long?> Bump { get; } = new("--bump-revision")
    {
        Description = "Skip exactly this many revisions. With --mark-compacted. Default: all that clients can have seen, by the time of the first start."
    };

    public Option<bool> MarkCompacted { get; } = new("--mark-compacted")
    {
        Description = "Mark all earlier revisions as compacted, so that watches must restart. With --bump-revision."
    };

    public Option<bool> NoBump { get; } = new("--no-bump-revision")
    {
        Description = "Keep the restored revision and its history. Safe only when no client of the old cluster will connect."
    };

    /// <summary>What a bump, or none, means for the clients.</summary>
    public static string Consequence(long startRevision, long? bump) => bump switch
    {
        null => "at its first start the cluster jumps to a new revision and compacts all before it, so clients of the old cluster must read their keys again",
        0 => string.Create(
            CultureInfo.InvariantCulture,
            $"veche: warning: the revision was not bumped. A watch or cache that has seen a revision after {startRevision} can miss changes without an error"),
        _ => string.Create(
            CultureInfo.InvariantCulture,
            $"the cluster starts at revision {startRevision}, with all before it compacted, so clients of the old cluster must read their keys again. "
            + $"Clients that have seen a later revision, as after an earlier recovery, need a restore without --bump-revision"),
    };

    /// <summary>The number of revisions; 0 for none, and null for the default.</summary>
    /// <exception cref="OptionException">The options contradict each other.</exception>
    public long? Read(ParseResult parsed)
    {
        long? given = parsed.GetValue(Bump);
        if (given < 0 || given > Max || (given > 0) != parsed.GetValue(MarkCompacted))
        {
            throw new OptionException(string.Create(
                CultureInfo.InvariantCulture, $"--bump-revision takes a number above 0, at most {Max}, and goes together with --mark-compacted"));
        }

        return !parsed.GetValue(NoBump) ? given
            : given > 0 ? throw new OptionException("--bump-revision and --no-bump-revision contradict each other: give one of them")
            : 0;
    }
}

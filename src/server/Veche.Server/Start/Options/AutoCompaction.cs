using System.Globalization;

namespace Veche.Server.Options;

/// <summary>How much history is kept; what is older, the leader compacts away by itself.</summary>
/// <param name="Period">Keep what is younger than this; zero for no periodic compaction.</param>
/// <param name="Revisions">Keep this many revisions; 0 for no compaction by revisions.</param>
public sealed record AutoCompaction(TimeSpan Period, long Revisions)
{
    /// <summary>A century. Whoever names more means revisions.</summary>
    private const int MostHours = 876_000;

    private static readonly TimeSpan Shortest = TimeSpan.FromMilliseconds(100);

    /// <summary>Keep all history.</summary>
    public static AutoCompaction Off { get; } = new(TimeSpan.Zero, 0);

    /// <summary>
    /// Reads etcd's two settings: a bare number is hours in the periodic mode, revisions in the other; otherwise a duration such as <c>90m</c> or <c>1h30m</c>.
    /// </summary>
    /// <exception cref="OptionException">The retention makes no sense.</exception>
    internal static AutoCompaction Parse(string mode, string retention)
    {
        bool isNumber = long.TryParse(retention, NumberStyles.None, CultureInfo.InvariantCulture, out long number);
        if (mode == "revision")
        {
            return isNumber
                ? new AutoCompaction(TimeSpan.Zero, number)
                : throw new OptionException($"--auto-compaction-retention is a number of revisions such as 1000, not '{retention}'");
        }

        if (isNumber && number <= MostHours)
        {
            return new AutoCompaction(TimeSpan.FromHours(number), 0);
        }

        return !isNumber
            && Durations.TryParse(retention, out TimeSpan period)
            && (period == TimeSpan.Zero || period >= Shortest)
            && period.TotalHours <= MostHours
            ? new AutoCompaction(period, 0)
            : throw new OptionException($"--auto-compaction-retention is a number of hours or a duration such as 90m, at most {MostHours} hours, not '{retention}'{(isNumber ? null : Durations.Cause(retention))}; revisions need --auto-compaction-mode=revision");
    }
}

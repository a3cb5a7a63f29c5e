using System.Globalization;
using System.Text.RegularExpressions;

namespace Veche.Server.Options;

/// <summary>Durations as etcd's settings have them (300ms, 1.5h, 1h30m), and as people type them (30d, 2w, 1h 30min, 10 seconds).</summary>
internal static partial class Durations
{
    /// <summary>The longest that a timer of .NET can wait, rounded down.</summary>
    public static readonly TimeSpan MaxTimer = TimeSpan.FromDays(24);

    private static readonly (decimal Ticks, string[] Names)[] Units =
    [
        (0.01m, ["ns"]),
        (TimeSpan.TicksPerMicrosecond, ["us", "\u00b5s", "\u03bcs"]),
        (TimeSpan.TicksPerMillisecond, ["ms", "msec", "millisecond", "milliseconds"]),
        (TimeSpan.TicksPerSecond, ["s", "sec", "secs", "second", "seconds"]),
        (TimeSpan.TicksPerMinute, ["m", "min", "mins", "minute", "minutes"]),
        (TimeSpan.TicksPerHour, ["h", "hr", "hrs", "hour", "hours"]),
        (TimeSpan.TicksPerDay, ["d", "day", "days"]),
        (7 * TimeSpan.TicksPerDay, ["w", "week", "weeks"]),
    ];

    public static bool TryParse(string text, out TimeSpan duration) => Parse(text, out duration) is null;

    /// <summary>Why a text is no duration, to be appended to a message about it; empty when it is one.</summary>
    public static string Cause(string text) => Parse(text, out _) is { } cause ? $": {cause}" : string.Empty;

    /// <summary>For a setting that counts in a unit: a duration that is a whole number of them. Null for any other text.</summary>
    public static long? Count(string text, TimeSpan unit) =>
        TryParse(text, out TimeSpan duration) && duration.Ticks % unit.Ticks == 0 ? duration.Ticks / unit.Ticks : null;

    /// <returns>What is wrong; null when nothing is.</returns>
    private static string? Parse(string text, out TimeSpan duration)
    {
        duration = default;
        text = text.Trim();
        if (text == "0")
        {
            // The one number that needs no unit.
            return null;
        }

        Match match = Parts().Match(text);
        if (!match.Success)
        {
            return Typography.Problem(text)
                ?? (text.StartsWith('-') ? "it is negative"
                    : text.Contains(',', StringComparison.Ordinal) ? "write decimals with a point"
                    : text is [.., >= '0' and <= '9'] && !text.Contains(':', StringComparison.Ordinal) ? "a number lacks its unit"
                    : "it is not numbers with units");
        }

        decimal ticks = 0;
        foreach ((Capture number, Capture unit) in match.Groups["number"].Captures.Zip(match.Groups["unit"].Captures))
        {
            if (unit.Value == "M")
            {
                return "M could mean minutes or months; write m for minutes, or count days";
            }

            decimal ticksOfUnit = Array.Find(Units, known => known.Names.Contains(unit.Value, StringComparer.OrdinalIgnoreCase)).Ticks;
            if (ticksOfUnit == 0)
            {
                return $"'{unit.Value}' is not a unit; there are ms, s, m, h, d and w";
            }

            if (!decimal.TryParse(number.Value, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out decimal count)
                || count > ((long.MaxValue / 2) - ticks) / ticksOfUnit)
            {
                return "it is too long";
            }

            ticks += count * ticksOfUnit;
        }

        duration = TimeSpan.FromTicks((long)ticks);
        return null;
    }

    [GeneratedRegex(@"^(?>(?<number>[0-9]+\.?[0-9]*|\.[0-9]+)\s*(?<unit>\p{L}+)\s*)+$")]
    private static partial Regex Parts();
}

using System.Globalization;
using System.Text.RegularExpressions;
using Veche.Server.Options;

namespace Veche.Cli.Input;

/// <summary>Points in time as people copy them from logs, clocks and <c>date</c>.</summary>
internal static partial class Times
{
    private const RegexOptions AnyCase = RegexOptions.IgnoreCase | RegexOptions.CultureInvariant;

    private static readonly string[] DateForms = ["yyyy-MM-dd", "yyyy/MM/dd", "MMM d yyyy", "d MMM yyyy", "MMMM d yyyy", "d MMMM yyyy"];

    /// <summary>Reads a time by this machine's clock and zone, and says how it was understood.</summary>
    /// <exception cref="OptionException">It is no time, or could be several.</exception>
    public static long Read(string text, string shown, TextWriter notes)
    {
        long timeMs = Parse(text, shown, LocalZone.Of(Environment.GetEnvironmentVariable("TZ"), TimeZoneInfo.Local), DateTimeOffset.UtcNow);
        notes.WriteLine($"{shown} '{SafeText.Escape(text.Trim())}' is read as {Hosting.Archiving.ArchiveReader.Text(timeMs)}.");
        return timeMs;
    }

    /// <summary>Reads RFC 3339 and its looser relatives, the output of <c>date</c> and systemd, a time of day, an age, and Unix time.</summary>
    /// <param name="text">As given. Decimals beyond a millisecond are cut off.</param>
    /// <param name="shown">How a message names the option.</param>
    /// <param name="localZone">The zone of a time that names none; null when that is not known.</param>
    /// <param name="now">For an age, and for a time without a date or a year.</param>
    /// <returns>Milliseconds since 1970.</returns>
    /// <exception cref="OptionException">It is no time, or could be several.</exception>
    public static long Parse(string text, string shown, TimeZoneInfo? localZone, DateTimeOffset now)
    {
        string plain = string.Join(' ', text.Replace('\u2212', '-').Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));
        try
        {
            return UnixSeconds().Match(plain) is { Success: true } unix ? (Number(unix, "seconds") * 1000) + Milliseconds(unix)
                : plain.Length == 13 && long.TryParse(plain, NumberStyles.None, CultureInfo.InvariantCulture, out long unixMs) && unixMs < 4_000_000_000_000
                    ? unixMs
                : Age().Match(plain) is { Success: true } age ? now.AddSeconds(-SecondsOf(age)).ToUnixTimeMilliseconds()
                : Calendar().Match(plain) is { Success: true } calendar ? At(calendar, localZone, now)
                : throw new FormatException(
                    Typography.Problem(plain.Split(' ')[0])
                    ?? (DateOnly.TryParseExact(plain, "yyyy-MM-dd", out _) ? "it lacks the time of day" : "it is in none of these forms"));
        }
        catch (Exception exception) when (exception is FormatException or ArgumentException)
        {
            throw new OptionException(
                $"{shown} takes a time such as '10 minutes ago', 13:59, 2026-05-04T13:59:59+02:00, the output of date, or Unix seconds; "
                + $"not '{text}': {(exception is FormatException ? exception.Message : "there is no such date, time or offset")}");
        }
    }

    private static double SecondsOf(Match age) => age.Groups["count"].Captures.Zip(age.Groups["unit"].Captures, static (count, unit) =>
        (char.IsAsciiDigit(count.Value[0]) ? double.Parse(count.Value, CultureInfo.InvariantCulture) : 1)
        * char.ToLowerInvariant(unit.Value[0]) switch { 's' => 1, 'm' => 60, 'h' => 3600, 'd' => 86_400, _ => 604_800 }).Sum();

    private static long At(Match match, TimeZoneInfo? localZone, DateTimeOffset now)
    {
        long hour = Number(match, "hour");
        if (match.Groups["half"].Value is [char half])
        {
            hour = hour is >= 1 and <= 12 ? (hour % 12) + (half is 'p' or 'P' ? 12 : 0) : throw new FormatException("AM and PM need an hour from 1 to 12");
        }

        string name = match.Groups["zone"].Value;
        TimeZoneInfo zone = ZoneOf(name, localZone);
        DateTime time = DateOf(match, DateOnly.FromDateTime(TimeZoneInfo.ConvertTime(now, zone).DateTime))
            .ToDateTime(new TimeOnly((int)hour, (int)Number(match, "minute"), (int)Number(match, "second")));

        // The name of the local zone says which of two equal times is meant.
        TimeSpan[] offsets = zone.IsInvalidTime(time) ? [] : zone.IsAmbiguousTime(time) ? zone.GetAmbiguousTimeOffsets(time) : [zone.GetUtcOffset(time)];
        bool HasName(DateTimeOffset one) => name.Length == 0 || IsSame(name, zone.IsDaylightSavingTime(one) ? zone.DaylightName : zone.StandardName);
        return offsets.Select(offset => new DateTimeOffset(time, offset)).Where(HasName).ToArray() is [var only]
            ? only.ToUnixTimeMilliseconds() + Milliseconds(match)
            : throw new FormatException("the clocks were changed, so this local time occurred twice or never; write the offset");
    }

    private static DateOnly DateOf(Match match, DateOnly today)
    {
        string text = $"{match.Groups["date"].Value} {match.Groups["year"].Value}".Replace(",", null, StringComparison.Ordinal).Trim();
        static DateOnly? Try(string text) =>
            DateOnly.TryParseExact(text, DateForms, CultureInfo.InvariantCulture, DateTimeStyles.None, out DateOnly date) ? date : null;
        DateOnly date = text.Length == 0 || IsSame(text, "today") ? today
            : IsSame(text, "yesterday") ? today.AddDays(-1)
            : Try(text) ?? Try($"{text} {today.Year}") ?? throw new FormatException("there is no such date, or its form is ambiguous; write it as 2026-05-04");
        return date.DayOfWeek.ToString().StartsWith(match.Groups["weekday"].Value, StringComparison.OrdinalIgnoreCase)
            ? date
            : throw new FormatException($"{date:O} is a {date.DayOfWeek}");
    }

    private static TimeZoneInfo ZoneOf(string name, TimeZoneInfo? localZone)
    {
        if (name.Length == 0)
        {
            return localZone ?? throw new FormatException("the variable TZ is not understood; add the offset");
        }

        bool isLocal = IsSame(name, localZone?.StandardName) || IsSame(name, localZone?.DaylightName);
        bool isUtc = name.ToUpperInvariant() is "Z" or "UTC" or "GMT";
        if (isUtc && isLocal && localZone is { SupportsDaylightSavingTime: false, BaseUtcOffset.Ticks: not 0 })
        {
            throw new FormatException($"with this TZ, date calls local time {name} too; write Z or the offset");
        }

        Match offset = Offset().Match(name);
        TimeSpan span = new TimeSpan((int)Number(offset, "hours"), (int)Number(offset, "minutes"), 0) * (offset.Groups["sign"].Value == "-" ? -1 : 1);
        return isUtc || offset.Success ? TimeZoneInfo.CreateCustomTimeZone(name, span, name, name)
            : isLocal ? localZone!
            : throw new FormatException($"the zone '{name}' is not this machine's, and names of zones are ambiguous; write UTC or the offset");
    }

    private static bool IsSame(string one, string? other) => string.Equals(one, other, StringComparison.OrdinalIgnoreCase);

    private static long Number(Match match, string group) =>
        match.Groups[group].Success ? long.Parse(match.Groups[group].Value, CultureInfo.InvariantCulture) : 0;

    private static int Milliseconds(Match match) => int.Parse(match.Groups["fraction"].Value.PadRight(3, '0').AsSpan(0, 3), CultureInfo.InvariantCulture);

    /// <summary>From 1973 on, so that a revision or a date without dashes is not taken for a time.</summary>
    [GeneratedRegex(@"^@?(?<seconds>[0-9]{9}|[1-3][0-9]{9})(\.(?<fraction>[0-9]+))?$")]
    private static partial Regex UnixSeconds();

    [GeneratedRegex(@"^((?<count>[0-9]{1,9}(\.[0-9]+)?|an?(?= )) ?(?<unit>[smhdw]|(sec|second|min|minute|hr|hour|day|week)s?),? ?(and )?)+ago$", AnyCase)]
    private static partial Regex Age();

    /// <summary><c>date</c> writes the year after the zone, and git before it.</summary>
    [GeneratedRegex(
        @"^((?<weekday>mon|tue|wed|thu|fri|sat|sun)([a-z]*day)?,? )?((?<date>[-a-z0-9/, ]+?)(T| at | ))?"
        + @"(?<hour>[0-9]{1,2}):(?<minute>[0-9]{2})(:(?<second>[0-9]{2})([.,](?<fraction>[0-9]+))?)?( ?(?<half>[ap])m\b)?"
        + @"( (?<year>[0-9]{4}))? ?(?<zone>.*?)( (?<year>[0-9]{4}))?$",
        AnyCase)]
    private static partial Regex Calendar();

    /// <summary>Go writes the zone's name after the offset.</summary>
    [GeneratedRegex(@"^(UTC|GMT)?(?<sign>[+-])(?<hours>[0-9]{1,2}?)(:?(?<minutes>[0-5][0-9]))?(\s+([A-Za-z]{3,5}|[+-][0-9]{2,4}))?$")]
    private static partial Regex Offset();
}

using System.Globalization;
using System.Text.RegularExpressions;

namespace Veche.Cli.Input;

/// <summary>The zone in which <c>date</c> shows the time. .NET takes a <c>TZ</c> that names no file for UTC.</summary>
internal static partial class LocalZone
{
    /// <param name="variable">The value of <c>TZ</c>.</param>
    /// <param name="system">What .NET has made of it.</param>
    /// <returns>Null when it is not understood.</returns>
    public static TimeZoneInfo? Of(string? variable, TimeZoneInfo system)
    {
        string name = variable?.TrimStart(':') ?? string.Empty;
        if (name is "" or "UTC" or "GMT" or ['/', ..] || OperatingSystem.IsWindows() || name == system.Id)
        {
            return system;
        }

        if (Posix().Match(name) is not { Success: true, Groups: var parts })
        {
            return TimeZoneInfo.TryFindSystemTimeZoneById(name, out TimeZoneInfo? found) ? found : null;
        }

        // POSIX counts westwards: UTC+3 is three hours behind UTC.
        int Number(string part) => int.Parse("0" + parts[part].Value, CultureInfo.InvariantCulture);
        TimeSpan offset = new TimeSpan(Number("hours"), Number("minutes"), 0) * (parts["sign"].Value == "-" ? 1 : -1);
        return offset.Duration().TotalHours > 14 ? null : TimeZoneInfo.CreateCustomTimeZone(name, offset, name, parts["name"].Value);
    }

    [GeneratedRegex("^((?<name>[A-Za-z]{3,})|<(?<name>[^>]+)>)(?<sign>[+-]?)(?<hours>[0-9]{1,2})(:(?<minutes>[0-5][0-9]))?$")]
    private static partial Regex Posix();
}

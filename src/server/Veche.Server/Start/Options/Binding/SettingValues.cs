using System.Globalization;
using Veche.Server.Options.Sources;

namespace Veche.Server.Options.Binding;

/// <summary>Values as numbers, times and addresses. One that was not given, or is blank, is the default.</summary>
internal sealed class SettingValues(IReadOnlyDictionary<string, GivenValue> given)
{
    private static readonly TimeSpan ShortestInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LongestInterval = TimeSpan.FromHours(24);

    /// <summary>Settings that were named.</summary>
    public IEnumerable<string> Names => given.Keys;

    /// <summary>It has a value that is not blank.</summary>
    public bool Has(string name) => Optional(name) is not null;

    /// <summary>It was named, if only with nothing behind it.</summary>
    public bool IsNamed(string name) => given.ContainsKey(name);

    /// <summary>How the person who gave it knows it.</summary>
    public string Shown(string name) => given.TryGetValue(name, out GivenValue value) ? value.Shown : $"--{name}";

    public string? Optional(string name) => given.TryGetValue(name, out GivenValue value) && value.Value.Trim().Length > 0 ? value.Value : null;

    public string Text(string name, string otherwise) => Optional(name) ?? otherwise;

    /// <summary>A file or directory, with <c>~</c> expanded.</summary>
    public string? Path(string name) => Optional(name) is { } path ? Paths.Expand(path, Shown(name)) : null;

    public bool Switch(string name, bool otherwise = false) => Optional(name)?.Trim().ToUpperInvariant() switch
    {
        null => otherwise,
        "FALSE" or "0" or "F" or "NO" or "OFF" => false,
        "TRUE" or "1" or "T" or "YES" or "ON" => true,
        _ => throw new OptionException($"{Shown(name)} must be true or false, not '{Optional(name)}'"),
    };

    public string Choice(string name, string otherwise, params string[] allowed)
    {
        string value = Text(name, otherwise);
        return value == otherwise || allowed.Contains(value)
            ? value
            : throw new OptionException($"{Shown(name)} must be one of {string.Join(", ", allowed)}, not '{value}'");
    }

    public long Number(string name, long otherwise, long least, long most)
    {
        if (Optional(name) is not { } text)
        {
            return otherwise;
        }

        // Templates write large numbers as 8.589934592e+09.
        return decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out decimal value)
            && decimal.Truncate(value) == value && value >= least && value <= most
            ? (long)value
            : throw new OptionException($"{Shown(name)} must be a number from {least} to {most}, not '{text}'");
    }

    /// <summary>A number of milliseconds, or a duration.</summary>
    public int Milliseconds(string name, int otherwise, int min, int max) =>
        (int)Count(name, otherwise, min, max, TimeSpan.FromMilliseconds(1), "milliseconds");

    /// <summary>A number of seconds, or a duration.</summary>
    public TimeSpan Seconds(string name, TimeSpan otherwise, int min, int max) =>
        TimeSpan.FromSeconds(Count(name, (long)otherwise.TotalSeconds, min, max, TimeSpan.FromSeconds(1), "seconds"));

    /// <summary>How often something happens.</summary>
    /// <param name="name">Which setting.</param>
    /// <param name="otherwise">When it is not given.</param>
    /// <param name="orNever">It may be zero, for never.</param>
    public TimeSpan Interval(string name, TimeSpan otherwise, bool orNever = false)
    {
        if (Optional(name) is not { } text)
        {
            return otherwise;
        }

        return Durations.TryParse(text, out TimeSpan value) && ((value >= ShortestInterval && value <= LongestInterval) || (orNever && value == TimeSpan.Zero))
            ? value
            : throw new OptionException($"{Shown(name)} is a duration from 100ms to 24h, such as 10m"
                + $"{(orNever ? ", or 0s for never" : string.Empty)}, not '{text}'{Durations.Cause(text)}");
    }

    /// <summary>Any duration that etcd takes, also zero.</summary>
    public TimeSpan Duration(string name, TimeSpan otherwise) =>
        Optional(name) is not { } text ? otherwise
        : Durations.TryParse(text, out TimeSpan value) ? value
        : throw new OptionException($"{Shown(name)} is a duration such as 5s or 1h30m, not '{text}'{Durations.Cause(text)}");

    /// <summary>A duration for a timer. More than 24 days counts as 24 days.</summary>
    public TimeSpan Timeout(string name, TimeSpan otherwise) => TimeSpan.FromTicks(Math.Min(Duration(name, otherwise).Ticks, Durations.MaxTimer.Ticks));

    public IReadOnlyList<string> List(string name, IReadOnlyList<string> otherwise) =>
        Optional(name)?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) is { Length: > 0 } parts ? parts : otherwise;

    public IReadOnlyList<Uri> Urls(string name, IReadOnlyList<Uri> otherwise) =>
        List(name, []) is { Count: > 0 } parts ? [.. parts.Select(part => Url(name, part))] : otherwise;

    public Uri Url(string name, string text) =>
        Server.Urls.TryParse(text, out Uri? url)
        && (Server.Urls.IsSocketFile(url) || (url.Scheme is "http" or "https" && url.AbsolutePath == "/" && HasPort(text, url)))
            ? url
            : throw new OptionException($"{Shown(name)} has '{text}'; it should look like http://127.0.0.1:2379, with scheme and port and without a path");

    private long Count(string name, long otherwise, long min, long max, TimeSpan unit, string unitName) =>
        Optional(name) is not { } text || !char.IsLetter(text.TrimEnd()[^1]) ? Number(name, otherwise, min, max)
        : Durations.Count(text, unit) is { } count && count >= min && count <= max ? count
        : throw new OptionException($"{Shown(name)} is a number from {min} to {max}, not '{text}'; it counts whole {unitName}{Durations.Cause(text)}");

    /// <summary>A <see cref="Uri"/> does not tell a port that was left out from the usual one that was not.</summary>
    private static bool HasPort(string text, Uri url) => !url.IsDefaultPort || text.TrimEnd('/').EndsWith($":{url.Port}", StringComparison.Ordinal);
}

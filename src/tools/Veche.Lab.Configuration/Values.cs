using System.Globalization;
using System.Text.RegularExpressions;

namespace Veche.Lab.Configuration;

/// <summary>Which values a program accepts for a setting.</summary>
/// <param name="Expected">The same in words.</param>
/// <param name="Parse">Gives the model's spelling, or null for a value that the program refuses.</param>
internal sealed partial record Values(string Expected, Func<string, string?> Parse)
{
    public static readonly Values Integer = new("a whole number", static text =>
        long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number) ? Text(number) : null);

    public static readonly Values Boolean = OneOf("true", "false");

    public static readonly Values YesNo = OneOf("yes", "no");

    public static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);

    public static Values OneOf(params string[] words) =>
        new(string.Join(" or ", words), text => words.FirstOrDefault(word => word.Equals(text, StringComparison.OrdinalIgnoreCase)));

    /// <summary>A time that is rounded to this unit, which a bare number has too.</summary>
    public static Values Time(int unitMs) => new("a number, or a time such as 10s", text =>
    {
        Match time = Amount().Match(text);
        double? ms = time.Groups["unit"].Value.ToLowerInvariant() switch
        {
            "" => unitMs,
            "us" => 0.001,
            "ms" => 1,
            "s" or "second" or "seconds" => 1000,
            "m" or "min" or "minute" or "minutes" => 60_000,
            "h" => 3_600_000,
            "d" => 86_400_000,
            _ => null,
        };
        return time.Success && ms is { } factor
            ? Text((long)Math.Round(double.Parse(time.Groups["number"].Value, CultureInfo.InvariantCulture) * factor / unitMs))
            : null;
    });

    [GeneratedRegex(@"^(?<number>[0-9]{1,10}(\.[0-9]+)?) *(?<unit>[a-zA-Z]*)$")]
    private static partial Regex Amount();
}

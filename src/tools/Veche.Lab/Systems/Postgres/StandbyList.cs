using System.Globalization;
using System.Text.RegularExpressions;

namespace Veche.Lab.Systems.Postgres;

/// <summary>A value of <c>synchronous_standby_names</c>.</summary>
/// <param name="IsQuorum">ANY, as opposed to FIRST.</param>
/// <param name="Required">How many standbys a commit waits for.</param>
/// <param name="Listed">How many are named; null with a wildcard.</param>
internal sealed partial record StandbyList(bool IsQuorum, int Required, int? Listed)
{
    public const int MaxRequired = 6;

    private const string Name = """(?<name>"[^"]+"|[\w$]+|\*|\.\.\.)""";
    private const string Names = $@"{Name}(\s*,\s*{Name})*";

    /// <summary>The values of the model, which has no names for its servers.</summary>
    public static IReadOnlyList<string> Choices { get; } =
    [
        "none",
        .. from required in Enumerable.Range(1, MaxRequired)
           from list in (StandbyList[])[new(false, required, required), new(true, required, null), new(false, required, null)]
           select list.Choice,
    ];

    public string Choice =>
        Required == 0 ? "none" : Listed == Required ? $"FIRST-{Required}" : IsQuorum ? $"ANY-{Required}" : Required == 1 ? "*" : $"*-{Required}";

    public static int RequiredBy(string choice) => choice switch { "none" => 0, "*" => 1, _ => choice[^1] - '0' };

    /// <summary>Text that is not PostgreSQL's syntax stays as it is.</summary>
    public static string Simplify(string text) => Choices.Contains(text, StringComparer.OrdinalIgnoreCase) ? text : Parse(text)?.Choice ?? text;

    /// <summary>Null for a syntax error, and for a list with fewer names than it requires.</summary>
    public static StandbyList? Parse(string text)
    {
        if (string.IsNullOrWhiteSpace(text))
        {
            return new StandbyList(false, 0, 0);
        }

        Match match = Syntax().Match(text.Trim());
        CaptureCollection names = match.Groups["name"].Captures;
        int required = match.Groups["count"].Success ? int.Parse(match.Groups["count"].Value, CultureInfo.InvariantCulture) : 1;
        int? listed = names.Any(static name => name.Value is "*" or "\"*\"" or "...") ? null : names.Count;
        return listed < required ? null : new StandbyList(match.Groups["any"].Success, required, listed);
    }

    [GeneratedRegex(
        $@"^({Names}|((?<any>ANY)\s+|FIRST\s+)?(?<count>[1-9][0-9]?)\s*\(\s*{Names}\s*\))$", RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture)]
    private static partial Regex Syntax();
}

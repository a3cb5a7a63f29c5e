using System.Text.RegularExpressions;

namespace Veche.Lab.Configuration.Syntax;

/// <summary>Variables of shells, Spring and Compose, and the marks of templates. The environment of this process is never consulted.</summary>
internal static partial class Placeholders
{
    private const int MaxNesting = 8;

    /// <summary>Rewrites the marks of Jinja, Go, ERB and autoconf as <c>$(name)</c>, which every syntax here can carry.</summary>
    public static string Unify(string text) =>
        Mark().Replace(text, static mark => $"$({(mark.Groups["name"] is { Success: true } name ? name.Value : "expression")})");

    /// <summary>Blanks each line of which a template makes any settings or none, and adds an unread entry for it.</summary>
    public static string WithoutGeneratedLines(string file, string text, List<Entry> unread) => string.Join('\n', text.Split('\n').Select((line, index) =>
    {
        if (!GeneratedLine().IsMatch(line))
        {
            return line;
        }

        // A bare $word may be a password that continues the line before.
        string? name = line.TrimStart() is [_, '(' or '{', ..] ? $" ({FirstIn(line)})" : null;
        unread.Add(new Entry(file, index + 1, Notation.Unread, $"a template fills this line{name}; check the rendered file", line.Trim()));
        return string.Empty;
    }));

    /// <summary>The name of the first variable; null without one.</summary>
    public static string? FirstIn(string value) => Variable().Match(value) is { Success: true } found ? found.Groups["name"].Value : null;

    /// <summary>Puts in the defaults of <c>${NAME:-value}</c> and <c>${name:value}</c>.</summary>
    public static string WithDefaults(string value) =>
        Enumerable.Range(0, MaxNesting).Aggregate(value, static (text, _) => Defaulted().Replace(text, "${value}"));

    /// <summary>A variable of an entry that <c>.env</c> beside its file sets. Compose reads that file unasked.</summary>
    public static string? SetByDotEnv(Entry entry)
    {
        string path = Path.Combine(Path.GetDirectoryName(entry.File) ?? string.Empty, ".env");
        string[] lines = File.Exists(entry.File) && File.Exists(path) ? new SourceFiles().Read(path).Split('\n') : [];
        return Variable().Matches(entry.Value).Select(static found => found.Groups["name"].Value)
            .Intersect(lines.Select(static line => line.Split('=', ':')[0].Replace("export ", null, StringComparison.Ordinal).Trim()))
            .FirstOrDefault();
    }

    [GeneratedRegex(@"(\{\{|\{%|<%)(?>[-=@$. ]*(?<name>[\w.]+)?).{0,500}?(\}\}|%\}|%>)|\B@(?<name>[\w.]+)@|(?<=\s)%(?<name>[A-Z_]+)%")]
    private static partial Regex Mark();

    [GeneratedRegex(@"^\s*\$[({]?[A-Za-z_][\w.]*([)}]|\s*$)")]
    private static partial Regex GeneratedLine();

    [GeneratedRegex(@"(\$[({]?|^\{(?=\w+\}$))(?<name>[A-Z_][A-Z0-9_]{0,63}(?=-)|[A-Za-z_][\w.-]{0,63})")]
    private static partial Regex Variable();

    [GeneratedRegex(@"\$\{([\w.-]+:(?![?+])-?|[A-Z0-9_]+-)(?<value>[^{}]*)\}")]
    private static partial Regex Defaulted();
}

using System.Text.RegularExpressions;

namespace Veche.Lab.Configuration.Syntax;

/// <summary>JSON as MongoDB's shells print and take it: bare names, comments, <c>Long('5')</c>, and perhaps <c>rs.initiate(...)</c> around it.</summary>
internal static partial class ShellJson
{
    /// <summary>The same object in YAML's flow style, on the same lines.</summary>
    public static string ToYaml(string file, string text)
    {
        text = Token().Replace(text, static token =>
            token.Groups["kept"].Value + (token.Value == ":" ? ": " : " ") + new string('\n', token.ValueSpan.Count('\n')));
        (int start, int end) = (text.IndexOf('{', StringComparison.Ordinal), 0);
        int depth = 0;
        if (Brace().Matches(text).FirstOrDefault(brace => (depth += brace.Value switch { "{" => 1, "}" => -1, _ => 0 }) == 0 && brace.Value == "}") is { } last)
        {
            end = last.Index + 1;
        }

        return start < 0 || end <= start || LaterChange().IsMatch(text, end)
            ? throw new LabException($"{file} is not one complete JSON object; for a replica set, give the output of rs.conf()")
            : new string('\n', text.AsSpan(0, start).Count('\n')) + text[start..end];
    }

    [GeneratedRegex("""
        \{\s*"\$number\w+"\s*:\s*(?<kept>"[^"\n]*")\s*\} | (?<kept>"([^"\\\n]|\\.)*"?|'[^'\n]*') | (?<![\w.])\w+\((?<kept>["']?[\w.-]+["']?)\)
        | //.* | \#.* | /\*[\s\S]*?(\*/|\z) | [:\t]
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex Token();

    [GeneratedRegex(@"members|settings|apiVersion|rs\.(add|remove)")]
    private static partial Regex LaterChange();

    [GeneratedRegex("""[{}]|"([^"\\\n]|\\.)*"?|'[^'\n]*'""")]
    private static partial Regex Brace();
}

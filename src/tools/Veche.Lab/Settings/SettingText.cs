using System.Text.RegularExpressions;

namespace Veche.Lab.Settings;

/// <summary>Reads settings as manuals and configuration files write them.</summary>
internal static partial class SettingText
{
    /// <summary>
    /// Reads <c>NAME=VALUE</c> or <c>NAME: VALUE</c>, or several with commas or on lines. <c>writeConcern: { w: 1 }</c> is <c>writeConcern.w=1</c>.
    /// SQL's <c>SET</c> and <c>ALTER SYSTEM SET</c> are read too, and so are the options of a connection URI.
    /// </summary>
    /// <exception cref="LabException">A part of the text is no setting.</exception>
    public static IEnumerable<KeyValuePair<string, string>> Read(string text)
    {
        string rest = string.Join('\n', text.Split('\n').Select(static line => line.Split('#')[0].Trim())).Trim();
        rest = ConnectionUri().Replace(rest, static uri => Uri.UnescapeDataString(uri.Groups["options"].Value.Replace('&', '\n')));
        rest = SqlSet().Replace(rest, "${name}=");
        rest = rest is ['{', .. var document, '}'] ? document.Trim() : rest;
        do
        {
            Match pair = Pair().Match(rest) is { Success: true } found ? found : throw new LabException("--set: write NAME=VALUE");
            (string name, Group fields) = (pair.Groups["name"].Value, pair.Groups["fields"]);
            foreach ((string field, string value) in fields.Success ? Read(fields.Value) : [new(string.Empty, pair.Groups["value"].Value)])
            {
                yield return new(fields.Success ? $"{name}.{field}" : name, value);
            }

            rest = rest[pair.Length..];
        }
        while (rest.Length > 0);
    }

    [GeneratedRegex(@"^[a-z+]+://[^\s?]*\?(?<options>\S+)", RegexOptions.Multiline)]
    private static partial Regex ConnectionUri();

    [GeneratedRegex(@"(?<=^|;\s*)(ALTER\s+SYSTEM\s+)?SET\s+(?<name>[\w.]+)(\s*=|\s+TO\b)", RegexOptions.Multiline | RegexOptions.IgnoreCase)]
    private static partial Regex SqlSet();

    // A value may have commas and spaces, as in ANY 1 (a, b), so it ends only with its line or before the next name.
    [GeneratedRegex("""
        ^(SETTINGS\s+)? "?(?<name>[\w.\[\]-]+)"? [ \t]*[=:](?!//)[ \t]*
        ( \{(?<fields>[^{}]*)\} | (?<value>.*?) (?= [,;]?(\n|$) | [,;+\s]+"?[\w.\[\]-]+"?[ \t]*[=:] ) )
        [,;+\s]*
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex Pair();
}

using System.Text.RegularExpressions;

namespace Veche.Lab.Configuration.Syntax;

/// <summary>Java's properties, and files of environment variables or flags, which look like them.</summary>
internal static partial class PropertiesSyntax
{
    public static IEnumerable<Entry> Read(string file, string text)
    {
        string[] lines = text.Split('\n');
        for (int next = 0; next < lines.Length;)
        {
            (int number, string line) = (next + 1, lines[next++].TrimStart());
            if (line is [] or ['#' or '!', ..])
            {
                continue;
            }

            List<string> parts = [];
            for (; (line.Length - line.TrimEnd('\\').Length) % 2 == 1 && next < lines.Length; line = lines[next++].TrimStart())
            {
                parts.Add(line[..^1]);
            }

            line = string.Concat(parts.Append(line));
            Entry entry = EntryOf(file, number, line);
            foreach (Entry found in WithFlags(line.StartsWith('-') ? entry with { Notation = Notation.Script, Name = string.Empty, Value = line } : entry))
            {
                yield return found;
            }
        }
    }

    /// <summary>The entry, and each <c>--name=value</c>, <c>--override name=value</c>, <c>-c name=value</c> and <c>-Dname=value</c> in its value.</summary>
    public static IEnumerable<Entry> WithFlags(Entry command) => Flag().Matches(WithoutComments(command.Value))
        .Select(flag => command with
        {
            Notation = Notation.Flag,
            Carrier = flag.Groups["carrier"].Value,
            Name = flag.Groups["name"].Value,
            Value = flag.Groups["value"].Success ? flag.Groups["value"].Value : "true",
        })
        .SelectMany(static flag => flag.Carrier == "--add-config" ? Listed(flag) : [flag])
        .Prepend(command with { HasFlagsApart = true });

    /// <summary>The part of an entry's value that no other entry stands for.</summary>
    public static string RestOf(Entry entry) => entry.HasFlagsApart ? Flag().Replace(WithoutComments(entry.Value), " ") : WithoutComments(entry.Value);

    public static string WithoutComments(string script) => Comment().Replace(script, string.Empty);

    /// <summary><c>kafka-configs</c> takes several settings with commas between them.</summary>
    private static IEnumerable<Entry> Listed(Entry flag) => $"{flag.Name}={flag.Value}".Split(',')
        .Select(static pair => pair.Split('=', 2)).Where(static pair => pair.Length == 2).Select(pair => flag with { Name = pair[0], Value = pair[1] });

    private static Entry EntryOf(string file, int number, string line)
    {
        if (Variable().Match(line) is { Success: true } variable)
        {
            return new Entry(file, number, Notation.Environment, variable.Groups["name"].Value, variable.Groups["value"].Value.Trim());
        }

        GroupCollection pair = Property().Match(line).Groups;
        return new Entry(file, number, Notation.Property, Unescape(pair["name"].Value), Unescape(pair["value"].Value).Trim());
    }

    private static string Unescape(string text) => Escape().Replace(text, static escape =>
        escape.Length > 2 || escape.Value[1] is 't' or 'n' or 'r' or 'f' ? Regex.Unescape(escape.Value) : escape.Value[1..]);

    [GeneratedRegex("""^(export\s+|Environment="?)?(?<name>[A-Z][A-Z0-9]*_[A-Z0-9_]+)=("(?<value>[^"]*)"|'(?<value>[^']*)'|(?<value>.*?)"?(\s#.*)?$)""")]
    private static partial Regex Variable();

    [GeneratedRegex(@"^(?<name>(\\.|[^\s=:])*)\s*[=:]?\s*(?<value>.*)", RegexOptions.ExplicitCapture)]
    private static partial Regex Property();

    [GeneratedRegex(@"\\(u[0-9a-fA-F]{4}|.)")]
    private static partial Regex Escape();

    [GeneratedRegex("""
        (?<![^\s"'])(
            (?<carrier>--override|--config|--add-config|-c)\s+("(?<name>[a-z][\w.-]+)='?(?<value>[^"']*)'?"|'(?<name>[a-z][\w.-]+)=(?<value>[^']*)')
          | ((?<carrier>--override|--config|--add-config|-c)\s+(?=[\w.-]+=)|-D|--?)(?<name>[a-zA-Z][\w.-]+)
            (="(?<value>[^"\n]*)"|='(?<value>[^'\n]*)'|(=|[ \t]+(?![-\\]))["']?(?<value>[^\s"';]+))?)
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex Flag();

    [GeneratedRegex(@"^[ \t]*(#|//|-- ).*", RegexOptions.Multiline)]
    private static partial Regex Comment();
}

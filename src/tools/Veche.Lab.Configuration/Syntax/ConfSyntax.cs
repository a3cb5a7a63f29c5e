using System.Text.RegularExpressions;

namespace Veche.Lab.Configuration.Syntax;

/// <summary>The lines of <c>postgresql.conf</c> and of <c>redis.conf</c>. An include takes effect where it stands.</summary>
internal static partial class ConfSyntax
{
    public static IEnumerable<Entry> Read(string file, string text, Notation notation, SourceFiles files)
    {
        List<Entry> entries = [];
        text = Placeholders.WithoutGeneratedLines(file, Placeholders.Unify(text), entries);
        foreach ((int index, string line) in text.Split('\n', StringSplitOptions.TrimEntries).Index())
        {
            if (line is [] or ['#', ..])
            {
                continue;
            }

            Match match = (notation == Notation.Postgres ? Parameter() : Directive()).Match(line);
            if (!match.Success)
            {
                string form = notation == Notation.Postgres ? "name = 'value'" : "a directive, a space and its arguments";
                throw new LabException($"{file}:{index + 1}: write {form}, and close every quote");
            }

            string value = string.Join(' ', match.Groups["value"].Captures.Select(static word => word.Value));
            var entry = new Entry(file, index + 1, notation, match.Groups["name"].Value.ToLowerInvariant(), value);
            entries.AddRange(entry.Name is "include" or "include_if_exists" or "include_dir" ? Include(entry, files) : [OfMaster(entry)]);
        }

        return entries;
    }

    /// <summary>A Sentinel's directive names its master, which becomes the section. Of <c>monitor</c> only the quorum is kept.</summary>
    private static Entry OfMaster(Entry entry) => entry.Name == "sentinel" && entry.Value.Split(' ') is [var name, var master, .. var rest]
        ? entry with
        {
            Name = name.ToLowerInvariant(),
            Section = master,
            Value = string.Join(' ', rest.Skip(name.Equals("monitor", StringComparison.OrdinalIgnoreCase) ? 2 : 0)),
        }
        : entry;

    private static IEnumerable<Entry> Include(Entry entry, SourceFiles files) =>
        files.Included(entry.File, entry.Name == "include_dir" ? Path.Combine(entry.Value, "*.conf") : entry.Value)
            ?.SelectMany(included => Read(included.Path, included.Text, entry.Notation, files))
        ?? [entry with { Notation = Notation.Unread, Name = $"{entry.Name} {entry.Value.Split(' ')[0]} cannot be read; supply it or remove the line" }];

    [GeneratedRegex(@"^(?<name>(?>[\w.$]+))(?>\s*=?\s*)('(?<value>(?>([^'\\]|\\.|'')*))'|(?<value>[^\s'#]+))\s*(#.*)?$", RegexOptions.ExplicitCapture)]
    private static partial Regex Parameter();

    [GeneratedRegex("""^(?<name>[\w.-]+)(?>\s+("(?<value>([^"\\]|\\.)*)"|'(?<value>([^'\\]|\\.)*)'|(?<value>[^\s"']\S*)))*$""", RegexOptions.ExplicitCapture)]
    private static partial Regex Directive();
}

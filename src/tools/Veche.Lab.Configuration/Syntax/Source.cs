using System.Text.RegularExpressions;

namespace Veche.Lab.Configuration.Syntax;

/// <summary>The text of a file or of an argument, whose syntax is told from its name and its first line.</summary>
internal sealed partial class Source(string name, string text)
{
    public string Name => name;

    /// <param name="lines">The syntax of a file that is neither YAML nor JSON. Any such file can be read as properties, to recognize its system.</param>
    /// <param name="files">Reads includes.</param>
    public Document[] Read(Notation lines, SourceFiles files)
    {
        List<Entry> unread = [];
        string plain = Placeholders.WithoutGeneratedLines(name, Placeholders.Unify(text), unread);
        Entry[] content =
        [
            .. plain.Split('\n', StringSplitOptions.TrimEntries)
                .Select((line, index) => new Entry(name, index + 1, Notation.Uri, string.Empty, line))
                .Where(static line => line.Value is not ([] or ['#' or '!', ..] or ['/', '/' or '*', ..])),
        ];
        string first = content.FirstOrDefault()?.Value ?? string.Empty;
        if (AnyUri().IsMatch(first))
        {
            return [.. content.Select(static line => ConnectionString.In(line)
                ?? throw new LabException($"{line.Place}: a connection string is one line that begins with mongodb://, mongodb+srv:// or postgresql://"))];
        }

        bool isJson = first.StartsWith('{') || JsonName().IsMatch(name) || ShellCall().IsMatch(first);
        bool isProperties = PropertiesName().IsMatch(name);
        Document[] documents =
            isJson || YamlName().IsMatch(name) || (!isProperties && YamlLine().IsMatch(first))
                ? [.. Yaml(isJson ? ShellJson.ToYaml(name, plain) : plain, unread)]
            : lines == Notation.Property || isProperties ? [.. Properties(plain, unread)]
            : [new Document(name, [.. ConfSyntax.Read(name, text, lines, files)])];
        return [.. documents, .. documents.SelectMany(static document => document.Entries).Select(ConnectionString.In).OfType<Document>()];
    }

    /// <summary>Spring divides a file into documents with <c>#---</c>.</summary>
    private IEnumerable<Document> Properties(string plain, List<Entry> unread)
    {
        List<int> dividers = [.. plain.Split('\n').Index().Where(static line => line.Item == "#---").Select(static line => line.Index + 1)];
        return PropertiesSyntax.Read(name, plain).Concat(unread)
            .GroupBy(entry => entry.Name.StartsWith("spring", StringComparison.Ordinal) ? ~dividers.BinarySearch(entry.Line) : 0)
            .Select(entries => new Document(name, [.. entries]))
            .DefaultIfEmpty(new Document(name, []));
    }

    private IEnumerable<Document> Yaml(string plain, List<Entry> unread) => new YamlSyntax(name, plain).Read().DefaultIfEmpty([]).SelectMany(entries =>
    {
        if (entries.Any(static entry => entry.Path == "apiVersion"))
        {
            throw new LabException($"{name} is a Kubernetes manifest; give the configuration file that the program gets from it");
        }

        Document[] documents = ComposeFile.Services(name, entries) is [_, ..] services ? services : [new Document(name, entries)];
        return documents.Select(document => document with { Entries = [.. document.Entries, .. unread.Take(10)] });
    });

    [GeneratedRegex("""^["']?[a-zA-Z+:]+://""")]
    private static partial Regex AnyUri();

    [GeneratedRegex(@"\.js(on)?$", RegexOptions.IgnoreCase)]
    private static partial Regex JsonName();

    [GeneratedRegex(@"\brs\.(conf|config|initiate|reconfig)\(")]
    private static partial Regex ShellCall();

    [GeneratedRegex(@"\.ya?ml(\.\w+)?$", RegexOptions.IgnoreCase)]
    private static partial Regex YamlName();

    [GeneratedRegex(@"\.(properties|cfg|env)(\.\w+)?$", RegexOptions.IgnoreCase)]
    private static partial Regex PropertiesName();

    [GeneratedRegex("""^(---|%YAML|["']?[\w.-]+["']?\s*:(\s|$))""")]
    private static partial Regex YamlLine();
}

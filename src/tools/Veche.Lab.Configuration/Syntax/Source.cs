using System.Text.RegularExpressions;
using Veche.Lab.Configuration.Containers;

namespace Veche.Lab.Configuration.Syntax;

/// <summary>The text of a file or of an argument, whose syntax is told from its name and its first line.</summary>
internal sealed partial class Source(string name, string text)
{
    /// <summary>YAML means the same to every program, so it is parsed once.</summary>
    private Document[]? _yaml;

    public string Name => name;

    public string Text => text;

    /// <summary>The name that tells its syntax: a key of a ConfigMap has its own.</summary>
    public string Title { get => field ?? name; init; }

    /// <summary>It has Kubernetes resources. Known once it was read.</summary>
    public bool IsManifest { get; private set; }

    /// <summary>It has the values of a Helm chart. Known once it was read.</summary>
    public bool IsHelmValues { get; private set; }

    /// <param name="lines">The syntax of a file that is neither YAML nor JSON. Any such file can be read as properties, to recognize its system.</param>
    /// <param name="files">Reads includes.</param>
    public Document[] Read(Notation lines, SourceFiles files)
    {
        if (_yaml is not null)
        {
            return _yaml;
        }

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

        bool isJson = (first.StartsWith('{') && !content.Any(static line => line.Value == "---")) || JsonName().IsMatch(Title) || ShellCall().IsMatch(first);
        bool isProperties = PropertiesName().IsMatch(Title);
        bool isYaml = isJson || first.StartsWith('{') || YamlName().IsMatch(Title) || (!isProperties && YamlLine().IsMatch(first));
        Document[] documents =
            first.StartsWith('<') ? [new Document(name, XmlSyntax.Read(name, text))]
            : Title.EndsWith(".sql", StringComparison.OrdinalIgnoreCase) || SqlLine().IsMatch(first) ? [new Document(name, [.. Sql()])]
            : isYaml ? [.. Yaml(isJson ? ShellJson.ToYaml(name, plain) : plain, unread)]
            : lines == Notation.Property || isProperties ? [.. Properties(plain, unread)]
            : [new Document(name, [.. ConfSyntax.Read(name, text, lines, files)])];
        IEnumerable<Entry> values = documents.SelectMany(static document => document.Entries).Where(static entry => entry.Notation != Notation.Flag);
        documents = [.. documents, .. values.Select(ConnectionString.In).OfType<Document>()];
        return isYaml ? _yaml = documents : documents;
    }

    /// <summary>ClickHouse's settings in statements; each statement has its own. Any other line is only searched.</summary>
    private IEnumerable<Entry> Sql() => text.Split('\n').Select(static line => line.Split("--")[0]).SelectMany((line, index) => SqlSetting().Matches(line)
        .Select(setting => new Entry(name, index + 1, Notation.Property, setting.Groups["name"].Value, setting.Groups["value"].Value))
        .Append(new Entry(name, index + 1, Notation.Script, string.Empty, SqlSetting().Replace(line, " "))));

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
        bool isResource = entries.Any(static entry => entry.Path == "apiVersion") && entries.Any(static entry => entry.Path == "kind");
        IsManifest |= isResource;
        Document[] documents = isResource ? [.. KubernetesFile.Read(name, new Fields(entries))] : ComposeFile.Services(name, entries);
        if (documents.Length == 0 && !isResource)
        {
            IsHelmValues |= ValuesName().IsMatch(Title) || entries.Any(static entry => entry.Path is "replicaCount" or "nameOverride" or "architecture");
            return entries.Length + unread.Count == 0 && IsManifest ? [] : [new Document(name, [.. entries, .. unread.Take(10)])];
        }

        // A container's script has lines that begin with a variable, too.
        Entry[] generated = text.Contains("{{", StringComparison.Ordinal) || text.Contains("{%", StringComparison.Ordinal) ? [.. unread.Take(10)] : [];
        return documents.Select(document => document.IsService ? document with { Entries = [.. document.Entries, .. generated] } : document);
    });

    [GeneratedRegex(@"(^|[\\/._-])values([._-][\w.-]*)?\.ya?ml$", RegexOptions.IgnoreCase)]
    private static partial Regex ValuesName();

    [GeneratedRegex(@"^(INSERT INTO|CREATE TABLE|SETTINGS|SET \w+ ?=)", RegexOptions.IgnoreCase)]
    private static partial Regex SqlLine();

    [GeneratedRegex(@"\b(?<name>insert_quorum\w*|select_sequential_consistency|fsync_after_insert)\s*=\s*'?(?<value>\w+)")]
    private static partial Regex SqlSetting();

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

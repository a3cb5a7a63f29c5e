using System.Text.RegularExpressions;
using Veche.Lab.Configuration.Syntax;

namespace Veche.Lab.Configuration.Containers;

/// <summary>Reads what containers mount: files beside a Compose file, and the ConfigMaps among the input.</summary>
/// <param name="maps">By name.</param>
/// <param name="lines">The syntax of the program's files.</param>
/// <param name="files">Keeps the limits.</param>
internal sealed partial class MountedFiles(ILookup<string?, Document> maps, Notation lines, SourceFiles files)
{
    private const string Initiate = "rs.initiate(";

    /// <summary>Several containers often mount one file.</summary>
    private readonly Dictionary<string, Source[]?> _mounted = [];
    private readonly HashSet<string> _read = [];

    /// <summary>False for files and ConfigMaps of logging and monitoring, whose rules have the names of many settings.</summary>
    public static bool HasBearing(string name) => !WithoutBearing().IsMatch(name);

    /// <summary>The container with the variables of its files, and a document for each file that no earlier container has.</summary>
    public IEnumerable<Document> With(Document container)
    {
        Service service = container.Service!;
        List<Entry> settings = [];
        List<Source> sources = [];
        foreach ((Entry origin, bool isEnvironment) in service.Mounts.Where(static mount => HasBearing(mount.Origin.Value)))
        {
            if (SourcesOf(service, origin) is not { } found)
            {
                settings.Add(origin.Unread(service.IsPod ? "this ConfigMap is not among the files; give it too" : "this file cannot be read; supply it"));
            }
            else if (isEnvironment)
            {
                settings.AddRange(service.IsPod
                    ? maps[origin.Value].SelectMany(static map => map.Entries)
                    : found.SelectMany(static source => PropertiesSyntax.Read(source.Name, source.Text)));
            }
            else
            {
                sources.AddRange(found.Where(static source => HasBearing(Path.GetFileName(source.Title))));
            }
        }

        Document[] mounted = [.. sources.Concat(Initiations(container)).Where(source => _read.Add(source.Text.Trim())).SelectMany(Read)];

        // The connection strings of a ConfigMap are documents already.
        IEnumerable<Entry> variables = settings.Where(variable => !service.IsPod && variable.Notation != Notation.Flag);
        mounted = [.. mounted, .. variables.Select(ConnectionString.In).OfType<Document>()];
        service = service with { Mounts = sources.Exists(static source => Configuration().IsMatch(source.Title)) ? service.Mounts : [] };
        return
        [
            new Document(container.Name, [.. settings, .. container.Entries]) { Service = service, Resource = container.Resource },
            .. mounted.Select(document => document with { MountedBy = service }),
        ];
    }

    /// <summary>A replica set is often initiated by a command or a health check.</summary>
    private static IEnumerable<Source> Initiations(Document container) =>
        from script in container.Entries
        where script.Notation == Notation.Script
        let start = script.Value.IndexOf(Initiate, StringComparison.Ordinal)
        where start >= 0
        select Inside(script, "initiate.js", script.Value[start..].Replace("\\\"", "\"", StringComparison.Ordinal), script.Line - 1);

    private static Source Inside(Entry entry, string title, string text, int linesBefore) =>
        new(entry.File, new string('\n', linesBefore) + text) { Title = title };

    /// <summary>Null if it cannot be read. A path outside the project is another machine's.</summary>
    private Source[]? SourcesOf(Service service, Entry origin)
    {
        if (service.IsPod)
        {
            return maps.Contains(origin.Value)
                ? [.. maps[origin.Value].SelectMany(static map => map.Entries).Select(static key => Inside(key, key.Name, key.Value, key.Line))]
                : null;
        }

        string path = Path.Combine(Path.GetDirectoryName(origin.File) ?? string.Empty, origin.Value);
        if (!_mounted.TryGetValue(path, out Source[]? sources) && origin.Value is not ['/' or '~' or '$', ..] && File.Exists(origin.File))
        {
            _mounted[path] = sources = files.Included(origin.File, Directory.Exists(path) ? Path.Combine(origin.Value, "*") : origin.Value, Readable().IsMatch)
                ?.Select(static file => new Source(file.Path, file.Text)).ToArray();
        }

        return sources;
    }

    private Document[] Read(Source source)
    {
        var script = new Entry(source.Name, source.Text.TakeWhile(static letter => letter == '\n').Count() + 1, Notation.Script, string.Empty, source.Text);
        bool initiates = source.Title.EndsWith(".js", StringComparison.Ordinal) && source.Text.Contains("members", StringComparison.Ordinal);
        try
        {
            return initiates || Configuration().IsMatch(source.Title) ? source.Read(lines, files) : [new Document(source.Name, [script])];
        }
        catch (LabException exception)
        {
            return [new Document(source.Name, [initiates ? script : script.Unread($"a mounted file is not read: {exception.Message}")])];
        }
    }

    [GeneratedRegex(@"\.(conf|cfg|properties|ya?ml|xml)$")]
    private static partial Regex Configuration();

    [GeneratedRegex(@"\.(conf|cfg|properties|ya?ml|xml|sh|js|sql|env)$")]
    private static partial Regex Readable();

    [GeneratedRegex("log4j|logback|jmx|jaas|metrics|prometheus|pg_hba|pg_ident|rackdc|^kube-root-ca", RegexOptions.IgnoreCase)]
    private static partial Regex WithoutBearing();
}

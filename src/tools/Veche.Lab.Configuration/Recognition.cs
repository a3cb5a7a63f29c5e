using Veche.Lab.Configuration.Containers;
using Veche.Lab.Configuration.Dialects;
using Veche.Lab.Configuration.Syntax;

namespace Veche.Lab.Configuration;

/// <summary>Tells which program some files are for: by their settings, or else by their names.</summary>
internal static class Recognition
{
    private const string Choices = "kafka, postgresql, mongodb, redis, zookeeper, cassandra, clickhouse, etcd or veche";

    public static Dialect Of(IEnumerable<Source> sources, SourceFiles files, string howToName)
    {
        Dialect[][] each = [.. sources.Select(source => Candidates(source, files)).Where(static found => found.Length > 0)];
        return Dialect.All.Where(dialect => each.All(found => found.Contains(dialect))).ToArray() switch
        {
            [var only] => only,
            _ when each.Length == 0 => throw new LabException(
                sources.FirstOrDefault(static source => source.IsHelmValues) is { } values ? $"{values.Name} has {HelmAdvice(values)}"
                : sources.Any(static source => source.IsManifest) ? $"no resource runs a system that is modelled: {Choices}"
                : $"cannot tell which system this configures; name it {howToName}: {Choices}"),
            _ => throw new LabException(
                $"this configures {string.Join(" and ", each.SelectMany(static found => found).Distinct().Select(static dialect => dialect.Name))}; "
                + $"give the files of one system, and name it {howToName}"),
        };
    }

    /// <summary>The documents of the sources that are for this program, with what its containers mount.</summary>
    /// <param name="dialect">The program.</param>
    /// <param name="sources">A file of another program is refused, since it would be judged as all defaults.</param>
    /// <param name="files">Reads includes and mounts.</param>
    /// <param name="takes">Chooses among several clusters of the program.</param>
    public static Document[] DocumentsFor(Dialect dialect, Source[] sources, SourceFiles files, Func<Document, bool>? takes = null)
    {
        Document[] all = [.. sources.SelectMany(source => DocumentsOf(dialect, source, files))];
        ILookup<string?, Document> maps = all.ToLookup(static document => document.ConfigMap);
        HashSet<string> mounted = [.. all.SelectMany(static document => document.Service?.Mounts ?? []).Select(static mount => mount.Origin.Value)];
        IEnumerable<Document> loose =
            from map in all
            where map is { ConfigMap: { } name, Entries.Count: > 0 } && !mounted.Contains(name) && MountedFiles.HasBearing(name)
            select Document.ToSearch(map.Entries[0], map.ConfigMap!, map.Entries.Where(static key => MountedFiles.HasBearing(key.Name)));
        Document[] own = [.. maps[null].Concat(loose).Where(document => takes?.Invoke(document) != false && Bears(document))];
        var mounts = new MountedFiles(maps, dialect.Lines, files);
        return own.Length > 0 || sources.Length == 0
            ? [.. own.SelectMany(document => document.IsService ? mounts.With(document) : [document]).Where(one => !one.IsUri || dialect.Has(one))]
            : throw new LabException($"{sources[0].Name} has nothing that runs or uses {dialect.Name}");

        // An application's container counts if a name that matters is among its variables or in what it mounts.
        bool Bears(Document document) => document is { IsService: false, IsUri: false } || dialect.Has(document)
            || (document.IsService && !Dialect.All.Any(other => other.IsServer(document))
                && new MountedFiles(maps, dialect.Lines, new SourceFiles()).With(document).Any(dialect.IsMentionedBy));
    }

    /// <summary>By what it holds, and only then by its name.</summary>
    public static Dialect[] Candidates(Source source, SourceFiles files)
    {
        Document[] documents = source.Read(Notation.Property, files);
        Dialect[] known = source.IsHelmValues
            ? [.. Dialect.All.Where(dialect => IsChartOf(dialect, source, documents)).Take(1)]
            : [.. Dialect.All.Where(dialect => documents.Any(dialect.Has))];
        return known.Length > 0 || source.IsManifest ? known : [.. Dialect.All.Where(dialect => dialect.RecognizesName(source.Name))];
    }

    private static Document[] DocumentsOf(Dialect dialect, Source source, SourceFiles files) => Candidates(source, files) switch
    {
        _ when source.IsHelmValues => [new Document(source.Name, [new Entry(source.Name, 1, Notation.Unread, $"this has {HelmAdvice(source)}", "")])],
        [var other, ..] found when !found.Contains(dialect) && !source.IsManifest =>
            throw new LabException($"{source.Name} configures {other.Name}, not {dialect.Name}; check it separately"),
        _ => source.Read(dialect.Lines, files),
    };

    private static bool IsChartOf(Dialect dialect, Source values, Document[] documents) => documents.SelectMany(static document => document.Entries)
        .Select(static entry => entry.Name is "repository" or "image" ? entry.Value : entry.Name == "enabled" ? entry.Section : string.Empty)
        .Prepend(values.Name)
        .Any(text => text.Contains(dialect.FileNames[0], StringComparison.OrdinalIgnoreCase));

    private static string HelmAdvice(Source values)
    {
        string directory = Path.GetDirectoryName(values.Name) is [_, ..] parent ? parent : ".";
        string chart = File.Exists(Path.Combine(directory, "Chart.yaml")) ? directory : "CHART";
        return $"the values of a Helm chart, which decides what they mean; run: helm template {chart} -f {values.Name} | veche lab check -";
    }
}

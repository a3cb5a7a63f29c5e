using System.Text.RegularExpressions;
using Veche.Lab.Configuration.Dialects;
using Veche.Lab.Configuration.Syntax;

namespace Veche.Lab.Configuration.Repositories;

/// <summary>Sorts files into clusters.</summary>
internal static partial class Inventory
{
    /// <summary>The clusters of containers among files that the user has named together. Each gets all of the files that bear on its program.</summary>
    public static Cluster[] OfFiles(Source[] sources)
    {
        Dictionary<Source, Dialect[]> programs = sources.ToDictionary(static source => source, static source => Recognition.Candidates(source, new()));
        Found[] found = [.. Servers(sources).Where(static server => server.Document.IsService)];
        Cluster[] clusters =
        [
            .. from server in found.DistinctBy(static server => (server.Dialect, server.Document.Resource))
               let own = sources.Where(source => source.IsManifest || programs[source] is [] || programs[source].Contains(server.Dialect))
               select ClusterOf(server, server.Source.Name, [.. own]),
        ];

        // Beside one other system, these are its coordination service.
        Cluster[] known =
            clusters.Where(static cluster => cluster.Dialect is not ZooKeeperDialect).ToArray() is [{ Dialect: KafkaDialect or ClickHouseDialect } only]
            ? [only]
            : sources.FirstOrDefault(source => programs[source] is [_, ..] own && !clusters.Any(cluster => own.Contains(cluster.Dialect))) is null ? clusters
            : [];
        return known.Length == 0 ? [] : [.. known, .. Unread(sources)];
    }

    /// <summary>
    /// The clusters of a repository: one for each Compose file and system, for each resource of an operator, and for the manifests or the plain files of one
    /// system in a directory. A client's file joins those whose address it has.
    /// </summary>
    /// <param name="sources">The files that could be parsed.</param>
    /// <param name="mentions">Of all files. One that no cluster of its system reads gets a line of its own.</param>
    public static Cluster[] OfRepository(Source[] sources, IEnumerable<Mention> mentions)
    {
        ILookup<string, Source> mounts = (
            from source in sources
            where !source.IsManifest
            from mount in DocumentsOf(source).SelectMany(static document => document.Service?.Mounts ?? [])
            select (Path: Path.TrimEndingDirectorySeparator(Path.GetFullPath(Path.Combine(DirectoryOf(source), mount.Origin.Value))), source))
            .ToLookup(static mount => mount.Path, static mount => mount.source);
        IEnumerable<Source> Mounting(string file) => mounts[Path.GetFullPath(file)].Concat(mounts[Path.GetDirectoryName(Path.GetFullPath(file))!]);
        ILookup<string, Source> manifests = sources.Where(static source => source.IsManifest).ToLookup(DirectoryOf);
        Found[] servers = [.. Servers([.. sources.Where(source => !Mounting(source.Name).Any())])];
        HashSet<(Dialect, string)> read = [.. servers.Select(static server => (server.Dialect, server.Source.Name))];
        bool IsRead(Dialect dialect, string file) => read.Contains((dialect, file)) || Mounting(file).Any(compose => read.Contains((dialect, compose.Name)));
        ILookup<Dialect, Source> clients = (
            from source in sources
            where !source.IsHelmValues
            from dialect in Dialect.All
            where DocumentsOf(source).Any(document => dialect.Recognizes(document) && dialect.IsClient(document)) && !IsRead(dialect, source.Name)
            select (dialect, source)).ToLookup(static client => client.dialect, static client => client.source);
        List<Cluster> clusters = [];
        foreach (Found[] group in servers.GroupBy(static server => (server.Dialect, server.Document.Resource, PlaceOf(server))).Select(Enumerable.ToArray))
        {
            Found first = group[0];
            HashSet<string> addresses = [.. group.SelectMany(static server => AddressesOf(server.Document))];
            IEnumerable<Source> joined = clients[first.Dialect].Where(client => DocumentsOf(client).Any(document =>
                (document.Resource is not null && document.Resource == first.Document.Resource) || addresses.Overlaps(HostsIn(document))));
            IEnumerable<Source> own = first.Source.IsManifest ? manifests[DirectoryOf(first.Source)] : group.Select(static server => server.Source);
            clusters.Add(ClusterOf(first, PlaceOf(first), [.. own.Union(joined)]) with { Trouble = Overlays.ChangesTo(first.Source, sources) });
        }

        Cluster[] others =
        [
            .. from program in clients
               from client in program
               where !clusters.Any(cluster => cluster.Dialect == program.Key && cluster.Sources.Contains(client))
               select new Cluster($"{client.Name}:{program.Key.Name}", program.Key, [client]) { HasOnlyClients = true },
            .. from values in sources
               where values.IsHelmValues
               from dialect in Recognition.Candidates(values, new())
               select new Cluster($"{values.Name}:{dialect.Name}", dialect, [values]),
        ];
        read.UnionWith(from cluster in clusters.Concat(others) from source in cluster.Sources select (cluster.Dialect!, source.Name));
        IEnumerable<Cluster> strays =
            from mention in mentions
            where clusters.Exists(cluster => cluster.Dialect == mention.Dialect) && !IsRead(mention.Dialect, mention.File)
            select Troubled(mention.File, mention.Dialect.Name, mention.Dialect,
                $"{mention.File}:{mention.Line}: {mention.Name} stands where it is not read; check its cluster with that value in --set");
        return [.. clusters, .. others, .. strays, .. Unread(sources)];
    }

    private static IEnumerable<Cluster> Unread(Source[] sources) =>
        from source in sources
        from resource in DocumentsOf(source).Where(static document => document.IsUnreadCluster).Select(static document => document.Service!)
        select Troubled(source.Name, resource.Name, null,
            $"{resource.Origin.Place}: this kind of resource is not read; check the StatefulSets and ConfigMaps that it makes");

    private static Cluster Troubled(string file, string what, Dialect? dialect, string trouble) =>
        new($"{file}:{what}", dialect, [new Source(file, string.Empty)]) { Trouble = trouble };

    private static Cluster ClusterOf(Found server, string place, Source[] sources) =>
        new($"{place}:{server.Dialect.Name}{(server.Document.Resource is { } name ? $"/{name}" : null)}", server.Dialect, sources)
        {
            Takes = document => document.Resource == server.Document.Resource || (document.Resource is null && !server.Dialect.IsServer(document)),
        };

    private static IEnumerable<Found> Servers(Source[] sources) =>
        from source in sources
        where !source.IsHelmValues
        from document in DocumentsOf(source)
        from dialect in Dialect.All
        where document.IsService
            ? dialect.IsServer(document)
            : dialect.Recognizes(document) && !dialect.IsClient(document) && (dialect.RecognizesName(source.Name) || dialect.MarksIn(document) > 1)
        select new Found(dialect, source, document);

    private static Document[] DocumentsOf(Source source) => source.Read(Notation.Property, new SourceFiles());

    private static string DirectoryOf(Source source) => Path.GetDirectoryName(source.Name) is [_, ..] parent ? parent.Replace('\\', '/') : ".";

    private static string PlaceOf(Found server) => server.Document.IsService && !server.Source.IsManifest ? server.Source.Name : DirectoryOf(server.Source);

    private static IEnumerable<string> AddressesOf(Document server) =>
        server.Service?.Addresses ?? HostsIn(server).Where(static host => host.Contains(':', StringComparison.Ordinal));

    /// <summary>Each first label of a host name, alone and with its port.</summary>
    private static IEnumerable<string> HostsIn(Document document) =>
        from entry in document.Entries
        from host in Host().Matches(entry.Value.Split('@')[^1].Split("://")[^1].Split('/')[0].Replace("127.0.0.1", "localhost", StringComparison.Ordinal))
        from address in (string[])[host.Groups["label"].Value, host.Groups["label"].Value + host.Groups["port"].Value]
        select address;

    [GeneratedRegex(@"(?<label>[0-9]+\.[0-9.]+|[\w-]+)[\w.-]*(?<port>:[0-9]+)?")]
    private static partial Regex Host();

    private sealed record Found(Dialect Dialect, Source Source, Document Document);
}

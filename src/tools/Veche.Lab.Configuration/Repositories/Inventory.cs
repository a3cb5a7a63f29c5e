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
        return clusters.Where(static cluster => cluster.Dialect is not ZooKeeperDialect).ToArray() is [{ Dialect: KafkaDialect or ClickHouseDialect } only]
            ? [only]
            : sources.FirstOrDefault(source => programs[source] is [_, ..] own && !clusters.Any(cluster => own.Contains(cluster.Dialect))) is null ? clusters
            : [];
    }

    /// <summary>
    /// The clusters of a repository: one for each Compose file and system, for each resource of an operator, and for the manifests or the plain files of one
    /// system in a directory. A client's file joins those whose address it has.
    /// </summary>
    public static Cluster[] OfRepository(Source[] sources)
    {
        string[] mounted =
        [
            .. from source in sources
               where !source.IsManifest
               from mount in DocumentsOf(source).SelectMany(static document => document.Service?.Mounts ?? [])
               select Path.GetFullPath(Path.Combine(DirectoryOf(source), mount.Origin.Value)),
        ];
        sources = [.. sources.Where(source => !mounted.Contains(Path.GetFullPath(source.Name)) && !mounted.Contains(Path.GetFullPath(DirectoryOf(source))))];
        ILookup<string, Source> manifests = sources.Where(static source => source.IsManifest).ToLookup(DirectoryOf);
        Found[] servers = [.. Servers(sources)];
        ILookup<Dialect, Source> clients = (
            from source in sources
            where !source.IsHelmValues
            from dialect in Dialect.All
            where DocumentsOf(source).Any(document => dialect.Recognizes(document) && dialect.IsClient(document))
                && !servers.Any(server => server.Source == source && server.Dialect == dialect)
            select (dialect, source)).ToLookup(static client => client.dialect, static client => client.source);
        List<Cluster> clusters = [];
        foreach (Found[] group in servers.GroupBy(static server => (server.Dialect, server.Document.Resource, PlaceOf(server))).Select(Enumerable.ToArray))
        {
            Found first = group[0];
            HashSet<string> addresses = [.. group.SelectMany(static server => AddressesOf(server.Document))];
            IEnumerable<Source> joined = clients[first.Dialect].Where(client => DocumentsOf(client).Any(document =>
                (document.Resource is not null && document.Resource == first.Document.Resource) || addresses.Overlaps(HostsIn(document))));
            IEnumerable<Source> own = first.Source.IsManifest ? manifests[DirectoryOf(first.Source)] : group.Select(static server => server.Source);
            clusters.Add(ClusterOf(first, PlaceOf(first), [.. own.Union(joined)]) with { Trouble = SourceTree.ChangesTo(first.Source, sources) });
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
        return [.. clusters, .. others];
    }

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

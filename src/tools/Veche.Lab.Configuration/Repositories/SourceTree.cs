using System.Buffers;
using System.IO.Enumeration;
using System.Text.RegularExpressions;
using Veche.Lab.Configuration.Syntax;

namespace Veche.Lab.Configuration.Repositories;

/// <summary>Finds the files of a directory tree that may configure a cluster. It follows no link.</summary>
internal static partial class SourceTree
{
    private static readonly SearchValues<string> Words = SearchValues.Create(
        [
            "kafka", "acks", "bootstrapservers", "bootstrap.servers", "log.dirs", "postgres", "patroni", "synchronous_", "wal_level", "mongo", "redis",
            "valkey", "sentinel", "appendonly", "zookeeper", "ticktime", "cassandra", "clickhouse", "insert_quorum", "etcd", "veche", "configmap",
            "kustomization",
        ],
        StringComparison.OrdinalIgnoreCase);

    /// <summary>The clusters, and one with a trouble for each file that may have a cluster and cannot be read.</summary>
    public static Cluster[] Scan(string directory, Action onFile)
    {
        var options = new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint, IgnoreInaccessible = false };
        var paths = new FileSystemEnumerable<string>(directory, static (ref entry) => entry.ToFullPath(), options)
        {
            ShouldRecursePredicate = static (ref entry) => !Generated().IsMatch(entry.FileName)
                && !(entry.FileName is "templates" && File.Exists(Path.Join(entry.Directory, "Chart.yaml"))),
            ShouldIncludePredicate = static (ref entry) => !entry.IsDirectory && Candidate().IsMatch(entry.FileName) && entry.Length > 0,
        };
        List<Source> sources = [];
        List<Cluster> unread = [];
        foreach (string path in paths.Select(static path => Path.GetRelativePath(".", path).Replace('\\', '/')).Order(StringComparer.Ordinal))
        {
            onFile();
            string text = string.Empty;
            try
            {
                text = new SourceFiles().Read(path);
                if (text.AsSpan().ContainsAny(Words) || path.AsSpan().ContainsAny(Words))
                {
                    var source = new Source(path, text);
                    source.Read(Notation.Property, new SourceFiles());
                    sources.Add(source);
                }
            }
            catch (LabException exception)
            {
                // Most YAML and XML has nothing to do with clusters, and need not be readable.
                if (text.Length == 0 ? path.AsSpan().ContainsAny(Words) : Deployment().IsMatch(text))
                {
                    unread.Add(new Cluster(path, null, []) { Trouble = exception.Message });
                }
            }
        }

        return [.. Inventory.OfRepository([.. sources]).Concat(unread).OrderBy(static cluster => cluster.Name, StringComparer.Ordinal)];
    }

    /// <summary>Says how to see the result if another file changes this one before it is deployed; otherwise null.</summary>
    public static string? ChangesTo(Source source, Source[] all)
    {
        string directory = Path.GetDirectoryName(Path.GetFullPath(source.Name))!;
        if (!source.IsManifest)
        {
            return ComposeName().IsMatch(Path.GetFileName(source.Name)) && Directory.EnumerateFiles(directory, "*compose.override.y*ml").Any()
                ? "an override file changes it; run: docker compose config | veche lab check -"
                : null;
        }

        Source? overlay = all.FirstOrDefault(other =>
            Path.GetFileNameWithoutExtension(other.Name) == "kustomization" && Patches().IsMatch(other.Text) && Reference().Matches(other.Text).Any(path =>
                Path.GetFullPath(Path.Combine(Path.GetDirectoryName(other.Name)!, path.Groups[1].Value)).TrimEnd('/') is var target
                && (target == directory || target == Path.GetFullPath(source.Name))));
        return overlay is null ? null : $"{overlay.Name} changes it; run: kubectl kustomize ./{Path.GetDirectoryName(overlay.Name)} | veche lab check -";
    }

    [GeneratedRegex(@"^(\..*|node_modules|bin|obj|target|vendor|artifacts)$")]
    private static partial Regex Generated();

    [GeneratedRegex(@"^(\.env|appsettings.*\.json|[^.].*\.(ya?ml|properties|conf|cfg|env|xml|sql|sh))$", RegexOptions.IgnoreCase)]
    private static partial Regex Candidate();

    [GeneratedRegex(
        @"image:.*(kafka|postgres|mongo|redis|valkey|zookeeper|cassandra|clickhouse|etcd)|strimzi\.io/v|cnpg\.io/v|zalan\.do/v|mongodb\.com/v|^bootstrap:",
        RegexOptions.Multiline)]
    private static partial Regex Deployment();

    [GeneratedRegex(@"^(docker-)?compose\.ya?ml$")]
    private static partial Regex ComposeName();

    [GeneratedRegex(@"^(patches\w*|replicas|components|replacements):", RegexOptions.Multiline)]
    private static partial Regex Patches();

    [GeneratedRegex(@"^\s*- +([\w./-]+)\s*$", RegexOptions.Multiline)]
    private static partial Regex Reference();
}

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
            "kustomization", "image:", "image\"", "apiVersion",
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
            ShouldIncludePredicate = static (ref entry) =>
                !entry.IsDirectory && (Parsed().IsMatch(entry.FileName) || Other().IsMatch(entry.FileName)) && entry.Length > 0,
        };
        List<Source> sources = [];
        List<Mention> mentions = [];
        List<Cluster> unread = [];
        foreach (string path in paths.Select(static path => Path.GetRelativePath(".", path).Replace('\\', '/')).Order(StringComparer.Ordinal))
        {
            onFile();
            string text = string.Empty;
            bool isParsed = Parsed().IsMatch(Path.GetFileName(path));
            try
            {
                text = new SourceFiles().Read(path);
                bool isJson = path.EndsWith(".json", StringComparison.Ordinal);
                isParsed |= isJson && text.Contains("\"apiVersion\"", StringComparison.Ordinal);
                mentions.AddRange(isParsed || !isJson ? Mention.In(path, text) : []);
                if (isParsed && (text.AsSpan().ContainsAny(Words) || path.AsSpan().ContainsAny(Words)))
                {
                    var source = new Source(path, text);
                    source.Read(Notation.Property, new SourceFiles());
                    sources.Add(source);
                }
            }
            catch (LabException exception)
            {
                // Most YAML and XML has nothing to do with clusters, and need not be readable.
                if (isParsed && (text.Length == 0 ? path.AsSpan().ContainsAny(Words) : Deployment().IsMatch(text)))
                {
                    unread.Add(new Cluster(path, null, []) { Trouble = exception.Message });
                }
            }
        }

        return [.. Inventory.OfRepository([.. sources], mentions).Concat(unread).OrderBy(static cluster => cluster.Name, StringComparer.Ordinal)];
    }

    [GeneratedRegex(@"^(\..*|node_modules|bin|obj|target|vendor|artifacts)$")]
    private static partial Regex Generated();

    [GeneratedRegex(@"^(\.env|appsettings.*\.json|[^.].*\.(ya?ml|properties|conf|cfg|env|xml|sql|sh))$", RegexOptions.IgnoreCase)]
    private static partial Regex Parsed();

    /// <summary>These are only searched, except for JSON, which counts only if it has a Kubernetes resource.</summary>
    [GeneratedRegex(@"\.(json|js|tf|tfvars|hcl|toml|ini|j2)$")]
    private static partial Regex Other();

    [GeneratedRegex(
        @"image:.*(kafka|postgres|mongo|redis|valkey|zookeeper|cassandra|clickhouse|etcd)|strimzi\.io/v|cnpg\.io/v|zalan\.do/v|mongodb\.com/v|^bootstrap:",
        RegexOptions.Multiline)]
    private static partial Regex Deployment();
}

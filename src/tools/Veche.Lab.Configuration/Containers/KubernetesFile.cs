using System.Buffers.Text;
using System.Text;
using System.Text.RegularExpressions;
using Veche.Lab.Configuration.Syntax;

namespace Veche.Lab.Configuration.Containers;

/// <summary>Makes documents of a Kubernetes resource: one for each container of a workload, or for a ConfigMap. Any other is only searched.</summary>
internal static partial class KubernetesFile
{
    private const int MaxContainers = 32;

    public static IEnumerable<Document> Read(string file, Fields resource)
    {
        if (resource["kind"] is not { } kind)
        {
            return [];
        }

        string name = resource["metadata.name"]?.Value ?? string.Empty;
        var definition = new Definition(kind, name, resource["metadata.namespace"]?.Value);
        IEnumerable<Document> documents = kind.Value switch
        {
            "List" => resource.Items("items").SelectMany(item => Read(file, item)),
            "CustomResourceDefinition" or "PrometheusRule" => [],
            "ConfigMap" => [new Document(file, [.. resource.Under("data").Settings]) { ConfigMap = name }],
            "StatefulSet" or "Deployment" or "ReplicationController" or "ReplicaSet" or "DaemonSet" or "Job" =>
                Containers(file, resource, resource.Under("spec.template.spec"), name, kind.Value),
            "Pod" => Containers(file, resource, resource.Under("spec"), name, kind.Value),
            _ => WithRest([.. Operators.Read(file, resource, kind, name)], resource, definition),
        };
        return documents.Select(document =>
            document.Service is { Definition: null } service ? document with { Service = service with { Definition = definition } } : document);
    }

    /// <summary>Adds a document with all that the others leave out of the resource.</summary>
    private static Document[] WithRest(Document[] documents, Fields resource, Definition definition)
    {
        HashSet<string> read = [.. documents.SelectMany(static document => document.Entries).Select(static entry => entry.Path)];
        Entry[] rest =
        [
            .. resource.Under("spec").Entries.Where(entry => !read.Contains(entry.Path)),
            .. resource.Under("stringData").Entries,
            .. resource.Under("data").Entries.Where(static secret => Base64.IsValid(secret.Value))
                .Select(static secret => secret with { Value = Encoding.UTF8.GetString(Convert.FromBase64String(secret.Value)).Trim() }),
        ];
        string program = (resource["spec.chart.spec.chart"] ?? resource["spec.source.chart"] ?? definition.Kind).Value;
        Document searched = Document.ToSearch(definition.Kind, definition.Name, rest) with
        {
            Resource = documents.FirstOrDefault()?.Resource,
            IsUnreadCluster = documents.Length == 0 && ClusterKind().IsMatch(program),
        };
        return [.. documents, searched];
    }

    private static IEnumerable<Document> Containers(string file, Fields resource, Fields pod, string name, string kind)
    {
        Fields[] volumes = pod.Items("volumes");
        bool hasVolume = resource.Items("spec.volumeClaimTemplates").Length > 0
            || volumes.Any(static volume => (volume["persistentVolumeClaim.claimName"] ?? volume["hostPath.path"]) is not null);

        // A container's file may be copied from a ConfigMap that only an init container mounts.
        Mount[] maps =
        [
            .. volumes.SelectMany(static volume => volume.Entries)
                .Where(static entry => entry.Path.EndsWith(".configMap.name", StringComparison.Ordinal)).Select(static map => new Mount(map)),
        ];
        Entry[] preparations =
        [
            .. pod.Items("initContainers").SelectMany(static init => init.Entries)
                .Select(static entry => entry with { Notation = Notation.Script, Name = "initContainers" }),
        ];
        foreach (Fields container in pod.Items("containers").Take(MaxContainers))
        {
            Entry[] command = [.. container.Words("command"), .. container.Words("args")];
            Entry? replicas = resource["spec.replicas"];
            var service = new Service(replicas ?? container.Entries[0], $"{name}/{container["name"]?.Value}", container["image"]?.Value)
            {
                Command = Service.CommandOf(command),
                Replicas = Service.Count(replicas, kind == "DaemonSet" ? null : 1),
                IsPod = true,
                IsJob = kind == "Job",
                HasVolume = hasVolume,
                Mounts =
                [
                    .. maps,
                    .. container.Items("envFrom").Select(static from => from["configMapRef.name"]).OfType<Entry>()
                        .Select(static map => new Mount(map, IsEnvironment: true)),
                ],
                Addresses = [name, resource["spec.serviceName"]?.Value ?? name],
            };
            Entry[] settings =
            [
                .. container.Items("env").Select(Variable).OfType<Entry>().SelectMany(PropertiesSyntax.WithFlags),
                .. Service.SettingsOf(command, $"the command of {name}"),
                .. container.Under("lifecycle").Entries.Select(static hook => hook with { Notation = Notation.Script }),
                .. preparations,
            ];
            yield return new Document(file, settings) { Service = service };
        }
    }

    /// <summary>A value from another resource stays a variable.</summary>
    private static Entry? Variable(Fields variable) => variable["name"] is { } name
        ? name with
        {
            Notation = Notation.Environment,
            Section = "env",
            Name = name.Value,
            Value = variable["value"]?.Value ?? (variable.Entries.Count > 1 ? $"${name.Value}" : string.Empty),
        }
        : null;

    [GeneratedRegex(
        "(kafka|postgres(ql)?|pg|mongodb|redis|valkey|zookeeper|ssandra|clickhouse|etcd)-?(cluster|installation|replication|failover|datacenter|ha)?$",
        RegexOptions.IgnoreCase)]
    private static partial Regex ClusterKind();
}

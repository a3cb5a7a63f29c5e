using System.Text.Json.Nodes;
using Veche.Cli.Tests.Client;
using Veche.Lab.Configuration;
using Veche.Lab.Configuration.Repositories;

namespace Veche.Cli.Tests.Lab;

/// <summary><c>veche lab check DIRECTORY</c> as a guard of a build.</summary>
public sealed class RepositoryTests : IDisposable
{
    private const string Shop =
        "compose.yaml>services:\n  bus: {image: 'apache/kafka:4.1.0'}\n  cache:\n    image: redis\n    volumes: ['./redis.conf:/r.conf']"
        + " | redis.conf>port 1\nappendonly no";

    private readonly Configurations _files = new();

    public void Dispose() => _files.Dispose();

    [Fact]
    public void Clusters_are_found_and_a_client_joins_the_one_whose_address_it_has()
    {
        _files.Write(Shop + " | a/appsettings.json>{\"Kafka\": {\"BootstrapServers\": \"bus:9092\", \"Acks\": \"Leader\"}}"
            + " | b/app.properties>bootstrap.servers=elsewhere:9092\nacks=0 | node_modules/x/compose.yaml>services: {a: {image: mongo}}"
            + " | chart/Chart.yaml>name: a | chart/values.yaml>image: {repository: mongo} | chart/templates/a.yaml>{{ image: mongo"
            + " | broken.yaml>image: [postgres | notes.yaml>kafka: [");
        Cluster[] clusters = SourceTree.Scan(_files.Root, static () => { });
        string root = Path.GetRelativePath(".", _files.Root).Replace('\\', '/');
        Assert.Equal(
            ["b/app.properties:kafka", "broken.yaml", "chart/values.yaml:mongodb", "compose.yaml:kafka", "compose.yaml:redis"],
            clusters.Select(cluster => cluster.Name[(root.Length + 1)..]));
        Assert.Equal("acks=1 replication.factor=1", new SetupReader(null, [], [], null).Read(clusters[3]).Settings.ToString());
    }

    [Theory]
    [InlineData(Shop + " | compose.override.yaml>services: {}", "docker compose config")]
    [InlineData(
        "base/a.yaml>{apiVersion: postgresql.cnpg.io/v1, kind: Cluster, spec: {instances: 3}}"
            + " | live/kustomization.yaml>resources:\n- ../base\npatches:\n- path: fewer.yaml",
        "kubectl kustomize")]
    public void A_file_that_another_changes_is_not_judged(string files, string advice)
    {
        _files.Write(files);
        Assert.Contains(advice, SourceTree.Scan(_files.Root, static () => { })[0].Trouble, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_accepted_risk_passes_and_a_new_one_fails_at_its_line()
    {
        _files.Write(Shop);
        (string risks, string sarif) = (Path.Combine(_files.Root, "risks.txt"), Path.Combine(_files.Root, "out.sarif"));
        string[] check = ["lab", "check", _files.Root, "--system", "redis", "--require", "normal", "--sarif", sarif];
        Ended refused = await Run.CommandAsync(check);
        Assert.Equal(1, refused.Code);
        Assert.Contains("compose.yaml:redis  Redis", refused.Output, StringComparison.Ordinal);
        JsonNode place = JsonNode.Parse(await File.ReadAllTextAsync(sarif))!["runs"]![0]!["results"]![0]!["locations"]![0]!["physicalLocation"]!;
        Assert.EndsWith("redis.conf:2", $"{place["artifactLocation"]!["uri"]}:{place["region"]!["startLine"]}", StringComparison.Ordinal);

        string offered = refused.Error[refused.Error.IndexOf("- cluster", StringComparison.Ordinal)..].TrimEnd();
        async Task<int> WithAsync(string accepted)
        {
            await File.WriteAllTextAsync(risks, accepted);
            return (await Run.CommandAsync([.. check, "--risks", risks])).Code;
        }

        Assert.Equal(2, await WithAsync(offered));
        Assert.Equal(0, await WithAsync($"{offered} only a cache"));
        Assert.Equal(1, await WithAsync($"{offered.Replace("lost-dies", "lost-site", StringComparison.Ordinal)} only a cache"));
    }

    [Fact]
    public async Task A_directory_without_a_cluster_does_not_pass() =>
        Assert.Equal(2, (await Run.CommandAsync("lab", "check", _files.Root, "--require", "normal")).Code);
}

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
    [InlineData(
        "base/a.yaml>{apiVersion: postgresql.cnpg.io/v1, kind: Cluster, spec: {instances: 3}} | eu/kustomization.yaml>resources: [../base]"
            + " | live/kustomization.yaml>{apiVersion: v1, kind: Kustomization, resources: ['../eu/'], patches: [{path: fewer.yaml}]}",
        "live | veche")]
    public void A_file_that_another_changes_is_not_judged(string files, string advice)
    {
        _files.Write(files);
        Assert.Contains(advice, SourceTree.Scan(_files.Root, static () => { })[0].Trouble, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("apache/kafka", "x/topics.tf>resource \"kafka_topic\" \"a\" {\n  replication_factor = 1\n}", "topics.tf:2: replication.factor stands")]
    [InlineData("apache/kafka", "x/c.yaml>services: {shop: {image: shop, env_file: a.env}} | x/a.env>PRODUCER_ACKS_MODE=1", "a.env:1: acks stands")]
    [InlineData("mongo", "x/init.js>db.adminCommand({setDefaultRWConcern: 1})", "init.js:1: setDefaultRWConcern stands")]
    [InlineData("mongo", "x/shop.toml>url = 'mongodb://db/?w=1'", "shop.toml:1: w stands")]
    [InlineData("postgis/postgis", "x/1.sql>ALTER ROLE shop SET synchronous_commit = off;", "1.sql:1: synchronous_commit stands")]
    [InlineData("postgres", "x/appsettings.json>{\"Db\": \"Host=db;Options=-c synchronous_commit=off\"}", "json:1: synchronous_commit stands")]
    [InlineData("redis", "x/a.json>{\"apiVersion\": \"a.io/v1\", \"kind\": \"PostgresCluster\"}", "a.json:1: this kind of resource is not read")]
    [InlineData("redis", "x/a.yaml>{apiVersion: a.io/v2, kind: HelmRelease, spec: {chart: {spec: {chart: redis}}}}", "this kind of resource is not read")]
    [InlineData("redis", "x/topics.tf>replication_factor = 1", null)]
    [InlineData("apache/kafka", "x/a.tf># acks = 1 | x/app.js>this.acks = {} | x/board.json>{\"title\": \"acks\"} | x/jmx.yaml>a: acks", null)]
    public void What_no_cluster_reads_has_a_line_of_its_own(string image, string files, string? trouble)
    {
        _files.Write($"compose.yaml>services: {{db: {{image: {image}}}}} | {files}");
        Cluster[] clusters = SourceTree.Scan(_files.Root, static () => { });
        Assert.Equal(trouble is null ? 1 : 2, clusters.Length);
        Assert.Contains(trouble ?? "none", clusters[^1].Trouble ?? "none", StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Slow")]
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

        _files.Write(Shop.Replace("services:", "services:\n  ledger: {image: redis}", StringComparison.Ordinal));
        Assert.Equal(1, await WithAsync($"{offered} only a cache"));
        string both = (await Run.CommandAsync(check)).Error;
        Assert.Equal(0, await WithAsync($"{both[both.IndexOf("- cluster", StringComparison.Ordinal)..].TrimEnd()} both are caches"));
    }

    [Fact]
    public async Task A_directory_without_a_cluster_does_not_pass() =>
        Assert.Equal(2, (await Run.CommandAsync("lab", "check", _files.Root, "--require", "normal")).Code);
}

using Veche.Cli.Tests.Client;
using Veche.Client;
using static Veche.Cli.Tests.Standby.Sites;

namespace Veche.Cli.Tests.Standby;

/// <summary>What the other commands, the probes, the metrics and the .NET client make of a standby.</summary>
public sealed class StandbyVerdictTests
{
    [Fact]
    public async Task A_standby_that_follows_is_healthy_although_it_refuses_writes()
    {
        await using Sites sites = await FollowingAsync();
        await ExpectAsync(sites.B, "status", 0, "1 of 1 healthy", "standby at revision 2, 0 revisions and", sites.A.Endpoints[0]);
        await ExpectAsync(sites.B, "status -o json", 0, "\"following\": true");
        await ExpectAsync(sites.B, "endpoint health", 0, "is healthy: it is a standby");
        await ExpectAsync(sites.A, "status", 0, "primary, followed by", sites.B.Endpoints[0]);
        Assert.Contains("fine: standby: follows", (await RunAsync(sites.B, "doctor -o plain")).Output, StringComparison.Ordinal);
        Assert.Equal("200 200 200 200 503", await ProbesAsync(sites.B));
        Assert.Equal("200 200 200 200 200", await ProbesAsync(sites.A));
        string metrics = (await GetAsync(sites.B, "/metrics")).Body;
        Assert.All(
            (string[])["veche_cluster_role{role=\"standby\"} 1", "veche_standby_following 1", "veche_standby_lag_revisions 0", "veche_standby_lag_seconds "],
            sample => Assert.Contains("\n" + sample, metrics, StringComparison.Ordinal));
        Assert.DoesNotContain("\nveche_standby_lag_seconds ", (await GetAsync(sites.A, "/metrics")).Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_standby_without_its_source_is_not_healthy_and_stays_ready()
    {
        await using Sites sites = await FollowingAsync();
        await sites.LoseAAsync();
        await ExpectAsync(sites.B, "status", 1, "not following", "1 of 1 members work", "at the last contact");
        await ExpectAsync(sites.B, "endpoint health", 1, "is unhealthy: the standby does not follow");
        await ExpectAsync(sites.B, "doctor -o plain", 1, "wrong: standby: the standby does not follow");
        Assert.Equal("200 200 503 200 503", await ProbesAsync(sites.B));
        Assert.Contains("\nveche_standby_following 0", (await GetAsync(sites.B, "/metrics")).Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Commands_move_on_to_the_primary_or_say_why_they_are_refused()
    {
        await using Sites sites = await FollowingAsync();
        await ExpectAsync(sites.B, "put k refused", 1, "standby");
        await ExpectAsync(sites.B, "get k", 1, "standby", "--consistency stale");
        await ExpectAsync(sites.B, "lease grant 60", 1, "standby");
        await ExpectAsync(sites.B, "get k --consistency stale", 0, "age-ms: ");
        string both = $"{sites.B.Endpoints[0]},{sites.A.Endpoints[0]}";
        Assert.Equal(new Ended(0, "OK\n", string.Empty), await RunAsync(both, "put k moved"));
        Assert.Equal(new Ended(0, "k\nmoved\n", string.Empty), await RunAsync(both, "get k"));
    }

    [Fact]
    public async Task The_client_finds_the_primary_before_and_after_a_switchover()
    {
        CancellationToken cancellationToken = TestContext.Current.CancellationToken;
        await using Sites sites = await FollowingAsync();
        await using var client = new VecheClient(
            Clusters.ClientOptions(sites.B.Endpoints[0], sites.A.Endpoints[0]));
        for (int i = 0; i < 20; i++)
        {
            await client.PutAsync("k", $"{i}", cancellationToken: cancellationToken);
        }

        await MustAsync(sites.B, "standby promote");
        await client.PutAsync("k", "after", cancellationToken: cancellationToken);
        Assert.Equal("k\nafter\n", await MustAsync(sites.B, "get k"));
    }

    [Fact]
    public async Task A_write_that_a_standby_refuses_has_a_known_outcome()
    {
        await using Sites sites = await FollowingAsync();
        await using var client = new VecheClient(Clusters.ClientOptions(sites.B.Endpoints) with { RetryBudget = 2 });
        VecheException refused = await Assert.ThrowsAsync<VecheUnavailableException>(
            () => client.PutAsync("k", "refused", cancellationToken: TestContext.Current.CancellationToken));
        Assert.Contains("standby", refused.Message, StringComparison.Ordinal);
    }

    private static async Task<string> ProbesAsync(TestCluster site) => string.Join(' ', await Task.WhenAll(
        ((string[])["/livez", "/readyz", "/health", "/health?serializable=true", "/readyz/primary"])
            .Select(async path => (await GetAsync(site, path)).Status)));
}

namespace Veche.Client.Tests;

/// <summary>The examples of docs/client.md, which ManualTests compares with the page.</summary>
public sealed class ManualExampleTests(OneCluster one) : IClassFixture<OneCluster>
{
    [Fact]
    public async Task Ranges_and_transactions()
    {
        VecheClient client = one.Client;
        await client.PutAsync("orders/1", "nails");
        await client.PutAsync("orders/2", "screws");

        var newestFirst = new RangeOptions { SortBy = SortField.ModRevision, Descending = true, Limit = 10 };
        RangeResult newest = await client.RangeAsync(KeyRange.Prefix("orders/"), newestFirst);

        long bytes = 0;
        await foreach (Item order in client.EnumerateAsync(KeyRange.Prefix("orders/")))
        {
            bytes += order.Value.Length;
        }

        TransactionResult result = await client.CommitAsync(new Transaction()
            .When(Condition.ModRevision(KeyRange.Prefix("orders/"), CompareOperator.Less, newest.Info.Revision + 1))
            .Then(Operation.Put("total", $"{bytes}"), Operation.Delete("orders/1").WithPrevious())
            .Otherwise(Operation.Read(KeyRange.Prefix("orders/"), newestFirst)));
        IReadOnlyList<Item> deleted = result.Succeeded ? result.Results[1].Delete!.Previous : [];

        Assert.Equal(("screws", 11, "nails"), (newest.Items[0].Value.ToString(), bytes, Assert.Single(deleted).Value.ToString()));
    }

    [Fact]
    public async Task Semaphores_readers_and_elections()
    {
        VecheClient client = one.Client;
        await using VecheLease lease = await client.GrantLeaseAsync(TimeSpan.FromHours(1));

        await using VecheLock permit = await client.AcquireSemaphoreAsync("exports", maxCount: 3, lease);
        await using VecheLock reading = await client.LockSharedAsync("schema", lease, wait: TimeSpan.FromSeconds(30));

        await using VecheLeadership leadership = await client.CampaignAsync("scheduler", "10.0.0.7:8080", lease);
        List<string?> seen = [];
        await foreach (Item? leader in client.ObserveElectionAsync("scheduler"))
        {
            seen.Add(leader?.Value.ToString());
            break;
        }

        Assert.Equal(["10.0.0.7:8080"], seen);
    }

    [Fact]
    public async Task Administration()
    {
        VecheClient client = one.Client;
        string password = Guid.NewGuid().ToString();
        using var file = new MemoryStream();

        await client.Auth.AddRoleAsync("shop");
        await client.Auth.GrantPermissionAsync("shop", KeyRange.Prefix("shop/"), KeyAccess.ReadWrite);
        await client.Auth.AddUserAsync("shop", password);
        await client.Auth.GrantRoleAsync("shop", "shop");

        long revision = (await client.PutAsync("maintenance", "started")).Info.Revision;
        await client.Maintenance.SaveSnapshotAsync(file);
        await client.Maintenance.CompactAsync(revision, physical: true);
        foreach (string endpoint in client.Maintenance.Endpoints)
        {
            await client.Maintenance.DefragmentAsync(endpoint);
        }

        Assert.Equal(["shop"], await client.Auth.GetUserRolesAsync("shop"));
        Assert.NotEqual(0, file.Length);
    }
}

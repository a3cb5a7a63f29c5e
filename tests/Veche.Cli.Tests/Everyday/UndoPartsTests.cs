using System.Text.Json.Nodes;
using Google.Protobuf;
using Veche.Api;
using Veche.Cli.Undo;

namespace Veche.Cli.Tests.Everyday;

/// <summary>An undo that needs several transactions, and the keys that it leaves alone.</summary>
public sealed class UndoPartsTests
{
    [Theory]
    [InlineData(257, 1, 128, 3)]
    [InlineData(5, 200_000, 128, 3)]
    [InlineData(40, 1, 10, 4)]
    public async Task Keys_go_in_transactions_that_the_cluster_takes(int keys, int valueBytes, int maxOperations, int transactions)
    {
        await using Shop shop = await Shop.OpenAsync((options, _) => options with { MaxTransactionOperations = maxOperations });
        for (int key = 0; key < keys; key++)
        {
            await shop.Keys.PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8($"k/{key:d3}"), Value = ByteString.CopyFromUtf8(new string('v', valueBytes)) });
        }

        string before = shop.State();
        await shop.DoAsync("del k/ --prefix");
        string listed = await shop.DoAsync($"undo --revision {keys + 2} --dry-run");
        Assert.Equal(keys, listed.Split('\n').Count(static line => line.StartsWith("restore", StringComparison.Ordinal)));
        JsonNode[] lines = await shop.JsonAsync($"undo --revision {keys + 2} --yes");
        Assert.True(before == shop.State());
        Assert.Equal(
            Enumerable.Range(0, keys).Select(static key => $"restore k/{key:d3} "),
            lines.Where(static line => line["action"] is not null).Select(static line => $"{line["action"]} {line["key"]} {line["reason"]}"));
        string[] fields = ["state", "toRevision", "throughRevision", "restore", "leave", "firstRevision", "lastRevision", "inDoubt"];
        Assert.Equal($"done {keys + 1} {keys + 2} {keys} 0 {keys + 3} {keys + 2 + transactions} ", string.Join(' ', fields.Select(field => lines[^1][field])));
    }

    [Theory]
    [InlineData("app/state", null, 7, true)]
    [InlineData("app/state", 8, 7, true)]
    [InlineData("app/state", 7, 7, false)]
    [InlineData("app/state", 0, 7, false)]
    [InlineData("app/state", 7, 0, false)]
    [InlineData("app/leader", 7, 0, true)]
    [InlineData("app/leader", 0, 0, false)]
    [InlineData("app/leaderboard", 7, 7, false)]
    [InlineData("queue/1a", 26, 26, true)]
    [InlineData("queue/-1a", -26, -26, true)]
    [InlineData("/1a", 26, 26, true)]
    [InlineData("/registry/leases/a", 0, 0, true)]
    public void A_key_counts_as_a_lock_by_its_name_or_its_lease(string key, int? oldLease, int lease, bool isLock)
    {
        KeyValue Of(int id) => new() { Key = ByteString.CopyFromUtf8(key), Lease = id };
        Assert.Equal(isLock, LockKeys.WouldChange(oldLease is { } old ? Of(old) : null, Of(lease)));
    }
}

using Veche.Cli.Tests.Client;

namespace Veche.Cli.Tests.Everyday;

public sealed class LockKeysTests
{
    [Theory]
    [InlineData("put a/job/a1 x --lease a1", "--to-revision 1 --force")]
    [InlineData("put a/job/a1 x --lease a1,del a/job/a1", "--to-revision 2 --only-deleted")]
    [InlineData("put a/job/161 x --lease a1,lease revoke a1", "--revision 3 --without-lease")]
    [InlineData("put a/leader x --lease a1,del a/leader", "--revision 3")]
    [InlineData("put a/boss x --lease a1", "--revision 2")]
    [InlineData("put a/boss x --lease a1,put a/boss y --lease a2", "--revision 3")]
    [InlineData("put /registry/leases/scheduler x,put /registry/leases/scheduler y", "--revision 3")]
    public async Task Undo_names_a_lock_and_changes_it_only_on_request(string writes, string point)
    {
        await using Shop shop = await OpenAsync(writes);
        string before = shop.State(), undo = $"undo '' --prefix {point} --yes";
        Ended left = await shop.TryAsync(undo);
        Assert.Matches(@"^leave +\S+  \(a lock", left.Output);
        Assert.Equal((1, before), (left.Code, shop.State()));

        Ended done = await shop.TryAsync(undo + " --include-locks");
        Assert.NotEqual(before, shop.State());
        await Shop.PasteAsync(done.Error, "To take this back");
        Assert.Equal(before, shop.State());
    }

    [Theory]
    [InlineData("put j/daily/a1 x --lease a1,put j/a3 x --lease a3,put j/162 x --lease a2", "j", "holder j/a3,waiter j/162", "j/daily/a1 is no contender")]
    [InlineData("put j/a1 veche:shared --lease a1,put j/a2 veche:shared --lease a2", "j", "holder j/a1,holder j/a2", "--permits")]
    [InlineData("put j/a1 veche:shared --lease a1,put j/a2 veche:shared --lease a2", "j --permits 1", "holder j/a1,waiter j/a2", "^$")]
    [InlineData("put j/a1 x --lease a1,put j/a2 veche:shared --lease a2,put j/a3 veche:shared --lease a3", "j", "holder j/a1,waiter j/a2,waiter j/a3", "^$")]
    [InlineData("put j x --lease a1", "j", "holder j", "^$")]
    [InlineData("put j x", "j", "", "without a lease")]
    [InlineData("put k x", "j", "", "It is free")]
    public async Task Holders_goes_by_the_clients_rule(string writes, string words, string rows, string note)
    {
        await using Shop shop = await OpenAsync(writes);
        Ended ended = await shop.TryAsync($"holders {words}");
        string[] lines = ended.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(rows, string.Join(',', lines.Select(static line => string.Join(' ', line.Split('\t')[..2]))));
        Assert.Matches(note, ended.Error);
    }

    private static async Task<Shop> OpenAsync(string writes)
    {
        Shop shop = await Shop.OpenAsync();
        for (long id = 0xa1; id <= 0xa3; id++)
        {
            await shop.Leases.LeaseGrantAsync(new() { ID = id, TTL = 60 });
        }

        await shop.DoAsync(writes.Split(','));
        return shop;
    }
}

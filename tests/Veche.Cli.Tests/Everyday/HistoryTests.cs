using System.Text.Json.Nodes;
using Veche.Cli.Past;
using Veche.Cli.Tests.Client;
using Veche.Server.Accounts;

namespace Veche.Cli.Tests.Everyday;

public sealed class HistoryTests
{
    [Theory]
    [InlineData("a/ --prefix", 0, "2 put,3 put,4 put,5 delete,5 delete")]
    [InlineData("a/ --prefix --limit 0 --rev 3 --through-revision 4", 0, "3 put,4 put")]
    [InlineData("a/1 --limit 2", 0, "4 put,5 delete")]
    [InlineData("a/1 --only-deleted", 0, "5 delete")]
    [InlineData("a/1 --rev 99", 0, "")]
    [InlineData("never", 0, "")]
    [InlineData("a/ --prefix", 4, "5 delete,5 delete")]
    [InlineData("a/2", 4, "3 put,5 delete")]
    [InlineData("a/ --prefix", 6, "")]
    public async Task It_lists_the_changes_and_ends(string words, int compacted, string changes)
    {
        await using Shop shop = await Shop.OpenAsync();
        await shop.DoAsync("put a/1 x", "put a/2 x", "put a/1 y", "del a/ --prefix", "put b x");
        await shop.DoAsync(compacted > 0 ? [$"compact {compacted}"] : []);
        JsonNode[] lines = await shop.JsonAsync($"history {words}");
        Assert.Equal(changes, string.Join(',', lines.Select(static line => $"{line["revision"]} {line["type"]}")));
        Assert.All(lines, line =>
            Assert.Equal(shop.Options.TimeProvider.GetUtcNow(), line["notBefore"]!.GetValue<DateTimeOffset>(), TimeSpan.FromMilliseconds(1)));
    }

    [Fact]
    public async Task The_audit_trail_names_the_user_who_made_a_revision_and_not_one_who_changed_nothing()
    {
        await using Shop shop = await Shop.OpenAsync(static (options, folder) =>
            options with { Memory = false, DataDirectory = $"{folder}/data", AuditDirectory = $"{folder}/audit" });
        await shop.AddUsersAsync();
        await shop.DoAsync("put a/1 x --user root:r", "del a/2 --user root:r", "del a/1 --user ann:a", "del a/1 --user root:r");

        // The member writes its trail in the background, and the reader refuses a folder that has no file of it yet.
        string trail = $"{shop.Folder}/audit";
        await UntilAsync(() => Directory.EnumerateFiles(trail, "audit-*").Any() && Server.Audit.AuditReader.Read(trail).Any(static line => line.Revision == 3));
        Assert.Equal(["root", "ann"], (await shop.JsonAsync("history a/1 --audit-dir @/audit --user ann:a")).Select(static line => $"{line["user"]}"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_backup_lists_what_the_cluster_listed_before_each_compaction()
    {
        await using Shop shop = await Shop.OpenAsync(static (options, folder) => options with
        {
            Memory = false, DataDirectory = $"{folder}/data", Archive = $"{folder}/archive", ArchiveInterval = TimeSpan.FromMilliseconds(10),
        });
        async Task<string[]> ListAsync(string words) =>
            [.. (await shop.JsonAsync($"history a --prefix {words}")).Select(static one => $"{one["revision"]} {one["type"]} {one["kv"]} {one["previous"]}")];
        var random = new Random(1);
        List<string> all = [];
        for (int round = 0; round < 3; round++)
        {
            await shop.DoAsync([.. Enumerable.Range(0, 12).Select(i => i % 4 == 3 ? "del a --prefix" : $"put {"aab"[random.Next(3)]}{random.Next(3)} {i}")]);
            string[] live = await ListAsync("--limit 0");
            await shop.DoArchivedAsync("snapshot save @/s.db", "compact current");
            all.AddRange(live);
            Assert.NotEmpty(live);
            Assert.Equal(live, await ListAsync("--snapshot @/s.db"));
        }

        Assert.Equal(all, await ListAsync("--from @/archive"));
    }

    [Fact]
    public async Task The_commands_obey_permissions_and_escape_what_users_wrote()
    {
        await using Shop shop = await Shop.OpenAsync();
        await shop.Leases.LeaseGrantAsync(new() { ID = 7, TTL = 60 });
        await shop.DoAsync("put a/\e[2J\u202e/7 \e[2J --lease 7", "put b/secret x");
        await shop.AddUsersAsync();
        foreach (string line in (string[])["history b/ --prefix", "undo --revision 3 -y", "undo b/ --prefix --to-revision 1 -y", "holders b", "top"])
        {
            Ended refused = await shop.TryAsync($"{line} --user ann:a");
            Assert.Equal((line, 5, string.Empty), (line, refused.Code, refused.Output));
        }

        foreach (string line in (string[])["history a/ --prefix", "undo a/ --prefix --revision 2 --dry-run", "holders a/\e[2J\u202e", "top"])
        {
            string user = line == "top" ? "root:r" : "ann:a";
            string shown = await shop.DoAsync($"{line} --user {user} -o table") + await shop.DoAsync($"{line} --user {user}");
            Assert.Contains(@"\x1b[2J\u202e", shown);
            Assert.Equal(-1, shown.IndexOfAny(['\e', '\u202e']));
        }
    }

    [Theory]
    [InlineData(300)]
    [InlineData(2_000_000)]
    public void Times_are_true_and_as_exact_as_promised_beside_a_member_that_lags(int maxPauseMs)
    {
        var random = new Random(maxPauseMs);
        RevisionClock leader = new(), follower = new();
        List<long> madeMs = [0, 1000];
        leader.Note(1, 1000, isTimely: false);
        while (madeMs.Count < 2 * RevisionClock.MaxMarks)
        {
            madeMs.Add(madeMs[^1] + random.Next(maxPauseMs));
            leader.Note(madeMs.Count - 1, madeMs[^1], isTimely: true);
            follower.Note(Math.Max(1, madeMs.Count - 50), madeMs[^1], isTimely: false);
        }

        Assert.InRange(leader.Read().Count, 1, RevisionClock.MaxMarks / 2);
        var times = new RevisionTimes([.. follower.Read(), .. leader.Read()]);
        for (int revision = 2; revision < madeMs.Count; revision += random.Next(1, 200))
        {
            long ms = madeMs[revision];
            (long? from, long? to) = times.Of(revision);
            Assert.InRange(ms, from!.Value, to!.Value);
            Assert.InRange(to.Value - from.Value, 0, Math.Max(100, (madeMs[^1] - ms) / 500));
            (long surely, long possibly) = times.At(ms, madeMs.Count - 1);
            Assert.InRange(madeMs.LastIndexOf(ms), surely, possibly);
        }
    }
}

using System.CommandLine;
using System.Text.RegularExpressions;
using Google.Protobuf;
using Veche.Cli.Tests.Client;
using Model = System.Collections.Immutable.ImmutableDictionary<string, (int Value, int Revision)>;

namespace Veche.Cli.Tests.Everyday;

public sealed class UndoTests
{
    public static IEnumerable<TheoryDataRow<int>> Seeds =>
        Enumerable.Range(0, 16).Select(static seed => seed < 8 ? new TheoryDataRow<int>(seed) : new TheoryDataRow<int>(seed).WithTrait("Category", "Slow"));

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task It_does_what_a_model_does_and_can_be_repeated_and_undone(int seed)
    {
        var random = new Random(seed);
        await using Shop shop = await Shop.OpenAsync((options, _) => options with { MaxTransactionOperations = random.Next(1, 6) });
        List<Model> at = await WriteHistoryAsync(shop, random);
        (bool forces, bool isOne, bool onlyDeleted) = (seed % 2 == 0, seed % 3 == 0, seed % 5 == 4);
        int to = random.Next(10, 30), through = isOne ? to + 1 : random.Next(40, at.Count);
        Model expected = at[^1];
        List<string> left = [];
        foreach (string key in at[to].Keys.Union(at[through].Keys).Where(key => isOne || key[0] == 'a').Order(StringComparer.Ordinal))
        {
            var (old, mistaken, now) = (at[to].GetValueOrDefault(key), at[through].GetValueOrDefault(key), at[^1].GetValueOrDefault(key));
            if (old != mistaken && old.Value != now.Value && !(onlyDeleted && now != default))
            {
                bool stays = now != mistaken && !forces;
                left.AddRange(stays ? [key] : []);
                expected = stays ? expected : old == default ? expected.Remove(key) : expected.SetItem(key, old);
            }
        }

        string command = (isOne ? $"undo --revision {through}" : $"undo a --prefix --to-revision {to} --through-revision {through}")
            + (forces ? " --force" : null) + (onlyDeleted ? " --only-deleted" : null);
        await shop.DoAsync(command + " --dry-run --yes");
        Assert.Equal(Text(at[^1]), shop.State());

        Ended done = await shop.TryAsync(command + " --yes");
        Assert.Equal((Math.Sign(left.Count), Text(expected)), (done.Code, shop.State()));
        Assert.Equal(left, Regex.Matches(done.Output, @"(?m)^leave +(\S+)").Select(static line => line.Groups[1].Value));
        Assert.Contains("Done: 0 written", (await shop.TryAsync(command + " --yes")).Output);

        Assert.True(done.Output.Contains("Done: 0 written") || (await Shop.PasteAsync(done.Error, "To take this back")).Code == 0);
        Assert.Equal(Text(at[^1]), shop.State());
    }

    [Theory]
    [InlineData("--revision 3", 1, "Add --yes")]
    [InlineData("--revision 2 --yes", 1, "--from ARCHIVE")]
    [InlineData("k --to-revision 1 --yes", 1, "--from ARCHIVE")]
    [InlineData("--revision 4", 1, "only at revision 3")]
    [InlineData("k --resume @/plan", 2, "leave out")]
    [InlineData("--resume @/plan --force", 2, "leave out")]
    [InlineData("k --to-revision 3 --through-revision 3", 2, "must be after")]
    [InlineData("k --take-back @/plan", 2, "leave them out")]
    [InlineData("--take-back @/absent", 1, "absent")]
    [InlineData("--take-back @/plan --revision 3", 2, "leave them out")]
    [InlineData("k", 2, "give one of")]
    [InlineData("k --revision 3 --to-revision 2", 2, "give one of")]
    [InlineData("--revision 3 --through-revision 3", 2, "is one revision")]
    [InlineData("--revision 3 --from @ --snapshot @/now.db", 2, "give either")]
    [InlineData("--revision 3 --timeline t", 2, "need an archive")]
    [InlineData("--to-revision 2", 2, "name the keys")]
    [InlineData("--prefix --revision 3", 2, "need a KEY")]
    [InlineData("k --to-revision 3 --through-revision 2", 2, "must be after")]
    [InlineData("k --to-time noon", 2, "takes a time")]
    [InlineData("k --to-time 2001-01-01T00:00Z", 1, "no member knows")]
    [InlineData("k --to-time 2201-01-01T00:00Z", 2, "in the future")]
    [InlineData("k --snapshot @/absent", 1, "absent")]
    [InlineData("k --revision 3 --from @", 1, "no archive")]
    public async Task A_refusal_says_what_to_do_and_changes_nothing(string words, int code, string message)
    {
        await using Shop shop = await Shop.OpenAsync();
        await shop.DoAsync("put k 1", "put k 2", "compact 2");
        Ended ended = await shop.TryAsync($"undo {words}");
        Assert.Contains(message, ended.Error);
        Assert.Equal((code, "k=2"), (ended.Code, shop.State()));
    }

    [Fact]
    public async Task A_key_gets_its_lease_back_and_returns_without_one_only_on_request()
    {
        await using Shop shop = await Shop.OpenAsync();
        string gone = await shop.GrantAsync();
        await shop.DoAsync($"put a1 x --lease {await shop.GrantAsync()}", $"put a2 y --lease {gone}", "del a --prefix", $"lease revoke {gone}");
        Assert.Contains("leave    a2  (its lease is gone", (await shop.TryAsync("undo --revision 4 -y")).Output);
        Assert.Equal("a1=x*", shop.State());
        await shop.DoAsync("undo --revision 4 -y --without-lease", "undo --revision 4");
        Assert.Equal("a1=x* a2=y", shop.State());
    }

    [Fact]
    public async Task What_happens_after_the_plan_is_not_overwritten_and_a_compaction_takes_nothing()
    {
        await using Shop shop = await Shop.OpenAsync();
        string lease = await shop.GrantAsync();
        await shop.DoAsync("put a1 x", "put a2 x", $"put a3 x --lease {lease}", "put a4 x", "del a --prefix");
        string said = await InterfereAsync(shop, "undo --revision 6 -y --force", null, "put a2 new", $"lease revoke {lease}", "compact current");
        Assert.Equal("a1=x a2=new a4=x", shop.State());
        Assert.Matches(@"(?s)a2  \(changed.*a3  \(its lease.*2 written, 2 left", said);
    }

    [Fact]
    public async Task An_interrupted_run_says_how_to_continue_without_overwriting_later_writes()
    {
        await using Shop shop = await Shop.OpenAsync();
        await shop.DoAsync("put a1 x", "put a2 x", "put a3 x", "del a --prefix");
        string said = await InterfereAsync(shop, "undo a --prefix --to-revision 4 -y", interruptAt: "leave", "put a2 new", "compact current");
        Assert.Contains("Stopped: 1 written", said);
        string plan = Regex.Match(said, "--resume '?([^ ']+)").Groups[1].Value;
        await File.WriteAllBytesAsync($"{shop.Folder}/cut", (await File.ReadAllBytesAsync(plan))[..^1]);
        Assert.Contains("is damaged", (await shop.TryAsync("undo --resume @/cut")).Error);
        await using (Shop twin = await Shop.OpenAsync())
        {
            await twin.DoAsync([.. Enumerable.Repeat("put b x", 6)]);
            Assert.Contains("another cluster or history", (await twin.TryAsync($"undo --resume {plan}")).Error);
        }

        Ended resumed = await Shop.PasteAsync(said, "To continue");
        Assert.Contains("Done: 2 written, 1 left", resumed.Output);
        Assert.Equal(("a1=x a2=new a3=x", false), (shop.State(), File.Exists(plan)));
        await Shop.PasteAsync(resumed.Error, "To take this back");
        Assert.Equal("a2=new", shop.State());
    }

    [Fact]
    public async Task Taking_a_run_back_leaves_what_other_clients_wrote_during_it()
    {
        await using Shop shop = await Shop.OpenAsync();
        await shop.DoAsync("put a2 x", "put a3 x", "put a4 x", "put a5 x", "put a1 wrong", "put a2 wrong", "put a3 wrong", "put a4 wrong", "del a5");

        // The change of a3 splits the run. In its middle, a client writes a key that the run has written, one that it left, and a new one.
        using var said = new Listener(line => Task.Run(() => shop.DoAsync(line.Split(' ')[0] switch
        {
            "Plan," => ["put a3 early"],
            "leave" => ["put a2 other", "put a3 other", "put a6 other"],
            _ => [],
        })).GetAwaiter().GetResult());
        await CommandLine.RunAsync(shop.Words("undo a --prefix --to-revision 5 -y"), new InvocationConfiguration { Output = said, Error = said }, default);
        Assert.Equal("a2=other a3=other a4=x a5=x a6=other", shop.State());

        Ended back = await Shop.PasteAsync(said.ToString(), "To take this back");
        Assert.Equal("a1=wrong a2=other a3=other a4=wrong a6=other", shop.State());
        Assert.Contains("leave    a2  (changed since", back.Output);
        string receipt = Regex.Match(said.ToString(), "--take-back '?([^ ']+)").Groups[1].Value;
        Assert.Contains("is a file for --take-back", (await shop.TryAsync($"undo --resume {receipt}")).Error);
        await using Shop twin = await Shop.OpenAsync();
        await twin.DoAsync([.. Enumerable.Repeat("put b x", 20)]);
        Assert.Contains("another cluster or history", (await twin.TryAsync($"undo --take-back {receipt} -y")).Error);
        File.Delete(receipt);
    }

    [Fact]
    public async Task A_narrow_user_is_told_to_name_keys_and_no_password_is_printed()
    {
        await using Shop shop = await Shop.OpenAsync();
        await shop.DoAsync("put a/1 x");
        await shop.AddUsersAsync();
        Assert.Contains("such as app/ --prefix", (await shop.TryAsync("undo --revision 2 --user ann:a")).Error);
        Assert.Contains(" --user ann --prefix a/", (await shop.TryAsync("undo a/ --prefix --revision 2 -y --user ann:a")).Error);
    }

    [Theory]
    [InlineData("a/ --prefix --snapshot @/s.db", "a/1=x a/2=x")]
    [InlineData("a/ --prefix --snapshot @/s.db --to-revision 2", "a/1=x")]
    [InlineData("a/ --prefix --snapshot @/s.db --only-deleted", "a/1=x a/2=new")]
    [InlineData("--revision 4 --from @/archive", "a/1=x a/2=new")]
    [InlineData("a/ --prefix --to-revision 3 --from @/archive", "a/1=x a/2=x")]
    [Trait("Category", "Slow")]
    public async Task After_a_compaction_it_reads_a_backup(string words, string state)
    {
        await using Shop shop = await Shop.OpenAsync(static (options, folder) => options with
        {
            Memory = false, DataDirectory = $"{folder}/data", Archive = $"{folder}/archive", ArchiveInterval = TimeSpan.FromMilliseconds(10),
        });
        await shop.AddUsersAsync();
        foreach (string line in (string[])["put a/1 x", "put a/2 x", "snapshot save @/s.db", "del a/ --prefix", "put a/2 new", "compact current"])
        {
            await shop.DoArchivedAsync($"{line} --user root:r");
        }

        Ended ended = await shop.TryAsync($"undo {words} --yes --user root:r");
        Assert.True(state == shop.State(), ended.ToString());
    }

    [Fact]
    public async Task It_returns_to_a_time()
    {
        await using Shop shop = await Shop.OpenAsync();
        await shop.DoAsync("put k early");
        long between = shop.Options.TimeProvider.GetUtcNow().ToUnixTimeMilliseconds() + 500;
        shop.Options.Advance(TimeSpan.FromSeconds(1));
        await shop.DoAsync("put k late", $"undo k --to-time {between} --yes");
        Assert.Equal("k=early", shop.State());

        await shop.DoAsync("del k", "snapshot save @/now.db", "compact 5", $"undo k --to-time {between} --snapshot @/now.db --yes");
        Assert.Equal("k=early", shop.State());
    }

    [Theory]
    [InlineData("undo app/ --to-revision 1 --yes")]
    [InlineData("history app/")]
    public async Task A_forgotten_prefix_gets_a_hint(string command)
    {
        await using Shop shop = await Shop.OpenAsync();
        await shop.DoAsync("put app/k v");
        Assert.Contains("add --prefix", (await shop.TryAsync(command)).Error);
    }

    private static string Text(Model keys) => string.Join(' ', keys.Select(static key => $"{key.Key}={key.Value.Value}").Order(StringComparer.Ordinal));

    /// <returns>The keys at each revision.</returns>
    private static async Task<List<Model>> WriteHistoryAsync(Shop shop, Random random)
    {
        List<Model> at = [Model.Empty, Model.Empty];
        while (at.Count < 60)
        {
            string key = $"{"aab"[random.Next(3)]}{random.Next(4)}{random.Next(4)}";
            if (at[^1].ContainsKey(key) && random.Next(3) == 0)
            {
                await shop.Keys.DeleteRangeAsync(new() { Key = ByteString.CopyFromUtf8(key[..2]), RangeEnd = ByteString.CopyFromUtf8(key[..2] + "~") });
                at.Add(at[^1].RemoveRange(at[^1].Keys.Where(other => other[..2] == key[..2])));
            }
            else
            {
                at.Add(at[^1].SetItem(key, (random.Next(1, 5), at.Count)));
                await shop.Keys.PutAsync(new() { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8($"{at[^1][key].Value}") });
            }
        }

        return at;
    }

    /// <summary>Runs other commands between an undo's plan and its writes.</summary>
    private static async Task<string> InterfereAsync(Shop shop, string undo, string? interruptAt, params string[] others)
    {
        using var stop = new CancellationTokenSource();
        using var said = new Listener(line =>
        {
            if (line.StartsWith("Plan", StringComparison.Ordinal))
            {
                Task.Run(() => shop.DoAsync(others)).GetAwaiter().GetResult();
            }
            else if (line.Split(' ')[0] == interruptAt)
            {
                stop.Cancel();
            }
        });
        Assert.Equal(1, await CommandLine.RunAsync(shop.Words(undo), new InvocationConfiguration { Output = said, Error = said }, stop.Token));
        return said.ToString();
    }

    private sealed class Listener(Action<string> heard) : StringWriter
    {
        public override void WriteLine(string? value)
        {
            base.WriteLine(value);
            heard(value!);
        }
    }
}

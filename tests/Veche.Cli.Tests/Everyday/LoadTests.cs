using System.Text;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Veche.Cli.Tests.Client;
using Veche.Server.Accounts;
using Veche.Server.Options;

namespace Veche.Cli.Tests.Everyday;

/// <summary><c>veche top</c> and <c>veche holders</c>.</summary>
public sealed class LoadTests
{
    [Fact]
    public async Task Any_member_knows_the_clients_of_all_and_names_a_member_that_is_missing()
    {
        await using TestCluster cluster = await Clusters.StartAsync(3);
        await cluster.ElectAsync(cluster.Members[0]);
        async Task<string> AtAsync(int member, string line) => (await Run.CommandAsync([.. line.Split(' '), "--endpoints", cluster.Members[member].Endpoint])).Output;
        string lease = (await AtAsync(0, "lease grant 600")).Split(' ')[1];
        string[] keys = [lease.TrimStart('0'), $"{Convert.ToInt64(lease, 16)}"];
        for (int i = 0; i < 5; i++)
        {
            await AtAsync(i % 3, $"put job/{keys[i % 2]} x --lease {lease}");
        }

        Assert.Contains("prefix\tjob/\t1\t", await AtAsync(0, "top"));

        await cluster.Members[0].AdvanceAsync(TimeSpan.FromMilliseconds(30));
        await AtAsync(2, $"lease keep-alive {lease} --once");
        Assert.Matches(
            $@"^holder\tjob/{keys[0]}\tx\t{lease}\t\d+ of 600 s\t127.0.0.1 port \d+, at {cluster.Members[2].Name}, 0 s ago\nwaiter\tjob/{keys[1]}\t.*\n$",
            await AtAsync(0, "holders job --limit 2"));

        await cluster.StopAsync(cluster.Members[2]);
        Assert.Contains($"\"missingMembers\":[\"{cluster.Members[2].Name}\"]", await AtAsync(0, "top -o json"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Refusals_watches_and_renewals_are_charged_to_their_user(bool kestrelOnly)
    {
        await using Shop shop = await Shop.OpenAsync((options, _) => options with { KestrelOnly = kestrelOnly });
        string lease = await shop.GrantAsync();
        await shop.AddUsersAsync();
        await shop.DoAsync($"put a/lock/{lease.TrimStart('0')} x --lease {lease} --user root:r", $"lease keep-alive {lease} --once --user ann:a");
        Assert.Contains("user ann, 127.0.0.1 port", await shop.DoAsync("holders a/lock/ --user root:r"));
        Assert.EndsWith("\tunknown\n", await shop.DoAsync("holders a/lock --user ann:a"));

        using var stop = new CancellationTokenSource();
        using var events = new Lines();
        Task watch = Run.InvokeAsync(events, stop.Token, shop.Words("watch a/ --prefix --rev 1 --user ann:a"));
        await events.HasAsync(1);
        await shop.TryAsync("put b/k x --user ann:a");
        foreach ((string order, string prefix) in new[] { ("watches", "a/"), ("refusals", "b/") })
        {
            JsonNode top = (await shop.JsonAsync($"top --sort-by {order} --user root:r"))[0], first = top["clients"]![0]!;
            Assert.Equal($"ann 1 0.4 {prefix}", $"{first["client"]!["user"]} {first["watches"]} {first["refusalsPerSecond"]} {top["prefixes"]![0]!["prefix"]}");
        }

        await stop.CancelAsync();
        await watch;
        await UntilAsync(() => shop.Server.Member.Accounts.WatchStreams.IsEmpty);
    }

    [Fact]
    public async Task A_client_without_a_user_is_known_by_its_certificate()
    {
        await using var company = new Network.Company();
        company.Leaf = company.Issue(company.Issuing, subject: "CN=billing");
        TlsFiles files = company.Write();
        await using Shop shop = await Shop.OpenAsync((options, _) => options with { ClientTls = files, ListenClientUrls = [new Uri("https://127.0.0.1:0")] });
        string[] tls =
        [
            "--cacert", files.TrustedCaFile!, "--cert", files.CertificateFile, "--key", files.KeyFile,
            "--endpoints", $"https://{company.Host}:{new Uri(shop.Server.ClientAddresses[0]).Port}",
        ];
        await Run.CommandAsync(["get", "k", .. tls]);
        Assert.StartsWith("client\tcertificate billing, 127.0.0.1\t", (await Run.CommandAsync(["top", .. tls])).Output);
    }

    [Fact]
    public void A_loop_stands_out_of_a_crowd_and_is_forgotten_when_it_ends()
    {
        var table = new BusiestTable();
        for (int i = 0; i < 200_000; i++)
        {
            table.Add(i >= 100_000 && i % 100 == 0 ? "loop"u8 : BitConverter.GetBytes(i), new Traffic(Calls: 1), nowMs: i / 20);
        }

        var rows = table.Read(10_000).OrderByDescending(static row => row.Traffic.Calls).ToList();
        Assert.InRange(rows.Count, 2, BusiestTable.MaxNames);
        Assert.Equal(("loop", 1), (rows[0].Name.ToStringUtf8(), rows[1].Traffic.Calls));
        Assert.InRange(rows[0].Traffic.Calls, 900, 1000);
        Assert.Empty(table.Read(15_000));
    }

    [Fact]
    public void The_most_recent_renewals_are_kept()
    {
        var renewers = new LeaseRenewers(QuickServer.Options.Clock);
        for (int lease = 0; lease < 2 * LeaseRenewers.MinKept; lease++)
        {
            renewers.Note(lease, [], 1);
        }

        Assert.Null(renewers.Find(0, "m"));
        Assert.NotNull(renewers.Find(LeaseRenewers.MinKept, "m"));
    }

    [Theory]
    [InlineData("/registry/pods/default/web", "/registry/pods/")]
    [InlineData("app/key", "app/")]
    [InlineData("/key", "/")]
    [InlineData("key", "")]
    [InlineData("", "")]
    public void A_prefix_ends_at_the_second_slash(string key, string prefix) =>
        Assert.Equal(prefix, Encoding.UTF8.GetString(KeyPrefixes.Of(ByteString.CopyFromUtf8(key))));
}

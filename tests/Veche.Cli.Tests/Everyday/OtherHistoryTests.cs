using System.Text.RegularExpressions;
using Veche.Cli.Tests.Client;
using Veche.Server.Options;

namespace Veche.Cli.Tests.Everyday;

public sealed class OtherHistoryTests : IDisposable
{
    private readonly string _home = Directory.CreateTempSubdirectory("veche-histories-").FullName;

    public void Dispose() => Directory.Delete(_home, recursive: true);

    /// <summary>The snapshot has a=1 from revision 2, and b=1 from revision 3.</summary>
    [Theory]
    [InlineData("put a 2", "cluster is only at 2")]
    [InlineData("put a 1,put b 2,put b 3", "differ in b")]
    [InlineData("put a 1,del a,put b 3", "differ in a")]
    [InlineData("put a 2,put b 1,put b 3,compact 4", "differ in a")]
    [InlineData("put a 1,put c 1,put c 2,compact 4", "differ in c")]
    [InlineData("put a 2,put b 2,put a 3,put b 3,compact 5", "no key shows that")]
    [InlineData("put a 1,put b 1,put b 3,compact 4,del a", "no key shows that")]
    public async Task A_snapshot_that_is_not_shown_to_be_the_clusters_own_needs_a_choice(string writes, string doubt)
    {
        await using Shop source = await Shop.OpenAsync();
        await using Shop shop = await Shop.OpenAsync((_, _) => source.Options);
        await source.DoAsync("put a 1", "put b 1", $"snapshot save {_home}/s.db");
        await shop.DoAsync(writes.Split(','));
        string undo = $"undo '' --prefix --snapshot {_home}/s.db --yes", before = shop.State();
        Ended refused = await shop.TryAsync(undo + " --force");
        Assert.Contains(doubt, refused.Error);
        Assert.Equal((1, before), (refused.Code, shop.State()));

        await shop.DoAsync(undo + " --other-history");
        Assert.Equal("a=1 b=1", shop.State());
    }

    [Fact]
    public async Task After_a_compaction_only_the_lineage_tells_a_clones_snapshot_from_the_clusters_own()
    {
        Task<Shop> OpenAsync(string data) => Shop.OpenAsync((options, _) => options with { Memory = false, DataDirectory = $"{_home}/{data}" });
        await using (Shop first = await OpenAsync("data"))
        {
            await first.DoAsync("put same 1", "put k own", $"snapshot save {_home}/own.db");
            using Store.Backups.StoreBackup backup = first.Server.Member.Store.OpenBackup("3.5.0");
            using var bytes = new MemoryStream();
            backup.WriteTo(bytes);
            await File.WriteAllBytesAsync($"{_home}/earlier.db", [.. bytes.ToArray(), .. System.Security.Cryptography.SHA256.HashData(bytes.ToArray())]);
        }

        Shop.Copy($"{_home}/data", $"{_home}/clone");
        await using (Shop clone = await OpenAsync("clone"))
        {
            await clone.DoAsync("put k staging", $"snapshot save {_home}/staging.db");
        }

        await using Shop shop = await OpenAsync("data");
        await shop.DoAsync("put k live", "put k live", "put k live", "compact current");
        Assert.Contains("had forked", (await shop.TryAsync($"undo k --snapshot {_home}/staging.db -y")).Error);
        Assert.Contains("add --other-history", (await shop.TryAsync($"undo k --snapshot {_home}/earlier.db -y")).Error);
        Assert.Equal("k=live same=1", shop.State());
        await shop.DoAsync($"undo k --snapshot {_home}/own.db -y");
        Assert.Equal("k=own same=1", shop.State());

        // etcd keeps the note when it restores such a file, and then makes other revisions.
        await using FileStream file = File.OpenRead($"{_home}/own.db");
        var member = await new Api.Members.Members.MembersClient(shop.Channel).DescribeAsync(new());
        bool? IsOwnAt(long revision) => Server.Membership.MemberHistory.IsPastOf(member, Store.Backups.BackupFile.Open(file, checkHash: true), revision);
        Assert.Equal((true, null), (IsOwnAt(3), IsOwnAt(4)));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task After_a_volume_was_reverted_no_command_takes_the_abandoned_archive_for_the_live_cluster()
    {
        string archive = $"{_home}/archive";
        ServerOptions On(ServerOptions options, string data) =>
            options with { Memory = false, DataDirectory = $"{_home}/{data}", Archive = archive, ArchiveInterval = TimeSpan.FromMilliseconds(10) };
        await using (Shop first = await Shop.OpenAsync((options, _) => On(options, "data")))
        {
            await first.DoArchivedAsync("put same 1", "put k shared");
            Platform.NeedsLinux("it copies the files of a running member");
            using var copy = System.Diagnostics.Process.Start("cp", ["-r", $"{_home}/data", $"{_home}/reverted"]);
            await copy.WaitForExitAsync();
            await first.DoArchivedAsync("put k abandoned", "put k abandoned");
        }

        await using Shop shop = await Shop.OpenAsync((options, _) => On(options, "reverted"));
        await shop.DoAsync("put k live", "put k live", "put k live", "compact current");
        await UntilAsync(() => Directory.EnumerateFiles(archive, "claim-*", SearchOption.AllDirectories).Any(static path => !Path.HasExtension(path)));

        Assert.Matches("WRONG: a restore needs a choice.*set-owner", (await Run.CommandAsync("backup", "verify", archive)).Output);
        Ended refused = await Run.CommandAsync("restore", "--from", archive, "--data-dir", $"{_home}/latest");
        Assert.Contains("abandoned history", refused.Error);
        string timeline = Regex.Match(refused.Error, @"add --timeline (\S+)").Groups[1].Value;
        Assert.Equal(0, (await Run.CommandAsync("restore", "--from", archive, "--data-dir", $"{_home}/latest", "--timeline", timeline)).Code);
        Assert.Equal(1, (await Run.CommandAsync("restore", "--from", archive, "--data-dir", $"{_home}/point", "--to-revision", "4")).Code);
        Assert.Equal(0, (await Run.CommandAsync("restore", "--from", archive, "--data-dir", $"{_home}/point", "--to-revision", "3")).Code);

        Assert.Contains("abandoned history", (await shop.TryAsync($"undo k --to-revision 4 --from {archive} -y")).Error);
        Assert.Contains("had forked", (await shop.TryAsync($"undo k --to-revision 4 --from {archive} --timeline {timeline} -y")).Error);
        Assert.Equal("k=live same=1", shop.State());
        await shop.DoAsync($"undo k --to-revision 3 --from {archive} -y");
        Assert.Equal("k=shared same=1", shop.State());
    }
}

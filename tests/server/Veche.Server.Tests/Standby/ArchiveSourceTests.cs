using System.Security.Cryptography;
using Veche.Api;
using Veche.Api.Replication;
using Veche.Archive;
using Veche.Hosting.Archiving;
using Veche.Server.Archiving;
using Veche.Server.Options;
using Veche.Server.Semantics;
using Veche.Server.Standby;
using Veche.Store;
using static Veche.Server.Tests.Standby.Site;

namespace Veche.Server.Tests.Standby;

/// <summary>Standbys and archives: one that is fed through an archive, and one that writes its own.</summary>
public sealed class ArchiveSourceTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-standby-").FullName;

    private string Location => Path.Combine(_directory, "archive");

    private FollowRequest FollowArchive => new() { IsArchive = true, Endpoints = { Location } };

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task A_standby_follows_an_encrypted_archive_through_compactions_and_a_restart_and_is_promoted_only_by_force()
    {
        string key = NewKey();
        await using Site primary = await StartAsync(options => Archiving(options) with { ArchiveKeyFile = key });
        await using Site standby = await StartAsync(options => OnDisk(options) with { Source = new SourceOptions { ArchiveKeyFile = key } });
        await primary.PutAsync("a", "1");
        await FollowAsync(standby, primary);

        string scratch = Path.Combine(standby.Member.Options.DataDirectory, "source-archive");
        await standby.KillAsync();
        string leftover = Directory.CreateDirectory(Path.Combine(scratch, "of-a-crash")).FullName;
        await primary.PutAsync("a", "overwritten");
        await primary.Keys.CompactAsync(new CompactionRequest { Revision = await primary.PutAsync("a", "2"), Physical = true });
        await primary.PutAsync("b", "3");
        await standby.RestartAsync();
        await CatchUpAsync(standby, primary);
        Assert.Equal("a=2 b=3", await standby.ListAsync());
        Assert.False(Directory.Exists(leftover));
        Comparison comparison = await standby.Standby.VerifyAsync(new VerifyRequest());
        Assert.Equal((primary.Status.Revision, comparison.SourceHash), (comparison.Revision, comparison.OwnHash));

        Assert.Contains("an archive cannot stop its cluster's writes", (await RefusedAsync(standby.PromoteAsync)).Text);
        await standby.Standby.PromoteAsync(new PromoteRequest { Force = true });
        await standby.PutAsync("c", "4");
        await UntilAsync(() => Directory.GetFileSystemEntries(scratch).Length == 0);
    }

    [Fact]
    public async Task A_compaction_between_the_copy_and_the_first_fetch_leaves_the_revisions_after_the_copy()
    {
        await using Site primary = await StartAsync(Archiving), standby = await StartAsync();
        long copied = await primary.PutAsync("a", "1");
        await ArchivedAsync(primary);
        var sources = new Sources(standby.Member);
        await using ISource source = sources.Open(await sources.IdentifyAsync(FollowArchive, default));
        await source.DownloadAsync(new MemoryStream(), static (_, _) => { }, default);

        await primary.PutAsync("a", "2");
        long last = await primary.PutAsync("a", "3");
        await primary.Keys.CompactAsync(new CompactionRequest { Revision = last });
        await ArchivedAsync(primary);
        Assert.Equal(last, (await source.HashAsync(last, default)).CompactRevision);

        // As the retention would. Otherwise the revisions could be built again from a base.
        Array.ForEach(
            Directory.GetFiles(Location, "*", SearchOption.AllDirectories)
                .Where(path => ArchiveName.Parse(Path.GetRelativePath(Location, path).Replace('\\', '/')) is { Kind: not ArchiveKind.Segment }).ToArray(),
            File.Delete);
        SourceReport report = await source.FetchAsync(new FetchRequest { After = copied, MaxBytes = 1 << 20 }, default);
        Assert.Equal((false, 2), (report.IsCompacted, report.Revisions.Count));
    }

    [Fact]
    public async Task An_archive_that_is_missing_or_needs_a_key_is_refused_and_changes_nothing()
    {
        await using Site standby = await StartAsync();
        Assert.Contains($"there is no directory {Location}", (await RefusedAsync(() => standby.Standby.FollowAsync(FollowArchive).ResponseAsync)).Text);

        await using Site primary = await StartAsync(options => Archiving(options) with { ArchiveKeyFile = NewKey() });
        await ArchivedAsync(primary);
        Assert.Contains("--veche-source-archive-key-file", (await RefusedAsync(() => standby.Standby.FollowAsync(FollowArchive).ResponseAsync)).Text);
        Assert.Equal(new StandbyState(), standby.Status.State);
    }

    [Fact]
    public async Task An_old_primary_saves_what_only_it_had_and_its_archive_restores_both_histories_as_a_primary()
    {
        await using Site a = await StartAsync(options => OnDisk(Archiving(options))), b = await StartAsync();
        long shared = await a.PutAsync("a", "1");
        await ArchivedAsync(a);
        await b.Standby.FollowAsync(FollowArchive);
        await CatchUpAsync(b, a);
        await b.Standby.PromoteAsync(new PromoteRequest { Force = true, Bump = 1000 });
        await a.PutAsync("b", "2");
        await a.Keys.DeleteRangeAsync(new DeleteRangeRequest { Key = B("a") });
        await b.PutAsync("c", "3");

        await a.FollowAsync(b);
        string file = Assert.Single((await a.Standby.StatusAsync(new StandbyStatusRequest())).RollbackFiles);
        Assert.Equal(
            [(shared + 1, "put", "b", "2", 0), (shared + 2, "delete_range", "a", null, shared)],
            RollbackRecord.ReadFile(file).Select(static record => (record.Index, record.Kind, record.Key, record.Value, record.ModRevision)));

        await ArchivedAsync(a);
        using ArchiveReader archive = ArchiveReader.Open(Location, null);
        ArchiveVerification verified = ArchiveVerification.Of(archive, static () => new VerifiedStore());
        Assert.Equal((0, 0, 1), (verified.Findings.Count, verified.Gaps.Count, verified.Copies.Count));
        Assert.Equal((2, shared + 2, shared + 1001), (verified.Stretches.Count, verified.Stretches[0].ToRevision, verified.Stretches[1].FromRevision));
        Assert.Equal((2, ClusterRole.Primary), Restore(archive, shared + 1));
        Assert.Equal((shared + 1001, ClusterRole.Primary), (ArchiveRestore.Restore(archive, default, Restored("latest"), 0).Revision, RoleIn("latest")));
    }

    [Fact]
    public async Task No_base_is_written_of_half_a_copy()
    {
        await using Site gone = await StartAsync();
        await using Site standby = await StartAsync(options => Archiving(options) with { ArchivePolicy = new ArchivePolicy { BaseEveryEntries = 1 } });
        await ArchivedAsync(standby);
        await gone.KillAsync();
        var follow = new StandbyCommand.Types.Follow { Source = new RemoteCluster { ClusterId = 1, Endpoints = { gone.Endpoint } }, CheckedRevision = 1 };
        await standby.Member.Host.ProposeAsync(Google.Protobuf.MessageExtensions.ToByteArray(new Api.Commands.Command { Standby = new() { Follow = follow } }));
        long copyingFrom = standby.Member.Store.AppliedIndex;
        Assert.Equal(ClusterRole.Copying, standby.Status.State.Role);

        // A member that shuts down does what is due in its archive.
        await standby.Cluster.Members[0].StopAsync();
        using ArchiveReader archive = ArchiveReader.Open(Location, null);
        Assert.All(archive.Catalog.Latest!.Bases, state => Assert.True(state.Last.Index < copyingFrom, $"{state}"));
    }

    private static Task CatchUpAsync(Site standby, Site primary) =>
        UntilAsync(() => standby.Status is { State.Role: ClusterRole.Standby, Lag.HasAgeMs: true } status && status.Revision == primary.Status.Revision);

    private ServerOptions Archiving(ServerOptions options) => options with { Archive = Location, ArchiveInterval = TimeSpan.FromMilliseconds(100) };

    private ServerOptions OnDisk(ServerOptions options) => options with { Memory = false, DataDirectory = Path.Combine(_directory, "member") };

    private string NewKey()
    {
        string file = Path.Combine(_directory, "key");
        File.WriteAllText(file, Convert.ToBase64String(RandomNumberGenerator.GetBytes(ArchiveKey.Length)));
        return file;
    }

    private async Task FollowAsync(Site standby, Site primary)
    {
        await ArchivedAsync(primary);
        await standby.Standby.FollowAsync(FollowArchive);
        await CatchUpAsync(standby, primary);
    }

    private Task ArchivedAsync(Site site)
    {
        long index = site.Member.Store.AppliedIndex;
        return UntilAsync(() => Directory.Exists(Location) && Directory.GetFiles(Location, "*", SearchOption.AllDirectories)
            .Any(path => ArchiveName.Parse(Path.GetRelativePath(Location, path).Replace('\\', '/'))?.Last.Index >= index));
    }

    private (long Keys, ClusterRole Role) Restore(ArchiveReader archive, long revision) =>
        (ArchiveRestore.Restore(archive, new ArchiveTarget(revision, null), Restored("earlier"), 0).Keys, RoleIn("earlier"));

    private ServerOptions Restored(string name) => new()
    {
        Name = name,
        DataDirectory = Path.Combine(_directory, name),
        InitialCluster = [(name, new Uri("http://localhost:2380"))],
        AdvertisePeerUrls = [new Uri("http://localhost:2380")],
    };

    private ClusterRole RoleIn(string name)
    {
        using KeyValueStore store = KeyValueStore.Open(new StoreOptions { DataDirectory = Path.Combine(_directory, name, "member/store") });
        return store.Standby.Role;
    }
}

using Veche.Server;

namespace Veche.Cli.Tests.Client;

/// <summary>A backup or a restore that is reported as done survives a power loss.</summary>
public sealed class SnapshotSyncTests
{
    [Fact]
    public async Task A_snapshot_is_saved_only_when_every_sync_has_succeeded()
    {
        await using VecheServer server = await Run.MemberAsync();
        Assert.Equal(2, await SyncedDirectory.FailEachSyncAsync(async directory =>
        {
            directory.Arm();
            Ended ended = await Run.CommandAsync("snapshot", "save", directory.PathOf("backup"), "--endpoints", server.ClientAddresses[0]);
            if (directory.HasFailed)
            {
                Assert.Equal((1, ""), (ended.Code, ended.Output));
                Assert.Contains("fsync failed", ended.Error, StringComparison.Ordinal);
                Assert.Empty(Directory.GetFileSystemEntries(directory.PathOf("")));
            }
            else
            {
                Assert.Equal((0, true), (ended.Code, directory.IsDurable("backup")));
            }
        }));
    }

    [Fact]
    public async Task A_snapshot_whose_sync_fails_leaves_the_backup_before_it()
    {
        await using VecheServer server = await Run.MemberAsync();
        using var directory = new SyncedDirectory();
        await File.WriteAllTextAsync(directory.PathOf("backup"), "of yesterday");
        directory.Fail(static _ => true, SyncedDirectory.NoSpace);
        Assert.Equal(1, (await Run.CommandAsync("snapshot", "save", directory.PathOf("backup"), "--endpoints", server.ClientAddresses[0])).Code);
        Assert.Equal("of yesterday", await File.ReadAllTextAsync(directory.PathOf("backup")));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    [InlineData(".sst")]
    [InlineData(".log")]
    [InlineData("identity.json.tmp")]
    public async Task A_restored_directory_is_durable_or_not_there(string? failing)
    {
        await using VecheServer server = await Run.MemberAsync();
        using var directory = new SyncedDirectory();
        Assert.Equal(0, (await Run.CommandAsync("snapshot", "save", directory.PathOf("backup"), "--endpoints", server.ClientAddresses[0])).Code);

        // The empty path is the parent, whose sync after the last rename fails.
        directory.Fail(path => failing switch
        {
            null => false,
            "" => Directory.Exists(directory.PathOf("data")),
            _ => path.EndsWith(failing, StringComparison.Ordinal),
        });
        Ended ended = await Run.CommandAsync("restore", directory.PathOf("backup"), "--data-dir", directory.PathOf("data"));
        Assert.Equal(failing is null ? (0, true) : (1, false), (ended.Code, Directory.Exists(directory.PathOf("data"))));
        if (failing is null)
        {
            string[] kept = [.. ((string[])["*.json", "wal-*.log", "*.sst", "CURRENT*"])
                .Select(pattern => Directory.GetFiles(directory.PathOf("data"), pattern, SearchOption.AllDirectories)[0])];
            Assert.All(kept, path => Assert.True(directory.IsDurable(Path.GetRelativePath(directory.PathOf(""), path)), path));
        }
    }
}

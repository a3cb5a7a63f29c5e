using Veche.Server;

namespace Veche.Cli.Tests.Client;

public sealed class SnapshotCommandTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-snapshot-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData(2)]
    [InlineData(2, "saved", "--from", "archive")]
    [InlineData(2, "saved", "--to-revision", "3")]
    [InlineData(2, "--from", "archive", "--to-revision", "3", "--to-time", "2026-05-04T13:59:59Z")]
    [InlineData(2, "--from", "archive", "--to-revision", "0")]
    [InlineData(2, "--from", "archive", "--to-time", "yesterday")]
    [InlineData(1, "--from", "archive", "--to-time", "2026-05-04T13:59:59+02:00")]
    [InlineData(1, "--from", "archive")]
    [InlineData(1, "saved")]
    [InlineData(2, "saved", "--timeline", "1")]
    [InlineData(2, "--from", "archive", "--no-bump-revision", "--bump-revision", "5", "--mark-compacted")]
    [InlineData(2, "--from", "archive", "--bump-revision", "9223372036854775807", "--mark-compacted")]
    public async Task What_to_restore_is_one_thing_and_must_be_there(int code, params string[] words)
    {
        string data = Path.Combine(_directory, "data");
        string[] placed = [.. words.Select(word => word is "archive" or "saved" ? Path.Combine(_directory, word) : word)];
        Assert.Equal(code, (await Run.CommandAsync(["restore", .. placed, "--data-dir", data])).Code);
        Assert.Empty(Directory.EnumerateFileSystemEntries(_directory));
    }

    [Fact]
    public async Task A_snapshot_is_for_its_owner_and_for_clusters_with_tls_too()
    {
        await using VecheServer server = await Run.MemberAsync();
        string file = Path.Combine(_directory, "saved");

        // Left behind by a save that was interrupted.
        await File.WriteAllTextAsync(file + ".part", "x", TestContext.Current.CancellationToken);
        Assert.Equal(0, (await Run.CommandAsync("snapshot", "save", file, "--endpoints", server.ClientAddresses[0])).Code);
        Assert.True(OperatingSystem.IsWindows() || File.GetUnixFileMode(file) == (UnixFileMode.UserRead | UnixFileMode.UserWrite));

        string data = Path.Combine(_directory, "data");
        Ended restored = await Run.CommandAsync(
            "restore",
            file,
            "--name",
            "m1",
            "--data-dir",
            data,
            "--initial-cluster",
            "m1=https://10.0.0.1:2380,m2=https://10.0.0.2:2380",
            "--initial-advertise-peer-urls",
            "https://10.0.0.1:2380");
        Assert.Equal(0, restored.Code);
        Assert.Contains("jumps to a new revision", restored.Output, StringComparison.Ordinal);
        Assert.True(Directory.Exists(Path.Combine(data, "member", "log")));
    }
}

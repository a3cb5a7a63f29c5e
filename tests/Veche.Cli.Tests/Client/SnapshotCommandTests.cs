using System.Net.Sockets;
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
    public async Task A_save_replaces_only_an_ordinary_file()
    {
        await using VecheServer server = await Run.MemberAsync();
        string target = Path.Combine(_directory, "target"), bound = Path.Combine(_directory, "socket");
        await File.WriteAllTextAsync(target, "old");
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        socket.Bind(new UnixDomainSocketEndPoint(bound));
        foreach (string path in new[] { File.CreateSymbolicLink(target + "-link", target).FullName, OperatingSystem.IsLinux() ? bound : _directory })
        {
            Ended ended = await Run.CommandAsync("snapshot", "save", path, "--allow-stale", "--endpoints", server.ClientAddresses[0]);
            Assert.Equal((2, true), (ended.Code, ended.Error.Contains("Nothing was saved", StringComparison.Ordinal)));
        }

        Assert.Equal("old", await File.ReadAllTextAsync(target + "-link"));
    }

    [Fact]
    public async Task The_status_of_a_snapshot_fails_where_a_restore_would()
    {
        await using VecheServer server = await Run.MemberAsync();
        string file = Path.Combine(_directory, "saved");
        await Run.CommandAsync("snapshot", "save", file, "--endpoints", server.ClientAddresses[0]);
        byte[] whole = await File.ReadAllBytesAsync(file);
        (byte[] Bytes, int Code)[] files = [(whole, 0), (whole[..^1], 1), ([.. whole, .. whole], 1), ([.. whole[..^1], (byte)~whole[^1]], 1), (whole[..^32], 1)];
        foreach ((byte[] bytes, int code) in files)
        {
            await File.WriteAllBytesAsync(file, bytes);
            Assert.Equal(code, (await Run.CommandAsync("snapshot", "status", file, "-w", "json")).Code);
        }

        Assert.Equal(0, (await Run.CommandAsync("snapshot", "status", file, "--skip-hash-check", "-w", "json")).Code);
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

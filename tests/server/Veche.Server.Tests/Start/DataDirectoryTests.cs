using Veche.Log;
using Veche.Server.Options;
using Veche.Server.Start;

namespace Veche.Server.Tests.Start;

/// <summary>What a member makes of a data directory that is not as it should be.</summary>
public sealed class DataDirectoryTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-directory-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task A_member_by_itself_starts_without_its_incarnation()
    {
        await RunOnceAsync(Options());
        string file = Path.Combine(Options().DataDirectory, "member/log", "incarnation");
        byte[] number = File.ReadAllBytes(file)[..8];
        File.Delete(file);
        await RunOnceAsync(Options());
        Assert.Equal(number, File.ReadAllBytes(file)[..8]);
        await RunOnceAsync(Options());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_log_is_where_it_was_asked_to_be_and_a_start_without_that_changes_nothing(bool beganInside)
    {
        string other = Path.Combine(_directory, "other");
        ServerOptions apart = Options() with { WalDirectory = other };
        await RunOnceAsync(beganInside ? Options() : apart);
        await RunOnceAsync(apart);
        Assert.True(File.Exists(Path.Combine(other, "incarnation")));
        string[] before = Directory.GetFileSystemEntries(_directory, "*", SearchOption.AllDirectories);
        Assert.DoesNotContain(Path.Combine(apart.DataDirectory, "member", "log"), before);

        foreach (ServerOptions wrong in new[] { Options(), Options() with { WalDirectory = other + "-mistyped" } })
        {
            ServerStartException refused = await Assert.ThrowsAsync<ServerStartException>(() => QuickServer.StartAsync(wrong));
            Assert.Contains($"Start with --wal-dir {other},", refused.Message, StringComparison.Ordinal);
            Assert.Equal(before, Directory.GetFileSystemEntries(_directory, "*", SearchOption.AllDirectories));
        }

        // An earlier release has left this after such a start.
        Directory.CreateDirectory(Path.Combine(apart.DataDirectory, "member/log"));
        await RunOnceAsync(apart);
        Directory.Move(other, other + "-moved");
        await RunOnceAsync(Options() with { WalDirectory = other + "-moved" });
    }

    [Fact]
    public async Task A_log_does_not_move_to_where_another_one_is()
    {
        string other = Path.Combine(_directory, "other");
        await RunOnceAsync(Options() with { DataDirectory = Path.Combine(_directory, "earlier"), WalDirectory = other });
        byte[] earlier = File.ReadAllBytes(Path.Combine(other, "incarnation"));
        await RunOnceAsync(Options());
        await RunOnceAsync(Options() with { WalDirectory = other });
        Assert.Equal(earlier, File.ReadAllBytes(Path.Combine(other, "incarnation")));
        await RunOnceAsync(Options());
    }

    [Theory]
    [InlineData("file", "is a file: name a directory, or move the file away")]
    [InlineData("file/below/data", "/file is a file: name another directory, or move the file away")]
    public async Task One_that_is_a_file_is_refused(string name, string reason)
    {
        File.WriteAllText(Path.Combine(_directory, "file"), string.Empty);
        ServerStartException refused = await Assert.ThrowsAsync<ServerStartException>(() =>
            QuickServer.StartAsync(Options() with { DataDirectory = Path.Combine(_directory, name) }));
        Assert.Contains(reason, refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void What_the_system_says_becomes_what_to_do()
    {
        Assert.Contains("free some space or raise the quota", Explain(new IOException("Disk quota exceeded", 122)), StringComparison.Ordinal);
        Assert.Contains("free some space or raise the quota", Explain(new LogFullException("no room")), StringComparison.Ordinal);
        Assert.Contains(
            "free some space or raise the quota",
            Explain(new IOException("the store cannot be opened: IO error: No space left on device")),
            StringComparison.Ordinal);
        Assert.Contains(
            "mounted read-only: mount it for writing",
            Explain(new IOException("cannot be made", new IOException("Read-only file system", 30))),
            StringComparison.Ordinal);
        Assert.Contains(
            $"chown -R {Environment.UserName} {_directory}",
            Explain(new UnauthorizedAccessException("Access to the path is denied.")),
            StringComparison.Ordinal);
        Assert.Equal("the log is damaged", Explain(new InvalidDataException("the log is damaged")));
    }

    [Theory]
    [InlineData("data", "wal/", "wal", "wal/")]
    [InlineData("data", "wal", "data/member", "data")]
    [InlineData("data", "data/wal", "data/wal/lock", "data/wal")]
    [InlineData("veche-data", "veche", "veche-data/member", "veche-data")]
    [InlineData("data", "wal", "elsewhere", "data")]
    public void The_advice_is_for_the_directory_that_failed(string data, string wal, string denied, string advised)
    {
        ServerOptions options = Options() with { DataDirectory = Path.Combine(_directory, data), WalDirectory = Path.Combine(_directory, wal) };
        var exception = new UnauthorizedAccessException($"Access to the path '{Path.Combine(_directory, denied)}' is denied.");
        Assert.Contains($"{Environment.UserName} {Path.Combine(_directory, advised)})", DataDirectory.Explain(exception, options), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(200)]
    [InlineData(384)]
    [InlineData(1024)]
    [InlineData(100_000)]
    public void More_than_a_third_of_a_volume_is_for_data(long mib)
    {
        var limits = VolumeLimits.OfVolume(mib << 20);
        Assert.InRange(limits.MinFreeBytes + (2 * limits.LogSegmentBytes) + limits.SnapshotBytes, 1, (mib << 20) * 2 / 3);
    }

    private string Explain(Exception exception) => DataDirectory.Explain(exception, Options() with { DataDirectory = _directory });

    [Fact]
    public async Task A_log_on_its_own_disk_serves_no_copy_of_its_data_directory_while_the_original_exists()
    {
        ServerOptions original = Options() with { WalDirectory = Path.Combine(_directory, "other") };
        ServerOptions copy = original with { DataDirectory = Path.Combine(_directory, "copy"), WalDirectory = original.WalDirectory + "/" };
        await RunOnceAsync(original with { DataDirectory = original.DataDirectory + "/" });
        await RunOnceAsync(original);
        Assert.Contains("belongs to", (await Assert.ThrowsAsync<ServerStartException>(() => QuickServer.StartAsync(copy))).Message, StringComparison.Ordinal);
        await MemberFolderTests.RunAsync(_directory, "mkdir -p copy && cp -r data/. copy");
        Assert.Contains("belongs to", (await Assert.ThrowsAsync<ServerStartException>(() => QuickServer.StartAsync(copy))).Message, StringComparison.Ordinal);
        await MemberFolderTests.RunAsync(_directory, "rm -r data");
        await RunOnceAsync(copy);
    }

    private static async Task RunOnceAsync(ServerOptions options)
    {
        await using VecheServer server = await QuickServer.StartAsync(options);
        Task ended = await Task.WhenAny(server.Published, server.Failure);
        Assert.Same(server.Published, ended);
        Assert.False(server.Failure.IsCompleted);
    }

    private ServerOptions Options() => QuickServer.Options with
    {
        Memory = false,
        DataDirectory = Path.Combine(_directory, "data"),
    };
}

using System.IO.Compression;
using Google.Protobuf;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging.Abstractions;
using Veche.Api;
using Veche.Server.Start;

namespace Veche.Server.Tests.Start;

/// <summary>
/// Starts from data directories that etcd 3.4.23 and 3.5.30 have left (etcd-directories.zip, without the empty ends of their files). Each has five versions
/// of the key a, with the last at revision 6, and b at 7, unless it is said otherwise.
/// </summary>
public sealed class EtcdTakeoverTests : IDisposable
{
    private const ulong SingleMember = 0x8e9e05c52164694d;
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-takeover-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("restored-3.5", 9)]
    [InlineData("restored-3.4", 9)]
    [InlineData("bumped", 1009)]
    [InlineData("stopped-3.5", 9)]
    [InlineData("stopped-3.4", 9)]
    public async Task It_goes_on_where_etcd_stopped(string name, long revision)
    {
        Extract(name);
        string[] before = FilesOfEtcd();
        await using (VecheServer server = await StartAsync())
        {
            Assert.Equal(SingleMember, server.MemberId.Value);
            (await RangeAsync(server)).AssertIs(revision, "v5");
            using GrpcChannel channel = GrpcChannel.ForAddress(server.ClientAddresses[0]);
            await new KV.KVClient(channel).PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8("a"), Value = ByteString.CopyFromUtf8("veche") });
        }

        Assert.Equal(before, FilesOfEtcd());
        await using VecheServer again = await StartAsync();
        (await RangeAsync(again)).AssertIs(revision + 1, "veche");
    }

    [Fact]
    public async Task What_a_crash_has_left_half_taken_over_is_done_again()
    {
        Extract("restored-3.5");
        foreach (string part in new[] { "taking-over-etcd/log", "store/store-1", "log" })
        {
            Directory.CreateDirectory(Path.Combine(_directory, part));
            await File.WriteAllTextAsync(Path.Combine(_directory, part, "half"), "done", TestContext.Current.CancellationToken);
        }

        await using VecheServer server = await StartAsync();
        (await RangeAsync(server)).AssertIs(9, "v5");
        Assert.False(Directory.Exists(Path.Combine(_directory, "taking-over-etcd")));
    }

    [Fact]
    public async Task What_is_taken_over_survives_a_power_loss()
    {
        using var directory = new SyncedDirectory();
        Extract("restored-3.5", directory.PathOf("data"));
        DataDirectory.Start(QuickServer.Options with { Memory = false, DataDirectory = directory.PathOf("data") }, new ServerLog(NullLogger.Instance));
        Assert.All(["identity.json", "log", "store/store-1"], name => Assert.True(directory.IsDurable($"data/{name}"), name));
        await using VecheServer server = await QuickServer.StartAsync(
            QuickServer.Options with { Memory = false, DataDirectory = directory.PathOf("data") });
        (await RangeAsync(server)).AssertIs(9, "v5");
    }

    [Fact]
    public async Task The_members_of_a_restored_cluster_are_those_that_it_was_restored_for()
    {
        Extract("one-of-three");
        await using VecheServer server = await StartAsync();
        Assert.Equal(3, server.Status.Configuration.Voters.Count);
    }

    [Fact]
    public async Task A_database_that_lacks_what_the_log_has_is_refused()
    {
        Extract("killed");
        ServerStartException refused = await Assert.ThrowsAsync<ServerStartException>(StartAsync);
        Assert.Contains("its log has entries that the database lacks", refused.Message, StringComparison.Ordinal);
        Assert.Equal(["member"], Directory.EnumerateFileSystemEntries(_directory).Select(Path.GetFileName));
    }

    [Theory]
    [InlineData(null, "member")]
    [InlineData("restored-3.5", "member")]
    [InlineData("restored-3.5", "member/snap")]
    [InlineData("stopped-3.5", "member/snap/db")]
    public async Task A_restore_that_replaces_etcds_files_waits_for_the_operators_choice(string? first, string replaced)
    {
        if (first is not null)
        {
            Extract(first);
        }

        await PutAndStopAsync("ruined");
        Extract("restored-3.5", PathOf("restored"));
        Veche.Log.DurablePath.Delete(PathOf(replaced));
        Directory.Move(PathOf($"restored/{replaced}"), PathOf(replaced));
        File.SetLastWriteTimeUtc(PathOf("member/snap/db"), DateTime.UnixEpoch);
        Directory.CreateDirectory(PathOf("before-restore/log"));
        string refusal = (await Assert.ThrowsAsync<ServerStartException>(StartAsync)).Message;
        Assert.Matches($"two states: .*revision {(first is null ? 2 : 10)} or later.*members default, revision 9, written 1970", refusal);

        Directory.Move(PathOf("member"), PathOf("member-unused"));
        Assert.Equal("ruined", await ReadAndStopAsync());
        if (replaced == "member" && !OperatingSystem.IsWindows())
        {
            Veche.Log.DurablePath.Delete(PathOf("member"));
            Directory.Move(PathOf("member-unused"), PathOf("member"));
            using var advice = System.Diagnostics.Process.Start("sh", ["-c", refusal[refusal.IndexOf("mkdir", StringComparison.Ordinal)..]]);
            await advice.WaitForExitAsync();
            Assert.Equal("v5", await ReadAndStopAsync());
            Assert.Equal("v5", await ReadAndStopAsync());
        }
    }

    [Fact]
    public async Task A_takeover_by_a_version_without_records_is_told_from_a_later_restore()
    {
        Extract("restored-3.5");
        await PutAndStopAsync("later");
        File.Delete(TakeoverRecord.PathIn(_directory));
        string identity = await File.ReadAllTextAsync(PathOf("identity.json"));
        await File.WriteAllTextAsync(PathOf("identity.json"), identity.Replace(",\"RecordsTakeovers\":true", string.Empty, StringComparison.Ordinal));

        File.SetLastWriteTimeUtc(PathOf("member/snap/db"), DateTime.UtcNow.AddDays(1));
        await Assert.ThrowsAsync<ServerStartException>(StartAsync);
        File.SetLastWriteTimeUtc(PathOf("member/snap/db"), DateTime.UnixEpoch);
        Assert.Equal("later", await ReadAndStopAsync());

        // Now there is a record, and a copy of the directory may have any times.
        File.SetLastWriteTimeUtc(PathOf("member/snap/db"), DateTime.UtcNow.AddDays(1));
        Assert.Equal("later", await ReadAndStopAsync());
    }

    [Fact]
    public async Task Etcds_old_state_does_not_come_back_when_the_later_one_is_gone()
    {
        Extract("restored-3.5");
        await PutAndStopAsync("later");
        Array.ForEach(DataDirectory.MemberNames, name => Veche.Log.DurablePath.Delete(PathOf(name)));
        Assert.Contains("was taken over before", (await Assert.ThrowsAsync<ServerStartException>(StartAsync)).Message, StringComparison.Ordinal);
        File.Delete(TakeoverRecord.PathIn(_directory));
        Assert.Equal("v5", await ReadAndStopAsync());
    }

    private string PathOf(string name) => Path.Combine(_directory, name);

    private async Task PutAndStopAsync(string value)
    {
        await using VecheServer server = await StartAsync();
        using GrpcChannel channel = GrpcChannel.ForAddress(server.ClientAddresses[0]);
        await new KV.KVClient(channel).PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8("a"), Value = ByteString.CopyFromUtf8(value) });
    }

    private async Task<string> ReadAndStopAsync()
    {
        await using VecheServer server = await StartAsync();
        return Assert.Single((await RangeAsync(server)).Response.Kvs).Value.ToStringUtf8();
    }

    private void Extract(string name, string? directory = null)
    {
        using Stream resource = typeof(EtcdTakeoverTests).Assembly.GetManifestResourceStream("etcd-directories.zip")!;
        using var archive = new ZipArchive(resource);
        foreach (ZipArchiveEntry entry in archive.Entries.Where(entry => entry.FullName.StartsWith(name + "/", StringComparison.Ordinal)))
        {
            string path = Path.Combine(directory ?? _directory, entry.FullName[(name.Length + 1)..]);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            entry.ExtractToFile(path);
        }
    }

    private string[] FilesOfEtcd() =>
        [.. Directory.EnumerateFiles(Path.Combine(_directory, "member"), "*", SearchOption.AllDirectories)
            .Order(StringComparer.Ordinal)
            .Select(static path => path + Convert.ToHexString(System.Security.Cryptography.SHA256.HashData(File.ReadAllBytes(path))))];

    private static async Task<Found> RangeAsync(VecheServer server)
    {
        using GrpcChannel channel = GrpcChannel.ForAddress(server.ClientAddresses[0]);
        return new Found(await new KV.KVClient(channel).RangeAsync(new RangeRequest { Key = ByteString.CopyFromUtf8("a") }));
    }

    private Task<VecheServer> StartAsync() => QuickServer.StartAsync(
        QuickServer.Options with
        {
            Memory = false,
            DataDirectory = _directory,
        });

    private sealed record Found(RangeResponse Response)
    {
        public void AssertIs(long revision, string value)
        {
            Assert.Equal(revision, Response.Header.Revision);
            Assert.Equal(value, Assert.Single(Response.Kvs).Value.ToStringUtf8());
        }
    }
}

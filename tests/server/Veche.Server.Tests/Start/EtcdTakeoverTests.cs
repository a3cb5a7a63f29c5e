using System.IO.Compression;
using Google.Protobuf;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging.Abstractions;
using Veche.Api;
using Veche.Server.Options;
using Veche.Server.Snapshots;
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
    private bool _keepsRevision = true;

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
        string[] before = HashesOf(Directory.GetFiles(PathOf("member/wal"), "*.wal").Append(PathOf("member/snap/db")));
        await using (VecheServer server = await StartAsync())
        {
            Assert.Equal(SingleMember, server.MemberId.Value);
            (await RangeAsync(server)).AssertIs(revision, "v5");
            using GrpcChannel channel = GrpcChannel.ForAddress(server.ClientAddresses[0]);
            await new KV.KVClient(channel).PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8("a"), Value = ByteString.CopyFromUtf8("veche") });
        }

        Assert.Equal(before, HashesOf(Directory.GetFiles(_directory, "*.before-takeover", SearchOption.AllDirectories)));
        await using VecheServer again = await StartAsync();
        (await RangeAsync(again)).AssertIs(revision + 1, "veche");
    }

    [Theory]
    [InlineData("restored-3.5", null)]
    [InlineData("bumped", 1009)]
    [InlineData("stopped-3.5", 9)]
    public async Task By_default_only_a_restore_without_a_bump_skips_revisions(string name, int? revision)
    {
        Extract(name);
        _keepsRevision = false;
        await using VecheServer server = await StartAsync();
        Assert.InRange((await RangeAsync(server)).Response.Header.Revision, revision ?? 1_000_000_000, revision ?? long.MaxValue);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Etcds_files_pass_for_no_backup_after_a_takeover(bool isOfEarlierRelease)
    {
        Extract("stopped-3.5");
        await PutAndStopAsync("later");
        if (isOfEarlierRelease)
        {
            PutEtcdFilesBack();
        }

        ServerOptions copy = QuickServer.Options with { Memory = false, DataDirectory = PathOf("copy") };
        Assert.Contains("is no backup", Assert.Throws<IOException>(() => SnapshotRestore.Run(PathOf("member/snap/db"), false, copy)).Message, StringComparison.Ordinal);
        await MemberFolderTests.RunAsync(_directory, "mkdir -p copy/member && cp -r member/snap member/wal copy/member");
        ServerStartException refused = await Assert.ThrowsAsync<ServerStartException>(() => QuickServer.StartAsync(copy));
        Assert.Contains(isOfEarlierRelease ? "lacks all later writes" : "no backup", refused.Message, StringComparison.Ordinal);

        Assert.Equal("later", await ReadAndStopAsync());
        Assert.True(Directory.Exists(PathOf("member/snap/db")));
        Assert.Empty(EtcdLog.FilesIn(PathOf("member/wal")));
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
        ServerOptions options = QuickServer.Options with { Memory = false, DataDirectory = directory.PathOf("data"), NoBumpRevision = true };
        DataDirectory.Start(options, new ServerLog(NullLogger.Instance));
        Assert.All(["identity.json", "log", "store/store-1"], name => Assert.True(directory.IsDurable($"data/member/{name}"), name));
        await using VecheServer server = await QuickServer.StartAsync(options);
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
    [InlineData(null, 1, "rm -r member && mv restored/member .", true)]
    [InlineData(null, 1, "rm -r member && mv restored/member .", false)]
    [InlineData("restored-3.5", 1, "rm -r member && mv restored/member .", false)]
    [InlineData(null, 2, "cp -r restored/member .", false)]
    [InlineData("restored-3.5", 2, "rm -r member/snap && mv restored/member/snap member && cp restored/member/wal/*.wal member/wal", false)]
    [InlineData("stopped-3.5", 2, "rm -r member/snap/db && mv restored/member/snap/db member/snap && cp restored/member/wal/*.wal member/wal", true)]
    public async Task A_restore_that_leaves_Veches_data_waits_for_the_operators_choice(string? first, int layout, string restore, bool keepsOwn)
    {
        if (first is not null)
        {
            Extract(first);
        }

        await PutAndStopAsync("ruined");
        if (layout == 1)
        {
            await MemberFolderTests.ToLayout1Async(_directory);
        }

        Extract("restored-3.5", PathOf("restored"));
        await MemberFolderTests.RunAsync(_directory, restore);
        File.SetLastWriteTimeUtc(PathOf("member/snap/db"), DateTime.UnixEpoch);
        Directory.CreateDirectory(PathOf("before-restore/log"));
        string refusal = (await Assert.ThrowsAsync<ServerStartException>(StartAsync)).Message;
        Assert.Matches($"two states: .*revision {(first is null ? 2 : 10)} or later.*members default, revision 9, written 1970", refusal);

        await MemberFolderTests.RunAsync(_directory, MemberFolderTests.CommandsIn(refusal)[keepsOwn ? 0 : 1]);
        Assert.Equal(keepsOwn ? "ruined" : "v5", await ReadAndStopAsync());
        Assert.Equal(keepsOwn ? "ruined" : "v5", await ReadAndStopAsync());
    }

    [Theory]
    [InlineData("mv member .saved && rm -r * && cp -r .saved member && find member -type d -empty -delete", "later")]
    [InlineData("rm -r member && mv restored/member .", "v5")]
    [InlineData("rm -r member/snap member/wal", "later")]
    public async Task After_a_takeover_the_folder_is_the_whole_member(string script, string expected)
    {
        Extract("restored-3.5");
        await PutAndStopAsync("later");
        Extract("restored-3.5", PathOf("restored"));
        await MemberFolderTests.RunAsync(_directory, script);
        Assert.Equal(expected, await ReadAndStopAsync());
    }

    [Fact]
    public async Task A_takeover_by_a_version_without_records_is_told_from_a_later_restore()
    {
        Extract("restored-3.5");
        await PutAndStopAsync("later");
        PutEtcdFilesBack();
        File.Delete(TakeoverRecord.PathIn(_directory));
        string identity = await File.ReadAllTextAsync(PathOf("member/identity.json"));
        await File.WriteAllTextAsync(PathOf("member/identity.json"), identity.Replace(",\"RecordsTakeovers\":true", string.Empty, StringComparison.Ordinal));

        File.SetLastWriteTimeUtc(PathOf("member/snap/db"), DateTime.UtcNow.AddDays(1));
        await Assert.ThrowsAsync<ServerStartException>(StartAsync);
        File.SetLastWriteTimeUtc(PathOf("member/snap/db"), DateTime.UnixEpoch);
        Assert.Equal("later", await ReadAndStopAsync());

        // Now there is a record, and a copy of the directory may have any times.
        PutEtcdFilesBack();
        File.SetLastWriteTimeUtc(PathOf("member/snap/db"), DateTime.UtcNow.AddDays(1));
        Assert.Equal("later", await ReadAndStopAsync());
    }

    [Fact]
    public async Task Etcds_old_state_does_not_come_back_when_the_later_one_is_gone()
    {
        Extract("restored-3.5");
        await PutAndStopAsync("later");
        PutEtcdFilesBack();
        Array.ForEach(Replica.Storage.DataFiles.OfServer(_directory).MemberPaths, Veche.Log.DurablePath.Delete);
        Assert.Contains("was taken over before", (await Assert.ThrowsAsync<ServerStartException>(StartAsync)).Message, StringComparison.Ordinal);
        File.Delete(TakeoverRecord.PathIn(_directory));
        Directory.Delete(PathOf("member/snap/taken-over-by-veche"), recursive: true);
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

    /// <summary>As a release left them that did not put them aside.</summary>
    private void PutEtcdFilesBack()
    {
        Veche.Log.DurablePath.Delete(PathOf("member/snap/db"));
        foreach (string aside in Directory.GetFiles(_directory, "*.before-takeover", SearchOption.AllDirectories))
        {
            File.Move(aside, Path.Combine(Directory.GetParent(aside)!.Parent!.FullName, Path.GetFileNameWithoutExtension(aside)));
        }
    }

    private static string[] HashesOf(IEnumerable<string> files) =>
        [.. files.Select(static path => Convert.ToHexString(System.Security.Cryptography.SHA256.HashData(File.ReadAllBytes(path)))).Order(StringComparer.Ordinal)];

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
            NoBumpRevision = _keepsRevision,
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

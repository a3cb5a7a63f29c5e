using System.Security.Cryptography.X509Certificates;
using Veche.Hosting;
using Veche.Hosting.Archiving;
using Veche.Hosting.Tests;
using Veche.Log;
using Veche.Raft;
using Veche.Server.Membership;
using Veche.Server.Options;
using Veche.Server.Start;
using Veche.Server.Tls;
using Veche.Store;

namespace Veche.Server.Tests;

/// <summary>What a server keeps beside its log survives a power loss once it is reported as written, and no failed sync is passed over.</summary>
public sealed class DurableFilesTests
{
    private const string ArchiveObject = "archive/cluster/day/object";

    [Fact]
    public async Task An_archive_object_is_durable_when_its_write_succeeds() => Assert.True(await SyncedDirectory.FailEachSyncAsync(async directory =>
    {
        using var storage = new DirectoryStorage(directory.PathOf("archive"));
        directory.Arm();
        Exception? failure = await Record.ExceptionAsync(() => storage.WriteAsync("cluster/day/object", new byte[] { 1, 2 }, default));
        Assert.Equal(directory.HasFailed, failure is IOException);
        if (directory.HasFailed)
        {
            await storage.WriteAsync("cluster/day/object", new byte[] { 1, 2 }, default);
        }

        Assert.True(directory.IsDurable(ArchiveObject));
        Assert.Equal([1, 2], await storage.ReadAsync("cluster/day/object", default));
    }) >= 2);

    [Fact]
    public async Task An_archive_object_whose_content_is_not_synced_leaves_no_file()
    {
        using var directory = new SyncedDirectory();
        using var storage = new DirectoryStorage(directory.PathOf("archive"));
        directory.Fail(static path => path.EndsWith("object", StringComparison.Ordinal), SyncedDirectory.NoSpace);
        await Assert.ThrowsAsync<IOException>(() => storage.WriteAsync("cluster/day/object", new byte[] { 1, 2 }, default));
        Assert.Empty(Directory.GetFiles(directory.PathOf("archive"), "*", SearchOption.AllDirectories));
    }

    [Fact]
    public async Task An_identity_is_durable_or_not_there() => Assert.True(await SyncedDirectory.FailEachSyncAsync(directory =>
    {
        directory.Arm();
        Exception? failure = Record.Exception(() => MemberIdentityFile.Write(directory.PathOf("data"), ClusterIdentity.Of(OptionsIn(directory))));
        Assert.Equal(directory.HasFailed, failure is IOException);
        Assert.Equal(directory.HasFailed, MemberIdentityFile.Read(directory.PathOf("data")) is null);
        Assert.True(directory.HasFailed || directory.IsDurable("data/member/identity.json"));
        return Task.CompletedTask;
    }) >= 2);

    [Fact]
    public async Task A_self_signed_certificate_never_stands_beside_another_key() => Assert.True(await SyncedDirectory.FailEachSyncAsync(directory =>
    {
        var settings = new TlsFiles("", "", null, RequireClientCertificate: false);

        // Valid for no years: it has expired, and is renewed.
        SelfSigned.Ensure(directory.PathOf("tls"), ["localhost"], validYears: 0, settings);
        directory.Arm();
        Exception? failure = Record.Exception(() => SelfSigned.Ensure(directory.PathOf("tls"), ["localhost"], validYears: 1, settings));
        Assert.Equal(directory.HasFailed, failure is ServerStartException);
        directory.Fail(static _ => false);
        SelfSigned.Ensure(directory.PathOf("tls"), ["localhost"], validYears: 1, settings);
        using var certificate = X509Certificate2.CreateFromPemFile(directory.PathOf("tls/cert.pem"), directory.PathOf("tls/key.pem"));
        Assert.True(directory.IsDurable("tls/cert.pem") && directory.IsDurable("tls/key.pem"));
        return Task.CompletedTask;
    }) >= 4);

    [Fact]
    public void The_names_of_the_current_and_the_damaged_store_are_durable()
    {
        using var directory = new SyncedDirectory();
        var options = new StoreOptions { DataDirectory = directory.PathOf("store") };
        KeyValueStore.Open(options).Dispose();
        Assert.True(directory.IsDurable("store/store-1"));
        KeyValueStore.PutAside(options);
        Assert.All(["CURRENT-STORE", "AWAITING-STORE", "DAMAGED-STORE", "damaged-store-1"], name => Assert.True(directory.IsDurable($"store/{name}"), name));
    }

    /// <summary>The log may be on another volume, whose syncs do nothing for the data directory.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_repair_notes_an_empty_state_only_when_the_old_one_is_durably_gone(bool wasMovedBeforeAKill)
    {
        using var directory = new SyncedDirectory();
        ServerOptions options = OptionsIn(directory) with { WalDirectory = directory.PathOf("wal") };
        await using (VecheServer server = await QuickServer.StartAsync(options))
        {
            await UntilAsync(() => server.Status is { Role: Role.Leader, AppliedIndex: > 0 });
        }

        ClusterIdentity identity = MemberIdentityFile.Read(options.DataDirectory)!;
        ReplicaHostOptions host = HostSettings.Of(options, identity);
        DamagedLogRepair.Begin(host);
        DiskSync.SyncDirectory(options.DataDirectory);
        if (wasMovedBeforeAKill)
        {
            Directory.Move(directory.PathOf("data/member/store"), directory.PathOf("data/member/damaged-store"));
        }

        directory.Fail(static path => path == "data/member");
        Assert.Throws<IOException>(() => ServerStart.StoreOf(options, identity).ResumeRepair());
        Assert.True(DamagedLogRepair.AwaitsEmptyState(host));
        directory.Fail(static _ => false);
        ServerStart.StoreOf(options, identity).ResumeRepair();
        Assert.False(DamagedLogRepair.AwaitsEmptyState(host));
        Assert.True(!Directory.Exists(directory.PathOf("data/member/store")) && directory.IsDurable("data/member/store"));
    }

    private static ServerOptions OptionsIn(SyncedDirectory directory) => QuickServer.Options with { Memory = false, DataDirectory = directory.PathOf("data") };
}

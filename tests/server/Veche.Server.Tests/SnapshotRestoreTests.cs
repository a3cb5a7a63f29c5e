using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Veche.Api;
using Veche.Server.Options;
using Veche.Server.Snapshots;

namespace Veche.Server.Tests;

public sealed class SnapshotRestoreTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-restore-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task A_restored_member_is_who_it_was_whatever_its_flags_say_later()
    {
        string snapshot = await SaveAsync();
        var founded = new Uri("http://127.0.0.1:1");

        // With the slash that completion in a shell leaves behind.
        ServerOptions restored = QuickServer.Options with
        {
            DataDirectory = Path.Combine(_directory, "restored") + Path.DirectorySeparatorChar,
            Memory = false,
            AdvertisePeerUrls = [founded],
            InitialCluster = [("default", founded)]
        };
        SnapshotRestore.Run(snapshot, checkHash: true, restored);
        Assert.Equal(
            ["member"],
            Directory.EnumerateFileSystemEntries(restored.DataDirectory).Select(Path.GetFileName).Order(StringComparer.Ordinal));

        var moved = new Uri("http://127.0.0.1:2");
        await using VecheServer server = await QuickServer.StartAsync(
            restored with { AdvertisePeerUrls = [moved], InitialCluster = [("default", moved)] });
        Assert.Equal(ClusterIdentity.Of(restored).Self, server.MemberId);
        using GrpcChannel channel = GrpcChannel.ForAddress(server.ClientAddresses[0]);
        Assert.Equal(1, (await new KV.KVClient(channel).RangeAsync(new RangeRequest { Key = ByteString.CopyFromUtf8("a") })).Count);
    }

    private async Task<string> SaveAsync()
    {
        string path = Path.Combine(_directory, "snapshot.db");
        await using VecheServer server = await QuickServer.StartAsync();
        using GrpcChannel channel = GrpcChannel.ForAddress(server.ClientAddresses[0]);
        await new KV.KVClient(channel).PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8("a") });
        using AsyncServerStreamingCall<SnapshotResponse> call = new Maintenance.MaintenanceClient(channel).Snapshot(new SnapshotRequest());
        await using FileStream file = File.Create(path);
        await foreach (SnapshotResponse piece in call.ResponseStream.ReadAllAsync())
        {
            await file.WriteAsync(piece.Blob.Memory);
        }

        return path;
    }
}

using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Veche.Api;
using Veche.Server.Tests.Integrity;
using Veche.Store.Tests;

namespace Veche.Server.Tests.Upkeep;

/// <summary>What clients and operators see when one write to the store's files finds no space.</summary>
public sealed class FullVolumeTests : IDisposable
{
    private const int FlushFailed = 264;
    private const int FlushRecovered = 624;

    private readonly string _directory = Directory.CreateTempSubdirectory("veche-full-volume-").FullName;
    private readonly EventLog _log = new();

    public void Dispose()
    {
        _log.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task A_defragmentation_says_why_it_failed_and_the_next_one_works()
    {
        await using VecheServer server = await StartAsync();
        using var channel = GrpcChannel.ForAddress(server.ClientAddresses[0]);
        var maintenance = new Maintenance.MaintenanceClient(channel);
        RpcException failed = await Assert.ThrowsAsync<RpcException>(async () => await maintenance.DefragmentAsync(new DefragmentRequest()));
        Assert.Equal(StatusCode.ResourceExhausted, failed.StatusCode);
        Assert.Contains("No space left on device", failed.Status.Detail, StringComparison.Ordinal);
        Assert.NotNull((await maintenance.DefragmentAsync(new DefragmentRequest())).Header);
    }

    [Fact]
    public async Task Writes_are_refused_from_a_failed_flush_until_one_succeeds()
    {
        await using VecheServer server = await StartAsync();
        using var channel = GrpcChannel.ForAddress(server.ClientAddresses[0]);
        var kv = new KV.KVClient(channel);
        RpcException? refused = null;
        var small = new PutRequest { Key = B("small"), Value = B("1") };

        // The flusher is held at this message, and has not told the host yet that there is space.
        _log.Saying = (id, _) => refused = id == FlushRecovered ? Assert.Throws<RpcException>(() => kv.Put(small)) : refused;
        for (int i = 0; i < 4; i++)
        {
            await kv.PutAsync(new PutRequest { Key = B($"k{i}"), Value = ByteString.CopyFrom(new byte[1 << 20]) });
        }

        Assert.Contains("No space left on device", await _log.Said(FlushFailed), StringComparison.Ordinal);
        await _log.Said(FlushRecovered);
        Assert.Equal(StatusCode.ResourceExhausted, refused?.StatusCode);

        var maintenance = new Maintenance.MaintenanceClient(channel);
        await UntilAsync(async () => (await maintenance.StatusAsync(new StatusRequest())).Errors.Count == 0);
        await kv.PutAsync(small);
        Assert.Equal(5, (await kv.RangeAsync(new RangeRequest { Key = B("a"), RangeEnd = B("z"), CountOnly = true })).Count);
    }

    private async Task<VecheServer> StartAsync()
    {
        VecheServer server = await VecheServer.StartAsync(QuickServer.Options with { Memory = false, DataDirectory = _directory }, _log);
        await server.Published;
        StoreFiles.FailWritesTo(Path.Combine(_directory, "store", "store-1", "MANIFEST-"));
        return server;
    }
}

using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Veche.Api;
using Veche.Server.Tests.Integrity;

namespace Veche.Server.Tests.Upkeep;

/// <summary>What clients and operators see while the store's files find no space and the log's do.</summary>
public sealed class FullVolumeTests : IDisposable
{
    private const int FlushFailed = 264;
    private const int FlushRecovered = 624;

    private readonly SyncedDirectory _directory = new();
    private readonly EventLog _log = new();

    public void Dispose()
    {
        _log.Dispose();
        _directory.Dispose();
    }

    [Fact]
    public async Task A_defragmentation_says_why_it_failed_and_the_next_one_works()
    {
        await using VecheServer server = await StartAsync();
        using var channel = GrpcChannel.ForAddress(server.ClientAddresses[0]);
        var maintenance = new Maintenance.MaintenanceClient(channel);
        await new KV.KVClient(channel).PutAsync(new PutRequest { Key = B("k"), Value = B("1") });
        await maintenance.DefragmentAsync(new DefragmentRequest());
        await new KV.KVClient(channel).PutAsync(new PutRequest { Key = B("k"), Value = B("2") });

        Fill();
        RpcException failed = await Assert.ThrowsAsync<RpcException>(async () => await maintenance.DefragmentAsync(new DefragmentRequest()));
        Assert.Equal(StatusCode.ResourceExhausted, failed.StatusCode);
        Assert.Contains("No space left on device", failed.Status.Detail, StringComparison.Ordinal);

        _directory.Fail(static _ => false);
        Assert.NotNull((await maintenance.DefragmentAsync(new DefragmentRequest())).Header);
    }

    [Fact]
    public async Task Writes_are_refused_from_a_failed_flush_until_one_succeeds()
    {
        await using VecheServer server = await StartAsync();
        using var channel = GrpcChannel.ForAddress(server.ClientAddresses[0]);
        var kv = new KV.KVClient(channel);
        int written = 0;
        Fill();
        await UntilAsync(async () => !await TryPutAsync(written < 5 ? 1 << 20 : 1));
        Assert.Contains("No space left on device", await _log.Said(FlushFailed), StringComparison.Ordinal);
        Assert.Equal(written, await CountAsync());

        _directory.Fail(static _ => false);
        await UntilAsync(() => TryPutAsync(1));
        Assert.True(_log.Said(FlushRecovered).IsCompleted);
        Assert.Equal(written, await CountAsync());

        async Task<long> CountAsync() => (await kv.RangeAsync(new RangeRequest { Key = B("k"), RangeEnd = B("l"), CountOnly = true })).Count;

        async Task<bool> TryPutAsync(int bytes)
        {
            try
            {
                await kv.PutAsync(new PutRequest { Key = B($"k{written}"), Value = ByteString.CopyFrom(new byte[bytes]) });
                written++;
                return true;
            }
            catch (RpcException refused) when (refused.Status.Detail == "etcdserver: mvcc: database space exceeded")
            {
                return false;
            }
        }
    }

    private void Fill() => _directory.Fail(static path => path.EndsWith("gathered-0", StringComparison.Ordinal), SyncedDirectory.NoSpace);

    private Task<VecheServer> StartAsync() => QuickServer.StartAsync(QuickServer.Options with { Memory = false, DataDirectory = _directory.PathOf("data") }, _log);
}

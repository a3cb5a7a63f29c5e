using System.Net.Http.Json;
using Grpc.Core;
using Grpc.Net.Client;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Hosting;
using Veche.Server.Writes;

namespace Veche.Server.Tests.Writes;

/// <summary>A write waits at a member that is cut off, its client gives up and writes elsewhere, and the link returns.</summary>
public sealed class EndedCallTests : IAsyncLifetime
{
    private static readonly PutRequest Late = new() { Key = B("a"), Value = B("late") };

    private TestCluster _cluster = null!;
    private TestMember _leader = null!;
    private TestMember _follower = null!;
    private GrpcChannel _channel = null!;

    private ReplicaHost Host => _follower.Server.Host;

    public async ValueTask InitializeAsync()
    {
        _cluster = await Clusters.StartAsync(members: 3);
        _leader = await _cluster.LeaderAsync();
        _follower = _cluster.Members.First(member => member != _leader);
        _channel = _follower.Connect();
        _follower.CutOff();
        await UntilAsync(() => !_follower.IsConnected(_leader));
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Theory]
    [InlineData("grpc", true)]
    [InlineData("grpc", false)]
    [InlineData("concern", true)]
    [InlineData("json", false)]
    [InlineData("host", true)]
    [InlineData("host", false)]
    public async Task A_write_that_has_not_left_its_member_is_dropped_with_its_call(string way, bool knowsLeader)
    {
        await _follower.AdvanceUntilAsync(() => knowsLeader || Host.Status.Leader.IsNone);
        using var cancel = new CancellationTokenSource();
        using var http = new HttpClient { Timeout = Never };
        (long proposed, long failed) = (Host.LastSequence, Host.Metrics.FailedProposals);
        Task call = way switch
        {
            "grpc" => new KV.KVClient(_channel).PutAsync(Late, cancellationToken: cancel.Token).ResponseAsync,
            "concern" => new KV.KVClient(_channel).PutAsync(Late, Concern("leader"), cancellationToken: cancel.Token).ResponseAsync,
            "json" => http.PostAsJsonAsync($"{_follower.Endpoint}/v3/kv/put", new { key = Late.Key.ToBase64(), value = Late.Value.ToBase64() }, cancel.Token),
            _ => Host.ProposeAsync(new Command { Put = Late }.ToBuffer(), cancel.Token).AsTask(),
        };
        await UntilAsync(() => Host.LastSequence > proposed);
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<Exception>(() => call);
        await UntilAsync(() => Host.Metrics.FailedProposals > failed);
        Assert.Equal("newer", await ValueAfterTheLinkReturnsAsync());
    }

    /// <summary>A busy member reads a request and its reset together, and its thread pool runs the token's callbacks much later.</summary>
    [Fact]
    public async Task A_write_whose_cancellation_is_not_delivered_yet_is_dropped_too()
    {
        using var cancel = new CancellationTokenSource();
        using var delivered = new ManualResetEventSlim();
        Task Propose()
        {
            using ReplicaLoop.Gathering gathering = ReplicaLoop.Gather();
            Task proposed = _leader.Server.Host.ProposeAsync(new Command { Put = Late }.ToBuffer(), cancel.Token).AsTask();
            cancel.Token.Register(delivered.Wait);
            _ = cancel.CancelAsync();
            return proposed;
        }

        Task call = Propose();
        var client = new KV.KVClient(_leader.Connect());
        PutResponse next = await client.PutAsync(new PutRequest { Key = Late.Key, PrevKv = true });
        delivered.Set();
        Assert.Null(next.PrevKv);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
    }

    private static Metadata Concern(string concern) => new() { { MetadataNames.WriteConcern, concern } };

    private async Task<string> ValueAfterTheLinkReturnsAsync()
    {
        await new KV.KVClient(_leader.Connect()).PutAsync(new PutRequest { Key = Late.Key, Value = B("newer") });
        _follower.Heal();

        // Behind all that the follower may still hold.
        var client = new KV.KVClient(_channel);
        await client.PutAsync(new PutRequest { Key = B("b") });
        return (await client.RangeAsync(new RangeRequest { Key = Late.Key })).Kvs[0].Value.ToStringUtf8();
    }
}

using Google.Protobuf;
using Grpc.Core;
using Grpc.Health.V1;
using Grpc.Net.Client;
using Veche.Api;

namespace Veche.Server.Tests;

/// <summary>A member that is told to stop does not wait for what may never come.</summary>
public sealed class StopTests
{
    [Fact]
    public async Task Whoever_waits_for_a_lock_an_election_or_health_is_told_at_once()
    {
        VecheServer server = await QuickServer.StartAsync();
        using GrpcChannel channel = GrpcChannel.ForAddress(server.ClientAddresses[0]);
        var elections = new Election.ElectionClient(channel);
        var name = ByteString.CopyFromUtf8("e");
        await elections.CampaignAsync(new CampaignRequest { Name = name, Value = name });
        using AsyncServerStreamingCall<LeaderResponse> observing = elections.Observe(new LeaderRequest { Name = name });
        Assert.True(await observing.ResponseStream.MoveNext(default));
        using AsyncServerStreamingCall<HealthCheckResponse> health = new Health.HealthClient(channel).Watch(new HealthCheckRequest());
        Assert.True(await health.ResponseStream.MoveNext(default));
        using AsyncUnaryCall<CampaignResponse> waiting = elections.CampaignAsync(new CampaignRequest { Name = name, Value = name });
        await WaitUntilTwoAreInAsync(channel, name);

        Task<bool>[] streams = [observing.ResponseStream.MoveNext(default), health.ResponseStream.MoveNext(default)];
        await server.StopAsync();
        foreach (Task ended in new Task[] { streams[0], streams[1], waiting.ResponseAsync })
        {
            RpcException told = await Assert.ThrowsAsync<RpcException>(() => ended);
            Assert.Equal((StatusCode.Unavailable, "etcdserver: server stopped"), (told.StatusCode, told.Status.Detail));
        }
    }

    private static async Task WaitUntilTwoAreInAsync(GrpcChannel channel, ByteString name)
    {
        using AsyncDuplexStreamingCall<WatchRequest, WatchResponse> watch = new Watch.WatchClient(channel).Watch();
        await watch.RequestStream.WriteAsync(new WatchRequest
        {
            CreateRequest = new WatchCreateRequest { Key = name, RangeEnd = ByteString.CopyFromUtf8("f"), StartRevision = 1 }
        });
        for (int seen = 0; seen < 2; seen += watch.ResponseStream.Current.Events.Count)
        {
            Assert.True(await watch.ResponseStream.MoveNext(default));
        }
    }

    /// <summary>With nowhere else to go it would come as often as it can, until the member listens no more.</summary>
    [Fact]
    public async Task Whoever_comes_again_at_once_is_not_taken_again_and_again()
    {
        VecheServer server = await QuickServer.StartAsync();
        using GrpcChannel channel = GrpcChannel.ForAddress(server.ClientAddresses[0]);
        var watching = new TaskCompletionSource();
        Task<int> coming = ComeAgainAsync(new Watch.WatchClient(channel), watching);
        await watching.Task;
        await server.StopAsync();
        Assert.InRange(await coming, 1, 2);
    }

    /// <summary>Watches until nobody listens any more; returns how many streams that took.</summary>
    private static async Task<int> ComeAgainAsync(Watch.WatchClient client, TaskCompletionSource watching)
    {
        int streams = 0;
        for (; streams < 100; streams++)
        {
            try
            {
                using AsyncDuplexStreamingCall<WatchRequest, WatchResponse> watch = client.Watch();
                await watch.RequestStream.WriteAsync(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = ByteString.CopyFromUtf8("a") } });
                while (await watch.ResponseStream.MoveNext(default))
                {
                    watching.TrySetResult();
                }
            }
            catch (RpcException exception) when (IsNotListenedTo(exception.Status.DebugException))
            {
                break;
            }
            catch (RpcException)
            {
                // Ended by the server: again.
            }
        }

        return streams;
    }

    private static bool IsNotListenedTo(Exception? exception) =>
        exception is System.Net.Sockets.SocketException || (exception?.InnerException is { } inner && IsNotListenedTo(inner));

    [Fact]
    public async Task Without_a_leader_it_stops_all_the_same()
    {
        await using TestCluster cluster = Clusters.Create(new TestClusterOptions { Members = 2 });
        await cluster.Members[0].StartAsync();
        VecheServer server = cluster.Members[0].Server;
        using var http = new HttpClient();
        await http.GetStringAsync(server.ClientAddresses[0] + "/version");
        Assert.False(server.Published.IsCompleted);
        await server.StopAsync();
    }
}

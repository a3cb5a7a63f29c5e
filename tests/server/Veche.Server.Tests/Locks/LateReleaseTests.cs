using Google.Protobuf;
using Grpc.Net.Client;
using Veche.Api;
using Veche.Server.Http2;
using Veche.Server.Tests.Http2;

namespace Veche.Server.Tests.Locks;

/// <summary>A member starts a release before it has read what the client sent after it.</summary>
public sealed class LateReleaseTests
{
    [Theory]
    [InlineData("application/grpc", false, true)]
    [InlineData("application/grpc", true, true)]
    [InlineData("application/grpc", false, false)]
    [InlineData("application/grpc+proto", false, true)]
    [InlineData("application/grpc+proto", true, true)]
    [InlineData("application/grpc+proto", true, false)]
    public async Task A_release_deletes_its_key_only_if_no_reset_follows_it(string contentType, bool resigns, bool isReset)
    {
        await using VecheServer server = await QuickServer.StartAsync();
        using GrpcChannel channel = GrpcChannel.ForAddress(server.ClientAddresses[0]);
        long lease = (await new Lease.LeaseClient(channel).LeaseGrantAsync(new LeaseGrantRequest { TTL = 3600 })).ID;
        var campaign = new CampaignRequest { Name = ByteString.CopyFromUtf8("l"), Lease = lease };
        LeaderKey held = (await new Election.ElectionClient(channel).CampaignAsync(campaign)).Leader;

        using var client = new FramedClient(server.ClientAddresses[0]);
        client.SetInitialWindow(ClientStreams.DefaultWindow);
        FramedClient.Answer release = resigns
            ? client.Call(1, "/v3electionpb.Election/Resign", new ResignRequest { Leader = held }, contentType)
            : client.Call(1, "/v3lockpb.Lock/Unlock", new UnlockRequest { Key = held.Key }, contentType);
        client.ReadUntil(() => release.HasEnded || client.UnansweredPing is not null);
        Assert.False(release.HasEnded, "the member has not waited for what follows the request");
        if (isReset)
        {
            client.Write(FrameType.RstStream, 1, (int)Http2Error.Cancel);
        }

        client.AnswerPing();
        client.ReadUntil(() => isReset || release.HasEnded);

        // Another release, of no key, passes the same way after the first.
        FramedClient.Answer next = client.Call(3, "/v3lockpb.Lock/Unlock", new UnlockRequest { Key = campaign.Name }, contentType);
        client.ReadUntil(() => client.UnansweredPing is not null);
        client.AnswerPing();
        client.ReadUntil(() => next.HasEnded);
        Assert.Equal("0", next.GrpcStatus);
        Assert.Equal(isReset ? 1 : 0, (await new KV.KVClient(channel).RangeAsync(new RangeRequest { Key = held.Key })).Count);
    }
}

using Veche.Server.Http2;

namespace Veche.Server.Tests.Http2;

/// <summary>When PINGs are answered.</summary>
public sealed partial class ConnectionBoundsTests
{
    [Fact]
    public async Task A_bandwidth_PING_that_waits_is_answered_at_the_next_heartbeat()
    {
        Begin();
        for (int i = 0; i <= ClientStreams.PromptBdpAcks; i++)
        {
            Write(FrameType.Ping, 0, 0, [.. ClientStreams.BdpPayload]);
        }

        await _requests.Writer.FlushAsync();
        Task serving = ServeAsync();
        _heartbeat.Tick();
        await _requests.Writer.CompleteAsync();
        await serving;
        Assert.Equal(ClientStreams.PromptBdpAcks + 1, Sent().Count(static sent => sent.Frame is { Type: FrameType.Ping, IsAck: true }));
    }

    /// <summary>The client is gRPC's for Go: it sends a PING when data arrives, unless its last one is unanswered.</summary>
    [Theory]
    [InlineData(256, ClientStreams.PromptBdpAcks + 7)]
    [InlineData(ClientStreams.BdpSampleBytes, 1000)]
    public async Task Small_responses_cost_few_bandwidth_PINGs_and_large_ones_get_each_answered_at_once(int bytes, int expectedAcks)
    {
        var streams = new ClientStreams(_answers.Writer, _memory);
        streams.AddConnectionWindow(1 << 30);
        int pings = 0, acks = 0;
        async Task CountAcksAsync()
        {
            await streams.SentAsync();
            acks += TakeSent().Count(static sent => sent.Frame.Type == FrameType.Ping);
        }

        for (int call = 0; call < 1000; call++)
        {
            ClientStream stream = Open(streams, (2 * call) + 1);
            streams.SendData(stream, new byte[bytes], isLast: true);
            streams.Close(stream);
            bool sendsPing = pings == acks;
            await CountAcksAsync();
            if (sendsPing)
            {
                pings++;
                streams.OnPing(ClientStreams.BdpPayload);
                await CountAcksAsync();
            }
        }

        Assert.Equal(expectedAcks, acks);
    }

    [Fact]
    public async Task A_keep_alive_PING_never_waits()
    {
        var streams = new ClientStreams(_answers.Writer, _memory);
        for (int i = 0; i < 2 * ClientStreams.PromptBdpAcks; i++)
        {
            streams.OnPing(ClientStreams.BdpPayload);
        }

        streams.OnPing(new byte[8]);
        await streams.SentAsync();
        List<(Frame Frame, byte[] Payload)> sent = Sent();
        Assert.Equal((2 * ClientStreams.PromptBdpAcks) + 1, sent.Count);
        Assert.Equal(new byte[8], sent[^1].Payload);
    }
}

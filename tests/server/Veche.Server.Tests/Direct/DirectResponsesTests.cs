using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Google.Protobuf;
using Veche.Api;
using Veche.Server.Direct;
using Veche.Server.Http2;
using Veche.Server.Tests.Http;
using Veche.Server.Tests.Http2;
using Veche.Server.Tests.Limits;

namespace Veche.Server.Tests.Direct;

/// <summary>Watches, whose messages pass Kestrel by while their headers do not. The client fails on data before headers, or beyond its room.</summary>
public sealed class DirectResponsesTests : IAsyncLifetime
{
    private static readonly int[] Lengths = [0, 300, 16_000, 17_000, 1, 70_000, 300_000, 2];
    private static readonly ByteString Key = ByteString.CopyFromUtf8("watched");
    private static readonly byte[] FromTheStart = TwoWays.Framed(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = Key, StartRevision = 1 } });

    private VecheServer _server = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await QuickServer.StartAsync();
        using var ways = new TwoWays(_server.ClientAddresses[0]);
        foreach (int length in Lengths)
        {
            await ways.TakeAsync("Put", TwoWays.Framed(new PutRequest { Key = Key, Value = ByteString.CopyFrom(new byte[length]) }));
        }
    }

    public async ValueTask DisposeAsync() => await _server.DisposeAsync();

    [Theory]
    [InlineData(1, 8)]
    [InlineData(9, 40, Traits = ["Category", "Slow"])]
    public void Every_watch_gets_all_events_as_it_has_room_for_them(int firstSeed, int lastSeed)
    {
        for (int seed = firstSeed; seed <= lastSeed; seed++)
        {
            var random = new Random(seed);
            using var client = new FramedClient(_server.ClientAddresses[0]);
            client.SetInitialWindow(random.Next(3) switch { 0 => 0, 1 => random.Next(1000), _ => ClientStreams.DefaultWindow });
            var headers = new HeaderBlock(random);
            Dictionary<int, FramedClient.Answer> watches = [];
            for (int streamId = 1; streamId < 20; streamId += 2)
            {
                FramedClient.Answer watch = watches[streamId] = Watch(client, streamId, headers, isLast: random.Next(2) == 0);
                client.AddWindow(random.Next(2) == 0 ? 0 : watches.Keys.ElementAt(random.Next(watches.Count)), random.Next(1, 100_000));
                bool hurries = random.Next(4) == 0;
                ReadUntil(client, () => hurries || watch.Headers.Count > 0);
                if (random.Next(5) == 0)
                {
                    client.Write(FrameType.RstStream, streamId, (int)Http2Error.Cancel);
                    watches.Remove(streamId);
                }
            }

            client.SetInitialWindow(1 << 24);
            client.AddWindow(0, 1 << 30);
            foreach (FramedClient.Answer watch in watches.Values)
            {
                AssertGetsAll(client, watch);
            }
        }
    }

    [Fact]
    public void A_watch_without_room_holds_up_no_other()
    {
        using var client = new FramedClient(_server.ClientAddresses[0]);
        client.SetInitialWindow(1000);
        client.AddWindow(0, 1 << 30);
        var headers = new HeaderBlock(new Random(1));
        FramedClient.Answer stalled = Watch(client, 1, headers);
        ReadUntil(client, () => stalled.Window == 0);

        FramedClient.Answer other = Watch(client, 3, headers);
        client.AddWindow(3, 1 << 20);
        AssertGetsAll(client, other);
        client.AddWindow(1, 1 << 20);
        AssertGetsAll(client, stalled);
    }

    /// <summary>Kestrel sends no data here. If it heard of the room that the client gives back, its count would overflow, and it would reset the stream.</summary>
    [Fact]
    public void Room_that_was_used_can_be_given_again_and_the_status_comes_last()
    {
        using var client = new FramedClient(_server.ClientAddresses[0]);
        client.SetInitialWindow(int.MaxValue);
        client.AddWindow(0, 1 << 30);
        FramedClient.Answer watch = Watch(client, 1, new HeaderBlock(new Random(1)));
        AssertGetsAll(client, watch);

        client.AddWindow(1, watch.Body.Count);
        byte[] unreadable = [0, 0, 0, 0, 1, 0xff];
        client.Write(FrameType.Data, 0, 1, unreadable);
        ReadUntil(client, () => watch.IsOver || watch.Reset is not null);
        Assert.Equal("13", watch.Headers.GetValueOrDefault("grpc-status"));
    }

    /// <summary>The member resets a stream after its trailers when the request is still open. That must not overtake what waits for the window.</summary>
    [Fact]
    public async Task A_watcher_without_a_window_gets_the_rest_of_its_event_and_then_the_status()
    {
        using var client = new FramedClient(_server.ClientAddresses[0]);
        client.SetInitialWindow(1000);
        FramedClient.Answer watch = Watch(client, 1, new HeaderBlock(new Random(1)));
        ReadUntil(client, () => watch.Window == 0);
        byte[] unreadable = [0, 0, 0, 0, 1, 0xff];
        client.Write(FrameType.Data, 0, 1, unreadable);
        await UntilAsync(async () =>
        {
            _server.Member.Options.Advance(TimeSpan.FromSeconds(1));
            return await MemberMetrics.SumAsync(_server, "grpc_server_handled_total", "grpc_method=\"Watch\"") == 1;
        });

        // Kestrel answers this after it has ended the watch.
        FramedClient.Answer version = client.Open(3, FramedClient.Get("/version"), isLast: true);
        ReadUntil(client, () => version.IsOver);
        client.AddWindow(0, 1 << 20);
        client.AddWindow(1, 1 << 20);
        ReadUntil(client, () => watch.Reset is not null);
        Assert.Equal(("13", Http2Error.NoError), (watch.GrpcStatus, watch.Reset));
        Assert.Equal(Lengths, LengthsOfValues(watch));
    }

    [Theory]
    [InlineData(0, (int)Http2Error.ProtocolError)]
    [InlineData(int.MaxValue, (int)Http2Error.FlowControlError)]
    public void Room_that_cannot_be_ends_the_stream(int bytes, int error)
    {
        using var client = new FramedClient(_server.ClientAddresses[0]);
        client.SetInitialWindow(1 << 24);
        client.AddWindow(0, 1 << 30);
        FramedClient.Answer watch = Watch(client, 1, new HeaderBlock(new Random(1)));
        AssertGetsAll(client, watch);

        client.AddWindow(1, bytes);
        ReadUntil(client, () => watch.Reset is not null);
        Assert.Equal((Http2Error)error, watch.Reset);
    }

    private static FramedClient.Answer Watch(FramedClient client, int streamId, HeaderBlock headers, bool isLast = false)
    {
        FramedClient.Answer answer = client.Open(streamId, headers.OfCall("/etcdserverpb.Watch/Watch", DirectAnswer.ContentType));
        client.Write(FrameType.Data, isLast ? Frame.EndStream : (byte)0, streamId, FromTheStart);
        return answer;
    }

    private static void ReadUntil(FramedClient client, Func<bool> isDone)
    {
        while (!isDone())
        {
            Assert.NotNull(client.Read());
        }
    }

    private static void AssertGetsAll(FramedClient client, FramedClient.Answer watch)
    {
        ReadUntil(client, () => LengthsOfValues(watch).Count >= Lengths.Length || watch.IsOver || watch.Reset is not null);
        Assert.Equal(Lengths, LengthsOfValues(watch));
    }

    /// <summary>Of the events in the messages that have come whole.</summary>
    private static List<int> LengthsOfValues(FramedClient.Answer watch)
    {
        List<int> lengths = [];
        ReadOnlySpan<byte> rest = CollectionsMarshal.AsSpan(watch.Body);
        while (rest.Length >= DirectCall.PrefixBytes && DirectCall.PrefixBytes + BinaryPrimitives.ReadInt32BigEndian(rest[1..]) is var end && end <= rest.Length)
        {
            lengths.AddRange(WatchResponse.Parser.ParseFrom(rest[DirectCall.PrefixBytes..end]).Events.Select(static change => change.Kv.Value.Length));
            rest = rest[end..];
        }

        return lengths;
    }
}

using System.Net;
using Google.Protobuf;
using Grpc.Net.Client;
using Veche.Api;
using Veche.Server.Http2;
using Veche.Server.Tests.Direct;
using Veche.Server.Tests.Http;

namespace Veche.Server.Tests.Http2;

/// <summary>What a connection over HTTP/2 does, whatever its client does on it.</summary>
public sealed class ClientConnectionTests : IAsyncLifetime
{
    private const string Direct = "application/grpc";
    private const string Ordinary = "application/grpc+proto";
    private static readonly int[] Lengths = [0, 1, 300, 16_000, 17_000, 70_000, 300_000, 900_000];

    private readonly List<(byte[] Request, byte[] Answer)> _reads = [];
    private VecheServer _server = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await QuickServer.StartAsync();
        using var ways = new TwoWays(_server.ClientAddresses[0]);
        foreach (int length in Lengths)
        {
            await ways.TakeAsync("Put", TwoWays.Framed(new PutRequest { Key = KeyOf(length), Value = ByteString.CopyFrom(new byte[length]) }));
        }

        foreach (int length in Lengths)
        {
            byte[] request = TwoWays.Framed(new RangeRequest { Key = KeyOf(length), Serializable = true });
            _reads.Add((request, (await ways.TakeAsync("Range", request))!));
        }
    }

    public async ValueTask DisposeAsync() => await _server.DisposeAsync();

    /// <summary>Requests in all forms on both ways, room given in pieces, resets and pings between: each answer is whole, and never more than there was room for.</summary>
    [Theory]
    [InlineData(1, 3)]
    [InlineData(4, 60, Traits = ["Category", "Slow"])]
    public void Any_client_gets_whole_answers_as_it_has_room_for_them(int firstSeed, int lastSeed)
    {
        for (int seed = firstSeed; seed <= lastSeed; seed++)
        {
            var random = new Random(seed);
            using var client = new FramedClient(_server.ClientAddresses[0]);
            client.SetInitialWindow(random.Next(3) switch { 0 => 0, 1 => random.Next(1000), _ => ClientStreams.DefaultWindow });
            var headers = new HeaderBlock(random);
            Dictionary<int, (FramedClient.Answer Answer, byte[] Expected)> asked = [];
            for (int streamId = 1; streamId < 80; streamId += 2)
            {
                (byte[] request, byte[] expected) = _reads[random.Next(_reads.Count)];
                FramedClient.Answer answer = client.Open(streamId, headers.OfCall("/etcdserverpb.KV/Range", random.Next(2) == 0 ? Direct : Ordinary));
                asked.Add(streamId, (answer, expected));
                SendBody(client, streamId, request, random);
                Disturb(client, asked, random);
            }

            client.SetInitialWindow(1 << 24);
            client.AddWindow(0, 1 << 30);
            while (asked.Values.Any(static call => !call.Answer.IsOver))
            {
                Assert.NotNull(client.Read());
            }

            foreach ((FramedClient.Answer answer, byte[] expected) in asked.Values.Where(static call => call.Answer.Reset is null))
            {
                Assert.True(expected.SequenceEqual(answer.Body), $"seed {seed}: {answer.Body.Count} bytes instead of {expected.Length}");
                Assert.Equal("0", answer.Headers["grpc-status"]);
            }
        }
    }

    [Fact]
    public void Noise_ends_its_own_connection_and_no_other()
    {
        using var witness = new FramedClient(_server.ClientAddresses[0]);
        witness.Write(FrameType.Settings, 0, 0, default);
        for (int seed = 1; seed <= 300; seed++)
        {
            var random = new Random(seed);
            using var client = new FramedClient(_server.ClientAddresses[0]);
            client.Write(FrameType.Settings, 0, 0, default);
            for (int i = 0; i < 20; i++)
            {
                byte[] payload = new byte[random.Next(40)];
                random.NextBytes(payload);
                if (!client.TryWrite((FrameType)random.Next(11), (byte)random.Next(256), random.Next(8), payload))
                {
                    break;
                }
            }
        }

        (byte[] request, byte[] expected) = _reads[2];
        FramedClient.Answer answer = witness.Open(1, new HeaderBlock(new Random(1)).OfCall("/etcdserverpb.KV/Range", Direct));
        witness.Write(FrameType.Data, Frame.EndStream, 1, request);
        while (!answer.IsOver)
        {
            Assert.NotNull(witness.Read());
        }

        Assert.Equal(expected, answer.Body);
    }

    /// <summary>A member that did not say that it has taken what came would be sent four megabytes on a connection, and nothing more.</summary>
    [Fact]
    public async Task There_is_always_room_again_for_requests()
    {
        using var handler = new SocketsHttpHandler();
        using var client = new HttpClient(handler) { BaseAddress = new Uri(_server.ClientAddresses[0]) };
        await Task.WhenAll(Enumerable.Range(0, 60).Select(async i =>
        {
            // Some are short enough for the direct way, others are not.
            byte[] put = TwoWays.Framed(new PutRequest { Key = KeyOf(i % 3), Value = ByteString.CopyFrom(new byte[i % 2 == 0 ? 400_000 : 700_000]) });
            using var request = new HttpRequestMessage(HttpMethod.Post, "/etcdserverpb.KV/Put")
            {
                Version = HttpVersion.Version20,
                VersionPolicy = HttpVersionPolicy.RequestVersionExact,
                Content = new ByteArrayContent(put) { Headers = { { "Content-Type", Direct } } },
            };
            using HttpResponseMessage response = await client.SendAsync(request);
            await response.Content.ReadAsByteArrayAsync();
            Assert.Equal("0", response.TrailingHeaders.GetValues("grpc-status").Single());
        }));
    }

    /// <summary>The thread that applies sends the answer to a lone write itself. This answer is far more than a socket takes.</summary>
    [Fact]
    public async Task A_client_that_does_not_read_its_answer_holds_up_no_other_write()
    {
        using GrpcChannel channel = GrpcChannel.ForAddress(_server.ClientAddresses[0]);
        var other = new KV.KVClient(channel);
        for (int key = 0; key < 16; key++)
        {
            await other.PutAsync(new PutRequest { Key = B($"large/{key}"), Value = ByteString.CopyFrom(new byte[1 << 20]) });
        }

        using var client = new FramedClient(_server.ClientAddresses[0]);
        client.SetInitialWindow(1 << 30);
        client.AddWindow(0, 1 << 30);
        FramedClient.Answer answer = client.Open(1, new HeaderBlock(new Random(1)).OfCall("/etcdserverpb.KV/DeleteRange", Direct));
        client.Write(FrameType.Data, Frame.EndStream, 1, TwoWays.Framed(new DeleteRangeRequest { Key = B("large/"), RangeEnd = B("large0"), PrevKv = true }));
        while (answer.Body.Count == 0)
        {
            Assert.NotNull(client.Read());
        }

        Assert.NotNull(await other.PutAsync(new PutRequest { Key = B("after") }));
    }

    private static ByteString KeyOf(int length) => ByteString.CopyFromUtf8($"length/{length}");

    /// <summary>In one piece or in several, with and without padding, the last of which may be empty.</summary>
    private static void SendBody(FramedClient client, int streamId, byte[] body, Random random)
    {
        int sent = 0;
        while (true)
        {
            int piece = random.Next(3) == 0 ? random.Next(body.Length - sent + 1) : body.Length - sent;
            int padding = random.Next(4) == 0 ? random.Next(50) : -1;
            bool isLast = sent + piece == body.Length && random.Next(4) != 0;
            byte[] payload = padding < 0 ? body[sent..(sent + piece)] : [(byte)padding, .. body[sent..(sent + piece)], .. new byte[padding]];
            client.Write(FrameType.Data, (byte)((isLast ? Frame.EndStream : 0) | (padding < 0 ? 0 : Frame.Padded)), streamId, payload);
            sent += piece;
            if (isLast)
            {
                return;
            }
        }
    }

    private static void Disturb(FramedClient client, Dictionary<int, (FramedClient.Answer Answer, byte[] Expected)> asked, Random random)
    {
        int any = asked.Keys.ElementAt(random.Next(asked.Count));
        switch (random.Next(8))
        {
            case 0:
                client.AddWindow(any, random.Next(1, 100_000));
                break;
            case 1 or 2:
                client.AddWindow(0, random.Next(1, 100_000));
                break;
            case 3:
                client.Write(FrameType.Ping, 0, 0, new byte[8]);
                break;
            case 4 when asked[any].Answer is { IsOver: false } answer:
                client.Write(FrameType.RstStream, any, (int)Http2Error.Cancel);
                answer.Reset = Http2Error.Cancel;
                answer.IsOver = true;
                break;
            case 5:
                client.Write(FrameType.Priority, 0, any, new byte[5]);
                break;
            case 6:
                // Kinds that nobody knows are passed over.
                client.Write((FrameType)99, 0, any, new byte[3]);
                break;
        }
    }
}

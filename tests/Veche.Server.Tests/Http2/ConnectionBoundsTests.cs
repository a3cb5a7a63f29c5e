using System.Buffers;
using System.Buffers.Binary;
using System.Diagnostics;
using System.IO.Pipelines;
using Grpc.Core;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Prometheus;
using Veche.Api;
using Veche.Server.Admission;
using Veche.Server.Dashboard;
using Veche.Server.Direct;
using Veche.Server.Gateway;
using Veche.Server.Http;
using Veche.Server.Http2;
using Veche.Server.Services;
using Veche.Server.Tests.Auth;
using Veche.Server.Tests.Http;

namespace Veche.Server.Tests.Http2;

/// <summary>What a connection does at its limits, on pipes in memory. No call here comes as far as its method.</summary>
public sealed class ConnectionBoundsTests : IDisposable
{
    private readonly LaggingMember _member = new();
    private readonly ActivitySource _activities = new(nameof(ConnectionBoundsTests));
    private readonly DiagnosticListener _listener = new(nameof(ConnectionBoundsTests));
    private readonly Pipe _requests = new(new PipeOptions(pauseWriterThreshold: 0));
    private readonly Pipe _answers = new(new PipeOptions(pauseWriterThreshold: 0));
    private readonly byte[] _put = new HeaderBlock(new Random(1)).OfCall(EarlyRefusal.Put, DirectAnswer.ContentType);
    private readonly DefaultConnectionContext _connection = new();
    private readonly DirectCalls _calls;

    public ConnectionBoundsTests()
    {
        var metrics = new CallMetrics(Metrics.WithCustomRegistry(new CollectorRegistry()), areTimed: false, new ClientLoads());
        var guards = new CallGuards(null!, null!, null!, null!, null!);
        _calls = new DirectCalls(_member.Context, guards, _member.Keys, new EarlyRefusal(_member.Context, _member.Admission, metrics), _activities, _listener);
        _connection.Transport = new Ends(_requests.Reader, _answers.Writer);
    }

    public void Dispose()
    {
        _member.Dispose();
        _activities.Dispose();
        _listener.Dispose();
    }

    [Fact]
    public void An_announced_length_takes_no_memory()
    {
        DirectCall call = Call(new ClientStreams(_answers.Writer));
        byte[] prefix = [0, 0, 7, 0, 0];
        long before = GC.GetAllocatedBytesForCurrentThread();
        bool isTaken = call.Take(prefix, isLast: false);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 50_000);
        Assert.True(isTaken);
    }

    [Fact]
    public void Long_headers_are_left_to_Kestrel_and_its_limit()
    {
        HeaderField Said(int bytes) => new([.. "said"u8], [.. Enumerable.Repeat((byte)'a', bytes)]);
        Assert.NotNull(new RequestHead([.. Fields(_put), Said(1_000)], _calls).Method);
        Assert.Null(new RequestHead([.. Fields(_put), Said(40_000)], _calls).Method);
    }

    [Fact]
    public async Task A_refusal_in_the_middle_of_an_answer_comes_as_trailers()
    {
        var streams = new ClientStreams(_answers.Writer);
        DirectCall call = Call(streams);
        call.Begin();
        await call.Answering.WriteAsync(new byte[100]);
        call.End(new RpcException(new Status(StatusCode.Unavailable, "stopped")));
        await streams.SentAsync();
        Assert.Equal(["grpc-status 14", "grpc-message stopped"], Fields(Sent()[^1].Payload).Select(static field => $"{field.NameText} {field.ValueText}"));
    }

    /// <summary>Otherwise a watcher that does not read would have all its events kept in memory.</summary>
    [Fact]
    public async Task A_sender_of_messages_waits_until_the_client_has_room()
    {
        var streams = new ClientStreams(_answers.Writer);
        streams.SetRoomOfStreams(150);
        ClientStream stream = streams.Open(1);
        var responses = new DirectResponses(new GatewayCallContext(new DefaultHttpContext(), "watch", CancellationToken.None), streams, stream);
        var message = new WatchResponse { CancelReason = new string('a', 93) };
        Task first = responses.WriteAsync(message, CancellationToken.None);
        streams.SendHeaders(stream, DirectAnswer.First, isLast: false);
        await first;
        Task second = responses.WriteAsync(message, CancellationToken.None);
        Assert.False(second.IsCompleted);

        streams.Widen(stream, 50);
        await second;
    }

    /// <summary>Otherwise Kestrel's window would grow with each event, and it would end the connection after 2 GiB of them.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Kestrel_gets_room_back_only_for_its_own_data(bool isItsOwn)
    {
        var streams = new ClientStreams(_answers.Writer);
        streams.SetRoomOfStreams(1 << 20);
        streams.Widen(1 << 20);
        var begun = new TaskCompletionSource<PipeReader>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var ordinary = new OrdinaryCalls(streams, _connection, ServeAsync, static _ => Assert.Fail("read"), static _ => { });
        streams.Ordinary = ordinary;
        ClientStream stream = streams.Open(1);
        ordinary.Open(stream, Fields(_put), isLast: false);
        PipeReader kestrel = await begun.Task;
        kestrel.AdvanceTo((await kestrel.ReadAsync()).Buffer.End);
        if (!isItsOwn)
        {
            _ = streams.TakeBackData(stream);
        }

        streams.SendData(stream, new byte[1 << 20], isLast: false);
        Assert.Equal(isItsOwn, kestrel.TryRead(out _));

        Task ServeAsync(ConnectionContext inner)
        {
            begun.SetResult(inner.Transport.Input);
            return NeverReadAsync(inner);
        }
    }

    /// <summary>gRPC ends a call at its deadline, while the method may still write.</summary>
    [Fact]
    public async Task No_message_follows_the_last_headers()
    {
        var streams = new ClientStreams(_answers.Writer);
        ClientStream stream = streams.Open(1);
        streams.SendHeaders(stream, DirectAnswer.First, isLast: true);
        Assert.False(streams.SendMessage(stream, 100, 0, static (_, into) => into.Clear()));
        await Assert.ThrowsAsync<OperationCanceledException>(() => streams.DrainAsync(stream, CancellationToken.None));
        await streams.SentAsync();
        Assert.Equal(FrameType.Headers, Assert.Single(Sent()).Frame.Type);
    }

    /// <summary>Without that, the client of a put that is longer than a stream's window waits for ever, and never hears of the overload.</summary>
    [Fact]
    public async Task A_refused_request_gets_room_to_come_to_its_end()
    {
        var share = new ClientShare();
        _connection.Features.Set(share);
        for (int i = 0; i < WriteAdmission.LeastRoom; i++)
        {
            _member.Admission.TryEnter(share, 1, Environment.TickCount64);
        }

        _requests.Writer.Write(Frame.Preface);
        Write(FrameType.Settings, 0, 0, []);
        Write(FrameType.Headers, Frame.EndHeaders, 1, _put);
        Write(FrameType.Data, 0, 1, new byte[Frame.MostBytes]);
        Write(FrameType.Data, Frame.EndStream, 1, []);
        await _requests.Writer.CompleteAsync();
        var limits = new ConnectionLimits(100, 32 << 10, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        await new ClientConnection(_connection, static inner => inner.Transport.Output.CompleteAsync().AsTask(), _calls, limits).ServeAsync();

        List<(Frame Frame, byte[] Payload)> sent = Sent().FindAll(static one => one.Frame.StreamId == 1);
        Assert.Equal([FrameType.WindowUpdate, FrameType.Headers], sent.Select(static one => one.Frame.Type));
        Assert.Equal(Frame.MostBytes, BinaryPrimitives.ReadInt32BigEndian(sent[0].Payload));
        Assert.Contains(Fields(sent[1].Payload), static field => field.ValueText == "etcdserver: too many requests");
    }

    [Fact]
    public async Task A_client_that_is_far_ahead_of_Kestrel_loses_its_connection()
    {
        var streams = new ClientStreams(_answers.Writer);
        Http2Error broken = Http2Error.None;
        await using var ordinary = new OrdinaryCalls(streams, _connection, NeverReadAsync, static _ => Assert.Fail("read"), error => broken = error);
        HeaderField[] fields = [new([.. "said"u8], new byte[64 << 10])];
        int opened = 0;
        for (; broken == Http2Error.None && opened < 1000; opened++)
        {
            ordinary.Open(streams.Open((2 * opened) + 1), fields, isLast: true);
        }

        Assert.Equal((Http2Error.EnhanceYourCalm, OrdinaryCalls.MostBytesUnread / (64 << 10)), (broken, opened));
    }

    private static async Task NeverReadAsync(ConnectionContext inner)
    {
        var closed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using CancellationTokenRegistration registration = inner.ConnectionClosed.Register(closed.SetResult);
        await closed.Task;
        await inner.Transport.Output.CompleteAsync();
    }

    private static List<HeaderField> Fields(byte[] block)
    {
        List<HeaderField> fields = [];
        new HeaderDecoder().Read(block, fields);
        return fields;
    }

    private DirectCall Call(ClientStreams streams) => new(_connection, streams, streams.Open(1), new RequestHead([.. Fields(_put)], _calls), _calls, new UnderWay());

    private void Write(FrameType type, byte flags, int streamId, byte[] payload)
    {
        new Frame(payload.Length, type, flags, streamId).Write(_requests.Writer.GetSpan(Frame.HeadBytes));
        _requests.Writer.Advance(Frame.HeadBytes);
        _requests.Writer.Write(payload);
    }

    private List<(Frame Frame, byte[] Payload)> Sent()
    {
        Assert.True(_answers.Reader.TryRead(out ReadResult read));
        ReadOnlySequence<byte> buffer = read.Buffer;
        byte[] scratch = [];
        List<(Frame, byte[])> frames = [];
        while (Frame.TryTake(ref buffer, ref scratch, out Frame frame, out ReadOnlySpan<byte> payload))
        {
            frames.Add((frame, payload.ToArray()));
        }

        return frames;
    }

    private sealed record Ends(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}

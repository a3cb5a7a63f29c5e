using System.Buffers;
using System.Buffers.Binary;
using System.Diagnostics;
using System.IO.Pipelines;
using Grpc.Core;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Time.Testing;
using Veche.Api;
using Veche.Server.Admission;
using Veche.Server.Dashboard;
using Veche.Server.Direct;
using Veche.Server.Gateway;
using Veche.Server.Http;
using Veche.Server.Http2;
using Veche.Server.Limits;
using Veche.Server.Monitoring;
using Veche.Server.Services;
using Veche.Server.Tests.Auth;
using Veche.Server.Tests.Http;
using Veche.Server.Tests.Limits;

namespace Veche.Server.Tests.Http2;

/// <summary>What a connection does at its limits, on pipes in memory. No call here comes as far as its method.</summary>
public sealed partial class ConnectionBoundsTests : IDisposable
{
    /// <summary>With so much unread, a client's flush waits.</summary>
    private const int UnreadBytes = 32 << 20;

    private readonly LaggingMember _member = new();
    private readonly ActivitySource _activities = new(nameof(ConnectionBoundsTests));
    private readonly DiagnosticListener _listener = new(nameof(ConnectionBoundsTests));
    private readonly Pipe _requests = new(new PipeOptions(pauseWriterThreshold: UnreadBytes, resumeWriterThreshold: 1));
    private readonly Pipe _answers = new(new PipeOptions(pauseWriterThreshold: 0));
    private readonly byte[] _put = new HeaderBlock(new Random(1)).OfCall(EarlyRefusal.Put, DirectAnswer.ContentType);
    private readonly DefaultConnectionContext _connection = new();
    private readonly DirectCalls _calls;
    private readonly ClientMemory _memberMemory = ClientMemoryTests.Create(new() { HeapBytes = 1L << 34 });
    private readonly ConnectionMemory _memory;
    private readonly FakeTimeProvider _time = new();
    private readonly Heartbeat _heartbeat = new();

    public ConnectionBoundsTests()
    {
        var metrics = new CallMetrics(new MetricRegistry(), areTimed: false, new ClientLoads());
        var guards = new CallGuards(null!, null!, null!, null!, null!, null!, null!);
        _calls = new DirectCalls(
            _member.Context, guards, _member.Keys, null!, null!, null!, null!, null!, null!, new EarlyRefusal(_member.Context, _member.Admission, metrics),
            _activities, _listener);
        _connection.Transport = new Ends(_requests.Reader, _answers.Writer);
        _memory = _memberMemory.Open(client: null, static () => { });
        _connection.Features.Set(_memory);
        _connection.Features.Set<IConnectionHeartbeatFeature>(_heartbeat);
    }

    public void Dispose()
    {
        _memory.Dispose();
        _member.Dispose();
        _activities.Dispose();
        _listener.Dispose();
    }

    [Fact]
    public void An_announced_length_takes_no_memory()
    {
        DirectCall call = Call(new ClientStreams(_answers.Writer, _memory));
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
        Assert.NotNull(new RequestHead([.. Fields(_put), Said(1_000)], isTooLarge: false, _calls).Method);
        Assert.Null(new RequestHead([.. Fields(_put), Said(40_000)], isTooLarge: false, _calls).Method);
    }

    [Fact]
    public async Task A_refusal_in_the_middle_of_an_answer_comes_as_trailers()
    {
        var streams = new ClientStreams(_answers.Writer, _memory);
        DirectCall call = Call(streams);
        Assert.True(call.TryBegin());
        await call.Answering.WriteAsync(new byte[100]);
        call.End(new RpcException(new Status(StatusCode.Unavailable, "stopped")));
        await streams.SentAsync();
        Assert.Equal(["grpc-status 14", "grpc-message stopped"], Fields(Sent()[^1].Payload).Select(static field => $"{field.NameText} {field.ValueText}"));
    }

    /// <summary>Otherwise a watcher that does not read would have all its events kept in memory.</summary>
    [Fact]
    public async Task A_sender_of_messages_waits_until_the_client_has_room()
    {
        var streams = new ClientStreams(_answers.Writer, _memory);
        streams.Apply(new Settings(150, HasHeaderTableSize: false));
        ClientStream stream = Open(streams);
        var responses = new DirectResponses(new GatewayCallContext(new DefaultHttpContext(), "watch", CancellationToken.None), streams, stream);
        var message = new WatchResponse { CancelReason = new string('a', 93) };
        Task first = responses.WriteAsync(message, CancellationToken.None);
        streams.SendHeaders(stream, DirectAnswer.First, isLast: false);
        await first;
        Task second = responses.WriteAsync(message, CancellationToken.None);
        Assert.False(second.IsCompleted);

        streams.TryAddWindow(stream, 50);
        await second;
    }

    [Theory]
    [InlineData(4 << 16)]
    [InlineData(300_001)]
    public async Task Queued_responses_arrive_whole_and_free_their_memory_as_they_leave(int bytes)
    {
        var random = new Random(bytes);
        var streams = new ClientStreams(_answers.Writer, _memory);
        streams.Apply(new Settings(0, HasHeaderTableSize: false));
        streams.AddConnectionWindow(1 << 20);
        List<(ClientStream Stream, byte[] Data)> responses = [];
        foreach (int id in (int[])[1, 3, 5])
        {
            responses.Add((Open(streams, id), new byte[bytes]));
            random.NextBytes(responses[^1].Data);
            streams.SendData(responses[^1].Stream, responses[^1].Data, isLast: true);
            streams.TryAddWindow(responses[^1].Stream, 100_000);
        }

        await streams.SentAsync();
        Assert.InRange(_memory.BufferedBytes / 3, bytes - 100_000, bytes - 1);
        while (responses.Exists(static response => response.Stream.HasQueued))
        {
            streams.TryAddWindow(responses[random.Next(3)].Stream, random.Next(1, 100_000));
            await streams.SentAsync();
        }

        await streams.SentAsync();
        var sent = Sent().ToLookup(static one => one.Frame.StreamId);
        Assert.Equal(0, _memory.BufferedBytes);
        Assert.All(responses, response =>
        {
            Assert.Equal(response.Data, sent[response.Stream.Id].SelectMany(static one => one.Payload).ToArray());
            Assert.Single(sent[response.Stream.Id].SkipWhile(static one => one.Frame.Flags != Frame.EndStream));
        });
    }

    /// <summary>Kestrel can lose a later response when a window that has run out is refilled.</summary>
    [Fact]
    public async Task Kestrels_windows_stay_open_while_the_clients_are_shut()
    {
        var streams = new ClientStreams(_answers.Writer, _memory);
        streams.Apply(new Settings(0, HasHeaderTableSize: false));
        var begun = new TaskCompletionSource<IDuplexPipe>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var fallback = new FallbackConnection(streams, _connection, ServeAsync, static _ => { });
        streams.Fallback = fallback;
        fallback.Open(Open(streams), [.. Fields(_put)], isLast: false);
        IDuplexPipe kestrel = await begun.Task;
        Stream input = kestrel.Input.AsStream();
        await input.ReadExactlyAsync(new byte[Frame.Preface.Length]);
        Assert.Equal(1 << 30, Settings.Read((await ReadAsync()).Payload).InitialWindowSize);
        Assert.Equal((0, (1 << 30) - ClientStreams.DefaultWindow), await ReadWindowAsync());
        Assert.Equal(FrameType.Headers, (await ReadAsync()).Type);

        byte[] data = new byte[Frame.HeaderBytes + Frame.MaxPayloadBytes];
        new Frame(Frame.MaxPayloadBytes, FrameType.Data, 0, 1).Write(data);
        for (int step = 0; step < 2; step++)
        {
            for (int sent = 0; sent < FallbackConnection.WindowStepBytes; sent += Frame.MaxPayloadBytes)
            {
                await kestrel.Output.WriteAsync(data);
            }

            Assert.Equal((0, FallbackConnection.WindowStepBytes), await ReadWindowAsync());
            Assert.Equal((1, FallbackConnection.WindowStepBytes), await ReadWindowAsync());
        }

        Task ServeAsync(ConnectionContext inner)
        {
            begun.SetResult(inner.Transport);
            return NeverReadAsync(inner);
        }

        async Task<(FrameType Type, int StreamId, byte[] Payload)> ReadAsync()
        {
            byte[] head = new byte[Frame.HeaderBytes];
            await input.ReadExactlyAsync(head);
            byte[] payload = new byte[BinaryPrimitives.ReadInt32BigEndian(head) >>> 8];
            await input.ReadExactlyAsync(payload);
            return ((FrameType)head[3], Frame.Read31Bits(head.AsSpan(5)), payload);
        }

        async Task<(int StreamId, int Bytes)> ReadWindowAsync()
        {
            (FrameType type, int streamId, byte[] payload) = await ReadAsync();
            Assert.Equal(FrameType.WindowUpdate, type);
            return (streamId, Frame.Read31Bits(payload));
        }
    }

    [Theory]
    [InlineData("room")]
    [InlineData("reset")]
    [InlineData("cancellation")]
    public async Task A_handler_in_Kestrel_waits_for_its_client_until(string end)
    {
        var streams = new ClientStreams(_answers.Writer, _memory);
        streams.Apply(new Settings(0, HasHeaderTableSize: false));
        ClientStream stream = Open(streams);
        streams.SendData(stream, new byte[100], isLast: false);
        var lifetime = new RequestLifetime();
        var call = new DefaultHttpContext();
        call.Features.Set<IHttpRequestLifetimeFeature>(lifetime);
        using var limit = new CancellationTokenSource();
        var response = new PacedResponse(PipeWriter.Create(Stream.Null), call, streams, stream);
        Task<FlushResult>[] writes = [response.WriteAsync(new byte[1], limit.Token).AsTask(), response.FlushAsync(limit.Token).AsTask()];
        Assert.DoesNotContain(writes, static write => write.IsCompleted);

        if (end == "cancellation")
        {
            await limit.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(writes));
        }
        else if (end == "reset")
        {
            streams.Close(stream);
            Assert.All(await Task.WhenAll(writes), static result => Assert.True(result.IsCompleted));
        }
        else
        {
            streams.TryAddWindow(stream, 100);
            Assert.All(await Task.WhenAll(writes), static result => Assert.False(result.IsCompleted));
        }

        Assert.Equal(end == "cancellation", lifetime.IsAborted);
    }

    [Fact]
    public async Task An_evicted_connection_resets_a_stream_instead_of_queueing_its_data()
    {
        var streams = new ClientStreams(_answers.Writer, _memory);
        ClientStream stream = Open(streams);
        _memory.Evict();
        streams.SendData(stream, new byte[1 << 20], isLast: true);
        await streams.SentAsync();
        Assert.False(stream.HasQueued);
        Assert.Equal(FrameType.RstStream, Assert.Single(Sent()).Frame.Type);
    }

    /// <summary>gRPC ends a call at its deadline, while the method may still write.</summary>
    [Fact]
    public async Task No_message_follows_the_last_headers()
    {
        var streams = new ClientStreams(_answers.Writer, _memory);
        ClientStream stream = Open(streams);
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
            _member.Admission.TryEnter(share, Environment.TickCount64);
        }

        Begin();
        Write(FrameType.Headers, Frame.EndHeaders, 1, _put);
        for (int sentBytes = 0; sentBytes < ConnectionLimits.WindowStepBytes; sentBytes += Frame.MaxPayloadBytes)
        {
            Write(FrameType.Data, 0, 1, new byte[Frame.MaxPayloadBytes]);
        }

        Write(FrameType.Data, Frame.EndStream, 1, []);
        await _requests.Writer.CompleteAsync();
        await ServeAsync();

        List<(Frame Frame, byte[] Payload)> sent = Sent().FindAll(static one => one.Frame.StreamId == 1);
        Assert.Equal([FrameType.WindowUpdate, FrameType.Headers], sent.Select(static one => one.Frame.Type));
        Assert.Equal(ConnectionLimits.WindowStepBytes, BinaryPrimitives.ReadInt32BigEndian(sent[0].Payload));
        Assert.Contains(Fields(sent[1].Payload), static field => field.ValueText == "etcdserver: too many requests");
    }

    /// <summary>A few bytes of a client can stand for kilobytes of headers to Kestrel.</summary>
    [Fact]
    public async Task A_client_that_is_far_ahead_of_Kestrel_is_not_read()
    {
        const int HeaderBytes = 8 << 10;
        Begin();
        for (int id = 1; id < 1000; id += 2)
        {
            Write(FrameType.Headers, Frame.EndHeaders | Frame.EndStream, id, [.. FramedClient.Get("/"), .. HeaderWriter.Block(("a", new string('a', HeaderBytes)))]);
        }

        await _requests.Writer.FlushAsync();
        Task serving = ServeAsync();
        Assert.Equal(FallbackConnection.MaxUnreadBytes / HeaderBytes, _memory.Calls);
        Assert.False(serving.IsCompleted);
    }

    [Theory]
    [InlineData((int)FrameType.Ping, 0, 8)]
    [InlineData((int)FrameType.Settings, 0, 0)]
    [InlineData((int)FrameType.Priority, 3, 5)]
    [InlineData((int)FrameType.RstStream, 3, 4)]
    [InlineData((int)FrameType.Data, 1, 0)]
    [InlineData(99, 0, 0)]
    public async Task A_flood_of_frames_without_requests_is_read_no_faster_than_its_budget_refills(int type, int streamId, int length)
    {
        Begin();
        Write(FrameType.Headers, Frame.EndHeaders, 1, _put);
        for (int i = 0; i < ControlFrameBudget.Burst + (ControlFrameBudget.TokensPerSecond / 2); i++)
        {
            Write((FrameType)type, 0, streamId, new byte[length]);
        }

        Write(FrameType.Headers, Frame.EndHeaders, 5, _put);
        await _requests.Writer.FlushAsync();
        Task serving = ServeAsync();
        await UntilAsync(() => _memberMemory.Report.Count(Limit.ControlFrames) > 0);
        Assert.Equal(1, _memory.Calls);

        await UntilAsync(() =>
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            return _memory.Calls == 2;
        });
        await _requests.Writer.CompleteAsync();
        await serving;
        Assert.Equal(0, _memberMemory.HeldBytes);
    }

    /// <summary>The pattern of CVE-2023-44487: a reset frees a stream's place, and its handler runs on.</summary>
    [Fact]
    public void Calls_that_are_reset_count_until_their_handlers_end()
    {
        var streams = new ClientStreams(_answers.Writer, _memory);
        var limits = new ConnectionLimits(20, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        var router = new RequestRouter(_connection, streams, _calls, limits, new ControlFrameBudget(), static () => throw new InvalidOperationException());
        byte[] headers = HeaderWriter.Block(FramedClient.CallHeaders(EarlyRefusal.Put));
        List<DirectCall> running = [];
        for (int id = 1; id < 200; id += 2)
        {
            router.OnHeaders(new Frame(0, FrameType.Headers, Frame.EndHeaders, id), dependency: 0, headers);
            if (streams.Find(id)?.Call is { } call && call.TryBegin())
            {
                running.Add(call);
            }

            router.OnReset(id);
        }

        Assert.Equal((40, 60), (running.Count, _memberMemory.Report.Count(Limit.CancelledCalls)));
        Assert.All(running, static call => Assert.True(call.CancellationToken.IsCancellationRequested));
        running[0].End(new RpcException(Status.DefaultCancelled));
        router.OnHeaders(new Frame(0, FrameType.Headers, Frame.EndHeaders, 201), dependency: 0, headers);
        Assert.NotNull(streams.Find(201));
    }

    [Fact]
    public async Task DATA_beyond_the_window_ends_only_its_call()
    {
        Begin();
        Write(FrameType.Headers, Frame.EndHeaders, 1, FramedClient.Get("/"));
        for (int sent = 0; sent <= ConnectionLimits.StreamWindow(_memory.Budget); sent += Frame.MaxPayloadBytes)
        {
            Write(FrameType.Data, 0, 1, new byte[Frame.MaxPayloadBytes]);
        }

        await _requests.Writer.CompleteAsync();
        await ServeAsync(static inner => inner.Transport.Input.CopyToAsync(Stream.Null).ContinueWith(static copy => copy.Exception, TaskScheduler.Default));
        Assert.Equal(
            [(FrameType.RstStream, Http2Error.FlowControlError), (FrameType.GoAway, Http2Error.NoError)],
            Sent().Where(static sent => sent.Frame.Type is FrameType.RstStream or FrameType.GoAway)
                .Select(static sent => (sent.Frame.Type, (Http2Error)sent.Payload[^1])));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_member_that_stops_lets_a_client_with_streams_close_first(bool clientCloses)
    {
        using var lifetime = new Lifetime();
        _connection.Features.Set<IConnectionLifetimeNotificationFeature>(lifetime);
        Begin();
        Write(FrameType.Headers, Frame.EndHeaders, 1, _put);
        await _requests.Writer.FlushAsync();
        Task serving = ServeAsync();
        lifetime.RequestClose();
        Write(FrameType.RstStream, 0, 1, new byte[4]);
        await _requests.Writer.FlushAsync();
        _time.Advance(ClientConnection.RoundTrip);
        await AwaitFrameAsync(IsLastGoAway);

        // The flush waits until these bytes are read, or the member has closed its end.
        _requests.Writer.Write(new byte[UnreadBytes]);
        Assert.False((await _requests.Writer.FlushAsync()).IsCompleted);
        Assert.False(serving.IsCompleted);
        if (clientCloses)
        {
            await _requests.Writer.CompleteAsync();
        }
        else
        {
            _time.Advance(ClientConnection.Linger);
        }

        await serving;
    }

    [Fact]
    public async Task A_member_that_stops_takes_a_stream_that_was_on_its_way_to_an_idle_connection()
    {
        using var lifetime = new Lifetime();
        _connection.Features.Set<IConnectionLifetimeNotificationFeature>(lifetime);
        Begin();
        await _requests.Writer.FlushAsync();
        Task serving = ServeAsync();
        lifetime.RequestClose();

        // The PING makes the member read while it has no stream.
        Write(FrameType.Ping, 0, 0, new byte[8]);
        await _requests.Writer.FlushAsync();
        Assert.Equal(FrameType.Ping, (await AwaitFrameAsync(static sent => sent.Frame.Type == FrameType.Ping || IsLastGoAway(sent))).Frame.Type);
        Write(FrameType.Headers, Frame.EndHeaders, 1, _put);
        await _requests.Writer.CompleteAsync();
        await serving;
        Assert.Equal(1, BinaryPrimitives.ReadInt32BigEndian(Assert.Single(Sent(), IsLastGoAway).Payload));
    }

    /// <summary>gRPC's clients send a PING and WINDOW_UPDATEs for nearly every DATA frame.</summary>
    [Fact]
    public void Responses_pay_for_the_frames_that_clients_answer_them_with()
    {
        var budget = new ControlFrameBudget();
        for (int sent = 1; sent <= 10 * ControlFrameBudget.Burst; sent++)
        {
            budget.Refill(nowMs: 0, sent);
            budget.Spend(3);
        }

        Assert.False(budget.IsEmpty);
    }

    [Theory]
    [InlineData("")]
    [InlineData("000000 04 00 00000000 000001 01 00 00000001 82")]
    public async Task A_client_that_does_not_finish_its_preface_or_its_headers_is_disconnected(string frames)
    {
        var aborted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using CancellationTokenRegistration registration = _connection.ConnectionClosed.Register(aborted.SetResult);
        await _requests.Writer.WriteAsync((byte[])[.. Frame.Preface, .. ProtocolErrorTests.Hex(frames)]);
        _ = ServeAsync();
        _time.Advance(TimeSpan.FromSeconds(31));
        _heartbeat.Tick();
        await aborted.Task;
    }

    [Theory]
    [InlineData(9)]
    [InlineData(11)]
    public async Task A_body_that_differs_from_its_announced_length_ends_its_call(int bytes)
    {
        Begin();
        Write(FrameType.Headers, Frame.EndHeaders, 1, [.. FramedClient.Get("/"), .. HeaderWriter.Block(("content-length", "10"))]);
        Write(FrameType.Data, Frame.EndStream, 1, new byte[bytes]);
        await _requests.Writer.CompleteAsync();
        await ServeAsync();
        Assert.Equal(Http2Error.ProtocolError, (Http2Error)Assert.Single(Sent(), static sent => sent.Frame.Type == FrameType.RstStream).Payload[^1]);
    }

    [Fact]
    public async Task The_beginning_of_a_large_frame_is_charged_until_the_rest_has_come()
    {
        Begin();
        WriteUnknownFrame(arrivedBytes: 4000);
        await _requests.Writer.FlushAsync();
        Task serving = ServeAsync();
        Assert.Equal(MemoryCosts.PartialFrame, _memory.HeldBytes);

        await _requests.Writer.WriteAsync(new byte[Frame.MaxPayloadBytes - 4000]);
        await UntilAsync(() => _memory.HeldBytes == 0);
        await _requests.Writer.CompleteAsync();
        await serving;
    }

    [Fact]
    public async Task A_connection_ends_at_once_when_there_is_no_memory_for_the_beginning_of_its_frame()
    {
        Begin();
        Task serving = ServeAsync();
        const int ModestBytes = 200 << 10;
        while (_memberMemory.HasRoom(MemoryCosts.PartialFrame, Precedence.Brief))
        {
            _memberMemory.Open(client: null, static () => { }).Add(ModestBytes);
        }

        WriteUnknownFrame(arrivedBytes: 4000);
        await _requests.Writer.FlushAsync();
        await serving;
        Assert.Equal((true, 1), (_memory.IsClosed, _memberMemory.Report.Count(Limit.Eviction)));
    }

    [Fact]
    public async Task Responses_are_charged_until_the_socket_takes_them()
    {
        var socket = new Pipe(new PipeOptions(pauseWriterThreshold: 1, resumeWriterThreshold: 1));
        var streams = new ClientStreams(socket.Writer, _memory);
        streams.Apply(new Settings(1 << 20, HasHeaderTableSize: false));
        streams.AddConnectionWindow(2 << 20);
        streams.SendData(Open(streams, 1), new byte[1 << 20], isLast: false);
        Task sent = streams.SentAsync();

        // The first response is being sent, and this one waits behind it.
        streams.SendData(Open(streams, 3), new byte[1 << 20], isLast: false);
        Assert.Equal(2 << 20, _memory.BufferedBytes);

        Task read = socket.Reader.CopyToAsync(Stream.Null);
        await sent;
        Assert.Equal(0, _memory.BufferedBytes);
        await socket.Writer.CompleteAsync();
        await read;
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

    private Task ServeAsync(ConnectionDelegate? kestrel = null) => new ClientConnection(
        _connection, kestrel ?? NeverReadAsync, _calls, new ConnectionLimits(10_000, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan), _time).ServeAsync();

    private ClientStream Open(ClientStreams streams, int id = 1) => streams.Open(id, _memory.TryBeginCall(0)!);

    /// <summary>Writes the preface and the first SETTINGS.</summary>
    private void Begin()
    {
        _requests.Writer.Write(Frame.Preface);
        Write(FrameType.Settings, 0, 0, []);
    }

    private DirectCall Call(ClientStreams streams) =>
        new(_connection, streams, Open(streams), new RequestHead([.. Fields(_put)], isTooLarge: false, _calls), _calls, new RunningCalls());

    private void Write(FrameType type, byte flags, int streamId, byte[] payload)
    {
        new Frame(payload.Length, type, flags, streamId).Write(_requests.Writer.GetSpan(Frame.HeaderBytes));
        _requests.Writer.Advance(Frame.HeaderBytes);
        _requests.Writer.Write(payload);
    }

    /// <summary>Writes the beginning of a frame of the largest size, and of a type that the member ignores.</summary>
    private void WriteUnknownFrame(int arrivedBytes)
    {
        new Frame(Frame.MaxPayloadBytes, (FrameType)99, 0, 0).Write(_requests.Writer.GetSpan(Frame.HeaderBytes));
        _requests.Writer.Advance(Frame.HeaderBytes);
        _requests.Writer.Write(new byte[arrivedBytes]);
    }

    private List<(Frame Frame, byte[] Payload)> Sent()
    {
        List<(Frame Frame, byte[] Payload)> frames = TakeSent();
        Assert.NotEmpty(frames);
        return frames;
    }

    private List<(Frame Frame, byte[] Payload)> TakeSent()
    {
        if (!_answers.Reader.TryRead(out ReadResult read))
        {
            return [];
        }

        ReadOnlySequence<byte> buffer = read.Buffer;
        byte[] scratch = [];
        List<(Frame, byte[])> frames = [];
        while (Frame.TryRead(ref buffer, ref scratch, out Frame frame, out ReadOnlySpan<byte> payload))
        {
            frames.Add((frame, payload.ToArray()));
        }

        _answers.Reader.AdvanceTo(buffer.Start);
        return frames;
    }

    private static bool IsLastGoAway((Frame Frame, byte[] Payload) sent) =>
        sent.Frame.Type == FrameType.GoAway && BinaryPrimitives.ReadInt32BigEndian(sent.Payload) != int.MaxValue;

    /// <summary>Discards the other frames that have been sent by then.</summary>
    private async Task<(Frame Frame, byte[] Payload)> AwaitFrameAsync(Predicate<(Frame Frame, byte[] Payload)> isAwaited)
    {
        while (true)
        {
            _answers.Reader.AdvanceTo((await _answers.Reader.ReadAsync()).Buffer.Start);
            if (Sent().FindAll(isAwaited) is [var first, ..])
            {
                return first;
            }
        }
    }

    private sealed class Heartbeat : IConnectionHeartbeatFeature
    {
        public Action Tick { get; private set; } = static () => Assert.Fail("the connection has not asked for heartbeats");

        public void OnHeartbeat(Action<object> action, object state) => Tick = () => action(state);
    }

    private sealed class Lifetime : IConnectionLifetimeNotificationFeature, IDisposable
    {
        private readonly CancellationTokenSource _stop = new();

        public CancellationToken ConnectionClosedRequested
        {
            get => _stop.Token;
            set => throw new NotSupportedException();
        }

        public void RequestClose() => _stop.Cancel();

        public void Dispose() => _stop.Dispose();
    }

    private sealed record Ends(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    private sealed class RequestLifetime : IHttpRequestLifetimeFeature
    {
        public CancellationToken RequestAborted { get; set; }

        public bool IsAborted { get; private set; }

        public void Abort() => IsAborted = true;
    }
}

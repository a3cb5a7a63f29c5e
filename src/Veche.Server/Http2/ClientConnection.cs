using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Veche.Hosting;
using Veche.Server.Direct;

namespace Veche.Server.Http2;

/// <summary>
/// A client's connection over HTTP/2 (RFC 9113). Calls of which there are most are answered here; Kestrel gets the others (<see cref="OrdinaryCalls"/>). One task
/// reads, and what it calls returns soon.
/// </summary>
internal sealed class ClientConnection(ConnectionContext connection, ConnectionDelegate kestrel, DirectCalls calls, ConnectionLimits limits)
{
    /// <summary>What a client may have sent that nobody has taken yet, on all streams and on one: as Kestrel has it.</summary>
    public const int RoomOfConnection = 4 << 20;

    public const int RoomOfStream = 1 << 20;

    /// <summary>Bytes of headers, as they are on the wire.</summary>
    private const int MostBlockBytes = 64 << 10;

    /// <summary>How long headers may take to come that have begun.</summary>
    private const long MostBlockMs = 30_000;

    private readonly ClientStreams _streams = new(connection.Transport.Output);
    private readonly HeaderDecoder _headers = new();
    private readonly RequestHeads _heads = new(calls);
    private readonly List<HeaderField> _fields = [];
    private readonly ArrayBufferWriter<byte> _block = new();
    private readonly ClientPings _pings = new(limits.PingAfter, limits.PingTimeout);
    private readonly UnderWay _underWay = new();
    private OrdinaryCalls? _ordinary;
    private byte[] _scratch = [];

    /// <summary>The stream whose headers go on in the next frame; 0 for none.</summary>
    private int _blockStreamId;
    private bool _blockIsLast;
    private long _blockBegunAt;
    private int _lastStreamId;
    private int _taken;
    private bool _hasSettings;
    private Http2Error _broken = Http2Error.None;
    private volatile bool _isLeaving;

    /// <summary>Serves the client until it leaves, or has to.</summary>
    public async Task ServeAsync()
    {
        PipeReader input = connection.Transport.Input;
        CancellationToken toLeave = connection.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested ?? CancellationToken.None;
        connection.Features.Get<IConnectionHeartbeatFeature>()?.OnHeartbeat(static state => ((ClientConnection)state).Tick(), this);
        Begin();
        using CancellationTokenRegistration leaving = toLeave.UnsafeRegister(static state => ((ClientConnection)state!).Leave(), this);
        try
        {
            await ReadAsync(input).ConfigureAwait(false);
        }
        catch (Http2Exception exception)
        {
            _broken = exception.Error;
        }
        catch (Exception exception) when (exception is IOException or ConnectionAbortedException or OperationCanceledException)
        {
            // The client is gone.
        }

        // What is not below this number the client may send again elsewhere.
        SayGoodbye(_lastStreamId, _broken);
        await _streams.SentAsync().ConfigureAwait(false);
        List<ClientStream> open = _streams.CloseAll();
        open.ForEach(static stream => stream.Call?.Abandon());
        if (_ordinary is not null)
        {
            await _ordinary.DisposeAsync().ConfigureAwait(false);
        }

        await _underWay.EndedAsync().ConfigureAwait(false);
        await connection.Transport.Output.CompleteAsync().ConfigureAwait(false);
        await input.CompleteAsync().ConfigureAwait(false);
    }

    private void Begin()
    {
        Span<byte> settings = stackalloc byte[3 * Settings.EntryBytes];
        Settings.Write(settings, Setting.MaxConcurrentStreams, limits.MostStreams);
        Settings.Write(settings[Settings.EntryBytes..], Setting.InitialWindowSize, RoomOfStream);
        Settings.Write(settings[(2 * Settings.EntryBytes)..], Setting.MaxHeaderListSize, limits.MostHeaderBytes);
        _streams.Write(FrameType.Settings, 0, 0, settings);
        _streams.Write(FrameType.WindowUpdate, 0, RoomOfConnection - ClientStreams.FirstRoom);
        _streams.Flush();
    }

    private async Task ReadAsync(PipeReader input)
    {
        bool hasBegun = false;
        while (true)
        {
            ReadResult read = await input.ReadAsync().ConfigureAwait(false);
            ReadOnlySequence<byte> buffer = read.Buffer;
            _pings.Heard();
            if (!hasBegun && buffer.Length >= Frame.Preface.Length)
            {
                TakePreface(ref buffer);
                hasBegun = true;
            }

            if (hasBegun)
            {
                TakeFrames(ref buffer);
                _streams.Flush();
            }

            input.AdvanceTo(buffer.Start, buffer.End);
            if (read.IsCompleted || _broken != Http2Error.None || (_isLeaving && _streams.Count == 0))
            {
                return;
            }

            if (_streams.IsBehind)
            {
                // Who does not take its answers need not ask for more.
                await _streams.SentAsync().ConfigureAwait(false);
            }
        }
    }

    private static void TakePreface(ref ReadOnlySequence<byte> buffer)
    {
        Span<byte> preface = stackalloc byte[Frame.Preface.Length];
        buffer.Slice(0, preface.Length).CopyTo(preface);
        buffer = preface.SequenceEqual(Frame.Preface)
            ? buffer.Slice(preface.Length)
            : throw new Http2Exception(Http2Error.Protocol, "a connection that does not begin as HTTP/2");
    }

    private void TakeFrames(ref ReadOnlySequence<byte> buffer)
    {
        // Requests that came together go to the leader together.
        using ReplicaLoop.Gathering gathering = ReplicaLoop.Gather();
        while (_broken == Http2Error.None && Frame.TryTake(ref buffer, ref _scratch, out Frame frame, out ReadOnlySpan<byte> payload))
        {
            Take(frame, payload);
        }
    }

    private void Take(Frame frame, ReadOnlySpan<byte> payload)
    {
        Check((frame.Type == FrameType.Continuation) == (_blockStreamId != 0) && (_blockStreamId == 0 || frame.StreamId == _blockStreamId));
        Check(_hasSettings || frame.Type == FrameType.Settings);
        switch (frame.Type)
        {
            case FrameType.Data:
                TakeData(frame, payload);
                break;
            case FrameType.Headers:
                Check((frame.StreamId & 1) == 1);
                _blockIsLast = frame.EndsStream;
                _blockBegunAt = Environment.TickCount64;
                TakeBlock(frame, frame.Content(payload));
                break;
            case FrameType.Continuation:
                TakeBlock(frame, payload);
                break;
            case FrameType.Priority:
                Check(frame.StreamId != 0);
                CheckLength(payload.Length == 5);
                break;
            case FrameType.Reset:
                CheckLength(payload.Length == sizeof(int));
                Check(frame.StreamId != 0 && frame.StreamId <= _lastStreamId);
                TakeReset(frame.StreamId, BinaryPrimitives.ReadInt32BigEndian(payload));
                break;
            case FrameType.Settings:
                Check(frame.StreamId == 0);
                CheckLength(payload.Length % Settings.EntryBytes == 0 && (!frame.IsAck || payload.IsEmpty));
                TakeSettings(frame, payload);
                break;
            case FrameType.PushPromise:
                throw new Http2Exception(Http2Error.Protocol, "a promise of a client");
            case FrameType.Ping:
                Check(frame.StreamId == 0);
                CheckLength(payload.Length == sizeof(long));
                if (!frame.IsAck)
                {
                    _streams.Write(FrameType.Ping, Frame.Ack, 0, payload);
                }

                break;
            case FrameType.GoAway:
                Check(frame.StreamId == 0);
                CheckLength(payload.Length >= 2 * sizeof(int));
                LeaveWhenDone();
                break;
            case FrameType.WindowUpdate:
                CheckLength(payload.Length == sizeof(int));
                TakeWindow(frame.StreamId, BinaryPrimitives.ReadInt32BigEndian(payload) & int.MaxValue);
                break;
        }
    }

    private static void Check(bool isAsAgreed)
    {
        if (!isAsAgreed)
        {
            throw new Http2Exception(Http2Error.Protocol, "a frame where it must not be");
        }
    }

    private static void CheckLength(bool isAsAgreed)
    {
        if (!isAsAgreed)
        {
            throw new Http2Exception(Http2Error.FrameSize, "a frame of a length that its kind cannot have");
        }
    }

    private void TakeSettings(Frame frame, ReadOnlySpan<byte> payload)
    {
        _hasSettings = true;
        if (frame.IsAck)
        {
            return;
        }

        for (; !payload.IsEmpty; payload = payload[Settings.EntryBytes..])
        {
            (Setting setting, uint value) = Settings.Read(payload);
            if (setting == Setting.InitialWindowSize)
            {
                int room = value <= int.MaxValue ? (int)value : throw new Http2Exception(Http2Error.FlowControl, "a window that is too large");
                _streams.SetRoomOfStreams(room);
                _ordinary?.SetRoomOfStreams(room);
            }
        }

        _streams.Write(FrameType.Settings, Frame.Ack, 0, default);
    }

    private void TakeWindow(int streamId, int bytes)
    {
        Check(streamId <= _lastStreamId);
        if (streamId == 0)
        {
            Check(bytes > 0);
            _streams.Widen(bytes);
        }
        else if (_streams.Find(streamId) is { } stream)
        {
            if (bytes == 0 || !_streams.Widen(stream, bytes))
            {
                Http2Error error = bytes == 0 ? Http2Error.Protocol : Http2Error.FlowControl;
                _streams.Reset(stream, error);
                Abandon(stream, (int)error);
            }
            else if (stream.IsRelayed)
            {
                _ordinary!.Widen(stream, bytes);
            }
        }
    }

    private void TakeReset(int streamId, int error)
    {
        if (_streams.Find(streamId) is { } stream)
        {
            _streams.Close(stream);
            Abandon(stream, error);
        }
    }

    /// <summary>Tells whoever answers on a stream that it was reset.</summary>
    private void Abandon(ClientStream stream, int error)
    {
        if (stream.OrdinaryId != 0)
        {
            _ordinary!.Reset(stream, error);
        }

        stream.Call?.Abandon();
    }

    private void TakeBlock(Frame frame, ReadOnlySpan<byte> block)
    {
        if (frame is { Type: FrameType.Headers, EndsHeaders: true })
        {
            TakeHeaders(frame.StreamId, block);
            return;
        }

        _blockStreamId = frame.StreamId;
        _block.Write(block);
        if (_block.WrittenCount > MostBlockBytes)
        {
            throw new Http2Exception(Http2Error.EnhanceYourCalm, "a request with too long headers");
        }

        if (frame.EndsHeaders)
        {
            _blockStreamId = 0;
            TakeHeaders(frame.StreamId, _block.WrittenSpan);
            _block.ResetWrittenCount();
        }
    }

    private void TakeHeaders(int streamId, ReadOnlySpan<byte> block)
    {
        RequestHead head = _heads.Read(_headers, block, _fields);
        if (_streams.Find(streamId) is { } begun)
        {
            // Behind a body: gRPC's clients have nothing to say there.
            TakeLastHeaders(begun, head);
            return;
        }

        if (streamId <= _lastStreamId)
        {
            // What stands behind a body may come when the call has been answered already.
            _ = head.IsRequest ? throw new Http2Exception(Http2Error.StreamClosed, "a request on a stream that has ended") : 0;
            return;
        }

        _lastStreamId = streamId;
        if (_streams.Count >= limits.MostStreams)
        {
            _streams.Write(FrameType.Reset, streamId, (int)Http2Error.RefusedStream);
            return;
        }

        ClientStream stream = _streams.Open(streamId);
        if (head.Method is not null && !_blockIsLast && !calls.AreFollowed)
        {
            stream.Call = new DirectCall(connection, _streams, stream, head, calls, _underWay);
            return;
        }

        Ordinary().Open(stream, head.Fields, _blockIsLast);
        if (_blockIsLast)
        {
            _streams.EndReceiving(stream);
        }
    }

    private void TakeLastHeaders(ClientStream stream, RequestHead head)
    {
        CheckOpen(stream);
        if (stream.Call is not null && !HandOver(stream))
        {
            return;
        }

        _ordinary!.SendHeaders(stream, head.Fields, _blockIsLast);
        if (_blockIsLast)
        {
            _streams.EndReceiving(stream);
        }
    }

    private void TakeData(Frame frame, ReadOnlySpan<byte> payload)
    {
        Check(frame.StreamId != 0 && frame.StreamId <= _lastStreamId);
        if (_streams.Find(frame.StreamId) is not { } stream)
        {
            // It has ended here, and the client does not know yet.
            Widen(payload.Length);
            return;
        }

        CheckOpen(stream);
        ReadOnlySpan<byte> data = frame.Content(payload);
        int padding = payload.Length - data.Length;
        if (stream.Call is not { } call)
        {
            if (padding > 0)
            {
                Widen(padding);
                _streams.Write(FrameType.WindowUpdate, stream.Id, padding);
            }

            _ordinary!.SendData(stream, data, frame.EndsStream);
            if (frame.EndsStream)
            {
                _streams.EndReceiving(stream);
            }

            return;
        }

        // At once: requests that have half come must not take the room that their other halves need.
        Widen(payload.Length);
        if (frame.EndsStream)
        {
            _streams.EndReceiving(stream);
        }
        else if ((call.IsRefused ? payload.Length : padding) is var dropped and > 0)
        {
            // A refused request may be longer than its stream has room for, and is answered at its end.
            _streams.Write(FrameType.WindowUpdate, stream.Id, dropped);
        }

        if (!call.Take(data, frame.EndsStream) && HandOver(stream) && frame.EndsStream)
        {
            _ordinary!.SendData(stream, default, isLast: true);
        }
    }

    private static void CheckOpen(ClientStream stream)
    {
        if (stream.HasReceivedAll)
        {
            throw new Http2Exception(Http2Error.StreamClosed, "more on a stream that the client has ended");
        }
    }

    /// <summary>Gives a call to Kestrel that began like a direct one. False when it has been answered: its time was over.</summary>
    private bool HandOver(ClientStream stream)
    {
        DirectCall call = stream.Call!;
        if (!call.TryEnd())
        {
            return false;
        }

        stream.Call = null;
        Ordinary().Open(stream, call.Head.Fields, isLast: false);
        if (!call.Body.IsEmpty)
        {
            // Kestrel will say that there is room for this again, and the client has been told so.
            Widen(-call.Body.Length);
            _ordinary!.SendData(stream, call.Body, isLast: false);
        }

        return true;
    }

    private OrdinaryCalls Ordinary()
    {
        if (_ordinary is null)
        {
            _ordinary = new OrdinaryCalls(_streams, connection, kestrel, Widen, Break);
            _streams.Ordinary = _ordinary;
        }

        return _ordinary;
    }

    /// <summary>The client may send so much more. It is told when it has come to something.</summary>
    private void Widen(int bytes)
    {
        if (Interlocked.Add(ref _taken, bytes) >= RoomOfConnection / 4 && Interlocked.Exchange(ref _taken, 0) is var all and > 0)
        {
            _streams.Write(FrameType.WindowUpdate, 0, all);
            _streams.Flush();
        }
    }

    /// <summary>Begin nothing more: but what the client has begun before it hears of it is served.</summary>
    private void Leave()
    {
        SayGoodbye(int.MaxValue, Http2Error.None);
        LeaveWhenDone();
        WakeReader();
    }

    private void LeaveWhenDone()
    {
        _streams.AllClosed = WakeReader;
        _isLeaving = true;
    }

    /// <summary>Has the one who reads look around. Elsewhere, as this may be called under a lock.</summary>
    private void WakeReader() =>
        ThreadPool.UnsafeQueueUserWorkItem(static input => input.CancelPendingRead(), connection.Transport.Input, preferLocal: false);

    private void Break(Http2Error error)
    {
        // The first reason is the true one.
        Interlocked.CompareExchange(ref _broken, error, Http2Error.None);
        WakeReader();
    }

    private void SayGoodbye(int lastStreamId, Http2Error error)
    {
        Span<byte> payload = stackalloc byte[2 * sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(payload, lastStreamId);
        BinaryPrimitives.WriteInt32BigEndian(payload[sizeof(int)..], (int)error);
        _streams.Write(FrameType.GoAway, 0, 0, payload);
        _streams.Flush();
    }

    /// <summary>Once a second.</summary>
    private void Tick()
    {
        long now = Environment.TickCount64;
        if (_pings.IsDue(now))
        {
            _streams.Write(FrameType.Ping, 0, 0, new byte[sizeof(long)]);
            _streams.Flush();
        }

        if (_pings.IsOverdue(now) || (_blockStreamId != 0 && now - _blockBegunAt > MostBlockMs))
        {
            connection.Abort(new ConnectionAbortedException("the client does not answer"));
        }
    }
}

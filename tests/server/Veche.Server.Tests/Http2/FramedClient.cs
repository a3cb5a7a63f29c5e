using System.Buffers.Binary;
using System.Net.Sockets;
using System.Text;
using Google.Protobuf;
using Veche.Server.Http2;
using Veche.Server.Tests.Direct;

namespace Veche.Server.Tests.Http2;

/// <summary>
/// A client that writes frames by hand, and counts what the member may send to it. It fails when it gets more, or anything out of order.
/// </summary>
internal sealed class FramedClient : IDisposable
{
    private readonly Socket _socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private readonly NetworkStream _stream;
    private readonly HeaderDecoder _headers = new();
    private readonly Dictionary<int, Answer> _answers = [];
    private int _pingAcks;
    private long _sendWindow = ClientStreams.DefaultWindow;
    private long _window = ClientStreams.DefaultWindow;
    private int _initialWindow = ClientStreams.DefaultWindow;

    public FramedClient(string address)
    {
        var url = new Uri(address);
        _socket.Connect(url.Host, url.Port);
        _stream = new NetworkStream(_socket);
        _stream.Write(Frame.Preface);
    }

    /// <summary>The payload of the member's last PING, until <see cref="AnswerPing"/>.</summary>
    public byte[]? UnansweredPing { get; private set; }

    public void Dispose()
    {
        _stream.Dispose();
        _socket.Dispose();
    }

    public void Write(FrameType type, byte flags, int streamId, ReadOnlySpan<byte> payload)
    {
        byte[] frame = new byte[Frame.HeaderBytes + payload.Length];
        new Frame(payload.Length, type, flags, streamId).Write(frame);
        payload.CopyTo(frame.AsSpan(Frame.HeaderBytes));
        _stream.Write(frame);
    }

    public void WriteRaw(byte[] bytes) => _stream.Write(bytes);

    /// <summary>False when the member has closed the connection.</summary>
    public bool TryWrite(FrameType type, byte flags, int streamId, ReadOnlySpan<byte> payload)
    {
        try
        {
            Write(type, flags, streamId, payload);
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    public void Write(FrameType type, int streamId, int number)
    {
        Span<byte> payload = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(payload, number);
        Write(type, 0, streamId, payload);
    }

    /// <summary>Sends SETTINGS_INITIAL_WINDOW_SIZE. Only more than before: what is under way may still go by the old number.</summary>
    public void SetInitialWindow(int bytes)
    {
        Span<byte> setting = stackalloc byte[Settings.EntryBytes];
        Settings.Write(setting, Setting.InitialWindowSize, bytes);
        foreach (Answer answer in _answers.Values)
        {
            answer.Window += bytes - _initialWindow;
        }

        _initialWindow = bytes;
        Write(FrameType.Settings, 0, 0, setting);
    }

    /// <summary>Begins a request, and returns what will come of it.</summary>
    public Answer Open(int streamId, byte[] headers, bool isLast = false)
    {
        var answer = new Answer { Window = _initialWindow };
        _answers.Add(streamId, answer);
        byte[][] fragments = [.. headers.Chunk(Frame.MaxPayloadBytes)];
        for (int i = 0; i < fragments.Length; i++)
        {
            int flags = (i == fragments.Length - 1 ? Frame.EndHeaders : 0) | (i == 0 && isLast ? Frame.EndStream : 0);
            Write(i == 0 ? FrameType.Headers : FrameType.Continuation, (byte)flags, streamId, fragments[i]);
        }

        return answer;
    }

    /// <summary>Opens a gRPC call, and sends one message on it.</summary>
    public Answer Call(int streamId, string path, IMessage request, string contentType = TwoWays.Direct, bool isLast = true)
    {
        Answer answer = Open(streamId, HeaderWriter.Block(CallHeaders(path, contentType)));
        WriteData(streamId, TwoWays.Framed(request), isLast);
        return answer;
    }

    public static (string Name, string Value)[] CallHeaders(string path, string contentType = TwoWays.Direct) =>
        [(":method", "POST"), (":scheme", "http"), (":path", path), (":authority", "localhost"), ("content-type", contentType), ("te", "trailers")];

    public static byte[] Get(string path) => HeaderWriter.Block((":method", "GET"), (":scheme", "http"), (":path", path), (":authority", "localhost"));

    /// <summary>Whether the member's connection window allows <see cref="WriteData"/> this much.</summary>
    public bool MaySend(int bytes) => _sendWindow >= bytes;

    public void WriteData(int streamId, byte[] data, bool isLast)
    {
        _sendWindow -= data.Length;
        byte[][] pieces = [.. data.Chunk(Frame.MaxPayloadBytes)];
        for (int i = 0; i < pieces.Length; i++)
        {
            Write(FrameType.Data, isLast && i == pieces.Length - 1 ? Frame.EndStream : (byte)0, streamId, pieces[i]);
        }
    }

    /// <summary>Fails when the connection ends first.</summary>
    public void ReadUntil(Func<bool> isDone)
    {
        while (!isDone())
        {
            (Frame frame, byte[] payload) = Assert.NotNull(Read());
            Assert.False(frame.Type == FrameType.GoAway, $"GOAWAY: {Encoding.ASCII.GetString(payload)}");
        }
    }

    /// <summary>Returns when the member has handled every frame that was written.</summary>
    public void Ping()
    {
        int before = _pingAcks;
        Write(FrameType.Ping, 0, 0, new byte[sizeof(long)]);
        ReadUntil(() => _pingAcks > before);
    }

    public void AnswerPing()
    {
        Write(FrameType.Ping, Frame.Ack, 0, UnansweredPing);
        UnansweredPing = null;
    }

    /// <summary>Returns when the member has closed the connection.</summary>
    public void ReadToEnd()
    {
        while (ReadFrame() is not null)
        {
        }
    }

    /// <summary>Sends WINDOW_UPDATE; stream 0 for the connection.</summary>
    public void AddWindow(int streamId, int bytes)
    {
        _window += streamId == 0 ? bytes : 0;
        if (_answers.TryGetValue(streamId, out Answer? answer))
        {
            answer.Window += bytes;
        }

        Write(FrameType.WindowUpdate, streamId, bytes);
    }

    /// <summary>Reads a frame and counts it; null when the member has closed the connection.</summary>
    public (Frame Frame, byte[] Payload)? Read()
    {
        (Frame Frame, byte[] Payload)? read = ReadFrame();
        if (read is var (frame, payload))
        {
            Take(frame, payload);
        }

        return read;
    }

    /// <summary>The reason that the member gives for closing the connection. It may first answer on streams that were opened by raw bytes.</summary>
    public (Http2Error Error, string Reason) ReadGoAway()
    {
        while (ReadFrame() is var (frame, payload))
        {
            if (frame.Type == FrameType.GoAway)
            {
                return ((Http2Error)BinaryPrimitives.ReadInt32BigEndian(payload.AsSpan(4)), Encoding.ASCII.GetString(payload.AsSpan(8)));
            }
        }

        throw new InvalidOperationException("The connection was closed without a word.");
    }

    /// <summary>Reads a frame; null when the member has closed the connection.</summary>
    private (Frame Frame, byte[] Payload)? ReadFrame()
    {
        byte[] head = new byte[Frame.HeaderBytes];
        try
        {
            if (_stream.ReadAtLeast(head, head.Length, throwOnEndOfStream: false) < head.Length)
            {
                return null;
            }
        }
        catch (IOException exception) when (exception.InnerException is not SocketException { SocketErrorCode: SocketError.TimedOut or SocketError.WouldBlock })
        {
            return null;
        }

        int typeAndLength = BinaryPrimitives.ReadInt32BigEndian(head);
        var frame = new Frame(typeAndLength >>> 8, (FrameType)typeAndLength, head[4], BinaryPrimitives.ReadInt32BigEndian(head.AsSpan(5)));
        Assert.InRange(frame.Length, 0, Frame.MaxPayloadBytes);
        byte[] payload = new byte[frame.Length];
        _stream.ReadExactly(payload);
        return (frame, payload);
    }

    private void Take(Frame frame, byte[] payload)
    {
        _sendWindow += frame is { Type: FrameType.WindowUpdate, StreamId: 0 } ? Frame.Read31Bits(payload) : 0;
        if (frame is { Type: FrameType.WindowUpdate, StreamId: > 0 })
        {
            _answers.GetValueOrDefault(frame.StreamId)?.Granted += Frame.Read31Bits(payload);
        }

        _pingAcks += frame is { Type: FrameType.Ping, IsAck: true } ? 1 : 0;
        UnansweredPing = frame is { Type: FrameType.Ping, IsAck: false } ? payload : UnansweredPing;
        if (frame.Type == FrameType.RstStream)
        {
            _answers[frame.StreamId].Reset ??= (Http2Error)BinaryPrimitives.ReadInt32BigEndian(payload);
        }

        if (frame.Type is not (FrameType.Data or FrameType.Headers))
        {
            return;
        }

        Answer answer = _answers[frame.StreamId];
        Assert.False(answer.IsOver && answer.Reset is null, "more on a stream that has ended");
        if (frame.Type == FrameType.Data)
        {
            Assert.True(answer.Headers.ContainsKey(":status"), "data before headers");
            _window -= frame.Length;
            answer.Window -= frame.Length;
            Assert.True(_window >= 0 && answer.Window >= 0, "DATA beyond the window");
            answer.Body.AddRange(payload);
        }
        else
        {
            // Nothing that a member says is longer than a frame.
            Assert.True(frame.EndsHeaders);
            List<HeaderField> fields = [];
            _headers.Read(payload, fields);
            fields.ForEach(field => answer.Headers[field.NameText] = field.ValueText);
        }

        answer.IsOver |= frame.EndsStream;
    }

    /// <summary>What has come of a request.</summary>
    internal sealed class Answer
    {
        public Dictionary<string, string> Headers { get; } = [];

        public List<byte> Body { get; } = [];

        public long Window { get; set; }

        /// <summary>What the member has added to the window for the request.</summary>
        public long Granted { get; set; }

        public bool IsOver { get; set; }

        public Http2Error? Reset { get; set; }

        public bool HasEnded => IsOver || Reset is not null;

        public string? GrpcStatus => Headers.GetValueOrDefault("grpc-status");
    }
}

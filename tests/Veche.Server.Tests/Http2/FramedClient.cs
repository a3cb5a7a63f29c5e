using System.Buffers.Binary;
using System.Net.Sockets;
using Veche.Server.Http2;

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
    private long _room = ClientStreams.FirstRoom;
    private int _streamRoom = ClientStreams.FirstRoom;

    public FramedClient(string address)
    {
        var url = new Uri(address);
        _socket.Connect(url.Host, url.Port);
        _stream = new NetworkStream(_socket);
        _stream.Write(Frame.Preface);
    }

    public void Dispose()
    {
        _stream.Dispose();
        _socket.Dispose();
    }

    public void Write(FrameType type, byte flags, int streamId, ReadOnlySpan<byte> payload)
    {
        byte[] frame = new byte[Frame.HeadBytes + payload.Length];
        new Frame(payload.Length, type, flags, streamId).Write(frame);
        payload.CopyTo(frame.AsSpan(Frame.HeadBytes));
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

    /// <summary>Says what there is room for on each stream. Only more than before: what is under way may still go by the old number.</summary>
    public void SetRoomOfStreams(int bytes)
    {
        Span<byte> setting = stackalloc byte[Settings.EntryBytes];
        Settings.Write(setting, Setting.InitialWindowSize, bytes);
        foreach (Answer answer in _answers.Values)
        {
            answer.Room += bytes - _streamRoom;
        }

        _streamRoom = bytes;
        Write(FrameType.Settings, 0, 0, setting);
    }

    /// <summary>Begins a request, and returns what will come of it.</summary>
    public Answer Open(int streamId, byte[] headers)
    {
        var answer = new Answer { Room = _streamRoom };
        _answers.Add(streamId, answer);
        Write(FrameType.Headers, Frame.EndHeaders, streamId, headers);
        return answer;
    }

    /// <summary>Makes room for more; 0 for the connection.</summary>
    public void Widen(int streamId, int bytes)
    {
        _room += streamId == 0 ? bytes : 0;
        if (_answers.TryGetValue(streamId, out Answer? answer))
        {
            answer.Room += bytes;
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
    public Http2Error ReadFarewell()
    {
        while (ReadFrame() is var (frame, payload))
        {
            if (frame.Type == FrameType.GoAway)
            {
                return (Http2Error)BinaryPrimitives.ReadInt32BigEndian(payload.AsSpan(4));
            }
        }

        throw new InvalidOperationException("The connection was closed without a word.");
    }

    /// <summary>Reads a frame; null when the member has closed the connection.</summary>
    private (Frame Frame, byte[] Payload)? ReadFrame()
    {
        byte[] head = new byte[Frame.HeadBytes];
        try
        {
            if (_stream.ReadAtLeast(head, head.Length, throwOnEndOfStream: false) < head.Length)
            {
                return null;
            }
        }
        catch (IOException)
        {
            return null;
        }

        int typeAndLength = BinaryPrimitives.ReadInt32BigEndian(head);
        var frame = new Frame(typeAndLength >>> 8, (FrameType)typeAndLength, head[4], BinaryPrimitives.ReadInt32BigEndian(head.AsSpan(5)));
        Assert.InRange(frame.Length, 0, Frame.MostBytes);
        byte[] payload = new byte[frame.Length];
        _stream.ReadExactly(payload);
        return (frame, payload);
    }

    private void Take(Frame frame, byte[] payload)
    {
        if (frame.Type == FrameType.Reset)
        {
            _answers[frame.StreamId].Reset = (Http2Error)BinaryPrimitives.ReadInt32BigEndian(payload);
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
            _room -= frame.Length;
            answer.Room -= frame.Length;
            Assert.True(_room >= 0 && answer.Room >= 0, "more than there was room for");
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

        public long Room { get; set; }

        public bool IsOver { get; set; }

        public Http2Error? Reset { get; set; }
    }
}

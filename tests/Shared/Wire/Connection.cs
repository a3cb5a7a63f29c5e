using System.Buffers.Binary;
using System.Net.Sockets;

namespace Veche.Load.Wire;

/// <summary>
/// gRPC calls on one HTTP/2 connection (RFC 9113), as cheap as a client can be: one thread owns it, writes what it has to say in one go, and waits in the socket
/// for what comes back. Everything the server asks of a client is done: settings, pings, and no more data than it has room for.
/// </summary>
internal sealed class Connection : IDisposable
{
    /// <summary>The longest message of a request. What every server has room for at any time.</summary>
    public const int LongestMessage = 40_000;

    private const int HeaderBytes = 9;
    private const int LongestFrame = 16_384;
    private const int LongestBuffer = 256 << 10;
    private const int Window = int.MaxValue;
    private const int FirstWindow = 65_535;
    private const int EndStream = 1;
    private const int Acknowledged = 1;
    private const int EndHeaders = 4;
    private const int Padded = 8;
    private const int Priority = 32;

    private readonly Socket _socket;
    private readonly RequestHeaders _headers;
    private readonly Dictionary<int, Call> _calls = [];
    private readonly Queue<(int Stream, byte[] Message, bool IsLast)> _held = [];
    private byte[] _received = new byte[HeaderBytes + LongestFrame];
    private int _begin;
    private int _end;
    private bool _isFull;
    private byte[] _sending = new byte[1 << 10];
    private int _length;
    private int _nextStream = 1;
    private long _room = FirstWindow;
    private long _taken;

    public Connection(Uri endpoint, IReadOnlyList<(string Name, string Value)> metadata)
    {
        _headers = new RequestHeaders(endpoint.Authority, metadata);
        _socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true, ReceiveTimeout = 60_000, SendTimeout = 60_000 };
        _socket.Connect(endpoint.Host, endpoint.Port);
        Append("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8);
        Span<byte> settings = stackalloc byte[12];
        // No table of earlier headers, no limit to a stream's data.
        BinaryPrimitives.WriteUInt16BigEndian(settings, 1);
        BinaryPrimitives.WriteUInt32BigEndian(settings[2..], 0);
        BinaryPrimitives.WriteUInt16BigEndian(settings[6..], 4);
        BinaryPrimitives.WriteUInt32BigEndian(settings[8..], Window);
        Frame(FrameType.Settings, 0, 0, settings);
        GiveRoom(Window - FirstWindow);
        Flush();
    }

    private enum FrameType : byte
    {
        Data = 0,
        Headers = 1,
        ResetStream = 3,
        Settings = 4,
        Ping = 6,
        GoAway = 7,
        WindowUpdate = 8,
        Continuation = 9,
    }

    /// <summary>Begins a call. It is on its way with the next <see cref="Flush"/>.</summary>
    public void Open(Call call, string path, ReadOnlySpan<byte> message, bool isLast)
    {
        call.Stream = _nextStream;
        _nextStream += 2;
        _calls.Add(call.Stream, call);
        Frame(FrameType.Headers, EndHeaders, call.Stream, _headers.For(path));
        Send(call, message, isLast);
    }

    /// <summary>One more message of a call.</summary>
    public void Send(Call call, ReadOnlySpan<byte> message, bool isLast)
    {
        if (_held.Count > 0 || _room < message.Length + Call.PrefixBytes)
        {
            _held.Enqueue((call.Stream, message.ToArray(), isLast));
            return;
        }

        Message(call.Stream, message, isLast);
    }

    public void Flush()
    {
        for (int sent = 0; sent < _length;)
        {
            sent += _socket.Send(_sending.AsSpan(sent, _length - sent));
        }

        _length = 0;
    }

    /// <summary>Waits until something has come, and gives the calls what is theirs.</summary>
    public void Receive()
    {
        if (_begin > 0)
        {
            _received.AsSpan(_begin, _end - _begin).CopyTo(_received);
            (_begin, _end) = (0, _end - _begin);
        }

        if (_isFull && _received.Length < LongestBuffer)
        {
            Array.Resize(ref _received, 2 * _received.Length);
        }

        int count = _socket.Receive(_received.AsSpan(_end));
        if (count == 0)
        {
            throw new IOException("the server has closed the connection");
        }

        _end += count;
        _isFull = _end == _received.Length;
        while (_end - _begin >= HeaderBytes)
        {
            ReadOnlySpan<byte> header = _received.AsSpan(_begin, HeaderBytes);
            int length = (header[0] << 16) | (header[1] << 8) | header[2];
            if (length > LongestFrame)
            {
                throw new IOException($"the server sent a frame of {length} bytes, which nobody allowed");
            }

            if (_end - _begin - HeaderBytes < length)
            {
                break;
            }

            _begin += HeaderBytes + length;
            Take((FrameType)header[3], header[4], BinaryPrimitives.ReadInt32BigEndian(header[5..]) & int.MaxValue, _received.AsSpan(_begin - length, length));
        }
    }

    public void Dispose() => _socket.Dispose();

    private void Take(FrameType type, int flags, int stream, ReadOnlySpan<byte> content)
    {
        switch (type)
        {
            case FrameType.Data:
                _taken += content.Length;
                if (_taken > Window / 2)
                {
                    GiveRoom((int)_taken);
                    _taken = 0;
                }

                if (_calls.TryGetValue(stream, out Call? answered))
                {
                    answered.Receive(Unpadded(content, flags));
                }

                EndIf((flags & EndStream) != 0, stream, GrpcStatus.Missing);
                break;
            case FrameType.Headers:
                if ((flags & EndHeaders) == 0 || (flags & Priority) != 0)
                {
                    throw new IOException("the server sent headers in several frames, or with a priority: this client does not read them");
                }

                if ((flags & EndStream) != 0)
                {
                    EndIf(true, stream, GrpcStatus.Read(Unpadded(content, flags)));
                }

                break;
            case FrameType.ResetStream:
                EndIf(_calls.ContainsKey(stream), stream, GrpcStatus.Reset);
                break;
            case FrameType.Settings when (flags & Acknowledged) == 0:
                Frame(FrameType.Settings, Acknowledged, 0, []);
                break;
            case FrameType.Ping when (flags & Acknowledged) == 0:
                Frame(FrameType.Ping, Acknowledged, 0, content);
                break;
            case FrameType.GoAway:
                throw new IOException("the server wants no more requests on this connection");
            case FrameType.WindowUpdate when stream == 0:
                _room += BinaryPrimitives.ReadInt32BigEndian(content);
                while (_held.TryPeek(out (int Stream, byte[] Message, bool IsLast) next) && _room >= next.Message.Length + Call.PrefixBytes)
                {
                    _held.Dequeue();
                    Message(next.Stream, next.Message, next.IsLast);
                }

                break;
        }
    }

    private void EndIf(bool isOver, int stream, int status)
    {
        if (isOver && _calls.Remove(stream, out Call? call))
        {
            call.Stream = 0;
            call.OnEnd(status);
        }
    }

    private static ReadOnlySpan<byte> Unpadded(ReadOnlySpan<byte> content, int flags) => (flags & Padded) == 0 ? content : content[1..^content[0]];

    private void Message(int stream, ReadOnlySpan<byte> message, bool isLast)
    {
        _room -= message.Length + Call.PrefixBytes;
        Span<byte> prefix = stackalloc byte[Call.PrefixBytes];
        prefix[0] = 0;
        BinaryPrimitives.WriteInt32BigEndian(prefix[1..], message.Length);
        int first = Math.Min(message.Length, LongestFrame - Call.PrefixBytes);
        ReadOnlySpan<byte> rest = message[first..];
        FrameHeader(FrameType.Data, isLast && rest.IsEmpty ? EndStream : 0, stream, Call.PrefixBytes + first);
        Append(prefix);
        Append(message[..first]);
        while (!rest.IsEmpty)
        {
            ReadOnlySpan<byte> next = rest[..Math.Min(rest.Length, LongestFrame)];
            rest = rest[next.Length..];
            Frame(FrameType.Data, isLast && rest.IsEmpty ? EndStream : 0, stream, next);
        }
    }

    private void GiveRoom(int bytes)
    {
        Span<byte> more = stackalloc byte[4];
        BinaryPrimitives.WriteInt32BigEndian(more, bytes);
        Frame(FrameType.WindowUpdate, 0, 0, more);
    }

    private void Frame(FrameType type, int flags, int stream, ReadOnlySpan<byte> content)
    {
        FrameHeader(type, flags, stream, content.Length);
        Append(content);
    }

    private void FrameHeader(FrameType type, int flags, int stream, int length)
    {
        Span<byte> header = stackalloc byte[HeaderBytes];
        BinaryPrimitives.WriteInt32BigEndian(header, (length << 8) | (int)type);
        header[4] = (byte)flags;
        BinaryPrimitives.WriteInt32BigEndian(header[5..], stream);
        Append(header);
    }

    private void Append(ReadOnlySpan<byte> bytes)
    {
        if (_sending.Length - _length < bytes.Length)
        {
            Array.Resize(ref _sending, Math.Max(2 * _sending.Length, _length + bytes.Length));
        }

        bytes.CopyTo(_sending.AsSpan(_length));
        _length += bytes.Length;
    }
}

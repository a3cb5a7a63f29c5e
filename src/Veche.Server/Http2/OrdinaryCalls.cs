using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;

namespace Veche.Server.Http2;

/// <summary>
/// The calls of a connection that are not answered directly. They go on to Kestrel over a connection of their own in memory, on which this is the client. Kestrel
/// sees the client's limits for each stream, and enforces its own; what concerns the whole connection stays outside.
/// </summary>
internal sealed class OrdinaryCalls : IAsyncDisposable
{
    /// <summary>Data that may be on its way out, or wait until the client has room.</summary>
    private const int MostBytesSent = 1 << 20;

    /// <summary>What Kestrel may not have read yet. Flow control bounds only data, and a few bytes of a client can stand for kilobytes of headers.</summary>
    public const int MostBytesUnread = 32 << 20;

    private readonly Lock _lock = new();
    private readonly ClientStreams _client;
    private readonly InnerConnection _connection;
    private readonly PipeWriter _output;
    private readonly PipeReader _input;
    private readonly Dictionary<int, ClientStream> _streams = [];
    private readonly Action<int> _widened;
    private readonly Action<Http2Error> _broken;
    private readonly Task _served;
    private readonly Task _relayed;
    private int _lastId = -1;
    private int _sentBytes;
    private bool _hasBegun;
    private bool _isOver;

    /// <param name="client">What is sent to the client.</param>
    /// <param name="outer">The client's connection.</param>
    /// <param name="serve">Kestrel.</param>
    /// <param name="widened">Told how much more the client may send on the whole connection.</param>
    /// <param name="broken">Told when Kestrel has ended the connection, mostly because of what the client said, and why.</param>
    public OrdinaryCalls(
        ClientStreams client, ConnectionContext outer, ConnectionDelegate serve, Action<int> widened, Action<Http2Error> broken)
    {
        _widened = widened;
        _broken = broken;
        _client = client;
        var requests = new Pipe(new PipeOptions(pauseWriterThreshold: MostBytesUnread, useSynchronizationContext: false));
        var answers = new Pipe(new PipeOptions(useSynchronizationContext: false));
        _output = requests.Writer;
        _input = answers.Reader;
        _connection = new InnerConnection(outer, requests.Reader, answers.Writer, () => broken(Http2Error.Internal));
        _connection.Features.Set(this);
        lock (_lock)
        {
            _output.Write(Frame.Preface);
            SetRoomOfStreams(client.RoomOfStream);
            AddNumber(FrameType.WindowUpdate, 0, MostBytesSent - ClientStreams.FirstRoom);
        }

        _served = Task.Run(() => serve(_connection));
        _relayed = Task.Run(RelayAsync);
    }

    /// <summary>What is sent to the client.</summary>
    public ClientStreams Client => _client;

    /// <summary>Passes on a request.</summary>
    /// <param name="stream">The client's.</param>
    /// <param name="fields">Its headers.</param>
    /// <param name="isLast">No body follows.</param>
    public void Open(ClientStream stream, IReadOnlyList<HeaderField> fields, bool isLast)
    {
        // Numbers have to grow, and a call that turns out not to be a direct one comes late.
        _lastId += 2;
        int room = _client.HandOver(stream, _lastId);
        lock (_lock)
        {
            _streams.Add(_lastId, stream);
        }

        SendHeaders(stream, fields, isLast);
        if (room > 0)
        {
            Widen(stream, room);
        }
    }

    /// <summary>Passes on headers: the first, or the last behind the body.</summary>
    public void SendHeaders(ClientStream stream, IReadOnlyList<HeaderField> fields, bool isLast)
    {
        byte[] block = new byte[fields.Sum(static field => HeaderWriter.MostBytes(field.Name.Length, field.Value.Length))];
        int length = 0;
        foreach (HeaderField field in fields)
        {
            length += HeaderWriter.Write(block.AsSpan(length), field.Name, field.Value);
        }

        lock (_lock)
        {
            FrameType type = FrameType.Headers;
            for (int sent = 0; sent < length || type == FrameType.Headers; type = FrameType.Continuation)
            {
                int piece = Math.Min(length - sent, Frame.MostBytes);
                byte flags = sent + piece == length ? Frame.EndHeaders : (byte)0;
                Add(type, (byte)(flags | (isLast && type == FrameType.Headers ? Frame.EndStream : 0)), stream.OrdinaryId, block.AsSpan(sent, piece));
                sent += piece;
            }
        }
    }

    /// <summary>Passes on a piece of a body.</summary>
    public void SendData(ClientStream stream, ReadOnlySpan<byte> data, bool isLast)
    {
        lock (_lock)
        {
            do
            {
                ReadOnlySpan<byte> piece = data[..Math.Min(data.Length, Frame.MostBytes)];
                data = data[piece.Length..];
                Add(FrameType.Data, isLast && data.IsEmpty ? Frame.EndStream : (byte)0, stream.OrdinaryId, piece);
            }
            while (!data.IsEmpty);
        }
    }

    /// <summary>The client has ended a stream.</summary>
    public void Reset(ClientStream stream, int error)
    {
        lock (_lock)
        {
            AddNumber(FrameType.Reset, stream.OrdinaryId, error);
        }
    }

    /// <summary>The client has room for more on a stream.</summary>
    public void Widen(ClientStream stream, int bytes)
    {
        lock (_lock)
        {
            AddNumber(FrameType.WindowUpdate, stream.OrdinaryId, bytes);
        }
    }

    /// <summary>The client has said what it has room for on each stream.</summary>
    public void SetRoomOfStreams(int bytes)
    {
        Span<byte> setting = stackalloc byte[Settings.EntryBytes];
        Settings.Write(setting, Setting.InitialWindowSize, bytes);
        lock (_lock)
        {
            Add(FrameType.Settings, 0, 0, setting);
        }
    }

    /// <summary>Data has left, or nobody wants it any more: there may be as much again.</summary>
    public void HasSent(int bytes)
    {
        lock (_lock)
        {
            _sentBytes += bytes;
            if (_sentBytes > MostBytesSent / 4)
            {
                AddNumber(FrameType.WindowUpdate, 0, _sentBytes);
                _sentBytes = 0;
            }
        }
    }

    /// <summary>The client's stream has ended.</summary>
    public void Forget(ClientStream stream)
    {
        lock (_lock)
        {
            _streams.Remove(stream.OrdinaryId);
        }
    }

    /// <summary>The client is gone. Returns when nothing is done for it any more.</summary>
    public async ValueTask DisposeAsync()
    {
        lock (_lock)
        {
            // Kestrel's last frames still come, and the answers to them have no reader.
            _isOver = true;
        }

        _connection.End();
        await _output.CompleteAsync(new ConnectionResetException("The client has disconnected.")).ConfigureAwait(false);
        await _relayed.ConfigureAwait(false);
        await _served.ConfigureAwait(false);
        _connection.Dispose();
    }

    /// <summary>Under the lock. It never waits: a client that is too far ahead of Kestrel loses its connection.</summary>
    private void Add(FrameType type, byte flags, int streamId, ReadOnlySpan<byte> payload)
    {
        if (_isOver)
        {
            return;
        }

        new Frame(payload.Length, type, flags, streamId).Write(_output.GetSpan(Frame.HeadBytes));
        _output.Advance(Frame.HeadBytes);
        _output.Write(payload);
        ValueTask<FlushResult> flushed = _output.FlushAsync();
        if (!flushed.IsCompleted)
        {
            _broken(Http2Error.EnhanceYourCalm);
        }
    }

    private void AddNumber(FrameType type, int streamId, int number)
    {
        Span<byte> payload = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(payload, number);
        Add(type, 0, streamId, payload);
    }

    /// <summary>The client's stream, by the number that Kestrel knows; null when it has ended.</summary>
    public ClientStream? Find(int id)
    {
        lock (_lock)
        {
            return _streams.GetValueOrDefault(id);
        }
    }

    private async Task RelayAsync()
    {
        byte[] scratch = [];
        var block = new ArrayBufferWriter<byte>();
        bool endsStream = false;
        while (true)
        {
            ReadResult read = await _input.ReadAsync().ConfigureAwait(false);
            ReadOnlySequence<byte> buffer = read.Buffer;
            while (Frame.TryTake(ref buffer, ref scratch, out Frame frame, out ReadOnlySpan<byte> payload))
            {
                if (frame.Type is FrameType.Headers or FrameType.Continuation)
                {
                    endsStream = frame.Type == FrameType.Headers ? frame.EndsStream : endsStream;
                    block.Write(payload);
                    if (frame.EndsHeaders)
                    {
                        if (Find(frame.StreamId) is { } stream)
                        {
                            _client.SendHeaders(stream, block.WrittenSpan, endsStream);
                        }

                        block.ResetWrittenCount();
                    }
                }
                else
                {
                    Relay(frame, payload);
                }
            }

            _client.Flush();
            _input.AdvanceTo(buffer.Start, buffer.End);
            if (read.IsCompleted)
            {
                break;
            }

            if (_client.IsBehind)
            {
                await _client.SentAsync().ConfigureAwait(false);
            }
        }

        await _input.CompleteAsync().ConfigureAwait(false);
        _broken(Http2Error.Internal);
    }

    private void Relay(Frame frame, ReadOnlySpan<byte> payload)
    {
        int number = payload.Length >= sizeof(int) ? BinaryPrimitives.ReadInt32BigEndian(payload) : 0;
        switch (frame.Type)
        {
            case FrameType.Data when Find(frame.StreamId) is { } stream:
                _client.SendData(stream, payload, frame.EndsStream);
                break;
            case FrameType.Data:
                HasSent(payload.Length);
                break;
            case FrameType.Reset when Find(frame.StreamId) is { } stream:
                _client.Reset(stream, (Http2Error)number);
                break;
            case FrameType.WindowUpdate when frame.StreamId == 0:
                // What Kestrel has room for at the start, the client was told before.
                if (_hasBegun)
                {
                    _widened(number);
                }

                _hasBegun = true;
                break;
            case FrameType.WindowUpdate when Find(frame.StreamId) is { } stream:
                _client.Write(FrameType.WindowUpdate, stream.Id, number);
                break;
            case FrameType.Settings or FrameType.Ping when !frame.IsAck:
                lock (_lock)
                {
                    Add(frame.Type, Frame.Ack, 0, frame.Type == FrameType.Ping ? payload : default);
                }

                break;
            case FrameType.GoAway when BinaryPrimitives.ReadInt32BigEndian(payload[4..]) is var error and not 0:
                _broken((Http2Error)error);
                break;
        }
    }
}

using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;

namespace Veche.Server.Http2;

/// <summary>
/// An HTTP/2 connection in memory to Kestrel, for the calls of a client that are not answered directly. The front is the client on it. Windows,
/// settings and pings do not pass through. Nor do request bodies: handlers read them from the call's spool.
/// Its lock is taken after that of <see cref="ClientStreams"/>.
/// </summary>
internal sealed class FallbackConnection : IAsyncDisposable
{
    /// <summary>With this much that Kestrel has not read, the client's connection is not read either.</summary>
    public const int MaxUnreadBytes = 256 << 10;

    /// <summary>Kestrel gets its windows back in these steps.</summary>
    public const int WindowStepBytes = 1 << 20;

    /// <summary>
    /// Kestrel's windows never run out; <see cref="PacedResponse"/> holds handlers back instead. A WINDOW_UPDATE for an empty window can race with the end of
    /// the response, and Kestrel then never sends the response of the next call that reuses the stream object (dotnet/aspnetcore#53736).
    /// </summary>
    private const int ResponseWindow = 1 << 30;

    private readonly Lock _lock = new();
    private readonly ClientStreams _client;
    private readonly InnerConnection _connection;
    private readonly Pipe _requests = new(
        new PipeOptions(pauseWriterThreshold: MaxUnreadBytes, resumeWriterThreshold: MaxUnreadBytes / 2, useSynchronizationContext: false));
    private readonly Pipe _responses = new(new PipeOptions(useSynchronizationContext: false));

    /// <summary>The streams that are open at Kestrel. A frame for any other would be a connection error there.</summary>
    private readonly Dictionary<int, ClientStream> _streams = [];
    private readonly Action<Violation> _failed;
    private readonly Task _served;
    private readonly Task _relayed;
    private int _lastId = -1;
    private int _relayedBytes;
    private volatile bool _isBehind;
    private volatile bool _isClosed;

    /// <param name="client">The sending side of the client's connection.</param>
    /// <param name="outer">The client's connection.</param>
    /// <param name="kestrel">Serves a connection.</param>
    /// <param name="failed">Called when Kestrel ends the connection.</param>
    public FallbackConnection(ClientStreams client, ConnectionContext outer, ConnectionDelegate kestrel, Action<Violation> failed)
    {
        _client = client;
        _failed = failed;
        _connection = new InnerConnection(outer, _requests.Reader, _responses.Writer, () => Fail(Http2Error.InternalError));
        _connection.Features.Set(this);
        lock (_lock)
        {
            _requests.Writer.Write(Frame.Preface);
            Span<byte> setting = stackalloc byte[Settings.EntryBytes];
            Settings.Write(setting, Setting.InitialWindowSize, ResponseWindow);
            Add(FrameType.Settings, 0, 0, setting);
            AddNumber(FrameType.WindowUpdate, 0, ResponseWindow - ClientStreams.DefaultWindow);
        }

        _served = Task.Run(() => ServeAsync(kestrel));
        _relayed = Task.Run(RelayAsync);
    }

    /// <summary>The sending side of the client's connection.</summary>
    public ClientStreams Client => _client;

    /// <summary>Kestrel has <see cref="MaxUnreadBytes"/> to read.</summary>
    public bool IsBehind => _isBehind;

    /// <summary>Returns when Kestrel has read enough. Only for the connection's reader.</summary>
    public async Task CaughtUpAsync()
    {
        ValueTask<FlushResult> flush;
        lock (_lock)
        {
            flush = _requests.Writer.FlushAsync();
        }

        await flush.ConfigureAwait(false);
        _isBehind = false;
    }

    /// <summary>The client's stream, by the identifier that Kestrel knows; null when it has ended.</summary>
    public ClientStream? Find(int id)
    {
        lock (_lock)
        {
            return _streams.GetValueOrDefault(id);
        }
    }

    /// <summary>Passes on the headers of a request. Only for the connection's reader.</summary>
    /// <param name="stream">The client's stream.</param>
    /// <param name="fields">The headers, which <see cref="FieldRules"/> has passed.</param>
    /// <param name="isLast">No body follows.</param>
    public void Open(ClientStream stream, HeaderField[] fields, bool isLast)
    {
        // Identifiers must increase, and a call that turns out not to be direct comes late.
        _lastId += 2;
        _client.HandOver(stream, _lastId);
        ReadOnlySpan<byte> block = HeaderWriter.Block(Array.FindAll(fields, static field => field.NameText != "content-length"));
        lock (_lock)
        {
            _streams.Add(_lastId, stream);
            FrameType type = FrameType.Headers;
            byte flags = isLast ? Frame.EndStream : (byte)0;
            do
            {
                int length = Math.Min(block.Length, Frame.MaxPayloadBytes);
                flags |= length == block.Length ? Frame.EndHeaders : (byte)0;
                Add(type, flags, _lastId, block[..length]);
                block = block[length..];
                type = FrameType.Continuation;
                flags = 0;
            }
            while (!block.IsEmpty);
        }
    }

    /// <summary>Passes on the end of a request.</summary>
    public void EndRequest(ClientStream stream)
    {
        lock (_lock)
        {
            if (_streams.ContainsKey(stream.FallbackId))
            {
                Add(FrameType.Data, Frame.EndStream, stream.FallbackId, default);
            }
        }
    }

    /// <summary>The client's stream is closed.</summary>
    /// <param name="stream">The stream.</param>
    /// <param name="isCancelled">It did not end with END_STREAM in both directions.</param>
    public void Close(ClientStream stream, bool isCancelled)
    {
        lock (_lock)
        {
            if (_streams.Remove(stream.FallbackId) && isCancelled)
            {
                AddNumber(FrameType.RstStream, stream.FallbackId, (int)Http2Error.Cancel);
            }
        }
    }

    /// <summary>Closes the connection. Returns when Kestrel's handlers have ended.</summary>
    public async ValueTask DisposeAsync()
    {
        lock (_lock)
        {
            _isClosed = true;
        }

        _connection.End();
        await _requests.Writer.CompleteAsync(new ConnectionResetException("The client has disconnected.")).ConfigureAwait(false);
        await _served.ConfigureAwait(false);
        await _relayed.ConfigureAwait(false);
        _connection.Dispose();
    }

    /// <summary>Kestrel leaves it to the transport to complete the pipes.</summary>
    private async Task ServeAsync(ConnectionDelegate kestrel)
    {
        try
        {
            await kestrel(_connection).ConfigureAwait(false);
        }
        finally
        {
            await _requests.Reader.CompleteAsync().ConfigureAwait(false);
            await _responses.Writer.CompleteAsync().ConfigureAwait(false);
        }
    }

    private void Fail(Http2Error error)
    {
        if (!_isClosed)
        {
            _failed(Violation.FallbackFailed(error));
        }
    }

    /// <summary>Under the lock. It never waits: the connection's reader does, in <see cref="CaughtUpAsync"/>.</summary>
    private void Add(FrameType type, byte flags, int streamId, ReadOnlySpan<byte> payload)
    {
        if (_isClosed)
        {
            return;
        }

        PipeWriter output = _requests.Writer;
        new Frame(payload.Length, type, flags, streamId).Write(output.GetSpan(Frame.HeaderBytes));
        output.Advance(Frame.HeaderBytes);
        output.Write(payload);
        ValueTask<FlushResult> flush = output.FlushAsync();
        if (!flush.IsCompleted)
        {
            _isBehind = true;
        }
    }

    private void AddNumber(FrameType type, int streamId, int number)
    {
        Span<byte> payload = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(payload, number);
        Add(type, 0, streamId, payload);
    }

    /// <summary>Never waits for the client. Otherwise Kestrel's RST_STREAM could wait here until Kestrel has forgotten the stream.</summary>
    private async Task RelayAsync()
    {
        PipeReader input = _responses.Reader;
        byte[] scratch = [];
        var block = new ArrayBufferWriter<byte>();
        bool endsStream = false;
        ReadResult read;
        do
        {
            read = await input.ReadAsync().ConfigureAwait(false);
            ReadOnlySequence<byte> buffer = read.Buffer;
            while (Frame.TryRead(ref buffer, ref scratch, out Frame frame, out ReadOnlySpan<byte> payload))
            {
                if (frame.Type is not (FrameType.Headers or FrameType.Continuation))
                {
                    Relay(frame, payload);
                    continue;
                }

                endsStream = frame.Type == FrameType.Headers ? frame.EndsStream : endsStream;
                block.Write(payload);
                if (frame.EndsHeaders)
                {
                    RelayHeaders(frame.StreamId, block.WrittenSpan, endsStream);
                    block.ResetWrittenCount();
                }
            }

            _client.Flush();
            input.AdvanceTo(buffer.Start, buffer.End);
        }
        while (!read.IsCompleted);
        await input.CompleteAsync().ConfigureAwait(false);
        Fail(Http2Error.InternalError);
    }

    private void RelayHeaders(int streamId, ReadOnlySpan<byte> block, bool isLast)
    {
        if (Find(streamId) is { } stream)
        {
            _client.SendHeaders(stream, block, isLast);
        }
    }

    private void RelayData(Frame frame, ReadOnlySpan<byte> data)
    {
        ClientStream? stream;
        lock (_lock)
        {
            _relayedBytes = ReturnWindow(0, _relayedBytes + data.Length);
            if (!_streams.TryGetValue(frame.StreamId, out stream))
            {
                return;
            }

            stream.RelayedBytes = ReturnWindow(frame.StreamId, stream.RelayedBytes + data.Length);
        }

        _client.SendData(stream, data, frame.EndsStream);
    }

    /// <summary>Under the lock. Returns the bytes that are still owed.</summary>
    private int ReturnWindow(int streamId, int bytes)
    {
        if (bytes < WindowStepBytes)
        {
            return bytes;
        }

        AddNumber(FrameType.WindowUpdate, streamId, bytes);
        return 0;
    }

    private void Relay(Frame frame, ReadOnlySpan<byte> payload)
    {
        switch (frame.Type)
        {
            case FrameType.Data:
                RelayData(frame, payload);
                break;
            case FrameType.RstStream when Find(frame.StreamId) is { } stream:
                Close(stream, isCancelled: false);
                _client.ResetAfterResponse(stream, (Http2Error)BinaryPrimitives.ReadInt32BigEndian(payload));
                break;
            case FrameType.Settings or FrameType.Ping when !frame.IsAck:
                lock (_lock)
                {
                    Add(frame.Type, Frame.Ack, 0, frame.Type == FrameType.Ping ? payload : default);
                }

                break;
            case FrameType.GoAway:
                Fail((Http2Error)BinaryPrimitives.ReadInt32BigEndian(payload[sizeof(int)..]));
                break;
        }
    }
}

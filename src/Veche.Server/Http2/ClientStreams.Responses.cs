using Veche.Server.Limits;

namespace Veche.Server.Http2;

/// <summary>Sends responses under flow control (RFC 9113, 5.2 and 6.9). A stream that waits for its window does not hold up the others.</summary>
internal sealed partial class ClientStreams
{
    /// <summary>An HPACK dynamic table size update to 0 (RFC 7541, 6.3). The member's field blocks never use the table.</summary>
    private const byte EmptyTableUpdate = 0x20;

    /// <summary>Unsent bytes are charged in these steps, so that a client that keeps up costs no accounting.</summary>
    private const int ChargeStepBytes = 16 << 10;

    /// <summary>Streams with DATA that waits for the connection's window.</summary>
    private readonly Queue<ClientStream> _blocked = new();

    private long _connectionWindow = DefaultWindow;
    private long _queuedBytes;
    private long _chargedBytes;
    private bool _owesTableUpdate;

    /// <summary>The client's SETTINGS_INITIAL_WINDOW_SIZE.</summary>
    public int InitialWindow { get; private set; } = DefaultWindow;

    /// <summary>The DATA and HEADERS frames written so far.</summary>
    public long FramesSent { get; private set; }

    /// <summary>Sends a whole response: headers, a message, and trailers.</summary>
    /// <param name="stream">Its stream.</param>
    /// <param name="headers">A field block; empty when the headers were sent.</param>
    /// <param name="length">The length of the message; 0 for none.</param>
    /// <param name="state">What the message is written from.</param>
    /// <param name="write">Writes the message.</param>
    /// <param name="trailers">A field block.</param>
    public void SendResponse<T>(ClientStream stream, ReadOnlySpan<byte> headers, int length, T state, Action<T, Span<byte>> write, ReadOnlySpan<byte> trailers)
    {
        lock (_lock)
        {
            if (stream.IsClosed)
            {
                return;
            }

            if (!headers.IsEmpty)
            {
                SendHeaders(stream, headers, isLast: false);
            }

            if (length > 0)
            {
                AddMessage(stream, length, state, write);
            }

            SendHeaders(stream, trailers, isLast: true);
        }
    }

    /// <summary>Sends one message of a streaming response. False when the caller should await <see cref="DrainAsync"/> before the next.</summary>
    public bool SendMessage<T>(ClientStream stream, int length, T state, Action<T, Span<byte>> write)
    {
        lock (_lock)
        {
            if (stream.TakesNoMoreData)
            {
                return false;
            }

            AddMessage(stream, length, state, write);
            UpdateCharge();
            return !stream.HasQueued && !_sender.IsBehind;
        }
    }

    /// <summary>Sends a field block, behind what is queued on the stream.</summary>
    public void SendHeaders(ClientStream stream, ReadOnlySpan<byte> block, bool isLast)
    {
        lock (_lock)
        {
            if (stream.TakesNoMoreData)
            {
                return;
            }

            stream.HasResponseHeaders = true;
            stream.IsResponseComplete = isLast;
            stream.HeadersSent?.TrySetResult();
            if (stream.HasQueued)
            {
                Enqueue(stream, block, isData: false, isLast);
            }
            else
            {
                AddHeaders(stream, block, isLast);
            }

            UpdateCharge();
        }
    }

    /// <summary>Sends data as far as the windows allow, and queues the rest.</summary>
    public void SendData(ClientStream stream, ReadOnlySpan<byte> data, bool isLast)
    {
        lock (_lock)
        {
            if (stream.TakesNoMoreData)
            {
                ReturnToKestrel(stream, data.Length);
                return;
            }

            stream.IsResponseComplete = isLast;
            bool isBehindOthers = stream.HasQueued;
            int sent = isBehindOthers ? 0 : AddData(stream, data, isLast);
            if (isBehindOthers || sent < data.Length)
            {
                Enqueue(stream, data[sent..], isData: true, isLast);
                WaitForConnectionWindow(stream);
            }

            UpdateCharge();
        }
    }

    /// <summary>Sends a response without a body on a stream that was not opened.</summary>
    public void SendRefusal(int streamId, ReadOnlySpan<byte> block)
    {
        lock (_lock)
        {
            AddFieldBlock(streamId, block, isLast: true);
            UpdateCharge();
        }
    }

    /// <summary>Ends an open stream with a response without a body. False when another response has begun.</summary>
    public bool TryRefuse(ClientStream stream, ReadOnlySpan<byte> block)
    {
        lock (_lock)
        {
            if (stream.IsClosed || stream.HasResponseHeaders)
            {
                return false;
            }

            SendRefusal(stream.Id, block);
            Reset(stream.Id, Http2Error.NoError);
            return true;
        }
    }

    /// <summary>Returns when enough of a stream's data has left for more to be made.</summary>
    /// <exception cref="OperationCanceledException">The stream has ended.</exception>
    public async Task DrainAsync(ClientStream stream, CancellationToken cancellationToken)
    {
        Task? drained = null;
        lock (_lock)
        {
            if (stream.HasQueued)
            {
                drained = (stream.Drained ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            }
        }

        _sender.Flush();
        if (drained is not null)
        {
            await drained.WaitAsync(cancellationToken).ConfigureAwait(false);
        }

        if (_sender.IsBehind)
        {
            await _sender.SentAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
        }

        cancellationToken.ThrowIfCancellationRequested();
        if (stream.TakesNoMoreData)
        {
            throw new OperationCanceledException("the stream has ended");
        }
    }

    /// <exception cref="Http2Exception">The window overflows.</exception>
    public void AddConnectionWindow(int increment)
    {
        lock (_lock)
        {
            _connectionWindow += increment;
            Violation.Require(_connectionWindow <= int.MaxValue, Violation.ConnectionWindowOverflow);
            for (int turns = _blocked.Count; turns > 0 && _connectionWindow > 0; turns--)
            {
                ClientStream next = _blocked.Dequeue();
                next.WaitsForConnectionWindow = false;
                SendQueued(next);
            }
        }
    }

    /// <summary>False when the window overflows.</summary>
    public bool TryAddWindow(ClientStream stream, int increment)
    {
        lock (_lock)
        {
            stream.SendWindow += increment;
            if (stream.SendWindow > int.MaxValue)
            {
                return false;
            }

            SendQueued(stream);
            return true;
        }
    }

    /// <summary>Applies the client's settings and acknowledges them. A new initial window changes the open streams too (RFC 9113, 6.9.2).</summary>
    /// <exception cref="Http2Exception">A window overflows.</exception>
    public void Apply(Settings settings)
    {
        lock (_lock)
        {
            // The next field block after the acknowledgement must confirm a smaller table (RFC 9113, 4.3.1).
            _owesTableUpdate |= settings.HasHeaderTableSize;
            Write(FrameType.Settings, Frame.Ack, 0, default);
            if (settings.InitialWindowSize is not { } window)
            {
                return;
            }

            int change = window - InitialWindow;
            InitialWindow = window;
            foreach (ClientStream stream in _open.Values.ToList())
            {
                stream.SendWindow += change;
                Violation.Require(stream.SendWindow <= int.MaxValue, Violation.SettingsOverflowWindow);
                SendQueued(stream);
            }
        }
    }

    private void AddMessage<T>(ClientStream stream, int length, T state, Action<T, Span<byte>> write)
    {
        if (!stream.HasQueued && length <= Math.Min(Frame.MaxPayloadBytes, Math.Min(_connectionWindow, stream.SendWindow)))
        {
            write(state, _sender.AddFrame(FrameType.Data, 0, stream.Id, length));
            OnDataSent(stream, length);
            return;
        }

        byte[] message = ResponseBuffers.Rent(length);
        write(state, message.AsSpan(0, length));
        SendData(stream, message.AsSpan(0, length), isLast: false);
        ResponseBuffers.Return(message);
    }

    private void Enqueue(ClientStream stream, ReadOnlySpan<byte> bytes, bool isData, bool isLast)
    {
        stream.Queued ??= new Queue<QueuedFrame>();
        _queuedBytes += bytes.Length;
        for (; isData && bytes.Length > QueuedFrame.PooledBytes; bytes = bytes[QueuedFrame.PooledBytes..])
        {
            stream.Queued.Enqueue(new QueuedFrame(bytes[..QueuedFrame.PooledBytes], isData: true, isLast: false));
        }

        stream.Queued.Enqueue(new QueuedFrame(bytes, isData, isLast));
    }

    private void SendQueued(ClientStream stream)
    {
        if (stream.Queued is { Count: > 1 } pieces && pieces.Peek().Bytes == QueuedFrame.PooledBytes)
        {
            ExpectData(stream, Math.Min(_queuedBytes, (long)pieces.Count * QueuedFrame.PooledBytes));
        }

        while (stream.Queued is { } queued && queued.TryPeek(out QueuedFrame? next))
        {
            if (next.IsData && next.Unsent.Length > Math.Max(0, Math.Min(_connectionWindow, stream.SendWindow)))
            {
                next.Unsent = next.Unsent[AddData(stream, next.Unsent.Span, next.IsLast)..];
                WaitForConnectionWindow(stream);
                UpdateCharge();
                return;
            }

            queued.Dequeue();
            _queuedBytes -= next.Bytes;
            if (next.IsData)
            {
                AddData(stream, next.Unsent.Span, next.IsLast);
            }
            else
            {
                AddHeaders(stream, next.Unsent.Span, next.IsLast);
            }

            next.Release();
        }

        UpdateCharge();
        stream.Drained?.TrySetResult();
        stream.Drained = null;
    }

    private void DropQueued(ClientStream stream)
    {
        while (stream.Queued is { } queued && queued.TryDequeue(out QueuedFrame? dropped))
        {
            _queuedBytes -= dropped.Bytes;
            ReturnToKestrel(stream, dropped.IsData ? dropped.Unsent.Length : 0);
            dropped.Release();
        }

        UpdateCharge();
    }

    private void WaitForConnectionWindow(ClientStream stream)
    {
        if (stream.WaitsForConnectionWindow || stream.SendWindow <= 0)
        {
            return;
        }

        // Streams that were reset while they waited would pile up for as long as the window stays shut.
        if (_blocked.Count > 2 * _open.Count)
        {
            List<ClientStream> open = [.. _blocked.Where(static blocked => !blocked.IsClosed)];
            _blocked.Clear();
            open.ForEach(_blocked.Enqueue);
        }

        stream.WaitsForConnectionWindow = true;
        _blocked.Enqueue(stream);
    }

    /// <summary>Writes DATA frames as far as the windows allow; returns the bytes written.</summary>
    private int AddData(ClientStream stream, ReadOnlySpan<byte> data, bool isLast)
    {
        int fits = ExpectData(stream, data.Length);
        bool ends = isLast && fits == data.Length;
        if (fits == 0 && !ends)
        {
            return 0;
        }

        int sent = 0;
        do
        {
            int length = Math.Min(fits - sent, Frame.MaxPayloadBytes);
            byte flags = ends && sent + length == fits ? Frame.EndStream : (byte)0;
            data.Slice(sent, length).CopyTo(_sender.AddFrame(FrameType.Data, flags, stream.Id, length));
            sent += length;
            OnDataSent(stream, length);
        }
        while (sent < fits);
        if (ends)
        {
            OnEndSent(stream);
        }

        return sent;
    }

    /// <summary>Grows the sender's buffer once for as much of the data as the windows allow, and returns that.</summary>
    private int ExpectData(ClientStream stream, long bytes)
    {
        int fits = (int)Math.Clamp(Math.Min(_connectionWindow, stream.SendWindow), 0, bytes);
        _sender.Expect(fits + (((fits / Frame.MaxPayloadBytes) + Math.Sign(fits)) * Frame.HeaderBytes));
        return fits;
    }

    private void OnDataSent(ClientStream stream, int bytes)
    {
        FramesSent++;
        _connectionWindow -= bytes;
        stream.SendWindow -= bytes;
        stream.StalledSeconds = 0;
        if (stream.HasQueued)
        {
            // A queued frame stays charged until all of it is sent.
            _memory.Reading.Moved();
        }

        ReturnToKestrel(stream, bytes);
    }

    /// <summary>Kestrel may send as much again, if the data was its own.</summary>
    private void ReturnToKestrel(ClientStream stream, int bytes)
    {
        if (stream.IsRelayed)
        {
            Fallback!.ReturnWindow(bytes);
        }
    }

    private void AddHeaders(ClientStream stream, ReadOnlySpan<byte> block, bool isLast)
    {
        AddFieldBlock(stream.Id, block, isLast);
        if (isLast)
        {
            OnEndSent(stream);
        }
    }

    private void AddFieldBlock(int streamId, ReadOnlySpan<byte> block, bool isLast)
    {
        if (_owesTableUpdate)
        {
            _owesTableUpdate = false;
            block = (byte[])[EmptyTableUpdate, .. block];
        }

        FramesSent++;
        FrameType type = FrameType.Headers;
        byte flags = isLast ? Frame.EndStream : (byte)0;
        do
        {
            int length = Math.Min(block.Length, Frame.MaxPayloadBytes);
            flags |= length == block.Length ? Frame.EndHeaders : (byte)0;
            block[..length].CopyTo(_sender.AddFrame(type, flags, streamId, length));
            block = block[length..];
            type = FrameType.Continuation;
            flags = 0;
        }
        while (!block.IsEmpty);
    }

    /// <summary>The socket has taken a batch of frames. Under the lock.</summary>
    private void OnSent()
    {
        UpdateCharge();
        Fallback?.ReturnWindow(0);
    }

    /// <summary>Charges the connection for what waits for a window or for the socket.</summary>
    private void UpdateCharge()
    {
        long bytes = _queuedBytes + (_sender.UnsentBytes / ChargeStepBytes * ChargeStepBytes);
        if (bytes != _chargedBytes)
        {
            _memory.Add(0, unreadBytes: bytes - _chargedBytes);
            _chargedBytes = bytes;
        }
    }
}

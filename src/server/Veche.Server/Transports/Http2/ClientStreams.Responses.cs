using Veche.Server.Limits;

namespace Veche.Server.Http2;

/// <summary>Sends responses under flow control (RFC 9113, 5.2 and 6.9). A stream that waits for its window does not hold up the others.</summary>
internal sealed partial class ClientStreams
{
    /// <summary>An HPACK dynamic table size update to 0 (RFC 7541, 6.3). The member's field blocks never use the table.</summary>
    private const byte EmptyTableUpdate = 0x20;

    /// <summary>Unsent bytes are charged in these steps, so that a client that keeps up costs no accounting.</summary>
    private const int ChargeStepBytes = 16 << 10;

    /// <summary>Streams with DATA that waits for the connection's window or socket.</summary>
    private readonly Queue<ClientStream> _blocked = new();

    private long _connectionWindow = DefaultWindow;
    private bool _isBlocked;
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
            return !stream.HasQueued;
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

            stream.IsResponseComplete = isLast;
            stream.HeadersSent?.TrySetResult();
            if (stream.HasQueued)
            {
                stream.QueuedTrailers = block.ToArray();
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
                return;
            }

            if (_memory.IsClosed)
            {
                Reset(stream.Id, Http2Error.InternalError);
                return;
            }

            stream.IsResponseComplete = isLast;
            int sent = stream.HasQueued ? 0 : AddData(stream, data, isLast, isNew: true);
            if (sent < data.Length)
            {
                (stream.Queued ??= new Spool(_memory)).Append(data[sent..]);
                WaitForConnection(stream);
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

    /// <summary>Completes when nothing is queued on a stream any more, or it is closed.</summary>
    public Task Drained(ClientStream stream)
    {
        lock (_lock)
        {
            return stream.HasQueued ? (stream.Drained ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task : Task.CompletedTask;
        }
    }

    /// <summary>Returns when enough of a stream's data has left for more to be made.</summary>
    /// <exception cref="OperationCanceledException">The stream has ended.</exception>
    public async Task DrainAsync(ClientStream stream, CancellationToken cancellationToken)
    {
        Task drained = Drained(stream);
        _sender.Flush();
        await drained.WaitAsync(cancellationToken).ConfigureAwait(false);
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
            SendBlocked();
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
            UpdateCharge();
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

            UpdateCharge();
        }
    }

    private void AddMessage<T>(ClientStream stream, int length, T state, Action<T, Span<byte>> write)
    {
        if (!stream.HasQueued && length <= Frame.MaxPayloadBytes && SendableBytes(stream, length, isNew: true) == length)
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

    /// <summary>The streams that wait for the connection take turns.</summary>
    private void SendBlocked()
    {
        // A turn may drop closed streams from the queue, so it can be empty before the turns are used up.
        int turns = _blocked.Count;
        while (turns-- > 0 && _connectionWindow > 0 && _sender.WaitingBytes < _memory.Member.SendBytes && _blocked.TryDequeue(out ClientStream? next))
        {
            next.WaitsForConnection = false;
            SendQueued(next);
        }

        UpdateCharge();
    }

    private void SendQueued(ClientStream stream)
    {
        if (stream.Queued is not { Length: > 0 } queued)
        {
            return;
        }

        try
        {
            ExpectData(SendableBytes(stream, queued.Length, isNew: false));
            while (queued.Length > 0 && SendableBytes(stream, 1, isNew: false) > 0)
            {
                queued.Skip(AddData(stream, queued.Peek(), isLast: false, isNew: false));
            }
        }
        catch (IOException)
        {
            _memory.Report(Limit.ScratchFailure);
            Reset(stream.Id, Http2Error.InternalError);
            return;
        }

        if (queued.Length > 0)
        {
            WaitForConnection(stream);
            return;
        }

        if (stream.QueuedTrailers is { } trailers)
        {
            AddHeaders(stream, trailers, isLast: true);
        }
        else if (stream.IsResponseComplete)
        {
            AddData(stream, default, isLast: true, isNew: false);
        }

        stream.Drained?.TrySetResult();
        stream.Drained = null;
    }

    private void WaitForConnection(ClientStream stream)
    {
        if (stream.WaitsForConnection || stream.SendWindow <= 0)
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

        stream.WaitsForConnection = true;
        _blocked.Enqueue(stream);
    }

    /// <summary>Writes DATA frames as far as the windows and the socket allow; returns the bytes written.</summary>
    private int AddData(ClientStream stream, ReadOnlySpan<byte> data, bool isLast, bool isNew)
    {
        int fits = SendableBytes(stream, data.Length, isNew);
        ExpectData(fits);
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

    /// <summary>Frames stay in memory until the socket takes them, so only a few are made ahead. While memory is ample, a new message saves the copy to its spool.</summary>
    private int SendableBytes(ClientStream stream, long bytes, bool isNew)
    {
        int waiting = _sender.WaitingBytes;
        long room = ClientMemory.MinSendBytes - waiting;
        if (bytes > room)
        {
            room = _memory.Member.SendBytes - waiting;
            room = isNew && room > 0 && bytes > room && bytes <= Math.Min(_memory.SpareBytes, ResponseBuffers.MaxPooledBytes / 4 * 3) ? bytes : room;
        }

        return (int)Math.Clamp(Math.Min(room, Math.Min(_connectionWindow, stream.SendWindow)), 0, bytes);
    }

    /// <summary>Grows the sender's buffer once for several frames.</summary>
    private void ExpectData(int bytes) => _sender.Expect(bytes + (((bytes / Frame.MaxPayloadBytes) + Math.Sign(bytes)) * Frame.HeaderBytes));

    private void OnDataSent(ClientStream stream, int bytes)
    {
        FramesSent++;
        _connectionWindow -= bytes;
        stream.SendWindow -= bytes;
        CountForBdp(bytes);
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

    /// <summary>Charges the connection for the frames that wait for the socket, and tells it whether it is behind.</summary>
    private void UpdateCharge()
    {
        long bytes = _sender.UnsentBytes / ChargeStepBytes * ChargeStepBytes;
        if (bytes != _chargedBytes)
        {
            _memory.Add(0, bytes - _chargedBytes);
            _chargedBytes = bytes;
        }

        if (_isBlocked != _blocked.Count > 0)
        {
            _memory.SetBlocked(_isBlocked = !_isBlocked);
        }
    }
}

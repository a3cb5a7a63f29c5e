using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;

namespace Veche.Server.Http2;

/// <summary>
/// The open streams of a connection and what is sent on them: whole frames, and no more data than the client has room for (RFC 9113, 5.2). What has to wait does
/// not hold up other streams. Safe to use from several threads.
/// </summary>
internal sealed class ClientStreams
{
    /// <summary>Room of a connection and of a stream before anybody has said otherwise.</summary>
    public const int FirstRoom = 65_535;

    private readonly Lock _lock = new();
    private readonly FrameSender _sender;
    private readonly Dictionary<int, ClientStream> _open = [];

    /// <summary>Streams with data for which the connection has no room.</summary>
    private readonly Queue<ClientStream> _line = new();

    private long _room = FirstRoom;

    public ClientStreams(PipeWriter transport) => _sender = new FrameSender(transport, _lock);

    /// <summary>Where the streams are that are not answered directly; null while there was none.</summary>
    public OrdinaryCalls? Ordinary { get; set; }

    /// <summary>Told, under the lock, when no stream is open any more. Default nobody.</summary>
    public Action? AllClosed { get; set; }

    /// <summary>What the client has room for on a new stream.</summary>
    public int RoomOfStream { get; private set; } = FirstRoom;

    public int Count
    {
        get
        {
            lock (_lock)
            {
                return _open.Count;
            }
        }
    }

    /// <summary>More waits to leave than should.</summary>
    public bool IsBehind => _sender.IsBehind;

    public ClientStream? Find(int id)
    {
        lock (_lock)
        {
            return _open.GetValueOrDefault(id);
        }
    }

    public ClientStream Open(int id)
    {
        var stream = new ClientStream(id);
        lock (_lock)
        {
            stream.Room = RoomOfStream;
            _open.Add(id, stream);
        }

        return stream;
    }

    /// <summary>The client has said all that it had to say on a stream.</summary>
    public void EndReceiving(ClientStream stream)
    {
        lock (_lock)
        {
            stream.HasReceivedAll = true;
            CloseWhenOver(stream);
        }
    }

    /// <summary>Forgets a stream, as after a reset by the client.</summary>
    public void Close(ClientStream stream)
    {
        lock (_lock)
        {
            Forget(stream);
        }
    }

    /// <summary>Forgets all streams, and returns them: the connection is over.</summary>
    public List<ClientStream> CloseAll()
    {
        lock (_lock)
        {
            _sender.Close();
            List<ClientStream> open = [.. _open.Values];
            open.ForEach(Forget);
            return open;
        }
    }

    /// <summary>Kestrel has a stream from now on.</summary>
    /// <returns>What the client has given it beyond what every stream has.</returns>
    public int HandOver(ClientStream stream, int ordinaryId)
    {
        lock (_lock)
        {
            int more = (int)Math.Max(0, stream.Room - RoomOfStream);
            stream.OrdinaryId = ordinaryId;
            return more;
        }
    }

    /// <summary>Kestrel will send only headers on a stream of its own. Ends when the first of them have been written, or the stream has ended.</summary>
    public Task TakeBackData(ClientStream stream)
    {
        lock (_lock)
        {
            stream.Begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return stream.TakesNoMore ? Task.CompletedTask : stream.Begun.Task;
        }
    }

    /// <summary>Sends what has been written.</summary>
    public void Flush() => _sender.Flush();

    /// <summary>Returns when everything written has left.</summary>
    public Task SentAsync() => _sender.SentAsync();

    /// <summary>Writes a frame that belongs to no stream, or is not in the order of what else is sent on one.</summary>
    public void Write(FrameType type, byte flags, int streamId, ReadOnlySpan<byte> payload)
    {
        lock (_lock)
        {
            Add(type, flags, streamId, payload);
        }
    }

    /// <summary>Writes a frame whose payload is a number.</summary>
    public void Write(FrameType type, int streamId, int number)
    {
        Span<byte> payload = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(payload, number);
        Write(type, 0, streamId, payload);
    }

    /// <summary>Ends a stream at once, whatever is still to come.</summary>
    public void Reset(ClientStream stream, Http2Error error)
    {
        lock (_lock)
        {
            if (!stream.IsClosed)
            {
                Write(FrameType.Reset, stream.Id, (int)error);
                Forget(stream);
            }
        }
    }

    /// <summary>
    /// Sends a whole answer: headers, a message that writes itself, and the last headers. In one piece where the client has room, as nearly always.
    /// </summary>
    /// <param name="stream">Where.</param>
    /// <param name="first">A block of headers; empty when they were sent.</param>
    /// <param name="length">Of the message.</param>
    /// <param name="state">What the message is written from.</param>
    /// <param name="write">Writes the message.</param>
    /// <param name="last">A block of headers.</param>
    public void Answer<T>(ClientStream stream, ReadOnlySpan<byte> first, int length, T state, Action<T, Span<byte>> write, ReadOnlySpan<byte> last)
    {
        lock (_lock)
        {
            if (stream.IsClosed)
            {
                return;
            }

            if (!first.IsEmpty)
            {
                SendHeaders(stream, first, isLast: false);
            }

            if (length > 0)
            {
                AddMessage(stream, length, state, write);
            }

            SendHeaders(stream, last, isLast: true);
        }
    }

    /// <summary>Sends a message that writes itself. False when the sender should call <see cref="DrainAsync"/> before it makes more.</summary>
    public bool SendMessage<T>(ClientStream stream, int length, T state, Action<T, Span<byte>> write)
    {
        lock (_lock)
        {
            if (stream.TakesNoMore)
            {
                return false;
            }

            AddMessage(stream, length, state, write);
            return stream.Waiting is not { Count: > 0 } && !_sender.IsBehind;
        }
    }

    /// <summary>Sends a block of headers, behind what waits on the stream.</summary>
    public void SendHeaders(ClientStream stream, ReadOnlySpan<byte> block, bool isLast)
    {
        lock (_lock)
        {
            if (stream.IsClosed)
            {
                return;
            }

            stream.HasLastHeaders = isLast;
            stream.Begun?.TrySetResult();
            if (stream.Waiting is { Count: > 0 } waiting)
            {
                waiting.Enqueue(new ClientStream.Outgoing(block.ToArray(), isData: false, isLast));
                return;
            }

            AddHeaders(stream, block, isLast);
        }
    }

    /// <summary>Sends data as far as the client has room, and keeps the rest until it has.</summary>
    public void SendData(ClientStream stream, ReadOnlySpan<byte> data, bool isLast)
    {
        lock (_lock)
        {
            if (stream.IsClosed)
            {
                Credit(stream, data.Length);
                return;
            }

            if (stream.Waiting is not { Count: > 0 })
            {
                int sent = AddData(stream, data, isLast);
                if (sent == data.Length)
                {
                    return;
                }

                data = data[sent..];
            }

            stream.Waiting ??= new Queue<ClientStream.Outgoing>();
            stream.Waiting.Enqueue(new ClientStream.Outgoing(data.ToArray(), isData: true, isLast));
            GetInLine(stream);
        }
    }

    /// <summary>Returns when the data of a stream has left so far that more may be made.</summary>
    /// <exception cref="OperationCanceledException">The stream has ended.</exception>
    public async Task DrainAsync(ClientStream stream, CancellationToken cancellationToken)
    {
        Task? emptied = null;
        lock (_lock)
        {
            if (stream is { IsClosed: false, Waiting.Count: > 0 })
            {
                emptied = (stream.Emptied ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            }
        }

        _sender.Flush();
        if (emptied is not null)
        {
            await emptied.WaitAsync(cancellationToken).ConfigureAwait(false);
        }

        if (_sender.IsBehind)
        {
            await _sender.SentAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
        }

        cancellationToken.ThrowIfCancellationRequested();
        if (stream.TakesNoMore)
        {
            throw new OperationCanceledException("the client is gone");
        }
    }

    /// <summary>The client has more room on its connection.</summary>
    /// <exception cref="Http2Exception">More than there can be.</exception>
    public void Widen(int bytes)
    {
        lock (_lock)
        {
            _room += bytes;
            if (_room > int.MaxValue)
            {
                throw new Http2Exception(Http2Error.FlowControl, "a window that is too large");
            }

            for (int turns = _line.Count; turns > 0 && _room > 0; turns--)
            {
                ClientStream next = _line.Dequeue();
                next.IsInLine = false;
                SendWaiting(next);
            }
        }
    }

    /// <summary>The client has more room on a stream. False when it has more than there can be.</summary>
    public bool Widen(ClientStream stream, int bytes)
    {
        lock (_lock)
        {
            stream.Room += bytes;
            SendWaiting(stream);
            return stream.Room <= int.MaxValue;
        }
    }

    /// <summary>The client says what it has room for on each stream; this holds for those that are open too (RFC 9113, 6.9.2).</summary>
    public void SetRoomOfStreams(int bytes)
    {
        lock (_lock)
        {
            int more = bytes - RoomOfStream;
            RoomOfStream = bytes;
            foreach (ClientStream stream in _open.Values.ToList())
            {
                stream.Room += more;
                SendWaiting(stream);
            }
        }
    }

    private void AddMessage<T>(ClientStream stream, int length, T state, Action<T, Span<byte>> write)
    {
        if (stream.Waiting is not { Count: > 0 } && length <= Math.Min(Frame.MostBytes, Math.Min(_room, stream.Room)))
        {
            write(state, AddHead(FrameType.Data, 0, stream.Id, length));
            Sent(stream, length);
            return;
        }

        byte[] message = ArrayPool<byte>.Shared.Rent(length);
        write(state, message.AsSpan(0, length));
        SendData(stream, message.AsSpan(0, length), isLast: false);
        ArrayPool<byte>.Shared.Return(message);
    }

    private void SendWaiting(ClientStream stream)
    {
        while (!stream.IsClosed && stream.Waiting is { Count: > 0 } waiting)
        {
            ClientStream.Outgoing next = waiting.Peek();
            if (next.IsData)
            {
                next.Rest = next.Rest[AddData(stream, next.Rest.Span, next.IsLast)..];
                if (!next.Rest.IsEmpty)
                {
                    GetInLine(stream);
                    return;
                }
            }
            else
            {
                AddHeaders(stream, next.Rest.Span, next.IsLast);
            }

            waiting.TryDequeue(out _);
        }

        stream.Emptied?.TrySetResult();
        stream.Emptied = null;
    }

    private void GetInLine(ClientStream stream)
    {
        if (!stream.IsInLine && stream.Room > 0)
        {
            stream.IsInLine = true;
            _line.Enqueue(stream);
        }
    }

    /// <summary>Writes data as far as there is room; returns how much.</summary>
    private int AddData(ClientStream stream, ReadOnlySpan<byte> data, bool isLast)
    {
        int fits = (int)Math.Clamp(Math.Min(_room, stream.Room), 0, data.Length);
        _sender.Expect(fits + ((fits + Frame.MostBytes - 1) / Frame.MostBytes * Frame.HeadBytes));
        int sent = 0;
        do
        {
            int length = Math.Min(fits - sent, Frame.MostBytes);
            if (length == 0 && data.Length > 0)
            {
                break;
            }

            bool ends = isLast && sent + length == data.Length;
            Add(FrameType.Data, ends ? Frame.EndStream : (byte)0, stream.Id, data.Slice(sent, length));
            sent += length;
            Sent(stream, length);
            if (ends)
            {
                stream.HasSentAll = true;
                CloseWhenOver(stream);
            }
        }
        while (sent < data.Length);
        return sent;
    }

    private void Sent(ClientStream stream, int bytes)
    {
        _room -= bytes;
        stream.Room -= bytes;
        Credit(stream, bytes);
    }

    /// <summary>Kestrel may send as much again, if the data was its own.</summary>
    private void Credit(ClientStream stream, int bytes)
    {
        if (stream.IsRelayed)
        {
            Ordinary!.HasSent(bytes);
        }
    }

    private void AddHeaders(ClientStream stream, ReadOnlySpan<byte> block, bool isLast)
    {
        FrameType type = FrameType.Headers;
        do
        {
            int length = Math.Min(block.Length, Frame.MostBytes);
            byte ends = length == block.Length ? Frame.EndHeaders : (byte)0;
            Add(type, (byte)(ends | (isLast && type == FrameType.Headers ? Frame.EndStream : 0)), stream.Id, block[..length]);
            block = block[length..];
            type = FrameType.Continuation;
        }
        while (!block.IsEmpty);
        if (isLast)
        {
            stream.HasSentAll = true;
            CloseWhenOver(stream);
        }
    }

    private void Add(FrameType type, byte flags, int streamId, ReadOnlySpan<byte> payload) => payload.CopyTo(AddHead(type, flags, streamId, payload.Length));

    /// <summary>Writes the head of a frame, and returns room for the rest.</summary>
    private Span<byte> AddHead(FrameType type, byte flags, int streamId, int length)
    {
        Span<byte> frame = _sender.Add(Frame.HeadBytes + length);
        new Frame(length, type, flags, streamId).Write(frame);
        return frame[Frame.HeadBytes..];
    }

    private void CloseWhenOver(ClientStream stream)
    {
        if (stream is { HasReceivedAll: true, HasSentAll: true })
        {
            Forget(stream);
        }
    }

    private void Forget(ClientStream stream)
    {
        if (stream.IsClosed)
        {
            return;
        }

        stream.IsClosed = true;
        _open.Remove(stream.Id);
        if (stream.OrdinaryId != 0)
        {
            Credit(stream, stream.Waiting?.Where(static waiting => waiting.IsData).Sum(static waiting => waiting.Rest.Length) ?? 0);
            Ordinary!.Forget(stream);
        }

        stream.Waiting?.Clear();
        stream.Begun?.TrySetResult();
        stream.Emptied?.TrySetResult();
        if (_open.Count == 0)
        {
            AllClosed?.Invoke();
        }
    }
}

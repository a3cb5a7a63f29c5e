using System.Buffers.Binary;
using System.IO.Pipelines;
using Veche.Server.Limits;

namespace Veche.Server.Http2;

/// <summary>The open streams of a connection and their states (RFC 9113, 5.1). The other parts of this class send responses and PINGs. Thread-safe.</summary>
internal sealed partial class ClientStreams
{
    /// <summary>The initial flow-control window of a connection and of a stream (RFC 9113, 6.9.2).</summary>
    public const int DefaultWindow = 65_535;

    private const int RememberedResets = 64;

    private readonly Lock _lock = new();
    private readonly FrameSender _sender;
    private readonly ConnectionMemory _memory;
    private readonly Dictionary<int, ClientStream> _open = [];

    /// <summary>The last streams that the member has reset. Frames that were on their way are ignored (RFC 9113, 5.1).</summary>
    private int[]? _reset;
    private int _resetCount;

    public ClientStreams(PipeWriter transport, ConnectionMemory memory)
    {
        _memory = memory;
        _sender = new FrameSender(transport, _lock, SendBlocked, memory);
    }

    /// <summary>The connection to Kestrel; null until a call needs it.</summary>
    public FallbackConnection? Fallback { get; set; }

    /// <summary>Called, under the lock, when the last open stream closes.</summary>
    public Action? AllClosed { get; set; }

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

    /// <summary>The socket does not take frames as fast as they are written.</summary>
    public bool IsBehind => _sender.IsBehind;

    public ClientStream? Find(int id)
    {
        lock (_lock)
        {
            return _open.GetValueOrDefault(id);
        }
    }

    public ClientStream Open(int id, CallMemory memory)
    {
        var stream = new ClientStream(id, memory);
        lock (_lock)
        {
            stream.SendWindow = InitialWindow;
            _open.Add(id, stream);
        }

        return stream;
    }

    /// <summary>The client has sent END_STREAM.</summary>
    public void EndReceiving(ClientStream stream)
    {
        lock (_lock)
        {
            stream.HasReceivedEnd = true;
            if (stream.HasSentEnd)
            {
                Remove(stream);
            }
        }
    }

    /// <summary>Closes a stream that the client has reset.</summary>
    public void Close(ClientStream stream)
    {
        lock (_lock)
        {
            Remove(stream);
        }
    }

    /// <summary>Closes all streams and returns them. What is written already still leaves; nothing is added to it.</summary>
    public List<ClientStream> CloseAll()
    {
        lock (_lock)
        {
            List<ClientStream> open = [.. _open.Values];
            open.ForEach(Remove);
            return open;
        }
    }

    /// <summary>Sends RST_STREAM, unless the member has sent one for this stream. What is queued on the stream is dropped.</summary>
    public void Reset(int streamId, Http2Error error)
    {
        lock (_lock)
        {
            _reset ??= new int[RememberedResets];
            if (!_reset.Contains(streamId))
            {
                _reset[_resetCount++ % RememberedResets] = streamId;
                Write(FrameType.RstStream, streamId, (int)error);
            }

            if (_open.TryGetValue(streamId, out ClientStream? stream))
            {
                Remove(stream);
            }
        }
    }

    /// <summary>Resets a stream if it is open. A complete response that is queued leaves first, or the client would lose its status (RFC 9113, 8.1).</summary>
    public void ResetAfterResponse(ClientStream stream, Http2Error error)
    {
        lock (_lock)
        {
            if (stream is { IsResponseComplete: true, HasQueued: true })
            {
                stream.ResetAfterResponse = error;
            }
            else if (!stream.IsClosed)
            {
                Reset(stream.Id, error);
            }
        }
    }

    /// <summary>Notes a stream's identifier on the fallback connection.</summary>
    public void HandOver(ClientStream stream, int fallbackId)
    {
        lock (_lock)
        {
            stream.FallbackId = fallbackId;
        }
    }

    /// <summary>From now on Kestrel sends only the headers and trailers of a stream. Completes when the headers are written, or the stream has ended.</summary>
    public Task TakeOverData(ClientStream stream)
    {
        lock (_lock)
        {
            stream.HeadersSent = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return stream.TakesNoMoreData ? Task.CompletedTask : stream.HeadersSent.Task;
        }
    }

    /// <summary>Returns bytes of a request that were consumed or dropped to its stream's window.</summary>
    public void ReturnWindow(ClientStream stream, int bytes)
    {
        lock (_lock)
        {
            stream.ConsumedBytes += bytes;
            if (stream.ConsumedBytes < ConnectionLimits.WindowStepBytes || stream.HasReceivedEnd || stream.IsClosed)
            {
                return;
            }

            stream.AddReceiveWindow(stream.ConsumedBytes);
            Write(FrameType.WindowUpdate, stream.Id, stream.ConsumedBytes);
            stream.ConsumedBytes = 0;
        }

        Flush();
    }

    /// <summary>Writes a frame that is not part of a response.</summary>
    public void Write(FrameType type, byte flags, int streamId, ReadOnlySpan<byte> payload)
    {
        lock (_lock)
        {
            payload.CopyTo(_sender.AddFrame(type, flags, streamId, payload.Length));
            UpdateCharge();
        }
    }

    /// <summary>Writes a frame whose payload is one number.</summary>
    public void Write(FrameType type, int streamId, int number)
    {
        Span<byte> payload = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(payload, number);
        Write(type, 0, streamId, payload);
    }

    /// <summary>Sends what has been written.</summary>
    public void Flush() => _sender.Flush();

    /// <summary>Returns when the socket has taken everything that is written.</summary>
    public Task SentAsync() => _sender.SentAsync();

    /// <summary>Returns when <see cref="IsBehind"/> has been false.</summary>
    public Task CaughtUpAsync() => _sender.CaughtUpAsync();

    private void OnEndSent(ClientStream stream)
    {
        stream.HasSentEnd = true;
        if (stream.HasReceivedEnd)
        {
            Remove(stream);
        }
        else if (stream.ResetAfterResponse is { } error)
        {
            Reset(stream.Id, error);
        }
    }

    private void Remove(ClientStream stream)
    {
        if (stream.IsClosed)
        {
            return;
        }

        stream.IsClosed = true;
        _open.Remove(stream.Id);
        stream.Queued?.Dispose();
        if (stream.FallbackId != 0)
        {
            Fallback!.Close(stream, isCancelled: !(stream.HasReceivedEnd && stream.HasSentEnd));
        }

        stream.Memory.Dispose();
        stream.HeadersSent?.TrySetResult();
        stream.Drained?.TrySetResult();
        if (_open.Count == 0)
        {
            AllClosed?.Invoke();
        }
    }
}

using System.IO.Pipelines;
using Veche.Server.Limits;

namespace Veche.Server.Http2;

/// <summary>
/// Collects the frames of a connection and sends them in one piece. A writer flushes what it has written; if a send is in progress, its frames go with the next.
/// </summary>
/// <param name="transport">The connection.</param>
/// <param name="shared">The lock under which frames are written.</param>
/// <param name="progressed">Called, under the lock, when <see cref="UnsentBytes"/> or <see cref="IsBehind"/> may have fallen. It may add frames.</param>
/// <param name="memory">The connection's account.</param>
internal sealed class FrameSender(PipeWriter transport, Lock shared, Action progressed, ConnectionMemory memory) : IThreadPoolWorkItem
{
    /// <summary>With more than this behind the send in progress, nothing should be made that can wait.</summary>
    private const int MaxWaitingBytes = 256 << 10;

    /// <summary>This much is worth a send of its own.</summary>
    private const int EnoughBytes = 32 << 10;

    private const int InitialBytes = 4 << 10;

    private byte[] _frames = [];
    private int _length;
    private int _sendingBytes;
    private bool _isSending;
    private TaskCompletionSource? _sent;
    private TaskCompletionSource? _caughtUp;

    /// <summary>The transport has failed, and frames are dropped. Only for the task that sends.</summary>
    private bool _isBroken;

    public bool IsBehind => _length > MaxWaitingBytes;

    /// <summary>The frames behind the send in progress. Under the lock.</summary>
    public int WaitingBytes => _length;

    /// <summary>What the transport has not taken. Under the lock.</summary>
    public long UnsentBytes => (long)_length + _sendingBytes;

    /// <summary>Grows the buffer once for several frames. Under the lock.</summary>
    public void Expect(int bytes)
    {
        if (_frames.Length - _length < bytes)
        {
            byte[] larger = ResponseBuffers.Rent(Math.Max(InitialBytes, Math.Max(_length + bytes, 2 * _length)));
            _frames.AsSpan(0, _length).CopyTo(larger);
            ResponseBuffers.Return(_frames);
            _frames = larger;
        }
    }

    /// <summary>Writes a frame header, and returns the space for the payload. Under the lock.</summary>
    public Span<byte> AddFrame(FrameType type, byte flags, int streamId, int length)
    {
        Expect(Frame.HeaderBytes + length);
        Span<byte> frame = _frames.AsSpan(_length, Frame.HeaderBytes + length);
        _length += frame.Length;
        new Frame(length, type, flags, streamId).Write(frame);
        return frame[Frame.HeaderBytes..];
    }

    /// <summary>Sends what is written. Not under the lock.</summary>
    public void Flush()
    {
        lock (shared)
        {
            if (_isSending || _length == 0)
            {
                return;
            }

            _isSending = true;
        }

        // Work that waits may bring more frames, and one send for all costs far less than one for each.
        if (_length < EnoughBytes && ThreadPool.PendingWorkItemCount > 0)
        {
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
        else
        {
            _ = SendAsync();
        }
    }

    void IThreadPoolWorkItem.Execute() => _ = SendAsync();

    /// <summary>Returns when the transport has taken all that is written, or has failed.</summary>
    public Task SentAsync()
    {
        Task sent;
        lock (shared)
        {
            sent = _length == 0 && !_isSending ? Task.CompletedTask : (_sent ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }

        Flush();
        return sent;
    }

    /// <summary>Returns when the frames that wait are being sent. Unlike <see cref="SentAsync"/>, it does not wait for those that follow.</summary>
    public Task CaughtUpAsync()
    {
        Task caughtUp;
        lock (shared)
        {
            caughtUp = IsBehind ? (_caughtUp ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task : Task.CompletedTask;
        }

        Flush();
        return caughtUp;
    }

    private async Task SendAsync()
    {
        while (Take() is (byte[] frames, int length))
        {
            try
            {
                // In large buffers, which the transport takes from the shared pool: it would cut the frames into blocks of 4 KiB, and pay for each.
                int pieceBytes = length > InitialBytes && memory.TakesLargeWrites() ? ResponseBuffers.MaxSharedBytes : InitialBytes;
                for (int at = 0; at < length && !_isBroken; at += pieceBytes)
                {
                    int bytes = Math.Min(length - at, pieceBytes);
                    frames.AsSpan(at, bytes).CopyTo(transport.GetSpan(bytes));
                    transport.Advance(bytes);
                    _isBroken = (await transport.FlushAsync().ConfigureAwait(false)).IsCompleted;
                }
            }
#pragma warning disable CA1031 // Each transport has its own exception for a client that is gone. The connection's reader finds out, and ends the connection.
            catch (Exception)
#pragma warning restore CA1031
            {
                _isBroken = true;
            }

            ResponseBuffers.Return(frames);
            if (_length > 0)
            {
                // Others have written meanwhile. This thread may be the connection's reader, which must not send for them without end.
                ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
                return;
            }
        }
    }

    /// <summary>The frames to send next; null when there are none, and then no send is in progress.</summary>
    private (byte[] Frames, int Length)? Take()
    {
        lock (shared)
        {
            (byte[] Frames, int Length) taken = (_frames, _length);
            _sendingBytes = _length;
            (_frames, _length) = (_length > 0 ? [] : _frames, 0);
            _caughtUp?.SetResult();
            _caughtUp = null;
            progressed();
            if (taken.Length > 0)
            {
                return taken;
            }

            _isSending = false;
            _sent?.SetResult();
            _sent = null;
            return null;
        }
    }
}

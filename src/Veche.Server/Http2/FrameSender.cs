using System.Buffers;
using System.IO.Pipelines;

namespace Veche.Server.Http2;

/// <summary>
/// Gathers frames for a connection and sends all that there are in one piece. Whoever has written some has them sent; while somebody is at it already, theirs go
/// along. Frames are written under a lock that the sender shares with the one who writes them.
/// </summary>
internal sealed class FrameSender(PipeWriter transport, Lock shared) : IThreadPoolWorkItem
{
    /// <summary>With more than this not sent yet, nothing should be made that could wait.</summary>
    private const int MostBytes = 256 << 10;

    /// <summary>So much is worth a send of its own.</summary>
    private const int EnoughBytes = 32 << 10;

    private const int FirstBytes = 4 << 10;

    private byte[] _frames = [];
    private int _length;
    private bool _isSending;
    private TaskCompletionSource? _sent;

    /// <summary>Nothing arrives any more.</summary>
    public bool IsClosed { get; private set; }

    public bool IsBehind => _length > MostBytes;

    /// <summary>Makes room at once for several frames, so that the first are not copied for the later ones. Under the lock.</summary>
    public void Expect(int bytes)
    {
        if (_frames.Length - _length < bytes)
        {
            byte[] larger = ArrayPool<byte>.Shared.Rent(Math.Max(FirstBytes, Math.Max(_length + bytes, 2 * _length)));
            _frames.AsSpan(0, _length).CopyTo(larger);
            GiveBack(_frames);
            _frames = larger;
        }
    }

    /// <summary>Room for bytes behind those that are there. Under the lock.</summary>
    public Span<byte> Add(int bytes)
    {
        Expect(bytes);
        Span<byte> room = _frames.AsSpan(_length, bytes);
        _length += bytes;
        return room;
    }

    /// <summary>Has all that was written sent. Not under the lock.</summary>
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

    /// <summary>Returns when all that was written has left, or nothing can leave any more.</summary>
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

    /// <summary>Forgets what was not sent, and all that is written from now on.</summary>
    public void Close()
    {
        lock (shared)
        {
            IsClosed = true;
        }
    }

    private static void GiveBack(byte[] bytes)
    {
        if (bytes.Length > 0)
        {
            ArrayPool<byte>.Shared.Return(bytes);
        }
    }

    private async Task SendAsync()
    {
        while (Take() is (byte[] frames, int length))
        {
            try
            {
                if (!IsClosed)
                {
                    // In one buffer: the transport would cut it into blocks of 4 KiB, and pay for each.
                    frames.AsSpan(0, length).CopyTo(transport.GetSpan(length));
                    transport.Advance(length);
                    if ((await transport.FlushAsync().ConfigureAwait(false)).IsCompleted)
                    {
                        Close();
                    }
                }
            }
#pragma warning disable CA1031 // The client is gone, in whatever way the transport has of saying so. Who reads from it finds out, and ends the connection.
            catch (Exception)
#pragma warning restore CA1031
            {
                Close();
            }

            GiveBack(frames);
            if (_length > 0)
            {
                // Others have written meanwhile. This thread may be the connection's reader, which must not send for them without end.
                ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
                return;
            }
        }
    }

    /// <summary>What is there to be sent; null when there is nothing, and then nobody is sending.</summary>
    private (byte[] Frames, int Length)? Take()
    {
        lock (shared)
        {
            if (_length == 0)
            {
                _isSending = false;
                _sent?.SetResult();
                _sent = null;
                return null;
            }

            (byte[], int) taken = (_frames, _length);
            _frames = [];
            _length = 0;
            return taken;
        }
    }
}

using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Veche.Hosting.Threads;

namespace Veche.Hosting.Peers;

/// <summary>
/// A connection whose reader has a thread of its own, which waits in the system for what comes and takes it itself. The reader stays on that thread, or on the
/// two of <see cref="ShareThread"/>; otherwise a heartbeat would go from the thread that watches all sockets to the pool, and wait at both.
/// </summary>
internal sealed class ThreadStream(Socket socket) : Stream
{
    private NetworkStream? _shared;
    private SocketThreads? _threads;
    private SocketThreads.Wait? _readable;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <summary>Whether something has come on a connection that nobody has read yet; not on one that is closed.</summary>
    public static bool HasUnread(Socket socket)
    {
        try
        {
            return socket.Available > 0;
        }
        catch (Exception exception) when (exception is SocketException or ObjectDisposedException)
        {
            return false;
        }
    }

    /// <summary>From now on nobody waits here with a thread: for what takes long and is in no hurry. There is no way back.</summary>
    public void LeaveThread() => _shared ??= new NetworkStream(socket, ownsSocket: false);

    /// <summary>From now on the reader has <see cref="SocketThreads"/>, so that what it reads can <see cref="RunNext">run next</see>.</summary>
    /// <returns>
    /// What the reader itself must await before it reads, to move to those threads; null where the system has none. If it moved inside a read, the read could
    /// end before its callers await it, and they would continue on the pool.
    /// </returns>
    public SocketThreads.Wait? ShareThread()
    {
        _threads = Epoll.IsSupported ? SocketThreads.ForPeer() : null;
        return _readable = _threads?.Readable(socket);
    }

    public override int Read(Span<byte> buffer) => _shared is { } shared ? shared.Read(buffer) : socket.Receive(buffer, SocketFlags.None);

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        while (!buffer.IsEmpty)
        {
            buffer = buffer[socket.Send(buffer, SocketFlags.None)..];
        }
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_shared is { } shared)
        {
            return shared.ReadAsync(buffer, cancellationToken);
        }

        if (buffer.IsEmpty)
        {
            // TLS waits so before each record, to need no buffer meanwhile. Here that would only be a second system call.
            return default;
        }

        return ReceiveAsync(buffer, cancellationToken);
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_shared is { } shared)
        {
            return shared.WriteAsync(buffer, cancellationToken);
        }

        try
        {
            Write(buffer.Span);
            return ValueTask.CompletedTask;
        }
        catch (SocketException exception)
        {
            return ValueTask.FromException(new IOException(exception.Message, exception));
        }
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override void Flush()
    {
        // Everything that is written leaves at once.
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        Interlocked.Exchange(ref _threads, null)?.Dispose();
        base.Dispose(disposing);
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        // Only the end of the connection wakes a thread that waits for it.
        using CancellationTokenRegistration end = cancellationToken.UnsafeRegister(static socket => ((Socket)socket!).Dispose(), socket);
        try
        {
            if (_readable is not null && (RunNext.IsTaken || RunNext.Owner != _threads))
            {
                await _readable;
            }

            return Read(buffer.Span);
        }
        catch (Exception exception) when (cancellationToken.IsCancellationRequested && exception is SocketException or ObjectDisposedException)
        {
            throw new OperationCanceledException(cancellationToken);
        }
        catch (SocketException exception)
        {
            throw new IOException(exception.Message, exception);
        }
    }
}

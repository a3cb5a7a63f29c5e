using System.Net.Sockets;

namespace Veche.Hosting.Peers;

/// <summary>
/// A connection whose reader has a thread of its own, which waits in the system for what comes and takes it itself. Whatever is awaited here is done when the
/// call returns, so who awaits stays on that thread; otherwise a heartbeat would go from the thread that watches all sockets to the pool, and wait at both.
/// </summary>
internal sealed class ThreadStream(Socket socket) : Stream
{
    private NetworkStream? _shared;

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

        // Only the end of the connection wakes a thread that waits for it.
        using CancellationTokenRegistration end = cancellationToken.UnsafeRegister(static socket => ((Socket)socket!).Dispose(), socket);
        try
        {
            return new ValueTask<int>(Read(buffer.Span));
        }
        catch (Exception exception) when (cancellationToken.IsCancellationRequested && exception is SocketException or ObjectDisposedException)
        {
            return ValueTask.FromCanceled<int>(cancellationToken);
        }
        catch (SocketException exception)
        {
            return ValueTask.FromException<int>(new IOException(exception.Message, exception));
        }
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
}

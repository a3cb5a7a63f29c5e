using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Veche.Hosting.Threads;

namespace Veche.Server.Http;

/// <summary>
/// A client's socket as two pipes. It is read on the thread that wakes for it (<see cref="SocketThreads"/>). .NET's sockets would wake one thread, and that one
/// the pool. Both pipes run their other end on the same thread.
/// </summary>
internal sealed class SocketConnection : DefaultConnectionContext, IDuplexPipe, IConnectionSocketFeature, IMemoryPoolFeature
{
    /// <summary>Half a block of the pool.</summary>
    private const int MinReadBytes = 2 << 10;

    private const int MaxReadBytes = 32 << 10;

    /// <summary>About what a new socket holds, so most turns end where a request ends.</summary>
    private const int TurnBytes = 128 << 10;

    private readonly Pipe _input;
    private readonly Pipe _output;
    private readonly CancellationTokenSource _closed = new();
    private readonly Task _running;
    private Exception? _endReason;

    public SocketConnection(Socket socket, SocketThreads threads, SocketTransportOptions options, MemoryPool<byte> pool)
    {
        (Socket, MemoryPool) = (socket, pool);
        (LocalEndPoint, RemoteEndPoint) = (socket.LocalEndPoint, socket.RemoteEndPoint);
        socket.Blocking = false;
        if (LocalEndPoint is IPEndPoint)
        {
            socket.NoDelay = true;
        }

        (_input, _output) = (PipeOf(options.MaxReadBufferSize!.Value), PipeOf(options.MaxWriteBufferSize!.Value));
        (Transport, ConnectionClosed) = (this, _closed.Token);
        Features.Set<IConnectionSocketFeature>(this);
        Features.Set<IMemoryPoolFeature>(this);
        _running = RunAsync(threads.Readable(socket), (int)Math.Min(options.MaxReadBufferSize.Value / 3, MaxReadBytes));
    }

    public Socket Socket { get; }

    public MemoryPool<byte> MemoryPool { get; }

    public PipeReader Input => _input.Reader;

    public PipeWriter Output => _output.Writer;

    /// <summary>Drops what has not been sent.</summary>
    public override void Abort(ConnectionAbortedException abortReason)
    {
        End(abortReason);
        _output.Reader.CancelPendingRead();
    }

    /// <summary>Sends what is written, and closes.</summary>
    public override async ValueTask DisposeAsync()
    {
        await Input.CompleteAsync().ConfigureAwait(false);
        await Output.CompleteAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
        _closed.Dispose();
        await base.DisposeAsync().ConfigureAwait(false);
    }

    private Pipe PipeOf(long maxBytes) =>
        new(new PipeOptions(MemoryPool, PipeScheduler.Inline, PipeScheduler.Inline, maxBytes, maxBytes / 2, useSynchronizationContext: false));

    private async Task RunAsync(SocketThreads.Wait readable, int largeReadBytes)
    {
        using (Socket)
        {
            await Task.WhenAll(ReceiveAsync(readable, largeReadBytes), SendAsync()).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// An idle connection holds no buffer. After a read that has filled one, more is coming, and the next is large. While other work waits, the connection
    /// waits for its turn before it reads. Its bytes then stay in the kernel, and not in the buffers of TLS and HTTP/2, where they would take 50 KiB.
    /// </summary>
    private async Task ReceiveAsync(SocketThreads.Wait readable, int largeReadBytes)
    {
        Exception? failure = null;
        try
        {
            int turnBytes = 0;
            for (bool wasFull = false; ;)
            {
                if (wasFull && Socket.Available > 0)
                {
                    // A client that never pauses must not hold back a call that it has sent.
                    RunNext.HandOver();
                }
                else
                {
                    await readable;
                    turnBytes = 0;
                }

                if (turnBytes <= 0)
                {
                    turnBytes = TurnBytes;
                    if (ThreadPool.PendingWorkItemCount > 0)
                    {
                        await Task.Yield();
                    }
                }

                Memory<byte> buffer = _input.Writer.GetMemory(wasFull ? largeReadBytes : MinReadBytes);
                int read = Socket.Receive(buffer.Span, SocketFlags.None, out SocketError error);
                if (read == 0 && error != SocketError.WouldBlock)
                {
                    failure = error == SocketError.Success ? null : Reset(new SocketException((int)error));
                    break;
                }

                wasFull = read == buffer.Length;
                turnBytes -= read;
                _input.Writer.Advance(read);
                if (await _input.Writer.FlushAsync().ConfigureAwait(false) is { IsCompleted: true } or { IsCanceled: true })
                {
                    break;
                }
            }
        }
        catch (Exception exception) when (exception is SocketException or ObjectDisposedException or IOException)
        {
            failure = Reset(exception);
        }

        await _input.Writer.CompleteAsync(_endReason ?? failure).ConfigureAwait(false);
        await _closed.CancelAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task SendAsync()
    {
        Exception? failure = null;
        try
        {
            ReadResult read;
            do
            {
                read = await _output.Reader.ReadAsync().ConfigureAwait(false);
                ReadOnlySequence<byte> unsent = read.Buffer;
                while (!unsent.IsEmpty && !read.IsCanceled)
                {
                    unsent = unsent.Slice(unsent.IsSingleSegment
                        ? await Socket.SendAsync(unsent.First, SocketFlags.None).ConfigureAwait(false)
                        : await Socket.SendAsync(SegmentsOf(unsent), SocketFlags.None).ConfigureAwait(false));
                }

                _output.Reader.AdvanceTo(read.Buffer.End);
            }
            while (!read.IsCompleted && !read.IsCanceled);
        }
#pragma warning disable CA1031 // The socket has failed, or the writer has completed the pipe with an exception of its own. Either ends the connection.
        catch (Exception exception)
#pragma warning restore CA1031
        {
            failure = Reset(exception);
        }

        End(failure ?? new ConnectionAbortedException("The member has closed the connection."));
        await _output.Reader.CompleteAsync().ConfigureAwait(false);
        _input.Writer.CancelPendingFlush();
    }

    /// <summary>Shuts the socket down, which ends both tasks. The first reason counts.</summary>
    private void End(Exception reason)
    {
        if (Interlocked.CompareExchange(ref _endReason, reason, null) is not null)
        {
            return;
        }

        try
        {
            Socket.Shutdown(SocketShutdown.Both);
        }
        catch (Exception exception) when (exception is SocketException or ObjectDisposedException)
        {
            // The client has closed it first.
        }
    }

    private static ConnectionResetException Reset(Exception cause) => new(cause.Message, cause);

    private static List<ArraySegment<byte>> SegmentsOf(ReadOnlySequence<byte> bytes)
    {
        List<ArraySegment<byte>> segments = [];
        foreach (ReadOnlyMemory<byte> part in bytes)
        {
            segments.Add(MemoryMarshal.TryGetArray(part, out ArraySegment<byte> segment) ? segment : part.ToArray());
        }

        return segments;
    }
}

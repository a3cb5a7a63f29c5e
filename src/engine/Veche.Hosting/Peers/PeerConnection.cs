using System.Net.Sockets;

namespace Veche.Hosting.Peers;

/// <summary>An established connection: a stream, and the socket below it. A small message leaves on the sender's thread.</summary>
internal sealed class PeerConnection(Socket socket, Stream stream, bool plain) : IDisposable
{
    /// <summary>Fits one TLS record, so it is encrypted before the write returns.</summary>
    private const int MaxTlsBytesAtOnce = 8 << 10;

    /// <summary>A TLS record that the kernel has not taken whole, or has refused. The next write waits for it.</summary>
    private Task _unfinished = Task.CompletedTask;

    public Stream Stream { get; } = stream;

    /// <summary>Sends what it can without waiting, and returns how many bytes. The rest is for <see cref="SendAsync"/>. One call of either at a time.</summary>
    public int TrySendNow(ReadOnlyMemory<byte> data)
    {
        try
        {
            if (plain)
            {
                int sent = socket.Send(data.Span, SocketFlags.None, out SocketError error);
                return error == SocketError.Success ? sent : 0;
            }

            if (data.Length > MaxTlsBytesAtOnce || !_unfinished.IsCompletedSuccessfully)
            {
                return 0;
            }

            _unfinished = Stream.WriteAsync(data).AsTask();
            return _unfinished.IsFaulted ? 0 : data.Length;
        }
        catch (Exception exception) when (exception is ObjectDisposedException or IOException or InvalidOperationException)
        {
            // The stream has just closed. Its reader gets the same error, and closes the connection.
            return 0;
        }
    }

    public async Task SendAsync(ReadOnlyMemory<byte> data, CancellationToken cancellationToken)
    {
        await _unfinished.ConfigureAwait(false);
        await Stream.WriteAsync(data, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Ends it now; whoever reads or writes gets an error.</summary>
    public void Abort() => socket.Dispose();

    public void Dispose()
    {
        Stream.Dispose();
        socket.Dispose();
    }
}

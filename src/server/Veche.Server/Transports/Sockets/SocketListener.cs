using System.Buffers;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Options;
using Veche.Hosting;
using Veche.Hosting.Threads;

namespace Veche.Server.Http;

/// <summary>Accepts clients as Kestrel's own transport does and with its options, but makes a <see cref="SocketConnection"/> of each.</summary>
internal sealed class SocketListener(Socket listening, SocketThreads threads, SocketTransportOptions options, MemoryPool<byte> pool) : IConnectionListener
{
    private static readonly TimeSpan RestWithoutFiles = TimeSpan.FromMilliseconds(100);

    public EndPoint EndPoint { get; } = listening.LocalEndPoint!;

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
    {
        while (true)
        {
            Socket? accepted = null;
            try
            {
                accepted = await listening.AcceptAsync(cancellationToken).ConfigureAwait(false);
                return new SocketConnection(accepted, threads, options, pool);
            }
            catch (Exception exception) when (exception is ObjectDisposedException or SocketException { SocketErrorCode: SocketError.OperationAborted })
            {
                return null;
            }
            catch (SocketException exception)
            {
                // The client has gone already, or the process may open no more files.
                accepted?.Dispose();
                if (exception.SocketErrorCode == SocketError.TooManyOpenSockets)
                {
                    await Pause.ForAsync(RestWithoutFiles, cancellationToken).ConfigureAwait(false);
                }
            }
        }
    }

    public ValueTask UnbindAsync(CancellationToken cancellationToken = default)
    {
        listening.Dispose();
        return ValueTask.CompletedTask;
    }

    public ValueTask DisposeAsync()
    {
        pool.Dispose();
        return UnbindAsync();
    }

    internal sealed class Factory(IOptions<SocketTransportOptions> options, IMemoryPoolFactory<byte> pools) : IConnectionListenerFactory
    {
        /// <summary>They belong to the process, as the pool does. So they outlive every connection, however its server was stopped.</summary>
        private static SocketThreads? _threads;
        private static object? _threadsLock;

        /// <exception cref="AddressInUseException">Another process listens there.</exception>
        public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
        {
            // Unlike Lazy, this remembers no failure.
            SocketThreads threads = LazyInitializer.EnsureInitialized(ref _threads, ref _threadsLock, SocketThreads.ForClients);
            Socket? socket = null;
            try
            {
                socket = options.Value.CreateBoundListenSocket(endpoint);
                socket.Listen(options.Value.Backlog);
                return new(new SocketListener(socket, threads, options.Value, pools.Create()));
            }
            catch (SocketException exception) when (exception.SocketErrorCode == SocketError.AddressAlreadyInUse)
            {
                socket?.Dispose();
                throw new AddressInUseException(exception.Message, exception);
            }
        }
    }
}

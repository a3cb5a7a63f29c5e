using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Veche.Hosting;
using Veche.Hosting.Threads;
using Veche.Server.Limits;
using Veche.Server.Options;

namespace Veche.Server.Http;

/// <summary>
/// The sockets at which clients are listened to, and how a client is missed whose machine is gone: its watches, places in locks and
/// leases end with its connection.
/// </summary>
internal static class ClientSockets
{
    /// <summary>With the time below, a client that vanished is missed after three quarters of a minute.</summary>
    private const int AskAfterSeconds = 15;

    private const int GoneAfterMs = 40_000;

    /// <summary>Least time that Kestrel takes for its pings.</summary>
    private static readonly TimeSpan LeastPingTime = TimeSpan.FromSeconds(1);

    /// <summary>Whether clients get a <see cref="SocketConnection"/> in place of Kestrel's transport.</summary>
    public static bool AreOwn(ServerOptions options) => Epoll.IsSupported && !options.KestrelOnly;

    public static void AddClientSockets(this IServiceCollection services, ServerOptions options, MemoryBudget budget)
    {
        if (AreOwn(options))
        {
            services.Replace(ServiceDescriptor.Singleton<IConnectionListenerFactory, SocketListener.Factory>());
        }

        services.Configure<SocketTransportOptions>(sockets =>
        {
            sockets.CreateBoundListenSocket = endpoint => HostSockets.Bind(endpoint, options.SocketReusePort);

            // Kestrel would wake another thread for each read and each send. PacedInput and FrameSender do so only while other work waits.
            // All of it runs on the pool, never on the thread that watches the sockets.
            sockets.UnsafePreferInlineScheduling = true;
            sockets.MaxReadBufferSize = budget.ReadAheadBytes;
        });
    }

    /// <summary>Has the system watch over connections.</summary>
    public static void UseKeepAlive(this ListenOptions listen) => listen.Use(static next => connection =>
    {
        connection.RemoteEndPoint = HostSockets.Unmapped(connection.RemoteEndPoint);
        if (connection.Features.Get<IConnectionSocketFeature>() is { } accepted)
        {
            try
            {
                HostSockets.DetectGone(accepted.Socket, AskAfterSeconds, GoneAfterMs);
            }
            catch (Exception exception) when (exception is System.Net.Sockets.SocketException or ObjectDisposedException)
            {
                // Gone already; whoever reads from it finds out.
            }
        }

        return next(connection);
    });

    /// <summary>Pings as gRPC has them, for clients whose machine answers and who themselves do not.</summary>
    public static void UsePings(this Http2Limits limits, ServerOptions options)
    {
        if (options.GrpcKeepAliveInterval > TimeSpan.Zero && options.GrpcKeepAliveTimeout > TimeSpan.Zero)
        {
            limits.KeepAlivePingDelay = AtLeast(options.GrpcKeepAliveInterval);
            limits.KeepAlivePingTimeout = AtLeast(options.GrpcKeepAliveTimeout);
        }
    }

    private static TimeSpan AtLeast(TimeSpan time) => time < LeastPingTime ? LeastPingTime : time;
}

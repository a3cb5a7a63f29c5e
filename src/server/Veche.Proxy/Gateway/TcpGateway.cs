using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Veche.Hosting.Network;
using Veche.Proxy.Members;
using Veche.Server;
using Veche.Server.Options;

namespace Veche.Proxy.Gateway;

/// <summary>
/// Passes TCP connections on to members of a cluster, each to one that can be reached. It does not look into them, so TLS stays between client and member.
/// </summary>
internal sealed class TcpGateway : IAsyncDisposable
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan AcceptPause = TimeSpan.FromMilliseconds(100);

    private readonly GatewayOptions _options;
    private readonly Targets _targets;
    private readonly Socket _listener;
    private readonly GatewayLog _log;
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentDictionary<Socket, Task> _connections = new();
    private Task _running = Task.CompletedTask;

    private TcpGateway(GatewayOptions options, Targets targets, Socket listener, GatewayLog log, TimeProvider time)
    {
        _options = options;
        _targets = targets;
        _listener = listener;
        _log = log;
        _time = time;
    }

    /// <summary>Where it listens, with the real port when 0 was asked for.</summary>
    public EndPoint ListenEndPoint => _listener.LocalEndPoint!;

    /// <summary>Starts a gateway.</summary>
    /// <param name="options">Where it listens and whom it connects to.</param>
    /// <param name="loggers">For what an operator should know.</param>
    /// <param name="time">The clock for <see cref="GatewayOptions.RetryDelay"/>. Default the system's.</param>
    /// <exception cref="OptionException">A setting makes no sense.</exception>
    /// <exception cref="ServerStartException">It cannot listen there.</exception>
    public static async Task<TcpGateway> StartAsync(GatewayOptions options, ILoggerFactory loggers, TimeProvider? time = null)
    {
        List<Target> targets = options.DiscoverySrv is { } domain
            ? [.. (await NamedByDns.FindAsync(
                domain, options.DiscoverySrvName, options.InsecureDiscovery, options.TrustedCaFile, options.NameServer).ConfigureAwait(false))
                .Select(static place => new Target(place.Url.IdnHost, place.Url.Port) { Priority = place.Priority, Weight = place.Weight })]
            : [.. options.Endpoints.Select(static endpoint => Target.Parse(endpoint, "--endpoints"))];
        if (targets.Count == 0)
        {
            throw new OptionException("--endpoints names no member");
        }

        Target listen = Target.Parse(options.ListenAddress, "--listen-addr");
        IPAddress[] addresses = await ResolveAsync(listen, "--listen-addr").ConfigureAwait(false);
        await RefuseLoopAsync(listen, addresses, targets).ConfigureAwait(false);
        var gateway = new TcpGateway(
            options, new Targets(targets, Random.Shared), Listen(new IPEndPoint(addresses[0], listen.Port)),
            new GatewayLog(loggers.CreateLogger("gateway")), time ?? TimeProvider.System);
        gateway._running = Task.WhenAll(gateway.AcceptAsync(), gateway.CheckAsync());
        gateway._log.Ready(gateway.ListenEndPoint.ToString()!, string.Join(", ", targets.Select(static target => target.Address)));
        return gateway;
    }

    /// <summary>Closes the listener and all connections.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        _listener.Dispose();
        await _running.ConfigureAwait(false);
        foreach (Socket client in _connections.Keys)
        {
            client.Dispose();
        }

        await Task.WhenAll(_connections.Values).ConfigureAwait(false);
        _stop.Dispose();
    }

    private static async Task<IPAddress[]> ResolveAsync(Target target, string flag)
    {
        if (target.Host.Length == 0)
        {
            return [IPAddress.IPv6Any];
        }

        try
        {
            return await TcpDialer.Resolve(target.Host, CancellationToken.None).ConfigureAwait(false);
        }
        catch (SocketException exception)
        {
            throw new OptionException($"{flag} has {target.Address}, whose host cannot be resolved: {exception.Message}");
        }
    }

    /// <summary>A gateway among its own members would connect to itself without end.</summary>
    private static async Task RefuseLoopAsync(Target listen, IPAddress[] own, List<Target> targets)
    {
        foreach (Target target in targets)
        {
            IPAddress[] addresses = await ResolveAsync(target, "--endpoints").ConfigureAwait(false);
            if (target.Port == listen.Port && listen.Port != 0 && addresses.Any(own.Contains))
            {
                throw new OptionException($"the endpoint {target.Address} is the gateway's own --listen-addr {listen.Address}");
            }
        }
    }

    private static Socket Listen(IPEndPoint endPoint)
    {
        var socket = new Socket(endPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            if (endPoint.AddressFamily == AddressFamily.InterNetworkV6)
            {
                socket.DualMode = endPoint.Address.Equals(IPAddress.IPv6Any);
            }

            socket.Bind(endPoint);
            socket.Listen();
            return socket;
        }
        catch (SocketException exception)
        {
            socket.Dispose();
            throw new ServerStartException($"cannot listen on {endPoint}: {exception.Message}. Choose another --listen-addr.", exception);
        }
    }

    private async Task AcceptAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                Socket client = await _listener.AcceptAsync(_stop.Token).ConfigureAwait(false);
                Task serving = ServeAsync(client);
                _connections[client] = serving;
                _ = serving.ContinueWith(
                    finished => _connections.TryRemove(client, out _), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously,
                    TaskScheduler.Default);
            }
            catch (Exception exception) when (exception is OperationCanceledException or ObjectDisposedException || _stop.IsCancellationRequested)
            {
                return;
            }
            catch (SocketException exception)
            {
                // Out of file descriptors, most likely: they are free again when connections end.
                _log.CannotAccept(exception.Message);
                await Task.Delay(AcceptPause, _time, CancellationToken.None).ConfigureAwait(false);
            }
        }
    }

    private async Task ServeAsync(Socket client)
    {
        using (client)
        {
            Relay.Prepare(client);
            foreach (Target target in _targets.Order())
            {
                using Socket? member = await ConnectAsync(target).ConfigureAwait(false);
                if (member is not null)
                {
                    await Relay.RunAsync(client, member).ConfigureAwait(false);
                    return;
                }
            }
        }
    }

    private async Task<Socket?> ConnectAsync(Target target)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        patience.CancelAfter(ConnectTimeout);
        Socket? socket = null;
        try
        {
            socket = await TcpDialer.ConnectAsync(target.EndPoint, patience.Token).ConfigureAwait(false);
            Relay.Prepare(socket);
            if (target.IsSetAside)
            {
                target.IsSetAside = false;
                _log.Activated(target.Address);
            }

            return socket;
        }
        catch (Exception exception) when (exception is SocketException or OperationCanceledException)
        {
            socket?.Dispose();
            bool isOurs = _stop.IsCancellationRequested
                || exception is SocketException { SocketErrorCode: SocketError.TooManyOpenSockets or SocketError.NoBufferSpaceAvailable };
            if (!isOurs && !target.IsSetAside)
            {
                target.IsSetAside = true;
                _log.Deactivated(target.Address, _options.RetryDelay, exception is SocketException ? exception.Message : "it did not answer in time");
            }

            return null;
        }
    }

    /// <summary>Tries what was set aside, so that no client has to.</summary>
    private async Task CheckAsync()
    {
        if (_options.RetryDelay <= TimeSpan.Zero)
        {
            return;
        }

        using var timer = new PeriodicTimer(_options.RetryDelay, _time);
        try
        {
            while (await timer.WaitForNextTickAsync(_stop.Token).ConfigureAwait(false))
            {
                await Task.WhenAll(
                    _targets.All.Where(static target => target.IsSetAside).Select(
                        async target => (await ConnectAsync(target).ConfigureAwait(false))?.Dispose())).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException)
        {
            // The gateway stops.
        }
    }
}

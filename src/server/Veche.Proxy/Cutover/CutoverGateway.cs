using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Veche.Hosting;
using Veche.Proxy.Calls;
using Veche.Proxy.Gateway;
using Veche.Proxy.Http;
using Veche.Proxy.Members;
using Veche.Server;
using Veche.Server.Options;
using Veche.Server.Standby;
using Veche.Server.Standby.Etcd;
using Veche.Server.Tls;

namespace Veche.Proxy.Cutover;

/// <summary>
/// A gateway that moves its clients from etcd to Veche: it passes calls on to etcd, holds them while the standby takes over, and then passes them on to
/// Veche. It stores nothing, and obeys the standby's replicated state. See docs/migrating.md.
/// </summary>
internal sealed class CutoverGateway : IAsyncDisposable
{
    private static readonly TimeSpan DrainTime = TimeSpan.FromSeconds(3);

    private readonly CancellationTokenSource _stop = new();
    private readonly string _name;
    private readonly Fence _fence;
    private readonly Upstream _etcd;
    private readonly Upstream _veche;
    private readonly IGatewayLinks _links;
    private readonly StandbyPoller _poller;
    private readonly WebApplication _web;
    private Task _polling = Task.CompletedTask;

    private CutoverGateway(GatewayOptions options, CutoverOptions cutover, IGatewayLinks? links, CutoverLog log, TimeProvider time)
    {
        _name = cutover.Name ?? $"{Dns.GetHostName()}/{options.ListenAddress}";
        if (!GatewayName.IsValid(_name))
        {
            throw new OptionException($"--name must have at most {GatewayName.MaxLength} characters, and no control character");
        }

        MemberAddress[] etcd = Addresses(options.Endpoints, "--endpoints", cutover);
        MemberAddress[] veche = Addresses(cutover.Standby, "--standby", cutover);
        var tls = new MemberTls(cutover.MemberTls);
        Dictionary<string, MemberTlsFiles> userFiles = UserCertificates(cutover);
        var users = userFiles.ToDictionary(static user => user.Key, static user => new MemberTls(user.Value, user.Key));
        TlsHandshakeCallbackOptions? clientTls = cutover.ClientTls is { } files ? TlsSetup.ForClients(files, log.CertificatesNotUsed) : null;
        EndPoint listen = ProxyWeb.Places(new GrpcProxyOptions { ListenAddress = options.ListenAddress }).Clients;
        _links = links ?? new GatewayLinks(etcd, veche, cutover, userFiles);
        var clock = new MemberClock(time);
        _etcd = new Upstream(etcd, tls, users, log, clock);
        _veche = new Upstream(veche, tls, users, log, clock);
        _fence = new Fence(time);
        _poller = new StandbyPoller(_name, _links, _fence, _veche.Prefer, log, time);

        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore();
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            ProxyWeb.Configure(kestrel, new GrpcProxyOptions());
            kestrel.Listen(listen, place => ProxyWeb.Listen(place, clientTls));
        });
        builder.Services.Configure<Microsoft.Extensions.Hosting.HostOptions>(static host => host.ShutdownTimeout = DrainTime);
        _web = builder.Build();
        _web.Run(Calls.OpenCalls.Limit(ServeAsync));
    }

    /// <summary>Where it listens, as a URL, with the real port when 0 was asked for.</summary>
    public string Address => _web.Urls.First();

    /// <summary>Starts a gateway. It holds its clients until the standby has registered it.</summary>
    /// <param name="options">With <see cref="GatewayOptions.Cutover"/>. Its endpoints are etcd's.</param>
    /// <param name="loggers">For what an operator should know.</param>
    /// <param name="time">The clock. Default the system's. With another, meant for tests, connecting to a member has no timeout.</param>
    /// <exception cref="OptionException">A setting makes no sense.</exception>
    /// <exception cref="ServerStartException">It cannot listen there, or a file cannot be used.</exception>
    public static Task<CutoverGateway> StartAsync(GatewayOptions options, ILoggerFactory loggers, TimeProvider? time = null) =>
        StartAsync(options, loggers, time ?? TimeProvider.System, links: null);

    /// <summary>Lets short calls end, closes all connections, and removes the gateway's registration.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _polling.ConfigureAwait(false);
        await _web.StopAsync().ConfigureAwait(false);
        await _web.DisposeAsync().ConfigureAwait(false);
        await _poller.LeaveAsync().ConfigureAwait(false);
        Release();
    }

    internal static async Task<CutoverGateway> StartAsync(GatewayOptions options, ILoggerFactory loggers, TimeProvider time, IGatewayLinks? links)
    {
        var log = new CutoverLog(loggers.CreateLogger("gateway"));
        var gateway = new CutoverGateway(options, options.Cutover ?? throw new OptionException("--standby is required"), links, log, time);
        try
        {
            // First the port, so that a second process with the same default name never registers.
            await ProxyWeb.StartAsync(gateway._web, new GrpcProxyOptions { ListenAddress = options.ListenAddress }).ConfigureAwait(false);
        }
        catch
        {
            gateway.Release();
            throw;
        }

        log.Listening(gateway.Address, gateway._name);
        gateway._polling = gateway._poller.RunAsync(gateway._stop.Token);
        return gateway;
    }

    private static MemberAddress[] Addresses(IReadOnlyList<string> endpoints, string flag, CutoverOptions cutover)
    {
        MemberAddress[] addresses = [.. endpoints.Select(endpoint => MemberAddress.Parse(endpoint, cutover.MemberTls.IsSet))];
        return addresses.Length > 0 && addresses.All(static address => address.SocketPath is null)
            ? addresses
            : throw new OptionException($"{flag} must name members, by URLs such as https://10.0.0.1:2379");
    }

    /// <summary>By their common names.</summary>
    private static Dictionary<string, MemberTlsFiles> UserCertificates(CutoverOptions cutover)
    {
        Dictionary<string, MemberTlsFiles> users = [];
        try
        {
            foreach (string path in cutover.UserCertificates is { } directory ? Directory.GetFiles(directory, "*.crt") : [])
            {
                using X509Certificate2 certificate = X509Certificate2.CreateFromPem(File.ReadAllText(path));
                if (CertificateNames.CommonName(certificate) is not { Length: > 0 } name
                    || !users.TryAdd(name, cutover.MemberTls with { CertificateFile = path, KeyFile = Path.ChangeExtension(path, "key") }))
                {
                    throw new OptionException($"--user-certs has {path}, whose common name is empty, or is that of another certificate there");
                }
            }
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new ServerStartException($"--user-certs {cutover.UserCertificates} cannot be used: {exception.Message}", exception);
        }

        return users;
    }

    private Task ServeAsync(HttpContext context)
    {
        Side? side = _fence.OpenTo;
        if (context.Request.Path == "/v3/gateway")
        {
            context.Response.ContentType = "application/json";
            string problem = _poller.Problem is { } text ? $",\"problem\":\"{JsonEncodedText.Encode(text)}\"" : string.Empty;
            string sendsTo = side switch { Side.Etcd => "etcd", Side.Veche => "veche", _ => "held" };
            return context.Response.WriteAsync(
                $"{{\"name\":\"{JsonEncodedText.Encode(_name)}\",\"sendsTo\":\"{sendsTo}\"{problem}}}\n", context.RequestAborted);
        }

        // A standby that read etcd through a gateway would be held with the clients, and a gateway that named itself would call itself without end.
        if (side != Side.Veche && context.Request.Headers[DirectClients.MarkHeader] == DirectClients.Mark)
        {
            Reply.Refuse(context, new Status(StatusCode.FailedPrecondition, "veche: this address is a gateway; name the members' own addresses"));
            return Task.CompletedTask;
        }

        if (context.Request.Headers["grpc-metadata-" + DirectClients.MarkHeader] == DirectClients.Mark)
        {
            context.Response.StatusCode = StatusCodes.Status508LoopDetected;
            return Task.CompletedTask;
        }

        return new FencedCall(context, _fence, _etcd, _veche, _stop.Token).RunAsync();
    }

    private void Release()
    {
        (_links as IDisposable)?.Dispose();
        _etcd.Dispose();
        _veche.Dispose();
        _fence.Dispose();
        _stop.Dispose();
    }
}

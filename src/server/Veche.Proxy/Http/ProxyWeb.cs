using System.Net;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Veche.Proxy.Calls;
using Veche.Proxy.Gateway;
using Veche.Proxy.Leases;
using Veche.Proxy.Registration;
using Veche.Proxy.Watching;
using Veche.Server;
using Veche.Server.Admission;
using Veche.Server.Http;
using Veche.Server.Options;
using Veche.Server.Tls;

namespace Veche.Proxy.Http;

/// <summary>Where clients of the proxy are listened to, and who serves what.</summary>
internal static class ProxyWeb
{
    private static readonly TimeSpan DrainTime = TimeSpan.FromSeconds(3);

    public static WebApplication Build(
        GrpcProxyOptions options, ProxyLog log, ProxyLife life, Forwarder forwarder, WatchHub watches, KeepAliveHub leases, Registrar registrar,
        ProxyEndpoints endpoints)
    {
        (EndPoint clients, Uri? metrics) = Places(options);
        TlsHandshakeCallbackOptions? tls = options.ClientTls is null ? null : TlsSetup.ForClients(WithCertificate(options), log.CertificatesNotUsed);
        if (metrics?.Scheme == Uri.UriSchemeHttps && tls is null)
        {
            throw new OptionException("--metrics-addr has https, which needs --cert-file and --key-file");
        }

        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore();
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            Configure(kestrel, options);
            kestrel.Listen(clients, listen => Listen(listen, tls));
            if (metrics is not null)
            {
                foreach (EndPoint place in Urls.ToEndpoints(metrics))
                {
                    kestrel.Listen(place, listen =>
                    {
                        listen.UseOffer(Offer.Metrics);
                        Listen(listen, metrics.Scheme == Uri.UriSchemeHttps ? tls : null);
                    });
                }
            }
        });
        builder.Services.AddRoutingCore();
        builder.Services.Configure<Microsoft.Extensions.Hosting.HostOptions>(static host => host.ShutdownTimeout = DrainTime);
        builder.Services.AddSingleton(options);
        builder.Services.AddSingleton(life);
        builder.Services.AddSingleton(watches);
        builder.Services.AddSingleton(leases);
        builder.Services.AddSingleton(registrar);
        builder.Services.AddSingleton<WatchProxy>();
        builder.Services.AddSingleton<KeepAliveProxy>();
        builder.Services.AddSingleton<MemberListProxy>();
        builder.Services.AddGrpc(grpc =>
        {
            grpc.MaxReceiveMessageSize = options.MaxSendBytes;
            grpc.MaxSendMessageSize = null;
        });
        WebApplication web = builder.Build();
        if (metrics is not null)
        {
            web.UseOffers(ProxyEndpoints.IsServed);
        }

        web.Use(OpenCalls.Limit);
        web.Use(
            next => context => Forwarder.IsCall(context.Request) && !IsServedHere(context.Request.Path, options)
                ? forwarder.InvokeAsync(context)
                : next(context));
        web.UseRouting();
        web.MapGrpcService<WatchProxy>();
        web.MapGrpcService<KeepAliveProxy>();
        web.MapGrpcService<MemberListProxy>();
        endpoints.Map(web);
        return web;
    }

    /// <exception cref="ServerStartException">It cannot listen there.</exception>
    public static async Task StartAsync(WebApplication web, GrpcProxyOptions options)
    {
        try
        {
            await web.StartAsync().ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is IOException or System.Net.Sockets.SocketException)
        {
            await web.DisposeAsync().ConfigureAwait(false);
            throw new ServerStartException(
                $"cannot listen on {options.ListenAddress}: {exception.Message.TrimEnd('.')}. Choose another --listen-addr.", exception);
        }
    }

    private static bool IsServedHere(PathString path, GrpcProxyOptions options) =>
        path.Value is "/etcdserverpb.Watch/Watch" or "/etcdserverpb.Lease/LeaseKeepAlive"
            || (path.Value == "/etcdserverpb.Cluster/MemberList" && options.AdvertiseClientUrl is not null);

    internal static (EndPoint Clients, Uri? Metrics) Places(GrpcProxyOptions options)
    {
        var clients = Target.Parse(options.ListenAddress, "--listen-addr");
        Uri? metrics = null;
        if (options.MetricsAddress is { } address && !(Uri.TryCreate(address, UriKind.Absolute, out metrics) && metrics.Scheme is "http" or "https"))
        {
            throw new OptionException($"--metrics-addr is '{address}': it must be a URL such as http://127.0.0.1:4001");
        }

        return (
            clients.Host.Length == 0 ? new IPEndPoint(IPAddress.IPv6Any, clients.Port) : Urls.ToEndpoints(new Uri("http://" + clients.Address))[0],
            metrics);
    }

    private static TlsFiles WithCertificate(GrpcProxyOptions options) => options.ClientTls! is { IsSelfSigned: true } own
        ? SelfSigned.Ensure(
            Path.Combine(options.DataDirectory, "fixtures", "proxy"), [Target.Parse(options.ListenAddress, "--listen-addr").Host], own.SelfSignedYears,
            own)
        : options.ClientTls!;

    internal static void Configure(KestrelServerOptions kestrel, GrpcProxyOptions options)
    {
        kestrel.AddServerHeader = false;
        kestrel.AllowAlternateSchemes = true;
        kestrel.RequestHeaderEncodingSelector = static header => HostText.Select(header) ?? Encoding.Latin1;
        kestrel.ResponseHeaderEncodingSelector = static _ => Encoding.Latin1;
        kestrel.Limits.MaxRequestBodySize = null;
        kestrel.Limits.MinRequestBodyDataRate = null;
        kestrel.Limits.MinResponseDataRate = null;
        kestrel.Limits.Http2.MaxStreamsPerConnection = options.MaxConcurrentStreams;
        kestrel.Limits.Http2.InitialConnectionWindowSize = 4 * RelayMemory.WindowBytes;
        kestrel.Limits.Http2.InitialStreamWindowSize = RelayMemory.WindowBytes;
        if (options.KeepAliveInterval > TimeSpan.Zero)
        {
            kestrel.Limits.Http2.KeepAlivePingDelay = Usable(options.KeepAliveInterval);
            kestrel.Limits.Http2.KeepAlivePingTimeout = Usable(options.KeepAliveTimeout);
        }
    }

    /// <summary>.NET asks no more often than once a second; 0 is never.</summary>
    internal static TimeSpan Usable(TimeSpan asked) =>
        asked <= TimeSpan.Zero ? Timeout.InfiniteTimeSpan : asked < TimeSpan.FromSeconds(1) ? TimeSpan.FromSeconds(1) : asked;

    internal static void Listen(ListenOptions listen, TlsHandshakeCallbackOptions? tls)
    {
        listen.Protocols = HttpProtocols.Http1AndHttp2;
        if (tls is not null)
        {
            listen.UseHttps(tls);
        }

        listen.UseHttpTwoSniffer();

        // Kestrel makes a stream for each request that it reads, before any limit sees it.
        listen.UsePacedInput();
    }
}

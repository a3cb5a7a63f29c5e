using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Veche.Server.Admission;
using Veche.Server.Auth;
using Veche.Server.Dashboard;
using Veche.Server.Direct;
using Veche.Server.Gateway;
using Veche.Server.Http2;
using Veche.Server.Integrity;
using Veche.Server.Limits;
using Veche.Server.Locks;
using Veche.Server.Membership;
using Veche.Server.Options;
using Veche.Server.Reads;
using Veche.Server.Services;
using Veche.Server.Standby;
using Veche.Server.Start;
using Veche.Server.Tls;

namespace Veche.Server.Http;

/// <summary>Where clients are listened to, what every call passes, and which service answers it.</summary>
internal static class ClientWeb
{
    /// <summary>Everything that serves clients, not started yet.</summary>
    /// <param name="member">Who serves them.</param>
    /// <param name="parts">The parts of the member that the services use.</param>
    /// <param name="metrics">Counts what is served.</param>
    /// <param name="log">For what an operator should know.</param>
    public static WebApplication Build(MemberContext member, IServiceCollection parts, ServerMetrics metrics, ServerLog log)
    {
        ServerOptions options = member.Options;
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore();
        var closing = new ClientsClosing(metrics.Calls);
        var rejected = new RejectedConnections(log);
        rejected.Listen(builder.Logging);
        var memory = new ClientMemory(
            member.Budget, () => member.StateMemory.ChargedBytes + member.Backups.Bytes, new LimitReport(member.Meters.Registry, log), new ScratchSpace(options));
        MemoryMetrics.Add(member, memory);
        member.Budget.Lowered.ToList().ForEach(log.SettingLowered);
        builder.WebHost.ConfigureKestrel(kestrel => Configure(kestrel, options, memory, closing, rejected, member.Certificates.Client));
        builder.Services.AddClientSockets(options, member.Budget);
        builder.Services.AddRoutingCore();
        builder.Services.AddSingleton(closing);
        builder.Services.Configure<Microsoft.Extensions.Hosting.HostOptions>(static host => host.ShutdownTimeout = Timeout.InfiniteTimeSpan);
        builder.Services.Add(parts);
        builder.Services.AddSingleton<ReadGate>();
        builder.Services.AddSingleton<KeyValueService>();
        builder.Services.AddSingleton<WatchService>();
        builder.Services.AddSingleton<LeaseService>();
        builder.Services.AddSingleton(metrics.Calls);
        builder.Services.AddSingleton<ClusterService>();
        builder.Services.AddSingleton<MaintenanceService>();
        builder.Services.AddSingleton<MembersService>();
        builder.Services.AddSingleton<AuthService>();
        builder.Services.AddSingleton<Queue>();
        builder.Services.AddSingleton<QueueCleanup>();
        builder.Services.AddSingleton<LockService>();
        builder.Services.AddSingleton<ElectionService>();
        builder.Services.AddSingleton<SessionsService>();
        builder.Services.AddSingleton<OutcomesService>();
        builder.Services.AddGrpc(grpc =>
        {
            grpc.MaxReceiveMessageSize = member.Budget.MaxMessageBytes;
            grpc.MaxSendMessageSize = int.MaxValue;
        });
        builder.Services.AddSingleton<CallCounter>();
        builder.Services.AddSingleton<QuarantineGate>();
        builder.Services.AddSingleton<AuthGate>();
        builder.Services.AddSingleton<RoleGate>();
        builder.Services.AddSingleton<AvailabilityGate>();
        builder.Services.AddSingleton<StandbyGate>();
        builder.Services.AddSingleton<CallGuards>();
        builder.Services.AddSingleton<EarlyRefusal>();
        builder.Services.AddSingleton<DirectCalls>();
        builder.Services.AddServiceMethods();
        WebApplication web = builder.Build();
        web.UseCallMemory();
        if (options.ListenMetricsUrls.Count + options.ListenClientHttpUrls.Count > 0)
        {
            web.UseOffers();
        }

        web.UseBrowserRules(options.Cors, options.HostWhitelist, options.AdvertiseClientUrls);
        web.UseRouting();
        web.MapGrpcService<KeyValueService>();
        web.MapGrpcService<WatchService>();
        web.MapGrpcService<LeaseService>();
        web.MapGrpcService<ClusterService>();
        web.MapGrpcService<MaintenanceService>();
        web.MapGrpcService<MembersService>();
        web.MapGrpcService<AccountingService>();
        web.MapGrpcService<AuthService>();
        web.MapGrpcService<LockService>();
        web.MapGrpcService<ElectionService>();
        web.MapGrpcService<SessionsService>();
        web.MapGrpcService<OutcomesService>();
        web.MapGrpcService<StandbyService>();
        web.MapGrpcService<GatewaysService>();
        web.MapGrpcService<HealthService>();
        web.MapJsonGateway(member.Budget.MaxJsonBytes);
        var probes = new Probes(member, web.Services.GetRequiredService<ReadConfirmation>());
        web.MapHttpEndpoints(member, web.Services.GetRequiredService<ClusterVersion>(), probes, metrics);
        if (options.ServesDashboard)
        {
            web.MapDashboard();
        }

        return web;
    }

    private static void Configure(
        KestrelServerOptions kestrel, ServerOptions options, ClientMemory memory, ClientsClosing closing, RejectedConnections rejected, TlsSource? source)
    {
        kestrel.AddServerHeader = false;
        kestrel.AllowAlternateSchemes = true;

        // Compressed headers refer to earlier ones, and Kestrel does not see all that a client gets (FallbackConnection).
        kestrel.AllowResponseHeaderCompression = false;
        kestrel.AllowHostHeaderOverride = true;
        kestrel.RequestHeaderEncodingSelector = HostText.Select;
        kestrel.Limits.MaxConcurrentConnections = ProcessMetrics.MostConnections();
        kestrel.Limits.MaxRequestBodySize = null;
        kestrel.Limits.MinRequestBodyDataRate = null;
        kestrel.Limits.MinResponseDataRate = null;
        kestrel.Limits.SetHttp2Limits(options, memory);
        kestrel.Limits.Http2.UsePings(options);
        TlsHandshakeCallbackOptions? tls = source is null ? null : TlsSetup.ForClients(source);
        foreach (var place in ListenCheck.ForClients(options)
            .SelectMany(static url => Urls.ToEndpoints(url).Select(endpoint => (url, endpoint)))
            .GroupBy(static place => place.endpoint, static place => place.url))
        {
            kestrel.Listen(place.Key, listen =>
            {
                listen.Protocols = HttpProtocols.Http1AndHttp2;
                closing.Use(listen);
                listen.UseKeepAlive();
                Offer offer = OfferOf(place, options);
                listen.UseOffer(offer);
                bool secured = place.Any(Urls.IsSecured);
                bool plain = !place.All(Urls.IsSecured);
                int tlsBytes = !secured ? 0 : MemoryCosts.Tls + (source!.Files.RequireClientCertificate ? MemoryCosts.ClientCertificate : 0);
                listen.UseConnectionMemory(memory, tlsBytes + (secured && options.KestrelOnly ? MemoryCosts.LargeTlsWrites : 0), options.Clock.Time);
                if (secured && plain)
                {
                    listen.UseHttpsWhenAsked(() => rejected.UseHttps(listen, tls!));
                }
                else if (secured)
                {
                    rejected.UseHttps(listen, tls!);
                }

                listen.UseHttpTwoSniffer();
                if (!ClientSockets.AreOwn(options))
                {
                    listen.UsePacedInput();
                }

                ClientShares.Use(listen);
                if (!options.KestrelOnly)
                {
                    listen.UseHttp2Front(options, servesGrpc: offer is Offer.Everything or Offer.Grpc);
                }
            });
        }
    }

    /// <summary>What is served where a few URLs lead.</summary>
    /// <exception cref="OptionException">One address would be for gRPC alone and for all but gRPC.</exception>
    private static Offer OfferOf(IEnumerable<Uri> urls, ServerOptions options)
    {
        List<Uri> here = [.. urls];
        Uri? http = here.Find(options.ListenClientHttpUrls.Contains);
        return !here.Exists(options.ListenClientUrls.Contains) ? http is null ? Offer.Metrics : Offer.Http
            : http is not null ? throw new OptionException(
                $"cannot bind both --listen-client-urls and --listen-client-http-urls on the same url {Urls.Plain(http)}")
            : options.ListenClientHttpUrls.Count > 0 ? Offer.Grpc
            : Offer.Everything;
    }
}

using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging;
using Veche.Proxy.Calls;
using Veche.Proxy.Http;
using Veche.Proxy.Leases;
using Veche.Proxy.Members;
using Veche.Proxy.Registration;
using Veche.Proxy.Watching;
using Veche.Server;
using Veche.Server.Discovery;
using Veche.Server.Options;

namespace Veche.Proxy;

/// <summary>
/// Speaks the etcd v3 API to many clients over few connections to the cluster. Watches of one range by many clients are one watch at the cluster; what the
/// proxy has no part in goes through as it came. See docs/proxies.md.
/// </summary>
internal sealed class GrpcProxy : IAsyncDisposable
{
    private readonly ProxyLife _life;
    private readonly MemberPool _members;
    private readonly WatchHub _watches;
    private readonly WebApplication _web;
    private readonly Task _background;

    private GrpcProxy(ProxyLife life, MemberPool members, WatchHub watches, WebApplication web, Task background)
    {
        _life = life;
        _members = members;
        _watches = watches;
        _web = web;
        _background = background;
    }

    /// <summary>Where it listens, with the real port when 0 was asked for; the clients' address first.</summary>
    public IReadOnlyList<string> Addresses => [.. _web.Urls];

    /// <summary>Starts a proxy.</summary>
    /// <param name="options">How to run it.</param>
    /// <param name="loggers">For what an operator should know.</param>
    /// <param name="time">The clock. Default the system's. With another, meant for tests, connecting to a member has no timeout.</param>
    /// <exception cref="OptionException">A setting makes no sense.</exception>
    /// <exception cref="ServerStartException">It cannot start as asked; the message says why.</exception>
    public static async Task<GrpcProxy> StartAsync(GrpcProxyOptions options, ILoggerFactory loggers, TimeProvider? time = null)
    {
        time ??= TimeProvider.System;
        var log = new ProxyLog(loggers.CreateLogger("grpc-proxy"));
        if (options.Ignored.Count > 0)
        {
            log.Ignored(string.Join(", ", options.Ignored));
        }

        if (options.MemberTls.SkipsVerification)
        {
            log.AcceptsAnyCertificate();
        }

        if (options.DiscoverySrv is { } domain)
        {
            IReadOnlyList<SrvPlace> places = await NamedByDns.FindAsync(
                domain, options.DiscoverySrvName, options.InsecureDiscovery, options.MemberTls.TrustedCaFile, options.NameServer).ConfigureAwait(false);
            options = options with
            {
                Endpoints = [.. places.OrderBy(static place => place.Priority).Select(static place => place.Url.GetLeftPart(UriPartial.Authority))]
            };
        }

        MemberAddress[] addresses = [.. options.Endpoints.Select(endpoint => MemberAddress.Parse(endpoint, options.MemberTls.IsSet))];
        if (addresses.Length == 0)
        {
            throw new OptionException("--endpoints names no member");
        }

        var tls = new MemberTls(options.MemberTls);
        var members = new MemberPool(addresses, address => new MemberLink(address, options, tls, time), log);
        var keys = new KeySpace(options.Namespace);
        var watches = new WatchHub(members, keys, time);
        var registrar = new Registrar(members, keys, options, log, time);
        var life = new ProxyLife();
        try
        {
            WebApplication web = ProxyWeb.Build(
                options, log, life, new Forwarder(members, new Translations(keys, options.SerializableOrdering), options), watches,
                new KeepAliveHub(members, time), registrar, new ProxyEndpoints(members, watches, new ProxyMeters(watches), time));
            await ProxyWeb.StartAsync(web, options).ConfigureAwait(false);
            Task background = Task.WhenAll(new EndpointSync(members, options, log, time).RunAsync(life.Stopping), registrar.RunAsync(life.Stopping));
            log.Started(string.Join(", ", web.Urls), string.Join(", ", options.Endpoints));
            return new GrpcProxy(life, members, watches, web, background);
        }
        catch
        {
            members.Dispose();
            life.Dispose();
            throw;
        }
    }

    /// <summary>Ends the clients' streams, lets calls in flight end, and closes everything.</summary>
    public async ValueTask DisposeAsync()
    {
        await _life.StopAsync().ConfigureAwait(false);
        await _background.ConfigureAwait(false);
        await _web.StopAsync().ConfigureAwait(false);
        await _web.DisposeAsync().ConfigureAwait(false);
        _watches.Stop();
        _members.Dispose();
        _life.Dispose();
    }
}

using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Veche.Server.Options;
using Veche.Server.Tls;

namespace Veche.Server.Http;

/// <summary>Answers at <c>--listen-metrics-urls</c> while the process runs no member: it is alive, so that no supervisor kills it, and not ready.</summary>
internal static class WaitingProbes
{
    private const int MaxConnections = 256;

    /// <summary>Begins a wait, and answers until it ends. One that ends at once opens no port.</summary>
    /// <param name="options">The member's.</param>
    /// <param name="reason">What the process waits for. Callers are not authenticated, so the details stay in the log.</param>
    /// <param name="wait">The wait.</param>
    /// <param name="cancellationToken">Passed on to it.</param>
    /// <exception cref="ServerStartException">An address is in use.</exception>
    public static async Task<T> WhileAsync<T>(ServerOptions options, string reason, Func<CancellationToken, Task<T>> wait, CancellationToken cancellationToken)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task<T> waiting = wait(ending.Token);
        if (waiting.IsCompleted || options.ListenMetricsUrls.Count == 0)
        {
            return await waiting.ConfigureAwait(false);
        }

        try
        {
            WebApplication web = Build(options, reason);
            await using (web.ConfigureAwait(false))
            {
                await web.StartAsync(CancellationToken.None).ConfigureAwait(false);
                await ((Task)waiting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
        catch (Exception exception) when (exception is IOException or SocketException or OptionException)
        {
            await ending.CancelAsync().ConfigureAwait(false);
            await ((Task)waiting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw new ServerStartException($"cannot listen on --listen-metrics-urls: {exception.Message}", exception);
        }

        return await waiting.ConfigureAwait(false);
    }

    private static WebApplication Build(ServerOptions options, string reason)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => Listen(kestrel, options));
        builder.Services.AddClientSockets(options, new Limits.MemoryBudget(options));
        WebApplication web = builder.Build();
        web.Run(context =>
        {
            (int status, string text) = Answer(context.Request.Path, reason);
            context.Response.StatusCode = status;
            context.Response.ContentType = text.StartsWith('{') ? "application/json" : "text/plain; charset=utf-8";
            return context.Response.WriteAsync(text, context.RequestAborted);
        });
        return web;
    }

    private static (int Status, string Text) Answer(PathString path, string reason) => path.Value switch
    {
        "/livez" or "/livez/serializable_read" => (StatusCodes.Status200OK, "ok\n"),
        "/health" => (StatusCodes.Status503ServiceUnavailable, $"{{\"health\":\"false\",\"reason\":\"{reason}\"}}"),
        "/metrics" => (StatusCodes.Status503ServiceUnavailable, $"{reason}\n"),
        _ when path.StartsWithSegments("/readyz", StringComparison.Ordinal) => (StatusCodes.Status503ServiceUnavailable, $"[-]member failed: {reason}\n\n"),
        _ => (StatusCodes.Status404NotFound, string.Empty),
    };

    private static void Listen(KestrelServerOptions kestrel, ServerOptions options)
    {
        kestrel.AddServerHeader = false;
        kestrel.Limits.MaxConcurrentConnections = MaxConnections;
        foreach (var place in options.ListenMetricsUrls
            .SelectMany(static url => Urls.ToEndpoints(url).Select(endpoint => (url, endpoint)))
            .GroupBy(static place => place.endpoint, static place => place.url))
        {
            kestrel.Listen(place.Key, listen =>
            {
                if (!place.Any(Urls.IsSecured))
                {
                    return;
                }

                TlsHandshakeCallbackOptions tls = TlsSetup.ForClients(options.ClientTls!);
                if (place.All(Urls.IsSecured))
                {
                    listen.UseHttps(tls);
                }
                else
                {
                    listen.UseHttpsWhenAsked(() => listen.UseHttps(tls));
                }
            });
        }
    }
}

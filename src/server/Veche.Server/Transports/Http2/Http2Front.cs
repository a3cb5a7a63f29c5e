using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.Extensions.DependencyInjection;
using Veche.Server.Direct;
using Veche.Server.Limits;
using Veche.Server.Options;

namespace Veche.Server.Http2;

/// <summary>Puts <see cref="ClientConnection"/> in front of Kestrel on HTTP/2 connections. See docs/design/http2.md.</summary>
internal static class Http2Front
{
    /// <summary>A field counts at least 32 bytes, so the size of the list is the only limit that can be reached.</summary>
    private const int MaxFields = HeaderDecoder.MaxListBytes / 32;

    /// <summary>The front enforces the limits of a connection. Kestrel must not reach its own, because it would close the connection.</summary>
    private const int FallbackStreams = 1 << 28;

    private const int FallbackWindow = 1 << 30;

    public static void SetHttp2Limits(this KestrelServerLimits limits, ServerOptions options, ClientMemory memory)
    {
        limits.MaxRequestHeadersTotalSize = HeaderDecoder.MaxListBytes;
        limits.MaxRequestHeaderCount = MaxFields;
        limits.Http2.MaxRequestHeaderFieldSize = HeaderDecoder.MaxListBytes;
        limits.Http2.InitialConnectionWindowSize = FallbackWindow;
        limits.Http2.InitialStreamWindowSize = options.KestrelOnly ? Math.Max(memory.Budget.ScaledMessageBytes, ClientStreams.DefaultWindow) : FallbackWindow;

        // Kestrel alone does not tell when a short response has left, so there the number of streams has to bound their memory.
        limits.Http2.MaxStreamsPerConnection = options.KestrelOnly
            ? (int)Math.Min(options.MaxConcurrentStreams, memory.MaxHeldBytes / 4 / MemoryCosts.KestrelCall)
            : FallbackStreams;
    }

    /// <param name="listen">An address for clients.</param>
    /// <param name="options">The member's settings.</param>
    /// <param name="servesGrpc">Calls may be answered directly at this address.</param>
    public static void UseHttp2Front(this ListenOptions listen, ServerOptions options, bool servesGrpc)
    {
        Http2Limits http = listen.KestrelServerOptions.Limits.Http2;
        var limits = new ConnectionLimits(options.MaxConcurrentStreams, http.KeepAlivePingDelay, http.KeepAlivePingTimeout);
        listen.Use(next =>
        {
            DirectCalls? calls = servesGrpc ? listen.ApplicationServices.GetRequiredService<DirectCalls>() : null;
            return connection => connection.Features.Get<ITlsApplicationProtocolFeature>()?.ApplicationProtocol.Span.SequenceEqual("h2"u8) == true
                ? new ClientConnection(connection, next, calls, limits, TimeProvider.System).ServeAsync()
                : next(connection);
        });
    }
}

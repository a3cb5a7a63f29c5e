using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;

namespace Veche.Server.Http;

/// <summary>
/// What pages in browsers may ask: which sites may call it (<c>--cors</c>), and by which names this member is called
/// (<c>--host-whitelist</c>), so that no site can have its own name point here. gRPC is none of a browser's affair, and passes.
/// </summary>
internal static class BrowserRules
{
    private const string Any = "*";

    public static void UseBrowserRules(this IApplicationBuilder web, IReadOnlyCollection<string> origins, IReadOnlyCollection<string> hosts, IEnumerable<Uri> own)
    {
        HashSet<string> allowedOrigins = new(origins, StringComparer.Ordinal);
        HashSet<string> allowedHosts = new(hosts, StringComparer.OrdinalIgnoreCase);
        HashSet<string> ownNames = new([.. hosts, "localhost", .. own.Select(static url => url.Host)], StringComparer.OrdinalIgnoreCase);
        bool anyOrigin = allowedOrigins.Contains(Any);
        bool anyHost = allowedHosts.Count == 0 || allowedHosts.Contains(Any);
        web.Use(next => context =>
        {
            if (GrpcRequests.IsGrpc(context.Request))
            {
                return next(context);
            }

            // A certificate names its host, so with TLS no site can pretend. The request's scheme proves nothing: over HTTP/2 the client chooses it.
            if (!anyHost && context.Features.Get<ITlsHandshakeFeature>() is null && HostOf(context.Request.Host) is var host && !allowedHosts.Contains(host))
            {
                string text = $"this member does not go by the name '{host}'. Use TLS, or start it with --host-whitelist={host} as well.\n";
                return RefuseAsync(context, StatusCodes.Status421MisdirectedRequest, text);
            }

            string origin = context.Request.Headers.Origin.ToString();
            if (anyOrigin || allowedOrigins.Contains(origin))
            {
                context.Response.Headers.AccessControlAllowMethods = "POST, GET, OPTIONS, PUT, DELETE";
                context.Response.Headers.AccessControlAllowOrigin = anyOrigin ? Any : origin;
                context.Response.Headers.AccessControlAllowHeaders = "accept, content-type, authorization";
            }
            else if (origin.Length > 0 && !(IsOwnPage(context.Request, origin) && IsOwnName(context, ownNames)))
            {
                return RefuseAsync(context, StatusCodes.Status403Forbidden, "pages of this origin may not call this member. Add it to --cors.\n");
            }

            // What a browser asks before it asks: the answer is in the headers.
            return HttpMethods.IsOptions(context.Request.Method) ? Task.CompletedTask : next(context);
        });
    }

    /// <summary>Without the port, and then without the brackets of an address too.</summary>
    private static string HostOf(HostString host) => host.Port is null ? host.Value ?? string.Empty : host.Host.Trim('[', ']');

    /// <summary>The dashboard. Behind a proxy that rewrites the host, only the browser's own header tells; no page can set that.</summary>
    private static bool IsOwnPage(HttpRequest request, string origin) =>
        request.Headers["Sec-Fetch-Site"] == "same-origin" || origin.EndsWith($"://{request.Host.Value}", StringComparison.OrdinalIgnoreCase);

    /// <summary>Any site can point its name at this member, and its pages then have the member's origin. It cannot do that with an address, or with TLS.</summary>
    private static bool IsOwnName(HttpContext context, HashSet<string> names) => context.Features.Get<ITlsHandshakeFeature>() is not null
        || names.Contains(HostOf(context.Request.Host)) || System.Net.IPAddress.TryParse(context.Request.Host.Host, out _);

    private static Task RefuseAsync(HttpContext context, int status, string text)
    {
        context.Response.StatusCode = status;
        context.Response.ContentType = "text/plain; charset=utf-8";
        context.Response.Headers.XContentTypeOptions = "nosniff";
        return context.Response.WriteAsync(text, context.RequestAborted);
    }
}

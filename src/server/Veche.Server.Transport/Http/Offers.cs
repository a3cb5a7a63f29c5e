using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Veche.Server.Http;

/// <summary>What is served at an address.</summary>
internal enum Offer
{
    /// <summary>gRPC, the JSON gateway, health, version and metrics.</summary>
    Everything,

    /// <summary>gRPC alone, because there are other addresses for HTTP.</summary>
    Grpc,

    /// <summary>All but gRPC.</summary>
    Http,

    /// <summary>
    /// Metrics and health. Such an address is often open to more people than the clients' own, and without TLS beside clients that need certificates (kubeadm
    /// sets etcd up so): keys and values must not be there.
    /// </summary>
    Metrics,
}

/// <summary>Serves at each address what it is for, and nothing else.</summary>
internal static class Offers
{
    /// <summary>Marks what comes in here.</summary>
    public static void UseOffer(this ListenOptions listen, Offer offer)
    {
        if (offer != Offer.Everything)
        {
            var mark = new Mark(offer);
            listen.Use(next => connection =>
            {
                connection.Features.Set(mark);
                return next(connection);
            });
        }
    }

    /// <summary>Turns away what is not served where it came in.</summary>
    /// <param name="web">What requests pass.</param>
    /// <param name="isOfMetrics">Which paths are served where only metrics and health are; null for a member's.</param>
    public static void UseOffers(this IApplicationBuilder web, Func<PathString, bool>? isOfMetrics = null) => web.Use((context, next) =>
    {
        if (context.Features.Get<Mark>() is not { } mark || IsServed(mark.Offer, context.Request, isOfMetrics ?? IsOfMetrics))
        {
            return next(context);
        }

        context.Response.StatusCode = StatusCodes.Status404NotFound;
        return Task.CompletedTask;
    });

    private static bool IsServed(Offer offer, HttpRequest request, Func<PathString, bool> isOfMetrics) => offer switch
    {
        Offer.Grpc => GrpcRequests.IsGrpc(request),
        Offer.Http => !GrpcRequests.IsGrpc(request),
        _ => isOfMetrics(request.Path),
    };

    private static bool IsOfMetrics(PathString path) =>
        path.Value is "/metrics" or "/health" || path.StartsWithSegments("/livez", StringComparison.Ordinal)
        || path.StartsWithSegments("/readyz", StringComparison.Ordinal);

    private sealed record Mark(Offer Offer);
}

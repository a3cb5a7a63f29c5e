using System.Globalization;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Veche.Server.Direct;
using Veche.Server.Http;
using Veche.Server.Http2;

namespace Veche.Server.Limits;

/// <summary>Applies the memory limits to each connection, and to each request that Kestrel serves.</summary>
internal static class ClientLimitsMiddleware
{
    /// <summary>The accounts of a member, with their metrics.</summary>
    public static ClientMemory CreateMemory(MemberContext member, ServerLog log)
    {
        var memory = new ClientMemory(member.Budget.Clients, new LimitReport(member.Meters.Registry, log), member.Clock.Time)
        {
            IsStateLarge = () => member.StateMemory.IsLarge,
        };
        MemoryMetrics.Add(member, memory);
        return memory;
    }

    public static void UseConnectionMemory(this ListenOptions listen, ClientMemory member) => listen.Use(next => async connection =>
    {
        using ConnectionMemory memory = member.Open(
            connection.RemoteEndPoint, () => connection.Abort(new ConnectionAbortedException("The connection holds too much memory.")));
        connection.Features.Set(memory);
        await next(connection).ConfigureAwait(false);
    });

    public static void UseCallMemory(this IApplicationBuilder web) => web.Use(next => async context =>
    {
        ConnectionMemory connection = context.Features.GetRequiredFeature<ConnectionMemory>();
        FallbackConnection? fallback = context.Features.Get<FallbackConnection>();
        CallMemory? call = fallback is null ? connection.TryBeginCall(ClientLimits.KestrelCallBytes + HeaderBytes(context.Request)) : Share(fallback, context);
        if (call is null)
        {
            Refuse(context);
            return;
        }

        var response = new MeteredResponseBody(context.Features.GetRequiredFeature<IHttpResponseBodyFeature>(), connection);
        context.Response.RegisterForDispose(call);
        context.Response.RegisterForDispose(response);
        context.Features.Set(call);
        context.Features.Set<IHttpResponseBodyFeature>(response);
        context.Features.Set<IRequestBodyPipeFeature>(new MeteredRequestBody(context.Request.BodyReader, call, isChargedOnArrival: fallback is not null));
        await next(context).ConfigureAwait(false);
        await response.DrainAsync().ConfigureAwait(false);
    });

    /// <summary>The front has admitted the call. Null when its stream was reset before the handler began.</summary>
    private static CallMemory? Share(FallbackConnection fallback, HttpContext context) =>
        fallback.Find(context.Features.GetRequiredFeature<IHttp2StreamIdFeature>().StreamId)?.Memory is { } call && call.TryShare() ? call : null;

    private static int HeaderBytes(HttpRequest request) =>
        sizeof(char) * request.Headers.Sum(static header => header.Key.Length + header.Value.Sum(static value => value?.Length ?? 0));

    /// <summary>Without a body, which could wait for a flow-control window.</summary>
    private static void Refuse(HttpContext context)
    {
        if (!GrpcRequests.IsGrpc(context.Request))
        {
            context.Response.StatusCode = StatusCodes.Status429TooManyRequests;
            return;
        }

        Status status = Errors.TooManyRequests().Status;
        context.Response.ContentType = DirectAnswer.ContentType;
        context.Response.Headers.GrpcStatus = ((int)status.StatusCode).ToString(CultureInfo.InvariantCulture);
        context.Response.Headers.GrpcMessage = status.Detail;
    }
}

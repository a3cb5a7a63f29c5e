using System.Globalization;
using System.IO.Pipelines;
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
    /// <summary>A connection that there is no lasting memory for gets this long, for a probe or a revocation.</summary>
    public static readonly TimeSpan SpareConnectionTime = TimeSpan.FromSeconds(5);

    public static void UseConnectionMemory(this ListenOptions listen, ClientMemory member, int tlsBytes, TimeProvider time) => listen.Use(next => async connection =>
    {
        void Abort() => connection.Abort(new ConnectionAbortedException("The member has no memory for the connection."));
        using ConnectionMemory memory = member.Open(connection.RemoteEndPoint, Abort, tlsBytes);
        using ITimer? spare = member.TryMakeRoom(0, Precedence.Connection)
            ? null
            : time.CreateTimer(_ => memory.Evict(), null, SpareConnectionTime, Timeout.InfiniteTimeSpan);
        if (memory.TryHold(MemoryCosts.Connection, Precedence.Urgent))
        {
            connection.Features.Set(memory);
            await next(connection).ConfigureAwait(false);
        }
    });

    public static void UseCallMemory(this IApplicationBuilder web) => web.Use(next => async context =>
    {
        ConnectionMemory connection = context.Features.GetRequiredFeature<ConnectionMemory>();
        FallbackConnection? fallback = context.Features.Get<FallbackConnection>();
        ClientStream? stream = fallback?.Find(context.Features.GetRequiredFeature<IHttp2StreamIdFeature>().StreamId);
        Precedence precedence = CallMemory.PrecedenceOf(context.Request.Path.Value);

        // The front has admitted its calls. Their stream may have been reset since.
        CallMemory? call = fallback is null ? connection.TryBeginCall(MemoryCosts.KestrelCall + HeaderBytes(context.Request), precedence)
            : stream?.Memory.TryShare() == true ? stream.Memory : null;
        if (call is null)
        {
            Refuse(context);
            return;
        }

        IHttpResponseBodyFeature body = context.Features.GetRequiredFeature<IHttpResponseBodyFeature>();
        PipeWriter transport = stream is null ? body.Writer : new PacedResponse(body.Writer, context, fallback!.Client, stream);
        var response = new SpooledResponseBody(body, transport, connection);
        context.Response.RegisterForDispose(call);
        context.Response.RegisterForDispose(response);
        context.Features.Set(call);
        context.Features.Set(response);
        context.Features.Set<IHttpResponseBodyFeature>(response);
        call.Flush = response.SendAsync;
        call.Body.Open(fallback is null ? context.Request.BodyReader : null, context.RequestAborted);
        context.Features.Set<IRequestBodyPipeFeature>(new GrpcRequestReader(call));
        await next(context).ConfigureAwait(false);
        call.EndWork();
        await response.FinishAsync().ConfigureAwait(false);
    });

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

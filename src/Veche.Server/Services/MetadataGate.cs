using Grpc.Core;
using Grpc.Core.Interceptors;
using Veche.Api;

namespace Veche.Server.Services;

/// <summary>Tells a caller of metadata that would have no effect.</summary>
internal sealed class MetadataGate : Interceptor
{
    public override Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation)
    {
        MetadataCheck.Run(context);
        if (request is MemberAddRequest or MemberRemoveRequest or MemberUpdateRequest or MemberPromoteRequest
            && context.Asked(MetadataNames.WriteConcern) is not null)
        {
            context.Say(MetadataNames.Warning, $"{MetadataNames.WriteConcern} is ignored: a change of members waits only for its commit");
        }

        return continuation(request, context);
    }

    public override Task ServerStreamingServerHandler<TRequest, TResponse>(
        TRequest request, IServerStreamWriter<TResponse> responseStream, ServerCallContext context,
        ServerStreamingServerMethod<TRequest, TResponse> continuation)
    {
        MetadataCheck.Run(context);
        return continuation(request, responseStream, context);
    }

    public override Task DuplexStreamingServerHandler<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requestStream, IServerStreamWriter<TResponse> responseStream, ServerCallContext context,
        DuplexStreamingServerMethod<TRequest, TResponse> continuation)
    {
        MetadataCheck.Run(context);
        return continuation(requestStream, responseStream, context);
    }
}

using Grpc.Core;

namespace Veche.Api;

/// <summary>Writes to the request stream of a call.</summary>
internal static class RequestStreams
{
    /// <summary>Sends a request. gRPC reports a connection that breaks during a read as Unavailable, but may let a write throw what the socket threw.</summary>
    /// <exception cref="RpcException">The call has ended, or its connection has broken.</exception>
    public static async Task SendAsync<TRequest>(this IClientStreamWriter<TRequest> stream, TRequest request, CancellationToken cancellationToken)
    {
        try
        {
            await stream.WriteAsync(request, cancellationToken).ConfigureAwait(false);
        }
        catch (IOException exception)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, $"the connection broke while a request was sent: {exception.Message}", exception));
        }
    }
}

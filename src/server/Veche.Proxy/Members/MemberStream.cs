using System.Threading.Channels;
using Grpc.Core;

namespace Veche.Proxy.Members;

/// <summary>A call to a member in which both sides go on talking.</summary>
internal static class MemberStream
{
    /// <summary>Sends what is to be sent and takes what the member answers, until the call ends.</summary>
    /// <param name="begin">Begins the call.</param>
    /// <param name="headers">Say for whom.</param>
    /// <param name="requests">What is to be sent, as it comes.</param>
    /// <param name="take">Gets every answer.</param>
    /// <param name="cancellationToken">Ends the call.</param>
    /// <returns>How it ended.</returns>
    public static async Task<Status> RunAsync<TRequest, TResponse>(
        Func<CallOptions, AsyncDuplexStreamingCall<TRequest, TResponse>> begin,
        Metadata headers,
        ChannelReader<TRequest> requests,
        Action<TResponse> take,
        CancellationToken cancellationToken)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task sending = Task.CompletedTask;
        try
        {
            using AsyncDuplexStreamingCall<TRequest, TResponse> call = begin(new CallOptions(headers, cancellationToken: over.Token));
            sending = SendAsync(call.RequestStream, requests, over.Token);
            while (await call.ResponseStream.MoveNext(over.Token).ConfigureAwait(false))
            {
                take(call.ResponseStream.Current);
            }

            return call.GetStatus();
        }
        catch (RpcException exception)
        {
            return exception.Status;
        }
        catch (Exception exception) when (exception is OperationCanceledException or InvalidOperationException or IOException)
        {
            return new Status(StatusCode.Cancelled, exception.Message);
        }
        finally
        {
            await over.CancelAsync().ConfigureAwait(false);
            await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static async Task SendAsync<TRequest>(IClientStreamWriter<TRequest> stream, ChannelReader<TRequest> requests, CancellationToken cancellationToken)
    {
        await foreach (TRequest request in requests.ReadAllAsync(cancellationToken).ConfigureAwait(false))
        {
            await stream.WriteAsync(request, cancellationToken).ConfigureAwait(false);
        }
    }
}

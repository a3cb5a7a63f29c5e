using Grpc.Core;
using Veche.Api;
using Veche.Proxy.Calls;

namespace Veche.Proxy.Watching;

/// <summary>Watches as clients know them: one task takes their requests, another sends what the hub has for them.</summary>
internal sealed class WatchProxy(WatchHub hub, ProxyLife life) : Watch.WatchBase
{
    /// <summary>Who asks for fragments gets no larger responses, as long as there is more than one event in them.</summary>
    private const int FragmentBytes = 2 << 20;

    private static readonly WriteOptions Buffered = new(WriteFlags.BufferHint);

    private readonly QueueMemory _memory = new(ProxyBudget.OfProcess.EventBytes);

    public override async Task Watch(
        IAsyncStreamReader<WatchRequest> requestStream, IServerStreamWriter<WatchResponse> responseStream, ServerCallContext context)
    {
        var caller = Caller.Of(context);
        var stream = new ClientStream(_memory);
        using var over = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, life.Stopping);
        Task sending = SendAsync(stream, responseStream, context, over.Token);
        Task receiving = ReceiveAsync(stream, requestStream, caller, over.Token);
        await Task.WhenAny(sending, receiving).ConfigureAwait(false);
        await over.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(sending, receiving).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        hub.Close(stream);
        stream.ReleaseShared();
        life.ThrowIfStopping();
        context.Status = stream.Ended ?? new Status(StatusCode.Cancelled, "the client disconnected");
    }

    private async Task ReceiveAsync(ClientStream stream, IAsyncStreamReader<WatchRequest> requests, Caller caller, CancellationToken cancellationToken)
    {
        while (await requests.MoveNext(cancellationToken).ConfigureAwait(false))
        {
            WatchRequest request = requests.Current;
            await stream.WaitForRoomAsync(cancellationToken).ConfigureAwait(false);
            switch (request.RequestUnionCase)
            {
                case WatchRequest.RequestUnionOneofCase.CreateRequest:
                    hub.Create(stream, caller, request.CreateRequest);
                    await stream.Answered.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
                    break;
                case WatchRequest.RequestUnionOneofCase.CancelRequest:
                    hub.Cancel(stream, request.CancelRequest.WatchId);
                    break;
                case WatchRequest.RequestUnionOneofCase.ProgressRequest:
                    hub.AskProgress(stream);
                    break;
            }
        }

        // One that has nothing more to ask still wants to hear.
        await Task.Delay(Timeout.Infinite, cancellationToken).ConfigureAwait(false);
    }

    private async Task SendAsync(ClientStream stream, IServerStreamWriter<WatchResponse> responses, ServerCallContext context, CancellationToken cancellationToken)
    {
        while (stream.Ended is null && await stream.Signal.WaitToReadAsync(cancellationToken).ConfigureAwait(false))
        {
            stream.Signal.TryRead(out _);
            long unflushedBytes = 0;
            while (stream.TryTake(out WatchResponse? response, out bool isLast))
            {
                foreach (WatchResponse piece in hub.WantsFragments(stream, response) ? Split(response) : [response])
                {
                    // Small responses are flushed together. Kestrel would buffer any amount, and nothing counts that.
                    unflushedBytes += isLast ? 0 : piece.CalculateSize();
                    bool flushes = isLast || unflushedBytes > RelayMemory.SmallBytes;
                    unflushedBytes = flushes ? 0 : unflushedBytes;
                    responses.WriteOptions = flushes ? null : Buffered;
                    await AwaitClientAsync(responses.WriteAsync(piece, cancellationToken), stream, context).ConfigureAwait(false);
                }
            }

            if (stream.MayResume(cancellationToken))
            {
                hub.Resume(stream);
            }
        }
    }

    /// <summary>Resets a stream that is not read while others need its memory. Clients then resume their watches.</summary>
    private static async Task AwaitClientAsync(Task write, ClientStream stream, ServerCallContext context)
    {
        while (!write.IsCompleted)
        {
            await write.WaitAsync(2 * RelayMemory.MaxStall, TimeProvider.System).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!write.IsCompleted && stream.CrowdsOutOthers)
            {
                context.GetHttpContext().Abort();
                break;
            }
        }

        await write.ConfigureAwait(false);
    }

    private static IEnumerable<WatchResponse> Split(WatchResponse response)
    {
        WatchResponse piece = new() { Header = response.Header, WatchId = response.WatchId };
        long bytes = 0;
        foreach (Event happened in response.Events)
        {
            int more = happened.CalculateSize();
            if (piece.Events.Count > 0 && bytes + more > FragmentBytes)
            {
                piece.Fragment = true;
                yield return piece;
                piece = new WatchResponse { Header = response.Header, WatchId = response.WatchId };
                bytes = 0;
            }

            piece.Events.Add(happened);
            bytes += more;
        }

        yield return piece;
    }
}

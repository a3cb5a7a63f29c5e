using System.Threading.Channels;
using Grpc.Core;
using Veche.Api;
using Veche.Proxy.Calls;

namespace Veche.Proxy.Leases;

/// <summary>Keep-alives as clients know them. The other calls about leases are passed on as they are.</summary>
internal sealed class KeepAliveProxy(KeepAliveHub hub, ProxyLife life) : Lease.LeaseBase
{
    /// <summary>Keep-alives of one client that are under way at once; the next ones wait where they are.</summary>
    private const int MostAtOnce = 256;

    public override async Task LeaseKeepAlive(
        IAsyncStreamReader<LeaseKeepAliveRequest> requestStream, IServerStreamWriter<LeaseKeepAliveResponse> responseStream, ServerCallContext context)
    {
        var caller = Caller.Of(context);
        using var over = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, life.Stopping);
        var renewals = Channel.CreateBounded<Task<LeaseKeepAliveResponse>>(new BoundedChannelOptions(MostAtOnce) { SingleReader = true, SingleWriter = true });
        KeepAliveLine line = hub.Enter(caller);
        Task asking = AskAsync(requestStream, renewals.Writer, line, over.Token);
        try
        {
            await foreach (Task<LeaseKeepAliveResponse> renewal in renewals.Reader.ReadAllAsync(over.Token).ConfigureAwait(false))
            {
                await responseStream.WriteAsync(await renewal.WaitAsync(over.Token).ConfigureAwait(false), over.Token).ConfigureAwait(false);
            }
        }
        catch (Exception exception) when (exception is OperationCanceledException or IOException)
        {
            life.ThrowIfStopping();
            context.Status = new Status(StatusCode.Cancelled, "the client disconnected");
        }
        finally
        {
            await over.CancelAsync().ConfigureAwait(false);
            await asking.ConfigureAwait(false);
            hub.Leave(caller, line);
        }
    }

    private static async Task AskAsync(
        IAsyncStreamReader<LeaseKeepAliveRequest> requests, ChannelWriter<Task<LeaseKeepAliveResponse>> renewals, KeepAliveLine line,
        CancellationToken cancellationToken)
    {
        try
        {
            while (await requests.MoveNext(cancellationToken).ConfigureAwait(false))
            {
                await renewals.WriteAsync(line.RenewAsync(requests.Current.ID), cancellationToken).ConfigureAwait(false);
            }

            renewals.Complete();
        }
        catch (Exception exception) when (renewals.TryComplete(exception))
        {
            // Told behind what is still to be answered.
        }
    }
}

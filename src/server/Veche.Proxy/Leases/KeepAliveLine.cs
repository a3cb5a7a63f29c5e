using System.Threading.Channels;
using Grpc.Core;
using Veche.Api;
using Veche.Proxy.Calls;
using Veche.Proxy.Members;

namespace Veche.Proxy.Leases;

/// <summary>
/// The keep-alives of all clients that are the same to a member, on one stream. Those for one lease that come while it is being renewed share the next
/// renewal.
/// </summary>
internal sealed class KeepAliveLine(MemberPool members, Caller caller, TimeProvider time)
{
    private readonly System.Threading.Lock _lock = new();
    private readonly Dictionary<long, Renewal> _renewals = [];
    private readonly CancellationTokenSource _end = new();
    private Channel<LeaseKeepAliveRequest> _asked = Channel.CreateUnbounded<LeaseKeepAliveRequest>(new UnboundedChannelOptions { SingleReader = true });
    private Status? _ended;

    /// <summary>Client streams that use it; guarded by the hub.</summary>
    public int Users { get; set; }

    public bool HasEnded => _ended is not null;

    /// <summary>Renews a lease by a request that is sent after this call, so the client may count the lease's time from now.</summary>
    /// <exception cref="RpcException">The cluster refuses this caller, or is without a leader and the client wants to know.</exception>
    public Task<LeaseKeepAliveResponse> RenewAsync(long id)
    {
        lock (_lock)
        {
            if (_ended is { } status)
            {
                throw new RpcException(status);
            }

            if (_renewals.TryGetValue(id, out Renewal? renewal))
            {
                return (renewal.Next ??= NewAnswer()).Task;
            }

            renewal = new Renewal();
            _renewals.Add(id, renewal);
            _asked.Writer.TryWrite(new LeaseKeepAliveRequest { ID = id });
            return renewal.Now.Task;
        }
    }

    public void End() => _ = _end.CancelAsync();

    public async Task RunAsync()
    {
        var patience = new Patience(members, caller.RequiresLeader, time);
        Status status = new(StatusCode.Cancelled, "no client needs it any more");
        try
        {
            while (true)
            {
                MemberLink member = members.Current;
                status = await ServeAsync(member, patience).ConfigureAwait(false);
                if (_end.IsCancellationRequested || !await patience.TryAgainAsync(member, status, _end.Token).ConfigureAwait(false))
                {
                    break;
                }

                Restart();
            }
        }
        catch (OperationCanceledException)
        {
            // Nobody needs it any more.
        }

        Fail(status);
    }

    private static TaskCompletionSource<LeaseKeepAliveResponse> NewAnswer() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private Task<Status> ServeAsync(MemberLink member, Patience patience) => MemberStream.RunAsync(
        new Lease.LeaseClient(member.Invoker).LeaseKeepAlive,
        caller.Headers,
        _asked.Reader,
        response =>
        {
            patience.Succeeded(member);
            Take(response);
        },
        _end.Token);

    private void Take(LeaseKeepAliveResponse response)
    {
        lock (_lock)
        {
            if (!_renewals.TryGetValue(response.ID, out Renewal? renewal))
            {
                return;
            }

            renewal.Now.TrySetResult(response);
            if (renewal.Next is null)
            {
                _renewals.Remove(response.ID);
                return;
            }

            renewal.Now = renewal.Next;
            renewal.Next = null;
            _asked.Writer.TryWrite(new LeaseKeepAliveRequest { ID = response.ID });
        }
    }

    /// <summary>Asks another member for what was not answered: to renew twice does no harm.</summary>
    private void Restart()
    {
        lock (_lock)
        {
            _asked.Writer.TryComplete();
            _asked = Channel.CreateUnbounded<LeaseKeepAliveRequest>(new UnboundedChannelOptions { SingleReader = true });
            foreach (long id in _renewals.Keys)
            {
                _asked.Writer.TryWrite(new LeaseKeepAliveRequest { ID = id });
            }
        }
    }

    private void Fail(Status status)
    {
        lock (_lock)
        {
            _ended = status;
            foreach (Renewal renewal in _renewals.Values)
            {
                renewal.Now.TrySetException(new RpcException(status));
                renewal.Next?.TrySetException(new RpcException(status));
            }

            _renewals.Clear();
        }
    }

    private sealed class Renewal
    {
        /// <summary>Who waits for the request that is under way.</summary>
        public TaskCompletionSource<LeaseKeepAliveResponse> Now { get; set; } = NewAnswer();

        /// <summary>Who came after it was sent.</summary>
        public TaskCompletionSource<LeaseKeepAliveResponse>? Next { get; set; }
    }
}

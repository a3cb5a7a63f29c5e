using Grpc.Core;
using Veche.Api;
using Veche.Checking.Histories;
using Veche.Drills.Judging;

namespace Veche.Drills;

/// <summary>Leases and locks.</summary>
internal sealed partial class RecordingClient
{
    public async Task<Call> GrantAsync(long seconds)
    {
        Call call = Begin(Function.Grant, "lease", null) with { AskedSeconds = seconds };
        return await SendAsync((member, options) => new Lease.LeaseClient(member).LeaseGrantAsync(new LeaseGrantRequest { TTL = seconds }, options))
            .ConfigureAwait(false) is { } reply
            ? Answered(call with { Lease = reply.ID, GrantedSeconds = reply.TTL }, reply.Header)
            : Failed(call, OutcomeOfFailure());
    }

    /// <summary>A lease that has ended is answered with a time to live of 0, and a reply about another lease is recorded with -1.</summary>
    public async Task<Call> RenewAsync(long lease)
    {
        Call call = Begin(Function.Renew, "lease", null) with { Lease = lease };
        return await KeepAliveAsync(lease).ConfigureAwait(false) is { } reply
            ? Answered(call with { GrantedSeconds = reply.ID == lease ? reply.TTL : -1 }, reply.Header)
            : Failed(call, OutcomeOfFailure());
    }

    /// <summary>Not recorded. Null when it fails.</summary>
    public Task<LeaseKeepAliveResponse?> KeepAliveAsync(long lease) => TryAsync(async (member, headers) =>
    {
        using AsyncDuplexStreamingCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> stream =
            new Lease.LeaseClient(member).LeaseKeepAlive(headers, DateTime.UtcNow + settings.RequestTimeout);

        // When the write fails, the read tells why.
        await stream.RequestStream.WriteAsync(new LeaseKeepAliveRequest { ID = lease }).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return await stream.ResponseStream.MoveNext().ConfigureAwait(false)
            ? stream.ResponseStream.Current
            : throw new RpcException(new Grpc.Core.Status(StatusCode.Unavailable, "the member ended the stream of keep-alives"));
    });

    public async Task<Call> TimeToLiveAsync(long lease)
    {
        Call call = Begin(Function.Ttl, "lease", null) with { Lease = lease };
        var request = new LeaseTimeToLiveRequest { ID = lease, Keys = true };
        return await SendAsync((member, options) => new Lease.LeaseClient(member).LeaseTimeToLiveAsync(request, options)).ConfigureAwait(false) is { } reply
            ? Answered(
                call with
                {
                    GrantedSeconds = reply.ID == lease ? reply.GrantedTTL : -1,
                    RemainingSeconds = reply.TTL,
                    Found = [.. reply.Keys.Select(key => new Item(key.ToStringUtf8(), string.Empty, 0, 0, 0, lease))],
                },
                reply.Header)
            : Failed(call, Outcome.Fail);
    }

    /// <summary>Tries each member: a lease that stayed would keep its lock from all clients for much of a fault.</summary>
    public async Task<Call> RevokeAsync(long lease)
    {
        for (int tried = 1; ; tried++)
        {
            Call call = Begin(Function.Revoke, "lease", null) with { Lease = lease };
            if (await SendAsync((member, options) => new Lease.LeaseClient(member).LeaseRevokeAsync(new LeaseRevokeRequest { ID = lease }, options))
                .ConfigureAwait(false) is { } reply)
            {
                return Answered(call, reply.Header);
            }

            bool isGone = Failure is RpcException { StatusCode: StatusCode.NotFound };
            call = Failed(call with { RemainingSeconds = isGone ? -1 : 0 }, OutcomeOfFailure(), isNormal: isGone);
            if (isGone || tried == members.Length)
            {
                return call;
            }
        }
    }

    /// <summary>Waits for the lock until the request times out, or for a shorter time. A request that fails may have queued its key.</summary>
    public async Task<Call> LockAsync(string key, long lease, TimeSpan? wait = null)
    {
        Call call = Begin(Function.Lock, key, null) with { Lease = lease };
        var request = new LockRequest { Name = Bytes(key), Lease = lease };
        return await SendAsync((member, options) =>
            new Api.Lock.LockClient(member).LockAsync(request, wait is { } time ? options.WithDeadline(DateTime.UtcNow + time) : options))
            .ConfigureAwait(false) is { } reply
            ? Answered(call with { Value = reply.Key.ToStringUtf8() }, reply.Header)
            : Failed(call, Outcome.Info, isNormal: Failure is RpcException failure && IsTimeout(failure));
    }

    public async Task<Call> UnlockAsync(Call locked)
    {
        string key = locked.Puts[0].Key;
        Call call = Begin(Function.Unlock, key, null) with { Lease = locked.Lease };
        return await SendAsync((member, options) => new Api.Lock.LockClient(member).UnlockAsync(new UnlockRequest { Key = Bytes(key) }, options))
            .ConfigureAwait(false) is { } reply
            ? Answered(call, reply.Header)
            : Failed(call, OutcomeOfFailure());
    }

    /// <summary>Notes that the client has held a lock until now, or as long as its lease was certainly valid.</summary>
    public void RecordHold(Call locked, Call grant, Call renewal)
    {
        long endNs = Math.Min(Recording.NowNs, LeaseCheck.ValidUntilNs(grant, renewal));
        if (locked.EndNs < endNs)
        {
            recording.Holds.Enqueue(locked with { Function = Function.Hold, Value = null, StartNs = locked.EndNs, EndNs = endNs });
        }
    }

    /// <summary>The member may notice the deadline before the client does, and etcd's lock service then answers with Go's text for it.</summary>
    private static bool IsTimeout(RpcException failure) =>
        failure.StatusCode is StatusCode.DeadlineExceeded or StatusCode.Cancelled || failure.Status.Detail is "context deadline exceeded" or "context canceled";
}

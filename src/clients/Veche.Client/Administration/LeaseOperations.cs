using Grpc.Core;
using Veche.Api;
using Veche.Client.Transport;

namespace Veche.Client;

/// <summary>etcd's Lease service.</summary>
internal sealed class LeaseOperations(VecheClient client) : IVecheLeases
{
    public static long Seconds(TimeSpan timeToLive)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(timeToLive, TimeSpan.FromSeconds(1));
        return (long)Math.Ceiling(timeToLive.TotalSeconds);
    }

    public async Task<TimeSpan?> TryGrantAsync(long id, TimeSpan timeToLive, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(id);
        var request = new LeaseGrantRequest { ID = id, TTL = Seconds(timeToLive) };
        try
        {
            LeaseGrantResponse granted = await client.ChangeAsync(
                "lease grant", (member, call) => new Lease.LeaseClient(member).LeaseGrantAsync(request, call), cancellationToken).ConfigureAwait(false);
            return TimeSpan.FromSeconds(granted.TTL);
        }
        catch (VecheRefusedException exception) when (exception.Message == "etcdserver: lease already exists")
        {
            return null;
        }
    }

    public async Task<LeaseInfo?> GetAsync(long id, bool wantsKeys = false, CancellationToken cancellationToken = default)
    {
        var request = new LeaseTimeToLiveRequest { ID = id, Keys = wantsKeys };
        LeaseTimeToLiveResponse lease = await client.QueryAsync(
            "lease time-to-live", (member, call) => new Lease.LeaseClient(member).LeaseTimeToLiveAsync(request, call), cancellationToken).ConfigureAwait(false);
        IReadOnlyList<Bytes> keys = [.. lease.Keys.Select(static key => new Bytes(key))];
        return lease.GrantedTTL == 0 ? null : new LeaseInfo(id, TimeSpan.FromSeconds(Math.Max(0, lease.TTL)), TimeSpan.FromSeconds(lease.GrantedTTL), keys);
    }

    public async Task<IReadOnlyList<long>> ListAsync(CancellationToken cancellationToken = default)
    {
        LeaseLeasesResponse all = await client.QueryAsync(
            "lease list", static (member, call) => new Lease.LeaseClient(member).LeaseLeasesAsync(new(), call), cancellationToken).ConfigureAwait(false);
        return [.. all.Leases.Select(static lease => lease.ID)];
    }

    public async Task<TimeSpan?> KeepAliveOnceAsync(long id, CancellationToken cancellationToken = default)
    {
        (long seconds, _) = await client.CallAsync(
            "lease keep-alive", (member, call) => RenewAsync(id, member, call), Repetition.Harmless, isWrite: false, cancellationToken).ConfigureAwait(false);
        return seconds > 0 ? TimeSpan.FromSeconds(seconds) : null;
    }

    public async Task<VecheLease> KeepAliveAsync(long id, CancellationToken cancellationToken = default)
    {
        long asked = client.Time.GetTimestamp();
        TimeSpan timeToLive = await KeepAliveOnceAsync(id, cancellationToken).ConfigureAwait(false) ?? throw new LeaseLostException(id);
        return new VecheLease(client, id, timeToLive, asked, keepAlive: true);
    }

    public async Task<bool> RevokeAsync(long id, CancellationToken cancellationToken = default)
    {
        try
        {
            (LeaseRevokeResponse revoked, _) = await client.CallAsync(
                "lease revoke",
                Attempts.Of((member, call) => new Lease.LeaseClient(member).LeaseRevokeAsync(new LeaseRevokeRequest { ID = id }, call)),
                Repetition.Idempotent,
                isWrite: true,
                cancellationToken).ConfigureAwait(false);
            client.Seen.Note(revoked.Header, isWrite: true);
            return true;
        }
        catch (VecheException exception) when (CallFailure.FoundNoLease(exception) && !MayHaveMissedConcern(exception))
        {
            return false;
        }
    }

    /// <summary>An unanswered attempt may have revoked the lease, and the retry warns that it could not await the concerns of its keys.</summary>
    private static bool MayHaveMissedConcern(VecheException exception) =>
        exception is VecheOutcomeUnknownException { InnerException: RpcException retry } && retry.Trailers.Get(MetadataNames.Warning) is not null;

    private static async Task<(long Answer, Metadata Trailers)> RenewAsync(long id, CallInvoker member, CallOptions options)
    {
        using AsyncDuplexStreamingCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> call = new Lease.LeaseClient(member).LeaseKeepAlive(options);
        await call.RequestStream.SendAsync(new LeaseKeepAliveRequest { ID = id }, options.CancellationToken).ConfigureAwait(false);
        return await call.ResponseStream.MoveNext(options.CancellationToken).ConfigureAwait(false)
            ? (call.ResponseStream.Current.TTL, [])
            : throw new RpcException(new Status(StatusCode.Unavailable, "the stream ended without a response"));
    }
}

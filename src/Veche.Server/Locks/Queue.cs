using System.Globalization;
using System.Threading.Channels;
using Google.Protobuf;
using Grpc.Core;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Hosting;
using Veche.Server.Auth;
using Veche.Server.Direct;
using Veche.Server.Leases;
using Veche.Server.Limits;
using Veche.Server.Services;
using Veche.Store.Auth;
using Veche.Store.Watching;

namespace Veche.Server.Locks;

/// <summary>
/// What locks and elections share, as etcd's own clients do it: each contender has a key under the name, called after its lease in hexadecimal and gone with
/// it, and the one that was created first has its turn.
/// </summary>
internal sealed class Queue(MemberContext member, KeyValueService keyValues, LeaseService leases, LeaseKeeper keeper)
{
    /// <summary>Time to live of a lease that is made for a caller who brings none, as etcd has it.</summary>
    private const long DefaultTtlSeconds = 60;

    /// <summary>Marks a call whose lease this member has granted. The mark outlives a retry of the call after a change of users.</summary>
    private static readonly object OwnsLease = new();

    /// <summary>Notes the place that a call has created, until it is given up.</summary>
    private static readonly object CreatedPlace = new();

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(100);

    /// <summary>The place of a contender.</summary>
    /// <param name="Key">Its key.</param>
    /// <param name="Revision">When it was created.</param>
    /// <param name="Lease">Its lease.</param>
    /// <param name="Existing">What it held already, when it was there before.</param>
    public sealed record Place(ByteString Key, long Revision, long Lease, KeyValue? Existing);

    public static ByteString PrefixOf(ByteString name) => ByteString.CopyFrom([.. name.Span, (byte)'/']);

    /// <summary>Takes the place of a lease, or finds it taken by the same lease before.</summary>
    public async Task<Place> EnterAsync(ByteString name, long lease, ByteString value, ServerCallContext context)
    {
        if (lease == 0)
        {
            lease = (await leases.LeaseGrant(new LeaseGrantRequest { TTL = DefaultTtlSeconds }, context).ConfigureAwait(false)).ID;
            context.UserState[OwnsLease] = true;
        }

        ByteString key = ByteString.CopyFrom(
            [.. PrefixOf(name).Span, .. System.Text.Encoding.ASCII.GetBytes(lease.ToString("x", CultureInfo.InvariantCulture))]);
        var transaction = new TxnRequest();
        transaction.Compare.Add(CreatedAt(key, 0));
        transaction.Success.Add(new RequestOp { RequestPut = new PutRequest { Key = key, Value = value, Lease = lease } });
        transaction.Failure.Add(new RequestOp { RequestRange = new RangeRequest { Key = key } });
        TxnResponse response = await keyValues.Txn(transaction, context).ConfigureAwait(false);

        // This answer is not sent, and the call may now wait for a long time.
        CallMemory.Of(context)?.EndResponse();
        if (response.Succeeded)
        {
            var created = new Place(key, response.Header.Revision, lease, null);
            context.UserState[CreatedPlace] = created;
            return created;
        }

        KeyValue existing = response.Responses[0].ResponseRange.Kvs[0];
        return new Place(key, existing.CreateRevision, lease, existing);
    }

    /// <summary>
    /// Waits until no contender is before a place. When the caller is gone or the member stops, the place is given up. Only a lease that this member has
    /// granted for the call is renewed meanwhile: renewing the caller's would keep the other keys and locks of a process that hangs.
    /// </summary>
    public async Task<ResponseHeader> WaitForTurnAsync(ByteString name, Place place, ServerCallContext context)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, member.Stopping);
        Task alive = context.Noted(OwnsLease) is null ? Task.CompletedTask : KeepAliveAsync(place.Lease, ended.Token);
        try
        {
            while (true)
            {
                RangeResponse before = await ReadAsync(
                    new RangeRequest
                    {
                        Key = PrefixOf(name),
                        RangeEnd = EndOf(PrefixOf(name)),
                        MaxCreateRevision = place.Revision - 1,
                        SortTarget = RangeRequest.Types.SortTarget.Create,
                        SortOrder = RangeRequest.Types.SortOrder.Descend,
                        Limit = 1,
                    },
                    context).ConfigureAwait(false);
                if (before.Kvs.Count == 0)
                {
                    RangeResponse own = await ReadAsync(new RangeRequest { Key = place.Key }, context).ConfigureAwait(false);
                    return own.Kvs.Count > 0 && own.Kvs[0].CreateRevision == place.Revision
                        ? own.Header
                        : throw new RpcException(new Status(StatusCode.Unknown, "mutex: session is expired"));
                }

                await WaitForChangeAsync(before.Kvs[0].Key, ByteString.Empty, before.Header.Revision + 1, ended.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException)
        {
            await GiveUpAsync(place, context).ConfigureAwait(false);
            member.ThrowIfStopping();
            throw;
        }
        finally
        {
            await ended.CancelAsync().ConfigureAwait(false);
            await alive.ConfigureAwait(false);
        }
    }

    /// <summary>Removes the key that a failed call has created.</summary>
    public Task UndoAsync(ServerCallContext context) => context.Noted(CreatedPlace) is Place place ? GiveUpAsync(place, context) : Task.CompletedTask;

    /// <summary>Gives a place up, if it is still the same one.</summary>
    public async Task<ResponseHeader> LeaveAsync(ByteString key, long revision, ServerCallContext context)
    {
        var transaction = new TxnRequest();
        transaction.Compare.Add(CreatedAt(key, revision));
        transaction.Success.Add(new RequestOp { RequestDeleteRange = new DeleteRangeRequest { Key = key } });
        return (await keyValues.Txn(transaction, context).ConfigureAwait(false)).Header;
    }

    /// <summary>Who is first.</summary>
    public async Task<(ResponseHeader Header, KeyValue? First)> FirstAsync(ByteString name, ServerCallContext context)
    {
        RangeResponse response = await keyValues.ReadWithConcernAsync(
            new RangeRequest
            {
                Key = PrefixOf(name),
                RangeEnd = EndOf(PrefixOf(name)),
                SortTarget = RangeRequest.Types.SortTarget.Create,
                SortOrder = RangeRequest.Types.SortOrder.Ascend,
                Limit = 1
            },
            context).ConfigureAwait(false);
        return (response.Header, response.Kvs.Count > 0 ? response.Kvs[0] : null);
    }

    /// <summary>Waits until something in a range has changed, from a revision on.</summary>
    public async Task WaitForChangeAsync(ByteString key, ByteString rangeEnd, long fromRevision, CancellationToken cancellationToken)
    {
        Channel<byte> signal = Channel.CreateBounded<byte>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite, SingleReader = true });
        using WatchStream stream = member.Watches.OpenStream(() => signal.Writer.TryWrite(0), member.Options.MaxRequestBytes);

        // Whoever waits has just read the same range, and was allowed to.
        stream.Create(new WatchCreateRequest { Key = key, RangeEnd = rangeEnd, StartRevision = fromRevision }, new Caller { IsMember = true });
        List<WatchResponse> batch = [];
        while (await signal.Reader.WaitToReadAsync(cancellationToken).ConfigureAwait(false))
        {
            signal.Reader.TryRead(out _);
            bool more;
            do
            {
                more = stream.Pump(batch);

                // Also when the past was compacted meanwhile: then it is time to look again.
                if (batch.Any(static response => response.Events.Count > 0 || response.Canceled))
                {
                    return;
                }

                batch.Clear();
            }
            while (more);
        }
    }

    public static Compare CreatedAt(ByteString key, long revision) =>
        new() { Key = key, Target = Compare.Types.CompareTarget.Create, Result = Compare.Types.CompareResult.Equal, CreateRevision = revision };

    /// <summary>The end of the range of everything that begins with a prefix.</summary>
    public static ByteString EndOf(ByteString prefix)
    {
        byte[] end = prefix.ToByteArray();
        for (int i = end.Length - 1; i >= 0; i--)
        {
            if (end[i] < 0xFF)
            {
                end[i]++;
                return ByteString.CopyFrom(end, 0, i + 1);
            }
        }

        return ByteString.CopyFrom(0);
    }

    /// <summary>A waiter keeps its place while this member cannot reach the leader, and so keeps waiting.</summary>
    private async Task<RangeResponse> ReadAsync(RangeRequest request, ServerCallContext context)
    {
        while (true)
        {
            try
            {
                return await keyValues.ReadAsync(request, context).ConfigureAwait(false);
            }
            catch (RpcException exception) when (exception.StatusCode == StatusCode.Unavailable && member.Standby.IsPrimary)
            {
                member.Stopping.ThrowIfCancellationRequested();
                await Pause.ForAsync(RetryPause, context.CancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <exception cref="RpcException">The key may have stayed, so the call's outcome is unknown.</exception>
    private async Task GiveUpAsync(Place place, ServerCallContext context)
    {
        context.UserState.Remove(CreatedPlace);
        using Deadline limit = member.Clock.Limit(TimeSpan.FromSeconds(5));
        try
        {
            await AbandonAsync(place, new DetachedCallContext(context, limit.Token)).ConfigureAwait(false);
        }
        catch (RpcException)
        {
            throw Errors.TimedOut();
        }
    }

    /// <summary>Gives up the place of a caller that is gone. A place that stayed would hold the lock for as long as its lease lives.</summary>
    private async Task AbandonAsync(Place place, DetachedCallContext context)
    {
        try
        {
            await LeaveAsync(place.Key, place.Revision, context).ConfigureAwait(false);
        }
        catch (RpcException refusal) when (refusal.StatusCode == StatusCode.PermissionDenied
            || refusal.Status.Detail == AuthErrors.OldRevision.Message || refusal.Status.Detail == AuthErrors.UserEmpty.Message)
        {
            // Users changed, or authentication was turned on, during the wait. The caller was allowed to write this key, so the member removes it.
            context.SetCaller(new Caller { IsMember = true });
            await LeaveAsync(place.Key, place.Revision, context).ConfigureAwait(false);
        }
    }

    private async Task KeepAliveAsync(long lease, CancellationToken cancellationToken)
    {
        try
        {
            while (true)
            {
                long ttl = await keeper.RenewAsync(lease, cancellationToken).ConfigureAwait(false);
                if (ttl <= 0)
                {
                    return;
                }

                await Task.Delay(TimeSpan.FromSeconds(Math.Max(1, ttl / 3)), member.Clock.Time, cancellationToken).ConfigureAwait(false);
            }
        }
        catch (Exception exception) when (exception is OperationCanceledException or RpcException)
        {
            // The wait is over, or nobody leads; the lease has its time.
        }
    }
}

using System.Diagnostics.CodeAnalysis;
using System.Threading.Channels;
using Google.Protobuf;
using Grpc.Core;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Hosting;
using Veche.Server.Leases;
using Veche.Server.Limits;
using Veche.Server.Services;
using Veche.Store;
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

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Enters the queue, and waits until no contender is ahead. When this fails, <see cref="QueueCleanup"/> gives the place up. Only a lease that this member
    /// has granted for the call is renewed meanwhile: renewing the caller's would keep the other keys and locks of a process that hangs.
    /// </summary>
    /// <param name="name">Of the lock or election.</param>
    /// <param name="lease">0 for a new one.</param>
    /// <param name="value">Of the key. Null leaves an existing key's as it is.</param>
    /// <param name="context">The call.</param>
    public async Task<(Place Place, ResponseHeader Header)> AcquireAsync(ByteString name, long lease, ByteString? value, ServerCallContext context)
    {
        // After a change of users the call is run again, and must keep its place instead of queueing behind it with another lease.
        Place place = Place.Of(context) ?? (await NewPlaceAsync(name, lease, context).ConfigureAwait(false)).NoteIn(context);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, member.Stopping);
        Task alive = place.OwnsLease ? KeepAliveAsync(place.Lease, ended.Token) : Task.CompletedTask;
        try
        {
            ResponseHeader header = await WaitForTurnAsync(place, value, context, ended.Token).ConfigureAwait(false);

            // A caller that is gone would never release the lock.
            context.CancellationToken.ThrowIfCancellationRequested();
            return (place, member.Complete(header));
        }
        catch (OperationCanceledException)
        {
            member.ThrowIfStopping();
            throw;
        }
        finally
        {
            await ended.CancelAsync().ConfigureAwait(false);
            await alive.ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Deletes a key as this member has seen it while the caller was waiting. A caller that has given up may have been granted the lock again since, and
    /// that grant has a later mod revision.
    /// </summary>
    /// <param name="key">A contender's.</param>
    /// <param name="createRevision">A key with another one stays. Null for any.</param>
    /// <param name="context">The call. Once it is cancelled, no further transaction is proposed.</param>
    public async Task<ResponseHeader> ReleaseAsync(ByteString key, long? createRevision, ServerCallContext context)
    {
        bool IsMeant([NotNullWhen(true)] KeyValue? found) => found is not null && found.CreateRevision == (createRevision ?? found.CreateRevision);

        // This member may be behind. Then the transaction tells the present revision.
        KeyValue? seen = Peek(key);
        TxnResponse response;
        do
        {
            await CallerPresence.ConfirmAsync(context).ConfigureAwait(false);
            TxnRequest deletion = QueueKeys.IfUnchanged(key, IsMeant(seen) ? seen.ModRevision : 0, QueueKeys.Delete(key));
            response = await CommitAsync(deletion, context).ConfigureAwait(false);
            seen = QueueKeys.Found(response);
        }
        while (IsMeant(seen));
        return response.Header;
    }

    /// <summary>Who is first.</summary>
    public async Task<(ResponseHeader Header, KeyValue? First)> FirstAsync(ByteString name, ServerCallContext context)
    {
        RangeResponse response = await keyValues.ReadWithConcernAsync(QueueKeys.First(name), context).ConfigureAwait(false);
        return (response.Header, response.Kvs.FirstOrDefault());
    }

    /// <summary>Waits for the first event of a watch. Null when its past was compacted: then it is time to look again.</summary>
    public async Task<Event?> NextEventAsync(WatchCreateRequest watch, CancellationToken cancellationToken)
    {
        Channel<byte> signal = Channel.CreateBounded<byte>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite, SingleReader = true });
        using WatchStream stream = member.Watches.OpenStream(() => signal.Writer.TryWrite(0), member.Options.MaxRequestBytes);

        // The caller has just read the same range, and was allowed to.
        stream.Create(watch, new Caller { IsMember = true });
        List<WatchResponse> batch = [];
        while (true)
        {
            await signal.Reader.ReadAsync(cancellationToken).ConfigureAwait(false);
            bool more;
            do
            {
                more = stream.Pump(batch);
                if (batch.Find(static response => response.Events.Count > 0 || response.Canceled) is { } first)
                {
                    return first.Events.FirstOrDefault();
                }

                batch.Clear();
            }
            while (more);
        }
    }

    private async Task<Place> NewPlaceAsync(ByteString name, long lease, ServerCallContext context) => lease != 0
        ? new Place(name, lease)
        : new Place(name, (await leases.LeaseGrant(new LeaseGrantRequest { TTL = DefaultTtlSeconds }, context).ConfigureAwait(false)).ID) { OwnsLease = true };

    private async Task<ResponseHeader> WaitForTurnAsync(Place place, ByteString? value, ServerCallContext context, CancellationToken cancellationToken)
    {
        if (place.ModRevision == 0)
        {
            await EnterAsync(place, value, context).ConfigureAwait(false);
        }

        while (true)
        {
            RangeResponse ahead = await ReadAsync(QueueKeys.Ahead(place), context).ConfigureAwait(false);
            if (ahead.Kvs.Count > 0)
            {
                var change = new WatchCreateRequest { Key = ahead.Kvs[0].Key, StartRevision = ahead.Header.Revision + 1 };
                await NextEventAsync(change, cancellationToken).ConfigureAwait(false);
                continue;
            }

            RangeResponse read = await ReadAsync(new RangeRequest { Key = place.Key }, context).ConfigureAwait(false);
            if (read.Kvs is not [KeyValue own] || own.CreateRevision != place.CreateRevision)
            {
                place.IsRemovable = false;
                if (!await WasGivenUpByAnotherCallAsync(place, context, cancellationToken).ConfigureAwait(false))
                {
                    throw new RpcException(new Status(StatusCode.Unknown, "mutex: session is expired"));
                }

                await EnterAsync(place, value, context).ConfigureAwait(false);
            }
            else if (own.ModRevision == place.ModRevision)
            {
                return read.Header;
            }
            else if (await TakeOverAsync(place, own, value: null, context).ConfigureAwait(false) is { Succeeded: true } taken)
            {
                // Granted without another read, or two calls of one lease could take the key from each other forever.
                return taken.Header;
            }
        }
    }

    /// <summary>Creates the key, or takes it over from an earlier call. An entry that arrives after its caller has gone only finds the key.</summary>
    private async Task EnterAsync(Place place, ByteString? value, ServerCallContext context)
    {
        TxnResponse response;
        KeyValue? found = null;
        do
        {
            response = await (found is null ? CreateAsync(place, value, context) : TakeOverAsync(place, found, value, context)).ConfigureAwait(false);
            found = QueueKeys.Found(response);
        }
        while (!response.Succeeded);
    }

    private async Task<TxnResponse> CreateAsync(Place place, ByteString? value, ServerCallContext context)
    {
        TxnResponse response = await WriteAsync(place, QueueKeys.IfUnchanged(place.Key, 0, QueueKeys.Put(place, value)), context).ConfigureAwait(false);
        if (response.Succeeded)
        {
            (place.CreateRevision, place.ModRevision, place.IsRemovable) = (response.Header.Revision, response.Header.Revision, true);
        }

        return response;
    }

    private async Task<TxnResponse> TakeOverAsync(Place place, KeyValue found, ByteString? value, ServerCallContext context)
    {
        RequestOp put = value is null ? QueueKeys.Touch(place.Key) : QueueKeys.Put(place, value);
        TxnRequest takeOver = QueueKeys.IfUnchanged(place.Key, found.ModRevision, QueueKeys.UnlessFirst(place.Name, found), put);
        TxnResponse response = await WriteAsync(place, takeOver, context).ConfigureAwait(false);
        if (response.Succeeded)
        {
            bool isFirst = response.Responses[0].ResponseTxn.Succeeded;
            (place.CreateRevision, place.ModRevision, place.IsRemovable) = (found.CreateRevision, response.Header.Revision, !isFirst);
        }

        return response;
    }

    /// <summary>
    /// Whether another call took the key over, and the key was deleted before its turn. Otherwise its lease has ended or it was unlocked, and a call that
    /// entered again might take the lock for a client that has finished with it.
    /// </summary>
    private async Task<bool> WasGivenUpByAnotherCallAsync(Place place, ServerCallContext context, CancellationToken cancellationToken)
    {
        var watch = new WatchCreateRequest
        {
            Key = place.Key,
            StartRevision = place.ModRevision,
            PrevKv = true,
            Filters = { WatchCreateRequest.Types.FilterType.Noput },
        };
        return await NextEventAsync(watch, cancellationToken).ConfigureAwait(false) is { PrevKv: { } deleted } deletion
            && deleted.ModRevision != place.ModRevision
            && (await ReadAsync(QueueKeys.Ahead(place, deletion.Kv.ModRevision), context).ConfigureAwait(false)).Kvs.Count > 0;
    }

    private async Task<TxnResponse> WriteAsync(Place place, TxnRequest transaction, ServerCallContext context)
    {
        try
        {
            return await CommitAsync(transaction, context).ConfigureAwait(false);
        }
        catch (RpcException exception) when (exception.Status.Detail == Errors.TimedOut().Status.Detail)
        {
            place.HasWriteInDoubt = true;
            throw;
        }
    }

    private async Task<TxnResponse> CommitAsync(TxnRequest transaction, ServerCallContext context)
    {
        TxnResponse response = await keyValues.Txn(transaction, context).ConfigureAwait(false);

        // This answer is not sent, and the call may now wait for a long time.
        CallMemory.Of(context)?.EndResponse();
        return response;
    }

    /// <summary>Reads a key from this member's state. The transaction that follows checks the caller's permissions.</summary>
    private KeyValue? Peek(ByteString key)
    {
        try
        {
            return member.Store.Range(new RangeRequest { Key = key, KeysOnly = true }, new Caller { IsMember = true }).Kvs.FirstOrDefault();
        }
        catch (StoreException exception)
        {
            throw Errors.Of(exception.Error);
        }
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

using System.Runtime.CompilerServices;
using Grpc.Core;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Hosting;
using Veche.Hosting.Threads;
using Veche.Server.Accounts;
using Veche.Server.Auth;
using Veche.Server.Gateway;
using Veche.Server.Limits;
using Veche.Server.Reads;
using Veche.Store;
using Veche.Store.Standby;
using Veche.Store.Watching;

namespace Veche.Server.Services;

/// <summary>Watches: one task takes the client's requests, another sends what the stream has.</summary>
internal sealed class WatchService(MemberContext member, Authenticator authenticator, ReadGate reads) : Watch.WatchBase
{
    /// <summary>Room for what is around the events in a response.</summary>
    private const int ResponseOverheadBytes = 512 << 10;

    /// <summary>Cancelling a write resets the stream, and the client would get Cancelled instead of the reason. So a write under way may finish.</summary>
    private static readonly TimeSpan LastWriteLimit = TimeSpan.FromSeconds(2);

    private static readonly StoreError NoMemory = new(StoreErrorCode.ResourceExhausted, Errors.TooManyRequestsText);

    private static readonly WriteOptions Buffered = new(WriteFlags.BufferHint);

    public override async Task Watch(
        IAsyncStreamReader<WatchRequest> requestStream, IServerStreamWriter<WatchResponse> responseStream, ServerCallContext context)
    {
        Task hidden = member.Standby.Hidden;
        reads.ThrowIfKeysAreHidden();
        ThrowIfStandbyHasStopped();
        await LeaderWatch.AwaitLeaderAsync(member, context).ConfigureAwait(false);
        await reads.AdmitWatchAsync(context).ConfigureAwait(false);
        var signal = new AsyncSignal();
        using WatchStream stream = member.Watches.OpenStream(signal.Set, member.Options.MaxRequestBytes + ResponseOverheadBytes);
        StreamAccount.Of(context)?.CountWatches(stream);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, member.Stopping);
        TimeSpan interval = member.Options.WatchProgressInterval;
        await using ITimer idle = member.Clock.Time.CreateTimer(_ => stream.NotifyIdle(), null, interval, interval);
        using var leader = new LeaderWatch(member, context);
        CallMemory? call = CallMemory.Of(context);
        using Deadline lastWrite = member.Clock.Limit(Timeout.InfiniteTimeSpan, context.CancellationToken);
        var access = new WatchAccess(member.Store, stream, isShared: context.RequestHeaders.Get(SharedWatches.Header) is not null);
        using var memory = new WatchMemory(member.StateMemory, call?.Connection, stream);
        Task sending = SendAsync(access, memory, signal, responseStream, call, context, lastWrite.Token, ended.Token);
        Task receiving = ReceiveAsync(access, memory, requestStream, context, ended.Token);

        // Neither ends before the call does, unless it fails; the other must not go on without it then.
        await Task.WhenAny(sending, receiving, hidden, leader.End).ConfigureAwait(false);
        bool isOver = ended.IsCancellationRequested;
        lastWrite.Restart(LastWriteLimit);
        if (leader.Moves)
        {
            // The client resumes from the last revision that it has heard of, and an old one may be compacted.
            stream.NotifyProgress(onlyIdle: false);
            signal.Complete();
            await sending.WaitAsync(lastWrite.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await ended.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(sending, receiving).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        member.ThrowIfStopping();
        if (hidden.IsCompleted)
        {
            ThrowIfStandbyHasStopped();

            // The revisions that it has sent may be replaced.
            throw Errors.Of(member.Standby.WhyNoKeys ?? StandbyErrors.Copying);
        }

        if (leader.End.IsCompleted)
        {
            throw await leader.End.ConfigureAwait(false);
        }

        if (!isOver && sending.Exception is { } failure)
        {
            // Clients take this for a reason to go on elsewhere, from where they were.
            throw new RpcException(new Status(StatusCode.Unavailable, $"veche: the watch cannot continue on this member: {failure.InnerException?.Message}"));
        }

        try
        {
            await receiving.ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is OperationCanceledException or IOException)
        {
            context.Status = new Status(StatusCode.Cancelled, "the client disconnected");
        }
    }

    private void ThrowIfStandbyHasStopped()
    {
        if (member.Standby.WhyStopped is not null)
        {
            throw new RpcException(new Status(
                StatusCode.Unavailable,
                "veche: this cluster is a standby that does not follow its source; watch at the primary ('veche standby status' names it)"));
        }
    }

    /// <summary>
    /// Takes what the client asks for, until the call ends. One that has nothing more to ask still wants to hear: as in etcd, it ends its
    /// watches by giving up the call.
    /// </summary>
    private async Task ReceiveAsync(
        WatchAccess access, WatchMemory memory, IAsyncStreamReader<WatchRequest> requests, ServerCallContext context, CancellationToken cancellationToken)
    {
        WatchStream stream = access.Stream;
        while (await requests.MoveNext(cancellationToken).ConfigureAwait(false))
        {
            WatchRequest request = requests.Current;
            switch (request.RequestUnionCase)
            {
                case WatchRequest.RequestUnionOneofCase.CreateRequest when !await memory.AdmitAsync(request.CreateRequest, cancellationToken).ConfigureAwait(false):
                    CallMemory.Of(context)?.Connection.Report(Limit.Watches);
                    stream.Create(request.CreateRequest, unrecognised: NoMemory);
                    break;
                case WatchRequest.RequestUnionOneofCase.CreateRequest:
                    await CreateAsync(access, request.CreateRequest, context, cancellationToken).ConfigureAwait(false);
                    break;
                case WatchRequest.RequestUnionOneofCase.CancelRequest:
                    stream.Cancel(request.CancelRequest.WatchId);
                    break;
                case WatchRequest.RequestUnionOneofCase.ProgressRequest:
                    stream.RequestProgress();
                    break;
            }

            memory.Update();
        }

        await Pause.ForAsync(Timeout.InfiniteTimeSpan, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// A watch begins from this member's state, as a serializable read does. Only a refusal waits for the leader: clients do not retry it, and the
    /// permission may have just been granted at another member.
    /// </summary>
    private async ValueTask CreateAsync(WatchAccess access, WatchCreateRequest request, ServerCallContext context, CancellationToken cancellationToken)
    {
        (Caller? caller, StoreError? unrecognised) = await RecogniseAsync(context).ConfigureAwait(false);
        if ((unrecognised ?? access.Stream.CheckAccess(request, caller)) is not null)
        {
            await ConfirmAsync(cancellationToken).ConfigureAwait(false);
            (caller, unrecognised) = await RecogniseAsync(context).ConfigureAwait(false);
        }

        access.Create(request, caller, unrecognised);
    }

    /// <summary>The caller is recognised for each watch: the token may have ended since the stream began.</summary>
    private async ValueTask<(Caller? Caller, StoreError? Error)> RecogniseAsync(ServerCallContext context)
    {
        try
        {
            return (await authenticator.RecogniseAsync(context).ConfigureAwait(false), null);
        }
        catch (StoreException exception)
        {
            return (null, exception.Error);
        }
    }

    private async ValueTask ConfirmAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                await member.Host.ReadBarrierAsync(cancellationToken).ConfigureAwait(false);
                return;
            }
            catch (Exception exception) when (exception is TimeoutException or RefusedException { Reason: not RefusalReason.Stopping })
            {
                // No leader has answered in time.
            }
            catch (RefusedException exception)
            {
                throw new OperationCanceledException(exception.Message, exception);
            }
        }
    }

    private async Task SendAsync(
        WatchAccess access,
        WatchMemory memory,
        AsyncSignal signal,
        IServerStreamWriter<WatchResponse> responses,
        CallMemory? call,
        ServerCallContext context,
        CancellationToken writeCancellation,
        CancellationToken cancellationToken)
    {
        List<WatchResponse> batch = [];
        RevisionMessage? large = null;
        WatchStream stream = access.Stream;
        stream.ReadsMessagesWhole = context is GatewayCallContext;
        stream.Buffers = new PageBuffers();
        long reservedBytes = 0;
        bool Pump()
        {
            // Only now, so that a stream holds no memory that it may not need while it waits for its turn.
            stream.MaxPumpBytes = call is null ? long.MaxValue : ReserveBatch(call, reservedBytes);
            bool more = access.Pump(batch, takesMessage: call is not null, out large);
            call?.SetResponseBytes(stream.PumpedBytes);
            return more;
        }

        using CancellationTokenRegistration cancellation = cancellationToken.UnsafeRegister(static signal => ((AsyncSignal)signal!).Set(), signal);
        while (await signal.WaitAsync().ConfigureAwait(false) && !cancellationToken.IsCancellationRequested)
        {
            bool more;
            do
            {
                reservedBytes = stream.NeededBytes;
                if (call is not null && reservedBytes > 0)
                {
                    await call.ReserveResponseAsync(reservedBytes, cancellationToken).ConfigureAwait(false);
                }

                // A stream that catches up reads the store, so it takes turns with its connection's other scans.
                more = stream.BehindCount == 0 ? Pump() : await ScanQueue.RunAsync(context, Pump, cancellationToken).ConfigureAwait(false);
                if (batch.Exists(static response => response.Events.Count == 0))
                {
                    memory.AnswersPumped();
                }

                using (large)
                {
                    // Nothing that was taken after the end may leave: the state may have been found wrong.
                    cancellationToken.ThrowIfCancellationRequested();
                    await WriteAsync(batch, stream.Buffers, responses, call, writeCancellation).ConfigureAwait(false);
                    if (large is not null && stream.ReadsMessagesWhole)
                    {
                        batch.Add(await ReadWholeAsync(large, call!, writeCancellation).ConfigureAwait(false));
                        await WriteAsync(batch, stream.Buffers, responses, call, writeCancellation).ConfigureAwait(false);
                    }
                    else if (large is not null)
                    {
                        await call!.ReserveResponseAsync(0, cancellationToken).ConfigureAwait(false);
                        member.Meters.EventsSent.Inc(large.Events);
                        await LargeAnswer.SendInStreamAsync(member, large, context, writeCancellation).ConfigureAwait(false);
                    }
                }

                if (more && ThreadPool.PendingWorkItemCount > 0)
                {
                    // A busy stream takes turns with other clients' calls.
                    await Task.Yield();
                }
            }
            while (more);
        }
    }

    /// <summary>The memory that the next batch may take. While that is short, a stream goes on in small batches, and waits only for a revision that is larger.</summary>
    private static long ReserveBatch(CallMemory call, long reservedBytes)
    {
        return reservedBytes < WatchStream.MaxPartBytes && call.Connection.SpareBytes > 0 && call.TryReserveResponse(WatchStream.MaxPartBytes)
            ? WatchStream.MaxPartBytes
            : Math.Max(reservedBytes, MemoryBudget.SmallMessageBytes);
    }

    private static async Task<WatchResponse> ReadWholeAsync(RevisionMessage large, CallMemory call, CancellationToken cancellationToken)
    {
        await call.ReserveResponseAsync(0, cancellationToken).ConfigureAwait(false);
        long? bytes = large.WholeBytes > call.Connection.Budget.MaxParallelResponseBytes ? null : large.WholeBytes;
        return await call.MakeAsync(bytes, large.ReadWhole, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Spools a batch and frees its memory. Only then does it wait for the client.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask WriteAsync(
        List<WatchResponse> batch, PageBuffers buffers, IServerStreamWriter<WatchResponse> responses, CallMemory? call, CancellationToken cancellationToken)
    {
        responses.WriteOptions = call is null ? null : Buffered;
        int count = batch.Count;
        for (int i = 0; i < count; i++)
        {
            Complete(batch[i]);
            member.Meters.EventsSent.Inc(batch[i].Events.Count);
            await responses.WriteAsync(batch[i], cancellationToken).ConfigureAwait(false);
        }

        batch.Clear();
        buffers.Release();
        call?.EndResponse();
        await (count > 0 && call is not null ? call.SendAsync(cancellationToken) : Task.CompletedTask).ConfigureAwait(false);
    }

    private void Complete(WatchResponse response) => member.Complete(response.Header);
}

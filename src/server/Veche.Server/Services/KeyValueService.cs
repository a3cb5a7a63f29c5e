using System.Diagnostics;
using Google.Protobuf;
using Grpc.Core;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Server.Auth;
using Veche.Server.Direct;
using Veche.Server.Gateway;
using Veche.Server.Limits;
using Veche.Server.Reads;
using Veche.Server.Upkeep;
using Veche.Server.Writes;
using Veche.Store;
using Veche.Store.Mvcc;

namespace Veche.Server.Services;

/// <summary>Keys and values. Every member answers every request: writes are forwarded to the leader, reads are confirmed by it.</summary>
internal sealed class KeyValueService(MemberContext member, Proposals proposals, ReadGate reads, ReclaimWaiters reclaims)
    : KV.KVBase
{
    /// <summary>
    /// About what a piece of a streamed range holds: enough to make what is around it small, and little to keep in memory for a client that is slow.
    /// </summary>
    private const int StreamedPieceBytes = 256 << 10;

    /// <summary>Answers with more than so many bytes of keys and values are sent as they are read.</summary>
    private const int LargeAnswerBytes = 256 << 10;

    /// <summary>The same for a transaction. It is higher because each single key of a larger answer is read three times.</summary>
    private const int LargeTransactionBytes = 1 << 20;

    private static readonly WriteOptions Buffered = new(WriteFlags.BufferHint);

    public override Task<RangeResponse> Range(RangeRequest request, ServerCallContext context) =>
        AnswerAsync(request, context is GatewayCallContext ? long.MaxValue : LargeAnswerBytes, CallMemory.Of(context), context);

    /// <summary>The same for a part of this member that wants the answer itself.</summary>
    public Task<RangeResponse> ReadWithConcernAsync(RangeRequest request, ServerCallContext context) =>
        AnswerAsync(request, long.MaxValue, call: null, context);

    /// <summary>A read that decides who holds a lock. No read concern weakens it.</summary>
    public Task<RangeResponse> ReadAsync(RangeRequest request, ServerCallContext context) =>
        AnswerAsync(request, long.MaxValue, call: null, context, isPlain: true);

    private async Task<RangeResponse> AnswerAsync(RangeRequest request, long maxBytes, CallMemory? call, ServerCallContext context, bool isPlain = false)
    {
        Refuse(RequestValidator.Check(request));
        ReadGate.Pass pass;
        RangeResponse? response;
        long arrived = Stopwatch.GetTimestamp();
        long started = arrived;
        bool succeeded = false;
        bool hasCaughtUp = true;
        try
        {
            pass = await (isPlain ? reads.AdmitPlainAsync(request.Serializable, context.CancellationToken) : reads.AdmitAsync(request, context))
                .ConfigureAwait(false);
            hasCaughtUp = await reads.AwaitRevisionAsync(request.Revision, context).ConfigureAwait(false);
            started = Stopwatch.GetTimestamp();
            response = await ReadWithinAsync(maxBytes, request, call, context).ConfigureAwait(false);
            response ??= await AnswerLargeAsync(request, call!, pass, context).ConfigureAwait(false);

            succeeded = true;
        }
        catch (StoreException exception)
        {
            member.Meters.RangeFailed.Observe(Stopwatch.GetElapsedTime(started).TotalSeconds);
            throw ReadFailure(exception.Error, hasCaughtUp);
        }
        finally
        {
            member.Meters.Requests.RangeEnded(succeeded, arrived);
        }

        member.Meters.RangeSucceeded.Observe(Stopwatch.GetElapsedTime(started).TotalSeconds);
        if (response is null)
        {
            return new RangeResponse();
        }

        member.Complete(response.Header);
        reads.Say(pass, response.Header, context);
        return response;
    }

    /// <summary>A read of one key does not take turns, unless its response has to wait.</summary>
    private ValueTask<RangeResponse?> ReadWithinAsync(long maxBytes, RangeRequest request, CallMemory? call, ServerCallContext context)
    {
        if (request.Revision > 0 && context is DirectCall && RangeQuery.IsInOrder(request) && call?.Connection.SpareBytes >= LargeAnswerBytes)
        {
            // A list of the past is sent as it is read. Finding out whether it is large would read its versions twice.
            member.Store.Counters.CountRange();
            return default;
        }

        if (call is not null && !(request.RangeEnd.IsEmpty && PacedReads.MayTry(call)))
        {
            return PacedReads.RunAsync(call, Reader(maxBytes, request, call, context), context.CancellationToken);
        }

        RangeResponse? response = member.Store.RangeWithin(maxBytes, request, context.Caller());
        return call is null || PacedReads.TryKeep(call, response)
            ? new(response)
            : PacedReads.RunAgainAsync(call, response!.CalculateSize(), Reader(maxBytes, request, call, context), context.CancellationToken);
    }

    /// <summary>A method of its own, so that a read of one key allocates no closure.</summary>
    private Func<RangeResponse?> Reader(long maxBytes, RangeRequest request, CallMemory call, ServerCallContext context) => () =>
        member.Store.RangeWithin(maxBytes, request.RangeEnd.IsEmpty ? long.MaxValue : call.Connection.Budget.MaxParallelResponseBytes, request, context.Caller());

    /// <summary>Null when the answer was sent as it was read.</summary>
    private async Task<RangeResponse?> AnswerLargeAsync(RangeRequest request, CallMemory call, ReadGate.Pass pass, ServerCallContext context)
    {
        if (context is GatewayCallContext || !RangeQuery.IsInOrder(request))
        {
            return await PacedReads.RunLargeAsync(call, () => member.Store.Range(request, context.Caller()), context.CancellationToken).ConfigureAwait(false);
        }

        await SendLargeAsync(() => member.Store.OpenRangeMessage(request, context.Caller()), pass, context).ConfigureAwait(false);
        return null;
    }

    private async Task SendLargeAsync(Func<IAnswerMessage> open, ReadGate.Pass pass, ServerCallContext context)
    {
        await CallMemory.Of(context)!.ReserveResponseAsync(0, context.CancellationToken).ConfigureAwait(false);
        await LargeAnswer.SendAsync(member, open, header => reads.Say(pass, member.Complete(header), context), context).ConfigureAwait(false);
    }

    public override async Task RangeStream(RangeRequest request, IServerStreamWriter<RangeStreamResponse> responseStream, ServerCallContext context)
    {
        Refuse(RequestValidator.CheckScan(request));
        ReadGate.Pass pass = await reads.AdmitAsync(request, context).ConfigureAwait(false);
        bool hasCaughtUp = await reads.AwaitRevisionAsync(request.Revision, context).ConfigureAwait(false);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, member.Stopping);
        CallMemory? call = CallMemory.Of(context);
        try
        {
            await (call?.ReserveResponseAsync(0, ended.Token) ?? Task.CompletedTask).ConfigureAwait(false);
            using RangeScan scan = member.Store.OpenRange(request, context.Caller());
            RangeResponse Next() => scan.Next(StreamedPieceBytes);
            async Task WriteNextAsync()
            {
                RangeResponse piece = call is null
                    ? Next()
                    : await call.MakeAsync(StreamedPieceBytes + member.Budget.MaxRequestBytes, Next, ended.Token).ConfigureAwait(false);
                if (piece.Header is { } header)
                {
                    member.Complete(header);
                    reads.Say(pass, header, context);
                }

                await responseStream.WriteAsync(new RangeStreamResponse { RangeResponse = piece }, ended.Token).ConfigureAwait(false);
            }

            responseStream.WriteOptions = call is null ? null : Buffered;
            while (!scan.IsComplete)
            {
                await WriteNextAsync().ConfigureAwait(false);
                await StallTimeout.WaitAsync(call?.SendAsync(ended.Token) ?? Task.CompletedTask, member, ended, call).ConfigureAwait(false);
            }
        }
        catch (StoreException exception)
        {
            throw ReadFailure(exception.Error, hasCaughtUp);
        }
        catch (OperationCanceledException)
        {
            member.ThrowIfStopping();
            throw;
        }
    }

    public override Task<PutResponse> Put(PutRequest request, ServerCallContext context) =>
        WriteAsync<PutResponse>(RequestValidator.Check(request, member.Limits), new Command { Put = request }, static put => put.Header, context);

    public override Task<DeleteRangeResponse> DeleteRange(DeleteRangeRequest request, ServerCallContext context) => WriteAsync<DeleteRangeResponse>(
        RequestValidator.Check(request, member.Limits), new Command { DeleteRange = request }, static deletion => deletion.Header, context);

    public override Task<TxnResponse> Txn(TxnRequest request, ServerCallContext context)
    {
        StoreError? invalid = RequestValidator.Check(request, member.Limits);
        return invalid is null && RequestValidator.IsReadOnly(request)
            ? ReadAsync(request, context)
            : WriteAsync<TxnResponse>(invalid, new Command { Txn = request }, static transaction => transaction.Header, context);
    }

    public override async Task<CompactionResponse> Compact(CompactionRequest request, ServerCallContext context)
    {
        CompactionResponse response = await proposals.ProposeAsync<CompactionResponse>(new Command { Compact = request }, context).ConfigureAwait(false);
        if (request.Physical)
        {
            await reclaims.WaitAsync(request.Revision, context.CancellationToken).ConfigureAwait(false);
        }

        member.Complete(response.Header);
        return response;
    }

    private async Task<TResponse> WriteAsync<TResponse>(StoreError? invalid, Command command, Func<TResponse, ResponseHeader> headerOf, ServerCallContext context)
        where TResponse : class, IMessage<TResponse>, new()
    {
        Refuse(invalid);
        object answer = await proposals.ProposeAsync<object>(command, context).ConfigureAwait(false);
        if (answer is LateAnswer late)
        {
            return await AnswerLateAsync<TResponse>(late, context).ConfigureAwait(false);
        }

        reads.SayWritten(member.Complete(headerOf((TResponse)answer)), context);
        return (TResponse)answer;
    }

    /// <summary>A lock or an election reads at most a few keys, and wants the answer itself.</summary>
    private async Task<TResponse> AnswerLateAsync<TResponse>(LateAnswer late, ServerCallContext context)
        where TResponse : class, IMessage<TResponse>, new()
    {
        // This may be the thread that applies.
        await Task.Yield();
        using (late)
        {
            void Complete(ResponseHeader header) => reads.SayWritten(member.Complete(header), context);
            if (!context.Method.StartsWith("/etcdserverpb.KV/", StringComparison.Ordinal) || CallMemory.Of(context) is null)
            {
                Complete(late.Header);
                return late.ReadWhole<TResponse>();
            }

            await LargeAnswer.SendAsync(member, () => late, Complete, context).ConfigureAwait(false);
            return new TResponse();
        }
    }

    private async Task<TxnResponse> ReadAsync(TxnRequest request, ServerCallContext context)
    {
        ReadGate.Pass pass = await reads.AdmitAsync(request, context).ConfigureAwait(false);
        bool hasCaughtUp = await reads.AwaitRevisionAsync(MaxRevisionOf(request), context).ConfigureAwait(false);
        TxnResponse? response;
        long started = Stopwatch.GetTimestamp();
        bool succeeded = false;
        try
        {
            if (context is not GatewayCallContext && CallMemory.Of(context) is { } call)
            {
                TxnResponse? Read() =>
                    member.Store.ReadTransactionWithin(LargeTransactionBytes, call.Connection.Budget.MaxParallelResponseBytes, request, context.Caller());
                response = await PacedReads.RunAsync(call, Read, context.CancellationToken).ConfigureAwait(false);
            }
            else
            {
                TxnResponse? Read(long memoryBytes) => member.Store.ReadTransactionWithin(long.MaxValue, memoryBytes, request, context.Caller());
                response = await PacedReads.RunWholeAsync(context, Read).ConfigureAwait(false);
            }

            if (response is null)
            {
                await SendLargeAsync(() => member.Store.OpenTransactionMessage(request, context.Caller()), pass, context).ConfigureAwait(false);
            }

            succeeded = true;
        }
        catch (StoreException exception)
        {
            throw ReadFailure(exception.Error, hasCaughtUp);
        }
        finally
        {
            member.Meters.Requests.ReadOnlyTxnEnded(succeeded, started);
        }

        if (response is null)
        {
            return new TxnResponse();
        }

        member.Complete(response.Header);
        reads.Say(pass, response.Header, context);
        return response;
    }

    /// <summary>Clients give up on a future revision, and retry Unavailable at another member.</summary>
    private static RpcException ReadFailure(StoreError error, bool hasCaughtUp) => error == StoreErrors.FutureRevision && !hasCaughtUp
        ? Errors.NotYet("this member lacks the required revision, and may be behind; ask another member, or retry later")
        : Errors.Of(error);

    private static long MaxRevisionOf(TxnRequest request)
    {
        long revision = 0;
        foreach (RequestOp operation in request.Success.Concat(request.Failure))
        {
            revision = Math.Max(revision, operation.RequestTxn is { } nested ? MaxRevisionOf(nested) : operation.RequestRange.Revision);
        }

        return revision;
    }

    private static void Refuse(StoreError? error)
    {
        if (error is not null)
        {
            throw Errors.Of(error);
        }
    }
}

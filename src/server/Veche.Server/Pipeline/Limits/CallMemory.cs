using Grpc.Core;
using Veche.Server.Direct;
using Veche.Server.Http;

namespace Veche.Server.Limits;

/// <summary>
/// The memory that one call holds. The stream and the handler each own a reference, so a cancelled call stays charged for as long as its handler runs.
/// Invariant: a call holds no reservation while it waits for its client. So other calls, which wait for reservations, wait only for the member.
/// </summary>
internal sealed class CallMemory(ConnectionMemory connection, int fixedBytes, Precedence precedence, bool isBrief) : IDisposable
{
    /// <summary>Included in the fixed charge of a call.</summary>
    private const int FreeRequestBytes = 1 << 10;

    private int _references = 1;

    /// <summary>The largest request that has no reservation. It stays charged, because the parsed message takes as much.</summary>
    private long _requestBytes = FreeRequestBytes;
    private Reservation _request;
    private Reservation _response;
    private RequestBody? _body;

    public ConnectionMemory Connection => connection;

    /// <summary>The call has one request, and ends by itself.</summary>
    public bool IsBrief => isBrief;

    /// <summary>Only with a reference.</summary>
    public RequestBody Body => _body ?? Interlocked.CompareExchange(ref _body, new RequestBody(this), null) ?? _body;

    /// <summary>Set by the transport. Sends what the handler has written, and returns when the client has taken it.</summary>
    public Func<CancellationToken, Task> Flush { private get; set; } = null!;

    /// <summary>Of a path of gRPC or HTTP.</summary>
    public static Precedence PrecedenceOf(ReadOnlySpan<char> path) => path[(path.LastIndexOf('/') + 1)..] switch
    {
        "Put" or "Range" or "Txn" or "put" or "range" or "txn" => Precedence.Brief,
        "DeleteRange" or "LeaseKeepAlive" or "LeaseRevoke" or "Unlock" or "Resign" or "Check" or "Status" or "Authenticate" => Precedence.Urgent,
        "deleterange" or "keepalive" or "revoke" or "unlock" or "resign" or "health" or "metrics" or "status" or "authenticate" => Precedence.Urgent,
        _ => path.StartsWith("/livez") || path.StartsWith("/readyz") ? Precedence.Urgent : Precedence.Lasting,
    };

    /// <summary>The memory of a call; null when it did not come over a client connection.</summary>
    public static CallMemory? Of(ServerCallContext context) =>
        context is DirectCall direct ? direct.Memory : context.GetHttpContext().Features.Get<CallMemory>();

    /// <summary>Takes another reference. False when the call has ended.</summary>
    public bool TryShare()
    {
        for (int seen = Volatile.Read(ref _references); seen > 0; seen = Volatile.Read(ref _references))
        {
            if (Interlocked.CompareExchange(ref _references, seen + 1, seen) == seen)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Charges a request of this size, unless a larger one was charged. False when the call must be refused.</summary>
    public bool TryHoldRequest(long bytes)
    {
        bool isHeld = bytes <= _requestBytes || connection.TryHold(bytes - _requestBytes, Precedence.Brief);
        _requestBytes = isHeld ? Math.Max(bytes, _requestBytes) : _requestBytes;
        return isHeld;
    }

    /// <summary>Finds the memory for a request that has arrived whole. A call that may last gets no reservation, which would hold up others.</summary>
    /// <exception cref="RpcException">There is no memory for it.</exception>
    public async ValueTask ReserveRequestAsync(long bytes, CancellationToken cancellationToken)
    {
        bool isReserved = bytes > MemoryBudget.SmallMessageBytes && IsBrief && _request.Queue is null;
        _request = isReserved ? await connection.Requests.TakeAsync(bytes, cancellationToken).ConfigureAwait(false) : _request;

        // A reservation becomes a charge if the client is slow to read, so the connection must be within its limit.
        if (!(isReserved ? connection.TryHold(0) : TryHoldRequest(bytes)))
        {
            throw Errors.TooManyRequests();
        }
    }

    /// <summary>Reserves memory for a response, in place of an earlier reservation. False when <see cref="ReserveResponseAsync"/> would wait or refuse.</summary>
    public bool TryReserveResponse(long bytes)
    {
        if (!connection.HasSpoolRoom || !connection.Responses.TryTake(bytes, out Reservation taken))
        {
            return false;
        }

        _response.Dispose();
        _response = taken;
        return true;
    }

    /// <summary>Waits until the connection can send and the member has the memory, and reserves it for a response that will be made.</summary>
    /// <exception cref="RpcException">The response could not be spooled.</exception>
    public async Task ReserveResponseAsync(long bytes, CancellationToken cancellationToken)
    {
        EndWork(keepsRequest: true);
        if (connection.IsFull)
        {
            connection.Report(Limit.UnreadResponses);
        }

        _response = await connection.Responses.TakeAsync(bytes, cancellationToken).ConfigureAwait(false);
        connection.RequireSpoolRoom();
    }

    /// <summary>Reserves memory for a part of a response that must go on, and makes that part. Null bytes stand for a large whole response.</summary>
    public async ValueTask<T> MakeAsync<T>(long? bytes, Func<T> scan, CancellationToken cancellationToken)
    {
        EndResponse();
        MemoryQueue queue = bytes is null ? connection.Member.LargeResponses : connection.Member.Responses;
        _response = await queue.TakeAsync(bytes ?? connection.Budget.MaxWholeResponseBytes, cancellationToken).ConfigureAwait(false);
        return await connection.Scans.RunAsync(scan, isLong: true, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Corrects the reservation to what the response takes.</summary>
    public void SetResponseBytes(long bytes) => _response = _response.Queue?.Resize(_response, bytes) ?? default;

    /// <summary>The handler has written its messages with <see cref="WriteFlags.BufferHint"/>, and keeps none. Returns when the client has taken them.</summary>
    public Task SendAsync(CancellationToken cancellationToken)
    {
        EndWork(keepsRequest: true);
        return Flush(cancellationToken);
    }

    /// <summary>The response is spooled, or will not be sent.</summary>
    public void EndResponse()
    {
        _response.Dispose();
        _response = default;
    }

    /// <summary>Ends both reservations. A request that the handler still needs is charged to the connection instead, with a late answer's copy.</summary>
    public void EndWork(bool keepsRequest = false)
    {
        EndResponse();
        if (keepsRequest && _request.Bytes > 0)
        {
            connection.Add(2 * _request.Bytes);
            _requestBytes += 2 * _request.Bytes;
        }

        _request.Dispose();
        _request = default;
    }

    /// <summary>Gives up a reference.</summary>
    public void Dispose()
    {
        if (Interlocked.Decrement(ref _references) == 0)
        {
            EndWork();
            _body?.Dispose();
            connection.CountCall(-1, precedence);
            connection.Add(FreeRequestBytes - fixedBytes - _requestBytes);
        }
    }
}

using Grpc.Core;
using Veche.Server.Direct;

namespace Veche.Server.Limits;

/// <summary>
/// The memory that one call holds. The stream and the handler each own a reference, so a cancelled call stays charged for as long as its handler runs.
/// </summary>
internal sealed class CallMemory(ConnectionMemory connection, int fixedBytes, Precedence precedence) : IDisposable
{
    /// <summary>A response up to this size does not queue behind larger ones.</summary>
    public const int SmallResponseBytes = 16 << 10;

    /// <summary>Included in the fixed charge of a call.</summary>
    private const int FreeRequestBytes = 1 << 10;
    private const int LargeRequestBytes = 8 << 10;

    private int _references = 1;

    /// <summary>The most that was buffered of the request. It is not released early: the parsed message takes as much.</summary>
    private long _requestBytes = FreeRequestBytes;
    private long _unconsumedBytes;
    private long _reservedRequestBytes;

    /// <summary>The reservation of a request that is still arriving; -1 once it is whole.</summary>
    private long _awaitedBytes;
    private long _unmeasuredBytes;
    private long _reservedBytes;
    private LargeResponses.Turn? _turn;

    public ConnectionMemory Connection => connection;

    public long ReservedRequestBytes => Volatile.Read(ref _reservedRequestBytes);

    public long UnconsumedBytes => Volatile.Read(ref _unconsumedBytes);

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

    /// <summary>Charges a request buffer of this size, unless a larger one was charged. False when the call must be refused.</summary>
    public bool TryHoldRequest(long bytes)
    {
        // The connection's reader owns no reference, and the call may end at any moment.
        bytes -= ReservedRequestBytes;
        if (bytes <= _requestBytes || !TryShare())
        {
            return true;
        }

        if (bytes >= LargeRequestBytes)
        {
            connection.HoldLargeReads();
        }

        bool isHeld = connection.TryHold(bytes - _requestBytes, Precedence.Brief);
        if (isHeld)
        {
            _requestBytes = bytes;
        }

        Dispose();
        return isHeld;
    }

    /// <summary>More of the request has arrived. False when the call must be refused.</summary>
    public bool TryReceive(long bytes) => TryHoldRequest(Interlocked.Add(ref _unconsumedBytes, bytes));

    /// <summary>Waits until there is memory for the whole of a large request. Once for a call, and only with a reference.</summary>
    public async Task ReserveRequestAsync(long bytes, CancellationToken cancellationToken)
    {
        await connection.Requests.TakeAsync(bytes, cancellationToken).ConfigureAwait(false);
        Volatile.Write(ref _reservedRequestBytes, bytes);
        connection.AddAwaited(Interlocked.CompareExchange(ref _awaitedBytes, bytes, 0) == 0 ? bytes : 0);
    }

    /// <summary>Notes the sender's progress. A trickle does not count.</summary>
    public void Arrived(long bytes, bool isWhole)
    {
        if ((isWhole ? Interlocked.Exchange(ref _awaitedBytes, -1) : _awaitedBytes) is > 0 and long awaited && (isWhole || bytes >= FreeRequestBytes))
        {
            connection.AddAwaited(isWhole ? -awaited : 0);
        }
    }

    /// <summary>The handler has taken bytes of the request out of their buffer.</summary>
    public void Consume(long bytes) => Interlocked.Add(ref _unconsumedBytes, -bytes);

    /// <inheritdoc cref="ClientMemory.TryAddUnmeasured"/>
    public bool TryAddUnmeasured(long bytes)
    {
        bool isAdded = connection.Member.TryAddUnmeasured(bytes);
        _unmeasuredBytes += isAdded ? bytes : 0;
        return isAdded;
    }

    /// <summary>Charges a response. False when the client has too much to read already, or the member has no memory for it.</summary>
    public bool TryReserveResponse(long bytes)
    {
        bool isReserved = connection.Responses.TryGrow(_reservedBytes, _reservedBytes + bytes);
        _reservedBytes += isReserved ? bytes : 0;
        return isReserved;
    }

    /// <summary>Waits until the client has read enough and the member has the memory, and charges a response that will be made.</summary>
    /// <exception cref="OperationCanceledException">The call or the connection has ended.</exception>
    public async Task ReserveResponseAsync(long bytes, CancellationToken cancellationToken)
    {
        // A call that waits with a reservation could wait for itself.
        SetResponseBytes(0);
        EndTurn();
        if (connection.IsFull)
        {
            connection.Report(Limit.UnreadResponses);
        }

        await connection.Responses.TakeAsync(bytes, cancellationToken).ConfigureAwait(false);
        _reservedBytes = bytes;
    }

    /// <summary>Corrects the reservation to what the response takes.</summary>
    public void SetResponseBytes(long bytes) => Resize(connection.Responses, ref _reservedBytes, bytes);

    /// <summary>Runs a scan that may make a large whole response, in the member's turn for these. The turn lasts until the call ends or waits again.</summary>
    /// <exception cref="OperationCanceledException">The call or the connection has ended.</exception>
    public async Task<T> MakeLargeAsync<T>(Func<T> scan, CancellationToken cancellationToken)
    {
        long reservedBytes = _reservedBytes;

        // It must not hold the turn while it waits for its own client.
        do
        {
            await ReserveResponseAsync(0, cancellationToken).ConfigureAwait(false);
            _turn = await connection.Member.LargeResponses.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        while (connection.IsFull);

        SetResponseBytes(reservedBytes);
        try
        {
            return await connection.Scans.RunAsync(scan, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            _turn.BeginSending();
        }
    }

    /// <summary>The large response has been sent.</summary>
    public void EndTurn() => _turn?.Dispose();

    /// <summary>Gives back all that was set aside for a response.</summary>
    public void EndResponse()
    {
        EndTurn();
        SetResponseBytes(0);
        if (_unmeasuredBytes > 0)
        {
            connection.Member.RemoveUnmeasured(_unmeasuredBytes);
            _unmeasuredBytes = 0;
        }
    }

    /// <summary>Gives up a reference.</summary>
    public void Dispose()
    {
        if (Interlocked.Decrement(ref _references) == 0)
        {
            EndResponse();
            Arrived(0, isWhole: true);
            Resize(connection.Requests, ref _reservedRequestBytes, 0);
            connection.CountCall(-1, precedence);
            connection.Add(FreeRequestBytes - fixedBytes - _requestBytes);
        }
    }

    private void Resize(MemoryQueue queue, ref long reservedBytes, long bytes)
    {
        if (reservedBytes != bytes)
        {
            queue.Resize(Interlocked.Exchange(ref reservedBytes, bytes), bytes);
            connection.Member.Serve();
        }
    }
}

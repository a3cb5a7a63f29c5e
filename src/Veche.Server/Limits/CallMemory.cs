using Grpc.Core;
using Veche.Server.Direct;

namespace Veche.Server.Limits;

/// <summary>
/// The memory that one call holds. The stream and the handler each own a reference, so a cancelled call stays charged for as long as its handler runs.
/// </summary>
internal sealed class CallMemory(ConnectionMemory connection, int fixedBytes) : IDisposable
{
    /// <summary>Included in the fixed charge of a call.</summary>
    private const int FreeRequestBytes = 1 << 10;

    private int _references = 1;

    /// <summary>The most that was buffered of the request. It is not released early: the parsed message takes as much.</summary>
    private long _requestBytes = FreeRequestBytes;
    private long _unconsumedBytes;
    private long _unmeasuredBytes;
    private long _reservedBytes;
    private LargeResponses.Turn? _turn;

    public ConnectionMemory Connection => connection;

    /// <summary>The call has sent responses, so a refusal would end what it has begun. Its requests may take the last of the memory.</summary>
    public bool IsStreaming { get; set; }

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
        if (bytes <= _requestBytes || !TryShare())
        {
            return true;
        }

        bool isHeld = connection.TryHold(bytes - _requestBytes, IsStreaming ? 0 : connection.Member.Current.HeadroomOfRequest(bytes));
        if (isHeld)
        {
            _requestBytes = bytes;
        }

        Dispose();
        return isHeld;
    }

    /// <summary>More of the request has arrived. False when the call must be refused.</summary>
    public bool TryReceive(long bytes) => TryHoldRequest(Interlocked.Add(ref _unconsumedBytes, bytes));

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
        bool isReserved = connection.TryReserve(bytes);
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
        await connection.ReserveAsync(bytes, cancellationToken).ConfigureAwait(false);
        _reservedBytes = bytes;
    }

    /// <summary>Corrects the reservation to what the response takes.</summary>
    public void SetResponseBytes(long bytes)
    {
        long more = bytes - _reservedBytes;
        _reservedBytes = bytes;
        connection.AddReserved(more);
    }

    /// <summary>Runs a scan that may make a large whole response, in the member's turn for these. The turn lasts until the call ends or waits again.</summary>
    /// <exception cref="OperationCanceledException">The call or the connection has ended.</exception>
    public async Task<T> MakeLargeAsync<T>(Func<T> scan, CancellationToken cancellationToken)
    {
        long reservedBytes = _reservedBytes;

        // It must not hold the turn while it waits for its own client.
        do
        {
            await ReserveResponseAsync(0, cancellationToken).ConfigureAwait(false);
            _turn = await connection.LargeResponses.WaitAsync(cancellationToken).ConfigureAwait(false);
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
            connection.EndCall(fixedBytes + _requestBytes - FreeRequestBytes);
        }
    }
}

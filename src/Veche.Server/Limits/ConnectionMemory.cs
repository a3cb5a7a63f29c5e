using System.Net;

namespace Veche.Server.Limits;

/// <summary>
/// The memory that one client connection holds. Calls and their requests are refused past the limit. A response cannot be refused once it exists, so reads
/// and watches wait before they make one. Thread-safe.
/// </summary>
internal sealed class ConnectionMemory(ClientMemory member, EndPoint? client, Action abort) : IDisposable
{
    /// <summary>Takes the place of <see cref="ClientLimits.UnreadBytes"/> while the member's memory is scarce.</summary>
    private const int ScarceUnreadBytes = 64 << 10;

    private readonly Lock _lock = new();
    private readonly LinkedList<(long Bytes, TaskCompletionSource Reserved)> _waiters = new();
    private long _bytes;

    /// <summary>The part of <see cref="_bytes"/> that waits for the client to read it.</summary>
    private long _unreadBytes;

    /// <summary>Reserved for responses, with the reservations that still wait in the member's queue.</summary>
    private long _reservedBytes;
    private int _calls;
    private bool _isClosed;

    public ClientLimits Limits => member.Limits;

    public ClientMemory Member => member;

    /// <summary>Calls, requests and unread responses, without reservations.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>Unread responses and reservations.</summary>
    public long ResponseBytes => Volatile.Read(ref _unreadBytes) + Volatile.Read(ref _reservedBytes);

    public bool HasUnread => Volatile.Read(ref _unreadBytes) > 0;

    /// <summary>Moves when the client takes some of its responses.</summary>
    public IdleClock Reading { get; } = new();

    /// <summary>Moves when the connection gives back any memory.</summary>
    public IdleClock Releasing { get; } = new();

    /// <summary>Calls that are open, or cancelled and still running.</summary>
    public int Calls => Volatile.Read(ref _calls);

    /// <summary>Reads and watches that wait until the client has read other responses.</summary>
    public int Waiters => _waiters.Count;

    /// <summary>A small response may be sent without a reservation.</summary>
    public bool TakesSmallResponses => ResponseBytes < 2 * member.Limits.UnreadBytes;

    /// <summary>Takes turns among the reads of many keys.</summary>
    public ScanQueue Scans { get; } = new();

    public LargeResponses LargeResponses => member.LargeResponses;

    /// <summary>The client has so much to read that reads and watches wait.</summary>
    public bool IsFull => ResponseBytes is var bytes and >= ScarceUnreadBytes && (bytes >= member.Limits.UnreadBytes || member.IsScarce);

    /// <summary>Counts that the client has reached a limit, and tells the operator.</summary>
    public void Report(Limit limit) => member.Report.Reached(limit, client);

    /// <summary>Counts that the connection ends because the client has broken the protocol.</summary>
    public void ReportProtocolError(string reason) => member.Report.ProtocolError(reason, client);

    /// <summary>Admits a call; null when the connection or the member has no memory for it.</summary>
    public CallMemory? TryBeginCall(int bytes)
    {
        if (!TryHold(bytes, member.Current.HeadroomOfCall(Bytes)))
        {
            return null;
        }

        Interlocked.Increment(ref _calls);
        return new CallMemory(this, bytes);
    }

    public void EndCall(long bytes)
    {
        Interlocked.Decrement(ref _calls);
        Release(bytes);
    }

    /// <summary>Charges bytes that can be refused. False when they are.</summary>
    /// <param name="bytes">What to charge.</param>
    /// <param name="headroom">See <see cref="ClientMemory.TryFree"/>.</param>
    public bool TryHold(long bytes, long headroom = 0)
    {
        long total = Bytes + bytes;
        if (total > member.Limits.ConnectionBytes)
        {
            Report(Limit.ConnectionMemory);
            return false;
        }

        // Connections of about the same size do not displace each other.
        if (!member.TryFree(bytes, spareBytes: 2 * total, headroom))
        {
            Report(Limit.MemberMemory);
            return false;
        }

        return Add(bytes, unreadBytes: 0);
    }

    public void Release(long bytes) => Add(-bytes, unreadBytes: 0);

    /// <summary>Charges responses that exist already, or releases them with a negative number.</summary>
    public void AddResponseBytes(long bytes)
    {
        if (bytes != 0 && Add(bytes, bytes) && bytes > 0)
        {
            member.TryFree(0, spareBytes: 0);
        }
    }

    /// <summary>Whether a response may take more memory than it needs, to be faster.</summary>
    public bool HasPlentyFor(long bytes) =>
        !member.IsScarce && ResponseBytes + bytes <= Limits.UnreadBytes / 2 && member.ResponseBytes + bytes <= Limits.ResponseBytes / 2;

    /// <summary>Reserves the memory of a response, unless it would have to wait.</summary>
    public bool TryReserve(long bytes)
    {
        lock (_lock)
        {
            bool isReserved = !_isClosed && Waiters == 0 && !IsFull && member.Reservations.TryTake(bytes);
            _reservedBytes += isReserved ? bytes : 0;
            return isReserved;
        }
    }

    /// <summary>Changes a reservation at once. It counts until its handler gives it back, also after the connection has closed.</summary>
    public void AddReserved(long bytes)
    {
        if (bytes != 0)
        {
            member.Reservations.Add(bytes);
            AddOwnReserved(bytes);
        }
    }

    /// <summary>Reserves the memory of a response before it is made. Waits, first come first served, while the client is behind; and then for the member.</summary>
    /// <exception cref="OperationCanceledException">The call or the connection has ended. Nothing is charged.</exception>
    public async Task ReserveAsync(long bytes, CancellationToken cancellationToken)
    {
        LinkedListNode<(long Bytes, TaskCompletionSource Reserved)> waiter = new((bytes, new(TaskCreationOptions.RunContinuationsAsynchronously)));
        lock (_lock)
        {
            _waiters.AddLast(waiter);
            ServeWaiters();
        }

        Task reserved = waiter.Value.Reserved.Task;
        if (!reserved.IsCompleted)
        {
            Report(Limit.UnreadResponses);
        }

        using (cancellationToken.UnsafeRegister(_ => Withdraw(waiter), null))
        {
            await reserved.ConfigureAwait(false);
        }

        try
        {
            await (bytes == 0 ? Task.CompletedTask : member.ReserveAsync(bytes, cancellationToken)).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            AddOwnReserved(-bytes);
            throw;
        }
    }

    /// <summary>Closes the connection to free its memory.</summary>
    public void Evict()
    {
        Close();
        Report(Limit.Eviction);
        ThreadPool.UnsafeQueueUserWorkItem(static abort => abort(), abort, preferLocal: false);
    }

    public void Dispose()
    {
        Close();
        member.Remove(this);
    }

    /// <summary>Releases everything but reservations. Calls that end later release only those.</summary>
    private void Close()
    {
        lock (_lock)
        {
            _isClosed = true;
            member.Add(-_bytes, -_unreadBytes);
            _bytes = 0;
            _unreadBytes = 0;
            ServeWaiters();
        }
    }

    private bool Add(long bytes, long unreadBytes)
    {
        lock (_lock)
        {
            if (_isClosed)
            {
                return false;
            }

            if (bytes < 0)
            {
                Releasing.Moved();
            }

            if (unreadBytes < 0)
            {
                Reading.Moved();
            }

            _bytes += bytes;
            _unreadBytes += unreadBytes;
            member.Add(bytes, unreadBytes);
            ServeWaiters();
            return true;
        }
    }

    private void AddOwnReserved(long bytes)
    {
        lock (_lock)
        {
            _reservedBytes += bytes;
            ServeWaiters();
        }
    }

    private void ServeWaiters()
    {
        while (_waiters.First is { Value: var (bytes, reserved) } && (_isClosed || !IsFull))
        {
            _waiters.RemoveFirst();
            if (_isClosed)
            {
                reserved.SetCanceled();
            }
            else
            {
                _reservedBytes += bytes;
                reserved.SetResult();
            }
        }
    }

    private void Withdraw(LinkedListNode<(long Bytes, TaskCompletionSource Reserved)> waiter)
    {
        lock (_lock)
        {
            if (waiter.List is not null)
            {
                _waiters.Remove(waiter);
                waiter.Value.Reserved.SetCanceled();
            }
        }
    }
}

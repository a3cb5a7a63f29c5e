using System.Net;

namespace Veche.Server.Limits;

/// <summary>One connection's part of the <see cref="ClientMemory"/>. Thread-safe.</summary>
internal sealed class ConnectionMemory : IDisposable
{
    /// <summary>Takes the place of <see cref="MemoryBudget.PerConnectionBytes"/> while the member's memory is scarce.</summary>
    private const int ScarceUnreadBytes = 64 << 10;
    private const int MaxUrgentCalls = 32;

    private readonly Lock _lock = new();
    private readonly EndPoint? _client;
    private readonly Action _abort;
    private long _heldBytes;
    private long _unreadBytes;
    private long _awaitedBytes;
    private int _calls;
    private int _urgentCalls;
    private bool _isClosed;
    private bool _hasLargeTlsWrites;
    private bool _hasLargeTlsReads;

    public ConnectionMemory(ClientMemory member, EndPoint? client, Action abort)
    {
        (Member, _client, _abort) = (member, client, abort);
        Requests = new MemoryQueue((taken, _, isFirst) => isFirst || taken < Budget.PerConnectionBytes, member.Requests);
        Responses = new MemoryQueue((taken, _, _) => !IsFullWith(taken + UnreadBytes), member.Responses);
    }

    public ClientMemory Member { get; }

    public MemoryBudget Budget => Member.Budget;

    public MemoryQueue Requests { get; }

    public MemoryQueue Responses { get; }

    public bool HasTls { get; init; }

    /// <summary>The connection itself, its calls and its watches.</summary>
    public long HeldBytes => Volatile.Read(ref _heldBytes);

    public long UnreadBytes => Volatile.Read(ref _unreadBytes);

    /// <summary>Moves when the client takes some of its responses.</summary>
    public IdleClock Reading { get; } = new();

    /// <summary>Moves when the client sends more of a request that memory is reserved for.</summary>
    public IdleClock Sending { get; } = new();

    /// <summary>Calls that are open, or cancelled and still running.</summary>
    public int Calls => Volatile.Read(ref _calls);

    /// <summary>A small response may be sent without a reservation.</summary>
    public bool TakesSmallResponses => ResponseBytes < 2 * Budget.PerConnectionBytes;

    /// <summary>Takes turns among the reads of many keys.</summary>
    public ScanQueue Scans { get; } = new();

    /// <summary>The client has so much to read that reads and watches wait.</summary>
    public bool IsFull => IsFullWith(ResponseBytes);

    private long ResponseBytes => UnreadBytes + Responses.Bytes;

    /// <summary>Counts that the client has reached a limit, and tells the operator.</summary>
    public void Report(Limit limit) => Member.Report.Reached(limit, _client);

    /// <summary>Counts that the connection ends because the client has broken the protocol.</summary>
    public void ReportProtocolError(string reason) => Member.Report.ProtocolError(reason, _client);

    /// <summary>Admits a call; null when there is no memory for it.</summary>
    public CallMemory? TryBeginCall(int bytes, Precedence precedence = Precedence.Brief)
    {
        precedence = precedence == Precedence.Urgent && _urgentCalls >= MaxUrgentCalls ? Precedence.Brief : precedence;
        if (!TryHold(bytes, precedence))
        {
            return null;
        }

        CountCall(1, precedence);
        return new CallMemory(this, bytes, precedence);
    }

    public void CountCall(int change, Precedence precedence)
    {
        Interlocked.Add(ref _calls, change);
        Interlocked.Add(ref _urgentCalls, precedence == Precedence.Urgent ? change : 0);
    }

    /// <summary>Charges bytes that can be refused. False when they are.</summary>
    public bool TryHold(long bytes, Precedence precedence = Precedence.Brief)
    {
        if (!Member.TryMakeRoom(bytes, precedence, HeldBytes))
        {
            Report(Member.HasRoom(bytes, precedence) ? Limit.ConnectionMemory : Limit.MemberMemory);
            return false;
        }

        return Add(bytes);
    }

    /// <summary>Charges bytes that exist already, or releases them with a negative number. False when the connection is closed.</summary>
    public bool Add(long heldBytes, long unreadBytes = 0)
    {
        lock (_lock)
        {
            if (_isClosed)
            {
                return false;
            }

            _heldBytes += heldBytes;
            _unreadBytes += unreadBytes;
        }

        Member.Add(heldBytes, unreadBytes);
        if (unreadBytes < 0)
        {
            Reading.Moved();
            Responses.Serve();
        }

        return true;
    }

    /// <summary>Counts reserved requests that have not arrived whole.</summary>
    public void AddAwaited(long bytes)
    {
        Sending.Moved();
        Interlocked.Add(ref _awaitedBytes, bytes);
    }

    /// <summary>Whether a response may take more memory than it needs, to be faster.</summary>
    public bool HasPlentyFor(long bytes) =>
        ResponseBytes + bytes <= Budget.PerConnectionBytes / 2 && Member.TransitBytes + bytes <= Member.MaxTransitBytes / 4;

    /// <summary>The same for the buffers of TLS. For the connection's sender alone.</summary>
    public bool TakesLargeWrites() =>
        !HasTls || (_hasLargeTlsWrites = _hasLargeTlsWrites || (Member.HeldBytes < Member.MaxHeldBytes / 8 && Add(MemoryCosts.LargeTlsWrites)));

    /// <summary>A large request has grown the buffers of TLS. Only closing the connection frees them.</summary>
    public void HoldLargeReads()
    {
        if (HasTls && !Interlocked.Exchange(ref _hasLargeTlsReads, true) && !TryHold(MemoryCosts.LargeTlsReads, Precedence.Lasting))
        {
            Evict();
        }
    }

    /// <summary>What the client holds up by not reading or not sending.</summary>
    public long StalledBytes() =>
        (UnreadBytes > 0 && Reading.Look(Member.Time) >= ClientMemory.MaxStall ? ResponseBytes : 0)
        + (Sending.Look(Member.Time) >= 5 * ClientMemory.MaxStall ? Volatile.Read(ref _awaitedBytes) : 0);

    /// <summary>Closes the connection to free its memory.</summary>
    public void Evict()
    {
        Dispose();
        Report(Limit.Eviction);
        ThreadPool.UnsafeQueueUserWorkItem(static abort => abort(), _abort, preferLocal: false);
    }

    /// <summary>Releases everything but reservations. Calls that end later release only those.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _isClosed = true;
        }

        Member.Remove(this);
        Member.Add(-Interlocked.Exchange(ref _heldBytes, 0), -Interlocked.Exchange(ref _unreadBytes, 0));
    }

    private bool IsFullWith(long bytes) => bytes >= ScarceUnreadBytes && (bytes >= Budget.PerConnectionBytes || Member.IsScarce);
}

using System.Net;
using Grpc.Core;

namespace Veche.Server.Limits;

/// <summary>One connection's part of the <see cref="ClientMemory"/>. Thread-safe.</summary>
internal sealed class ConnectionMemory : IDisposable
{
    private const int MaxUrgentCalls = 32;

    /// <summary>A shorter beginning of a frame is included in the fixed charge of a connection.</summary>
    private const int MinChargedFrameBytes = 2 << 10;

    private readonly Lock _lock = new();
    private readonly EndPoint? _client;
    private readonly Action _abort;
    private long _heldBytes;
    private long _bufferedBytes;
    private long _scratchBytes;
    private long _evictedBytes;
    private int _calls;
    private int _urgentCalls;
    private volatile bool _isBlocked;
    private volatile bool _isClosed;
    private bool _hasLargeTlsWrites;
    private bool _hasLargeTlsReads;
    private int _partialFrameBytes;

    public ConnectionMemory(ClientMemory member, EndPoint? client, Action abort)
    {
        (Member, _client, _abort) = (member, client, abort);
        Requests = new MemoryQueue((taken, _, isFirst) => isFirst || taken < Budget.PerConnectionBytes, member.Requests);
        Responses = new MemoryQueue((taken, _, isFirst) => !IsFull && (isFirst || taken < Budget.PerConnectionBytes), member.Responses);
    }

    public ClientMemory Member { get; }

    public MemoryBudget Budget => Member.Budget;

    public MemoryQueue Requests { get; }

    public MemoryQueue Responses { get; }

    public bool HasTls { get; init; }

    /// <summary>Nothing is charged any more. The calls of an evicted connection still run until it is aborted, so they must keep nothing new.</summary>
    public bool IsClosed => _isClosed;

    /// <summary>The connection itself, its calls and its watches.</summary>
    public long HeldBytes => Volatile.Read(ref _heldBytes);

    public long BufferedBytes => Volatile.Read(ref _bufferedBytes);

    public long ScratchBytes => Volatile.Read(ref _scratchBytes);

    /// <summary>Calls that are open, or cancelled and still running.</summary>
    public int Calls => Volatile.Read(ref _calls);

    /// <summary>Takes turns among the reads of many keys.</summary>
    public ScanQueue Scans { get; } = new();

    /// <summary>
    /// The connection is behind, so its large responses need not be made yet. A stream that is behind does not count: behind a proxy, the connection's other
    /// streams belong to other clients.
    /// </summary>
    public bool IsFull => _isBlocked && (ScratchBytes > 0 || BufferedBytes >= Budget.PerConnectionBytes / 2);

    /// <summary>A connection leaves as much of the memory for spools as it has.</summary>
    public bool HasBufferRoom => Member.OccupiedBytes + BufferedBytes < Member.MaxBufferedBytes;

    public bool HasSpoolRoom => !_isClosed && (HasBufferRoom || (Member.TryMakeScratchRoom(this) && Member.Scratch.HasRoom));

    /// <summary>What a response may take beyond its needs, to be faster.</summary>
    public long SpareBytes => Math.Min(
        (Budget.PerConnectionBytes / 2) - BufferedBytes, (Member.MaxBufferedBytes / 2) - Member.OccupiedBytes - Member.Responses.Bytes);

    /// <summary>Whether responses wait for the socket or for the connection's flow-control window.</summary>
    public void SetBlocked(bool isBlocked)
    {
        _isBlocked = isBlocked;
        Responses.Serve();
    }

    /// <summary>Whether a spool should grow in memory. Large ones leave half of it to small ones.</summary>
    public bool MayBuffer(int bytes, bool isSmall) =>
        isSmall ? Member.BufferedBytes + bytes <= Member.MaxBufferedBytes : Member.OccupiedBytes + BufferedBytes + bytes <= Member.MaxBufferedBytes / 2;

    /// <exception cref="RpcException">A large response could not be spooled.</exception>
    public void RequireSpoolRoom()
    {
        if (!HasSpoolRoom)
        {
            throw _isClosed ? Errors.TooManyRequests() : RefuseSpool();
        }
    }

    public RpcException RefuseSpool()
    {
        Report(Limit.Scratch);
        return new RpcException(new Status(
            StatusCode.ResourceExhausted,
            "veche: this member's memory and scratch space for messages are full; retry with fewer large calls at a time, or free some of its disk"));
    }

    /// <summary>Counts that the client has reached a limit, and tells the operator.</summary>
    public void Report(Limit limit) => Member.Report.Reached(limit, _client);

    /// <summary>Counts that the connection ends because the client has broken the protocol.</summary>
    public void ReportProtocolError(string reason) => Member.Report.ProtocolError(reason, _client);

    /// <summary>Admits a call; null when there is no memory for it.</summary>
    public CallMemory? TryBeginCall(int bytes, Precedence precedence = Precedence.Brief)
    {
        bool isBrief = precedence == Precedence.Brief;
        precedence = precedence == Precedence.Urgent && _urgentCalls >= MaxUrgentCalls ? Precedence.Brief : precedence;
        if (!TryHold(bytes, precedence))
        {
            return null;
        }

        CountCall(1, precedence);
        return new CallMemory(this, bytes, precedence, isBrief);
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
    public bool Add(long heldBytes, long bufferedBytes = 0, long scratchBytes = 0)
    {
        lock (_lock)
        {
            if (_isClosed)
            {
                return false;
            }

            _heldBytes += heldBytes;
            _bufferedBytes += bufferedBytes;
            _scratchBytes += scratchBytes;
        }

        Member.Add(heldBytes, bufferedBytes, scratchBytes);
        return true;
    }

    /// <summary>Whether the buffers of TLS may grow, to be faster. For the connection's sender alone.</summary>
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

    /// <summary>Charges the buffers of a frame that has not arrived in full. Only closing the connection frees them. For the connection's reader alone.</summary>
    /// <param name="arrivedBytes">Of that frame; 0 when there is none.</param>
    public void HoldPartialFrame(long arrivedBytes)
    {
        int bytes = arrivedBytes < MinChargedFrameBytes ? 0 : MemoryCosts.PartialFrame + (HasTls ? MemoryCosts.PartialTlsRecord : 0);

        // The connection's own bytes do not count, so a greedy client has its calls refused before it loses its connection.
        if (bytes > _partialFrameBytes && !_isClosed && !Member.TryMakeRoom(bytes, Precedence.Brief))
        {
            Evict();
        }
        else if (bytes != _partialFrameBytes)
        {
            Add(bytes - _partialFrameBytes);
            _partialFrameBytes = bytes;
        }
    }

    /// <summary>Closes the connection to free its memory.</summary>
    public void Evict()
    {
        Close(isEvicted: true);
        Report(Limit.Eviction);
        ThreadPool.UnsafeQueueUserWorkItem(static abort => abort(), _abort, preferLocal: false);
    }

    /// <summary>Releases everything but reservations. Calls that end later release only those.</summary>
    public void Dispose()
    {
        Close(isEvicted: false);
        Member.AddEvicted(-Interlocked.Exchange(ref _evictedBytes, 0));
    }

    private void Close(bool isEvicted)
    {
        lock (_lock)
        {
            if (isEvicted && !_isClosed)
            {
                Member.AddEvicted(_evictedBytes = _bufferedBytes);
            }

            _isClosed = true;
        }

        Member.Remove(this);
        Member.Add(-Interlocked.Exchange(ref _heldBytes, 0), -Interlocked.Exchange(ref _bufferedBytes, 0), -Interlocked.Exchange(ref _scratchBytes, 0));
    }
}

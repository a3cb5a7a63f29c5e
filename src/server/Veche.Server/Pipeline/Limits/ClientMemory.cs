using System.Collections.Concurrent;
using System.Net;

namespace Veche.Server.Limits;

/// <summary>Which demands are refused last. Each leaves some memory to those before it.</summary>
internal enum Precedence
{
    /// <summary>Probes, keep-alives, and calls that free memory.</summary>
    Urgent,

    /// <summary>Reads and writes.</summary>
    Brief,

    /// <summary>Watches, locks, leases and all other calls.</summary>
    Lasting,
    Connection,
}

/// <summary>
/// The share of a member's clients, which has three kinds of use. Connections, open calls, watches and leases stay for as long as their clients like, so they
/// are refused once it is used up. Bytes that wait for a client are in a <see cref="Spool"/>, which overflows to disk. Calls wait only for the memory of
/// requests that the member is running and of responses that it is making. Thread-safe.
/// </summary>
internal sealed class ClientMemory
{
    public const int MinSendBytes = 8 << 10;

    private readonly ConcurrentDictionary<ConnectionMemory, int> _tlsBytesOf = [];
    private readonly Lock _evicting = new();
    private readonly Func<long> _stateBytes;
    private readonly long _minTransitBytes;
    private long _heldBytes;
    private long _tlsBytes;
    private long _bufferedBytes;
    private long _scratchBytes;
    private long _evictedBytes;

    /// <param name="budget">The shares.</param>
    /// <param name="stateBytes">What leases, users and backups take.</param>
    /// <param name="report">Counts refusals.</param>
    /// <param name="scratch">Takes what the spools have no memory for.</param>
    public ClientMemory(MemoryBudget budget, Func<long> stateBytes, LimitReport report, ScratchSpace scratch)
    {
        (Budget, _stateBytes, Report, Scratch) = (budget, stateBytes, report, scratch);
        _minTransitBytes = Math.Min(budget[Share.Clients] / 10, budget.TransitBytes);
        MaxHeldBytes = Math.Min(budget[Share.Clients] - _minTransitBytes, 3 * budget.TransitBytes);
        Requests = MemoryQueue.Within(() => MaxWorkBytes);
        Responses = MemoryQueue.Within(() => MaxWorkBytes);
    }

    public MemoryBudget Budget { get; }

    public LimitReport Report { get; }

    public ScratchSpace Scratch { get; }

    /// <summary>Requests that have arrived whole, until their handlers end.</summary>
    public MemoryQueue Requests { get; }

    /// <summary>Responses, from when they are made until they are spooled.</summary>
    public MemoryQueue Responses { get; }

    /// <summary>The same for large whole responses, one at a time: their size is known too late to refuse them.</summary>
    public MemoryQueue LargeResponses { get; } = new(static (taken, _, _) => taken == 0);

    /// <summary>Connections, open calls and watches, with what TLS takes beyond its own share.</summary>
    public long HeldBytes => Volatile.Read(ref _heldBytes) + Math.Max(0, TlsBytes - Budget[Share.Tls]);

    public long MaxHeldBytes { get; }

    public long TlsBytes => Volatile.Read(ref _tlsBytes);

    /// <summary>The memory of spools, and of frames that sockets have not taken.</summary>
    public long BufferedBytes => Volatile.Read(ref _bufferedBytes);

    /// <summary>The same, with what evicted connections had. That is free only when their handlers have ended.</summary>
    public long OccupiedBytes => BufferedBytes + Volatile.Read(ref _evictedBytes);

    public long ScratchBytes => Volatile.Read(ref _scratchBytes);

    public long TransitBytes => Requests.Bytes + Responses.Bytes + LargeResponses.Bytes + BufferedBytes;

    /// <summary>Half of what is left, so that there is memory for new clients meanwhile.</summary>
    public long MaxTransitBytes => Math.Clamp(LeftBytes / 2, _minTransitBytes, Budget.TransitBytes);

    public long MaxBufferedBytes => MaxTransitBytes / 2;

    /// <summary>For <see cref="Requests"/>, and as much for <see cref="Responses"/>.</summary>
    public long MaxWorkBytes => MaxTransitBytes / 4;

    /// <summary>How much a transport gets at a time. It keeps that in memory until its client reads.</summary>
    public int SendBytes => OccupiedBytes < MaxBufferedBytes / 2 ? 112 << 10 : OccupiedBytes < MaxBufferedBytes * 3 / 4 ? 48 << 10 : MinSendBytes;

    private long LeftBytes => Budget[Share.Clients] - HeldBytes - _stateBytes();

    private bool BuffersTooMuch => BufferedBytes > MaxTransitBytes + (2 * Budget.MaxWholeResponseBytes);

    /// <param name="client">The client's address, for the log.</param>
    /// <param name="abort">Closes the connection. Called on the thread pool.</param>
    /// <param name="tlsBytes">What its TLS takes.</param>
    public ConnectionMemory Open(EndPoint? client, Action abort, int tlsBytes = 0)
    {
        var connection = new ConnectionMemory(this, client, abort) { HasTls = tlsBytes > 0 };
        Interlocked.Add(ref _tlsBytes, _tlsBytesOf[connection] = tlsBytes);
        return connection;
    }

    public void Remove(ConnectionMemory connection) => Interlocked.Add(ref _tlsBytes, _tlsBytesOf.TryRemove(connection, out int bytes) ? -bytes : 0);

    /// <summary>A connection that has <paramref name="ownBytes"/> also leaves about that much, so a modest client is refused after a greedy one.</summary>
    public bool HasRoom(long bytes, Precedence precedence, long ownBytes = 0)
    {
        long step = MaxHeldBytes / 64;
        long headroom = precedence == Precedence.Urgent ? 0 : ((int)precedence * step) + Math.Min(ownBytes, 2 * step);
        long transitBytes = precedence < Precedence.Lasting ? _minTransitBytes : Math.Max(_minTransitBytes, TransitBytes - (2 * step));
        return bytes + headroom <= Math.Min(MaxHeldBytes - HeldBytes, LeftBytes - transitBytes);
    }

    public bool TryMakeRoom(long bytes, Precedence precedence, long ownBytes = 0) =>
        HasRoom(bytes, precedence, ownBytes) || (!HasRoom(bytes, precedence) && TryDisplace(bytes, precedence, ownBytes));

    /// <summary>Whether the scratch files are within their limit. At the limit, a modest client displaces a greedy one.</summary>
    public bool TryMakeScratchRoom(ConnectionMemory connection)
    {
        long maxBytes = Scratch.MaxBytes;
        if (ScratchBytes >= maxBytes && connection.ScratchBytes < maxBytes / 4)
        {
            // Scaled with the limit, or a hundred connections could fill a small volume without any of them counting as greedy.
            long fairBytes = Math.Clamp(maxBytes / 128, MemoryBudget.MinPerConnectionBytes, Budget.PerConnectionBytes);
            long greedyBytes = Math.Max(4 * connection.ScratchBytes, fairBytes);
            Close(one => one.ScratchBytes > greedyBytes ? one.ScratchBytes : 0, () => ScratchBytes >= maxBytes);
        }

        return ScratchBytes < maxBytes;
    }

    public void Add(long heldBytes, long bufferedBytes, long scratchBytes)
    {
        Interlocked.Add(ref _heldBytes, heldBytes);
        if ((bufferedBytes | scratchBytes) != 0)
        {
            Interlocked.Add(ref _bufferedBytes, bufferedBytes);
            Interlocked.Add(ref _scratchBytes, scratchBytes);
        }

        // Frames, small requests and responses that exist are not refused, even if the disk is full.
        if (bufferedBytes > 0 && BuffersTooMuch)
        {
            Close(static one => one.BufferedBytes, () => BuffersTooMuch);
        }
    }

    public void AddEvicted(long bytes) => Interlocked.Add(ref _evictedBytes, bytes);

    /// <summary>A modest client displaces a greedy one. Leases that other members have granted cannot be refused, and displace any.</summary>
    private bool TryDisplace(long bytes, Precedence precedence, long ownBytes)
    {
        long greedyBytes = !HasRoom(-MaxHeldBytes / 256, Precedence.Urgent) ? 0 : Math.Max(4 * (ownBytes + bytes), 256 << 10);
        Close(one => one.HeldBytes > greedyBytes ? one.HeldBytes : 0, () => !HasRoom(bytes, precedence));
        return HasRoom(bytes, precedence, ownBytes);
    }

    /// <summary>Closes the largest connections by a measure, for as long as a condition holds.</summary>
    private void Close(Func<ConnectionMemory, long> measure, Func<bool> isTooMuch)
    {
        lock (_evicting)
        {
            foreach (ConnectionMemory largest in _tlsBytesOf.Keys.Where(one => measure(one) > 0).OrderByDescending(measure).TakeWhile(_ => isTooMuch()))
            {
                largest.Evict();
            }
        }
    }
}

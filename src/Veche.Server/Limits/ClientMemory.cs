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
/// The share of a member's clients. Requests and responses pass through it, so they wait for memory. Connections, open calls, watches and leases stay for as
/// long as their clients like, so they are refused once it is used up. Thread-safe.
/// </summary>
internal sealed class ClientMemory
{
    /// <summary>How long a client may read nothing while others wait for the memory of its responses. A sender gets five times as long.</summary>
    public static readonly TimeSpan MaxStall = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<ConnectionMemory, int> _tlsBytesOf = [];
    private readonly Lock _evicting = new();
    private readonly Func<long> _stateBytes;
    private readonly ITimer _stallCheck;
    private readonly long _minTransitBytes;
    private bool _isCheckDue;
    private long _heldBytes;
    private long _tlsBytes;
    private long _unreadBytes;
    private long _unmeasuredBytes;

    /// <param name="budget">The shares.</param>
    /// <param name="stateBytes">What leases and users take.</param>
    /// <param name="report">Counts refusals.</param>
    /// <param name="time">The member's clock.</param>
    public ClientMemory(MemoryBudget budget, Func<long> stateBytes, LimitReport report, TimeProvider time)
    {
        (Budget, _stateBytes, Report, Time) = (budget, stateBytes, report, time);
        _minTransitBytes = Math.Min(budget.ClientBytes / 10, budget.TransitBytes);
        MaxHeldBytes = Math.Min(budget.ClientBytes - _minTransitBytes, 3 * budget.TransitBytes);
        LargeResponses = new LargeResponses(time);
        Requests = new MemoryQueue(Fits);
        Responses = new MemoryQueue((taken, bytes, isFirst) => Fits(taken + Volatile.Read(ref _unreadBytes), bytes, isFirst));
        _stallCheck = time.CreateTimer(_ => CloseStalled(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public MemoryBudget Budget { get; }

    public LimitReport Report { get; }

    public TimeProvider Time { get; }

    public LargeResponses LargeResponses { get; }

    public MemoryQueue Requests { get; }

    /// <summary>The responses that handlers make, or hold until they are sent.</summary>
    public MemoryQueue Responses { get; }

    /// <summary>Connections, open calls and watches, with what TLS takes beyond its own share.</summary>
    public long HeldBytes => Volatile.Read(ref _heldBytes) + Math.Max(0, TlsBytes - Budget.TlsBytes);

    public long MaxHeldBytes { get; }

    public long TlsBytes => Volatile.Read(ref _tlsBytes);

    public long ResponseBytes => Volatile.Read(ref _unreadBytes) + Responses.Bytes;

    public long TransitBytes => Requests.Bytes + ResponseBytes;

    /// <summary>Half of what is left, so that there is memory for new clients meanwhile.</summary>
    public long MaxTransitBytes => Math.Clamp(LeftBytes / 2, _minTransitBytes, Budget.TransitBytes);

    /// <summary>Connections then get their large responses one at a time.</summary>
    public bool IsScarce => Responses.Waiters > 0 || TransitBytes > MaxTransitBytes / 2;

    /// <summary>A restored store may have more leases than its share. Clients must still be able to revoke them.</summary>
    private long LeftBytes => Budget.ClientBytes - HeldBytes - Math.Min(_stateBytes(), Budget.StateBytes);

    private bool HasTooMuchUnread => Volatile.Read(ref _unreadBytes) > Math.Min(Math.Max(LeftBytes, 2 * _minTransitBytes), Budget.TransitBytes * 3 / 2);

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

    public void Add(long heldBytes, long unreadBytes)
    {
        Interlocked.Add(ref _heldBytes, heldBytes);
        if (unreadBytes != 0)
        {
            Interlocked.Add(ref _unreadBytes, unreadBytes);
            Serve();
        }

        // Small responses are not reserved, and cannot be refused once they exist.
        if (unreadBytes > 0 && HasTooMuchUnread)
        {
            Close(static one => one.UnreadBytes, _ => HasTooMuchUnread);
        }
    }

    /// <summary>Requests and responses wait for each other's memory.</summary>
    public void Serve()
    {
        Responses.Serve();
        Requests.Serve();
    }

    /// <summary>Counts the most that the answer to a write can take. False when there are so many of these that its real size must be found out.</summary>
    public bool TryAddUnmeasured(long bytes)
    {
        if (Interlocked.Add(ref _unmeasuredBytes, bytes) <= Budget.MaxWholeResponseBytes)
        {
            return true;
        }

        RemoveUnmeasured(bytes);
        return false;
    }

    public void RemoveUnmeasured(long bytes) => Interlocked.Add(ref _unmeasuredBytes, -bytes);

    /// <summary>A modest client displaces a greedy one. Leases that other members have granted cannot be refused, and displace any.</summary>
    private bool TryDisplace(long bytes, Precedence precedence, long ownBytes)
    {
        long greedyBytes = !HasRoom(-MaxHeldBytes / 256, Precedence.Urgent) ? 0 : Math.Max(4 * (ownBytes + bytes), 256 << 10);
        Close(one => one.HeldBytes > greedyBytes ? one.HeldBytes : 0, _ => !HasRoom(bytes, precedence));
        return HasRoom(bytes, precedence, ownBytes);
    }

    /// <summary>Requests and responses each always get an eighth, and the last quarter is for the first demand of each size.</summary>
    private bool Fits(long ownBytes, long bytes, bool isFirst)
    {
        long maxBytes = MaxTransitBytes;
        bool fits = ownBytes < maxBytes / 8 || TransitBytes + (isFirst ? 0 : bytes + (maxBytes / 4)) < maxBytes;
        if (!fits && !Interlocked.Exchange(ref _isCheckDue, true))
        {
            _stallCheck.Change(MaxStall / 4, Timeout.InfiniteTimeSpan);
        }

        return fits;
    }

    /// <summary>Only while such connections hold enough to be the reason why others wait.</summary>
    private void CloseStalled()
    {
        Close(static one => one.StalledBytes(), bytes => bytes > MaxTransitBytes / 16 && Requests.Waiters + Responses.Waiters > 0);
        Interlocked.Exchange(ref _isCheckDue, false);
        Serve();
    }

    /// <summary>Closes the largest connections by a measure, for as long as a condition holds for the sum of those that are left.</summary>
    private void Close(Func<ConnectionMemory, long> measure, Func<long, bool> isTooMuch)
    {
        lock (_evicting)
        {
            List<(ConnectionMemory Connection, long Bytes)> holders =
                [.. _tlsBytesOf.Select(one => (one.Key, Bytes: measure(one.Key))).Where(static one => one.Bytes > 0)];
            long sum = holders.Sum(static one => one.Bytes);
            foreach ((ConnectionMemory largest, long bytes) in holders.OrderByDescending(static one => one.Bytes).TakeWhile(_ => isTooMuch(sum)))
            {
                sum -= bytes;
                largest.Evict();
            }
        }
    }
}

using System.Net;

namespace Veche.Server.Limits;

/// <summary>
/// The memory that all client connections of a member hold. When it runs short, responses wait before they are made, and large requests are refused. A connection
/// is closed only for memory that it really holds: a reservation never closes one.
/// </summary>
internal sealed class ClientMemory
{
    /// <summary>How long a client may read nothing while others wait for the memory of its responses.</summary>
    public static readonly TimeSpan MaxStall = TimeSpan.FromSeconds(2);

    /// <summary>How long a client may complete no call while others are refused for the memory that it holds. Longer than a write may take.</summary>
    public static readonly TimeSpan MaxHoldTime = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private readonly HashSet<ConnectionMemory> _connections = [];
    private readonly TimeProvider _time;
    private readonly ITimer _stallCheck;
    private readonly ClientLimits _halved;
    private bool _isCheckDue;
    private long _heldBytes;

    /// <summary>The part of <see cref="_heldBytes"/> that waits for clients to read it.</summary>
    private long _unreadBytes;
    private long _unmeasuredBytes;

    public ClientMemory(ClientLimits limits, LimitReport report, TimeProvider time)
    {
        Limits = limits;
        _halved = limits with { MemberBytes = Math.Max(limits.MemberBytes / 2, 2 * limits.ConnectionBytes) };
        Report = report;
        LargeResponses = new LargeResponses(time);
        Reservations = new MemoryQueue((_, bytes) => HasRoomForResponse(bytes));
        _time = time;
        _stallCheck = time.CreateTimer(_ => CloseStalled(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public ClientLimits Limits { get; }

    /// <summary>Whether leases, watches and users take so much that connections must do with less. Default: never.</summary>
    public Func<bool> IsStateLarge { get; init; } = static () => false;

    /// <summary>The limits at which large requests and busy clients are refused now, and at which responses wait.</summary>
    public ClientLimits Current => IsStateLarge() ? _halved : Limits;

    public LimitReport Report { get; }

    public LargeResponses LargeResponses { get; }

    /// <summary>The responses that handlers make, or hold until they are sent.</summary>
    public MemoryQueue Reservations { get; }

    public long Bytes => HeldBytes + Reservations.Bytes;

    /// <summary>The part of <see cref="Bytes"/> that responses take, or that is reserved for them.</summary>
    public long ResponseBytes => Volatile.Read(ref _unreadBytes) + Reservations.Bytes;

    /// <summary>Calls wait, or more than half is in use. Connections then get their large responses one at a time.</summary>
    public bool IsScarce => Reservations.Waiters > 0 || Bytes > Current.MemberBytes / 2;

    private long HeldBytes => Volatile.Read(ref _heldBytes);

    /// <param name="client">The client's address, for the log.</param>
    /// <param name="abort">Closes the connection. Called on the thread pool.</param>
    public ConnectionMemory Open(EndPoint? client, Action abort)
    {
        var connection = new ConnectionMemory(this, client, abort);
        lock (_lock)
        {
            _connections.Add(connection);
        }

        return connection;
    }

    public void Remove(ConnectionMemory connection)
    {
        lock (_lock)
        {
            _connections.Remove(connection);
        }
    }

    public void Add(long bytes, long unreadBytes)
    {
        Interlocked.Add(ref _heldBytes, bytes);
        if (unreadBytes != 0)
        {
            Interlocked.Add(ref _unreadBytes, unreadBytes);
        }

        if (bytes < 0)
        {
            Reservations.Serve();
        }
    }

    /// <summary>Counts the most that the answer to a write can take. False when there are so many of these that its real size must be found out.</summary>
    public bool TryAddUnmeasured(long bytes)
    {
        if (Interlocked.Add(ref _unmeasuredBytes, bytes) <= Limits.MaxWholeResponseBytes)
        {
            return true;
        }

        RemoveUnmeasured(bytes);
        return false;
    }

    public void RemoveUnmeasured(long bytes) => Interlocked.Add(ref _unmeasuredBytes, -bytes);

    /// <summary>Waits for the memory of a response.</summary>
    /// <exception cref="OperationCanceledException">Nothing is reserved.</exception>
    public Task ReserveAsync(long bytes, CancellationToken cancellationToken)
    {
        Task reserved = Reservations.TakeAsync(bytes, cancellationToken);
        ScheduleStallCheck();
        return reserved;
    }

    /// <summary>
    /// Makes space for more bytes by closing connections that hold more than <paramref name="spareBytes"/>, the largest first. False when that does not
    /// suffice. The caller must not hold the lock of a <see cref="ConnectionMemory"/>.
    /// </summary>
    /// <param name="bytes">What is needed.</param>
    /// <param name="spareBytes">A connection that holds no more stays open.</param>
    /// <param name="headroom">What must stay free for smaller demands. A demand with headroom displaces no busy client.</param>
    public bool TryFree(long bytes, long spareBytes, long headroom = 0)
    {
        // Responses get their minimum even when calls have taken the rest. That must not cost a client its connection.
        long unreadBytes = Volatile.Read(ref _unreadBytes);
        long excusedBytes = unreadBytes <= Limits.ResponseBytes / 2 ? unreadBytes : 0;
        long maxHeldBytes = (headroom == 0 ? Limits.MemberBytes + excusedBytes : Current.MemberBytes - headroom) - bytes;
        return HeldBytes <= maxHeldBytes || TryCloseDownTo(maxHeldBytes, spareBytes, onlyIdle: headroom > 0);
    }

    private bool TryCloseDownTo(long maxHeldBytes, long spareBytes, bool onlyIdle)
    {
        lock (_lock)
        {
            IEnumerable<ConnectionMemory> holders = _connections.Where(one => one.Bytes > spareBytes && (!onlyIdle || one.Releasing.Look(_time) >= MaxHoldTime));

            // A few quiet watchers are not why others are refused.
            long keptBytes = onlyIdle ? Current.MemberBytes / 4 : 0;
            while (HeldBytes > maxHeldBytes && holders.Sum(static one => one.Bytes) > keptBytes)
            {
                holders.MaxBy(static one => one.Bytes)?.Evict();
            }

            return HeldBytes <= maxHeldBytes;
        }
    }

    /// <summary>Responses always get a quarter of their share, so that open calls cannot keep them waiting for ever.</summary>
    private bool HasRoomForResponse(long bytes)
    {
        ClientLimits limits = Current;
        long quarter = limits.ResponseBytes / 4;
        long withHeadroom = bytes + (bytes > ClientLimits.LargeMessageBytes ? quarter / 2 : 0);
        return ResponseBytes < quarter || (ResponseBytes + withHeadroom <= limits.ResponseBytes && Bytes + withHeadroom <= limits.MemberBytes - quarter);
    }

    private void ScheduleStallCheck()
    {
        if (Reservations.Waiters > 0 && !Interlocked.Exchange(ref _isCheckDue, true))
        {
            _stallCheck.Change(MaxStall / 4, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>Closes connections that are not read, the largest first, while they hold enough to be the reason why others wait.</summary>
    private void CloseStalled()
    {
        lock (_lock)
        {
            List<ConnectionMemory> stalled = [.. _connections.Where(one => one.HasUnread && one.Reading.Look(_time) >= MaxStall)];
            long bytes = stalled.Sum(static one => one.ResponseBytes);
            long keptBytes = Math.Max(Current.ResponseBytes / 8, bytes - (Current.ResponseBytes / 2));
            foreach (ConnectionMemory largest in stalled.OrderByDescending(static one => one.ResponseBytes))
            {
                if (bytes <= keptBytes || Reservations.Waiters == 0)
                {
                    break;
                }

                bytes -= largest.ResponseBytes;
                largest.Evict();
            }
        }

        Interlocked.Exchange(ref _isCheckDue, false);
        ScheduleStallCheck();
    }
}

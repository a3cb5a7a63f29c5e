using System.Net;

namespace Veche.Server.Limits;

/// <summary>The memory that all client connections of a member hold. When it is used up, the connection that holds the most is closed.</summary>
internal sealed class ClientMemory(ClientLimits limits, LimitReport report, TimeProvider time)
{
    private readonly Lock _lock = new();
    private readonly HashSet<ConnectionMemory> _connections = [];
    private long _bytes;

    public ClientLimits Limits => limits;

    public LimitReport Report => report;

    public LargeResponses LargeResponses { get; } = new(time);

    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>More than half is in use, so connections get their large responses one at a time.</summary>
    public bool IsScarce => Bytes > limits.MemberBytes / 2;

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

    public void Add(long bytes) => Interlocked.Add(ref _bytes, bytes);

    /// <summary>
    /// Makes space for more bytes by closing connections that hold more than <paramref name="spareBytes"/>, the largest first. False when that does not
    /// suffice. The caller must not hold the lock of a <see cref="ConnectionMemory"/>.
    /// </summary>
    public bool TryFree(long bytes, long spareBytes)
    {
        if (Bytes + bytes <= limits.MemberBytes)
        {
            return true;
        }

        lock (_lock)
        {
            while (Bytes + bytes > limits.MemberBytes)
            {
                if (_connections.MaxBy(static connection => connection.Bytes) is not { } largest || largest.Bytes <= spareBytes)
                {
                    return false;
                }

                largest.Evict();
            }

            return true;
        }
    }
}

namespace Veche.Server.Services;

/// <summary>
/// Finds the Go clients that have no other member to go to. etcd's client does not say how many endpoints it has. But it retries at the next one, up to 100
/// times, with 25 ms between rounds. So when one call keeps coming back, there is no other, or all refuse. Thread-safe.
/// </summary>
internal sealed class ReturningClients
{
    private const int MinAttempts = 8;

    /// <summary>Attempts of one call have the same deadline, to about this.</summary>
    private const long DeadlineStepTicks = 100 * TimeSpan.TicksPerMillisecond;

    /// <summary>Longer than that step, so that equal calls in a loop do not look like one.</summary>
    private const long MinReturningNs = 150_000_000;

    private const long RememberNs = 30_000_000_000;
    private const int MaxEntries = 16 << 10;

    private readonly Lock _lock = new();
    private readonly Dictionary<int, (int Attempts, long FirstNs)> _calls = [];
    private readonly Dictionary<string, long> _returningUntilNs = new(StringComparer.Ordinal);

    /// <summary>Counts an attempt. True when its connection should not be sent away any more.</summary>
    public bool KeepsReturning(string connection, object request, DateTime deadline, long nowNs)
    {
        int call = HashCode.Combine(connection, request, deadline.Ticks / DeadlineStepTicks);
        lock (_lock)
        {
            if (_returningUntilNs.TryGetValue(connection, out long untilNs) && nowNs < untilNs)
            {
                return true;
            }

            (int attempts, long firstNs) = _calls.Remove(call, out (int, long) known) ? known : (0, nowNs);
            if (attempts + 1 < MinAttempts || nowNs - firstNs < MinReturningNs)
            {
                Remember(_calls, call, (attempts + 1, firstNs));
                return false;
            }

            Remember(_returningUntilNs, connection, nowNs + RememberNs);
            return true;
        }
    }

    private static void Remember<TKey, TValue>(Dictionary<TKey, TValue> table, TKey key, TValue value)
        where TKey : notnull
    {
        if (table.Count >= MaxEntries)
        {
            table.Clear();
        }

        table[key] = value;
    }
}

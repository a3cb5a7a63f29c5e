using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace Veche.Extensions;

/// <summary>
/// Makes sliding windows follow a clock that a test advances, which the cluster's leases cannot. It remembers the last access of each entry, for all
/// caches on that clock, and ends a window only when the clock has run at least twice as fast as real time. So it never ends one on a real clock, where
/// another process may have read the entry.
/// </summary>
internal sealed class ManualClockWindows
{
    private const int MinPruneCount = 1024;

    private static readonly ConditionalWeakTable<TimeProvider, ManualClockWindows> OfClock = [];

    private readonly Dictionary<(string Key, long Revision), Access> _accesses = [];
    private int _pruneAtCount = MinPruneCount;

    /// <summary>Null for the system's clock.</summary>
    public static ManualClockWindows? Of(TimeProvider clock) => clock == TimeProvider.System ? null : OfClock.GetValue(clock, static _ => new());

    /// <summary>Restarts the window of an entry as written at a revision; false when it has ended.</summary>
    public bool TryRestart(string key, long revision, TimeSpan window, DateTimeOffset now)
    {
        lock (_accesses)
        {
            if (_accesses.TryGetValue((key, revision), out Access last) && last.IsRecent && now - last.At >= window)
            {
                return false;
            }

            _accesses[(key, revision)] = new Access(now, Stopwatch.GetTimestamp(), window);
            if (_accesses.Count >= _pruneAtCount)
            {
                foreach ((string, long) old in _accesses.Where(static entry => !entry.Value.IsRecent).Select(static entry => entry.Key).ToList())
                {
                    _accesses.Remove(old);
                }

                _pruneAtCount = Math.Max(MinPruneCount, 2 * _accesses.Count);
            }

            return true;
        }
    }

    private readonly record struct Access(DateTimeOffset At, long RealTimestamp, TimeSpan Window)
    {
        public bool IsRecent => Stopwatch.GetElapsedTime(RealTimestamp) < Window / 2;
    }
}

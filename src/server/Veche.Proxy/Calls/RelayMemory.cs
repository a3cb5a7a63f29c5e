using System.Threading.RateLimiting;
using Grpc.Core;

namespace Veche.Proxy.Calls;

/// <summary>Bounds the large requests and responses that pass through a proxy. Thread-safe.</summary>
[System.Diagnostics.CodeAnalysis.SuppressMessage("Design", "CA1001", Justification = "It lives as long as the process, and its limiter has no timer.")]
internal sealed class RelayMemory(long maxBytes, TimeProvider time)
{
    /// <summary>A call that holds no more is neither counted nor refused.</summary>
    public const int SmallBytes = 8 << 10;

    /// <summary>While calls are refused or wait for memory, one that has waited for its client through a whole period of this length is reset.</summary>
    public static readonly TimeSpan MaxStall = TimeSpan.FromSeconds(5);

    public static readonly Status TooManyRequests = new(StatusCode.ResourceExhausted, "etcdserver: too many requests");

    /// <summary>For whole responses that cannot be refused. Nothing that holds it waits for memory, so it cannot deadlock.</summary>
    private readonly ConcurrencyLimiter _owed = new(new() { PermitLimit = KiB(maxBytes), QueueLimit = int.MaxValue });
    private long _bytes;
    private long _refusals;

    /// <summary>The HTTP/2 window of a stream, on both sides. Its content is in memory before any limit sees it.</summary>
    public static int WindowBytes { get; } = (int)Math.Clamp(ProxyBudget.OfProcess.HeapBytes / 8192, 64 << 10, 1 << 20);

    public static RelayMemory OfProcess { get; } = new(ProxyBudget.OfProcess.MessageBytes, TimeProvider.System);

    /// <param name="abort">Resets the call.</param>
    public Claim Begin(Action abort) => new(this, time, abort);

    private static int KiB(long bytes) => (int)Math.Min((bytes >> 10) + 1, int.MaxValue);

    private ValueTask<RateLimitLease> TakeOwedAsync(long bytes, CancellationToken cancellationToken) =>
        _owed.AcquireAsync(KiB(Math.Min(bytes, maxBytes)), cancellationToken);

    private bool TryAdd(long bytes, bool mayRefuse)
    {
        if (mayRefuse && Volatile.Read(ref _bytes) >= maxBytes)
        {
            Interlocked.Increment(ref _refusals);
            return false;
        }

        Interlocked.Add(ref _bytes, bytes);
        return true;
    }

    /// <summary>What one call holds.</summary>
    internal sealed class Claim(RelayMemory memory, TimeProvider time, Action abort) : IAsyncDisposable
    {
        private long _bytes;
        private RateLimitLease? _owed;
        private ITimer? _stallCheck;

        /// <summary>Odd while the call waits for its client.</summary>
        private int _waits;
        private (int Waits, long Refusals) _lastSeen;

        /// <summary>False once the call may have had an effect.</summary>
        public bool MayRefuse { get; set; } = true;

        /// <summary>Raises the claim to so many bytes.</summary>
        /// <exception cref="RpcException">There is no memory, and the call may be retried.</exception>
        public void Hold(long bytes)
        {
            if (bytes <= Math.Max(SmallBytes, _bytes))
            {
                return;
            }

            if (!memory.TryAdd(bytes - _bytes, MayRefuse))
            {
                throw new RpcException(TooManyRequests);
            }

            _bytes = bytes;
            WatchForStall();
        }

        /// <summary>Finds the memory for a message that is read whole. The response to a call that may have had an effect waits for it.</summary>
        /// <exception cref="RpcException">There is no memory, and the call may be retried.</exception>
        public async ValueTask HoldWholeAsync(long bytes, CancellationToken cancellationToken)
        {
            EndMessage();
            if (MayRefuse || bytes <= SmallBytes)
            {
                Hold(bytes);
                return;
            }

            _owed = await memory.TakeOwedAsync(bytes, cancellationToken).ConfigureAwait(false);
            WatchForStall();
        }

        /// <summary>The message that has waited for its memory is sent.</summary>
        public void EndMessage()
        {
            _owed?.Dispose();
            _owed = null;
        }

        /// <summary>Waits for a read from the client, or a write to it.</summary>
        public async ValueTask<T> AwaitClientAsync<T>(ValueTask<T> transfer)
        {
            Interlocked.Increment(ref _waits);
            T result = await transfer.ConfigureAwait(false);
            Interlocked.Increment(ref _waits);
            return result;
        }

        /// <summary>Waits for a running check, because Kestrel uses the call's context again.</summary>
        public ValueTask DisposeAsync()
        {
            memory.TryAdd(-_bytes, mayRefuse: false);
            _bytes = 0;
            EndMessage();
            return _stallCheck?.DisposeAsync() ?? default;
        }

        private void WatchForStall() => _stallCheck ??= time.CreateTimer(_ => AbortIfStalled(), null, MaxStall, MaxStall);

        private void AbortIfStalled()
        {
            (int Waits, long Refusals) now = (Volatile.Read(ref _waits), Volatile.Read(ref memory._refusals));
            bool isNeeded = now.Refusals > _lastSeen.Refusals || (_owed is not null && memory._owed.GetStatistics()!.CurrentQueuedCount > 0);
            if (int.IsOddInteger(now.Waits) && now.Waits == _lastSeen.Waits && isNeeded)
            {
                abort();
            }

            _lastSeen = now;
        }
    }
}

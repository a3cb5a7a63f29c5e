using Grpc.Core;

namespace Veche.Proxy.Calls;

/// <summary>Bounds the large requests and responses that pass through a proxy. Thread-safe.</summary>
internal sealed class RelayMemory(long maxBytes, TimeProvider time)
{
    /// <summary>A call that holds no more is neither counted nor refused.</summary>
    public const int SmallBytes = 8 << 10;

    /// <summary>While calls are refused, one that has waited for its client through a whole period of this length is reset.</summary>
    public static readonly TimeSpan MaxStall = TimeSpan.FromSeconds(5);

    public static readonly Status TooManyRequests = new(StatusCode.ResourceExhausted, "etcdserver: too many requests");

    private long _bytes;
    private long _refusals;

    /// <summary>The HTTP/2 window of a stream, on both sides. Its content is in memory before any limit sees it.</summary>
    public static int WindowBytes { get; } = (int)Math.Clamp(ProxyBudget.OfProcess.HeapBytes / 8192, 64 << 10, 1 << 20);

    public static RelayMemory OfProcess { get; } = new(ProxyBudget.OfProcess.MessageBytes, TimeProvider.System);

    /// <param name="abort">Resets the call.</param>
    public Claim Begin(Action abort) => new(this, time, abort);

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
            _stallCheck ??= time.CreateTimer(_ => AbortIfStalled(), null, MaxStall, MaxStall);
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
            return _stallCheck?.DisposeAsync() ?? default;
        }

        private void AbortIfStalled()
        {
            (int Waits, long Refusals) now = (Volatile.Read(ref _waits), Volatile.Read(ref memory._refusals));
            if (int.IsOddInteger(now.Waits) && now.Waits == _lastSeen.Waits && now.Refusals > _lastSeen.Refusals)
            {
                abort();
            }

            _lastSeen = now;
        }
    }
}

namespace Veche.Proxy.Watching;

/// <summary>The responses that wait in all client streams together. Thread-safe.</summary>
internal sealed class QueueMemory(long maxBytes)
{
    private long _bytes;

    public bool IsUsedUp => Volatile.Read(ref _bytes) >= maxBytes;

    public void Add(long bytes) => Interlocked.Add(ref _bytes, bytes);
}

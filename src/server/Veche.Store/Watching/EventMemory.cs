namespace Veche.Store.Watching;

/// <summary>The memory that the queues of all watch streams keep alive. An event counts once, however many queues have it. Changed under the hub's lock.</summary>
internal sealed class EventMemory(long maxBytes)
{
    /// <summary>What the objects of an event take beside its keys and values.</summary>
    private const int EventOverheadBytes = 320;

    public long MaxBytes => maxBytes;

    public long Bytes { get; private set; }

    public void Add(long bytes) => Bytes += bytes;

    public void Hold(StoredEvent stored) => Bytes += stored.Queues++ == 0 ? BytesOf(stored) : 0;

    public void Release(StoredEvent stored) => Bytes -= --stored.Queues == 0 ? BytesOf(stored) : 0;

    private static long BytesOf(StoredEvent stored) => stored.Bytes(withPrevious: true) + EventOverheadBytes;
}

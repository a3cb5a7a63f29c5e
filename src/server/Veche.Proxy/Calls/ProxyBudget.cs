namespace Veche.Proxy.Calls;

/// <summary>Divides the heap of a proxy. A sixth is left for its connections, for garbage, and for whole responses to writes.</summary>
internal sealed record ProxyBudget(long HeapBytes)
{
    public static ProxyBudget OfProcess { get; } = new(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);

    public long CallBytes => HeapBytes / 3;

    public long MessageBytes => HeapBytes / 6;

    public long EventBytes => HeapBytes / 6;

    public long WatchBytes => HeapBytes / 6;
}

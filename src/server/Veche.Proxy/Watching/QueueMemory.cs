namespace Veche.Proxy.Watching;

/// <summary>The responses that wait in all client streams together, or are being sent. Thread-safe.</summary>
#pragma warning disable CA1001 // A SemaphoreSlim whose wait handle is not used owns nothing.
internal sealed class QueueMemory(long maxBytes)
#pragma warning restore CA1001
{
    private static readonly TimeSpan TurnTime = TimeSpan.FromMilliseconds(10);

    private readonly SemaphoreSlim _turn = new(1);
    private long _bytes;

    public bool IsUsedUp => Volatile.Read(ref _bytes) >= maxBytes;

    public void Add(long bytes) => Interlocked.Add(ref _bytes, bytes);

    /// <summary>Lets streams that were crowded out go on one by one. All at once, most would fetch their events only to lose them again.</summary>
    public async Task WaitForTurnAsync(CancellationToken cancellationToken)
    {
        await _turn.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            do
            {
                await Task.Delay(TurnTime, TimeProvider.System, cancellationToken).ConfigureAwait(false);
            }
            while (IsUsedUp);
        }
        finally
        {
            _turn.Release();
        }
    }
}

using Medallion.Threading;
using Veche.Client;

namespace Veche.DistributedLock;

/// <summary>Creates locks, semaphores and reader-writer locks by name. All three kinds share one namespace.</summary>
/// <param name="client">The client.</param>
/// <param name="prefix">Prepended to every name, such as <c>locks/</c>. Default empty.</param>
/// <param name="timeToLive">How long a holder keeps its lock without a keep-alive. Default null: 10 seconds.</param>
public sealed class VecheDistributedLockProvider(IVecheClient client, string prefix = "", TimeSpan? timeToLive = null)
    : IDistributedLockProvider, IDistributedSemaphoreProvider, IDistributedReaderWriterLockProvider
{
    /// <summary>Creates a lock. The cluster is not contacted until it is acquired.</summary>
    public VecheDistributedLock CreateLock(string name) => new(Prefixed(name), client, timeToLive);

    /// <summary>Creates a semaphore that <paramref name="maxCount"/> processes may hold at once.</summary>
    public VecheDistributedSemaphore CreateSemaphore(string name, int maxCount) => new(Prefixed(name), maxCount, client, timeToLive);

    /// <summary>Creates a reader-writer lock.</summary>
    public VecheDistributedReaderWriterLock CreateReaderWriterLock(string name) => new(Prefixed(name), client, timeToLive);

    IDistributedLock IDistributedLockProvider.CreateLock(string name) => CreateLock(name);

    IDistributedSemaphore IDistributedSemaphoreProvider.CreateSemaphore(string name, int maxCount) => CreateSemaphore(name, maxCount);

    IDistributedReaderWriterLock IDistributedReaderWriterLockProvider.CreateReaderWriterLock(string name) => CreateReaderWriterLock(name);

    private string Prefixed(string name) => prefix + (name ?? throw new ArgumentNullException(nameof(name)));
}

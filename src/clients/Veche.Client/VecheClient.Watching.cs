using System.Runtime.CompilerServices;

namespace Veche.Client;

/// <summary>Watches.</summary>
public sealed partial class VecheClient
{
    /// <summary>
    /// Delivers the changes of keys, each once and in order. After a lost connection or an expired token the watch resumes, at any member, from the
    /// revision after the last one delivered. It starts with the first <c>MoveNextAsync</c>.
    /// </summary>
    /// <param name="range">The keys to watch.</param>
    /// <param name="options">Start revision, filters and more; null for all changes from now on.</param>
    /// <param name="cancellationToken">Ends the watch.</param>
    /// <exception cref="VecheUnavailableException">No member created the watch within <see cref="VecheClientOptions.Timeout"/>. Once created, it
    /// reconnects for as long as it takes.</exception>
    /// <exception cref="WatchCompactedException">Changes may have been missed.</exception>
    /// <exception cref="WatchHistoryChangedException">The cluster was restored or replaced.</exception>
    /// <exception cref="VecheRefusedException">The cluster rejected the watch.</exception>
    public async IAsyncEnumerable<WatchBatch> WatchAsync(
        KeyRange range, WatchOptions? options = null, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        using var follower = new WatchFollower(this, _cluster, range, options ?? new WatchOptions());
        while (true)
        {
            yield return await follower.NextAsync(cancellationToken).ConfigureAwait(false);
        }
    }
}

using Veche.Api.Replication;

namespace Veche.Server.Standby;

/// <summary>
/// The cluster that a standby follows: Veche, etcd, or an archive. One caller uses an instance, one call at a time. Every method ends in bounded time, and
/// throws <see cref="SourceException"/> when it fails.
/// </summary>
internal interface ISource : IAsyncDisposable
{
    /// <summary>Fails unless the source can be followed: its version is supported, and this member has the permissions. Returns what to store of it.</summary>
    Task<RemoteCluster> CheckAsync(CancellationToken cancellationToken);

    /// <summary>What the source did after a revision.</summary>
    Task<SourceReport> FetchAsync(FetchRequest request, CancellationToken cancellationToken);

    /// <summary>Writes a snapshot in etcd's format, with its hash.</summary>
    /// <param name="destination">An empty file.</param>
    /// <param name="progress">Told the bytes written, and the total or 0.</param>
    /// <param name="cancellationToken">Cancels the download.</param>
    Task DownloadAsync(Stream destination, Action<long, long> progress, CancellationToken cancellationToken);

    /// <summary>The source's <c>HashKV</c> at a revision, and the compact revision that it was computed with.</summary>
    Task<(uint Hash, long CompactRevision)> HashAsync(long revision, CancellationToken cancellationToken);

    /// <summary>Fails unless the source accepts a write. Changes no key.</summary>
    Task ProbeWriteAsync(CancellationToken cancellationToken);

    /// <summary>Tells the source where this standby is. Does nothing for a source that cannot store that.</summary>
    Task AttachAsync(RemoteCluster standby, CancellationToken cancellationToken);

    /// <summary>Fails unless a planned takeover can fence this source. Does what would take too long once writes are paused, and changes nothing.</summary>
    /// <returns>Warnings for the operator.</returns>
    Task<IReadOnlyList<string>> PrepareTakeoverAsync(bool allowsDirectClients, CancellationToken cancellationToken);

    /// <summary>Stops the source's writes for an attempt, and returns its revision once no client can put a key. May be called again.</summary>
    Task<long> FenceAsync(StandbyCommand.Types.Demote demote, CancellationToken cancellationToken);

    /// <summary>Lifts the fence of an aborted attempt, unless the source does that by itself. May be called again, and without a fence.</summary>
    Task UnfenceAsync(ulong attempt, CancellationToken cancellationToken);
}

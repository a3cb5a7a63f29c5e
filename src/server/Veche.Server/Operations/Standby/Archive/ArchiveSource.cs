using System.Diagnostics;
using System.Globalization;
using Veche.Api.Replication;
using Veche.Archive;
using Veche.Hosting;
using Veche.Hosting.Archiving;
using Veche.Replica;
using Veche.Server.Options;
using Veche.Server.Snapshots;
using Veche.Store;
using Veche.Store.Backups;

namespace Veche.Server.Standby.Archive;

/// <summary>
/// A Veche cluster that is known only by its archive. The first call restores the archive into a scratch store, which takes as long as <c>veche restore</c>.
/// Later calls apply the new segments, and answer from that store.
/// </summary>
/// <param name="remote">The archive's location, and its cluster.</param>
/// <param name="options">This member's.</param>
/// <param name="restoring">During a call that takes long: told the bytes that it has read, and what it restores.</param>
internal sealed class ArchiveSource(RemoteCluster remote, ServerOptions options, Action<long, string>? restoring) : ISource
{
    private const string CannotFence =
        "an archive cannot stop its cluster's writes. Run 'veche standby fence' at the primary, wait until this standby has the primary's revision, "
        + "and run 'veche standby promote --force'; or follow the primary directly first, with 'veche standby follow --source URLS'";

    /// <summary>Each poll is a LIST request to S3.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>Behind a hole each poll lists the whole archive.</summary>
    private static readonly TimeSpan PollIntervalAtHole = TimeSpan.FromSeconds(2);

    /// <summary>A call that has restored for so long reports progress, and a fetch answers with the revisions that it has.</summary>
    private static readonly TimeSpan LongCall = TimeSpan.FromSeconds(2);

    private BoundedStorage? _storage;
    private ScratchStore? _scratch;
    private ArchiveFollower? _follower;
    private CancellationToken _call;
    private long _callBeganAt;
    private long _readBytes;
    private long _nextPollAt;

    private string Location => remote.Endpoints[0];

    /// <summary>An object says which key it needs, so both are offered.</summary>
    private IEnumerable<string> KeyFiles => new[] { options.Source.ArchiveKeyFile, options.ArchiveKeyFile }.OfType<string>();

    /// <inheritdoc/>
    public Task<RemoteCluster> CheckAsync(CancellationToken cancellationToken) => RunAsync(() =>
    {
        string? cluster = remote.ClusterId == 0 ? null : remote.ClusterId.ToString("x", CultureInfo.InvariantCulture);
        using ArchiveReader archive = ArchiveReader.Open(Location, cluster, KeyFiles);

        // Reading an object shows that this member has the permission and the key.
        archive.Read(archive.Catalog.Latest?.Bases[^1] ?? throw new InvalidDataException("it has no complete base yet"));
        if (archive.DoubtOf(archive.Catalog.Latest.Id) is not null)
        {
            throw new InvalidDataException("two clusters have used it, and it may hold a clone's data. `veche backup verify` names them, and says what to do");
        }

        return new RemoteCluster(remote) { ClusterId = archive.ClusterId };
    }, cancellationToken);

    /// <inheritdoc/>
    public async Task<SourceReport> FetchAsync(FetchRequest request, CancellationToken cancellationToken)
    {
        if (_scratch?.Store.CurrentRevision == request.After && Stopwatch.GetTimestamp() < _nextPollAt)
        {
            await Pause.ForAsync(request.WaitMs, cancellationToken).ConfigureAwait(false);
        }

        return await RunAsync(() => Fetch(request), cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public Task DownloadAsync(Stream destination, Action<long, long> progress, CancellationToken cancellationToken) => RunAsync(() =>
    {
        KeyValueStore store = CatchUp(0);
        using StoreBackup backup = store.OpenBackup(EtcdVersion.Snapshot);
        store.KeepsHistoryAfter = backup.Revision;
        SnapshotStream.SendAsync(backup, async piece =>
        {
            await destination.WriteAsync(piece.Blob.Memory, cancellationToken).ConfigureAwait(false);
            progress(destination.Position, destination.Position + (long)piece.RemainingBytes);
        }, cancellationToken).GetAwaiter().GetResult();
        return backup.Revision;
    }, cancellationToken);

    /// <inheritdoc/>
    public Task<(uint Hash, long CompactRevision)> HashAsync(long revision, CancellationToken cancellationToken) =>
        RunAsync(() => (CatchUp(0).HashHistory(revision, out _, out long compacted), compacted), cancellationToken);

    /// <inheritdoc/>
    public Task ProbeWriteAsync(CancellationToken cancellationToken) => Task.FromException(new SourceException(CannotFence));

    /// <inheritdoc/>
    public Task AttachAsync(RemoteCluster standby, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task<IReadOnlyList<string>> PrepareTakeoverAsync(bool allowsDirectClients, CancellationToken cancellationToken) =>
        Task.FromException<IReadOnlyList<string>>(new SourceException(CannotFence));

    /// <inheritdoc/>
    public Task<long> FenceAsync(StandbyCommand.Types.Demote demote, CancellationToken cancellationToken) =>
        Task.FromException<long>(new SourceException(CannotFence));

    /// <inheritdoc/>
    public Task UnfenceAsync(ulong attempt, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        Close();
        return ValueTask.CompletedTask;
    }

    private SourceReport Fetch(FetchRequest request)
    {
        SourceReport report = CatchUp(request.After).Report(request);
        if (_follower!.Hole is { } hole && request.After >= report.Revision)
        {
            throw new SourceException(
                $"the archive {Location} has a hole after revision {report.Revision}: {hole.TrimEnd('.')}. "
                + "The standby goes on when that is fixed, or from the source's next base");
        }

        // A source that is itself a standby had its state later than the primary, by a time that is not in the archive.
        report.ClusterId = remote.ClusterId;
        report.AgeMs = _follower.EndTimeMs is { } timeMs && report.State.Source is null
            ? Math.Max(0, TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds() - timeMs)
            : -1;
        return report;
    }

    /// <summary>Brings the scratch store to the end of the archive, or for a standby at least beyond its revision.</summary>
    private KeyValueStore CatchUp(long standbyRevision)
    {
        ArchiveFollower follower = _follower ?? Open();
        KeyValueStore store = _scratch!.Store;
        long began = Stopwatch.GetTimestamp();
        if (began < _nextPollAt && standbyRevision >= Math.Max(1, store.HistoryFloor))
        {
            return store;
        }

        while (follower.Advance(standbyRevision))
        {
            _call.ThrowIfCancellationRequested();
            if (standbyRevision > 0 && store.CurrentRevision > standbyRevision && Stopwatch.GetElapsedTime(began) > LongCall)
            {
                return store;
            }
        }

        _nextPollAt = Stopwatch.GetTimestamp() + (long)((follower.Hole is null ? PollInterval : PollIntervalAtHole).TotalSeconds * Stopwatch.Frequency);
        return store;
    }

    private ArchiveFollower Open()
    {
        ArchiveKey[] keys = [.. KeyFiles.Select(ArchiveLocation.ReadKey)];
        BoundedStorage storage = _storage ??= new BoundedStorage(options.OpenArchive(Location), options.ArchiveTimeout, options.TimeProvider);
        _scratch = new ScratchStore(options);
        _nextPollAt = 0;
        string prefix = ArchiveName.ClusterPrefix(remote.ClusterId);
        return _follower = new ArchiveFollower(
            _scratch.Store,
            after => storage.ListAsync(prefix, after?.ToString(), null, _call).GetAwaiter().GetResult().Select(ArchiveName.Parse).OfType<ArchiveName>(),
            name =>
            {
                if (Stopwatch.GetElapsedTime(_callBeganAt) > LongCall)
                {
                    restoring?.Invoke(_readBytes, _follower!.Progress!);
                }

                byte[] content = storage.ReadAsync(name.ToString(), _call).GetAwaiter().GetResult();
                _readBytes += content.Length;
                return ObjectFormat.Decode(name, content, keys);
            });
    }

    /// <summary>The store and the follower block, so each call has a thread of its own.</summary>
    private async Task<T> RunAsync<T>(Func<T> work, CancellationToken cancellationToken)
    {
        (_call, _callBeganAt, _readBytes) = (cancellationToken, Stopwatch.GetTimestamp(), 0);
        try
        {
            return await Task.Factory.StartNew(work, cancellationToken, TaskCreationOptions.LongRunning, TaskScheduler.Default).ConfigureAwait(false);
        }
        catch (ArchiveKeyException exception)
        {
            throw new SourceException(
                $"the archive {Location} is encrypted with a key that this member lacks; start every member with --veche-source-archive-key-file", exception);
        }
        catch (Exception exception) when (exception is IOException or InvalidDataException or UnauthorizedAccessException or StoreException)
        {
            if (exception is StateDamagedException)
            {
                // The next call restores it again.
                Close();
            }

            // The reader names the option of 'veche restore'.
            string why = exception.Message.Replace(" --cluster-id ", " --source-cluster-id ", StringComparison.Ordinal);
            throw new SourceException($"cannot follow the archive {Location}: {why}", exception);
        }
    }

    private void Close()
    {
        _scratch?.Dispose();
        _storage?.Dispose();
        (_scratch, _storage, _follower) = (null, null, null);
    }
}

using Grpc.Core;
using Veche.Api.Replication;
using Veche.Hosting;
using Veche.Store.Backups;
using Veche.Store.Standby;

namespace Veche.Server.Standby;

/// <summary>Carries out the steps of one leader's <see cref="StandbyDriver"/>. Holds its connections and the downloaded snapshot.</summary>
internal sealed class StandbySteps(MemberContext member, Sources sources, StandbyCommands commands, Action<CopyProgress> downloading) : IAsyncDisposable
{
    private readonly Dictionary<RemoteCluster, ISource> _open = [];
    private FileStream? _snapshot;
    private long _snapshotBytes;

    /// <summary>Null unless a snapshot is being loaded.</summary>
    public CopyProgress? Progress(long? loadedBytes) =>
        _snapshot is null ? null : new CopyProgress { DownloadedBytes = _snapshotBytes, TotalBytes = _snapshotBytes, LoadedBytes = loadedBytes ?? 0 };

    /// <summary>Sets the step's result or its error.</summary>
    public async Task RunAsync(StandbyStep step, CancellationToken cancellationToken)
    {
        using Deadline limit = member.Clock.Limit(step.LimitMs is { } ms ? TimeSpan.FromMilliseconds(ms) : Timeout.InfiniteTimeSpan, cancellationToken);
        try
        {
            await DoAsync(step, limit.Token).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is SourceException or InvalidDataException or IOException or UnauthorizedAccessException)
        {
            step.Error = exception.Message;
        }
        catch (RpcException exception)
        {
            step.Error = exception.Status.Detail;
        }
        catch (OperationCanceledException)
        {
            step.Error = "no answer in time";
        }
    }

    public async ValueTask DisposeAsync()
    {
        await DropSnapshotAsync().ConfigureAwait(false);
        await CloseAsync(static _ => true).ConfigureAwait(false);
    }

    private async Task DoAsync(StandbyStep step, CancellationToken cancellationToken)
    {
        if (step is StandbyStep.Wait or StandbyStep.Download or StandbyStep.Fetch { Request.After: > 0 })
        {
            await DropSnapshotAsync().ConfigureAwait(false);
            StandbyState state = member.Store.Standby;
            await CloseAsync(remote => !remote.Equals(state.Source) && !state.Standbys.Contains(remote)).ConfigureAwait(false);
        }

        switch (step)
        {
            case StandbyStep.Wait wait:
                await WaitAsync(wait, cancellationToken).ConfigureAwait(false);
                break;
            case StandbyStep.Propose propose:
                await commands.ProposeAsync(propose.Command, cancellationToken).ConfigureAwait(false);
                break;
            case StandbyStep.Fetch fetch:
                fetch.Report = await Open(fetch.Remote).FetchAsync(fetch.Request, cancellationToken).ConfigureAwait(false);
                break;
            case StandbyStep.Download download:
                download.Snapshot = await DownloadAsync(Open(download.Remote), cancellationToken).ConfigureAwait(false);
                break;
            case StandbyStep.Attach attach:
                await Open(attach.Remote).AttachAsync(attach.Standby, cancellationToken).ConfigureAwait(false);
                break;
            case StandbyStep.Fence fence:
                fence.Revision = await Open(fence.Remote).FenceAsync(fence.Demote, cancellationToken).ConfigureAwait(false);
                break;
            case StandbyStep.Unfence unfence:
                await Open(unfence.Remote).UnfenceAsync(unfence.Attempt, cancellationToken).ConfigureAwait(false);
                break;
            case StandbyStep.Hash hash:
                hash.Result = await Open(hash.Remote).HashAsync(hash.Revision, cancellationToken).ConfigureAwait(false);
                break;
            default:
                throw new InvalidOperationException($"Unknown step {step.GetType().Name}.");
        }
    }

    private Task WaitAsync(StandbyStep.Wait wait, CancellationToken cancellationToken)
    {
        Task changed = member.Standby.Changed;
        TimeSpan time = wait.Ms == long.MaxValue ? Timeout.InfiniteTimeSpan : TimeSpan.FromMilliseconds(wait.Ms);
        return ReferenceEquals(member.Store.Standby, wait.Seen) ? changed.WithinAsync(time, TimeProvider.System, cancellationToken) : Task.CompletedTask;
    }

    private async Task<BackupFile> DownloadAsync(ISource source, CancellationToken cancellationToken)
    {
        _snapshot = Limits.ScratchFile.Create(member.Options);
        _snapshotBytes = 0;
        await source.DownloadAsync(
            _snapshot, (bytes, total) => downloading(new CopyProgress { DownloadedBytes = bytes, TotalBytes = total }), cancellationToken).ConfigureAwait(false);
        _snapshotBytes = _snapshot.Length;
        return BackupFile.Open(_snapshot, checkHash: true);
    }

    private ISource Open(RemoteCluster remote) => _open.TryGetValue(remote, out ISource? source) ? source : _open[remote] = sources.Open(remote, Restoring);

    /// <summary>For a copy the restore of an archive is part of the download. After a change of leaders it is why the standby does not follow yet.</summary>
    private void Restoring(long bytes, string what)
    {
        if (member.Store.Standby is { NeedsCopy: true } or { Role: ClusterRole.Copying })
        {
            downloading(new CopyProgress { DownloadedBytes = bytes });
        }
        else
        {
            member.Standby.Record($"the leader is restoring the source's archive: {what}", copy: null);
        }
    }

    private async Task CloseAsync(Func<RemoteCluster, bool> isUnused)
    {
        foreach ((RemoteCluster remote, ISource source) in _open.Where(open => isUnused(open.Key)).ToList())
        {
            _open.Remove(remote);
            await source.DisposeAsync().ConfigureAwait(false);
        }
    }

    private ValueTask DropSnapshotAsync() => Interlocked.Exchange(ref _snapshot, null)?.DisposeAsync() ?? ValueTask.CompletedTask;
}

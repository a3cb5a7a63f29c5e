using Veche.Api;
using Veche.Archive;
using Veche.Cli.Backups;
using Veche.Cli.Client;
using Veche.Cli.Input;
using Veche.Cli.Keys;
using Veche.Cli.Past;
using Veche.Hosting.Archiving;
using Veche.Remote;
using Veche.Store;

namespace Veche.Cli.Undo;

/// <summary>The keys before the mistake, right after it, and now. <c>After</c> is null when all changes up to now are taken back.</summary>
internal sealed record UndoStates(KeyState Before, KeyState? After, KeyState Now);

/// <summary>Finds the states that the options name: in the cluster's history, or in a backup, which it restores into a temporary directory.</summary>
internal sealed class UndoSources(ClientContext context, KeyRange keys, CancellationToken cancellationToken) : IDisposable
{
    private readonly BackupStores _stores = new(context.Error);
    private readonly BackupOrigin _origin = new(context.Connection, keys, cancellationToken);

    public bool IsBackup => _stores.All.Count > 0;

    public static CommandFailedException Compacted(long revision) => new(
        ExitCode.Refused, $"revision {revision} is compacted, and nothing was changed. Name a backup that has it: --from ARCHIVE, or --snapshot FILE");

    /// <param name="now">Of the cluster.</param>
    /// <param name="ofReceipt">The revision before the run that is taken back; null when the options name the point.</param>
    public async Task<UndoStates> OpenAsync(ResponseHeader now, long? ofReceipt)
    {
        long? one = context.Parsed.GetValue(UndoOptions.Revision);
        long? to = ofReceipt ?? one - 1 ?? context.Parsed.GetValue(UndoOptions.ToRevision), through = one ?? context.Parsed.GetValue(UndoOptions.Through);
        long? timeMs = context.Parsed.GetValue(UndoOptions.ToTime) is { } time ? Times.Read(time, UndoOptions.ToTime.Name, context.Error) : null;
        if (timeMs > DateTimeOffset.UtcNow.AddMinutes(1).ToUnixTimeMilliseconds())
        {
            throw new CommandFailedException(ExitCode.Usage, $"{ArchiveReader.Text(timeMs.Value)} is in the future. Check the date and zone of --to-time");
        }

        KeyState before;
        KeyState? after;
        if (context.Parsed.GetValue(UndoOptions.Archive) is { } location)
        {
            string cluster = context.Parsed.GetValue(UndoOptions.ClusterId) ?? Texts.Id(now.ClusterId);
            using ArchiveReader archive = ArchiveReader.Open(location, cluster, context.Parsed.GetValue(UndoOptions.KeyFile) ?? []);
            after = through is null ? null : await RestoreAsync(archive, new ArchiveTarget(through, null)).ConfigureAwait(false);
            before = Restored(to) ?? await RestoreAsync(archive, new ArchiveTarget(to, timeMs)).ConfigureAwait(false);
        }
        else
        {
            // A snapshot has no times, but the members keep theirs through a compaction.
            to = timeMs is null ? to : await RevisionAtAsync(timeMs.Value, now.Revision).ConfigureAwait(false);
            before = context.Parsed.GetValue(UndoOptions.Snapshot) is { } file ? await ImportAsync(file, to).ConfigureAwait(false) : Live(to!.Value, now);
            after = through is { } last ? Restored(last) ?? Live(last, now) : null;
        }

        if (through <= before.Revision)
        {
            throw new CommandFailedException(ExitCode.Usage, $"--through-revision must be after revision {before.Revision}, to which the keys return");
        }

        // The cluster may have compacted during a long restore.
        now = IsBackup ? await context.Connection.HeaderAsync(keys, cancellationToken).ConfigureAwait(false) : now;
        return new UndoStates(before, after, Live(now.Revision, now));
    }

    public void Dispose() => _stores.Dispose();

    private KeyState Live(long revision, ResponseHeader now) => revision <= now.Revision
        ? new KeyState(revision, ReadLiveAsync)
        : throw new CommandFailedException(ExitCode.Refused, $"the cluster is only at revision {now.Revision}. `veche history KEY --prefix` lists the revisions");

    private async Task<RangeResponse> ReadLiveAsync(RangeRequest request)
    {
        try
        {
            return await context.Connection.RangeAsync(request, cancellationToken).ConfigureAwait(false);
        }
        catch (CommandFailedException exception) when (exception.Refusal?.Detail == StoreErrors.Compacted.Message)
        {
            throw !IsBackup ? Compacted(request.Revision) : new CommandFailedException(
                ExitCode.Refused,
                $"revision {request.Revision} is compacted and not in the backup, and nothing was changed. Name the keys, and return them with --to-revision alone");
        }
    }

    private async Task<long> RevisionAtAsync(long timeMs, long current)
    {
        RevisionTimes? times = await RevisionTimes.AskAsync(context.Connection, cancellationToken).ConfigureAwait(false);
        if (times?.At(timeMs, current) is not ( > 0 and long surely, long possibly))
        {
            throw new CommandFailedException(
                ExitCode.Refused,
                $"no member knows the revision of {ArchiveReader.Text(timeMs)}: Veche's members keep times since their start, and etcd's keep none. "
                + "Give --to-revision, or add --from ARCHIVE");
        }

        if (times.IsAmbiguous(timeMs))
        {
            throw new CommandFailedException(
                ExitCode.Refused,
                $"a member's clock was wrong, so {ArchiveReader.Text(timeMs)} may be any revision from {surely} to {possibly}. Give --to-revision");
        }

        string doubt = possibly > surely ? $" or up to {possibly}; the plan uses the earliest" : string.Empty;
        context.Error.WriteLine($"At {ArchiveReader.Text(timeMs)} the cluster was at revision {surely}{doubt}.");
        return surely;
    }

    private KeyState? Restored(long? revision) =>
        _stores.All.LastOrDefault(store => store.CompactRevision <= revision && revision <= store.CurrentRevision) is { } found
            ? KeyState.Of(found, revision!.Value)
            : null;

    private async Task<KeyState> RestoreAsync(ArchiveReader archive, ArchiveTarget target)
    {
        KeyValueStore store = _stores.CreateEmpty(archive.Location);
        RestoredPoint point = archive.Restore(store, target with { Timeline = context.Parsed.GetValue(UndoOptions.Timeline) });
        point.Warnings.ToList().ForEach(warning => context.Error.WriteLine($"warning: {warning}"));
        RequireChoice(archive.Location, await _origin.DoubtAsync(archive, point, store).ConfigureAwait(false));
        return Restored(point.Revision)!;
    }

    private async Task<KeyState> ImportAsync(string snapshot, long? revision)
    {
        KeyValueStore store = _stores.Import(snapshot);
        long last = store.CurrentRevision;
        KeyState state = Restored(revision ?? last) ?? throw new CommandFailedException(
            ExitCode.Refused,
            $"{snapshot} has revisions {Math.Max(1, store.CompactRevision)} to {last}, and not {revision}. Name the keys and no revision, to use its last");
        RequireChoice(snapshot, await _origin.DoubtAsync(snapshot, store).ConfigureAwait(false));
        return state;
    }

    private void RequireChoice(string backup, string? doubt)
    {
        if (doubt is null)
        {
            return;
        }

        if (!context.Parsed.GetValue(UndoOptions.OtherHistory))
        {
            throw new CommandFailedException(
                ExitCode.Refused, $"{backup} {doubt}. Nothing was changed. Check the backup and --endpoints. To use its keys anyway, add --other-history");
        }

        context.Error.WriteLine($"warning: {backup} {doubt}");
    }
}

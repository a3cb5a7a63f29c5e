using Veche.Api;
using Veche.Cli.Client;
using Veche.Cli.Keys;
using Veche.Cli.Watches;
using Veche.Hosting.Archiving;
using Veche.Remote;
using Veche.Server.Membership;
using Veche.Store;
using Veche.Store.Backups;

namespace Veche.Cli.Undo;

/// <summary>
/// Finds out whether a backup holds the running cluster's own past. Only a lineage proves that: a clone has the same members, and may have the same keys
/// wherever the cluster has not compacted them. Each method returns why it may not, or null.
/// </summary>
internal sealed class BackupOrigin(Connection connection, KeyRange keys, CancellationToken cancellationToken)
{
    private const string Foreign = "is of another history than this cluster";
    private const string Unknown = "may be of another history than this cluster: no key shows that, but the proof needs the role root, "
        + "and a backup that this cluster has made with this version of Veche or a later one";

    public async Task<string?> DoubtAsync(ArchiveReader archive, RestoredPoint point, KeyValueStore restored)
    {
        Api.Members.DescribeReply member = await connection.HistoryAsync(cancellationToken).ConfigureAwait(false);
        return await DoubtAsync(MemberHistory.IsPastOf(member, archive.HistoryOf(point)), restored).ConfigureAwait(false);
    }

    public async Task<string?> DoubtAsync(string snapshot, KeyValueStore restored)
    {
        using FileStream file = File.OpenRead(snapshot);
        Api.Members.DescribeReply member = await connection.HistoryAsync(cancellationToken).ConfigureAwait(false);
        return await DoubtAsync(MemberHistory.IsPastOf(member, BackupFile.Open(file, checkHash: false), restored.CurrentRevision), restored).ConfigureAwait(false);
    }

    /// <summary>A live key says what it was at an earlier revision: the same, an earlier version, or nothing if it was created later.</summary>
    private static bool Contradicts(KeyValue live, KeyValue? saved, long revision) => live.ModRevision <= revision
        ? !live.Equals(saved)
        : live.CreateRevision <= revision && (saved?.CreateRevision != live.CreateRevision || saved.Version >= live.Version);

    private async Task<string?> DoubtAsync(bool? isOwnPast, KeyValueStore restored) => isOwnPast switch
    {
        true => null,
        false => $"{Foreign}: the two had forked by revision {restored.CurrentRevision}",
        null => await CompareKeysAsync(restored).ConfigureAwait(false) ?? Unknown,
    };

    private async Task<string?> CompareKeysAsync(KeyValueStore backup)
    {
        try
        {
            return await CompareKeysAsync(backup, KeyRange.All).ConfigureAwait(false);
        }
        catch (CommandFailedException exception) when (exception.Code == ExitCode.NotAllowed)
        {
            return await CompareKeysAsync(backup, keys).ConfigureAwait(false);
        }
    }

    /// <summary>Looks for a contradiction with the cluster at the backup's last revision, or else at the oldest that the cluster has.</summary>
    private async Task<string?> CompareKeysAsync(KeyValueStore backup, KeyRange range)
    {
        long last = backup.CurrentRevision, now = (await connection.HeaderAsync(range, cancellationToken).ConfigureAwait(false)).Revision;
        if (last > now)
        {
            return $"{Foreign}: it has revision {last}, and the cluster is only at {now}";
        }

        long at = !await connection.IsCompactedAsync(keys, last, cancellationToken).ConfigureAwait(false) ? last
            : await OldestRevision.FindAsync(connection, keys.Key, cancellationToken).ConfigureAwait(false) is > 0 and long oldest ? oldest
            : now;
        KeyCursor saved = new(KeyState.Of(backup, last), range), live = new(new(at, request => connection.RangeAsync(request, cancellationToken)), range);
        while (await saved.PeekLeastAsync(live).ConfigureAwait(false) is { } key)
        {
            KeyValue? old = await saved.TakeAsync(key).ConfigureAwait(false), current = await live.TakeAsync(key).ConfigureAwait(false);
            if (current is null ? at == last : Contradicts(current, old, last))
            {
                return $"{Foreign}: they differ in {Texts.Safe(key)} at revision {last}";
            }
        }

        return null;
    }
}

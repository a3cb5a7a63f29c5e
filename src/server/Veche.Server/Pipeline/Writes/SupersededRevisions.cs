using System.Globalization;
using Veche.Server.Options;
using Veche.Server.Semantics;
using Veche.Server.Start;
using Veche.Store;

namespace Veche.Server.Writes;

/// <summary>
/// Saves the revisions that only a superseded primary has in a rollback file, before the store drops them (<see cref="KeyValueStore.RollingBack"/>).
/// </summary>
/// <param name="directory">Where; null for a member without a disk, which only logs the count.</param>
/// <param name="clusterId">This cluster's.</param>
/// <param name="store">Still has the revisions.</param>
/// <param name="log">Tells the operator.</param>
/// <param name="time">The wall clock.</param>
internal sealed class SupersededRevisions(string? directory, ulong clusterId, KeyValueStore store, ServerLog log, TimeProvider time)
{
    private const string Mark = "-superseded-";

    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    /// <summary>The full paths of a member's files of this kind, the oldest first.</summary>
    public static IEnumerable<string> FilesOf(ServerOptions options) =>
        !options.Memory && new DirectoryInfo(DataDirectory.RollbacksIn(options.DataDirectory)) is { Exists: true } found
            ? found.GetFiles($"*{Mark}*{RollbackDirectory.Extension}").Select(static file => file.FullName).Order(StringComparer.Ordinal)
            : [];

    /// <summary>Returns only when the file is durable. Until then it holds the applying thread and retries, so that nothing is dropped.</summary>
    /// <param name="forkRevision">The last revision that the new primary has too.</param>
    /// <param name="stopping">Ends the retries; the member applies the same command after its next start.</param>
    /// <exception cref="IOException">The member stops, and the file is not written.</exception>
    public void Keep(long forkRevision, CancellationToken stopping)
    {
        for (bool isLogged = false; ; isLogged = true)
        {
            try
            {
                Write(forkRevision);
                return;
            }
            catch (Exception exception) when (exception is UnauthorizedAccessException or (IOException and not Replica.StateDamagedException))
            {
                if (!isLogged)
                {
                    log.RollbackWaits(forkRevision, directory!, exception.Message);
                }

                if (stopping.WaitHandle.WaitOne(RetryPause))
                {
                    throw new IOException($"the revisions after {forkRevision} are kept: no rollback file can be written: {exception.Message}", exception);
                }
            }
        }
    }

    private void Write(long forkRevision)
    {
        DateTimeOffset now = time.GetUtcNow();
        long last = store.CurrentRevision;
        string path = "nowhere: this member has no disk";
        if (directory is not null)
        {
            // After a crash the same command is applied again. The file of the first time may know more: history is reclaimed meanwhile.
            string suffix = string.Create(CultureInfo.InvariantCulture, $"{Mark}generation{store.Standby.Generation}-revisions{forkRevision + 1}-{last}");
            path = RollbackDirectory.WriteOnce(directory, now, suffix, write => Records(forkRevision, now, write));
        }

        log.Superseded(forkRevision + 1, last, path);
    }

    private void Records(long forkRevision, DateTimeOffset now, Action<RollbackRecord> write)
    {
        var common = new RollbackRecord
        {
            Index = forkRevision + 1,
            Term = 0,
            Time = now,
            Origin = clusterId.ToString("x", CultureInfo.InvariantCulture),
            Concern = "majority",
            Acknowledged = "yes",
            Lost = "yes",
            Cause = "superseded",
            Kind = RollbackRecord.CompactedKind,
        };
        if (Math.Min(store.HistoryFloor, store.CurrentRevision) is var floor && floor > forkRevision)
        {
            write(common with
            {
                Acknowledged = "unknown",
                Value = string.Create(
                    CultureInfo.InvariantCulture,
                    $"revisions {forkRevision + 1} to {floor} were compacted; their deletions, and values that were overwritten by then, may be missing here"),
            });
        }

        store.ReadRolledBack(
            forkRevision,
            change => write(common.WithChange(change.Kv, change.IsDeletion) with { Index = change.Revision, ModRevision = change.ModRevisionAtFork }));
    }
}

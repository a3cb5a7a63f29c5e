using System.Globalization;
using Veche.Archive;
using Veche.Hosting.Archiving;
using Veche.Hosting.Threads;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Hosting;

/// <summary>
/// Reads the archive of an embedded cluster, with the application's own state machine. It changes nothing there, and needs no running member.
/// </summary>
/// <param name="Location">A directory, or <c>s3://BUCKET/FOLDER</c> with the package <c>Veche.Archive.S3</c>.</param>
public sealed record ReplicaArchive(string Location)
{
    /// <summary>Whose archive to read. Default null: that of the only cluster in the location.</summary>
    public ulong? ClusterId { get; init; }

    /// <summary>The files of all keys that it was encrypted with. Default none.</summary>
    public IReadOnlyList<string> KeyFiles { get; init; } = [];

    /// <summary>Exports the state as it was at this time, by the writing member's clock. Default null: the latest state.</summary>
    public DateTimeOffset? ToTime { get; init; }

    /// <summary>Instead of <see cref="ToTime"/>, exports the state after the log entry with this index. Default null.</summary>
    public long? ToRevision { get; init; }

    /// <summary>The timeline to export from. Default null: the latest that has the point, unless it may be a clone's.</summary>
    public string? Timeline { get; init; }

    /// <summary>Replays the archive to the chosen point, and writes a backup of that state for <see cref="ReplicaBackup.RestoreAsync"/>.</summary>
    /// <param name="scratch">A new state machine, with a store of its own if it has one. Afterwards it holds that state.</param>
    /// <param name="backup">Flushed and left open. After an exception it holds at most a part, which a restore refuses.</param>
    /// <param name="cancellationToken">Cancels the export.</param>
    /// <exception cref="InvalidDataException">The archive lacks the point. The message names the last one before it.</exception>
    /// <exception cref="IOException">The archive cannot be read, or needs another key.</exception>
    /// <exception cref="StateMachineFailedException">This code cannot apply an archived command.</exception>
    public async Task<ArchivedPoint> ExportAsync(IStateMachine scratch, Stream backup, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(scratch);
        ArgumentNullException.ThrowIfNull(backup);
        var state = new ReplayedMachine(scratch);
        ArchiveTarget target = ToTime is not null && ToRevision is not null
            ? throw new InvalidOperationException($"{nameof(ToTime)} and {nameof(ToRevision)} name one point each. Set one of them.")
            : new ArchiveTarget(ToRevision, ToTime?.ToUnixTimeMilliseconds()) { Timeline = Timeline };
        (ulong cluster, RestoredPoint point) = await ReadAsync(archive => (archive.ClusterId, archive.Restore(state, target)), cancellationToken)
            .ConfigureAwait(false);
        await WriteBackupAsync(scratch, cluster, backup, cancellationToken).ConfigureAwait(false);
        return new ArchivedPoint(point.Revision, point.Time, point.Warnings);
    }

    /// <summary>Replays all of the archive, and compares the result with each later base, as <c>veche backup verify</c> does for a database.</summary>
    /// <param name="createScratch">Makes a new state machine, with a store of its own if it has one. Each is disposed of.</param>
    /// <param name="acceptsGapsBefore">Gaps that had ended by this time are no problem. Default null: every gap is.</param>
    /// <param name="cancellationToken">Cancels the verification.</param>
    /// <exception cref="InvalidDataException">The location has no archive, or those of several clusters.</exception>
    /// <exception cref="IOException">The archive cannot be read, or needs another key.</exception>
    /// <exception cref="StateMachineFailedException">This code cannot apply an archived command.</exception>
    public Task<ArchiveReport> VerifyAsync(
        Func<IStateMachine> createScratch, DateTimeOffset? acceptsGapsBefore = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(createScratch);
        return ReadAsync(archive => ReportOf(ArchiveVerification.Of(archive, () => new VerifiedMachine(createScratch()))), cancellationToken);

        ArchiveReport ReportOf(ArchiveVerification verified) => new(
            [
                .. verified.Findings,
                .. verified.GapsEndMs > (acceptsGapsBefore?.ToUnixTimeMilliseconds() ?? 0)
                    ? verified.Gaps.Select(static gap => $"no state can be restored {gap}")
                    : [],
                .. verified.Stretches.Count == 0 ? ["it has no complete base"] : Array.Empty<string>(),
            ],
            verified.Stretches is [.., var last] ? last.To : null,
            verified.Stretches.Sum(static stretch => stretch.Hashes));
    }

    /// <summary>A restore takes its members from the settings, so the backup names none.</summary>
    internal static async Task WriteBackupAsync(IStateMachine machine, ulong clusterId, Stream backup, CancellationToken cancellationToken)
    {
        using var captured = new CapturedState(machine.Capture(), new SnapshotPoint(machine.Applied, Configuration.Empty));
        await ReplicaBackup.WriteAsync(backup, clusterId, captured, [], cancellationToken).ConfigureAwait(false);
    }

    private async Task<T> ReadAsync<T>(Func<ArchiveReader, T> read, CancellationToken cancellationToken)
    {
        T result = default!;
        await LongWork.RunAsync(() =>
        {
            using var archive = ArchiveReader.Open(Location, ClusterId?.ToString("x", CultureInfo.InvariantCulture), KeyFiles);
            archive.Reading = _ => cancellationToken.ThrowIfCancellationRequested();
            result = read(archive);
        }).ConfigureAwait(false);
        return result;
    }
}

/// <summary>A state that was taken from an archive.</summary>
/// <param name="Revision">The index of its last log entry.</param>
/// <param name="Time">By when all of it had been applied.</param>
/// <param name="Warnings">What an operator should know about the archive, such as that it has other timelines.</param>
public sealed record ArchivedPoint(long Revision, DateTimeOffset Time, IReadOnlyList<string> Warnings);

/// <summary>What a replay of a whole archive has found.</summary>
/// <param name="Problems">Damage, gaps, differing states and a possible clone. Empty when every state in it was restored.</param>
/// <param name="Through">The time of its latest state; null without one. The loss of the very last files shows only here.</param>
/// <param name="MatchedBases">How many later bases equal the replayed state. With 0, it is unknown whether the replay gives what the members had.</param>
public sealed record ArchiveReport(IReadOnlyList<string> Problems, DateTimeOffset? Through, int MatchedBases);

using System.CommandLine;
using Veche.Api;
using Veche.Cli.Backups;
using Veche.Cli.Client;
using Veche.Cli.Input;
using Veche.Cli.Keys;
using Veche.Hosting.Archiving;
using Veche.Remote;

namespace Veche.Cli.Past;

/// <summary><c>veche history</c>.</summary>
internal static class HistoryCommand
{
    private const int MaxLimit = 10_000;

    private static readonly Option<long> First = new Option<long>("--rev") { Description = "Only from this revision on." }.From(0);
    private static readonly Option<long?> Last = new Option<long?>("--through-revision") { Description = "Only up to this revision." }.From(1);
    private static readonly Option<bool> Deletions = new("--only-deleted") { Description = "Only deletions." };
    private static readonly Option<string?> Trail = new("--audit-dir") { Description = "A member's audit trail, to show the user who made each change." };
    private static readonly Option<string?> Archive = new("--from") { Description = "Read this archive instead of the cluster." };
    private static readonly Option<string?> Timeline = new("--timeline") { Description = "The archive's timeline. Default: the latest." };
    private static readonly Option<string?> ClusterId = ArchiveOptions.ClusterId();
    private static readonly Option<string[]> KeyFile = ArchiveOptions.KeyFile();
    private static readonly Option<string?> Snapshot = new("--snapshot") { Description = "Read this snapshot instead of the cluster." };

    private static readonly Option<int> Limit =
        new Option<int>("--limit") { Description = "Only the latest changes, at most 10000; 0 for all.", DefaultValueFactory = static _ => 100 }.From(0);

    public static Command Create()
    {
        var command = new Command("history", "List the changes and deletions of keys, with revisions and times, since the last compaction or in a backup.")
        {
            First, Last, Deletions, Limit, Trail, Archive, Timeline, ClusterId, KeyFile, Snapshot,
        };
        var range = new KeyRangeArguments(command);
        return command.Does((context, cancellationToken) =>
            BackupStores.ExplainAsync(RunAsync(context, range.Read(context.Parsed), cancellationToken), cancellationToken));
    }

    private static async Task<int> RunAsync(ClientContext context, KeyRange keys, CancellationToken cancellationToken)
    {
        (ParseResult parsed, Connection connection, _, TextWriter notes) = context;
        (string? location, string? snapshot, string[] keyFiles) = (parsed.GetValue(Archive), parsed.GetValue(Snapshot), parsed.GetValue(KeyFile) ?? []);
        string? problem = parsed.GetValue(Limit) > MaxLimit ? $"--limit is at most {MaxLimit}. --limit 0 lists all changes"
            : location is not null && snapshot is not null ? "give either --from or --snapshot"
            : location is null && (parsed.GetValue(Timeline) ?? parsed.GetValue(ClusterId) ?? keyFiles.FirstOrDefault()) is not null
                ? "--timeline, --cluster-id and --key-file need an archive: add --from"
            : snapshot is not null && parsed.GetValue(Trail) is not null ? "a snapshot does not say which cluster's trail fits it: leave out --audit-dir"
            : null;
        if (problem is not null)
        {
            throw new CommandFailedException(ExitCode.Usage, problem);
        }

        using ArchiveReader? archive = location is null ? null : ArchiveReader.Open(location, parsed.GetValue(ClusterId), keyFiles);
        ResponseHeader? now = (location ?? snapshot) is null ? await connection.HeaderAsync(keys, cancellationToken).ConfigureAwait(false) : null;
        RevisionTimes? times = now is null ? null : await RevisionTimes.AskAsync(connection, cancellationToken).ConfigureAwait(false);
        using AuditAuthors? authors = parsed.GetValue(Trail) is { } trail ? new AuditAuthors(trail, archive?.ClusterId ?? now!.ClusterId) : null;
        var latest = new LatestChanges(new HistoryOutput(context.Output, times, authors), parsed.GetValue(Limit), parsed.GetValue(Deletions));
        long from = Math.Max(1, parsed.GetValue(First)), through = Math.Min(now?.Revision ?? long.MaxValue, parsed.GetValue(Last) ?? long.MaxValue);
        using var stores = new BackupStores(notes);
        var backup = new BackupChanges(keys, from, through, latest.Take, notes, cancellationToken);
        if (archive is not null)
        {
            backup.Replay(archive, parsed.GetValue(Timeline), stores.CreateEmpty(archive.Location));
        }
        else if (snapshot is not null)
        {
            backup.Read(stores.Import(snapshot), byMs: null);
        }
        else
        {
            ChangeFeed feed = await FeedAsync(connection, keys, isVeche: times is not null, cancellationToken).ConfigureAwait(false);
            await ReadLiveAsync(context, feed, keys, (from, through), latest, cancellationToken).ConfigureAwait(false);
        }

        latest.Finish(keys, notes);
        if (latest.Found > 0 && authors is { HasFoundAny: false })
        {
            notes.WriteLine("The audit trail has none of these revisions, so their users are unknown.");
        }

        return ExitCode.Done;
    }

    private static async Task<ChangeFeed> FeedAsync(Connection connection, KeyRange keys, bool isVeche, CancellationToken cancellationToken)
    {
        if (isVeche || await ChangeFeed.ReportsProgressAsync(connection, keys, cancellationToken).ConfigureAwait(false))
        {
            return new ChangeFeed(connection, keys, wantsPrevious: true);
        }

        try
        {
            await connection.HeaderAsync(KeyRange.All, cancellationToken).ConfigureAwait(false);
            return new ChangeFeed(connection, keys, wantsPrevious: true) { WatchesAllKeys = true };
        }
        catch (CommandFailedException exception) when (exception.Code == ExitCode.NotAllowed)
        {
            throw new CommandFailedException(
                exception.Code,
                $"{connection.Endpoint} cannot tell where a history ends, as etcd's gRPC proxy and etcd before 3.4.31 or 3.5.13 cannot. "
                + "Ask a later member directly, or as a user who may read all keys, or use --snapshot");
        }
    }

    private static async Task ReadLiveAsync(
        ClientContext context, ChangeFeed feed, KeyRange keys, (long From, long Through) span, LatestChanges latest, CancellationToken cancellationToken)
    {
        (long from, long through) = span;
        while (await feed.ReadAsync(from, through, change => latest.Take(change, null), cancellationToken).ConfigureAwait(false) is > 0 and long compacted)
        {
            context.Error.WriteLine($"The changes through revision {compacted} are compacted. --from ARCHIVE or --snapshot FILE reads a backup.");
            if (keys.End.IsEmpty && latest.Found == 0)
            {
                // The value that the key had then has survived.
                var request = new RangeRequest { Key = keys.Key, Revision = compacted };
                RangeResponse kept = await context.Connection.RangeAsync(request, cancellationToken).ConfigureAwait(false);
                kept.Kvs.Where(kv => kv.ModRevision >= from && kv.ModRevision <= through).ToList().ForEach(kv => latest.Take(new Event { Kv = kv }, null));
            }

            from = compacted + 1;
        }
    }
}

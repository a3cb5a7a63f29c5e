using System.CommandLine;
using Veche.Api;
using Veche.Cli.Client;
using Veche.Cli.Input;
using Veche.Cli.Keys;

namespace Veche.Cli.Past;

/// <summary><c>veche history</c>.</summary>
internal static class HistoryCommand
{
    private const int MaxLimit = 10_000;

    private static readonly Option<long> First = new Option<long>("--rev") { Description = "Only from this revision on." }.From(0);
    private static readonly Option<long?> Last = new Option<long?>("--through-revision") { Description = "Only up to this revision." }.From(1);
    private static readonly Option<bool> Deletions = new("--only-deleted") { Description = "Only deletions." };
    private static readonly Option<string?> Trail = new("--audit-dir") { Description = "A member's audit trail, which knows the user of each change." };

    private static readonly Option<int> Limit =
        new Option<int>("--limit") { Description = "Only the latest changes, at most 10000; 0 for all.", DefaultValueFactory = static _ => 100 }.From(0);

    public static Command Create()
    {
        var command = new Command("history", "List the changes and deletions of keys, with revisions and times. It reaches back to the last compaction.")
        {
            First, Last, Deletions, Limit, Trail,
        };
        var range = new KeyRangeArguments(command);
        return command.Does((context, cancellationToken) => RunAsync(context, range.Read(context.Parsed), cancellationToken));
    }

    private static async Task RunAsync(ClientContext context, KeyRange keys, CancellationToken cancellationToken)
    {
        (ParseResult parsed, Connection connection, _, TextWriter notes) = context;
        int limit = parsed.GetValue(Limit) is <= MaxLimit and var given
            ? given
            : throw new CommandFailedException(ExitCode.Usage, $"--limit is at most {MaxLimit}. --limit 0 lists all changes");
        ResponseHeader now = await connection.HeaderAsync(keys, cancellationToken).ConfigureAwait(false);
        RevisionTimes? times = await RevisionTimes.AskAsync(connection, cancellationToken).ConfigureAwait(false);
        using AuditAuthors? authors = parsed.GetValue(Trail) is { } trail ? new AuditAuthors(trail, now.ClusterId) : null;
        var output = new HistoryOutput(context.Output, times, authors);
        var feed = new ChangeFeed(connection, keys, wantsPrevious: true)
        {
            WatchesAllKeys = times is null && await ChangeFeed.ReportsProgressEarlyAsync(connection, cancellationToken).ConfigureAwait(false),
        };

        Queue<Event> latest = [];
        bool onlyDeletions = parsed.GetValue(Deletions);
        long found = 0, from = Math.Max(1, parsed.GetValue(First)), through = Math.Min(now.Revision, parsed.GetValue(Last) ?? long.MaxValue);
        while (await feed.ReadAsync(from, through, Take, cancellationToken).ConfigureAwait(false) is > 0 and long compacted)
        {
            notes.WriteLine($"The changes through revision {compacted} are compacted.");
            if (keys.End.IsEmpty && found == 0)
            {
                // The value that the key had then has survived.
                RangeResponse kept = await connection.RangeAsync(new() { Key = keys.Key, Revision = compacted }, cancellationToken).ConfigureAwait(false);
                kept.Kvs.Where(kv => kv.ModRevision >= from && kv.ModRevision <= through).ToList().ForEach(kv => Take(new Event { Kv = kv }));
            }

            from = compacted + 1;
        }

        if (found == 0 || (limit > 0 && found > limit))
        {
            string none = keys.End.IsEmpty ? "No changes. For the keys that begin with this one, add --prefix." : "No changes.";
            notes.WriteLine(found == 0 ? none : $"The latest {limit} of {found} changes; --limit 0 lists all.");
        }

        latest.ToList().ForEach(output.Write);

        void Take(Event change)
        {
            if (onlyDeletions && change.Type != Event.Types.EventType.Delete)
            {
                return;
            }

            found++;
            latest.Enqueue(change);
            if (latest.Count > limit && latest.Dequeue() is var oldest && limit == 0)
            {
                output.Write(oldest);
            }
        }
    }
}

using System.CommandLine;
using Veche.Cli.Backups;
using Veche.Cli.Input;
using Veche.Remote;

namespace Veche.Cli.Undo;

/// <summary>The options of <c>veche undo</c>.</summary>
internal static class UndoOptions
{
    public static readonly Option<long?> Revision = new Option<long?>("--revision", "--rev") { Description = "Revert this one revision." }.From(2);
    public static readonly Option<long?> ToRevision = new Option<long?>("--to-revision") { Description = "Return the keys to this revision." }.From(1);
    public static readonly Option<string?> ToTime = new("--to-time") { Description = "Return the keys to this time, such as '10 minutes ago' or 13:59." };

    public static readonly Option<long?> Through =
        new Option<long?>("--through-revision") { Description = "The last revision to revert; keys changed later are skipped. Default: the latest." }.From(2);

    public static readonly Option<string?> Archive = new("--from") { Description = "Read the old keys from this archive." };
    public static readonly Option<string?> Timeline = new("--timeline") { Description = "The archive's timeline. Default: the latest that has the point." };
    public static readonly Option<string?> ClusterId = new("--cluster-id") { Description = "The cluster whose archive to read. Default: the running cluster." };
    public static readonly Option<string[]> KeyFile = ArchiveOptions.KeyFile();
    public static readonly Option<string?> Snapshot = new("--snapshot") { Description = "Read the old keys from this snapshot, by default at its last revision." };
    public static readonly Option<bool> OnlyDeleted = new("--only-deleted") { Description = "Only restore missing keys. Overwrite and delete nothing." };
    public static readonly Option<bool> Force = new("--force") { Description = "Also revert keys that have changed since." };
    public static readonly Option<bool> WithoutLease = new("--without-lease") { Description = "Also restore keys whose lease is gone. They never expire." };
    public static readonly Option<bool> DryRun = new("--dry-run") { Description = "List the whole plan, and change nothing." };
    public static readonly Option<bool> Yes = new("--yes", "-y") { Description = "Do not ask for confirmation." };
    public static readonly Option<bool> IncludeLocks = new("--include-locks") { Description = "Also change locks, elections and leader keys." };
    public static readonly Option<bool> OtherHistory = new("--other-history") { Description = "Accept a backup that may not be from this cluster's history." };
    public static readonly Option<string?> Resume = new("--resume") { Description = "Finish the plan that an interrupted run has kept in this file." };

    public static readonly Option<string?> TakeBack = new("--take-back") { Description = "Revert the writes that an earlier run has listed in this file." };

    public static Option[] All => [.. OfPlan, Resume, DryRun, Yes];

    private static Option[] OfPlan =>
    [
        Revision, ToRevision, ToTime, Through, TakeBack, Archive, Timeline, ClusterId, KeyFile, Snapshot, OtherHistory,
        OnlyDeleted, Force, WithoutLease, IncludeLocks,
    ];

    /// <exception cref="CommandFailedException">They contradict each other, or do not say what to undo.</exception>
    public static void Check(ParseResult parsed, bool hasKeys)
    {
        int Given(params Option[] options) => options.Count(option => parsed.GetResult(option) is { Implicit: false });
        string? problem = Given(Resume) > 0 ? (hasKeys || Given(OfPlan) > 0 ? "--resume has its plan: leave out the keys, the point and their options" : null)
            : Given(TakeBack) > 0 && (hasKeys || Given(Revision, ToRevision, ToTime, Through) > 0) ? "--take-back has its keys and its point: leave them out"
            : Given(Revision, ToRevision, ToTime) > 1 || Given(Revision, ToRevision, ToTime, Snapshot, TakeBack) == 0
                ? "give one of --revision, --to-revision and --to-time. `veche history KEY --prefix` lists the revisions"
            : Given(Revision, Through) > 1 ? "--revision is one revision. For several, give --to-revision and --through-revision"
            : Given(Archive, Snapshot) > 1 ? "give either --from or --snapshot"
            : Given(Archive) == 0 && Given(Timeline, ClusterId, KeyFile) > 0 ? "--timeline, --cluster-id and --key-file need an archive: add --from"
            : !hasKeys && Given(Revision, TakeBack) == 0 ? "name the keys to return, such as app/ --prefix. For all keys, give '' --prefix"
            : null;
        if (problem is not null)
        {
            throw new CommandFailedException(ExitCode.Usage, problem);
        }
    }
}

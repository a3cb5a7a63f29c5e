using System.CommandLine;
using Veche.Archive;
using Veche.Cli.Backups;
using Veche.Cli.Input;
using Veche.Hosting.Archiving;
using Veche.Server.Archiving;
using Veche.Server.Options;

namespace Veche.Cli.Snapshots;

/// <summary>What <c>veche restore</c> has for archives.</summary>
internal sealed class PointOptions
{
    public Option<string?> From { get; } = new("--from")
    {
        Description = "Restore from this archive (--veche-archive, or Replica:Archive) instead of a snapshot."
    };

    public Option<long?> ToRevision { get; } = new("--to-revision")
    {
        Description = "The state right after the change that made this revision. With --from; default: the latest."
    };

    public Option<string?> ToTime { get; } = new("--to-time")
    {
        Description = "The state as it was at this time, such as 2026-05-04T13:59:59Z or Unix seconds; local without a zone. With --from."
    };

    public Option<string?> Timeline { get; } = new("--timeline")
    {
        Description = "The timeline to restore from, as `veche backup verify` lists them. With --from; default: the latest that has the point."
    };

    public Option<string?> ClusterId { get; } = ArchiveOptions.ClusterId();

    public Option<string[]> KeyFile { get; } = ArchiveOptions.KeyFile();

    /// <summary>Restores from an archive, if one is named.</summary>
    /// <returns>What was restored; null when there is a snapshot to be restored.</returns>
    public RestoredPoint? Restore(ParseResult parsed, string? snapshot, ServerOptions options, long? bumpRevision)
    {
        string? from = parsed.GetValue(From);
        long? revision = parsed.GetValue(ToRevision);
        string? time = parsed.GetValue(ToTime);
        if (from is null == snapshot is null)
        {
            throw new OptionException("name either the file of a snapshot, or an archive with --from");
        }

        if (from is null)
        {
            return revision is null && time is null && parsed.GetValue(Timeline) is null
                ? null
                : throw new OptionException("a snapshot holds one state; --to-revision, --to-time and --timeline are for archives (--from)");
        }

        ArchiveTarget target = TargetOf(parsed);
        using ArchiveReader archive = ArchiveReader.Open(from, parsed.GetValue(ClusterId), parsed.GetValue(KeyFile) ?? []);
        ArchiveOptions.ShowProgress(archive, parsed.InvocationConfiguration.Error);
        return ArchiveRestore.Restore(archive, target, options, bumpRevision);
    }

    /// <exception cref="OptionException">The options name no single point.</exception>
    public ArchiveTarget TargetOf(ParseResult parsed)
    {
        long? revision = parsed.GetValue(ToRevision);
        string? time = parsed.GetValue(ToTime);
        if (revision is not null && time is not null)
        {
            throw new OptionException("--to-revision and --to-time name one point each: give one of them");
        }

        if (revision < 1)
        {
            throw new OptionException("--to-revision takes a number above 0");
        }

        long? timeMs = time is null ? null : Times.Read(time, ToTime.Name, parsed.InvocationConfiguration.Error);
        return new ArchiveTarget(revision, timeMs) { Timeline = parsed.GetValue(Timeline) };
    }
}

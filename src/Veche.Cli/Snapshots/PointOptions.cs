using System.CommandLine;
using System.Globalization;
using Veche.Archive;
using Veche.Cli.Backups;
using Veche.Server.Archiving;
using Veche.Server.Options;

namespace Veche.Cli.Snapshots;

/// <summary>What <c>veche restore</c> has for archives.</summary>
internal sealed class PointOptions
{
    /// <summary>Times as people copy them from logs and clocks. Without a zone they are local.</summary>
    private static readonly string[] TimeForms = ["yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK", "yyyy-MM-dd HH:mm:ss.FFFFFFFK", "yyyy-MM-dd'T'HH:mmK", "yyyy-MM-dd HH:mmK"];

    public Option<string?> From { get; } = new("--from") { Description = "Restore from this archive (veche serve --veche-archive) instead of a snapshot." };

    public Option<long?> ToRevision { get; } = new("--to-revision")
    {
        Description = "The state right after the change that made this revision. With --from; default: the latest there is."
    };

    public Option<string?> ToTime { get; } = new("--to-time")
    {
        Description = "The state as it was at this time, such as 2026-05-04T13:59:59Z; local without a zone. With --from."
    };

    public Option<string?> Timeline { get; } = new("--timeline")
    {
        Description = "The timeline to restore from, as `veche backup verify` lists them. With --from; default: the latest that has the point."
    };

    public Option<string?> ClusterId { get; } = ArchiveOptions.ClusterId();

    public Option<string[]> KeyFile { get; } = ArchiveOptions.KeyFile();

    /// <summary>Restores from an archive, if one is named.</summary>
    /// <returns>What was restored; null when there is a snapshot to be restored.</returns>
    public RestoredPoint? Restore(ParseResult parsed, string? snapshot, ServerOptions options, long bumpRevision, bool isDefaultBump)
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

        if (revision is not null && time is not null)
        {
            throw new OptionException("--to-revision and --to-time name one point each: give one of them");
        }

        if (revision < 1)
        {
            throw new OptionException("--to-revision takes a number above 0");
        }

        var target = new ArchiveTarget(revision, time is null ? null : TimeOf(time)) { Timeline = parsed.GetValue(Timeline) };
        using ArchiveReader archive = ArchiveReader.Open(from, parsed.GetValue(ClusterId), parsed.GetValue(KeyFile) ?? []);
        return ArchiveRestore.Run(archive, target, options, bumpRevision, isDefaultBump);
    }

    private static long TimeOf(string text) =>
        DateTimeOffset.TryParseExact(text, TimeForms, CultureInfo.InvariantCulture, DateTimeStyles.AssumeLocal, out DateTimeOffset time)
            ? time.ToUnixTimeMilliseconds()
            : throw new OptionException(
                $"--to-time takes a time such as 2026-05-04T13:59:59Z, with another zone as +02:00 at its end, or none for local time; not '{text}'");
}

using System.CommandLine;
using Veche.Archive;
using Veche.Cli.Backups;
using Veche.Hosting.Archiving;
using Veche.Server.Options;

namespace Veche.Cli.Snapshots;

/// <summary>What <c>veche restore</c> has for the archive of a replicated SQLite database.</summary>
internal sealed class DatabaseOptions(PointOptions point)
{
    public Option<string?> Sqlite { get; } = new("--sqlite") { Description = "Write a replicated database as this ordinary SQLite file. With --from." };

    public Option<string?> Backup { get; } = new("--backup")
    {
        Description = "Write a replicated database as this backup, from which RestoreAsync starts a new cluster. With --from."
    };

    /// <summary>False when the command line is for a server.</summary>
    public bool TryRestore(ParseResult parsed)
    {
        (string? sqlite, string? backup) = (PathOf(Sqlite), PathOf(Backup));
        if (sqlite is null && backup is null)
        {
            return false;
        }

        Option[] own = [Sqlite, Backup, point.From, point.ToRevision, point.ToTime, point.Timeline, point.ClusterId, point.KeyFile];
        if (parsed.GetValue(point.From) is not { } from || parsed.CommandResult.Tokens.Count > 0
            || parsed.CommandResult.Command.Options.Except(own).Any(option => parsed.GetResult(option) is { Implicit: false }))
        {
            throw new OptionException("--sqlite and --backup take an archive with --from, and neither a snapshot nor the options of a server's member");
        }

        TextWriter notes = parsed.InvocationConfiguration.Error;
        ArchiveTarget target = point.TargetOf(parsed);
        using var archive = ArchiveReader.Open(from, parsed.GetValue(point.ClusterId), parsed.GetValue(point.KeyFile) ?? []);
        ArchiveOptions.ShowProgress(archive, notes);
        RestoredPoint restored = EmbeddedArchives.RestoreDatabase(archive, target, sqlite, backup, notes);
        parsed.InvocationConfiguration.Output.WriteLine($"restored the database of {ArchiveReader.Text(restored.Time.ToUnixTimeMilliseconds())}, "
            + $"revision {restored.Revision}, into {string.Join(" and ", new[] { sqlite, backup }.OfType<string>())}");
        restored.Warnings.ToList().ForEach(warning => notes.WriteLine($"veche: warning: {warning}"));
        return true;

        string? PathOf(Option<string?> option) => parsed.GetValue(option) switch
        {
            null => null,
            "" => throw new OptionException($"{option.Name} takes the name of a new file"),
            var path => Paths.Expand(path, option.Name),
        };
    }
}

using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Spectre.Console;
using Veche.Cli.Client;
using Veche.Hosting.Archiving;
using Veche.Remote;
using Veche.Server.Options;
using Veche.Server.Snapshots;
using Veche.Store.Backups;

namespace Veche.Cli.Snapshots;

/// <summary><c>veche snapshot</c> and <c>veche restore</c>: backups that Veche and etcd both understand.</summary>
internal static class SnapshotCommand
{
    public static Command Create() => new("snapshot", "Save, inspect and restore snapshots. Their format is etcd's, in both directions.")
    {
        SaveCommand.Create(),
        CreateStatus(),
        SalvageCommand.Create(),
        CreateRestore(),
    };

    /// <summary>Makes a member's directory out of a snapshot; stands by itself and under <c>snapshot</c>.</summary>
    public static Command CreateRestore()
    {
        var file = new Argument<string?>("file") { Description = "The snapshot.", Arity = ArgumentArity.ZeroOrOne };
        var point = new PointOptions();
        var database = new DatabaseOptions(point);
        var name = new Option<string>("--name") { Description = "Name of the member.", DefaultValueFactory = static _ => "default" };
        var directory = new Option<string?>("--data-dir") { Description = "The data directory to create. Default: NAME.veche." };
        var cluster = new Option<string?>("--initial-cluster") { Description = "The new cluster's members, as name=url,name=url. Default: this one alone." };
        var token = new Option<string>("--initial-cluster-token")
        {
            Description = "Distinguishes the new cluster from the old one.",
            DefaultValueFactory = static _ => "etcd-cluster"
        };
        var urls = new Option<string>("--initial-advertise-peer-urls")
        {
            Description = "The peer URLs that this member advertises.",
            DefaultValueFactory = static _ => "http://localhost:2380"
        };
        var skip = new Option<bool>("--skip-hash-check") { Description = "Accept a file whose hash is missing or wrong." };
        var bump = new BumpOptions();
        var log = new Option<string?>("--wal-dir") { Description = "Where the log goes, as for `veche serve`. Default: in the data directory." };
        var map = new Option<long>("--initial-memory-map-size") { Description = "For compatibility with etcdutl. No effect.", Hidden = true };
        var command = new Command("restore", "Create a new member's data directory from a snapshot, or from any point in time of an archive.\n"
            + "Restore every member from the same source. With --sqlite or --backup, restore a replicated database.")
        {
            file, point.From, point.ToRevision, point.ToTime, point.Timeline, point.ClusterId, point.KeyFile, name, directory, cluster, token, urls, skip,
            bump.Bump, bump.MarkCompacted, bump.NoBump, log, map, database.Sqlite, database.Backup
        };
        command.SetAction(parsed => Try(parsed, () =>
        {
            if (database.TryRestore(parsed))
            {
                return;
            }

            List<string> flags =
            [
                "--name=" + parsed.GetValue(name),
                "--initial-cluster-token=" + parsed.GetValue(token),
                "--initial-advertise-peer-urls=" + parsed.GetValue(urls)
            ];
            flags.AddRange(parsed.GetValue(directory) is { } path ? ["--data-dir=" + path] : []);
            flags.AddRange(parsed.GetValue(cluster) is { } members ? ["--initial-cluster=" + members] : []);
            flags.AddRange(parsed.GetValue(log) is { } apart ? ["--wal-dir=" + apart] : []);
            long? more = bump.Read(parsed);

            // The environment is for servers: what it says of another member must not be mixed in here.
            ServerOptions options = ServerOptionsParser.Parse(flags, static _ => null);
            RestoredPoint? archived = point.Restore(parsed, parsed.GetValue(file), options, more);
            long revision = archived?.Revision ?? SnapshotRestore.Restore(parsed.GetValue(file)!, !parsed.GetValue(skip), options, more);
            TellRestored(parsed.InvocationConfiguration, options.DataDirectory, archived, revision, more);
            foreach (string warning in archived?.Warnings ?? RestoredAlarms.WarningsFor(parsed.GetValue(file)!))
            {
                parsed.InvocationConfiguration.Error.WriteLine($"veche: warning: {warning}");
            }
        }));
        return command;
    }

    private static void TellRestored(InvocationConfiguration console, string directory, RestoredPoint? archived, long revision, long? bump)
    {
        string restored = archived is null
            ? string.Create(CultureInfo.InvariantCulture, $"revision {revision}")
            : string.Create(
                CultureInfo.InvariantCulture,
                $"revision {revision - (bump ?? 0)}, the state of {archived.Time:yyyy-MM-dd'T'HH:mm:ss.fff'Z'} with {archived.Keys} keys,");
        console.Output.WriteLine(
            $"restored {restored} into {directory}; "
            + "start it with the same --name, --initial-cluster, --initial-cluster-token and --initial-advertise-peer-urls");
        (bump == 0 ? console.Error : console.Output).WriteLine(BumpOptions.Consequence(revision, bump));
    }

    private static Command CreateStatus()
    {
        var file = new Argument<string>("file") { Description = "The snapshot." };
        var skip = new Option<bool>("--skip-hash-check") { Description = "Accept a file whose hash is missing or wrong." };
        var command = new Command("status", "Check a snapshot's hash, and show what it holds.") { file, skip, OutputOption.Format };
        command.SetAction(parsed => Try(parsed, () =>
        {
            Server.Start.EtcdTakeover.RefuseAsBackup(parsed.GetRequiredValue(file));
            using FileStream source = File.OpenRead(parsed.GetRequiredValue(file));
            BackupFile opened = BackupFile.Open(source, checkHash: !parsed.GetValue(skip));
            BackupSummary summary = opened.Summarize();
            if (OutputOption.Of(parsed) == OutputFormat.Json)
            {
                Console.WriteLine(JsonSerializer.Serialize(
                    new SnapshotShape(summary.Hash, summary.Revision, summary.TotalKeys, summary.TotalBytes), OutputJson.Lines.SnapshotShape));
                return;
            }

            Table table = new Table().AddColumns("hash", "revision", "total keys", "total size");
            table.AddRow(
                summary.Hash.ToString("x", CultureInfo.InvariantCulture),
                summary.Revision.ToString(CultureInfo.InvariantCulture),
                summary.TotalKeys.ToString(CultureInfo.InvariantCulture),
                summary.TotalBytes.ToString(CultureInfo.InvariantCulture));
            AnsiConsole.Write(table);
        }));
        return command;
    }

    public static int Try(ParseResult parsed, Action action)
    {
        try
        {
            action();
            return 0;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or InvalidDataException or OptionException)
        {
            parsed.InvocationConfiguration.Error.WriteLine($"veche: {exception.Message}");
            return exception is OptionException ? ExitCode.Usage : ExitCode.Refused;
        }
    }
}

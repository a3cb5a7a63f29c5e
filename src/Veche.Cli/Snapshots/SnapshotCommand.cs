using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Grpc.Core;
using Spectre.Console;
using Veche.Api;
using Veche.Cli.Client;
using Veche.Log;
using Veche.Server.Archiving;
using Veche.Server.Options;
using Veche.Server.Snapshots;
using Veche.Store.Backups;

namespace Veche.Cli.Snapshots;

/// <summary><c>veche snapshot</c> and <c>veche restore</c>: backups that Veche and etcd both understand.</summary>
internal static class SnapshotCommand
{
    public static Command Create() => new("snapshot", "Save, inspect and restore snapshots. Their format is etcd's, in both directions.")
    {
        CreateSave(),
        CreateStatus(),
        SalvageCommand.Create(),
        CreateRestore(),
    };

    /// <summary>Makes a member's directory out of a snapshot; stands by itself and under <c>snapshot</c>.</summary>
    public static Command CreateRestore()
    {
        var file = new Argument<string?>("file") { Description = "The snapshot.", Arity = ArgumentArity.ZeroOrOne };
        var point = new PointOptions();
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
        var log = new Option<string?>("--wal-dir") { Description = "For compatibility with etcdutl. No effect: the log is in the data directory." };
        var map = new Option<long>("--initial-memory-map-size") { Description = "For compatibility with etcdutl. No effect.", Hidden = true };
        var command = new Command("restore", "Create a new member's data directory from a snapshot, or from any point in time of an archive. Restore every member from the same source.")
        {
            file, point.From, point.ToRevision, point.ToTime, point.Timeline, point.ClusterId, point.KeyFile, name, directory, cluster, token, urls, skip,
            bump.Bump, bump.MarkCompacted, bump.NoBump, log, map
        };
        command.SetAction(parsed => Try(parsed, () =>
        {
            List<string> flags =
            [
                "--name=" + parsed.GetValue(name),
                "--initial-cluster-token=" + parsed.GetValue(token),
                "--initial-advertise-peer-urls=" + parsed.GetValue(urls)
            ];
            flags.AddRange(parsed.GetValue(directory) is { } path ? ["--data-dir=" + path] : []);
            flags.AddRange(parsed.GetValue(cluster) is { } members ? ["--initial-cluster=" + members] : []);

            long more = bump.Read(parsed, isArchive: parsed.GetValue(point.From) is not null);
            if (parsed.GetValue(log) is not null)
            {
                parsed.InvocationConfiguration.Error.WriteLine("veche: --wal-dir has no effect: the log is in the data directory");
            }

            // The environment is for servers: what it says of another member must not be mixed in here.
            ServerOptions options = ServerOptionsParser.Parse(flags, static _ => null);
            RestoredPoint? archived = point.Restore(parsed, parsed.GetValue(file), options, more, more > 0 && parsed.GetValue(bump.Bump) is null);
            long revision = archived?.Revision ?? SnapshotRestore.Run(parsed.GetValue(file)!, !parsed.GetValue(skip), options, more);
            TellRestored(parsed.InvocationConfiguration, options.DataDirectory, archived, revision, more);
            foreach (string warning in archived?.Warnings ?? RestoredAlarms.WarningsFor(parsed.GetValue(file)!))
            {
                parsed.InvocationConfiguration.Error.WriteLine($"veche: warning: {warning}");
            }
        }));
        return command;
    }

    private static void TellRestored(InvocationConfiguration console, string directory, RestoredPoint? archived, long revision, long bump)
    {
        string restored = archived is null
            ? string.Create(CultureInfo.InvariantCulture, $"revision {revision}")
            : string.Create(
                CultureInfo.InvariantCulture,
                $"revision {revision - bump}, the state of {archived.Time:yyyy-MM-dd'T'HH:mm:ss.fff'Z'} with {archived.Keys} keys,");
        console.Output.WriteLine(
            $"restored {restored} into {directory}; "
            + "start it with the same --name, --initial-cluster, --initial-cluster-token and --initial-advertise-peer-urls");
        (bump > 0 ? console.Output : console.Error).WriteLine(BumpOptions.Consequence(revision, bump));
    }

    private static Command CreateSave()
    {
        var file = new Argument<string>("file") { Description = "Where to save it." };
        return new Command("save", "Save a snapshot from the first endpoint that answers.") { file }.Does(async (context, cancellationToken) =>
        {
            string path = context.Parsed.GetRequiredValue(file);
            try
            {
                // A small question first: it finds the endpoint that answers, and says well why none does.
                context.Connection.LogsInLocally = true;
                StatusResponse status = await context.Connection.ReadAsync(
                    static (member, options) => new Maintenance.MaintenanceClient(member).StatusAsync(new StatusRequest(), options),
                    Need.Root,
                    cancellationToken).ConfigureAwait(false);
                Metadata trailers = await SaveAsync(context.Connection, path, cancellationToken).ConfigureAwait(false);
                if (status.Leader == 0 || trailers.Get(MetadataNames.Warning) is not null)
                {
                    string why = status.Leader == 0 ? "knows no leader" : "could not catch up with a quorum";
                    await context.Error.WriteLineAsync(
                        $"veche: warning: {context.Connection.Endpoint} {why}, so the snapshot may lack the latest writes").ConfigureAwait(false);
                }
            }
            catch (RpcException exception)
            {
                cancellationToken.ThrowIfCancellationRequested();
                throw Advice.Of(exception, Need.Root, context.Connection.Endpoint, context.Connection.Settings.User);
            }
            catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or InvalidDataException)
            {
                throw new CommandFailedException(ExitCode.Refused, exception.Message);
            }

            if (context.Output.Format == OutputFormat.Json)
            {
                context.Output.WriteJson(new SavedShape(path), OutputJson.Lines.SavedShape);
            }
            else
            {
                context.Output.WriteLine($"saved {path}");
            }
        });
    }

    private static async Task<Metadata> SaveAsync(Connection connection, string path, CancellationToken cancellationToken)
    {
        (CallInvoker member, CallOptions options) = await connection.StreamAsync(cancellationToken).ConfigureAwait(false);
        using AsyncServerStreamingCall<SnapshotResponse> call = new Maintenance.MaintenanceClient(member).Snapshot(new SnapshotRequest(), options);

        // Every key and value is in it, and the hashes of passwords.
        using var file = new AtomicFile(path, path + ".part", ownerOnly: true);
        while (await call.ResponseStream.MoveNext(cancellationToken).ConfigureAwait(false))
        {
            await file.Stream.WriteAsync(call.ResponseStream.Current.Blob.Memory, cancellationToken).ConfigureAwait(false);
        }

        BackupFile.Open(file.Stream, checkHash: true);
        file.Commit();
        return call.GetTrailers();
    }

    private static Command CreateStatus()
    {
        var file = new Argument<string>("file") { Description = "The snapshot." };
        var format = new Option<string>("--write-out", "-w") { Description = "table or json.", DefaultValueFactory = static _ => "table" };
        format.AcceptOnlyFromAmong("table", "json");
        var command = new Command("status", "Show what a snapshot holds. Reads the whole file.") { file, format };
        command.SetAction(parsed => Try(parsed, () =>
        {
            using FileStream source = File.OpenRead(parsed.GetRequiredValue(file));
            BackupFile opened = BackupFile.Open(source, checkHash: source.Length % 512 == 32);
            BackupSummary summary = opened.Summarize();
            if (parsed.GetValue(format) == "json")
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

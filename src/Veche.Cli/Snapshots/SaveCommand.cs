using System.CommandLine;
using Grpc.Core;
using Veche.Api;
using Veche.Api.Replication;
using Veche.Cli.Client;
using Veche.Client;
using Veche.Log;
using Veche.Remote;
using Veche.Store.Backups;
using Veche.Store.Standby;
using StandbyClient = Veche.Api.Replication.Standby.StandbyClient;

namespace Veche.Cli.Snapshots;

/// <summary><c>veche snapshot save</c>. The file is replaced only by a complete snapshot, and by default only by a current one.</summary>
internal static class SaveCommand
{
    private const string StaleAdvice = "To save a survivor's or a standby's state, which may lack acknowledged writes, add --allow-stale";

    private static readonly Argument<string> Target = new("file") { Description = "Where to save it." };

    private static readonly Option<bool> AllowStale = new("--allow-stale")
    {
        Description = "Save the state of the first endpoint that answers, even without a quorum or at a standby. It may lack acknowledged writes.",
    };

    public static Command Create() => new Command("save", "Save a snapshot that has every acknowledged write.") { Target, AllowStale }.Does(RunAsync);

    private static async Task RunAsync(ClientContext context, CancellationToken cancellationToken)
    {
        string path = context.Parsed.GetRequiredValue(Target);
        bool allowsStale = context.Parsed.GetValue(AllowStale);
        if (Hosting.FileStatus.IsSpecial(path))
        {
            // The rename would put a file in its place, and send nothing to it.
            throw new CommandFailedException(
                ExitCode.Usage, $"{path} is a link, a device, a pipe or a directory. Nothing was saved. Name a file, and copy that when it is saved");
        }

        try
        {
            await FindMemberAsync(context.Connection, allowsStale, cancellationToken).ConfigureAwait(false);
            if (await SaveAsync(context.Connection, path, allowsStale, cancellationToken).ConfigureAwait(false) is { } warning)
            {
                await context.Error.WriteLineAsync($"veche: warning: {context.Connection.Endpoint}: {warning}").ConfigureAwait(false);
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
    }

    /// <summary>A small call first: it moves on to the next endpoint after a refusal, and says well why none answers.</summary>
    private static async Task FindMemberAsync(Connection connection, bool allowsStale, CancellationToken cancellationToken)
    {
        if (allowsStale)
        {
            connection.LogsInLocally = true;
            await connection.ReadAsync(
                static (member, options) => new Maintenance.MaintenanceClient(member).StatusAsync(new StatusRequest(), options), Need.Root, cancellationToken)
                .ConfigureAwait(false);
            return;
        }

        try
        {
            await connection.ReadAsync(SnapshotDownload.Confirm, Need.Root, cancellationToken).ConfigureAwait(false);
        }
        catch (CommandFailedException failed) when (failed.Code is not (ExitCode.NotAllowed or ExitCode.Usage))
        {
            if (!failed.Message.Contains(Advice.WithoutName(StandbyErrors.NotPrimary.Message), StringComparison.Ordinal)
                || !await IsFencedAsync(connection, cancellationToken).ConfigureAwait(false))
            {
                throw new CommandFailedException(failed.Code, $"{failed.Message.TrimEnd('.')}. Nothing was saved. {StaleAdvice}");
            }
        }
    }

    /// <summary>After <c>veche standby fence</c> a cluster refuses linearizable reads like a standby, but it follows no other and has all its writes.</summary>
    private static async Task<bool> IsFencedAsync(Connection connection, CancellationToken cancellationToken)
    {
        StandbyStatus status = await connection.ReadAsync(
            static (member, options) => new StandbyClient(member).StatusAsync(new StandbyStatusRequest(), options), Need.Root, cancellationToken)
            .ConfigureAwait(false);
        return status.State is { Role: ClusterRole.Standby, Source: null };
    }

    /// <returns>Why the snapshot may be stale; null if the member has not said so.</returns>
    private static async Task<string?> SaveAsync(Connection connection, string path, bool allowsStale, CancellationToken cancellationToken)
    {
        (CallInvoker member, CallOptions options) = await connection.StreamAsync(cancellationToken).ConfigureAwait(false);
        using AsyncServerStreamingCall<SnapshotResponse> call = new Maintenance.MaintenanceClient(member).Snapshot(new SnapshotRequest(), options);

        // Every key and value is in it, and the hashes of passwords.
        using var file = new AtomicFile(path, path + ".part", ownerOnly: true);
        while (await call.ResponseStream.MoveNext(cancellationToken).ConfigureAwait(false))
        {
            await file.Stream.WriteAsync(call.ResponseStream.Current.Blob.Memory, cancellationToken).ConfigureAwait(false);
        }

        // The member may have restarted since the first call, or a proxy may have chosen another.
        string? warning = MetadataCheck.WarningsOf(call.GetTrailers());
        if (warning is not null && !allowsStale)
        {
            throw new CommandFailedException(ExitCode.Refused, $"{connection.Endpoint}: {warning}. Nothing was saved. Try again. {StaleAdvice}");
        }

        long revision = BackupFile.Open(file.Stream, checkHash: true).ReadRevision();
        if (!allowsStale && RevisionIn(path) is var kept && kept > revision)
        {
            throw new CommandFailedException(ExitCode.Refused, $"{path} has revision {kept}, and {connection.Endpoint} only {revision}: that cluster has lost "
                + "data, or is another one. Nothing was saved. Check `veche status`. To save it anyway, choose another file or add --allow-stale");
        }

        file.Commit();
        return warning;
    }

    /// <summary>0 unless the file is a snapshot.</summary>
    private static long RevisionIn(string path)
    {
        try
        {
            using FileStream file = File.OpenRead(path);
            return BackupFile.Open(file, checkHash: false).ReadRevision();
        }
        catch (Exception exception) when (exception is FileNotFoundException or UnauthorizedAccessException or InvalidDataException)
        {
            return 0;
        }
    }
}

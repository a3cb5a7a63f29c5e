using System.CommandLine;
using System.Diagnostics;
using Veche.Api.Replication;
using Veche.Cli.Client;
using Veche.Remote;
using Veche.Server.Standby;

namespace Veche.Cli.Standby;

/// <summary><c>veche standby follow</c>.</summary>
internal static class FollowCommand
{
    private const string GoesOn = "The cluster keeps following its source; `veche standby status --watch` shows how far it is.";

    /// <summary>Under load a standby is never at the source's revision. It has caught up when it lacks no more than this.</summary>
    private const long CaughtUpAgeMs = 1000;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(1);

    /// <summary>Longer than an election on either side.</summary>
    private static readonly TimeSpan MaxProblemTime = TimeSpan.FromSeconds(60);

    private static readonly Option<string?> Source = new("--source")
    {
        Description = "Client URLs of the Veche or etcd cluster to follow, separated by commas. The members connect to them, not this command.",
    };

    private static readonly Option<string?> Archive = new("--archive")
    {
        Description = "Follow a Veche cluster through its archive: an absolute path that every member reads, or s3://BUCKET/FOLDER.",
    };

    private static readonly Option<string?> ClusterId = new("--source-cluster-id") { Description = "Refuse a source with another cluster id (hexadecimal)." };
    private static readonly Option<bool> CopyAgain = new("--copy-again")
    {
        Description = "Replace this standby's data with a new copy, after saving it in rollback files. Without --source or --archive, from its present source.",
    };

    private static readonly Option<bool> DryRun = new("--dry-run") { Description = "Run the checks, and change nothing." };
    private static readonly Option<bool> NoWait = new("--no-wait") { Description = "Return at once, instead of when the standby has caught up." };

    public static Command Create() =>
        new Command("follow", "Make this empty cluster the standby of another one, and show the progress until it has caught up.")
        {
            Source, Archive, ClusterId, CopyAgain, DryRun, NoWait,
        }.Does(RunAsync);

    /// <param name="status">The standby's.</param>
    /// <param name="waited">Since the source was set. An earlier contact says nothing about this source.</param>
    public static bool HasCaughtUp(StandbyStatus status, TimeSpan waited) =>
        status.WhyNotFollowing() is null
        && status.Lag is { } lag
        && lag.ContactMs <= waited.TotalMilliseconds
        && lag is { Revisions: 0 } or { HasAgeMs: true, AgeMs: <= CaughtUpAgeMs };

    private static async Task RunAsync(ClientContext context, CancellationToken cancellationToken)
    {
        FollowRequest request = RequestOf(context);
        var calls = new StandbyCalls(context.Connection);
        StandbyStatus status = await calls.FindAsync(linearizable: true, cancellationToken).ConfigureAwait(false);
        if (request.Endpoints.Count == 0)
        {
            RemoteCluster present = status.State.Source
                ?? throw new CommandFailedException(ExitCode.Refused, "this cluster has no source to copy again: name one with --source or --archive");
            request.Endpoints.AddRange(present.Endpoints);
            request.IsArchive = present.Kind == RemoteCluster.Types.Kind.Archive;

            // A restored source has a new id at the same endpoints.
            request.ClusterId = request is { ClusterId: 0, IsArchive: true } ? present.ClusterId : request.ClusterId;
        }

        StandbyCalls.Call<StandbyStatus> follow = (member, options) => member.FollowAsync(request, options);
        status = await (request.DryRun ? calls.ReadAsync(follow, cancellationToken) : calls.ChangeAsync(follow, cancellationToken)).ConfigureAwait(false);
        string source = status.State.Source?.Describe() ?? string.Join(',', request.Endpoints);
        if (request.DryRun && context.Output.Format != OutputFormat.Json)
        {
            context.Output.WriteLine($"The checks passed, and nothing was changed. This cluster would follow {source}");
            return;
        }

        if (!request.DryRun && !context.Parsed.GetValue(NoWait))
        {
            await context.Error.WriteLineAsync($"following {source}").ConfigureAwait(false);
            status = await WaitAsync(context.Error, calls, cancellationToken).ConfigureAwait(false);
        }

        StandbyLines.Show(context.Output, status);
    }

    private static FollowRequest RequestOf(ClientContext context)
    {
        (string? source, string? archive) = (context.Parsed.GetValue(Source), context.Parsed.GetValue(Archive));
        var request = new FollowRequest { CopyAgain = context.Parsed.GetValue(CopyAgain), DryRun = context.Parsed.GetValue(DryRun) };
        if (context.Parsed.GetValue(ClusterId) is { } id)
        {
            request.ClusterId = StandbyCommands.ParseClusterId(id, ClusterId.Name);
        }

        switch (source, archive)
        {
            case (not null, not null):
                throw Usage("a standby has one source: give --source or --archive, not both");
            case (null, null) when !request.CopyAgain:
                throw Usage("name the cluster to follow: --source URLS or --archive LOCATION");
            case (not null, _) when source.Trim(' ', ',').Length == 0:
                throw Usage("--source is empty; it should look like https://10.0.0.1:2379");
            case (not null, _):
                bool isTls = context.Connection.Settings.Endpoints[0].StartsWith("https:", StringComparison.Ordinal);
                request.Endpoints.AddRange(ConnectionOptions.ParseEndpoints(source, isTls));
                break;
            case (_, not null) when !archive.Contains("://", StringComparison.Ordinal) && !Path.IsPathRooted(archive):
                throw Usage($"--archive '{archive}' is a relative path. The members read it, not this command: give an absolute path, or s3://BUCKET/FOLDER");
            case (_, not null):
                request.Endpoints.Add(archive);
                request.IsArchive = true;
                break;
        }

        return request;
    }

    private static async Task<StandbyStatus> WaitAsync(TextWriter progress, StandbyCalls calls, CancellationToken cancellationToken)
    {
        long started = Stopwatch.GetTimestamp();
        (long shownAt, long fineAt) = (started, started);
        string? shown = null;
        CopyProgress? copy = null;
        using var timer = new PeriodicTimer(PollInterval);
        try
        {
            while (true)
            {
                (StandbyStatus? status, string line) = await LookAsync(calls, cancellationToken).ConfigureAwait(false);
                if (status is not null && HasCaughtUp(status, Stopwatch.GetElapsedTime(started)))
                {
                    return status;
                }

                if (status is { State.Source: null })
                {
                    throw new CommandFailedException(ExitCode.Refused, $"the cluster no longer follows: it is now {status.RoleName()}");
                }

                bool advances = status is { Problem.Length: 0, Lag: null or { ContactMs: <= StandbyHealth.MaxSilenceMs } }
                    || (status?.Copy is { } now && !now.Equals(copy));
                (fineAt, copy) = (advances ? Stopwatch.GetTimestamp() : fineAt, status?.Copy ?? copy);
                if (Stopwatch.GetElapsedTime(fineAt) > MaxProblemTime)
                {
                    throw new CommandFailedException(status is null ? ExitCode.Unreachable : ExitCode.Refused, $"no progress for a minute: {line}. {GoesOn}");
                }

                if (line != shown && Stopwatch.GetElapsedTime(shownAt) >= ProgressInterval)
                {
                    await progress.WriteLineAsync(line).ConfigureAwait(false);
                    (shown, shownAt) = (line, Stopwatch.GetTimestamp());
                }

                await timer.WaitForNextTickAsync(cancellationToken).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            throw new CommandFailedException(ExitCode.Refused, $"interrupted. {GoesOn}");
        }
    }

    private static async Task<(StandbyStatus? Status, string Line)> LookAsync(StandbyCalls calls, CancellationToken cancellationToken)
    {
        try
        {
            // Without the quorum's confirmation, a member that has not applied the new source yet would report on the old one.
            StandbyStatus status = await calls.PollAsync(linearizable: true, cancellationToken).ConfigureAwait(false);
            return (status, StandbyLines.Summary(status));
        }
        catch (CommandFailedException exception) when (exception.Code == ExitCode.Unreachable)
        {
            return (null, exception.Message);
        }
        catch (CommandFailedException exception) when (exception.Code == ExitCode.NotAllowed)
        {
            throw new CommandFailedException(exception.Code, $"the copy has brought the source's users, and the lag is unknown: {exception.Message} {GoesOn}");
        }
    }

    private static CommandFailedException Usage(string message) => new(ExitCode.Usage, message);
}

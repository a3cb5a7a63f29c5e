using System.CommandLine;
using System.Net.Sockets;
using Veche.Archive;
using Veche.Remote;
using Veche.Server.Options;
using Veche.Server.Recovery;
using Veche.Server.Start;

namespace Veche.Cli.Snapshots;

/// <summary><c>veche recover</c>. The waiting process does the work, since it has the cluster's settings.</summary>
internal sealed class RecoverCommand
{
    private readonly Option<string> _directory = new("--data-dir") { Description = "The data directory of the waiting process.", Required = true };
    private readonly Option<bool> _survivor = new("--survivor") { Description = "Continue from this process's own data, after a majority is lost." };
    private readonly Option<string?> _snapshot = new("--snapshot") { Description = "Restore this snapshot file; - for standard input." };
    private readonly Option<bool> _archive = new("--archive") { Description = "Restore from the process's own archive. Otherwise like --from." };
    private readonly Option<string?> _copy = new("--copy") { Description = "Go back to this kept copy in the data directory: removed-ID." };
    private readonly Option<bool> _skipHash = new("--skip-hash-check") { Description = "Accept a snapshot whose hash is missing or wrong." };
    private readonly PointOptions _point = new();

    private readonly Option<string[]> _without = new("--without")
    {
        Description = "Pods or hosts that are lost, separated by commas. Writes that only they have will be missing."
    };

    public static Command Create() => new RecoverCommand().Describe();

    /// <summary>A refusal may end the connection before the snapshot is sent, so the reply is read meanwhile.</summary>
    private static async Task SendAsync(Stream snapshot, NetworkStream stream)
    {
        try
        {
            await snapshot.CopyToAsync(stream).ConfigureAwait(false);
        }
        finally
        {
            stream.Socket.Shutdown(SocketShutdown.Send);
        }
    }

    private Command Describe()
    {
        var command = new Command("recover", "Restore a cluster, or continue it from a survivor, while its processes wait for a new --veche-autopilot-generation.")
        {
            _directory, _survivor, _snapshot, _archive, _copy, _without, _skipHash,
            _point.From, _point.ToRevision, _point.ToTime, _point.Timeline, _point.ClusterId, _point.KeyFile,
        };
        command.SetAction(parsed =>
        {
            int code = ExitCode.Done;
            int failure = SnapshotCommand.Try(parsed, () => code = Run(parsed));
            return failure == ExitCode.Done ? code : failure;
        });
        return command;
    }

    private int Run(ParseResult parsed)
    {
        RecoveryRequest request = Read(parsed);
        TextWriter error = parsed.InvocationConfiguration.Error;
        string directory = parsed.GetRequiredValue(_directory);
        using Stream snapshot = parsed.GetValue(_snapshot) switch
        {
            null => Stream.Null,
            "-" => Console.OpenStandardInput(),
            var path => File.OpenRead(path),
        };
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            socket.Connect(RecoverySocket.EndpointIn(directory));
        }
        catch (SocketException)
        {
            error.WriteLine($"veche: no process of this user waits for a recovery in {directory}, and nothing was changed. The cluster may be recovered already. "
                + $"For a new recovery, raise the generation above {DataDirectory.GenerationIn(directory)} and restart every process: see {RecoveryWait.Runbook}");
            return ExitCode.Unreachable;
        }

        using var stream = new NetworkStream(socket);
        RecoveryReply reply;
        try
        {
            RecoverySocket.Send(stream, request, RecoveryJson.Default.RecoveryRequest);
            _ = SendAsync(snapshot, stream);
            reply = RecoverySocket.Receive(stream, RecoveryJson.Default.RecoveryReply);
        }
        catch (IOException)
        {
            error.WriteLine("veche: the process has stopped waiting, and gave no answer. Its log says why. It is safe to repeat this command");
            return ExitCode.OutcomeUnknown;
        }

        parsed.InvocationConfiguration.Output.WriteLine(reply.IsDone ? reply.Message : throw new IOException(reply.Message));
        return ExitCode.Done;
    }

    private RecoveryRequest Read(ParseResult parsed)
    {
        bool IsGiven(Option option) => option is Option<bool> flag ? parsed.GetValue(flag) : parsed.GetResult(option) is { Implicit: false };
        (Option Option, RecoverySource Source)[] sources =
        [
            (_survivor, RecoverySource.Survivor), (_snapshot, RecoverySource.Snapshot), (_copy, RecoverySource.Copy),
            (_archive, RecoverySource.Archive), (_point.From, RecoverySource.Archive),
        ];
        if (Array.FindAll(sources, one => IsGiven(one.Option)) is not [var (given, source)] || (given is Option<string?> named && parsed.GetValue(named) is ""))
        {
            throw new OptionException("name one source: --survivor, --snapshot FILE, --archive, --from ARCHIVE or --copy removed-ID");
        }

        Option[] ofArchives = [_point.ToRevision, _point.ToTime, _point.Timeline, _point.ClusterId, _point.KeyFile];
        if (source != RecoverySource.Archive && Array.Find(ofArchives, IsGiven) is { } stray)
        {
            throw new OptionException($"{stray.Name} goes with --archive or --from");
        }

        // The process has another working directory.
        string? from = parsed.GetValue(_point.From);
        string? archive = from is null || from.Contains("://", StringComparison.Ordinal) ? from : Path.GetFullPath(from);
        string[] keys = [.. (parsed.GetValue(_point.KeyFile) ?? []).Select(static file => Path.Combine(Environment.CurrentDirectory, file))];
        ArchiveTarget target = _point.TargetOf(parsed);
        return new RecoveryRequest(source, [.. (parsed.GetValue(_without) ?? []).SelectMany(static list => list.Split(',', StringSplitOptions.TrimEntries))], keys)
        {
            Location = parsed.GetValue(_copy) ?? archive,
            Revision = target.Revision,
            TimeMs = target.TimeMs,
            Timeline = target.Timeline,
            ClusterId = parsed.GetValue(_point.ClusterId),
            SkipsHashCheck = parsed.GetValue(_skipHash),
        };
    }
}

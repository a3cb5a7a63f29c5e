using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Veche.Hosting;
using Veche.Hosting.Peers;
using Veche.Replica;
using Veche.Replica.Autopilot;
using Veche.Replica.Storage;
using Veche.Server.Http;
using Veche.Server.Options;
using Veche.Store.Directories;

namespace Veche.Server.Recovery;

/// <summary>Keeps a process from starting until its directory is of the wanted generation: by <c>veche recover</c> here, or as a spare of a recovered cluster.</summary>
internal sealed class RecoveryWait
{
    public const string Runbook = "docs/runbooks.md#recover-in-kubernetes";

    private const int InputTimeoutMs = 60_000;

    private readonly ServerOptions _options;
    private readonly Func<AutopilotOptions> _readOptions;
    private readonly ReplicaHostOptions _network;
    private readonly GenerationFiles _files;
    private readonly GenerationStart _start;
    private readonly Generations _generations;
    private readonly HostLog _log;
    private volatile AutopilotReport _report = null!;

    private RecoveryWait(ServerOptions options, Func<AutopilotOptions> readOptions, ReplicaHostOptions network, GenerationFiles files, HostLog log)
    {
        _options = options;
        _readOptions = readOptions;
        _network = network;
        _files = files;
        _log = log;
        _start = new GenerationStart(files, options.InitialClusterToken, options.Autopilot!.Generation);
        _generations = _start.Generations;
    }

    /// <returns>The generation that the directory is of afterwards.</returns>
    public static async Task<int> RunAsync(
        ServerOptions options,
        Func<AutopilotOptions> readOptions,
        ReplicaHostOptions network,
        GenerationFiles files,
        HostLog log,
        CancellationToken cancellationToken)
    {
        var wait = new RecoveryWait(options, readOptions, network, files, log);
        Survey? survey = wait._start.AsksSeeds ? await wait.AskAsync(cancellationToken).ConfigureAwait(false) : null;
        return wait._start.Waits(survey)
            ? await WaitingProbes.WhileAsync(options, "this process waits for a recovery", wait.WaitAsync, cancellationToken).ConfigureAwait(false)
            : files.Generation;
    }

    private async Task<int> WaitAsync(CancellationToken cancellationToken)
    {
        using Socket commands = RecoverySocket.Listen(_options.DataDirectory);
        _report = _start.BeginWait(_readOptions(), why => _log.AutopilotTrouble($"cannot read the log: {why}"));
        var peers = new PeerListener(_network, _log, receiver: null) { WaitingReport = () => _report.Write() };
        await using (peers.ConfigureAwait(false))
        {
            peers.Bind();
            peers.Start();
            while (!await TakeRoundAsync(commands, cancellationToken).ConfigureAwait(false))
            {
                await Pause.ForAsync(_network.ElectionTimeoutMs, cancellationToken).ConfigureAwait(false);
            }

            _files.Complete();
            return _files.Generation;
        }
    }

    private async Task<bool> TakeRoundAsync(Socket commands, CancellationToken cancellationToken)
    {
        if (commands.Poll(0, SelectMode.SelectRead))
        {
            using Socket caller = await commands.AcceptAsync(cancellationToken).ConfigureAwait(false);
            using var stream = new NetworkStream(caller) { ReadTimeout = InputTimeoutMs };
            return await AnswerAsync(stream, cancellationToken).ConfigureAwait(false);
        }

        Survey survey = await AskAsync(cancellationToken).ConfigureAwait(false);
        if (_start.TryJoin(_report, survey))
        {
            return true;
        }

        int latest = _generations.Latest(survey);
        string next = latest > _generations.Wanted
            ? $"The cluster is at generation {latest}: restart this process with that one"
            : $"It waits for a leader of generation {_generations.Wanted}, or for `veche recover`";
        Show(AutopilotActivity.Waiting, $"this process has {Generations.Describe(_report)}. {next}. See {Runbook}");
        return false;
    }

    private async Task<bool> AnswerAsync(Stream stream, CancellationToken cancellationToken)
    {
        RecoveryReply reply;
        _report = _report with { Recovery = _report.Recovery! with { IsRecovering = true } };
        try
        {
            reply = new RecoveryReply(IsDone: true, await RecoverAsync(stream, cancellationToken).ConfigureAwait(false));
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or InvalidDataException or OptionException)
        {
            _files.DeleteScratch();
            _report = _report with { Recovery = _report.Recovery! with { IsRecovering = false } };
            reply = new RecoveryReply(IsDone: false, $"nothing was recovered: {exception.Message}");
        }

        Show(reply.IsDone ? AutopilotActivity.Working : AutopilotActivity.Waiting, reply.Message);
        try
        {
            RecoverySocket.Send(stream, reply, RecoveryJson.Default.RecoveryReply);
        }
        catch (IOException exception)
        {
            _log.AutopilotTrouble($"cannot answer `veche recover`: {exception.Message}");
        }

        return reply.IsDone;
    }

    private async Task<string> RecoverAsync(Stream stream, CancellationToken cancellationToken)
    {
        Task<T> BlockAsync<T>(Func<T> work) =>
            Task.Factory.StartNew(work, cancellationToken, TaskCreationOptions.LongRunning, TaskScheduler.Default).WaitAsync(cancellationToken);

        RecoveryRequest request = await BlockAsync(() => RecoverySocket.Receive(stream, RecoveryJson.Default.RecoveryRequest)).ConfigureAwait(false);
        Survey survey = await AskAsync(cancellationToken).ConfigureAwait(false);
        Store.TermRevisions revisions = new Store.TermRevisions().Read(Start.DataDirectory.Of(_options));
        if (_generations.WhyNotRecover(_report, survey, request.Source == RecoverySource.Survivor, request.Without, revisions.Before) is { } refusal)
        {
            throw new IOException(refusal);
        }

        Show(AutopilotActivity.Working, $"recovering generation {_generations.Wanted}");
        var member = new RecoveredMember(_options, _generations, _files.Scratch);
        string result = await BlockAsync(() => member.Build(request, stream)).ConfigureAwait(false);
        _files.Commit(DataFiles.OfServer(member.Directory), _generations.Wanted);
        return result;
    }

    private async Task<Survey> AskAsync(CancellationToken cancellationToken)
    {
        AutopilotOptions options = _readOptions();
        Survey survey = await new Surveyor(_network).AskSeedsAsync(new Survey([]), [.. options.Seeds.Except([options.Address])], [], cancellationToken)
            .ConfigureAwait(false);
        cancellationToken.ThrowIfCancellationRequested();
        return survey;
    }

    private void Show(AutopilotActivity activity, string detail)
    {
        var status = new AutopilotStatus(activity, detail);
        if (status != _report.Status)
        {
            _report = _report with { Status = status };
            _log.Autopilot(activity == AutopilotActivity.Waiting ? LogLevel.Warning : LogLevel.Information, status);
        }
    }
}

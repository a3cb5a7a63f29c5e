using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Veche.Hosting.Peers;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Autopilot;

namespace Veche.Hosting;

/// <summary>Carries out what <see cref="AutopilotDriver"/> decides: first alone, until the process has a place in a cluster, then beside its member.</summary>
/// <param name="readOptions">Called for each round, so that settings change without a restart. Throws <see cref="InvalidDataException"/> for bad ones.</param>
/// <param name="network">Where to listen, TLS, the timeouts and the clock.</param>
/// <param name="files">The process's.</param>
/// <param name="logger">For what an operator should know.</param>
#pragma warning disable CA1001 // The semaphores never make a wait handle, so there is nothing to dispose of.
internal sealed class AutopilotRunner(Func<AutopilotOptions> readOptions, ReplicaHostOptions network, AutopilotFiles files, ILogger? logger) : IEngineCalls
#pragma warning restore CA1001
{
    private readonly Surveyor _surveyor = new(network);
    private readonly HostLog _log = new(logger, MemberId.None);
    private readonly SemaphoreSlim _wake = new(0);
    private readonly SemaphoreSlim _oneSwitch = new(1, 1);
    private volatile AutopilotOptions _options = readOptions();
    private volatile Expulsion _expulsion;
    private volatile AutopilotStatus _status = new(AutopilotActivity.Working, "starting");
    private volatile ReplicaHost? _host;
    private volatile Switch? _switch;
    private Task _running = Task.CompletedTask;
    private string? _trouble;
    private string? _badSettings;
    private int _pauseMs;

    public AutopilotStatus Status => _status;

    public IReadOnlyList<string> KeptCopies => Driver.KeptCopies;

    public bool SeesOtherHistory => Driver.SeesOtherHistory;

    public int WantedSize => _options.Size;

    public ReadOnlySpan<byte> Magic => Surveyor.Magic;

    private AutopilotDriver Driver => field ??= new AutopilotDriver(files, NewId, NoteTrouble);

    public AutopilotReport Report() => Driver.Report(_options, _host?.View(_expulsion), _status);

    public byte[] Answer(MemberId from, Stream request)
    {
        using var reader = new BinaryReader(request);
        if (reader.ReadInt64() > Driver.State.Switches)
        {
            _wake.Release();
        }

        return Report().Write();
    }

    /// <summary>Returns at once for a process that has a member's data. Any other listens for peers, and waits until it founds or joins a cluster.</summary>
    /// <param name="findStored">The id and the cluster of the data in the directory, given what autopilot last knew; null without data.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="IOException">The directory cannot be used.</exception>
    /// <exception cref="HostStartException">The address is in use.</exception>
    public async Task<AutopilotState> FindPlaceAsync(Func<AutopilotState, StoredMember?> findStored, CancellationToken cancellationToken)
    {
        files.WasPutAside = _log.DataPutAside;
        Driver.Open(findStored);
        if (Driver.State.Phase == AutopilotPhase.Member)
        {
            return Driver.State;
        }

        var listener = new PeerListener(network with { Autopilot = this }, _log, receiver: null);
        await using (listener.ConfigureAwait(false))
        {
            listener.Bind();
            listener.Start();
            while (true)
            {
                ReadOptions();
                Survey survey = await _surveyor.AskSeedsAsync(new Survey([]), _options.Seeds, Driver.State.Members, cancellationToken).ConfigureAwait(false);
                cancellationToken.ThrowIfCancellationRequested();
                Show(Driver.Next(_options, view: null, survey, pauses: null, network.Clock.NowNs).Status);
                if (Driver.State.Phase == AutopilotPhase.Member)
                {
                    return Driver.State;
                }

                await RestAsync(cancellationToken).ConfigureAwait(false);
            }
        }
    }

    public void Begin(ReplicaHost host, CancellationToken stopping)
    {
        _host = host;
        _running = Task.Run(() => RunAsync(host, stopping), CancellationToken.None);
    }

    public Task EndAsync() => _running;

    /// <summary>A peer does not accept this id. The member is suspended until the driver has decided what that means.</summary>
    public void Expelled(PeerVerdict verdict)
    {
        if (_expulsion == Expulsion.None)
        {
            _expulsion = verdict == PeerVerdict.Removed ? Expulsion.Removed : Expulsion.LostEntries;
            _wake.Release();
        }
    }

    /// <summary>Returns when the leader and a majority of the voters have stored it. A change that has begun is completed.</summary>
    /// <exception cref="OutcomeUnknownException">They have not within the request timeout.</exception>
    public async Task SwitchAsync(bool pauses, CancellationToken cancellationToken)
    {
        await _oneSwitch.WaitAsync(cancellationToken).ConfigureAwait(false);
        using Deadline limit = network.Clock.Limit(network.RequestTimeoutMs, cancellationToken);
        try
        {
            var wanted = new Switch(pauses, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
            _switch = wanted;
            _wake.Release();
            await wanted.Done.Task.WaitAsync(limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new OutcomeUnknownException("the leader and a majority have not confirmed it in time. It may take effect when they answer again");
        }
        finally
        {
            _switch = null;
            _oneSwitch.Release();
        }
    }

    private static MemberId NewId() => new((BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))) >> 1) | 1);

    private async Task RunAsync(ReplicaHost host, CancellationToken stopping)
    {
        try
        {
            while (host.Failure is null)
            {
                await TakeRoundAsync(host, stopping).ConfigureAwait(false);
                await RestAsync(stopping).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            return;
        }

        _status = new AutopilotStatus(AutopilotActivity.Waiting, "this member has stopped itself");
    }

    private async Task TakeRoundAsync(ReplicaHost host, CancellationToken stopping)
    {
        ReadOptions();
        MemberView view = host.View(_expulsion);
        Switch? wanted = _switch;
        Survey survey = await _surveyor.AskMembersAsync(host, view, Report(), stopping).ConfigureAwait(false);
        if (Driver.NeedsSeeds(_options, view, survey, network.Clock.NowNs))
        {
            survey = await _surveyor.AskSeedsAsync(survey, _options.Seeds, Driver.KnownMembers(view), stopping).ConfigureAwait(false);
        }

        stopping.ThrowIfCancellationRequested();
        IReadOnlyList<string> kept = KeptCopies;
        AutopilotStep step = Driver.Next(_options, view, survey, wanted?.Pauses, network.Clock.NowNs);
        await host.FollowAutopilotAsync(view, step).WaitAsync(stopping).ConfigureAwait(false);
        Show(await TryChangeAsync(host, view, step, stopping).ConfigureAwait(false) ?? step.Status);
        KeptCopies.Except(kept).ToList().ForEach(_log.CopyKept);
        if (Driver.State.Phase == AutopilotPhase.Removed)
        {
            host.Leave(PeerVerdict.Removed);
        }

        if (step.IsSwitchStored)
        {
            wanted?.Done.TrySetResult();
        }

        _pauseMs = wanted is null ? _pauseMs : 0;
    }

    /// <returns>Why it was not done; null when it was, or there was nothing to do.</returns>
    private async Task<AutopilotStatus?> TryChangeAsync(ReplicaHost host, MemberView view, AutopilotStep step, CancellationToken stopping)
    {
        if (step is { Change: null, Successor: null } || !host.View(_expulsion).Continues(view))
        {
            return null;
        }

        try
        {
            await (step.Change is { } change
                ? host.ChangeForAutopilotAsync(change, stopping)
                : host.TransferLeadershipAsync(step.Successor!.Value, stopping)).WaitAsync(stopping).ConfigureAwait(false);
            return null;
        }
        catch (Exception exception) when (exception is RefusedException or OutcomeUnknownException)
        {
            return new AutopilotStatus(AutopilotActivity.Waiting, $"{step.Status.Detail} has failed, and is retried: {exception.Message}");
        }
    }

    /// <summary>The pause doubles for as long as nothing changes.</summary>
    private async Task RestAsync(CancellationToken cancellationToken)
    {
        _pauseMs = Math.Clamp(2 * _pauseMs, network.HeartbeatIntervalMs, Math.Max(network.HeartbeatIntervalMs, 2 * network.ElectionTimeoutMs));
        await _wake.WaitAsync(_pauseMs, cancellationToken).ConfigureAwait(false);
    }

    private void Show(AutopilotStatus status)
    {
        status = _badSettings is not null && status.Activity == AutopilotActivity.Idle ? new(AutopilotActivity.Waiting, $"it {_badSettings}") : status;
        if (status != _status)
        {
            (_status, _pauseMs) = (status, 0);
            _log.Autopilot(status.Activity == AutopilotActivity.Waiting ? LogLevel.Warning : LogLevel.Information, status);
        }
    }

    private void ReadOptions()
    {
        try
        {
            _options = readOptions();
            _badSettings = null;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            NoteTrouble("keeps its earlier settings", exception);
            _badSettings = _trouble;
        }
    }

    private void NoteTrouble(string what, Exception exception)
    {
        string trouble = $"{what}: {exception.Message}";
        if (trouble != _trouble)
        {
            _trouble = trouble;
            _log.AutopilotTrouble(trouble);
        }
    }

    private sealed record Switch(bool Pauses, TaskCompletionSource Done);
}

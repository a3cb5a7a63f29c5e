using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Veche.Hosting.Peers;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Autopilot;

namespace Veche.Hosting;

/// <summary>Carries out what <see cref="AutopilotCore"/> decides: first alone, until the process has a place in a cluster, then beside its member.</summary>
/// <param name="readOptions">Called for each round, so that settings change without a restart. Throws <see cref="InvalidDataException"/> for bad ones.</param>
/// <param name="network">Where to listen, TLS, the timeouts and the clock.</param>
/// <param name="files">The process's.</param>
/// <param name="logger">For what an operator should know.</param>
#pragma warning disable CA1001 // The semaphores never make a wait handle, so there is nothing to dispose of.
internal sealed class AutopilotRunner(Func<AutopilotOptions> readOptions, ReplicaHostOptions network, AutopilotFiles files, ILogger? logger) : IEngineCalls
#pragma warning restore CA1001
{
    private readonly AutopilotCore _core = new();
    private readonly Surveyor _surveyor = new(network);
    private readonly HostLog _log = new(logger, MemberId.None);
    private readonly Lock _saving = new();
    private readonly SemaphoreSlim _wake = new(0);
    private readonly SemaphoreSlim _oneSwitch = new(1, 1);
    private volatile AutopilotOptions _options = readOptions();
    private volatile AutopilotState _state = new(NewId());
    private volatile AutopilotStatus _status = new(AutopilotActivity.Working, "starting");
    private volatile ReplicaHost? _host;
    private volatile Switch? _switch;
    private Task _running = Task.CompletedTask;
    private string? _trouble;
    private string? _badSettings;
    private bool _mayHaveDataAside = true;
    private int _pauseMs;

    public AutopilotStatus Status => _status;

    public int WantedSize => _options.Size;

    public ReadOnlySpan<byte> Magic => Surveyor.Magic;

    public AutopilotReport Report() => AutopilotCore.Report(_state, _options, _host?.View(), _status);

    public byte[] Answer(MemberId from, Stream request)
    {
        using var reader = new BinaryReader(request);
        if (reader.ReadInt64() > _state.Switches)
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
    public async Task<AutopilotState> FindPlaceAsync(Func<AutopilotState, (MemberId Id, ulong ClusterId)?> findStored, CancellationToken cancellationToken)
    {
        _state = files.Load() ?? _state;
        RenewIfRemoved();
        if (findStored(_state) is var (id, cluster))
        {
            // Data from before autopilot was on, or restored. Saving this can wait, so a full volume does not keep the member from starting.
            return _state = _state.Id == id && _state.IsMemberOf(cluster)
                ? _state
                : new AutopilotState(id) { Phase = AutopilotPhase.Member, ClusterId = cluster };
        }

        if (_state.Phase == AutopilotPhase.Member)
        {
            // Its log is lost, and with it what this id has voted for and acknowledged.
            Save(_state with { Phase = AutopilotPhase.Removed });
            RenewIfRemoved();
        }

        var listener = new PeerListener(network with { Autopilot = this }, _log, receiver: null);
        await using (listener.ConfigureAwait(false))
        {
            listener.Bind();
            listener.Start();
            while (true)
            {
                ReadOptions();
                Survey survey = await _surveyor.AskSeedsAsync(new Survey([]), _options.Seeds, _state.Members, cancellationToken).ConfigureAwait(false);
                cancellationToken.ThrowIfCancellationRequested();
                AutopilotStep step = _core.Next(_state, _options, view: null, survey, pauses: null, network.Clock.NowNs);
                Save(step.State);
                Show(step.Status);
                RenewIfRemoved();
                if (_state.Phase == AutopilotPhase.Member)
                {
                    return _state;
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

    /// <summary>The others do not accept this id any more. The next start puts its data aside.</summary>
    public void Expelled()
    {
        TrySave(_state with { Phase = AutopilotPhase.Removed, KnowsCluster = _state.KnowsCluster || _host?.View().HasEntries == true });
        _log.Autopilot(LogLevel.Information, new AutopilotStatus(AutopilotActivity.Working, $"the id {_state.Id} has left the cluster; this member stops"));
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
        (MemberView view, Switch? wanted, AutopilotState before) = (host.View(), _switch, _state);
        Survey survey = await _surveyor.AskMembersAsync(host, view, Report(), stopping).ConfigureAwait(false);
        if (AutopilotCore.NeedsSeeds(before, _options, view, survey))
        {
            survey = await _surveyor.AskSeedsAsync(survey, _options.Seeds, view.Members, stopping).ConfigureAwait(false);
        }

        stopping.ThrowIfCancellationRequested();
        AutopilotStep step = _core.Next(before, _options, view, survey, wanted?.Pauses, network.Clock.NowNs);
        TrySave(step.State);
        Show(await TryChangeAsync(host, view, step, stopping).ConfigureAwait(false) ?? step.Status);
        if (step.State?.Phase == AutopilotPhase.Removed)
        {
            host.Expel(PeerVerdict.Removed);
        }

        bool HasStored(MemberId member) => survey.Of(member)?.State.Switches == _state.Switches;
        if (wanted?.Pauses == _state.IsPaused && HasStored(view.Leader) && view.Configuration.HasQuorum(HasStored))
        {
            wanted.Done.TrySetResult();
        }

        _pauseMs = wanted is null ? _pauseMs : 0;

        // Otherwise this member would keep dialing a former one, at an address that another may have now.
        before.Members.Select(static member => member.Id).Except(_state.Members.Select(static member => member.Id))
            .Where(host.Roster.MayDial).ToList().ForEach(host.Disconnect);

        if (_mayHaveDataAside && step.Status.Activity == AutopilotActivity.Idle && view.IsCommitted && view.Configuration.IsVoter(before.Id))
        {
            _mayHaveDataAside = !Try(files.DeleteWhatIsAside, "cannot delete the data of a removed member");
        }
    }

    /// <returns>Why it was not done; null when it was, or there was nothing to do.</returns>
    private async Task<AutopilotStatus?> TryChangeAsync(ReplicaHost host, MemberView view, AutopilotStep step, CancellationToken stopping)
    {
        if (step is { Change: null, Successor: null } || !host.View().Continues(view))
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

    private void ReadOptions() => _badSettings = Try(() => _options = readOptions(), "keeps its earlier settings") ? null : _trouble;

    private void RenewIfRemoved()
    {
        if (_state.Phase == AutopilotPhase.Removed)
        {
            if (files.PutAside(_state.Id) is { } path)
            {
                _log.DataPutAside(_state.Id, path);
            }

            Save(_state.Renewed(NewId()));
        }
    }

    private void TrySave(AutopilotState? state) => Try(() => Save(state), "cannot save its state");

    private void Save(AutopilotState? state)
    {
        lock (_saving)
        {
            // A round that began before the member was expelled must not take that back.
            if (state is not null && (_state.Phase != AutopilotPhase.Removed || state.Id != _state.Id))
            {
                files.Save(state);
                _state = state;
            }
        }
    }

    private bool Try(Action action, string otherwise)
    {
        try
        {
            action();
            return true;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            string trouble = $"{otherwise}: {exception.Message}";
            if (Interlocked.Exchange(ref _trouble, trouble) != trouble)
            {
                _log.AutopilotTrouble(trouble);
            }

            return false;
        }
    }

    private sealed record Switch(bool Pauses, TaskCompletionSource Done);
}

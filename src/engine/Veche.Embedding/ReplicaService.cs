using System.Diagnostics;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Veche.Hosting;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Storage;

namespace Veche.Embedding;

/// <summary>
/// A member that lives as long as its application: there before any other service starts, and until all others have stopped, so
/// that none of them finds it gone.
/// </summary>
internal sealed class ReplicaService<TStateMachine> : IReplica<TStateMachine>, IReplicaHealth, IHostedLifecycleService, IAsyncDisposable, IDisposable
    where TStateMachine : class, IStateMachine
{
    private readonly SharedStateMachine<TStateMachine> _state;
    private readonly TypedStateMachine? _typed;
    private readonly ILogger _log;
    private readonly MemberWatcher _watcher;
    private readonly TaskCompletionSource _caughtUp = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ReplicaMeter _meter;
    private readonly Lock _starting = new();
    private Task? _started;
    private ReplicaHostOptions _options;
    private volatile ReplicaHost? _host;
    private volatile EmbeddedArchive? _archive;
    private CommandProposer? _proposer;

    /// <summary>The state machine until it is disposed of. The container does not know it, and disposes of this service once for each registration.</summary>
    private IDisposable? _owned;

    public ReplicaService(string name, TStateMachine stateMachine, ReplicaHostOptions options, ILoggerFactory? loggers)
    {
        _state = new SharedStateMachine<TStateMachine>(stateMachine);
        StateMachine = stateMachine;
        _options = options;
        _log = loggers?.CreateLogger(name.Length == 0 ? "Veche.Replica" : $"Veche.Replica.{name}") ?? NullLogger.Instance;
        _owned = stateMachine as IDisposable;
        _typed = stateMachine as TypedStateMachine;
        _watcher = new MemberWatcher(_log);
        _meter = new ReplicaMeter(name, () => _host, _typed, () => _archive);
    }

    public bool IsLeader => _host is { Failure: null, Status.Role: Role.Leader };

    public MemberId Leader => _host is { Failure: null } host ? host.Status.Leader : MemberId.None;

    public CancellationToken LeadershipToken =>
        _watcher.Elected is { IsCompleted: true } elected ? elected.Result.Token : new CancellationToken(canceled: true);

    public bool HasCaughtUp => _caughtUp.Task.IsCompleted;

    public Exception? Failure => _host?.Failure;

    public StuckEntry? Stuck => _host?.Stuck;

    public (int Code, int Active, bool AwaitsActivation)? Versions => _typed is null ? null : (_typed.CodeVersion, _typed.Active?.Version ?? 1, _typed.AwaitsActivation);

    /// <summary>For calls that take their own locks.</summary>
    public TStateMachine StateMachine { get; }

    /// <summary>The application's.</summary>
    public IServiceProvider? Services { get; init; }

    public Exception? MigrationFailure => _typed?.MigrationFailure;

    public string? Degradation => _host is { HasRoom: false }
        ? "its disk is nearly full, so it refuses writes"
        : (StateMachine as IDegradable)?.Degradation ?? _archive?.Problem;

    public EmbeddedArchive? Archive => _archive;

    /// <summary>Null without an archive.</summary>
    public Func<ReplicaHostOptions, ILogger, EmbeddedArchive>? OpenArchive { get; init; }

    public string? Refusal => (StateMachine as IDegradable)?.Refusal;

    public IReplicaHost Host => Member;

    public MemberStatus? Status => _host?.Status;

    public AgreementStatus? Agreement => _host?.Agreement;

    public AutopilotStatus? Autopilot => Pilot?.Runner?.Status;

    /// <summary>Null unless autopilot is on.</summary>
    public EmbeddedAutopilot? Pilot { get; init; }

    private ReplicaHost Member =>
        _host
        ?? throw new InvalidOperationException(
            $"The replica of {typeof(TStateMachine).Name} is not running yet. It starts with the application, before the StartAsync of every hosted service.");

    public string? KnownAddressOf(MemberId member) => Member.KnownAddressOf(member);

    private CommandProposer Proposer => _proposer ?? CreateProposer();

    public ValueTask<TResult> ProposeAsync<TResult>(ICommand<TResult> command, CancellationToken cancellationToken = default) =>
        MeasureAsync(command, Stopwatch.GetTimestamp(), Proposer.ProposeAsync(command, cancellationToken));

    public ValueTask<TResult> ProposeAsync<TResult>(ICommand<TResult> command, Guid requestId, CancellationToken cancellationToken = default) =>
        MeasureAsync(command, Stopwatch.GetTimestamp(), Proposer.ProposeAsync(command, requestId, cancellationToken));

    public ValueTask<TResult> ProposeAsync<TResult>(ICommand<TResult> command, string key, CancellationToken cancellationToken = default) =>
        MeasureAsync(command, Stopwatch.GetTimestamp(), Proposer.ProposeAsync(command, key, cancellationToken));

    public ValueTask<TResult> ProposeAsync<TResult>(ICommand<TResult> command, Leadership leadership, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(leadership);
        return MeasureAsync(command, Stopwatch.GetTimestamp(), Proposer.ProposeInTermAsync(command, leadership.Term, cancellationToken));
    }

    public async ValueTask<TAnswer> ProposeAsync<TAnswer>(CommandBuffer command, CancellationToken cancellationToken = default)
    {
        object? answer = await MeasureAsync(command: null, Stopwatch.GetTimestamp(), ProposeBytes(command, cancellationToken)).ConfigureAwait(false);
        return answer switch
        {
            TAnswer expected => expected,
            null when default(TAnswer) is null => default!,
            _ => throw new InvalidCastException($"{typeof(TStateMachine).Name} answered with {answer?.GetType().Name ?? "null"}, and the caller wants {typeof(TAnswer).Name}. The command has been applied."),
        };
    }

    public async ValueTask<TResult> ReadAsync<TResult>(Func<TStateMachine, TResult> read, CancellationToken cancellationToken = default)
    {
        await Member.ReadBarrierAsync(cancellationToken).ConfigureAwait(false);
        _caughtUp.TrySetResult();
        return _state.Read(read);
    }

    public TResult ReadLocal<TResult>(Func<TStateMachine, TResult> read) =>
        _host?.Failure is MemberExpelledException { Verdict: PeerVerdict.LostItsDisk } foreign
            ? throw new RefusedException(RefusalReason.Stopping, $"the state is not the cluster's: {foreign.Message}")
            : _state.Read(read);

    public async IAsyncEnumerable<TResult> WatchAsync<TResult>(
        Func<TStateMachine, TResult> read, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(read);
        await CaughtUpAsync(cancellationToken).ConfigureAwait(false);
        TResult last = default!;
        for (bool isFirst = true; ; isFirst = false)
        {
            Task changed = _state.NextChangeAsync();
            TResult value = _state.Read(read);
            if (isFirst || !EqualityComparer<TResult>.Default.Equals(value, last))
            {
                yield return last = value;
            }

            await WhileRunningAsync(changed, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <exception cref="RefusedException">The member has stopped.</exception>
    public Task CaughtUpAsync(CancellationToken cancellationToken) => WhileRunningAsync(_caughtUp.Task, cancellationToken);

    public async Task<Leadership> WaitForLeadershipAsync(CancellationToken cancellationToken = default)
    {
        while (true)
        {
            Task<Leadership> elected = _watcher.Elected;
            await WhileRunningAsync(Task.WhenAll(elected, _caughtUp.Task), cancellationToken).ConfigureAwait(false);
            Leadership leadership = await elected.ConfigureAwait(false);
            if (await TryCatchUpAsync().WaitAsync(cancellationToken).ConfigureAwait(false) && !leadership.Token.IsCancellationRequested)
            {
                return leadership;
            }
        }
    }

    public Task AddMemberAsync(ulong id, string address, CancellationToken cancellationToken = default) =>
        Member.AddMemberAsync(new MemberId(id), ReplicaSettings.ParseAddress(address, "The address"), cancellationToken);

    public Task ReplaceMemberAsync(ulong oldId, ulong newId, string address, CancellationToken cancellationToken = default) =>
        Member.ReplaceMemberAsync(new MemberId(oldId), new MemberId(newId), ReplicaSettings.ParseAddress(address, "The address"), cancellationToken);

    public Task RemoveMemberAsync(ulong id, CancellationToken cancellationToken = default) => Member.RemoveMemberAsync(new MemberId(id), cancellationToken);

    public Task PauseAutopilotAsync(CancellationToken cancellationToken = default) => RequireAutopilot().SwitchAsync(pauses: true, cancellationToken);

    public Task ResumeAutopilotAsync(CancellationToken cancellationToken = default) => RequireAutopilot().SwitchAsync(pauses: false, cancellationToken);

    public Task ActivateAsync(CancellationToken cancellationToken = default) => Member.ActivateAsync(cancellationToken);

    public Task SkipAsync(long index, CancellationToken cancellationToken = default) => Member.SkipAsync(index, cancellationToken);

    public Task<long> SnapshotAsync(CancellationToken cancellationToken = default) => Member.SnapshotAsync(cancellationToken);

    public Task<long> ExportAsync(Stream destination, CancellationToken cancellationToken = default) => Member.ExportAsync(destination, cancellationToken);

    public Task<long> RestoreAsync(Stream backup, CancellationToken cancellationToken = default)
    {
        ThrowIfStarted();
        if (_options.Id.IsNone || (Pilot is not null && File.Exists(DataFiles.OfEmbedded(_options.DataDirectory ?? string.Empty).Autopilot)))
        {
            throw new InvalidOperationException("With autopilot, restore into an empty directory, and set Id and Members for the restored members.");
        }

        return _state.Applied.Index == 0
            ? ReplicaBackup.RestoreAsync(_options, backup, cancellationToken)
            : throw new InvalidOperationException($"{typeof(TStateMachine).Name} holds a state already. Restore with an empty store.");
    }

    public void ForceNewCluster()
    {
        ThrowIfStarted();
        _options = _options with { ForceNewCluster = true };
    }

    /// <summary>A database's first connection may call this before the application does.</summary>
    public Task StartingAsync(CancellationToken cancellationToken)
    {
        using Lock.Scope locked = _starting.EnterScope();
        return _started = _started is { IsFaulted: false, IsCanceled: false } ? _started : StartMemberAsync(cancellationToken);
    }

    private async Task StartMemberAsync(CancellationToken cancellationToken)
    {
        if (Pilot is not null)
        {
            _options = await Pilot.FindPlaceAsync(_options, _state.Applied.Index > 0, _log, cancellationToken).ConfigureAwait(false);
        }

        FirstStart.Check(_typed, _options);
        EmbeddedArchive? archive = _options.IsWitness ? null : OpenArchive?.Invoke(_options, _log);
        ReplicaHostOptions options = archive is null ? _options : _options with { LogIsRead = true, Calls = [.. _options.Calls, archive.ToPeerCall()] };
        try
        {
            _host = await Task.Run(() => ReplicaHost.Start(options, _state, observer: _watcher, logger: _log), cancellationToken).ConfigureAwait(false);
        }
        catch when (archive is not null)
        {
            await archive.StopAsync().ConfigureAwait(false);
            throw;
        }

        archive?.Start(_host);
        _archive = archive;
        _ = CatchUpAsync();
        _ = archive is null ? null : StopArchiveAtEndAsync();
        _ = Pilot is null ? null : StopWhenRemovedAsync(Pilot);
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async Task StoppedAsync(CancellationToken cancellationToken)
    {
        _watcher.End();
        await StopArchiveAtEndAsync().ConfigureAwait(false);
        await (_host?.StopAsync(cancellationToken) ?? Task.CompletedTask).ConfigureAwait(false);
    }

    /// <summary>For an application that was not shut down cleanly.</summary>
    public async ValueTask DisposeAsync()
    {
        _watcher.End();
        await StopArchiveAtEndAsync().ConfigureAwait(false);
        if (_host is { } host)
        {
            await host.DisposeAsync().ConfigureAwait(false);
        }

        Interlocked.Exchange(ref _owned, null)?.Dispose();
        _meter.Dispose();
    }

    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    private AutopilotRunner RequireAutopilot() => Member.Options.Autopilot ?? throw new InvalidOperationException("Autopilot is not on at this member.");

    private async Task StopArchiveAtEndAsync()
    {
        await _watcher.Ended.ConfigureAwait(false);
        await (_archive?.StopAsync() ?? Task.CompletedTask).ConfigureAwait(false);
    }

    private async Task StopWhenRemovedAsync(EmbeddedAutopilot pilot)
    {
        await _watcher.Ended.ConfigureAwait(false);
        if (Failure is MemberExpelledException)
        {
            pilot.StopApplication();
        }
    }

    private void ThrowIfStarted([CallerMemberName] string method = "")
    {
        if (_host is not null)
        {
            throw new InvalidOperationException($"The member runs already. Call {method} before the application is started.");
        }
    }

    /// <summary>The host refuses some commands before it returns a task. Those are measured too.</summary>
    private ValueTask<object?> ProposeBytes(CommandBuffer command, CancellationToken cancellationToken)
    {
        try
        {
            return Member.ProposeAsync(command, cancellationToken);
        }
        catch (Exception exception) when (exception is RefusedException or OutcomeUnknownException or OperationCanceledException)
        {
            return ValueTask.FromException<object?>(exception);
        }
    }

    private CommandProposer CreateProposer()
    {
        TypedStateMachine typed = _typed
            ?? throw new NotSupportedException($"{typeof(TStateMachine).Name} takes no typed commands. Derive it from {nameof(TypedStateMachine)}.");
        var proposer = new CommandProposer(Member, typed, TimeSpan.FromMilliseconds(_options.RequestTimeoutMs));
        return Interlocked.CompareExchange(ref _proposer, proposer, null) ?? proposer;
    }

    private async ValueTask<TResult> MeasureAsync<TResult>(ICommand? command, long startedAt, ValueTask<TResult> proposal)
    {
        using Activity? activity = _meter.StartProposal(command);
        TResult result;
        try
        {
            result = await proposal.ConfigureAwait(false);
        }
        catch (Exception exception)
        {
            _meter.Proposed(startedAt, activity, exception);
            throw;
        }

        _meter.Proposed(startedAt, activity, failure: null);
        if (!HasCaughtUp)
        {
            _caughtUp.TrySetResult();
        }

        return result;
    }

    private async Task CatchUpAsync()
    {
        while (!_watcher.Ended.IsCompleted && !HasCaughtUp)
        {
            if (await TryCatchUpAsync().ConfigureAwait(false))
            {
                _caughtUp.TrySetResult();
            }
        }
    }

    /// <summary>False when no leader confirmed the commit index in time, or the member has stopped.</summary>
    public async Task<bool> TryCatchUpAsync()
    {
        try
        {
            await Member.ReadBarrierAsync().ConfigureAwait(false);
            return true;
        }
        catch (Exception exception) when (exception is RefusedException or OutcomeUnknownException)
        {
            if (exception is RefusedException { Reason: RefusalReason.Stopping })
            {
                // Also when the application has disposed of the host itself.
                _watcher.End();
            }
            else if (exception is RefusedException { Reason: RefusalReason.StateDiffers })
            {
                // That refusal comes at once.
                await Task.Delay(TimeSpan.FromMilliseconds(_options.HeartbeatIntervalMs), TimeProvider.System).ConfigureAwait(false);
            }

            return false;
        }
    }

    /// <exception cref="RefusedException">The member has stopped.</exception>
    public async Task WhileRunningAsync(Task awaited, CancellationToken cancellationToken)
    {
        await Task.WhenAny(awaited.WaitAsync(cancellationToken), _watcher.Ended).ConfigureAwait(false);
        cancellationToken.ThrowIfCancellationRequested();
        if (_watcher.Ended.IsCompleted)
        {
            throw new RefusedException(
                RefusalReason.Stopping, Failure is { } failure ? $"the member has stopped itself: {failure.Message}" : "the member is stopping");
        }
    }
}

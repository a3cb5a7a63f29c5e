using Google.Protobuf;
using Grpc.Core;
using Veche.Api.Commands;
using Veche.Hosting;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Integrity;
using Veche.Server.Options;
using Veche.Server.Writes;
using Veche.Store;
using Veche.Store.Integrity;

namespace Veche.Server.Integrity;

/// <summary>Runs the store's <see cref="RepairDriver{TCursor}"/> on threads and a timer, and tells the server's parts whether they may serve.</summary>
internal sealed class StateGuard(ServerOptions options, ClusterIdentity identity, KeyValueStore store, ServerLog log, CancellationTokenSource stop)
    : IAsyncDisposable
{
    /// <summary>How much of the stored data each check looks at: small beside the interval, and still all of a gigabyte in three quarters of an hour.</summary>
    private const long BytesPerCheck = 4 << 20;

    private const long MaxTimerMs = 3_600_000;

    /// <summary>A check of the whole state may take minutes, and a shutdown does not wait that long.</summary>
    private static readonly TimeSpan MaxWaitForHash = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly CancellationToken _stopping = stop.Token;
    private readonly RepairDriver<ByteString> _driver = LogChecks.NewDriver(
        identity.Self.Value, (ulong)DateTimeOffset.UtcNow.Ticks, options.StateCheckInterval() is { Ticks: > 0 } interval ? interval.Ticks * 100 : null);

    private volatile string? _reason;
    private CancellationTokenSource _serving = CancellationTokenSource.CreateLinkedTokenSource(stop.Token);
    private IReplicaHost? _host;
    private Timer? _timer;
    private Task _hashing = Task.CompletedTask;
    private long _checks;
    private long _repairs;
    private long _checkedCompaction;

    /// <summary>Why nothing is served here; null when everything is.</summary>
    public string? Reason => _reason;

    /// <summary>Ends when what is served now must not be served any more.</summary>
    public CancellationToken Serving => Volatile.Read(ref _serving).Token;

    /// <summary>Checks this member has computed its hash for since it started.</summary>
    public long Checks => Interlocked.Read(ref _checks);

    /// <summary>States replaced since the start.</summary>
    public long Repairs => Interlocked.Read(ref _repairs);

    /// <summary>Called before the host is started; what the store finds out goes through here.</summary>
    public void Attach()
    {
        store.StateChecked = BeginHash;
        store.StateHashed = Hear;
        store.Damaged = Suspect;
        store.StateReplaced = () => Step(_ => _driver.Renew());
    }

    /// <summary>The host has started, and hears from now on when its state is not to be trusted.</summary>
    public void Begin(IReplicaHost host) => _host = host;

    /// <summary>Begins to ask for checks, and to see to a state that is not to be trusted.</summary>
    public void Start()
    {
        Step(_ => _timer = new Timer(_ => Step(nowNs => _driver.Tick(nowNs, _host!.Status.Role == Role.Leader))));
        if (options.InitialCorruptCheck)
        {
            _ = Task.Run(CheckAllAsync);
        }
    }

    public async ValueTask DisposeAsync()
    {
        Step(_ =>
        {
            _timer?.Dispose();
            _timer = null;
        });

        // A hash in progress keeps the store open and locked, so the member could not start again in this process.
        await _hashing.WaitAsync(MaxWaitForHash, TimeProvider.System).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <exception cref="RpcException">Nothing is served here.</exception>
    public void ThrowIfQuarantined()
    {
        if (_reason is not null)
        {
            throw Errors.Quarantined();
        }
    }

    /// <summary>The state was found wrong by somebody who has stopped applying to it already, or was wrong when the member was started.</summary>
    /// <param name="reason">What was found.</param>
    /// <param name="isReplaced">It was replaced before the member was started, and not verified yet.</param>
    public void Found(string reason, bool isReplaced = false) =>
        Step(nowNs => _driver.Enter(reason, isReplaced ? RepairCause.Unverified : RepairCause.Distrusted, nowNs));

    /// <summary>The state was found wrong by somebody who reads it.</summary>
    public void Suspect(string reason) => Step(nowNs => _driver.Enter(reason, RepairCause.Found, nowNs));

    /// <summary>How far the host is with taking another member's state.</summary>
    public void TrustChanged(StateTrust trust)
    {
        if (trust == StateTrust.Verifying)
        {
            Step(nowNs => _driver.Replaced(_host?.Status.AppliedIndex ?? 0, nowNs));
        }
    }

    private void Step(Action<long> step)
    {
        using Lock.Scope locked = _lock.EnterScope();
        long nowNs = MonotonicClock.Read();
        step(nowNs);
        while (_driver.Effects.TryDequeue(out RepairEffect? effect))
        {
            CarryOut(effect);
        }

        _timer?.Change(Math.Clamp((Math.Max(_driver.NextNs, nowNs) - nowNs) / 1_000_000, 1, MaxTimerMs), Timeout.Infinite);
    }

    private void CarryOut(RepairEffect effect)
    {
        switch (effect)
        {
            case RepairEffect.StopServing(string reason, RepairCause cause):
                StopServing(reason, cause);
                break;
            case RepairEffect.BackOff(string reason):
                _reason = reason;
                log.StateDistrusted(reason);
                break;
            case RepairEffect.Serve serve:
                _host!.StateVerified();
                Interlocked.Increment(ref _repairs);
                Volatile.Write(ref _serving, CancellationTokenSource.CreateLinkedTokenSource(_stopping));
                _reason = null;

                // Last: an operator who reads it may ask this member at once.
                log.StateRepaired(serve.Reason, serve.ReplacedAt, serve.TookNs / 1e9);
                break;
            case RepairEffect.Verdict<ByteString> { Finding: { Verdict: HashVerdict.Undecided } finding }:
                log.StatesDiffer(finding.Reason);
                break;
            case RepairEffect.Verdict<ByteString> { Finding.Verdict: HashVerdict.Agrees }
                when options.CompactHashCheckEnabled && store.CompactRevision > _checkedCompaction:
                _checkedCompaction = store.CompactRevision;
                log.CompactionChecked(_checkedCompaction);
                break;
            case RepairEffect.Alarm or RepairEffect.Check<ByteString>:
                _ = Task.Run(async () =>
                {
                    bool isApplied = await TryProposeAsync(LogChecks.CommandOf(effect, BytesPerCheck)!).ConfigureAwait(false);
                    Step(nowNs => _driver.Ended(effect, isApplied, nowNs));
                });
                break;
        }
    }

    private void StopServing(string reason, RepairCause cause)
    {
        _reason = reason;
        log.StateDistrusted(reason);
        _ = _serving.CancelAsync();
        try
        {
            LogChecks.Mark(store, cause);
        }
        catch (IOException exception)
        {
            log.StateNotMarked(exception.Message);
        }

        if (cause == RepairCause.Found)
        {
            _host?.Distrust(reason);
        }
    }

    /// <summary>As soon as there is a leader, every member hashes all of its state at once.</summary>
    private async Task CheckAllAsync()
    {
        var everything = new StateHash { Check = new StateHash.Types.Check { MaxBytes = long.MaxValue } };
        while (!_stopping.IsCancellationRequested && !await TryProposeAsync(everything).ConfigureAwait(false))
        {
            await Pause.ForAsync(options.ElectionTimeoutMs, _stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>On the thread that applies: the hash is computed beside it.</summary>
    private void BeginHash(StateCheck check)
    {
        using Lock.Scope locked = _lock.EnterScope();
        if (!_hashing.IsCompleted || _stopping.IsCancellationRequested)
        {
            check.Dispose();
            return;
        }

        ulong state = _driver.Vote.State;
        _hashing = Task.Run(() => Hash(check, state));
    }

    private void Hash(StateCheck check, ulong state)
    {
        try
        {
            using StateCheck owned = check;
            var report = new StateHash { Report = check.Compute(_driver.Self, state) };
            Interlocked.Increment(ref _checks);
            _ = Task.Run(() => TryProposeAsync(report));
        }
        catch (StateDamagedException exception)
        {
            Step(nowNs => _driver.Unreadable(state, exception.Message, nowNs));
        }
    }

    /// <summary>On the thread that applies.</summary>
    private void Hear(StateHash hash, long index)
    {
        if (hash.Quarantine is { Member: not 0 } alarm && alarm.Member != _driver.Self)
        {
            log.OtherIsQuarantined(
                new MemberId(alarm.Member).ToString(),
                alarm.Lifted ? "has replaced its state and serves again" : "has found its state damaged or different, has stopped serving, and is replacing it");
        }

        if (_host?.Status.ContextOf(identity.Self, MonotonicClock.Read()) is { } context)
        {
            Step(nowNs => _driver.Hear(hash, index, context.VotersOn(hash.Report?.Index), context.Leads, nowNs));
        }
    }

    /// <summary>True when it was applied here.</summary>
    private async Task<bool> TryProposeAsync(StateHash hash)
    {
        if (_host is not { } host)
        {
            return false;
        }

        try
        {
            await host.ProposeAsync(new Command { StateHash = hash }.ToBuffer(), _stopping).ConfigureAwait(false);
            return true;
        }
        catch (Exception exception) when (exception is RefusedException or OutcomeUnknownException or OperationCanceledException)
        {
            return false;
        }
    }
}

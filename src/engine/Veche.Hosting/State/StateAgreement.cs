using Veche.Hosting.Threads;
using Veche.Log;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Integrity;
using Veche.Replica.Start;

namespace Veche.Hosting;

/// <summary>Runs <see cref="PeerChecks"/> on threads, connections and a file. Thread-safe.</summary>
internal sealed class StateAgreement(ReplicaHost host, IStateMachine stateMachine, OpenedMember storage, HostLog log, Lifetime life) : IEngineCalls
{
    /// <summary>An empty file. A member that restarts before its repair must not serve the state either.</summary>
    public const string FileName = Veche.Replica.Recovery.StartCheck.StateDiffersFile;

    /// <summary>For a state that is pinned or committed at once, so that commands hardly wait.</summary>
    private const long ShortRecordIntervalNs = 100_000_000;

    private readonly Lock _lock = new();
    private readonly PeerChecks _checks = new(
        host.Id,
        host.Clock.NowNs,
        storage.Log.Last.Index,
        host.Options.StateCheckInterval > TimeSpan.Zero ? (long)host.Options.StateCheckInterval.TotalNanoseconds : null);

    private volatile AgreementStatus _status = new() { IsPending = host.Options.StateCheckInterval > TimeSpan.Zero };
    private volatile Task _hashing = Task.CompletedTask;
    private volatile Task _recording = Task.CompletedTask;
    private (long Index, long AtNs) _recorded = (0, host.Clock.NowNs);
    private long _comparedIndex;

    public AgreementStatus Status => _status is { IsPending: true } pending && host.Context.Others.Length == 0 ? pending with { IsPending = false } : _status;

    /// <summary>For the thread that applies alone.</summary>
    public StateHasher Hasher { get; } = new(stateMachine, host.Options.StateComparison);

    public ReadOnlySpan<byte> Magic => "\0veche.agreement.1\0"u8;

    /// <summary>A single member has no checks, so it is to record its state only for the code that starts next.</summary>
    public bool IsRecordDue
    {
        get
        {
            if (RecordedCode is not { } code || host.Options.StateCheckInterval <= TimeSpan.Zero || host.Context is not { Others.Length: 0 } context)
            {
                return false;
            }

            long intervalNs = code.StateShape is null ? (long)host.Options.StateCheckInterval.TotalNanoseconds : ShortRecordIntervalNs;
            using Lock.Scope locked = _lock.EnterScope();
            return _recording.IsCompleted && host.Status.AppliedIndex > _recorded.Index && context.NowNs - _recorded.AtNs >= intervalNs
                && _checks.Driver.Budget.AllowsPeriodic(context.NowNs);
        }
    }

    /// <summary>Null unless this state is to be kept for the code that starts next.</summary>
    private TypedStateMachine? RecordedCode =>
        storage.Replay?.Code is { IsBroken: false, Applied.Index: > 0 } code && (code.IsDurable || host.Options.StateComparison != StateComparison.ResultsOnly)
        && _checks.Driver.Reason is null && storage.Failures?.IsHalfChanged != true ? code : null;

    public void Begin()
    {
        // First, because only the first reason is shown.
        Step(EnterIfDamaged);
        if (storage.Disk.Exists(FileName))
        {
            Enter("that was found before its restart", RepairCause.Found);
        }
        else if (host.Options.StateIsLost)
        {
            Enter("its state was lost", RepairCause.Distrusted);
        }
    }

    /// <summary>The state machine may be disposed of after this. A clean shutdown records the state, for the code that starts next.</summary>
    public async Task EndAsync(bool isClean)
    {
        await Task.WhenAll(_hashing, _recording).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (isClean && life.Failure is null && RecordedCode is { } code)
        {
            PinRecord(code, CancellationToken.None)();
        }
    }

    /// <summary>Called by the thread that applies, when <see cref="IsRecordDue"/>.</summary>
    public void Record()
    {
        long index = stateMachine.Applied.Index;
        long beganNs = MonotonicClock.Read();
        Action write = PinRecord(storage.Replay!.Code, life.Stopping);
        _recording = LongWork.RunAsync(() =>
        {
            write();
            Step(context =>
            {
                _recorded = (index, context.NowNs);
                _checks.Driver.Budget.Spend(Since(beganNs), context.NowNs);
            });
        });
    }

    public void ThrowIfDiffers()
    {
        if (_status.Differs is { } reason)
        {
            throw new RefusedException(RefusalReason.StateDiffers, reason);
        }
    }

    public void Sweep() => Step(context =>
    {
        EnterIfDamaged(context);
        _checks.Tick(context, host.Status.AppliedIndex, host.Status.CommitIndex);
    });

    public void Enter(string reason, RepairCause cause) => Step(context => _checks.Driver.Enter(reason, cause, context.NowNs));

    /// <summary>This member has captured its state for another's repair.</summary>
    public void Donated(long beganNs) => Step(context => _checks.Driver.Budget.Spend(Since(beganNs), context.NowNs));

    public byte[] Answer(MemberId from, Stream request)
    {
        byte[] answer = [];
        Step(context => answer = _checks.Answer(from, Rest(request), context));
        return answer;
    }

    /// <summary>Called by the thread that applies, when the state stands at a check.</summary>
    public void Checked(long index)
    {
        ulong? state = null;
        Step(context => state = !life.IsStopping && _checks.BeginHash(index, context) ? _checks.Driver.Vote.State : null);
        if (state is null)
        {
            return;
        }

        long beganNs = MonotonicClock.Read();
        Func<HashReport<byte>>? hash = TrySave(() => Hasher.Capture(host.Id, state.Value, storage.Snapshots.OpenScratch, life.Stopping));
        _hashing = LongWork.RunAsync(() =>
        {
            bool wasUnstable = Hasher.IsSaveUnstable;
            HashReport<byte>? report = hash is null ? null : TrySave(hash);
            if (Hasher.IsSaveUnstable && !wasUnstable)
            {
                log.StateNotCompared("Save writes the same state differently each time, as with a timestamp. Only the results of typed commands are compared");
            }

            storage.Replay?.Hashed(index, report?.Recorded);
            Step(EnterIfDamaged);
            Step(context => _checks.Hashed(report, Since(beganNs), context));
        });
    }

    /// <summary>Called by the thread that applies, when another member's state has replaced this one's.</summary>
    public void Installed(long index) => Step(context =>
    {
        Hasher.Installed();
        _checks.Installed(index, context);
    });

    private static byte[] Rest(Stream body)
    {
        byte[] bytes = new byte[body.Length - body.Position];
        body.ReadExactly(bytes);
        return bytes;
    }

    /// <summary>What it returns hashes the state, on any thread. A state on disk is committed instead, so that no other code builds it again from the log.</summary>
    private Action PinRecord(TypedStateMachine code, CancellationToken cancellationToken)
    {
        long index = code.Applied.Index;
        Func<Dictionary<string, ulong>?>? hash = TrySave(Pin);
        return () => storage.Replay!.Hashed(index, hash is null ? null : TrySave(hash));

        Func<Dictionary<string, ulong>?>? Pin()
        {
            if (code is not DurableStateMachine)
            {
                return StateHasher.PinParts(code, storage.Snapshots.OpenScratch, cancellationToken);
            }

            code.Flush();
            return null;
        }
    }

    private void EnterIfDamaged(StepContext context)
    {
        if (stateMachine.Unwrapped is IRepairableState { Damage: { } damage })
        {
            _checks.Driver.Enter(damage, RepairCause.Found, context.NowNs);
        }
    }

    private long Since(long beganNs) => host.Clock.IsSystem ? MonotonicClock.Read() - beganNs : 0;

    /// <summary>Save may throw anything. The next snapshot decides whether that stops the member.</summary>
    private T? TrySave<T>(Func<T?> save)
        where T : class
    {
        try
        {
            return save();
        }
        catch (Exception exception) when (life.IsStopping || stateMachine.Unwrapped is not TypedStateMachine { IsBroken: true })
        {
            if (!life.IsStopping)
            {
                log.StateNotCompared(exception.Message);
            }

            return null;
        }
    }

    private void Step(Action<StepContext> step)
    {
        using Lock.Scope locked = _lock.EnterScope();
        StepContext context = host.Context;
        step(context);
        while (_checks.Take(context) is { } effect)
        {
            CarryOut(effect);
        }

        // Last, so that a state that differs is never shown as settled and sound.
        _status = _status with { IsPending = _checks.AwaitsFirstVerdict };
    }

    private void CarryOut(RepairEffect effect)
    {
        switch (effect)
        {
            case PeerChecks.Call call:
                _ = Task.Run(() => CallAsync(call));
                break;
            case PeerChecks.Append:
                _ = Task.Run(() => host.Append(StateHasher.Check, host.Status.Term));
                break;
            case RepairEffect.Verdict<byte> { Finding: { Verdict: HashVerdict.Undecided } finding }:
                _status = _status with { NoMajority = finding.Reason };
                Hasher.DoubtSave();
                log.NoMajority(finding.Reason);
                break;
            case RepairEffect.Verdict<byte> { Finding: { IsCompared: true } finding } when finding.Index > _comparedIndex:
                _comparedIndex = finding.Index;
                bool hasHashed = _checks.Driver.Vote.OwnReport(finding.Index)!.Format != StateHasher.NotCompared;
                _status = _status with { NoMajority = null, AgreedIndex = hasHashed ? finding.Index : _status.AgreedIndex };
                break;
            case RepairEffect.StopServing { Cause: RepairCause.Found } stop:
                Refuse($"this member's state differs from that of the majority, and is being replaced: {stop.Reason}");
                Mark(differs: true);
                host.Distrust(_status.Differs!);
                break;
            case RepairEffect.BackOff backOff:
                Refuse($"this member's state differs from that of the majority: {backOff.Reason}");
                break;
            case RepairEffect.Serve serve:
                host.StateVerified();
                if (_status.Differs is not null)
                {
                    // A snapshot of the wrong state may be newer than the one that has replaced it.
                    host.SaveSoon();
                    Mark(differs: false);
                    stateMachine.Quarantine(null);
                    _status = _status with { Differs = null, Repairs = _status.Repairs + 1 };
                    log.StateRepaired(serve.ReplacedAt);
                }

                break;
        }
    }

    private async Task CallAsync(PeerChecks.Call call)
    {
        if (await this.TryAskAsync(host, host.Options, call.To, call.Request, Rest).ConfigureAwait(false) is { } answer)
        {
            Step(context => _checks.Answered(call.To, answer, context));
        }
    }

    private void Refuse(string reason)
    {
        stateMachine.Quarantine(reason);
        _status = _status with { Differs = reason, NoMajority = null };
        log.StateDiffers(reason);
    }

    private void Mark(bool differs)
    {
        try
        {
            if (differs)
            {
                using IDiskFile file = storage.Disk.Open(FileName);
                file.Sync();
            }
            else
            {
                storage.Disk.Delete(FileName);
            }

            storage.Disk.SyncDirectory();
        }
        catch (IOException exception)
        {
            life.Fail(exception);
        }
    }
}

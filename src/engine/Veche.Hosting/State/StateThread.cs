using Veche.Hosting.Threads;
using Veche.Log;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Failures;
using Veche.Replica.Images;
using Veche.Replica.Integrity;
using Veche.Replica.Start;

namespace Veche.Hosting;

/// <summary>
/// The thread of the state machine (<c>veche-apply</c>): applies, answers callers, captures, restores and reclaims. Other threads give it work, and touch none
/// of its other fields.
/// </summary>
internal sealed class StateThread : IAsyncDisposable
{
    private readonly MemberId _self;
    private readonly IStateMachine _stateMachine;
    private readonly SnapshotStore _snapshots;
    private readonly StateSpace _space;
    private readonly CommandTable _commands;
    private readonly ReplicaLoop _loop;
    private readonly ReplicaMetrics _metrics;
    private readonly HostLog _log;
    private readonly Lifetime _life;
    private readonly StallWatch _stalls;
    private readonly Action<string> _distrust;
    private readonly WorkQueue<Work> _queue;

    private readonly ApplyBatch _batch = new();
    private readonly List<long> _sequences = [];
    private readonly Func<long, bool> _isAwaited;
    private readonly Action _applyBatch;
    private readonly Action _tidySlice;
    private readonly Timer _tidyTimer;
    private readonly TidyPace _pace = new();
    private bool _tidyPosted;
    private long _appliedIndex;

    /// <summary>Those of <see cref="_batch"/>.</summary>
    private List<Entry> _entries = [];

    /// <summary>Entries of which the first waits for a skip. Other work goes on meanwhile.</summary>
    private Work? _waiting;

    /// <summary>The state machine has said so, and is promised that the next call restores it.</summary>
    private bool _isDamaged;

    /// <summary>The member stopped while work waited for space. What was queued behind that work must not be done without it.</summary>
    private bool _hasGivenUp;

    /// <summary>The configuration at the state machine's position.</summary>
    private Configuration _configuration;

    /// <param name="self">This member.</param>
    /// <param name="stateMachine">What is applied to.</param>
    /// <param name="configuration">The configuration at the state machine's position.</param>
    /// <param name="snapshots">Where states are that were received.</param>
    /// <param name="space">Retries what finds the state's volume full.</param>
    /// <param name="commands">Who waits for results.</param>
    /// <param name="loop">Told what is applied.</param>
    /// <param name="metrics">Timings.</param>
    /// <param name="log">For the operator.</param>
    /// <param name="life">Ended when the thread fails.</param>
    /// <param name="stalls">Logs work that takes long.</param>
    /// <param name="distrust">Called with the reason when the state is found to be damaged.</param>
    public StateThread(
        MemberId self,
        IStateMachine stateMachine,
        Configuration configuration,
        SnapshotStore snapshots,
        StateSpace space,
        CommandTable commands,
        ReplicaLoop loop,
        ReplicaMetrics metrics,
        HostLog log,
        Lifetime life,
        StallWatch stalls,
        Action<string> distrust)
    {
        _self = self;
        _stateMachine = stateMachine;
        _configuration = configuration;
        _snapshots = snapshots;
        _space = space;
        _commands = commands;
        _loop = loop;
        _metrics = metrics;
        _log = log;
        _life = life;
        _distrust = distrust;
        _isAwaited = commands.Contains;
        _stalls = stalls;
        (stateMachine as IReportsWaits)?.WaitsFor = stalls.WaitsFor;
        Action<ApplyBatch> apply = batch =>
        {
            if (Crashes is null)
            {
                stateMachine.Apply(batch);
            }
            else
            {
                Crashes.Apply(stateMachine, batch);
            }
        };
        _applyBatch = () =>
        {
            stalls.Begin(StallCause.Apply);
            if (Failures is null)
            {
                apply(_batch);
            }
            else
            {
                Failures.Apply(stateMachine, _entries, _batch, apply);
            }

            stalls.End();
        };
        _tidySlice = TidySlice;
        _queue = new WorkQueue<Work>("veche-apply", Do, life.Fail);
        _tidyTimer = new Timer(_ => _queue.Post(new Work(Tidy: true)));
    }

    /// <summary>One thing to do with the state machine.</summary>
    private readonly record struct Work(
        List<Entry>? Entries = null,
        SnapshotPoint? Install = null,
        TaskCompletionSource<CapturedState>? Capture = null,
        bool ForWitness = false,
        bool Tidy = false,
        bool Record = false,
        long CopiedIndex = 0);

    /// <summary>Told when callers are answered; null when commands are not held back.</summary>
    public ProposalBatcher? Batcher { get; init; }

    /// <summary>Told of every batch and every install; null when the state machine compares states itself.</summary>
    public StateAgreement? Agreement { get; init; }

    /// <summary>Null unless the state machine is typed.</summary>
    public ReplayGuard? Replay { get; init; }

    /// <inheritdoc cref="Replay"/>
    public RecordExchange? Records { get; init; }

    /// <summary>Null when a handler's exception stops the member.</summary>
    public FailureIsolation? Failures { get; init; }

    /// <summary>Null unless the state machine is an application's.</summary>
    public CrashGuard? Crashes { get; init; }

    /// <summary>The last entry that this thread has applied, set before its caller is answered; 0 for none. Any thread may read it.</summary>
    public long AppliedIndex => Volatile.Read(ref _appliedIndex);

    private bool NeedsTidying => !_isDamaged && !_hasGivenUp && _stateMachine.NeedsTidying;

    /// <summary>Has entries applied, and callers answered who wait for them. The loop hears of it with <see cref="ReplicaInput.Applied"/>.</summary>
    public void Apply(List<Entry> entries, long copiedIndex) => _queue.Post(new Work(Entries: entries, CopiedIndex: copiedIndex));

    /// <summary>Has a received state take this one's place. The loop hears of it with <see cref="ReplicaInput.Installed"/>.</summary>
    public void Install(SnapshotPoint point) => _queue.Post(new Work(Install: point));

    /// <summary>Has the thread look whether there is something to tidy, or a waiting entry can go on.</summary>
    public void Wake() => _queue.Post(default);

    /// <summary>Has a single member's state recorded, if that is still due when the thread comes to it.</summary>
    public void Record() => _queue.Post(new Work(Record: true));

    /// <summary>Captures the state as it is when the thread comes to it.</summary>
    public Task<CapturedState> CaptureAsync(bool forWitness = false, CancellationToken cancellationToken = default)
    {
        var capture = new TaskCompletionSource<CapturedState>(TaskCreationOptions.RunContinuationsAsynchronously);
        _queue.Post(new Work(Capture: capture, ForWitness: forWitness));
        return _life.AwaitAsync(capture, cancellationToken);
    }

    /// <summary>Also called once before any work is posted, for what the start has replayed.</summary>
    public void SaveAfterActivation()
    {
        if (_stateMachine.Unwrapped is TypedStateMachine { WantsSnapshot: true } typed)
        {
            typed.WantsSnapshot = false;
            _loop.Post(new ReplicaInput.SaveWanted());
        }
    }

    /// <summary>Ends the thread after what it has begun.</summary>
    public ValueTask DisposeAsync()
    {
        _queue.Dispose();
        return _tidyTimer.DisposeAsync();
    }

    private void Do(List<Work> work)
    {
        bool hasRested = false;
        foreach (Work item in work)
        {
            if (_hasGivenUp)
            {
                return;
            }

            if (item.Entries is { } entries && !_isDamaged)
            {
                ApplyNow(entries, item.CopiedIndex, isAlone: work.Count == 1 && entries.Count == 1);
            }
            else if (item.Install is { } install)
            {
                InstallNow(install);
            }
            else if (item.Capture is { Task.IsCompleted: false } capture)
            {
                WhileCapturing(() => Capture(capture, item.ForWitness));
            }
            else if (item.Record && !_isDamaged && Agreement!.IsRecordDue)
            {
                WhileCapturing(Agreement.Record);
            }
            else if (item.Tidy)
            {
                _tidyPosted = false;
                hasRested = true;
            }
        }

        if (_waiting is { Entries: { } waiting, CopiedIndex: var copiedIndex } && !_isDamaged && !_hasGivenUp)
        {
            ApplyNow(waiting, copiedIndex, isAlone: false);
        }

        TidyIfDue(hasRested);
    }

    /// <summary>Behind all work that has come. One slice after a rest, and as many as tidying is owed.</summary>
    private void TidyIfDue(bool hasRested)
    {
        if (!NeedsTidying)
        {
            _pace.Done();
            return;
        }

        for (bool isDue = hasRested || _pace.IsOwed; isDue && NeedsTidying; isDue = _pace.IsOwed)
        {
            Tidy();
        }

        if (!_tidyPosted)
        {
            _tidyPosted = true;
            _tidyTimer.Change(_pace.Rest, Timeout.InfiniteTimeSpan);
        }
    }

    private void WhileCapturing(Action capture)
    {
        RunNext.HandOver();
        _loop.Post(new ReplicaInput.Capturing(IsUnderWay: true));
        capture();
        _loop.Post(new ReplicaInput.Capturing(IsUnderWay: false));
    }

    private void Capture(TaskCompletionSource<CapturedState> capture, bool forWitness)
    {
        if (_isDamaged)
        {
            capture.TrySetException(new StateDamagedException("the state is damaged, and is being replaced"));
            return;
        }

        if (Failures?.IsHalfChanged == true)
        {
            capture.TrySetException(new IOException("the state has half of a command that threw"));
            return;
        }

        IStateImage image;
        try
        {
            image = forWitness ? _stateMachine.CaptureForWitness() : _stateMachine.CaptureOrSpill(_snapshots.OpenScratch);
        }
        catch (Exception exception) when (_stateMachine.Unwrapped is not TypedStateMachine { IsBroken: true })
        {
            capture.TrySetException(exception);
            if (exception is StateDamagedException)
            {
                _isDamaged = true;
                _distrust(exception.Message);
            }

            return;
        }

        if (!capture.TrySetResult(new CapturedState(image, new SnapshotPoint(image.Applied, _configuration))))
        {
            image.Dispose();
        }
    }

    private void Tidy()
    {
        RunNext.HandOver();
        try
        {
            _hasGivenUp = !_space.TryRun(_tidySlice);
        }
        catch (StateDamagedException exception)
        {
            _isDamaged = true;
            _distrust(exception.Message);
        }
    }

    /// <summary>The pace counts the slice, and not the wait for space before it.</summary>
    private void TidySlice()
    {
        long startedNs = MonotonicClock.Read();
        _stalls.Begin(StallCause.Collection);
        _stateMachine.Tidy();
        _stalls.End();
        _pace.Tidied(MonotonicClock.Read() - startedNs);
    }

    private void ApplyNow(List<Entry> entries, long copiedIndex, bool isAlone)
    {
        long startedNs = MonotonicClock.Read();
        _entries = entries;
        _waiting = null;
        _sequences.Clear();
        foreach (Entry entry in entries)
        {
            _sequences.Add(ApplyBatches.Add(_batch, entry, _self, _isAwaited));
        }

        try
        {
            if (!_space.TryRun(_applyBatch))
            {
                _hasGivenUp = true;
                return;
            }
        }
        catch (StateDamagedException exception)
        {
            // What was to be applied is in the log, and is applied to the state that takes this one's place.
            _batch.Clear();
            _isDamaged = true;
            _distrust(exception.Message);
            return;
        }

        if (_batch.Count == 0)
        {
            _waiting = new Work(Entries: entries, CopiedIndex: copiedIndex);
            return;
        }

        if (_batch.Count < entries.Count)
        {
            // The replica hands the rest over again.
            _sequences.RemoveRange(_batch.Count, entries.Count - _batch.Count);
            entries = entries[.._batch.Count];
        }

        NoteApplied(entries);
        long tookNs = MonotonicClock.Read() - startedNs;
        _metrics.Applied(tookNs);
        _pace.Applied(tookNs);
        Volatile.Write(ref _appliedIndex, _batch.Last.Index);

        Replay?.Applied(_batch);

        // The replica reuses the list once it has heard.
        bool endsWithCheck = Agreement?.Hasher.Applied(entries, _batch) == true;

        // The loop hears of it first: a read that waited for this index need not wait for everybody else's answers.
        _loop.Post(new ReplicaInput.Applied(_batch.Last));
        bool releases = Batcher is not null && _sequences.Count(static sequence => sequence != 0) is > 0 and int callers && Batcher.EndRound(callers);
        for (int i = 0; i < _sequences.Count; i++)
        {
            CommandWaiter? waiter = _sequences[i] == 0
                ? null
                : _commands.TakeApplied(_sequences[i], _batch.ResultOf(i), _batch.Entries[i].Position.Index, copiedIndex);
            if (_batch.ResultOf(i) is SkippedCommand skipped)
            {
                _log.EntrySkipped(_batch.Entries[i].Position.Index, skipped.Cause?.GetType().Name ?? "an exception");
                waiter?.Fail(new CommandFailedException(skipped.Cause));
            }
            else if (isAlone)
            {
                waiter?.CompleteAtLeisure(_batch.ResultOf(i));
            }
            else
            {
                waiter?.Complete(_batch.ResultOf(i));
            }
        }

        if (releases)
        {
            Batcher!.ReleaseBehindCallers();
        }

        _commands.NoteAppliedTerm(_batch.Last.Term);
        SaveAfterActivation();
        if (endsWithCheck && Failures?.IsHalfChanged != true)
        {
            WhileCapturing(() => Agreement!.Checked(_batch.Last.Index));
        }

        _batch.Clear();
    }

    private void NoteApplied(List<Entry> entries)
    {
        foreach (Entry entry in entries)
        {
            if (entry.Kind == EntryKind.Configuration && ConfigurationEntry.TryDecode(entry.Data, out Configuration? configuration, out _))
            {
                _configuration = configuration;
            }
        }

        if (Failures?.Applied(entries) is { } contradiction)
        {
            Agreement?.Enter(contradiction, RepairCause.Found);
        }

        Records?.Verify(_batch);
    }

    private void InstallNow(SnapshotPoint point)
    {
        _metrics.InstallBegins();
        try
        {
            _hasGivenUp = !_space.TryRun(() =>
            {
                using Stream image = _snapshots.OpenRead(point.Position);
                _stateMachine.Restore(image, point.Position);
            });
        }
        finally
        {
            _metrics.InstallEnds();
        }

        if (_hasGivenUp)
        {
            // The snapshot file stays, and the next start installs it.
            return;
        }

        _isDamaged = false;
        _waiting = null;
        Failures?.Installed(point.Position.Index);
        Records?.Verify(new ApplyBatch());
        Volatile.Write(ref _appliedIndex, Math.Min(_appliedIndex, point.Position.Index));
        _configuration = point.Configuration;
        ReceivedSnapshots.DeleteBefore(_stateMachine, _snapshots, point.Position.Index);
        _log.SnapshotInstalled(point.Position.Index);
        Agreement?.Installed(point.Position.Index);
        _loop.Post(new ReplicaInput.Installed(point));
        _commands.NoteAppliedTerm(point.Position.Term);
    }
}

using System.Net;
using Microsoft.Extensions.Logging;
using Veche.Hosting.Peers;
using Veche.Hosting.Threads;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Forks;
using Veche.Replica.Peers;
using Veche.Replica.Recovery;
using Veche.Replica.Start;

namespace Veche.Hosting;

/// <summary>
/// Runs a member on real threads, sockets and disks. The replica makes the decisions, and the host performs the I/O. One thread writes the log, one applies
/// entries, and the replica loop runs on whichever thread has input for it.
/// </summary>
public sealed partial class ReplicaHost : IReplicaHost, IAsyncDisposable
{
    /// <summary>
    /// A member waits up to two election timeouts before it campaigns, and an election that fails (a split vote) costs as much again: what takes longer
    /// than three is no usual failover.
    /// </summary>
    private const int FailoverElectionTimeouts = 3;

    private readonly ReplicaHostOptions _options;
    private readonly IReplicaObserver? _observer;
    private readonly ReplicaMetrics _metrics = new();
    private readonly HostLog _log;
    private readonly Lifetime _life;
    private readonly OpenedStorage _opened;
    private readonly OpenedMember _storage;

    // Callers who wait.
    private readonly CommandTable _commands;
    private readonly ProposalBatcher? _batcher;
    private readonly ReadRounds _reads;
    private readonly AdministrationTable _administration;
    private readonly CallTable _calls;
    private readonly SweepTimer _sweeps;

    // The replica, and what does its work.
    private readonly Veche.Replica.Replica _replica;
    private readonly ReplicaLoop _loop;
    private readonly StatusBoard _status;
    private readonly DiskSpace _space;
    private readonly LogScrubber _scrubber;
    private readonly LogThread _logThread;
    private readonly StateThread _state;
    private readonly StateSaver _saver;

    // The other members.
    private readonly AddressBook<DnsEndPoint> _addresses;
    private readonly PeerLinks _links;
    private readonly PeerListener _listener;
    private readonly SnapshotExchange _exchange;
    private readonly MemberProbes _probes;
    private readonly RemovalWatch _removal;

    private volatile bool _endsWaits;
    private bool _stopsCleanly;

    /// <summary>Null when the state machine hashes itself, and at a witness.</summary>
    private readonly StateAgreement? _agreement;
    private readonly FailureIsolation? _failures;

    private ReplicaHost(
        ReplicaHostOptions options, IStateMachine stateMachine, ICallHandler? calls, IReplicaObserver? observer, ILogger? logger, OpenedStorage opened)
    {
        _options = options;
        _observer = observer;
        _opened = opened;
        OpenedMember storage = _storage = opened.Member;
        _log = new HostLog(logger, options.Id);
        _life = new Lifetime(OnFailed);
        _replica = storage.CreateReplica(storage.ReplicaOptions, Clock.NowNs);
        if (storage.TornTailBytesCut > 0)
        {
            _log.TornTailCut(storage.Log.Last.Index);
        }

        if (storage.Force == ForceOutcome.Forced)
        {
            _log.ClusterForced(options.Id, storage.Log.Last.Index, storage.Log.Last.Term);
        }
        else if (storage.Force == ForceOutcome.AlreadyForced)
        {
            _log.ClusterNotForcedAgain();
        }

        _isCopy = storage.Start.IsCopy;
        if (storage.Start.LostThroughTerm is not null)
        {
            _log.LogIsRefilled();
        }

        _submit = new ReplicaInput.Submit(_submissions);
        _absence = new OwnAbsence(options.ElectionTimeoutMs * 1_000_000L);
        _alarm = new Alarm("veche-clock", Clock, OnAlarm);
        _loop = new ReplicaLoop(Turn, () => _alarm.Set(0));
        _sweeps = new SweepTimer(Sweep);

        // Numbers of commands, forwards and calls must never repeat across restarts.
        long firstNumber = storage.Incarnation.FirstNumber;
        var ledger = new CommandLedger(options.ElectionTimeoutMs * 1_000_000L, options.FailFastOnLeaderChange);
        _commands = new CommandTable(ledger, _loop, firstNumber, _metrics, Clock);
        _reads = new ReadRounds(Clock);
        _batcher = options.ProposalLingerMs > 0 ? new ProposalBatcher(_loop, options.ProposalLingerMs) : null;
        _administration = new AdministrationTable(_loop, _life, Clock, options.RequestTimeoutMs);
        var dialer = new PeerDialer(
            options.Id, options.ClusterId, () => storage.Incarnation.Value, options.Tls, Math.Max(2 * options.ElectionTimeoutMs, 1000), Clock, _log, OnRefused)
        {
            ElectionTimeoutMs = options.ElectionTimeoutMs,
            Identities = () => Roster.Tell(HasEntries()),
            View = () => View(Replica.Autopilot.Expulsion.None),
        };
        _addresses = new AddressBook<DnsEndPoint>(Roster.AddressesOf);
        _links = new PeerLinks(options, Roster, _addresses, dialer, _loop, _metrics, HasEntries, member => _listener!.IsConnectedFrom(member));
        _metrics.ReadMemory = () => (_replica.MemoryBytes, _links.BufferBytes);
        _probes = new MemberProbes(this, options, Roster, dialer);
        _removal = new RemovalWatch(this, options, _probes, _life, OnRefused);
        var peerCalls = new PeerCalls(calls);
        peerCalls.Add(new MembershipCallHandler(this, _probes, _links, Roster, _life, DescribeHistory).Call);
        Activator = stateMachine.Unwrapped is TypedStateMachine typed && !options.IsWitness ? new CodeActivator(this, typed, options, _log) : null;
        _agreement = options.IsWitness || stateMachine.HashesItself ? null : new StateAgreement(this, stateMachine, storage, _log, _life);
        peerCalls.Add([Activator?.Peers.ToPeerCall(), _agreement?.ToPeerCall(), options.Autopilot?.ToPeerCall(), .. options.Calls]);
        RecordExchange? records = storage.Replay is { } replay ? new RecordExchange(this, replay, _log, _life) : null;
        _failures = storage.Failures is { } failures ? new FailureIsolation(this, failures, _log, _life) : null;
        peerCalls.Add(_failures?.ToPeerCall(), records?.ToPeerCall());
        _calls = new CallTable(Id, peerCalls, _links, _life, _sweeps, Clock, options.RequestTimeoutMs, firstNumber);
        _status = new StatusBoard(_replica, Clock, _links, _metrics, _log, observer) { MembersChanged = FollowIdentities };
        _space = new DiskSpace(options, stateMachine, storage.Log, storage.Disk, _status, _life, _metrics, _log, HandOverAsync);
        _scrubber = new LogScrubber(storage.Log, options.ScrubBytesPerSecond, _metrics, _life);
        _logThread = new LogThread(
            storage.Log, _space, new CommitHintWriter(storage, _log), SaveLineage, options.Rollbacks, _loop, _metrics, _life,
            new StallWatch(Clock, _log));
        _state = new StateThread(Id, stateMachine, _replica.Core.ConfigurationAt(_replica.Applied.Index), storage.Snapshots, _space.State, _commands, _loop,
            _metrics, _log, _life, new StallWatch(Clock, _log), reason => Distrust(reason))
        {
            Batcher = _batcher,
            Agreement = _agreement,
            Replay = storage.Replay,
            Records = records,
            Failures = _failures,
            Crashes = _agreement is null ? null : new Replica.Failures.CrashGuard(storage.Disk, storage.Log.Last.Index, _log.ResultsNotRecorded),
        };
        _saver = new StateSaver(stateMachine, _state, _space.State, storage.Snapshots, storage.Log, _loop, _metrics, _log, _life);
        _exchange = new SnapshotExchange(options, stateMachine, _state, storage.Snapshots, _links, dialer, _loop, _metrics, _log, _life)
        {
            Space = _space,
            TakeTurn = TakeTurnAsync,
        };
        _listener = new PeerListener(options, _log, new PeerReceiver(Id, _loop, _links, _calls, _exchange, _metrics))
        {
            IsExpelled = () => _life.Failure is MemberExpelledException,
            OtherFounders = OnOtherFounders,
            Disconnected = member => _links.Find(member)?.Probe(),
            Admit = Roster.Admit,
            Introduce = Introduce,
            History = DescribeHistory,
            RefusedFork = OnRefusedFork,
        };
    }

    /// <inheritdoc/>
    public MemberId Id => _options.Id;

    /// <inheritdoc/>
    public MemberStatus Status => _status.Including(_state.AppliedIndex);

    internal bool IsElectionOverdue => _status.IsLeaderlessFor(_options.ElectionTimeoutMs * 1_000_000L);

    /// <inheritdoc/>
    public bool HasRoom => _space.HasRoom;

    /// <summary>Set to false while the state machine is out of space; commands are then refused. Default true.</summary>
    public bool StateHasRoom
    {
        get => _space.StateHasRoom;
        set => _space.StateHasRoom = value;
    }

    /// <summary>Called when the state machine's work that frees space has failed for lack of it. See <see cref="DiskSpace.ReleaseBallast"/>.</summary>
    internal void ReleaseBallast() => _space.ReleaseBallast();

    /// <summary>The endpoints at which this member listens for peers.</summary>
    public IReadOnlyList<IPEndPoint> ListenEndpoints { get; private set; } = [];

    /// <summary>Counters and timings of the member.</summary>
    public ReplicaMetrics Metrics => _metrics;

    /// <summary>Why the member has stopped itself, as passed to <see cref="IReplicaObserver.Failed"/>; null while it runs.</summary>
    public Exception? Failure => _life.Failure;

    /// <summary>Starts a member: recovers its log, brings the state machine up to its last snapshot, and joins the others.</summary>
    /// <param name="options">The member's options.</param>
    /// <param name="stateMachine">The state machine to replicate.</param>
    /// <param name="calls">Answers other members' calls; null refuses them.</param>
    /// <param name="observer">Receives the member's events.</param>
    /// <param name="logger">Receives the member's log messages.</param>
    /// <exception cref="HostStartException">The data directory or the listen address cannot be used; the message says why and what to do.</exception>
    public static ReplicaHost Start(
        ReplicaHostOptions options, IStateMachine stateMachine, ICallHandler? calls = null, IReplicaObserver? observer = null, ILogger? logger = null)
    {
        OpenedStorage storage = OpenedStorage.Open(options, stateMachine, new HostLog(logger, options.Id));
        options = storage.Member.Settings.StateIsLost ? options with { StateIsLost = true } : options;
        ReplicaHost host;
        try
        {
            host = new ReplicaHost(options, stateMachine, calls, observer, logger, storage);
        }
        catch
        {
            storage.Dispose();
            throw;
        }

        try
        {
            host.ListenEndpoints = host._listener.Bind();
        }
        catch (HostStartException)
        {
            host.DisposeAsync().AsTask().GetAwaiter().GetResult();
            throw;
        }

        host.Begin();
        options.Started?.Invoke(host);
        return host;
    }

    /// <summary>
    /// Sets the address at which this process first tries to reach a member. At the leader, the next configuration change stores it for all members.
    /// </summary>
    public void SetAddress(MemberId member, DnsEndPoint address) => _addresses.Set(member, address);

    /// <inheritdoc/>
    public ValueTask<object?> ProposeAsync(CommandBuffer command, CancellationToken cancellationToken = default) =>
        Propose(command, terms: null, early: null, isBrief: false, awaitsOutcome: false, cancellationToken);

    ValueTask<object?> IReplicaHost.ProposeForClientAsync(CommandBuffer command, bool isBrief, CancellationToken cancellationToken) =>
        Propose(command, terms: null, early: null, isBrief, awaitsOutcome: true, cancellationToken);

    /// <inheritdoc/>
    public async ValueTask<ProposalOutcome> ProposeAsync(CommandBuffer command, ProposalTerms terms, CancellationToken cancellationToken = default)
    {
        if (terms.RefuseWithoutLeader && _status.IsLeaderlessFor(FailoverElectionTimeouts * _options.ElectionTimeoutMs * 1_000_000L))
        {
            throw new RefusedException(RefusalReason.NoLeader, "no leader has been known for three election timeouts");
        }

        TaskCompletionSource<ProposalOutcome>? early = terms.TracksSettlement ? new(TaskCreationOptions.RunContinuationsAsynchronously) : null;
        ValueTask<object?> answer = Propose(command, terms, early, isBrief: false, terms.AwaitsOutcome, cancellationToken);
        if (early is not null)
        {
            Task<object?> settled = answer.AsTask();
            Task<ProposalOutcome> first = terms.Rule is null ? Task.FromResult(ProposalOutcome.Queued) : early.Task;
            await Task.WhenAny(first, settled).ConfigureAwait(false);
            return first.IsCompleted ? await first.ConfigureAwait(false) with { Settled = settled } : (ProposalOutcome)(await settled.ConfigureAwait(false))!;
        }

        if (terms is { AwaitsResult: false, Rule: null })
        {
            return ProposalOutcome.Queued;
        }

        return (ProposalOutcome)(await answer.ConfigureAwait(false))!;
    }

    private ValueTask<object?> Propose(
        CommandBuffer command, ProposalTerms? terms, TaskCompletionSource<ProposalOutcome>? early, bool isBrief, bool awaitsOutcome,
        CancellationToken cancellationToken)
    {
        if (command.Length > _options.MaxCommandBytes)
        {
            throw new RefusedException(RefusalReason.TooLarge, $"the command has {command.Length} bytes; at most {_options.MaxCommandBytes} are allowed");
        }

        _life.ThrowIfOver();
        _agreement?.ThrowIfDiffers();
        if (!HasRoom && !_space.MayUseReserve(command.Memory))
        {
            throw new RefusedException(RefusalReason.NoSpace, "the disk is full: free some space, and writes go on by themselves");
        }

        if (command.Length > Replica.Start.QueueLimits.SmallCommandBytes && _metrics.ProposedBytes >= _options.Queues.ProposedBytes)
        {
            throw new RefusedException(RefusalReason.TooBusy, "too many large commands are under way for this member's memory; retry, or propose fewer at once");
        }

        cancellationToken.ThrowIfCancellationRequested();
        long sequence = _commands.NextSequence();
        long deadlineNs = Clock.NowNs + ((terms?.TimeoutMs ?? _options.RequestTimeoutMs) * 1_000_000L);
        CommandWaiter waiter = CommandWaiter.Rent(new(sequence, deadlineNs, command.Seal(Id, sequence)), _status.Current.CommitIndex, terms, isBrief, _metrics);
        waiter.Early = early;
        ValueTask<object?> task = waiter.Task;
        Submission submission = waiter.Submission;
        _commands.Add(waiter);
        if (cancellationToken.CanBeCanceled && !waiter.IsAnsweredEarly)
        {
            _commands.CancelWith(waiter, awaitsOutcome, cancellationToken);
        }

        EndWaitsAgain();
        _sweeps.Soon();
        if (_batcher is null)
        {
            _loop.Submit(submission);
        }
        else
        {
            // A caller with terms of its own may not want to wait for a round.
            _batcher.Submit(submission, mayWait: terms is null);
        }

        return task;
    }

    /// <inheritdoc/>
    public ValueTask<long> ReadBarrierAsync(CancellationToken cancellationToken = default) => ReadBarrierAsync(default, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<long> ReadBarrierAsync(ReadBarrier barrier, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(barrier.MaxEntriesBehind);
        _life.ThrowIfOver();
        _agreement?.ThrowIfDiffers();
        cancellationToken.ThrowIfCancellationRequested();
        ReadWaiter waiter = ReadWaiter.Rent(Clock.NowNs + (_options.RequestTimeoutMs * 1_000_000L));
        ValueTask<long> task = waiter.Task;
        bool canBegin = _reads.Add(waiter, barrier);
        if (cancellationToken.CanBeCanceled)
        {
            waiter.Cancellation = _reads.CancelWith(waiter, cancellationToken);
        }

        EndWaitsAgain();
        _sweeps.Soon();
        if (canBegin)
        {
            _loop.Wake();
        }

        return task;
    }

    /// <inheritdoc/>
    public Task TransferLeadershipAsync(MemberId to, CancellationToken cancellationToken = default) => _administration.TransferAsync(to, cancellationToken);

    /// <summary>Searches the committed log for a command.</summary>
    /// <exception cref="RefusedException">No leader confirmed what is committed before the deadline, or the member is stopping.</exception>
    internal Task<CommandSearch> FindCommandAsync(CommandIdentity command, CancellationToken cancellationToken = default) =>
        new CommandFinder(this, _storage.Log, _life).FindAsync(command, cancellationToken);

    internal ReplicaHostOptions Options => _options;

    /// <summary>Null unless the state machine is typed.</summary>
    internal CodeActivator? Activator { get; }

    internal bool IsStopped => _life.IsStopping;

    internal MemberClock Clock => _options.Clock;

    /// <summary>The number of the last command that was made here.</summary>
    internal long LastSequence => _commands.LastSequence;

    /// <summary>
    /// Has this member ask for votes at once, instead of when its patience with a silent leader is at an end. For tests, which do not
    /// want to wait for the first leader.
    /// </summary>
    internal void Campaign() => _loop.Post(new ReplicaInput.Campaign());

    /// <summary>For a test's elections: it is in an election that needs no time to pass. Read without the loop, so it may be out of date.</summary>
    internal bool IsCampaigning => _replica.Core.IsInOrderedRound || _replica.Core.Role == Role.Candidate;

    /// <summary>For a test's elections: how long it still withholds its vote for a leader's lease.</summary>
    internal TimeSpan LeaseRemaining => TimeSpan.FromTicks((Math.Max(0, _replica.Core.PromisedUntilNs) - Clock.NowNs) / TimeSpan.NanosecondsPerTick);

    /// <inheritdoc/>
    public ValueTask<ReadOnlyMemory<byte>> CallAsync(MemberId to, ReadOnlyMemory<byte> request, CancellationToken cancellationToken = default) =>
        _calls.AskAsync(to, request, cancellationToken);

    /// <summary>Shuts the member down cleanly. A leader first transfers leadership, if another voter can take it.</summary>
    public async Task StopAsync(CancellationToken cancellationToken = default)
    {
        await HandOverAsync(cancellationToken).ConfigureAwait(false);
        _stopsCleanly = true;
        await DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Transfers leadership if this member leads and another voter can take it. Waits at most two election timeouts.</summary>
    public async Task HandOverAsync(CancellationToken cancellationToken = default)
    {
        if (_replica.Core.Role == Role.Leader && _replica.Core.Configuration.Voters.Count > 1 && Successor() is { } successor)
        {
            // A hand-over either succeeds within an election timeout or not at all; when everybody stops at once there is nobody to take it.
            using Deadline limit = Clock.Limit(2 * _options.ElectionTimeoutMs, cancellationToken);
            try
            {
                await TransferLeadershipAsync(successor, limit.Token).ConfigureAwait(false);
            }
            catch (Exception exception) when (exception is RefusedException or OutcomeUnknownException or OperationCanceledException)
            {
                _log.HandOverFailed(exception.Message);
            }
        }
    }

    /// <summary>
    /// None lets the protocol choose. It takes a member that has just stopped for active until the next quorum check, so then one that is connected is named.
    /// Null when none is.
    /// </summary>
    private MemberId? Successor()
    {
        Configuration members = Status.Configuration;
        MemberId[] others = [.. members.Voters.Where(voter => voter != Id && !members.IsWitness(voter) && members.PriorityOf(voter) > 0)];
        return others.All(IsConnected) ? MemberId.None : others.Where(IsConnected).OrderByDescending(members.PriorityOf).Cast<MemberId?>().FirstOrDefault();
    }

    /// <summary>Closes everything at once, without handing leadership over. What was acknowledged is on disk.</summary>
    public async ValueTask DisposeAsync()
    {
        if (!await _life.TryStopAsync().ConfigureAwait(false))
        {
            return;
        }

        _loop.Stop();
        await (_options.Autopilot?.EndAsync() ?? Task.CompletedTask).ConfigureAwait(false);
        _alarm.Dispose();
        _resends?.Dispose();
        _batcher?.Dispose();
        await _sweeps.DisposeAsync().ConfigureAwait(false);
        await _listener.DisposeAsync().ConfigureAwait(false);
        await _exchange.StopReceivingAsync().ConfigureAwait(false);
        await _links.CloseAsync().ConfigureAwait(false);
        _logThread.Dispose();
        await _state.DisposeAsync().ConfigureAwait(false);
        await (_agreement?.EndAsync(_stopsCleanly) ?? Task.CompletedTask).ConfigureAwait(false);
        _logThread.NoteAppliedAtStop(_state.AppliedIndex);
        FailEverybody(new RefusedException(RefusalReason.Stopping, "the member is stopping"));
        _opened.Dispose();
        _exchange.Dispose();
        _space.Dispose();
        _life.Dispose();
    }

    /// <summary>
    /// Ends the wait of every command and read, also of later ones. For an owner that stops its background work before the host: without a leader, that work
    /// would wait for its deadlines.
    /// </summary>
    internal void EndWaits()
    {
        _endsWaits = true;
        _commands.FailAll(new OutcomeUnknownException("the member is stopping"));
        _reads.FailAll(new RefusedException(RefusalReason.Stopping, "the member is stopping"));
    }

    private void EndWaitsAgain()
    {
        if (_endsWaits)
        {
            EndWaits();
        }
    }

    private void Begin()
    {
        // Read before the first dial. A refusal sets the mark too, and then stops this member with advice of its own.
        bool wasSuperseded = Superseded.IsMarked(_storage.Disk);
        _agreement?.Begin();
        _state.SaveAfterActivation();
        FollowIdentities();
        _links.Follow(_status.Current.Configuration);
        _listener.Start();
        foreach (MemberId member in _options.InitialMembers.Keys)
        {
            _links.Add(member);
        }

        _space.Sweep();
        if (_options.StateIsLost)
        {
            _loop.Post(new ReplicaInput.StateDistrusted(IsReplaced: false));
        }

        _sweeps.Often();
        TimeSpan heartbeat = TimeSpan.FromMilliseconds(_options.HeartbeatIntervalMs);
        _resends = Clock.IsSystem ? null : TimeProvider.System.CreateTimer(_ => Resend(), null, heartbeat, heartbeat);
        _loop.Post(ReplicaInput.Tick.Instance);
        if (wasSuperseded)
        {
            _log.Autopilot(LogLevel.Warning, new AutopilotStatus(AutopilotActivity.Waiting, StartRefusal.Superseded.Describe()));
            Expel(PeerVerdict.Removed);
        }

        _options.Autopilot?.Begin(this, _life.Stopping);
    }

    /// <summary>The member cannot go on.</summary>
    private void OnFailed(Exception exception)
    {
        _loop.Stop();
        if (exception is MemberExpelledException && _options.Autopilot is not null)
        {
            _log.Autopilot(LogLevel.Information, new AutopilotStatus(AutopilotActivity.Working, $"the id {Id} has left the cluster; this member stops"));
        }
        else if (exception is IOException or MemberExpelledException)
        {
            _log.MemberFailed(exception.Message);
        }
        else
        {
            // Not the disk's doing but a defect: whoever repairs it wants to know where.
            _log.MemberFailed(exception);
        }

        FailEverybody(new OutcomeUnknownException($"the member has stopped itself: {exception.Message}"));
        _observer?.Failed(exception);
    }

    private void FailEverybody(Exception exception, RefusedException? ofReads = null)
    {
        _commands.FailAll(exception);
        _reads.FailAll(ofReads ?? exception);
        _administration.FailAll(exception);
        _calls.FailAll(exception);
    }
}

using Veche.Raft;
using Veche.Replica.Health;

namespace Veche.Replica;

/// <summary>
/// One member of a cluster: the protocol, the queue of commands on their way into the log, the apply pipeline, linearizable reads,
/// snapshots and compaction, as one deterministic loop body. It never blocks and knows no clock: one input in, effects out.
/// The same code runs in the server on threads and in the simulator in virtual time.
/// </summary>
internal sealed partial class Replica
{
    private readonly ReplicaOptions _options;
    private readonly RaftCore _core;
    private readonly RaftOutput _step = new();
    private readonly EntryCache _cache;
    private readonly StateProgress _state;
    private readonly Forwarder _forwarder;
    private readonly Acknowledger _acknowledger;
    private readonly ProgressPoll _poll;
    private readonly RollbackTracker _rollbacks;
    private readonly SnapshotSchedule _snapshots;
    private readonly HealthExchange _health;
    private long _issuedWrite;
    private long _raftDeadlineNs;
    private long _nowNs;

    /// <summary>Starts a member from what its log and state machine hold.</summary>
    /// <param name="options">Settings.</param>
    /// <param name="start">What the log recovered.</param>
    /// <param name="applied">The state machine's position; not before the log's base and not after its end.</param>
    /// <param name="forwardEpoch">Larger at every start of this member; forwards and reads are counted from it, so that an answer to an earlier start is never
    /// taken for one to this.</param>
    /// <param name="nowNs">The time.</param>
    /// <exception cref="ArgumentException">The state machine's position is not inside the log.</exception>
    public Replica(ReplicaOptions options, RaftStart start, LogPosition applied, long forwardEpoch, long nowNs)
    {
        _options = options;
        _core = new RaftCore(options.Raft, start with { CommittedIndex = Math.Max(start.CommittedIndex, applied.Index) }, nowNs);
        if (applied.Index < start.Base.Position.Index || applied.Index > _core.LastPosition.Index)
        {
            throw new ArgumentException(
                $"The state machine is at {applied}, outside the log, which goes from {start.Base.Position} to {_core.LastPosition}.", nameof(applied));
        }

        _nowNs = nowNs;
        _cache = new EntryCache();
        _cache.Reset(_core.LastPosition.Index + 1);
        _state = new StateProgress(applied);
        _snapshots = new SnapshotSchedule(options, _core, _state);
        _waiting = new CommandQueue(options.MaxWaitingCommands, options.MaxWaitingBytes);
        _poll = new ProgressPoll(_core, _state, options.Raft.HeartbeatIntervalMs * 1_000_000L / 4);
        _forwarder = new Forwarder(options, _core, _waiting, _poll, forwardEpoch);
        _lastRaftRead = forwardEpoch;
        _rollbacks = new RollbackTracker(_core);
        _acknowledger = new Acknowledger(_core, _state, _rollbacks, _poll, options.MaxPendingAcknowledgements);
        Lineage = (options.SavedLineage ?? Forks.Lineage.Empty).FitTo(start);
        IsSuspended = options.StartsSuspendedWhenAlone && IsOnlyVoter && _core.LastPosition.Index > 0;
        _health = new HealthExchange(options, _core, _state, nowNs) { IsSilent = IsSuspended };
    }

    /// <summary>The protocol's state, to look at.</summary>
    public RaftCore Core => _core;

    /// <summary>Position of the last entry applied.</summary>
    public LogPosition Applied => _state.Applied;

    /// <summary>Whether the state may be shown.</summary>
    public StateTrust Trust => _state.Trust;

    /// <summary>Bytes of commands that wait at this member for a leader or for the log.</summary>
    public long WaitingBytes => _waiting.Bytes;

    /// <summary>Those, and the entries that are in memory. Another thread may read it, for a metric.</summary>
    internal long MemoryBytes => _waiting.Bytes + _cache.SizeBytes;

    internal Availability Availability => _health.Availability;

    /// <summary>See <see cref="AvailabilityMonitor.SlowCallMs"/>.</summary>
    internal long? SlowCallMs => _health.SlowCallMs;

    private MemberId Id => _core.Id;

    private bool Leads => _core.Role == Role.Leader;

    /// <summary>Takes one input and adds what is to be done to <paramref name="output"/>.</summary>
    public void Step(ReplicaInput input, long nowNs, ReplicaOutput output)
    {
        _nowNs = Math.Max(_nowNs, nowNs);
        switch (input)
        {
            case ReplicaInput.Submit submit:
                Enqueue(submit.Submissions, output);
                break;
            case ReplicaInput.Withdraw withdraw:
                _waiting.Remove(Id, withdraw.Sequences);
                break;
            case ReplicaInput.Received received:
                Receive(received.Message, output);
                break;
            case ReplicaInput.Persisted persisted:
                OnPersisted(persisted.WriteId, output);
                break;
            case ReplicaInput.Applied applied:
                OnApplied(applied.Through, output);
                break;
            case ReplicaInput.Read read:
                BeginRead(read, output);
                break;
            case ReplicaInput.LogReadDone done:
                OnLogRead(done, output);
                break;
            case ReplicaInput.Suspend suspend:
                Suspend(suspend, output);
                break;
            case ReplicaInput.Tick or ReplicaInput.Campaign when IsSuspended:
            case ReplicaInput.SnapshotReceived received when !Admits(received):
                break;
            case ReplicaInput.Tick:
                Advance(RaftInput.Tick.Instance, output);
                break;
            case ReplicaInput.Transfer transfer:
                BeginTransfer(transfer, output);
                break;
            case ReplicaInput.Reconfigure reconfigure:
                BeginReconfiguration(reconfigure, output);
                break;
            case ReplicaInput.WithdrawChange withdrawn:
                _checking = _checking?.Request.Token == withdrawn.Token ? null : _checking;
                break;
            case ReplicaInput.Campaign:
                Advance(new RaftInput.Campaign(), output);
                break;
            case ReplicaInput.Resend:
                _forwarder.Resume();
                _poll.AskAtOnce();
                _health.ReportAtOnce(_nowNs);
                _askNs -= _state.NeedsState ? _options.Raft.HeartbeatIntervalMs * 1_000_000L : 0;
                RetryReadsAtOnce();
                Advance(new RaftInput.Beat(), output);
                break;
            case ReplicaInput.Unreachable unreachable:
                OnUnreachable(unreachable.Member, output);
                break;
            case ReplicaInput.Disconnected disconnected:
                Advance(new RaftInput.Disconnected(disconnected.Member), output);
                break;
            case ReplicaInput.Greeted greeted:
                OnGreeted(greeted);
                break;
            case ReplicaInput.StateSaved saved:
                _snapshots.OnStateSaved(saved);
                break;
            case ReplicaInput.LogTaken taken:
                _snapshots.OnLogTaken(taken.ThroughIndex);
                break;
            case ReplicaInput.SnapshotSending sending:
                _snapshots.InFlight[sending.To] = sending.Index;
                break;
            case ReplicaInput.SnapshotSent sent:
                _snapshots.InFlight.Remove(sent.To);
                Advance(new RaftInput.SnapshotSent(sent.To, sent.Delivered, sent.Index), output);
                break;
            case ReplicaInput.StateDistrusted distrusted:
                Distrust(distrusted.IsReplaced, output);
                break;
            case ReplicaInput.SaveWanted wanted:
                _snapshots.RequestSave(wanted.DropThrough);
                break;
            case ReplicaInput.Capturing capturing:
                _isCapturing = capturing.IsUnderWay;
                _applyingSinceNs = _nowNs;
                break;
            case ReplicaInput.StateVerified:
                TrustAgain(output);
                break;
            case ReplicaInput.SnapshotReceived { Term: ReseedTerm } received:
                _state.Receive(received.Point);
                break;
            case ReplicaInput.SnapshotReceived received:
                Advance(new RaftInput.SnapshotReceived(received.From, received.Term, received.Point), output);
                break;
            case ReplicaInput.Installed installed:
                OnInstalled(installed.Point, output);
                break;
            default:
                throw new ArgumentException($"Unknown input {input.GetType().Name}.", nameof(input));
        }

        ReportApplyStall(output);
        CheckReconfiguration(output);

        // What an input has freed (a write slot, an applied index, a leader) lets waiting work go on; each of these does nothing when nothing waits.
        if (_waiting.Count > 0)
        {
            _forwarder.DropExpired(_nowNs, output);
            ProposeOrForward(output);
        }

        if (_reads.Count > 0)
        {
            RetryReads(output);
            ReleaseReads(output);
        }

        InstallReseed(output);
        if (input is ReplicaInput.SnapshotReceived { Point.Position: var arrived } && !_state.MayInstall(arrived))
        {
            output.Declined.Add(arrived);
        }

        AskForState(output);
        ApplyMore(output);
        _snapshots.SaveIfDue(output);
        if (_snapshots.TakeCompaction() is { } point)
        {
            Advance(new RaftInput.Compacted(point.Position), output);
            output.Compact = point;
        }

        _acknowledger.Acknowledge(output);
        _poll.AskIfDue(_nowNs, output);
        FinishAdministration(output);
        _health.Monitor(input, isWriting: _issuedWrite > _persistedWrite, isApplying: _state.IsApplying && !_isCapturing, _nowNs, output);
        output.DeadlineNs = Math.Min(NextDeadline(), _poll.DeadlineNs);
    }

    /// <summary>One step of the protocol, with its effects taken over.</summary>
    private void Advance(RaftInput input, ReplicaOutput output)
    {
        _step.Clear();
        long committedBefore = _core.CommitIndex;
        _core.Step(input, _nowNs, _step);
        TakeOver(committedBefore, output);
    }

    /// <summary>The same for a message.</summary>
    private void Advance(Message received, ReplicaOutput output)
    {
        _step.Clear();
        long committedBefore = _core.CommitIndex;
        _core.Step(received, _nowNs, _step);
        TakeOver(committedBefore, output);
    }

    private void TakeOver(long committedBefore, ReplicaOutput output)
    {
        _raftDeadlineNs = _step.DeadlineNs;

        if (_step.Write is { } write)
        {
            _rollbacks.NoteWrite(write, committedBefore, output);
            Remember(write);
            FollowLineage(write, output);
            output.Writes.Add(write);
            _issuedWrite = write.WriteId;
        }

        foreach (Outgoing outgoing in _step.Messages)
        {
            Dispatch(outgoing, output);
        }

        List<MemberId>? withheld = null;
        foreach (MemberId member in _step.SnapshotsNeeded)
        {
            // Until a received snapshot is installed, the state is older than the log, or empty.
            if (Trust == StateTrust.Trusted && !_state.IsInstalling)
            {
                output.SnapshotSends.Add(new SnapshotSend(member, _core.Term, _core.Configuration.IsWitness(member)));
            }
            else
            {
                (withheld ??= []).Add(member);
            }
        }

        if (_step.InstallSnapshot is { } install)
        {
            // The state machine is replaced only once the log is durably reset to the snapshot: a state ahead of its log could not be told
            // from a log that lost its tail.
            _state.InstallAfter(_step.Write?.WriteId ?? 0, install);
        }

        foreach (ReadOutcome read in _step.Reads)
        {
            OnReadOutcome(read);
        }

        if (_step.LeadershipChanged)
        {
            output.LeadershipChanged = true;
            OnLeadershipChanged(output);
            _health.ReportAtOnce(_nowNs);
        }

        output.ConfigurationChanged |= _step.ConfigurationChanged;
        output.Recovered |= _step.Recovered;

        // A wrong state must not spread. Who needs one gets it from the next leader, or from this one when its state is right again.
        if (withheld is not null)
        {
            foreach (MemberId member in withheld)
            {
                Advance(new RaftInput.SnapshotSent(member, Delivered: false, 0), output);
            }
        }
    }

    private long NextDeadline() => Math.Min(
        IsSuspended ? long.MaxValue : Math.Min(_raftDeadlineNs, ReseedDeadline()),
        Math.Min(Math.Min(ReadDeadline(), _forwarder.DeadlineNs(_nowNs)), Math.Min(CheckDeadline, _health.DeadlineNs)));
}

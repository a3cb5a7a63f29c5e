using Veche.Raft;
using Veche.Replica.Health;

namespace Veche.Replica;

/// <summary>
/// One member of a cluster: the protocol, the queue of commands on their way into the log, the apply pipeline, linearizable reads,
/// snapshots and compaction, as one deterministic loop body. It never blocks and knows no clock: one input in, effects out.
/// The same code runs in the server on threads and in the simulator in virtual time.
/// </summary>
public sealed partial class Replica
{
    private readonly ReplicaOptions _options;
    private readonly RaftCore _core;
    private readonly RaftOutput _step = new();
    private readonly EntryCache _cache;
    private readonly StateProgress _state;
    private readonly long _startedInTerm;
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
        _savedIndex = options.SavedIndex ?? applied.Index;

        // A member that restarts before each save is due would otherwise never trim its log.
        _compactDue = applied.Index >= _core.FirstIndex && _core.BytesBetween(_core.FirstIndex - 1, applied.Index) >= options.SnapshotBytes;
        _waiting = new CommandQueue(options.MaxWaitingCommands, options.MaxWaitingBytes);
        _inFlight = options.Raft is { FastFailover: true, IsWitness: false } ? new InFlightCommands(Id) : null;
        _forwardNumber = forwardEpoch;
        _lastRaftRead = forwardEpoch;
        _pending = new PendingAcknowledgements(options.MaxPendingAcknowledgements);
        _reachedIndex = ReachedIndex;
        _receivedAt = _core.ReceivedAt;
        _durableAt = _core.DurableAt;
        _appliedBy = member => member == Id ? _state.Applied.Index : _appliedAt.GetValueOrDefault(member);
        _startedInTerm = _core.Term;
        _lastWritten = _core.LastPosition.Index;
        Lineage = (options.SavedLineage ?? Forks.Lineage.Empty).FitTo(start);
        IsSuspended = options.StartsSuspendedWhenAlone && IsOnlyVoter && _core.LastPosition.Index > 0;
        FollowLevels();
        _peers = new PeerTable(Id, HealthTimeoutNs, nowNs);
        _health = new HealthMonitor(_core, _peers, HealthTimeoutNs);
        _availability = new AvailabilityMonitor(_core, _peers, HealthTimeoutNs);
        _comparedNs = _reportDueNs = nowNs;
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
            case ReplicaInput.Campaign:
                Advance(new RaftInput.Campaign(), output);
                break;
            case ReplicaInput.Resend:
                _forwardPausedUntilNs = 0;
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
            case ReplicaInput.LevelHeard heard:
                HearLevel(heard);
                _peers.Connected(heard.Member, _nowNs);
                break;
            case ReplicaInput.StateSaved saved:
                OnStateSaved(saved);
                break;
            case ReplicaInput.LogTaken taken:
                OnLogTaken(taken.ThroughIndex);
                break;
            case ReplicaInput.SnapshotSending sending:
                _snapshotsInFlight[sending.To] = sending.Index;
                break;
            case ReplicaInput.SnapshotSent sent:
                _snapshotsInFlight.Remove(sent.To);
                Advance(new RaftInput.SnapshotSent(sent.To, sent.Delivered, sent.Index), output);
                break;
            case ReplicaInput.StateDistrusted distrusted:
                Distrust(distrusted.IsReplaced, output);
                break;
            case ReplicaInput.SaveWanted:
                _isSaveWanted = true;
                _tooLittleAt = -1;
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
            DropExpired(output);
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
        SaveAndCompact(output);
        CompactIfDue(output);
        Acknowledge(output);
        FinishAdministration(output);
        MonitorHealth(input, output);
        output.DeadlineNs = Math.Min(NextDeadline(), HealthDeadline);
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
            NoteRollback(write, committedBefore, output);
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
            _reportDueNs = Math.Min(_reportDueNs, _nowNs);
        }

        if (_step.ConfigurationChanged)
        {
            output.ConfigurationChanged = true;
            FollowLevels();
        }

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

    private long _raftDeadlineNs;

    private long NextDeadline() =>
        Math.Min(IsSuspended ? long.MaxValue : Math.Min(_raftDeadlineNs, ReseedDeadline()), Math.Min(Math.Min(ReadDeadline(), WaitingDeadline()), CheckDeadline));
}

using Veche.Raft;
using Veche.Replica;
using Veche.Simulation.Tracing;

namespace Veche.Simulation.Members;

/// <summary>One input into the replica, and everything that it wants done.</summary>
internal sealed partial class MemberHost
{
    public int ProbationTimeouts => Core.ProbationTimeouts;

    private readonly ReplicaOutput _output = new();
    private readonly Dictionary<MemberId, ReplicaInput.Greeted> _greetings = [];
    private long _tickAtNs;
    private long _stateFreeAtNs;
    private long _postedUntilNs;

    /// <summary>What the trace last said of it.</summary>
    private Standing _standing;

    /// <summary>Gives the replica one input, unless no member runs, and carries out its output.</summary>
    public void Step(ReplicaInput input)
    {
        Withdraw();
        if (Replica is null)
        {
            return;
        }

        Application.Stepping();
        try
        {
            Replica.Step(input, LocalNow, _output);
        }
        catch (InvariantBrokenException exception) when (Supervisor?.MayCrash() == true)
        {
            _world.Count(Excuses.Crash);
            Kill();
            Fail(exception.Message);
            return;
        }
        catch (Exception exception) when (exception is InvariantBrokenException or InvalidOperationException)
        {
            throw new ViolationException("a member found an invariant broken", $"{Id}: {exception.Message}");
        }

        if (_output.HasLostEntries && Supervisor is null)
        {
            throw new ViolationException("a log has lost what it acknowledged", $"{Id} ends at {Core.LastPosition}");
        }

        Application.Stepped(input, _output);
        Supervisor?.Stepped(_output);
        TraceStanding();
        CarryOut();
        Answer();
        long deadlineNs = _output.DeadlineNs;
        _output.Clear();
        LogThread.Begin();
        WatchSpace();
        Arm(deadlineNs);
    }

    /// <summary>Leaves an input for a later turn. These keep their order, and inputs from other threads may come before them.</summary>
    public void Post(ReplicaInput input) => Post(() => Step(input));

    private void Post(Action turn)
    {
        _postedUntilNs = Math.Max(_postedUntilNs + 1, _world.NowNs + Random.Exponential(Plan.TurnDelayUs * 1000));
        After(_postedUntilNs - _world.NowNs, turn);
    }

    /// <summary>A real member learns the sender's election timeout when that connects, before its first message.</summary>
    private void Receive(ReplicaInput.Received received, MemberHost sender)
    {
        if (!ReferenceEquals(_greetings.GetValueOrDefault(received.Message.From), sender._greeting))
        {
            _greetings[received.Message.From] = sender._greeting!;
            Step(sender._greeting! with { Member = received.Message.From });
        }

        Step(received);
    }

    private void CarryOut()
    {
        if (_output.Lineage is { } lineage)
        {
            SaveLineage(lineage);
        }

        foreach (LogWrite write in _output.Writes)
        {
            CarryOut(Space!.Queued(write, Leads));
            LogThread.Write(write);
        }

        foreach (PeerMessage message in _output.Sends)
        {
            KeepsOutOfElections(message);
            _world.Delivery.Send(this, message);
        }

        if (_output.Apply is { } entries)
        {
            OnStateThread(HostWork.Apply, () => Apply(entries));
        }

        if (_output.Install is { } install)
        {
            _installing = install;
            OnStateThread(HostWork.Install, () => Install(install));
        }

        _output.Declined.ForEach(Discard);
        if (_output.Recovered)
        {
            EndRepair();
        }

        if (_output.SaveState)
        {
            _savePending = true;
            After(Application.DrawDurationNs(HostWork.Save), BeginSave);
        }

        if (_output.Compact is { } compact)
        {
            Compact(compact);
        }

        foreach (LogRead read in _output.LogReads)
        {
            After(Application.DrawDurationNs(HostWork.ReadLog), () => Read(read));
        }

        foreach (SnapshotSend send in _output.SnapshotSends)
        {
            After(Application.DrawDurationNs(HostWork.Capture), () => SendSnapshot(send));
        }
    }

    /// <summary>What leaves the log must survive in the state.</summary>
    private void Compact(SnapshotPoint point)
    {
        if (point.Position.Index > _savedThrough)
        {
            throw new ViolationException(
                "a log was compacted beyond what is saved", $"{Id} forgets its log through {point.Position}, and its state is saved through {_savedThrough}");
        }

        LogThread.Compact(point);
    }

    /// <summary>One thread changes the state machine, so that happens in the order in which it was asked for.</summary>
    private void OnStateThread(HostWork work, Action action)
    {
        _stateFreeAtNs = Math.Max(_world.NowNs, _stateFreeAtNs) + Application.DrawDurationNs(work);
        After(_stateFreeAtNs - _world.NowNs, action);
    }

    private void Arm(long localDeadlineNs)
    {
        if (localDeadlineNs == long.MaxValue || !IsRunning)
        {
            return;
        }

        long deadlineNs = Math.Max(_world.NowNs, Clock.True(localDeadlineNs));
        if (_tickAtNs <= _world.NowNs || deadlineNs < _tickAtNs)
        {
            // The tick of a deadline that this replaces still comes: an early one is harmless.
            _tickAtNs = deadlineNs;
            After(deadlineNs - _world.NowNs, () => Step(ReplicaInput.Tick.Instance));
        }
    }

    private void TraceStanding()
    {
        if (_world.Trace is { } trace && Standing.Of(this) is var now && now != _standing)
        {
            trace.Standing(_world.NowNs, this, now, now.OnlyMovedSince(_standing));
            _standing = now;
        }
    }
}

using Veche.Hosting.Threads;
using Veche.Log;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Forks;

namespace Veche.Hosting;

/// <summary>One iteration of the replica loop: delivers queued inputs, and dispatches the resulting effects.</summary>
public sealed partial class ReplicaHost
{
    /// <summary>The <see cref="BirthFile"/> still shows a copy.</summary>
    private bool _isCopy;

    // Touched by the loop alone.
    private readonly ReplicaOutput _output = new();
    private readonly ReplicaInput.Submit _submit;
    private readonly List<Submission> _submissions = [];

    /// <summary>Rings when a time has come that the replica waits for. The loop sets it.</summary>
    private readonly Alarm _alarm;

    /// <summary>Touched by the alarm's thread alone.</summary>
    private readonly OwnAbsence _absence;

    /// <summary>Keeps messages going while the member's clock stands still. Null with the system's clock, which does not.</summary>
    private ITimer? _resends;

    /// <summary>Ended by the next turn; null while nobody waits for one.</summary>
    private TaskCompletionSource? _turnAwaited;

    private bool Turn(List<ReplicaInput> inputs, List<Submission> submissions)
    {
        try
        {
            long nowNs = Clock.NowNs;
            if (_commands.BeginTurn(submissions, _submissions) is { } withdrawn)
            {
                _replica.Step(withdrawn, nowNs, _output);
            }

            foreach (ReplicaInput input in inputs)
            {
                _replica.Step(input, nowNs, _output);
            }

            if (_submissions.Count > 0)
            {
                _replica.Step(_submit, nowNs, _output);
                _submissions.Clear();
            }

            _reads.Begin(_replica, _output);
            CarryOut();
            return true;
        }
#pragma warning disable CA1031 // A violated invariant must stop the member, whatever its type.
        catch (Exception exception)
#pragma warning restore CA1031
        {
            _life.Fail(exception);
            return false;
        }
    }

    private void CarryOut()
    {
        foreach (LogWrite write in _output.Writes)
        {
            Roster.Observe(write);
            if (_replica.Core.Role == Role.Leader)
            {
                _options.LeaderAppends?.Invoke(write);
            }
        }

        if (_failures?.Stepped(_output, _replica.Core) == true)
        {
            _state.Wake();
        }

        if (_output.Lineage is { } lineage)
        {
            _logThread.Save(lineage);
        }

        // Disk, state and network work side by side: the other threads start first, then this thread sends.
        _logThread.Write(_output.Writes, _output.Rollbacks, leads: _replica.Core.Role == Role.Leader);
        _commands.Observe(_output, knowsLeader: _status.Current is { Leader.IsNone: false, CanServe: true });
        if (_output.Apply is { } apply)
        {
            _state.Apply(apply, _replica.Core.CopiedIndex);
        }

        foreach (PeerMessage message in _output.Sends)
        {
            _links.Send(message);
        }

        _links.Flush();
        if (_output.Install is { } install)
        {
            if (_replica.Trust != StateTrust.Trusted)
            {
                // A command that is inside the other member's state is never applied here, and its caller would wait for the deadline.
                _commands.FailAll(new OutcomeUnknownException("this member's state was replaced; the command may or may not take effect"));
            }

            _state.Install(install);
        }

        _exchange.NoteDeclined(_output.Declined);
        if (_output.Recovered)
        {
            LogRepair.End(_storage.Disk);
            _metrics.LogRepaired();
            _log.LogRepaired(_replica.Core.LastPosition.Index);
        }

        if (_isCopy && !_replica.Core.IsCopy)
        {
            _isCopy = false;
            BirthFile.Renew(_storage.Disk, _options.DataDirectory);
        }

        if (_output.HasLostEntries)
        {
            OnOlderCopy();
        }

        if (_output.SaveState)
        {
            _saver.Begin();
        }

        if (_output.Compact is { } compact)
        {
            _logThread.Compact(compact);
        }

        foreach (LogRead read in _output.LogReads)
        {
            _logThread.BeginRead(read);
        }

        foreach (SnapshotSend send in _output.SnapshotSends)
        {
            _exchange.BeginSend(send);
        }

        if (_reads.Complete(_output.ReadyReads, _replica.Applied.Index))
        {
            _loop.Wake();
        }

        _status.Update(_output);

        // Behind the status: who is told that leadership was handed over finds the new leader in it.
        _administration.Complete(_output.Administration);
        if (_output.DeadlineNs != long.MaxValue)
        {
            _alarm.Set(_output.DeadlineNs);
        }

        _output.Clear();
        TellTurn();
    }

    private void SaveLineage(Lineage lineage)
    {
        try
        {
            LineageFile.Write(_storage.Disk, lineage);
        }
        catch (IOException exception)
        {
            _log.LineageNotSaved(exception.Message);
        }
    }

    private void OnAlarm(long dueNs)
    {
        long nowNs = Clock.NowNs;
        if (dueNs != 0 && _absence.Explains(dueNs, nowNs, _status.Current.Role == Role.Leader, _listener.HasUnread))
        {
            _alarm.Set(nowNs + OwnAbsence.ReadingNs);
        }
        else
        {
            _loop.Post(ReplicaInput.Tick.Instance);
        }
    }

    /// <summary>With a tick, because the alarm sleeps in real time and does not see the member's clock jump.</summary>
    private void Resend() => _loop.Post([new ReplicaInput.Resend(), ReplicaInput.Tick.Instance]);

    /// <summary>Completes after one iteration of the replica loop, as a liveness check. It needs neither a leader nor free disk space.</summary>
    public Task TakeTurnAsync()
    {
        var awaited = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        awaited = Interlocked.CompareExchange(ref _turnAwaited, awaited, null) ?? awaited;
        _loop.Post(ReplicaInput.Tick.Instance);
        return awaited.Task;
    }

    private void TellTurn()
    {
        if (Volatile.Read(ref _turnAwaited) is not null)
        {
            Interlocked.Exchange(ref _turnAwaited, null)?.TrySetResult();
        }
    }
}

using Veche.Raft;
using Veche.Replica;
using Veche.Simulation.Hosts;
using Veche.Simulation.Tracing;
using Veche.Simulation.Verdicts;

namespace Veche.Simulation.Members;

/// <summary>One input into the replica, and everything it wants done.</summary>
internal sealed partial class Member
{
    private long _commitSeen;
    private bool _leads;

    /// <summary>What the trace last said of it.</summary>
    private Standing _standing;

    private StepRules? _rules;

    /// <summary>It would answer a read by its lease now.</summary>
    public bool HoldsLease => Core.HoldsLeaseAt(LocalNow);

    protected override long NowNs => _world.NowNs;

    protected override long LocalNow => Clock.Local(_world.NowNs);

    protected override long WorldTimeOf(long localNs) => Clock.True(localNs);

    protected override void At(long timeNs, Action action) => _world.At(this, EventKind.Own, timeNs, 0, action);

    protected override long DrawDurationNs(HostWork work) => _plan.DrawDurationNs(work, _random);

    /// <summary>Whatever an input breaks ends the world.</summary>
    protected override void StepReplica(Veche.Replica.Replica replica, ReplicaInput input, ReplicaOutput output)
    {
        long now = LocalNow;
        _rules!.Before(Core);
        try
        {
            replica.Step(input, now, output);
        }
        catch (InvariantBrokenException exception)
        {
            throw new ViolationException("a member found an invariant broken", $"{Id}: {exception.Message}");
        }

        _rules.After(Core, input, now);
        TrustChanged();
        Look(output);
        _installing = output.Install ?? _installing;
        _savePending |= output.SaveState;
    }

    private void Look(ReplicaOutput output)
    {
        RaftCore core = Core;
        foreach (LogWrite write in output.Writes)
        {
            AcknowledgementJudge.Removes(core, write, LogThread.Issued, _commitSeen, output.Rollbacks);
            _world.Judge.Writes(core, write, LogThread.Issued);
            _world.PreferenceRules.Writes(core, write);
        }

        if (output.Writes.Count > 0)
        {
            _world.Judge.GoesBy(core, LogThread.Issued);
        }

        if (output.LeadershipChanged)
        {
            bool leads = core.Role == Role.Leader;
            if (leads)
            {
                _world.Judge.Leads(core);
                _world.MessageRules.Leads(core);
                _world.PreferenceRules.Leads(core);
            }

            if (leads && !_leads)
            {
                _world.Operator.Elected(this);
                _renewed.Clear();
                _lessor!.Promote(LocalNow, _plan.ElectionTimeoutMs * 1_000_000L, core.Term);
            }
            else if (!leads && _leads)
            {
                _lessor!.Demote();
            }

            _leads = leads;
        }

        if (core.CommitIndex != _commitSeen)
        {
            _world.Judge.Commits(core, _commitSeen, _world.Holds);
            _world.Judge.Copied(core, _world.Holds);
            _commitSeen = core.CommitIndex;
        }

        foreach (SnapshotSend send in output.SnapshotSends)
        {
            StateRules.Gives(core, Replica!.Trust, send);
        }

        LookAtAcknowledgements(core, output);
        if (_world.Trace is { } trace)
        {
            LookAtStanding(trace);
        }
    }

    /// <summary>What a leader says to those who submitted, here or at others. What a member hears of its own from another leader was judged there.</summary>
    private void LookAtAcknowledgements(RaftCore core, ReplicaOutput output)
    {
        foreach (AcknowledgedSubmission acknowledged in output.Acknowledged)
        {
            if (core.Role == Role.Leader && core.Term == acknowledged.Position.Term)
            {
                _world.Acknowledgements.Acknowledges(core, LogThread.Issued, acknowledged.Sequence, acknowledged.Position);
            }
        }

        foreach (PeerMessage message in output.Sends)
        {
            if (message.Body is AcknowledgedCommands commands)
            {
                foreach ((long sequence, long index) in commands.Commands)
                {
                    _world.Acknowledgements.Acknowledges(core, LogThread.Issued, sequence, new LogPosition(index, commands.Term));
                }
            }
        }
    }

    private void LookAtStanding(TraceRecorder trace)
    {
        Standing now = Standing.Of(this);
        if (now != _standing)
        {
            trace.Standing(_world.NowNs, this, now, now.OnlyMovedSince(_standing));
            _standing = now;
        }
    }

    protected override void Write(List<LogWrite> writes)
    {
        foreach (LogWrite write in writes)
        {
            Peers?.Observe(write);
            LogThread.Write(write);
        }
    }

    protected override void BeginSync() => LogThread.Begin();

    protected override void Answer(ReplicaOutput output)
    {
        ServeReads(output.ReadyReads);
        TakeRefused(output.Refused);
        foreach (AdministrationOutcome outcome in output.Administration)
        {
            _world.Operator.Ended(this, outcome);
        }
    }

    protected override void Send(PeerMessage message)
    {
        RaftCore core = Core;
        _world.Judge.Sends(message, Durable);
        _world.MessageRules.Sends(core, message, Durable);
        _world.StateRules.Sends(core, _campaignsThrough, _world.NowNs - _followedNs, message);
        if (_lost.Count > 0)
        {
            KeepsOutOfElections(message);
        }

        _world.Delivery.Send(this, message);
    }

    /// <summary>What leaves the log must survive in the state, with the configuration that was in force.</summary>
    protected override void Compact(SnapshotPoint point)
    {
        if (point.Position.Index > _savedThrough)
        {
            throw new ViolationException(
                "a log was compacted beyond what is saved", $"{Id} forgets its log through {point.Position}, and its state is saved through {_savedThrough}");
        }

        if (!_world.Judge.Canon.IsInForce(point.Configuration, point.Position.Index))
        {
            throw new ViolationException(
                "a log was compacted with another configuration than was committed",
                $"{Id} forgets its log through {point.Position} with {point.Configuration}; it should be {_world.Judge.Canon.ConfigurationAt(point.Position.Index)}");
        }

        LogThread.Compact(point);
    }
}

using Veche.Raft;
using Veche.Replica;
using Veche.Simulation.Verdicts;

namespace Veche.Simulation.Members;

/// <summary>Shows the judges each step of the replica.</summary>
internal sealed partial class Member
{
    private long _commitSeen;
    private bool _leads;

    private StepRules? _rules;

    /// <summary>The configuration before the present step, if it led then.</summary>
    private Configuration? _ledWith;

    /// <summary>It would answer a read by its lease now.</summary>
    public bool HoldsLease => Core.HoldsLeaseAt(LocalNow);

    /// <summary>What the log will durably hold when everything under way is.</summary>
    public DurableLog Issued { get; } = new();

    public override void Compacted(LogPosition through)
    {
        if (through.Index > Issued.Base.Index)
        {
            Issued.Compact(through);
        }
    }

    public override void Stepping()
    {
        _rules!.Before(Core);
        _ledWith = Core.Role == Role.Leader ? Core.Configuration : null;
    }

    public override void Stepped(ReplicaInput input, ReplicaOutput output)
    {
        _rules!.After(Core, input, LocalNow);
        TrustChanged();
        Leases.Stepped(output);
        Look(output);
        LookAtAcknowledgements(Core, input, output);
        foreach (PeerMessage message in output.Sends)
        {
            _world.Judge.Sends(message, Host.Durable);
            _world.MessageRules.Sends(Core, message, Host.Durable);
            _world.StateRules.Sends(Core, _campaignsThrough, _world.NowNs - _followedNs, message);
        }

        if (output.Compact is { } compact)
        {
            CheckConfiguration(compact, "a log was compacted with another configuration than was committed");
        }

        if (output.Administration.Count > 0)
        {
            _world.Count("administration done", output.Administration.Count(static outcome => outcome is { Refusal: Refusal.None, OutcomeUnknown: false }));
        }
    }

    private void Look(ReplicaOutput output)
    {
        RaftCore core = Core;
        foreach (LogWrite write in output.Writes)
        {
            AcknowledgementJudge.Removes(core, write, Issued, _commitSeen, output.Rollbacks);
            _world.Judge.Writes(core, write, Issued);
            _world.PreferenceRules.Writes(core, write);
            Peers?.Observe(write);
        }

        if (output.Writes.Count > 0)
        {
            _world.Judge.GoesBy(core, Issued);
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
            }

            _leads = leads;
        }

        if (core.CommitIndex != _commitSeen)
        {
            if (core is { Role: Role.Follower, Leader.IsNone: false } && core.CommitIndex > _world.Judge.Canon.CommittedIndex)
            {
                _world.Count("commits by a follower before its leader");
            }

            _world.Judge.Commits(core, _commitSeen, _world.Holds, ReferenceEquals(_ledWith, core.Configuration) ? null : _ledWith);
            _world.Judge.Copied(core, _world.Holds);
            _commitSeen = core.CommitIndex;
        }

        foreach (SnapshotSend send in output.SnapshotSends)
        {
            StateRules.Gives(core, Replica!.Trust, send);
        }
    }

    /// <summary>Judges the acknowledgements that this member decides on. Those that it receives were judged at their sender.</summary>
    private void LookAtAcknowledgements(RaftCore core, ReplicaInput input, ReplicaOutput output)
    {
        foreach (AcknowledgedSubmission acknowledged in output.Acknowledged)
        {
            if (input is not ReplicaInput.Received { Message.Body: AcknowledgedCommands })
            {
                _world.Acknowledgements.Acknowledges(core, Issued, Id, acknowledged.Sequence, acknowledged.Position);
            }
        }

        foreach (PeerMessage message in output.Sends)
        {
            if (message.Body is AcknowledgedCommands commands)
            {
                foreach ((long sequence, long index) in commands.Commands)
                {
                    _world.Acknowledgements.Acknowledges(core, Issued, message.To, sequence, new LogPosition(index, commands.Term));
                }
            }
        }
    }
}

using Veche.Raft;

namespace Veche.Replica;

/// <summary>Leadership transfers and membership changes that a caller waits for.</summary>
internal sealed partial class Replica
{
    private (long Token, long Term, MemberId To)? _transfer;
    private (long Token, long Term, bool IsCommitted)? _reconfiguration;

    private void BeginTransfer(ReplicaInput.Transfer transfer, ReplicaOutput output)
    {
        if (_transfer is not null)
        {
            output.Administration.Add(new AdministrationOutcome(transfer.Token, Refusal.TransferInProgress, OutcomeUnknown: false));
            return;
        }

        Advance(new RaftInput.TransferLeadership(transfer.To), output);
        if (_step.Refusal != Refusal.None)
        {
            output.Administration.Add(new AdministrationOutcome(transfer.Token, _step.Refusal, OutcomeUnknown: false));
            return;
        }

        _transfer = (transfer.Token, _core.Term, transfer.To);
    }

    private void BeginReconfiguration(ReplicaInput.Reconfigure reconfigure, ReplicaOutput output)
    {
        if (_reconfiguration is not null || _checking is not null)
        {
            output.Administration.Add(new AdministrationOutcome(reconfigure.Token, Refusal.ConfigurationBusy, OutcomeUnknown: false));
            return;
        }

        if (reconfigure.Checks is null)
        {
            AppendReconfiguration(reconfigure, output);
        }
        else
        {
            BeginChecking(reconfigure);
        }
    }

    private void AppendReconfiguration(ReplicaInput.Reconfigure reconfigure, ReplicaOutput output)
    {
        Advance(new RaftInput.ChangeConfiguration(reconfigure.Change), output);
        if (_step.Refusal != Refusal.None)
        {
            output.Administration.Add(new AdministrationOutcome(reconfigure.Token, _step.Refusal, OutcomeUnknown: false));
            return;
        }

        _reconfiguration = (reconfigure.Token, _core.Term, IsCommitted: false);
    }

    private void FinishAdministration(ReplicaOutput output)
    {
        if (_transfer is { } transfer)
        {
            bool handedOver = !Leads && !_core.Leader.IsNone && _core.Term > transfer.Term;
            bool gaveUp = Leads && _core.TransferTarget.IsNone;
            if (handedOver || gaveUp)
            {
                // Another member than the target may have won the election.
                bool failed = gaveUp || (!transfer.To.IsNone && _core.Leader != transfer.To);
                _transfer = null;
                output.Administration.Add(new AdministrationOutcome(transfer.Token, failed ? Refusal.TransferInProgress : Refusal.None, OutcomeUnknown: false));
            }
        }

        if (_reconfiguration is { } change)
        {
            // A later leader may have overwritten the change, which leaves a committed configuration too.
            bool isInLog = change.IsCommitted || _core.Term == change.Term;

            // A leader that removed itself steps down at the very commit it waited for, so a commit counts before a lost leadership.
            bool committed = isInLog && !_core.Configuration.IsJoint && _core.ConfigurationIndex <= _core.CommitIndex;
            bool lost = _core.Term != change.Term || !Leads;
            _reconfiguration = change with { IsCommitted = committed };
            if (committed ? _core.ConfigurationIndex <= _state.Applied.Index : lost)
            {
                _reconfiguration = null;
                output.Administration.Add(new AdministrationOutcome(change.Token, Refusal.None, OutcomeUnknown: !committed));
            }
        }
    }

    private void OnLeadershipChanged(ReplicaOutput output)
    {
        if (!Leads)
        {
            // Progress of followers, and with it snapshots on their way, ended with the leadership.
            _snapshots.InFlight.Clear();
            _behindLogRead.Clear();
            _proposalWrites.Clear();
            _acknowledger.EndLeadership();
        }

        _rollbacks.NoteLeadership();
        _forwarder.Resume();
        RetryReadsAtOnce();
    }
}

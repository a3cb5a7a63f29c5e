using Veche.Hosting.Peers;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Hosting;

/// <summary>Answers <see cref="MembershipCalls"/>. At the leader it takes one step for each request.</summary>
internal sealed class MembershipCallHandler(IReplicaHost host, MemberProbes probes, PeerLinks links, IPeerRoster roster, Lifetime life, Func<byte[]> history)
{
    public PeerCall Call => new(MembershipCalls.ViewRequest, HandleAsync);

    private async ValueTask<ReadOnlyMemory<byte>> HandleAsync(MemberId from, ReadOnlyMemory<byte> request, CancellationToken cancellationToken)
    {
        life.ThrowIfOver();

        // The answer needs a link, and there is none to a member that was removed before this one started.
        links.Add(from);
        if (MembershipCalls.ReadStepRequest(request) is var (goal, mayHaveBegun))
        {
            return MembershipCalls.Write(await TryStepAsync(goal, mayHaveBegun, cancellationToken).ConfigureAwait(false));
        }

        // A member on an older copy of its directory may never have known the caller.
        MemberStatus status = host.Status;
        bool excludesCaller = status.IsConfigurationCommitted && !status.Configuration.Contains(from) && roster.IsRemoved(from);
        return MembershipCalls.Write(new MembershipView(status.CommitIndex, status.AppliedIndex, excludesCaller) { History = excludesCaller ? history() : [] });
    }

    private async Task<StepResult> TryStepAsync(MembershipGoal goal, bool mayHaveBegun, CancellationToken cancellationToken)
    {
        try
        {
            return await StepAsync(goal, mayHaveBegun, cancellationToken).ConfigureAwait(false);
        }
        catch (RefusedException refused)
        {
            return new StepResult(refused.Reason == RefusalReason.ConfigurationInvalid ? StepStatus.Refused : StepStatus.Blocked, refused.Message);
        }
        catch (OutcomeUnknownException unknown)
        {
            return new StepResult(StepStatus.Unknown, unknown.Message);
        }
        catch (OperationCanceledException)
        {
            return new StepResult(StepStatus.Blocked, "the leader did not finish its checks in time");
        }
    }

    /// <summary>Only a step that is cancelled in here may have changed something.</summary>
    private async Task ChangeAsync(ConfigurationChange change, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        try
        {
            await host.ChangeConfigurationAsync(change, cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            throw new OutcomeUnknownException("the leader did not commit the change in time");
        }
    }

    private async Task<StepResult> StepAsync(MembershipGoal goal, bool mayHaveBegun, CancellationToken cancellationToken)
    {
        // A deposed leader must not answer from its old configuration.
        await host.ReadBarrierAsync(cancellationToken).ConfigureAwait(false);
        MemberStatus status = host.Status;
        if (status.Role != Role.Leader || status.Configuration.IsJoint || !status.IsConfigurationCommitted)
        {
            return new StepResult(StepStatus.Blocked, "the leader has changed, or another membership change is under way");
        }

        string? configured = roster.AddressesOf(goal.Add).Select(PeerAddresses.Format).FirstOrDefault();
        switch (goal.Next(status.Configuration, host.Id, mayHaveBegun, configured))
        {
            case { Refusal: { } refusal }:
                return new StepResult(StepStatus.Refused, refusal.ToString());

            case { Action: MembershipAction.AddLearner, Change: { } change }:
                return await AddLearnerAsync(goal, change, cancellationToken).ConfigureAwait(false);

            case { Action: MembershipAction.Promote, Change: { } change }:
                return await PromoteAsync(goal, change, cancellationToken).ConfigureAwait(false);

            case { Action: MembershipAction.Remove, Change: { } change }:
                await ChangeAsync(change, cancellationToken).ConfigureAwait(false);
                return new StepResult(StepStatus.Done);

            case { Action: MembershipAction.TransferLeadership }:
                await host.TransferLeadershipAsync(MemberId.None, cancellationToken).ConfigureAwait(false);
                return new StepResult(StepStatus.Blocked, "leadership is moving away from the member that is to be removed");

            default:
                return new StepResult(StepStatus.Done);
        }
    }

    private async Task<StepResult> AddLearnerAsync(MembershipGoal goal, ConfigurationChange change, CancellationToken cancellationToken)
    {
        if (PeerAddresses.Parse(goal.Address) is not { } address)
        {
            return new StepResult(StepStatus.Refused, $"'{goal.Address}' is not a host and a port");
        }

        if (await probes.WhyNotAddAsync(goal.Add, address, cancellationToken).ConfigureAwait(false) is { } failed)
        {
            return failed;
        }

        await ChangeAsync(change, cancellationToken).ConfigureAwait(false);
        return new StepResult(StepStatus.Progress, $"member {goal.Add.Value} is a learner");
    }

    private async Task<StepResult> PromoteAsync(MembershipGoal goal, ConfigurationChange change, CancellationToken cancellationToken)
    {
        if (await probes.ViewOfAsync(goal.Add, cancellationToken).ConfigureAwait(false) is not { } view)
        {
            return new StepResult(StepStatus.Blocked, $"learner {goal.Add.Value} does not answer");
        }

        try
        {
            await ChangeAsync(change, cancellationToken).ConfigureAwait(false);
            return goal.Remove == host.Id ? new StepResult(StepStatus.Progress, $"member {goal.Add.Value} is a voter") : new StepResult(StepStatus.Done);
        }
        catch (RefusedException refused) when (refused.Reason == RefusalReason.ConfigurationInvalid)
        {
            return new StepResult(StepStatus.Progress, $"{refused.Message} (it has applied entry {view.AppliedIndex} of {host.Status.CommitIndex})");
        }
    }
}

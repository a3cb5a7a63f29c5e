using Veche.Raft;
using Veche.Replica;

namespace Veche.Hosting;

/// <summary>Drives a membership change from any member: asks the current leader for one step after another, until the goal is reached.</summary>
internal sealed class MembershipCoordinator(IReplicaHost host, ReplicaHostOptions options, HostLog log, Lifetime life)
{
    /// <summary>A step waits for at most three election timeouts. After a fourth the leader is taken for gone; taking a step twice does no harm.</summary>
    private const int StepElectionTimeouts = 4;

    public async Task ReachAsync(MembershipGoal goal, bool mayHaveBegun, CancellationToken cancellationToken)
    {
        long progressAtNs = options.Clock.NowNs;
        while (true)
        {
            StepResult result = await AskLeaderAsync(goal, mayHaveBegun, cancellationToken).ConfigureAwait(false);
            if (result.Status == StepStatus.Done || (mayHaveBegun && goal.Remove == host.Id && life.Failure is MemberExpelledException))
            {
                return;
            }

            mayHaveBegun |= result.Status is StepStatus.Progress or StepStatus.Unknown;
            if (result.Status == StepStatus.Progress)
            {
                log.MembershipProgress(result.Detail);
                progressAtNs = options.Clock.NowNs;
            }

            bool hasStopped = life.IsStopping || life.Failure is not null;
            bool isLate = options.Clock.NowNs - progressAtNs > options.RequestTimeoutMs * 1_000_000L;
            if (result.Status is StepStatus.Refused or StepStatus.WrongMember || hasStopped || isLate)
            {
                throw mayHaveBegun
                    ? new OutcomeUnknownException($"the membership change is incomplete: {result.Detail.TrimEnd('.')}. Call again to continue it.")
                    : new RefusedException(ReasonOf(result, hasStopped), result.Detail);
            }

            await Pause.ForAsync(options.HeartbeatIntervalMs, cancellationToken).ConfigureAwait(false);
        }
    }

    private RefusalReason ReasonOf(StepResult result, bool hasStopped) =>
        result.Status == StepStatus.Refused ? RefusalReason.ConfigurationInvalid
        : hasStopped ? RefusalReason.Stopping
        : host.Status.Leader.IsNone ? RefusalReason.NoLeader
        : RefusalReason.Unreachable;

    private async Task<StepResult> AskLeaderAsync(MembershipGoal goal, bool mayHaveBegun, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        MemberId leader = host.Status.Leader;
        if (leader.IsNone)
        {
            return new StepResult(StepStatus.Blocked, "no leader is known");
        }

        using Deadline limit = options.Clock.Limit(Math.Max((long)StepElectionTimeouts * options.ElectionTimeoutMs, 5000), cancellationToken);
        try
        {
            byte[] request = MembershipCalls.StepRequest(goal, mayHaveBegun);
            return MembershipCalls.ReadStepResult(await host.CallAsync(leader, request, limit.Token).ConfigureAwait(false));
        }
        catch (RefusedException refused) when (refused.Reason == RefusalReason.Unreachable)
        {
            return new StepResult(StepStatus.Blocked, $"the leader, member {leader.Value}, is unreachable: {refused.Message}");
        }
        catch (Exception exception) when (exception is RefusedException
            || (exception is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            return new StepResult(StepStatus.Unknown, $"the leader, member {leader.Value}, did not answer");
        }
    }
}

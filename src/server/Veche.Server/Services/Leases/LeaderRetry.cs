using Veche.Hosting;
using Veche.Raft;
using Veche.Store.Leases;

namespace Veche.Server.Leases;

/// <summary>Carries out a <see cref="LeaderCall"/>. An attempt at this member can be abandoned too, because its disk may hang.</summary>
internal static class LeaderRetry
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(LeaderCall.PollIntervalMs);

    /// <param name="host">This member.</param>
    /// <param name="clock">Of the timeout.</param>
    /// <param name="timeoutMs">No attempt begins later than this.</param>
    /// <param name="ask">Asks the given leader, which may be this member. Null or a refusal means that it could not answer.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="Grpc.Core.RpcException">No leader answered in time, or this member is stopping.</exception>
    public static async ValueTask<long> RunAsync(
        IReplicaHost host, MemberClock clock, long timeoutMs, Func<MemberId, CancellationToken, ValueTask<long?>> ask, CancellationToken cancellationToken)
    {
        var call = new LeaderCall(clock.NowNs + (timeoutMs * 1_000_000L));
        MemberStatus status;
        LeaderCallStep step = Next();
        while (step != LeaderCallStep.GiveUp)
        {
            if (step == LeaderCallStep.Wait)
            {
                await Pause.ForAsync(PollInterval, cancellationToken).ConfigureAwait(false);
                step = Next();
                continue;
            }

            using var abandon = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            Task<long?> attempt = AttemptAsync(status.Leader, abandon.Token);
            step = LeaderCallStep.Wait;
            while (!attempt.IsCompleted && (step = Next()) == LeaderCallStep.Wait)
            {
                await ((Task)attempt).WaitAsync(PollInterval, TimeProvider.System, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            if (!attempt.IsCompleted)
            {
                await abandon.CancelAsync().ConfigureAwait(false);
            }

            if (await attempt.ConfigureAwait(false) is { } answer)
            {
                return answer;
            }

            if (step == LeaderCallStep.Wait)
            {
                call.Failed();
                step = Next();
            }
        }

        throw status.Leader.IsNone ? Errors.NoLeader() : Errors.Of(new RefusedException(RefusalReason.TimedOut, "the leader did not answer in time"));

        LeaderCallStep Next()
        {
            status = host.Status;
            return call.Next(clock.NowNs, status.Leader, status.Term);
        }

        async Task<long?> AttemptAsync(MemberId leader, CancellationToken abandoned)
        {
            try
            {
                return await ask(leader, abandoned).ConfigureAwait(false);
            }
            catch (RefusedException exception)
            {
                return exception.Reason == RefusalReason.Stopping ? throw Errors.Stopped() : null;
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                return null;
            }
        }
    }
}
